import { BUCKET_COUNT, toBucket } from '../../../base/index.ts'
import type { BucketRange } from '../../../base/index.ts'
import { ALL_BUCKETS } from '../../../core/disk-format/index.ts'
import type { IntegrityContext } from '../context.ts'
import type { KvMachine, RequestQueue } from '../../partitions/index.ts'
import { DAMAGED, DIFFERS, OUTVOTED, UNCOMPARED, UNREAD } from './ledger.ts'
import type { ScrubLedger } from './ledger.ts'
import { COST } from './throttle.ts'
import type { ScrubPassRunner } from './pass-runner.ts'

/**
 * The approximate work of one scrub pass, in the units of `COST`. A pass covers at least one bucket. With a higher
 * value, the passes' read views stay open for longer.
 */
const PASS_COST = 4 * 1024 * 1024
/**
 * A node starts no scrub pass while this many are in progress. With two, one pass can read the disk while the other
 * waits for its hashes to be compared with those of the other replicas.
 */
const PASSES_WANTED = 2
/**
 * For this many ms, a request that the master compare the replicas' hashes counts as a running scrub pass
 * (`PASSES_WANTED`). If no comparison begins, the request is resent after twice that time.
 */
const REQUEST_PENDING_MS = 500
/**
 * A replica that is due for a scrub requests its master to start a comparison of all replicas' hashes. If none begins
 * within this many ms, which is enough for an election, the replica checks its buckets on its own.
 */
const COMPARISON_TIMEOUT_MS = 5000
/**
 * If the master does not start a requested comparison of the replicas' hashes in time, the replica scrubs alone. It
 * then waits this many ms before it sends the same master another request.
 */
const ALONE_MS = 60_000

/**
 * A replica's pending request that its master start a comparison of the replicas' hashes: the term, when the wait
 * began, and when the request was last sent.
 */
interface Wait {
  readonly term: number
  readonly sinceMs: number
  requestedMs: number
}

/**
 * Decides which buckets of this node are scrubbed next, and whether they are compared with the other replicas or only
 * read locally.
 */
export class ScrubPlanner {
  /** Set while `gokeydb scrub` runs: every bucket that was last scrubbed before this time must be scrubbed now. */
  urgentSinceMs: number | undefined
  readonly #node: IntegrityContext
  readonly #ledger: ScrubLedger
  readonly #passes: ScrubPassRunner
  #waits = new Map<RequestQueue, Wait>()

  constructor(node: IntegrityContext, ledger: ScrubLedger, passes: ScrubPassRunner) {
    this.#node = node
    this.#ledger = ledger
    this.#passes = passes
  }

  get isWaiting(): boolean {
    return this.#waits.size > 0
  }

  /** Called when a comparison of the replicas has begun in this partition. Ends the wait for it. */
  onComparisonStarted(queue: RequestQueue): void {
    this.#waits.delete(queue)
  }

  /** Whether the bucket is due: its scrub interval has elapsed, or a running `gokeydb scrub` has yet to read it. */
  isOld(at: number): boolean {
    const sinceMs = this.urgentSinceMs
    const { turn, options } = this.#node
    const readMs = this.#ledger.readMs(at)
    if (sinceMs !== undefined && this.#ledger.holds(at) && (readMs < sinceMs || this.#ledger.has(at, UNREAD)))
      return true
    return options.tuning.scrubIntervalMs > 0 && turn.nowMs >= readMs + options.tuning.scrubIntervalMs
  }

  /**
   * Returns a function that tells what scrubbing the bucket `at` needs now: to be `read` (and compared with the other
   * replicas if possible), only to be `compared`, or nothing.
   */
  needs(): (at: number, queue: RequestQueue) => 'read' | 'compared' | undefined {
    const { repairs, turn } = this.#node
    const ledger = this.#ledger
    // The buckets for which `RecordRepairer` already tracks every damaged record. Their damage causes no rescan, which
    // would find nothing new.
    const known = new Set([...repairs.openIn(ALL_BUCKETS), ...repairs.lostIn(ALL_BUCKETS).map(({ bucket }) => bucket)])
    for (const bucket of repairs.overflowed) known.delete(bucket)
    return (at, { replica }) => {
      if (turn.nowMs < ledger.retryMs[at]!) return undefined
      if (this.isOld(at) || (ledger.has(at, DAMAGED) && !known.has(toBucket(at)))) return 'read'
      return ledger.has(at, DIFFERS | UNCOMPARED) && replica.master !== undefined ? 'compared' : undefined
    }
  }

  /** Starts scrub passes for the buckets that are due, beginning with those that have waited longest. */
  plan(nowMs: number): void {
    const { scans } = this.#passes
    let room = PASSES_WANTED - scans.length
    for (const { requestedMs } of this.#waits.values()) if (nowMs < requestedMs + REQUEST_PENDING_MS) room--
    if (room <= 0) return
    const needs = this.needs()
    const needOf = (at: number, queue: RequestQueue): ReturnType<typeof needs> =>
      scans.some(({ range }) => at >= range.first && at <= range.last) ? undefined : needs(at, queue)
    const ageOf = (at: number): number =>
      this.#ledger.has(at, DAMAGED | DIFFERS) ? Infinity : -this.#ledger.readMs(at)
    const firsts = new Map<RequestQueue, number>()
    for (let at = 0; at < BUCKET_COUNT; at++) {
      const queue = this.#node.replicas.queueAt(toBucket(at))
      if (queue?.replica.serves !== true || !queue.machine.counts.holds(toBucket(at))) continue
      if (needOf(at, queue) !== undefined && !(ageOf(at) <= ageOf(firsts.get(queue) ?? NaN))) firsts.set(queue, at)
    }
    this.#waits = new Map([...this.#waits].filter(([queue]) => firsts.has(queue)))
    for (const [queue, first] of [...firsts].sort(([, a], [, b]) => ageOf(b) - ageOf(a) || a - b)) {
      const need = needOf(first, queue)
      const range = rangeFrom(first, queue.machine, (at) => needOf(at, queue) === need)
      if (this.#begin(queue, range, need === 'read', nowMs) && --room === 0) return
    }
  }

  /**
   * Starts to scrub a range of buckets: requests a comparison with the other replicas, or reads the range without one.
   * @returns false if nothing was started, and the replica keeps waiting for a comparison
   */
  #begin(queue: RequestQueue, range: BucketRange, mayReadAlone: boolean, nowMs: number): boolean {
    const { replica, machine } = queue
    const isExpedited = this.urgentSinceMs !== undefined
    const { voters, learners } = replica.group.configuration
    if (replica.isMaster && voters.length + learners.length === 1) return this.#passes.readAlone(queue, range, false)
    const { term } = replica.group
    let wait = this.#waits.get(queue)
    if (
      wait === undefined ||
      (replica.master !== undefined && (term !== wait.term || nowMs >= wait.sinceMs + ALONE_MS))
    )
      this.#waits.set(queue, (wait = { term, sinceMs: nowMs, requestedMs: -Infinity }))
    if (nowMs >= wait.sinceMs + COMPARISON_TIMEOUT_MS)
      return mayReadAlone && this.#passes.readAlone(queue, range, false)
    if (replica.master === undefined || nowMs < wait.requestedMs + 2 * REQUEST_PENDING_MS) return false
    wait.requestedMs = nowMs
    // A replica that differs from the majority requests a comparison of the whole partition. Only a complete comparison
    // shows which members have a good state to resync from.
    const isOutvoted = this.#ledger.has(range.first, OUTVOTED)
    const fullRange = { first: machine.counts.first, last: machine.counts.last }
    this.#passes.requestComparison(queue, isOutvoted ? { range: fullRange, isExpedited: true } : { range, isExpedited })
    return true
  }

  /** Whether a replica has to scrub on its own, because its request for a comparison has timed out. */
  isAlone(queue: RequestQueue): boolean {
    return this.#node.turn.nowMs >= (this.#waits.get(queue)?.sinceMs ?? Infinity) + COMPARISON_TIMEOUT_MS
  }
}

/** Estimates a bucket's size in bytes, assuming that all keys of its partition have the same size. */
export const bytesIn = ({ storedBytes, keyCount, counts }: KvMachine, at: number): number =>
  (storedBytes * counts.keyCountIn(toBucket(at))) / Math.max(1, keyCount)

/** The buckets from `first` on that are due for a scrub, up to an estimated work of about `PASS_COST`. */
function rangeFrom(first: number, machine: KvMachine, isDue: (at: number) => boolean): BucketRange {
  const costOf = (at: number): number =>
    COST.read + bytesIn(machine, at) + machine.counts.keyCountIn(toBucket(at)) * COST.record
  let last = first
  let cost = costOf(first)
  while (last < machine.counts.last && isDue(last + 1) && (cost += costOf(last + 1)) <= PASS_COST) last++
  return { first: toBucket(first), last: toBucket(last) }
}
