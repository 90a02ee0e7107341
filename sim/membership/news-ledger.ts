import type { PeerId } from '../../src/base/index.js'
import type { MembershipOptions } from '../../src/membership/index.js'
import type { MemberRecord, MembershipMessage } from '../../protocols/membership/index.js'

interface Entry {
  readonly health: MemberRecord['health']
  readonly incarnation: number
  sentCount: number
}

/**
 * Simulates a member without the buddy system of Lifeguard (an extension of SWIM). Our implementation always uses that system: every message to a
 * suspected member tells it that it is suspected.
 * Without the buddy system, a member learns only by regular gossip that it is suspected. This class counts how often each update was sent, and
 * removes the suspicion from a message once it has exceeded gossip's retransmit limit. In a ping request, it does the same with a suspicion about the
 * member to be probed (`target`).
 */
export class NewsLedger {
  readonly #self: PeerId
  readonly #options: MembershipOptions
  readonly #entries = new Map<PeerId, Entry>()

  constructor (self: PeerId, options: MembershipOptions) {
    this.#self = self
    this.#options = options
  }

  /**
   * Returns the message without the suspicions that only the buddy system would have attached.
   * @param memberCount the number of members that the sender knows
   */
  strip (to: PeerId, message: MembershipMessage, memberCount: number): MembershipMessage {
    if (message.kind === 'sync' || message.kind === 'digest' || message.updates.length === 0) return message
    const limit = this.#options.retransmitMultiplier * Math.ceil(Math.log10(memberCount + 1))
    const target = message.kind === 'ping-request' ? message.target : undefined
    const kept = message.updates.filter((update) => this.#note(update) <= limit || update.health === 'alive' || (update.peer !== to && update.peer !== target))
    return kept.length === message.updates.length ? message : { ...message, updates: kept }
  }

  /** How often this update has been sent, including now. */
  #note (update: MemberRecord): number {
    if (update.peer === this.#self) return 0
    const entry = this.#entries.get(update.peer)
    if (entry !== undefined && entry.health === update.health && entry.incarnation === update.incarnation) return ++entry.sentCount
    this.#entries.set(update.peer, { health: update.health, incarnation: update.incarnation, sentCount: 1 })
    return 1
  }
}
