import { Prng, toEpoch } from '../../../src/base/index.ts'
import type { RpcMessage } from '../../../protocols/cluster/index.ts'
import { FROM_MEMBERS } from '../../../src/node/cluster/calls/rpc-dispatcher.ts'
import { CoordinatorRpc } from '../../../src/node/cluster/calls/coordinator-rpc.ts'
import { createIdGenerator, PendingCallTable } from '../../../src/node/cluster/calls/pending-call-table.ts'
import type { Schedule } from '../../../src/node/cluster/calls/pending-call-table.ts'
import { Timers } from '../../../src/node/timers.ts'
import { peerOf } from '../../core/cluster-map/harness.ts'
import { expect, suite } from '../../harness.ts'
import { fakeCalls } from '../fake-context.ts'

/**
 * Opens an RPC that gets no response, at 0 ms and with a deadline at 250 ms. Returns a text that lists when it was
 * attempted and when it was aborted.
 */
function historyOf(startMode: Schedule['startMode'], everyMs: number): string {
  const history: string[] = []
  const timers = new Timers()
  const calls = new PendingCallTable('calls', timers, { nextId: createIdGenerator(7), everyMs, startMode })
  calls.open(
    {
      deadlineMs: 250,
      attempt: (id, nowMs) => history.push(`${id} at ${nowMs}`),
      abort: (nowMs) => history.push(`over at ${nowMs}`)
    },
    0
  )
  history.push('opened')
  while (calls.count > 0) timers.run(timers.nextDeadlineMs)
  return history.join(', ')
}

suite('calls between nodes', ({ test }) => {
  test('are retried with one id until their deadline, on the schedule of their kind', () => {
    expect.is(historyOf('at-once', Infinity), '7 at 0, opened, over at 250')
    expect.is(historyOf('at-once', 200), '7 at 0, opened, 7 at 200, over at 250')
    expect.is(historyOf('deferred', 200), 'opened, 7 at 0, 7 at 200, over at 250')
    expect.is(historyOf('in-rounds', 200), 'opened, 7 at 0, 7 at 200, over at 400')
  })

  test('reach a handler for members only if a member sent them', () => {
    const calls = fakeCalls()
    const promises: number[] = []
    calls.on('cluster-version-request', FROM_MEMBERS, ({ promise }) => promises.push(promise))
    for (const number of [10, 2]) calls.step(peerOf(number), { kind: 'cluster-version-request', promise: number }, 0)
    expect.equal(promises, [2])
  })

  test("to the coordinator take the first reply that has their id and is a member's", () => {
    const sent: RpcMessage[] = []
    const calls = fakeCalls({ sendToVoters: (message) => sent.push(message) > 0 })
    const rpc = new CoordinatorRpc(calls, 'settings', new Prng('ids'), {
      from: 'trusted',
      isReadOnly: false,
      respond() {}
    })
    const rejections: unknown[] = []
    rpc.request({ file: undefined }, 1000, 0, (found) => rejections.push(found?.rejection))
    calls.timers.run(0)
    const { id } = sent[0] as { readonly id: number }
    const reply = (from: number, replyId: number, rejection: string): void =>
      calls.step(peerOf(from), { kind: 'settings-reply', id: replyId, epoch: toEpoch(1), requests: [], rejection }, 1)
    reply(10, id, 'from a non-member')
    reply(2, id + 1, 'to another request')
    reply(2, id, 'first')
    reply(3, id, 'second')
    expect.equal(rejections, ['first'])
  })
})
