import type { MemberId } from '../../base/index.ts'
import { NAMED_CLIENT_OVERHEAD_BYTES, NAMED_CLIENTS_SIZE_BYTES_MAX } from '../../../protocols/cluster/index.ts'
import type { NamedClient } from '../../../protocols/cluster/index.ts'
import type { NamedClientsReport } from '../../ports/index.ts'
import { BroadcastRpc } from '../cluster/index.ts'
import type { Timer } from '../timers.ts'
import type { StatusContext } from './context.ts'
import { selectMembersToSurvey } from './survey.ts'

/** The members are queried at most this often, in ms, so that no client can saturate the links between nodes. */
const ROUND_EVERY_MS = 50
/** How long a query to all members waits for replies, in ms. `RETRY_EVERY_MS` is how often it is resent meanwhile. */
const ROUND_MS_MAX = 1000
const RETRY_EVERY_MS = 250
/** The size limit for the replies of all members to one query, in bytes. Each member gets an equal share. */
const ROUND_BYTES_MAX = 4 * 1024 * 1024

type ClientsCallback = (report: NamedClientsReport) => void

/**
 * Queries the other members for their Redis connections that have a name, and serves their queries (`DESIGN.md`, "The
 * survey").
 */
export class ClientSurvey {
  readonly #node: StatusContext
  readonly #rpc: BroadcastRpc<'clients'>
  /** The callers that wait for the next query of all members. A Redis connection has at most one. */
  #waiting: ClientsCallback[] = []
  readonly #timer: Timer
  #isInFlight = false

  constructor(node: StatusContext) {
    this.#node = node
    this.#rpc = new BroadcastRpc(node, node.calls, 'clients', {
      from: 'trusted',
      cost: 'own',
      everyMs: RETRY_EVERY_MS,
      callback: ({ bytesMax }, _from, reply) => reply({ clients: firstOf(node.ports.namedClients?.() ?? [], bytesMax) })
    })
    this.#timer = node.timers.add('survey clients', (nowMs) => this.#survey(nowMs))
  }

  /** @param callback receives the replies to a query that is sent after this call */
  request(callback: ClientsCallback): void {
    this.#waiting.push(callback)
    if (!this.#isInFlight) this.#timer.throttle(ROUND_EVERY_MS)
  }

  #survey(nowMs: number): void {
    const { cluster, health, options } = this.#node
    const { map } = cluster
    const callers = this.#waiting
    this.#waiting = []
    this.#isInFlight = true
    const awaited = new Set(selectMembersToSurvey(this.#node))
    const bytesMax = Math.min(NAMED_CLIENTS_SIZE_BYTES_MAX, Math.floor(ROUND_BYTES_MAX / awaited.size))
    const replies = new Map<MemberId, readonly NamedClient[]>()
    const end = (): void => {
      this.#isInFlight = false
      if (this.#waiting.length > 0) this.#timer.throttle(ROUND_EVERY_MS)
      const members = (map?.members ?? []).map(({ id, name }) => ({ name, clients: replies.get(id) ?? [] }))
      for (const callback of callers) callback({ ownName: options.name, members })
    }
    this.#rpc.request(
      {
        deadlineMs: nowMs + ROUND_MS_MAX,
        awaited,
        shouldStopWaiting: (member) => !health.isPresent(member) && !health.isHanging(member),
        attempt: (send) => {
          for (const member of awaited) if (!send(member, { bytesMax })) awaited.delete(member)
        },
        take: (member, { clients }) => replies.set(member, firstOf(clients, bytesMax)),
        end
      },
      nowMs
    )
  }
}

/** The first clients that fit into `bytesMax`. Their fields are ASCII, so length equals bytes. */
function firstOf(clients: Iterable<NamedClient>, bytesMax: number): NamedClient[] {
  const taken: NamedClient[] = []
  let bytes = 0
  for (const client of clients) {
    const { address, name, user, details } = client
    bytes += NAMED_CLIENT_OVERHEAD_BYTES + address.length + name.length + user.length + details.length
    if (bytes > bytesMax) break
    taken.push(client)
  }
  return taken
}
