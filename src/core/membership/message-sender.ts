import { toBatchNumber, toEpoch } from '../../base/index.ts'
import type { PeerId } from '../../base/index.ts'
import type { MemberRecord, ProbeHeader } from '../../../protocols/membership/index.ts'
import { buildDigest, requestForNewer, recordsNewerThan } from './anti-entropy.ts'
import type { Digest } from './anti-entropy.ts'
import type { LocalView } from './local-view.ts'
import type { MembershipEffectCollector } from './effects.ts'
import { retransmitLimit } from './options.ts'
import type { MembershipOptions } from './options.ts'

/** The sequence number of an `ack` that acknowledges no ping and only carries updates. Pings are numbered from 1. */
export const GOSSIP_SEQUENCE = 0

/** Composes and sends messages, with the updates that are piggybacked on them. */
export class MessageSender {
  readonly #view: LocalView
  readonly #options: MembershipOptions
  readonly #effects: MembershipEffectCollector
  #sequence = 0
  /** What this node reports in its probes and responses: its epoch, and the number of its last fsynced disk batch. */
  reported = { epoch: toEpoch(0), durableBatch: toBatchNumber(0) }

  constructor(view: LocalView, options: MembershipOptions, effects: MembershipEffectCollector) {
    this.#view = view
    this.#options = options
    this.#effects = effects
  }

  /**
   * Sends a ping. Returns its sequence number, which the ack will have too.
   * @param again to repeat an earlier ping, that ping's sequence number. If it is omitted, the ping gets a new number
   */
  ping(to: PeerId, again?: number): number {
    const sequence = again ?? ++this.#sequence
    this.#effects.send(to, { kind: 'ping', ...this.#header(to, sequence) })
    return sequence
  }

  /**
   * Sends `to` a ping request (SWIM's ping-req) for `target`. The response carries `sequence`, the number of the direct
   * probe.
   */
  pingRequest(to: PeerId, target: PeerId, sequence: number): void {
    this.#effects.send(to, { kind: 'ping-request', target, ...this.#header(to, sequence, target) })
  }

  ack(to: PeerId, sequence: number): void {
    this.#effects.send(to, { kind: 'ack', ...this.#header(to, sequence) })
  }

  nack(to: PeerId, target: PeerId, sequence: number): void {
    this.#effects.send(to, { kind: 'nack', target, ...this.#header(to, sequence) })
  }

  /** Sends pending membership updates to a peer, without probing it. */
  gossip(to: PeerId): void {
    this.ack(to, GOSSIP_SEQUENCE)
  }

  /** Sends a digest (the versions of all records that this node has), and requests newer ones from `to`. */
  digest(to: PeerId): void {
    this.#effects.send(to, { kind: 'digest', ...buildDigest(this.#view) })
  }

  /**
   * Responds to a digest: sends the records that the peer lacks and, if `requestsNewer` is true, requests the records
   * that this node lacks.
   */
  respondToDigest(to: PeerId, digest: Digest, requestsNewer: boolean): void {
    this.sync(to, recordsNewerThan(digest, this.#view))
    if (digest.reply)
      this.#effects.send(to, {
        kind: 'digest',
        ...(requestsNewer ? requestForNewer(digest, this.#view) : { reply: false, listed: [], remembered: [] })
      })
  }

  /** Sends `to` these member records in a `sync` message, unless there are none. */
  sync(to: PeerId, records: readonly MemberRecord[]): void {
    if (records.length > 0) this.#effects.send(to, { kind: 'sync', records })
  }

  #header(to: PeerId, sequence: number, about?: PeerId): ProbeHeader {
    const { epoch, durableBatch } = this.reported
    return { sequence, epoch, durableBatch, updates: this.#updates(to, about) }
  }

  /**
   * The updates to piggyback on one message. This node's own record comes first, if the receiver might lack it. Next
   * comes any suspicion against the receiver, or against the member that the receiver should ping, so that the suspect
   * can refute it. This is Lifeguard's buddy system (section IV-C), except that it applies to every message, and also
   * to members that this node considers dead.
   */
  #updates(to: PeerId, about: PeerId | undefined): MemberRecord[] {
    const { own, list, broadcasts } = this.#view
    const isStale = this.#view.stalePeers.has(to)
    this.#view.clearStale(to)
    const updates = new Map<PeerId, MemberRecord>()
    const add = (record: MemberRecord): void => {
      // Skip unsigned records, which can come from the disk. Other members would not accept them.
      if (record.signature.length > 0) updates.set(record.peer, record)
    }
    if (isStale || !list.isPresent(to)) add(own.record)
    const receiver = this.#view.recordOf(to)
    if (receiver !== undefined && (isStale || receiver.health !== 'alive')) add(receiver)
    const subject = about === undefined ? undefined : list.get(about)?.record
    if (subject !== undefined && subject.health !== 'alive') add(subject)
    // Send no queued gossip to a listener. Each update is sent only a few times, and a listener would not pass it on.
    if (this.#view.listeners.has(to)) return [...updates.values()]

    const remainingCount = Math.max(0, this.#options.updatesPerMessageMax - updates.size)
    for (const record of broadcasts.take(remainingCount, retransmitLimit(this.#options, this.#view.presentCount)))
      add(record)
    return [...updates.values()]
  }
}
