import { createDeferredApi } from '../../../src/app/deferred-api.ts'
import { CALLS, REPORTS, STARTING } from '../../../src/ports/index.ts'
import type { CallName, CallOptions, NodeApi } from '../../../src/ports/index.ts'
import { ClientUsage, guardedApi, Principal } from '../../../src/server/access/index.ts'
import { expect, suite } from '../../harness.ts'

const ADMIN = { isAdmin: true, read: [], write: [], databases: [] }
const REVOKED = { code: 'unauthorized', reason: 'revoked' } as const
const NAMES = Object.keys(CALLS) as CallName[]
/**
 * The calls that every client may make. They are listed explicitly, so that opening another call to every client is a
 * decision that shows in a review.
 */
const OPEN = ['plan', 'settings', 'watchMap', 'forwardWatchUpdate', 'survey', 'keyspace']

/**
 * Calls an API method with only its options argument, since the access checks read no other.
 * @returns its responses
 */
function make(api: NodeApi, name: CallName, options: object = {}): unknown[] {
  const responses: unknown[] = []
  Reflect.apply(api[name], api, [{ timeoutMs: 1, ...options }, (response: unknown) => responses.push(response)])
  return responses
}

/**
 * Wraps a fake node in the permission checks for `principal`. `reached` has the options of each call that passed the
 * checks, and `charged` the ms of work that were charged to the client.
 */
function guarded(principal: Principal): { api: NodeApi; reached: Map<unknown, CallOptions>; charged: number[] } {
  const reached = new Map<unknown, CallOptions>()
  const charged: number[] = []
  const node = new Proxy({} as NodeApi, { get: (_node, name) => (options: CallOptions) => reached.set(name, options) })
  const api = guardedApi(node, principal, new ClientUsage('web'), { charge: (ms) => charged.push(ms) })
  return { api, reached, charged }
}

suite('the table of calls', ({ test }) => {
  test('a reader and a revoked administrator reach only the open calls, and get one rejection from each other one', () => {
    const reader = new Principal('web', { ...ADMIN, isAdmin: false, read: ['*'] })
    for (const principal of [reader, new Principal('web', ADMIN, () => REVOKED)]) {
      const { api, reached } = guarded(principal)
      const detail = principal.authorizeAdmin() ?? REVOKED
      expect.equal(make(api, 'plan', { partitions: 4 }), [{ kind: 'failed', detail }], 'a preview')
      for (const name of NAMES)
        expect.equal(make(api, name), OPEN.includes(name) ? [] : [CALLS[name].rejection(detail)], name)
      expect.equal(new Set(reached.keys()), new Set(OPEN))
    }
  })

  test('each call names its true requester, and a watch of the map is charged', () => {
    const principal = new Principal('web', ADMIN, () => undefined)
    const { api, reached, charged } = guarded(principal)
    for (const name of NAMES) {
      make(api, name, { requester: { invalidation: undefined } })
      expect.is(reached.get(name)?.requester?.invalidation, principal.invalidation, name)
    }
    expect.equal(charged, [1])
  })

  test('a node that is starting responds to every call once, and every report', () => {
    const api = createDeferredApi(() => undefined)
    for (const name of NAMES) expect.equal(make(api, name), [CALLS[name].rejection(STARTING)], name)
    for (const [name, row] of Object.entries(REPORTS))
      expect.equal(api[name as keyof typeof REPORTS](), row.rejection(STARTING), name)
    expect.equal([make(api, 'cancelPlan'), api.readiness().ready], [[STARTING], false])
    api.watchMap({ after: 0, timeoutMs: 1 }, () => {})()
  })
})
