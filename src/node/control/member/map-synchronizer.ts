import { Prng, toEpoch } from '../../../base/index.ts'
import { BroadcastRpc, createIdGenerator } from '../../cluster/index.ts'
import type { RpcDispatcher } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'

/** How long one exchange of the cluster map with other members waits for their replies, in ms. */
const ROUND_MS_MAX = 2000
const RETRY_EVERY_MS = 100

/** Whom a round waits for: a majority of the map's voters, or all members that are present. */
type Scope = 'quorum' | 'members'
type Callback = (isComplete: boolean) => void

/**
 * Exchanges the cluster map with other members on demand, for callers that cannot wait for gossip
 * (`src/core/cluster-map/SCRIPTS.md`). Concurrent callers share one round of requests.
 */
export class MapSynchronizer {
  readonly #node: ControlContext
  readonly #rpc: BroadcastRpc<'epoch'>
  /** For each scope with a round in flight, the callbacks awaiting the next round: at most one per Redis connection. */
  readonly #waiting = new Map<Scope, Callback[]>()

  constructor(node: ControlContext, calls: RpcDispatcher) {
    const { cluster, options } = (this.#node = node)
    this.#rpc = new BroadcastRpc(node, calls, 'epoch', {
      from: 'trusted',
      nextId: createIdGenerator(new Prng(`${options.seed}/epochs`).uint32() + 1),
      everyMs: RETRY_EVERY_MS,
      callback: ({ epoch }, from, reply, nowMs) => {
        // Only sending the map is costly, so requests with an equal epoch are not rate-limited.
        if (epoch !== cluster.epoch && calls.limits.allows(from, nowMs, 'epoch-request')) cluster.compare(from, epoch)
        if (cluster.epoch >= epoch) reply({ epoch: cluster.epoch })
      }
    })
  }

  /**
   * Waits until the members of `scope` have the map that this node has now, and this node has theirs.
   * @param callback gets false if too few of them have replied in time
   */
  synchronize(scope: Scope, callback: Callback): void {
    const waiting = this.#waiting.get(scope)
    if (waiting === undefined) this.#startRound(scope, [callback])
    else waiting.push(callback)
  }

  #startRound(scope: Scope, callers: readonly Callback[]): void {
    const { cluster, health, turn } = this.#node
    const { map, epoch, selfMember } = cluster
    const next: Callback[] = []
    this.#waiting.set(scope, next)
    const members = (scope === 'quorum' ? map?.systemVoters : map?.members.map(({ id }) => id)) ?? []
    const awaited = new Set(members.filter((member) => member !== selfMember))
    const neededCount = scope === 'quorum' ? (members.length >> 1) + 1 : members.length
    let count = members.length - awaited.size
    // Send the latest change ahead, so that the members can confirm the new epoch without waiting for a retry.
    for (const member of scope === 'members' ? awaited : []) {
      const peer = cluster.peerOf(member)
      if (peer !== undefined && cluster.isAccepted(peer)) cluster.compare(peer, toEpoch(epoch - 1))
    }
    this.#rpc.request(
      {
        deadlineMs: turn.nowMs + ROUND_MS_MAX,
        awaited,
        // With the scope `quorum`, keep waiting for members that seem absent: just after startup, all of them do.
        shouldStopWaiting: (member) => scope === 'members' && !health.isPresent(member),
        attempt: (send) => {
          for (const member of awaited) send(member, { epoch })
        },
        take: (member, reply) => {
          if (reply.epoch > cluster.epoch) awaited.add(member)
          else if (++count >= neededCount) awaited.clear()
        },
        end: () => {
          this.#waiting.delete(scope)
          if (next.length > 0) this.#startRound(scope, next)
          for (const callback of callers) callback(count >= neededCount)
        }
      },
      turn.nowMs
    )
  }
}
