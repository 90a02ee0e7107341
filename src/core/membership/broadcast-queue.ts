import type { PeerId } from '../../base/index.ts'
import type { MemberRecord } from '../../../protocols/membership/index.ts'

interface Update {
  readonly record: MemberRecord
  sentCount: number
  /** False once a newer update of the same member replaced it. */
  isCurrent: boolean
}

/**
 * Updates are grouped into tiers by how often they were sent. Replaced updates are removed lazily: a tier is purged of
 * them once its length exceeds `2 * current updates + REPLACED_MAX`.
 */
const REPLACED_MAX = 64

/**
 * Updates that are piggybacked on messages (SWIM section 4.1): only the newest one of each member. Updates that were
 * sent least often are sent first. Among updates that were sent equally often, the newest is first. Each update is
 * dropped once it was sent `limit` times.
 */
export class BroadcastQueue {
  /**
   * Tier n contains the updates that were sent n times, oldest first. It may also contain replaced updates, which are
   * skipped.
   */
  readonly #tiers: Update[][] = []
  readonly #bySubject = new Map<PeerId, Update>()

  /** The number of members with an update that still has to be sent. */
  get size(): number {
    return this.#bySubject.size
  }

  add(record: MemberRecord): void {
    this.remove(record.peer)
    const update = { record, sentCount: 0, isCurrent: true }
    this.#bySubject.set(record.peer, update)
    this.#place(update)
  }

  remove(subject: PeerId): void {
    const update = this.#bySubject.get(subject)
    if (update === undefined) return
    update.isCurrent = false
    this.#bySubject.delete(subject)
  }

  /**
   * Returns up to `count` updates to piggyback on one message, and counts them as sent. An update leaves the queue once
   * it was sent `limit` times.
   */
  take(count: number, limit: number): MemberRecord[] {
    const taken: Update[] = []
    for (const tier of this.#tiers) {
      while (taken.length < count && tier.length > 0) {
        const update = tier.pop()
        if (update?.isCurrent === true) taken.push(update)
      }
    }
    for (let position = taken.length - 1; position >= 0; position--) {
      const update = taken[position]!
      if (++update.sentCount < limit) this.#place(update)
      else this.remove(update.record.peer)
    }
    return taken.map(({ record }) => record)
  }

  #place(update: Update): void {
    while (this.#tiers.length <= update.sentCount) this.#tiers.push([])
    const tier = this.#tiers[update.sentCount]!
    if (tier.length > 2 * this.#bySubject.size + REPLACED_MAX)
      this.#tiers[update.sentCount] = tier.filter(({ isCurrent }) => isCurrent)
    this.#tiers[update.sentCount]?.push(update)
  }
}
