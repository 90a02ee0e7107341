/** The routes with which administrators decide which nodes may be members (`docs/reference/security.md`, "Nodes"). */
import type { KvErrorDetail } from '../../../base/index.js'
import {
  answerChange,
  changeAnswers,
  changeRoute,
  errorAnswer,
  jsonAnswer,
  route,
  s,
  timeout
} from '../declaration/index.js'
import type { Exchange } from '../exchange.js'
import { readJsonHeaders, withoutCluster } from '../answer/reply.js'
import { toJson } from '../answer/to-json.js'
import { timeMsOf } from './tokens.js'

/** 30 days. */
const TTL_MS_MAX = 30 * 86_400_000

const invite = { key: s.text('Its public key.'), expiresAt: s.whole('Unix time in ms.') }

export const inviteRoutes = [
  route({
    id: 'listInvites',
    endpoint: 'GET /v1/invites',
    need: 'admin',
    summary: 'Which nodes may join',
    answers: {
      200: s.object({
        required: s.flag('Only invited nodes are admitted.'),
        invites: s.list(
          s.object({ ...invite, state: s.text('`unused`, `used` or `cancelled`.') }),
          'Those that have not expired.'
        ),
        revoked: s.list(s.text(), 'Peer ids.')
      })
    },
    handle(exchange) {
      const known = exchange.api.accessList()
      if (known === undefined) return exchange.fail(withoutCluster)
      const { closedEpoch, invites = [], revoked = [] } = known.admission ?? {}
      const current = invites
        .filter(({ expiresAtMs }) => expiresAtMs > timeMsOf(exchange))
        .map(({ key, expiresAtMs, state }) => ({ key, expiresAt: expiresAtMs, state }))
      exchange.succeedJson(toJson({ required: closedEpoch !== undefined, invites: current, revoked }))
    }
  }),
  changeRoute({
    id: 'createInvite',
    endpoint: 'POST /v1/invites',
    summary: 'Invite one node. From then on, only invited nodes are admitted',
    fields: {
      ttl: s.optional(s.seconds(TTL_MS_MAX, 'Seconds until the invite expires. The default is 600.', 600), 600),
      timeout
    },
    answers: {
      201: jsonAnswer(
        'The text for `gokeydb join`, which is never shown again.',
        s.object({ invite: s.text(), ...invite })
      ),
      409: errorAnswer('There are too many invites.')
    },
    handle(exchange, { ttl: ttlMs, timeout: timeoutMs }) {
      createInvite(exchange, ttlMs, timeoutMs)
    }
  }),
  changeRoute({
    id: 'cancelInvites',
    endpoint: 'DELETE /v1/invites',
    summary: 'Cancel all unused invites',
    fields: { required: s.optional(s.flag('With `false`, nodes need no invite from now on.', true), true), timeout },
    answers: {
      200: jsonAnswer('They are cancelled.', s.object({ cancelled: s.flag() })),
      409: errorAnswer('Another change came in between.')
    },
    handle(exchange, { required, timeout: timeoutMs }) {
      const answer = answerChange(exchange, { cancelled: true })
      exchange.api.changeAdmission({ kind: 'cancel-invites', reopens: !required }, { timeoutMs }, answer)
    }
  }),
  // The node's replicas are placed on other nodes.
  changeRoute({
    id: 'revokeNode',
    endpoint: 'POST /v1/cluster/revoke',
    summary: 'Shut a node out permanently',
    fields: {
      member: s.requiredText('the name or the peer id of the node', "The member's name, or a peer id.", 'node2'),
      force: s.optional(s.flag('Even if partitions lose their quorum.', false), false),
      timeout
    },
    answers: changeAnswers({ member: s.text(), revoked: s.flag() }),
    handle(exchange, { member, force, timeout: timeoutMs }) {
      const answer = answerChange(exchange, { member, revoked: true })
      exchange.api.changeAdmission({ kind: 'revoke-node', node: member, force }, { timeoutMs }, answer)
    }
  })
]

function createInvite(exchange: Exchange, ttlMs: number, timeoutMs: number): void {
  const {
    api,
    shared: { options }
  } = exchange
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
            reason: 'this node has not learned of the invite in time; request another'
          }
        )
      else exchange.succeed(toJson({ invite, key, expiresAt: expiresAtMs }), readJsonHeaders, [], 201)
    })
  )
}
