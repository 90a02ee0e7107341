import type { MemberId } from '../../base/index.js'
import { FailureBackoffTracker } from './failure-backoff-tracker.js'

type Link = readonly [MemberId, MemberId]

/**
 * Pairs of running members that cannot reach each other. The master of a Raft group reports a broken link when it stops
 * hearing from another member of the group.
 */
export class BrokenLinkTracker {
  readonly #links: FailureBackoffTracker<Link>

  /** @param silenceMs how long a member has to be silent before a master reports it, in ms */
  constructor(silenceMs: number) {
    this.#links = new FailureBackoffTracker<Link>(
      (one, other) => one.every((member) => other.includes(member)),
      silenceMs
    )
  }

  /** A master reports a member of its group that it has not heard from for a long time. */
  report(master: MemberId, silent: MemberId, nowMs: number): void {
    this.#links.report([master, silent], nowMs)
  }

  /**
   * Forgets the links that were reported as broken long ago, because members do not report when they can reach each
   * other again.
   */
  tick(nowMs: number): void {
    this.#links.tick(nowMs)
  }

  /** Two members have connected: their link counts as working until it is reported again. */
  onConnected(one: MemberId, other: MemberId): void {
    this.#links.markResolved([one, other])
  }

  /** The members whose link to this member is broken. */
  unreachableFrom(member: MemberId): readonly MemberId[] {
    return this.#links.current.flatMap(([one, other]) => (one === member ? [other] : other === member ? [one] : []))
  }
}
