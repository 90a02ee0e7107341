import type { MemberId, PeerId, Prng } from '../../base/index.js'
import { FORWARD_MEMBER_COUNT_MAX } from '../../../protocols/cluster/index.js'
import type { ClusterMessage, ForwardableMessage } from '../../../protocols/cluster/index.js'
import type { ClusterContext } from '../peers/cluster-context.js'

type Forward = Extract<ClusterMessage, { readonly kind: 'forward' }>

/**
 * Sends messages to other nodes. If this node cannot connect to a running member, for instance because of a firewall, a
 * third member passes the message on. This helper might be unable to reach the receiver too, so a sender that needs a
 * response has to retry. The helper is chosen at random each time, so that a retry can take another route.
 *
 * In a large cluster, connections are opened on demand, by sending the first message. The receiver ignores a message
 * that arrives before the handshake, so the sender has to retry in this case too.
 */
export class MessageRelay {
  readonly #node: ClusterContext
  readonly #self: PeerId
  readonly #random: Prng

  constructor(node: ClusterContext, random: Prng) {
    this.#node = node
    this.#self = node.options.peer
    this.#random = random
  }

  /**
   * Sends a message to the voters of the system partition, whose master is the coordinator.
   * @returns whether the message was sent to at least one voter, or to a helper (a member that forwards it)
   */
  sendToVoters(message: ForwardableMessage): boolean {
    const { cluster } = this.#node
    return this.send(
      (cluster.map?.systemVoters ?? []).flatMap((voter) => cluster.peerOf(voter) ?? []),
      message
    )
  }

  /**
   * Sends a message to all running nodes among `peers` except this one.
   * @returns whether the message was sent to at least one of them, or to a helper (a member that forwards it)
   */
  send(peers: readonly PeerId[], message: ForwardableMessage): boolean {
    const { outbox, cluster, health, peerManager, turn } = this.#node
    const unreached: MemberId[] = []
    let isSent = false
    for (const peer of peers) {
      if (peer === this.#self) continue
      const member = cluster.memberOf(peer)
      if (
        cluster.isAccepted(peer) ||
        (member !== undefined && health.isPresent(member) && health.isConnected(member) === undefined)
      ) {
        outbox.cluster(peer, message)
        isSent = true
      } else if (member !== undefined && health.isPresent(member) && unreached.length < FORWARD_MEMBER_COUNT_MAX) {
        unreached.push(member)
        // Besides relaying the message, send it directly, which opens a connection. The relaying member may have no
        // connection to the peer yet either.
        if (!peerManager.isOutOfReach(peer, turn.nowMs)) outbox.cluster(peer, message)
      }
    }
    const from = cluster.memberOf(this.#self)
    const helper = unreached.length === 0 || from === undefined ? undefined : this.#helper()
    if (helper === undefined || from === undefined) return isSent
    outbox.cluster(helper, { kind: 'forward', to: unreached, from, message })
    return true
  }

  /**
   * Handles a message between two members that is relayed through a third one. If this node is the relay, it forwards
   * the message to its receivers. A message that was already relayed is not forwarded again.
   * @returns the message and its original sender, if the message is for this node
   */
  step(
    sender: PeerId,
    { to, from, message }: Forward
  ): { readonly from: PeerId; readonly message: ForwardableMessage } | undefined {
    const { outbox, cluster } = this.#node
    const origin = cluster.peerOf(from)
    if (origin === undefined) return undefined
    if (origin === sender) {
      for (const member of to) {
        const peer = cluster.peerOf(member)
        if (peer !== undefined && this.#isReached(peer))
          outbox.cluster(peer, { kind: 'forward', to: [member], from, message })
      }
    }
    const own = cluster.memberOf(this.#self)
    return own !== undefined && to.includes(own) ? { from: origin, message } : undefined
  }

  /** Sends a message to a random connected member, whose handler passes it on. */
  sendToHelper(message: ForwardableMessage): void {
    const helper = this.#helper()
    if (helper !== undefined) this.#node.outbox.cluster(helper, message)
  }

  /** Picks a random connected member through which to relay a message. Undefined if there is none. */
  #helper(): PeerId | undefined {
    const helpers = (this.#node.cluster.map?.members ?? [])
      .flatMap(({ peer }) => peer ?? [])
      .filter((peer) => this.#isReached(peer))
    return helpers.length === 0 ? undefined : helpers[this.#random.below(helpers.length)]
  }

  #isReached(peer: PeerId): boolean {
    return peer !== this.#self && this.#node.cluster.isAccepted(peer)
  }
}
