/** The routes with which administrators decide which nodes may be members (`docs/reference/security.md`, "Nodes"). */
import type { KvErrorDetail } from '../../base/index.js'
import { answerChange, nameOf, readFields } from './cluster-routes.js'
import type { Exchange } from './exchange.js'
import { checkSeconds, checkTimeout } from './fields.js'
import { formFields } from './form.js'
import { Refusal, badRequest } from './refusal.js'
import { readJsonHeaders } from './reply.js'
import { toJson } from './report-routes.js'
import { timeMsOf } from './token-routes.js'

const TTL_MS_DEFAULT = 600_000
/** 30 days. */
const TTL_MS_MAX = 30 * 86_400_000
const createFields = formFields('ttl', 'timeout')
const cancelFields = formFields('required', 'timeout')
const revokeFields = formFields('member', 'force', 'timeout')

/** `GET /v1/invites`: whether nodes need an invite, the invites that have not expired, and the revoked nodes. */
export function listInvites(exchange: Exchange): void {
  const list = exchange.api.accessList()
  if (list === undefined) return exchange.fail({ code: 'not_ready', reason: 'it belongs to no cluster yet' })
  const { closedEpoch, invites = [], revoked = [] } = list.admission ?? {}
  const current = invites
    .filter(({ expiresAtMs }) => expiresAtMs > timeMsOf(exchange))
    .map(({ key, expiresAtMs, state }) => ({ key, expiresAt: expiresAtMs, state }))
  exchange.succeedJson(toJson({ required: closedEpoch !== undefined, invites: current, revoked }))
}

/**
 * `POST /v1/invites?ttl=SECONDS`: makes an invite. Only this answer has it. From then on, the cluster admits only
 * invited nodes.
 */
export function createInvite(exchange: Exchange, query: string): void {
  readFields(exchange, query, createFields, ([ttl, timeout]) => {
    const {
      api,
      shared: { options }
    } = exchange
    const ttlMs = ttl === undefined ? TTL_MS_DEFAULT : checkSeconds('ttl', ttl, TTL_MS_MAX)
    if (ttlMs instanceof Refusal) return exchange.fail(ttlMs.detail)
    const timeoutMs = checkTimeout(timeout, options.timeoutMsDefault)
    if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
    if (options.newInvite === undefined)
      return exchange.fail({ code: 'not_implemented', feature: 'an invite from this server' })
    const { key, text } = options.newInvite()
    const createdAtMs = timeMsOf(exchange)
    const expiresAtMs = createdAtMs + ttlMs
    api.changeAdmission(
      { kind: 'add-invite', key, expiresAtMs, createdAtMs },
      { timeoutMs },
      exchange.awaitAnswer((failure: KvErrorDetail | undefined) => {
        const invite =
          failure === undefined && api.accessList()?.admission?.invites.some((each) => each.key === key) === true
            ? text(expiresAtMs)
            : undefined
        if (invite === undefined)
          exchange.fail(
            failure ?? {
              code: 'change_unknown',
              reason: 'this node has not learned of the invite in time; ask for another'
            }
          )
        else exchange.succeed(toJson({ invite, key, expiresAt: expiresAtMs }), readJsonHeaders, [], 201)
      })
    )
  })
}

/** `DELETE /v1/invites`: cancels all unused invites. With `?required=false`, nodes need no invite from now on. */
export function cancelInvites(exchange: Exchange, query: string): void {
  readFields(exchange, query, cancelFields, ([required, timeout]) => {
    const isRequired = flagOf('required', required, true)
    if (isRequired instanceof Refusal) return exchange.fail(isRequired.detail)
    const timeoutMs = checkTimeout(timeout, exchange.shared.options.timeoutMsDefault)
    if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
    exchange.api.changeAdmission(
      { kind: 'cancel-invites', reopens: !isRequired },
      { timeoutMs },
      answerChange(exchange, { cancelled: true })
    )
  })
}

/**
 * `POST /v1/cluster/revoke?member=NAME`: shuts a node out for good, and places its copies elsewhere. A peer id may
 * stand for the name.
 */
export function revokeNode(exchange: Exchange, query: string): void {
  readFields(exchange, query, revokeFields, ([member, forced, timeout]) => {
    const node =
      member === undefined
        ? badRequest('member', 'is absent; it must be the name or the peer id of the node')
        : nameOf(member, 'member')
    if (node instanceof Refusal) return exchange.fail(node.detail)
    const force = flagOf('force', forced, false)
    if (force instanceof Refusal) return exchange.fail(force.detail)
    const timeoutMs = checkTimeout(timeout, exchange.shared.options.timeoutMsDefault)
    if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
    exchange.api.changeAdmission(
      { kind: 'revoke-node', node, force },
      { timeoutMs },
      answerChange(exchange, { member: node, revoked: true })
    )
  })
}

function flagOf(field: string, given: Buffer | undefined, byDefault: boolean): boolean | Refusal {
  const text = String(given ?? byDefault)
  return text === 'true' || text === 'false' ? text === 'true' : badRequest(field, 'must be true or false')
}
