import type { PeerId } from '../../base/index.ts'
import { confirmationsWanted, suspicionMsMin } from './options.ts'
import type { MembershipOptions } from './options.ts'

export interface SuspicionLimits {
  /** How long a suspicion lasts, in ms, once the required number of other nodes (`confirmations`) have confirmed it. */
  readonly minMs: number
  /** How long an unconfirmed suspicion lasts. */
  readonly maxMs: number
  /** K: the maximum number of confirmations that shorten a suspicion. If K is 0, every suspicion lasts `minMs`. */
  readonly confirmations: number
}

/**
 * The shortest and longest duration of a suspicion that starts now, and the confirmations needed for the shortest.
 * `memberCount` includes this node.
 */
export function suspicionLimits(options: MembershipOptions, memberCount: number): SuspicionLimits {
  const minMs = suspicionMsMin(options, memberCount)
  return {
    minMs,
    maxMs: minMs * options.suspicionMaxMultiplier,
    confirmations: confirmationsWanted(options, memberCount)
  }
}

/**
 * The time in ms until a suspect is declared dead after C confirmations (`confirmed`): max - (max - min) · ln(C + 1) /
 * ln(K + 1) (Lifeguard, section IV-B).
 */
export function suspicionTimeoutMs(limits: SuspicionLimits, confirmed: number): number {
  if (limits.confirmations === 0) return limits.minMs
  const share = Math.log(confirmed + 1) / Math.log(limits.confirmations + 1)
  return Math.round(Math.max(limits.minMs, limits.maxMs - (limits.maxMs - limits.minMs) * share))
}

/** This node's suspicion of one member. It ends when the member refutes it, or at its deadline. */
export class Suspicion {
  readonly #limits: SuspicionLimits
  readonly #confirmers = new Set<PeerId>()
  readonly #originator: PeerId
  #startMs: number
  #deadlineMs: number

  /**
   * @param originator the accuser in the first report of this suspicion; further reports from it do not count as
   * confirmations
   */
  constructor(limits: SuspicionLimits, originator: PeerId, nowMs: number) {
    this.#limits = limits
    this.#originator = originator
    this.#startMs = nowMs
    this.#deadlineMs = nowMs + suspicionTimeoutMs(limits, 0)
  }

  /**
   * Records that `confirmer` suspects the member too, which shortens the suspicion's timeout. Each confirmer counts
   * once, and at most `confirmations` of them count (Lifeguard's K). Returns whether this one counted.
   */
  confirm(confirmer: PeerId): boolean {
    if (
      confirmer === this.#originator ||
      this.#confirmers.size >= this.#limits.confirmations ||
      this.#confirmers.has(confirmer)
    )
      return false
    this.#confirmers.add(confirmer)
    this.#deadlineMs = Math.min(
      this.#deadlineMs,
      this.#startMs + suspicionTimeoutMs(this.#limits, this.#confirmers.size)
    )
    return true
  }

  /**
   * Shortens the suspicion, because another node has declared the member dead. The suspicion then lasts at most half of
   * `minMs` from its start, so its deadline may already have passed. A live member needs much less than half of `minMs`
   * to refute a suspicion.
   */
  shorten(): void {
    this.#deadlineMs = Math.min(this.#deadlineMs, this.#startMs + Math.ceil(this.#limits.minMs / 2))
  }

  /** Extends the suspicion by `lostMs`, the time during which this node was not running. */
  postpone(lostMs: number): void {
    this.#startMs += lostMs
    this.#deadlineMs += lostMs
  }

  /**
   * The time at which the member is declared dead unless it refutes the suspicion. After a confirmation, this time may
   * be in the past.
   */
  get deadlineMs(): number {
    return this.#deadlineMs
  }
}
