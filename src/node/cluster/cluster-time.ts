import type { Logger, PeerId } from '../../base/index.ts'
import { quorumOf } from '../../core/replication/index.ts'
import type { ClusterMap } from '../../../protocols/cluster/index.ts'
import { DEADLINE_MS, TIME_MS_MAX } from '../../../protocols/kv/index.ts'
import type { ClockReading } from '../../../protocols/membership/index.ts'
import type { NodeOptions, TimeEstimate, TimeReport, WallClock } from '../../ports/index.ts'
import type { Timers } from '../timers.ts'
import { memberPeers } from '../../core/cluster-map/index.ts'

/**
 * Two clocks count as agreeing if they differ by at most this many ms. With few samples, one wrong clock can shift the
 * estimated time by half of this.
 */
const AGREE_MS = 500
/**
 * If the offset between this node's wall clock and monotonic clock changes by more than this many ms at once, one of
 * them has jumped.
 */
const JUMP_MS = 250
/**
 * Changes of up to this many ms in the offset between the wall clock and the monotonic clock are ignored. They come
 * from rounding, and from reading the clocks one after the other.
 */
const NOISE_MS = 2
/**
 * A peer's clock reading is discarded if its round trip took longer than this many ms, because the reading may be off
 * by as much as the round trip.
 */
const ROUND_TRIP_MS_MAX = 2000
/**
 * A reading of a member's clock is used for this many ms. That is long enough for a mesh of 200 members, in which each
 * is probed once in 200 s. Older readings are dropped, because monotonic clocks drift.
 */
const READING_AGE_MS_MAX = 300_000
/**
 * The smallest member count from which a large cluster's node computes a majority of clocks. Such a node reaches only
 * some members, so it uses the number of sampled clocks as the member count, unless that is lower than this.
 */
const SAMPLE_COUNT_MIN = 5
/**
 * A node warns if its own clock is more than this many ms from the cluster's estimated time. The warning ends once the
 * difference is down to half of this.
 */
const FAR_MS = 2000
/**
 * How often, in ms, this node drops old readings of other members' clocks, and compares its own clock with the
 * estimated cluster time.
 */
const CHECK_EVERY_MS = 1000
/**
 * Until a process first knows the time, a member counts as gone after this many ms without a reading. Members that start
 * together connect sooner.
 */
const GONE_WHILE_UNKNOWN_MS = 5000
/** A node stays ready for this many ms after a jump of its clock. The next probe normally ends the doubt. */
const JUMP_GRACE_MS = 5000

const clamp = (timeMs: number): number => Math.min(TIME_MS_MAX, Math.max(0, Math.floor(timeMs)))

/**
 * The median of the sampled clock `offsets`, or undefined if a minority of wrong clocks among the `memberCount` members
 * could have decided it. The median is trusted in two cases: the sample is so large that any minority of the members is
 * also a minority of the sample, or the clocks of more than half of the `remainingCount` members agree, which are those
 * that are not gone.
 */
export function trustedMedian(
  offsets: readonly number[],
  memberCount: number,
  remainingCount = memberCount
): number | undefined {
  const sorted = [...offsets].sort((a, b) => a - b)
  const majority = quorumOf(remainingCount)
  const isTrusted =
    sorted.length > 2 * (memberCount - quorumOf(memberCount)) ||
    sorted.some((low, at) => (sorted[at + majority - 1] ?? Infinity) - low <= AGREE_MS)
  const [low, high] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]]
  return isTrusted && low !== undefined && high !== undefined ? (low + high) / 2 : undefined
}

/**
 * This node's estimate of the time: the median of the members' wall clocks, moved on by this node's monotonic clock
 * (`DESIGN.md`, "The time"). Every clock is kept as its offset: what has to be added to this node's monotonic time
 * to get the clock's reading.
 */
export class ClusterTime implements TimeEstimate {
  readonly #clock: WallClock
  readonly #log: Logger
  readonly #options: Pick<NodeOptions, 'peer' | 'tuning'>
  /**
   * The clock readings of connected peers. Readings of non-members do not count towards the estimate, but are kept
   * because those peers may be members in the next cluster map.
   */
  readonly #readings = new Map<PeerId, { readonly offsetMs: number; readonly atMs: number }>()
  #members: ReadonlySet<PeerId> = new Set()
  /**
   * For each other member without a vote on the map: for how long this node has had no reading of its clock. Counted
   * in checks, so that a pause of this node adds nothing.
   */
  #absentMs = new Map<PeerId, number>()
  /** The first voter of the cluster map. */
  #voter: PeerId | undefined
  #knownAtMs = -Infinity
  #ownOffsetMs: number
  #offsetMs: number
  /**
   * The source of this node's estimate of the cluster's time. `own`: its own clock, because with one or two members no
   * clock can be outvoted. `guess`: too few members' clocks have been sampled.
   */
  #source: TimeReport['source'] = 'guess'
  #isFar = false

  constructor(clock: WallClock, log: Logger, options: Pick<NodeOptions, 'peer' | 'tuning'>, timers: Timers) {
    this.#clock = clock
    this.#log = log
    this.#options = options
    this.#ownOffsetMs = this.#offsetMs = clock.offsetMs()
    timers.every('check the clocks', CHECK_EVERY_MS, (nowMs) => this.#check(nowMs))
  }

  get isKnown(): boolean {
    this.#readOwnClock()
    return this.#source !== 'guess'
  }

  /** Why the time makes this node not ready, for operators. Undefined if it does not. */
  describeFault(nowMs: number): string | undefined {
    // Of two members, each goes by its own clock. The masters, which check the deadlines, are at the map's first voter.
    const skewMs = this.#source === 'own' ? Math.abs(this.clockAheadMs(this.#voter ?? this.#options.peer) ?? 0) : 0
    if (skewMs > DEADLINE_MS)
      return `the clocks of the two members differ by ${Math.round(skewMs / 1000)} s, so writes with an idempotency key may fail at this node: set them, for instance with NTP`
    if (this.isKnown || nowMs < this.#knownAtMs + JUMP_GRACE_MS) return undefined
    const [readCount, count] = [this.#memberOffsets().length, this.#remainingCount]
    return `the cluster time is unknown, so writes of the library and writes with an expiry fail: it needs ${quorumOf(count)} of ${count} members' clocks to agree within ${AGREE_MS} ms, and ${readCount < quorumOf(count) ? `this node has read ${readCount}: start the missing members` : 'they do not: set them, for instance with NTP'}`
  }

  timeMs(nowMs: number): number {
    this.#readOwnClock()
    return this.#clock.testTimeMs ?? clamp(nowMs + this.#offsetMs)
  }

  /** The time of an application's test clock, which replaces the estimate. Undefined without one. */
  get testTimeMs(): number | undefined {
    return this.#clock.testTimeMs
  }

  get readingCount(): number {
    return this.#readings.size
  }

  report(nowMs: number): TimeReport {
    const aheadMs = Math.round(this.#ownOffsetMs - this.#offsetMs)
    return {
      estimateMs: this.#clock.testTimeMs ?? clamp(nowMs + this.#offsetMs),
      source: this.#source,
      clocks: this.#memberOffsets().length,
      ownClockAheadMs: aheadMs,
      warning: this.#isFar
        ? `the clock of this node is ${(Math.abs(aheadMs) / 1000).toFixed(1)} s ${aheadMs > 0 ? 'ahead of' : 'behind'} those of most members: set it, for instance with NTP`
        : undefined
    }
  }

  /**
   * By how many ms the clock of this node or of a connected peer is ahead of the estimate. Undefined if that clock has
   * not been sampled.
   */
  clockAheadMs(peer: PeerId): number | undefined {
    const offsetMs = peer === this.#options.peer ? this.#ownOffsetMs : this.#readings.get(peer)?.offsetMs
    return offsetMs === undefined ? undefined : offsetMs - this.#offsetMs
  }

  /** The field to add to a handshake or ping to request the peer's clock reading. It holds the send time. */
  createClockRequest(nowMs: number): { readonly requestedMs?: number } {
    return nowMs < 0 ? {} : { requestedMs: Math.floor(nowMs) }
  }

  /** The field to add to the response to a handshake or ping: this node's clock reading, if the peer requested it. */
  createClockResponse(requestedMs: number | undefined, nowMs: number): { readonly clock?: ClockReading } {
    if (requestedMs === undefined) return {}
    const estimateMs = this.timeMs(nowMs)
    const clock = { requestedMs, clockMs: clamp(nowMs + this.#ownOffsetMs) }
    return { clock: this.#source === 'median' && estimateMs > 0 ? { ...clock, estimateMs } : clock }
  }

  /** Records the clock reading in a response from a connected peer of this cluster. */
  recordReading(peer: PeerId, { requestedMs, clockMs, estimateMs }: ClockReading, nowMs: number): void {
    if (requestedMs > nowMs || nowMs - requestedMs > ROUND_TRIP_MS_MAX) return
    this.#readOwnClock()
    // Returns the offset of a peer's clock, which showed `timeMs` at some moment of the round trip. Prefers
    // `expectedMs` if that offset fits the reading, so that network jitter does not move the estimate.
    const offsetOf = (timeMs: number, expectedMs: number): number =>
      expectedMs >= timeMs - nowMs && expectedMs <= timeMs + 1 - requestedMs
        ? expectedMs
        : timeMs + 0.5 - (requestedMs + nowMs) / 2
    const offsetMs = offsetOf(clockMs, this.#readings.get(peer)?.offsetMs ?? this.#ownOffsetMs)
    this.#readings.set(peer, { offsetMs, atMs: nowMs })
    if (this.#absentMs.has(peer)) this.#absentMs.set(peer, 0)
    this.#update()
    // If this node has too few clock samples for its own time estimate, adopt the estimate in the member's response.
    // That member sampled enough clocks earlier, even if too few members are running now.
    if (this.#source !== 'guess' || estimateMs === undefined || !this.#members.has(peer)) return
    this.#offsetMs = offsetOf(estimateMs, this.#ownOffsetMs)
    this.#source = 'median'
  }

  /** Drops the peer's clock reading, because the clock may be changed while the peer is disconnected. */
  onDisconnected(peer: PeerId): void {
    this.#readings.delete(peer)
  }

  onMapChanged(map: ClusterMap): void {
    this.#members = new Set(memberPeers(map))
    this.#voter = map.members.find(({ id }) => id === map.systemVoters[0])?.peer
    const others = map.members.filter(({ id, peer }) => peer !== this.#options.peer && !map.systemVoters.includes(id))
    const peers = others.flatMap(({ peer }) => peer ?? [])
    this.#absentMs = new Map(peers.map((peer) => [peer, this.#absentMs.get(peer) ?? 0]))
    this.#update()
  }

  #check(nowMs: number): void {
    for (const [peer, { atMs }] of this.#readings) if (nowMs - atMs > READING_AGE_MS_MAX) this.#readings.delete(peer)
    for (const [peer, ms] of this.#absentMs)
      if (!this.#readings.has(peer)) this.#absentMs.set(peer, ms + CHECK_EVERY_MS)
    if (this.#source === 'guess') this.#update()
    if (!this.isKnown) return
    this.#knownAtMs = nowMs
    const aheadMs = Math.round(this.#ownOffsetMs - this.#offsetMs)
    const isFar = Math.abs(aheadMs) > (this.#isFar ? FAR_MS / 2 : FAR_MS)
    if (isFar && !this.#isFar)
      this.#log.warn(
        'the clock of this node is far from those of most members, which it goes by: set it, for instance with NTP',
        { aheadMs }
      )
    if (!isFar && this.#isFar) this.#log.info('the clock of this node agrees with those of the members again')
    this.#isFar = isFar
  }

  /**
   * Reads the wall clock, and detects whether it has jumped relative to the monotonic clock. This node cannot tell
   * which of the two has jumped. If it was the monotonic one, as when a virtual machine is resumed, all stored clock
   * offsets are wrong. So after a jump, the time counts as unknown until a member's next response.
   */
  #readOwnClock(): void {
    const offsetMs = this.#clock.offsetMs()
    const changeMs = Math.abs(offsetMs - this.#ownOffsetMs)
    if (changeMs <= NOISE_MS) return
    this.#ownOffsetMs = offsetMs
    if (changeMs > JUMP_MS) {
      this.#readings.clear()
      this.#source = 'guess'
    }
    this.#update()
  }

  /** The number of members that are not gone. Only a new process cannot tell for how long they have been absent. */
  get #remainingCount(): number {
    const goneMs = this.#knownAtMs === -Infinity ? GONE_WHILE_UNKNOWN_MS : this.#options.tuning.replaceAfterMs
    let count = this.#members.size
    for (const absentMs of this.#absentMs.values()) if (absentMs > goneMs) count--
    return count
  }

  #memberOffsets(): number[] {
    const offsets = this.#members.has(this.#options.peer) ? [this.#ownOffsetMs] : []
    for (const [peer, { offsetMs }] of this.#readings) if (this.#members.has(peer)) offsets.push(offsetMs)
    return offsets
  }

  /**
   * Recomputes the cluster time estimate, normally the median of the members' clocks. If the current clock samples give
   * no trustworthy median, the last trustworthy one stays in use.
   */
  #update(): void {
    const { size } = this.#members
    if (size <= 2 && this.#members.has(this.#options.peer)) {
      this.#offsetMs = this.#ownOffsetMs
      this.#source = 'own'
      return
    }
    const offsets = this.#memberOffsets()
    const count =
      size <= this.#options.tuning.meshMembersMax ? size : Math.min(size, Math.max(offsets.length, SAMPLE_COUNT_MIN))
    const median = trustedMedian(offsets, count, Math.min(count, this.#remainingCount))
    if (median !== undefined) {
      this.#offsetMs = median
      this.#source = 'median'
    } else if (this.#source === 'own') this.#source = 'guess'
  }
}
