/** The routes with which administrators decide which nodes may be members (`docs/reference/security.md`, "Nodes"). */
import type { KvErrorDetail } from '../../../base/index.ts'
import {
  respondToChange,
  changeResponses,
  changeRoute,
  errorResponse,
  jsonResponse,
  route,
  s,
  timeout
} from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { readJsonHeaders, withoutCluster } from '../response/reply.ts'
import { toJson } from '../response/to-json.ts'
import { timeMsOf } from './tokens.ts'

/** The longest lifetime of an invite: 30 days. */
const TTL_MS_MAX = 30 * 86_400_000

const invite = { key: s.string('Its public key.'), expiresAt: s.integer('Unix time in ms.') }

export const inviteRoutes = [
  route({
    id: 'listInvites',
    endpoint: 'GET /v1/invites',
    need: 'admin',
    summary: 'Which nodes may join',
    responses: {
      200: s.object({
        required: s.boolean('Only invited nodes are admitted.'),
        invites: s.array(
          s.object({ ...invite, state: s.string('`unused`, `used` or `cancelled`.') }),
          'Those that have not expired.'
        ),
        revoked: s.array(s.string(), 'Peer ids.')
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
    responses: {
      201: jsonResponse(
        'The text for `gokeydb join`, which is never shown again.',
        s.object({ invite: s.string(), ...invite })
      ),
      409: errorResponse('There are too many invites.')
    },
    handle: createInvite
  }),
  changeRoute({
    id: 'cancelInvites',
    endpoint: 'DELETE /v1/invites',
    summary: 'Cancel all unused invites',
    fields: { required: s.optional(s.boolean('With `false`, nodes need no invite from now on.', true), true), timeout },
    responses: {
      200: jsonResponse('They are cancelled.', s.object({ cancelled: s.boolean() })),
      409: errorResponse('Another change came in between.')
    },
    handle(exchange, { required, timeout: timeoutMs }) {
      const respond = respondToChange(exchange, { cancelled: true })
      exchange.api.changeAdmission({ kind: 'cancel-invites', reopens: !required }, { timeoutMs }, respond)
    }
  }),
  // Revoking a node also moves its replicas to other nodes.
  changeRoute({
    id: 'revokeNode',
    endpoint: 'POST /v1/cluster/revoke',
    summary: 'Shut a node out permanently',
    fields: {
      member: s.requiredString('the name or the peer id of the node', "The member's name, or a peer id.", 'node2'),
      force: s.optional(s.boolean('Even if partitions lose their quorum.', false), false),
      timeout
    },
    responses: changeResponses({ member: s.string(), revoked: s.boolean() }),
    handle(exchange, { member, force, timeout: timeoutMs }) {
      const respond = respondToChange(exchange, { member, revoked: true })
      exchange.api.changeAdmission({ kind: 'revoke-node', node: member, force }, { timeoutMs }, respond)
    }
  })
]

function createInvite(exchange: Exchange, { ttl: ttlMs, timeout: timeoutMs }: Record<'ttl' | 'timeout', number>): void {
  const { api } = exchange
  const { newInvite } = exchange.shared.options
  if (newInvite === undefined) return exchange.fail({ code: 'not_implemented', feature: 'an invite from this server' })
  const { key, text } = newInvite()
  const createdAtMs = timeMsOf(exchange)
  const expiresAtMs = createdAtMs + ttlMs
  const respond = exchange.awaitResponse((failure: KvErrorDetail | undefined) => {
    if (failure !== undefined) return exchange.fail(failure)
    const isKnown = api.accessList()?.admission?.invites.some((each) => each.key === key) === true
    const invite = isKnown ? text(expiresAtMs) : undefined
    if (invite === undefined)
      return exchange.fail({
        code: 'change_unknown',
        reason: 'this node has not learned of the invite in time; request another'
      })
    exchange.succeed(toJson({ invite, key, expiresAt: expiresAtMs }), readJsonHeaders, [], 201)
  })
  api.changeAdmission({ kind: 'add-invite', key, expiresAtMs, createdAtMs }, { timeoutMs }, respond)
}
