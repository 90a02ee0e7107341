import { BUCKET_COUNT, toBucket } from '../../../base/index.ts'
import type { Bucket, BucketRange, MemberId, PartitionId } from '../../../base/index.ts'
import { ALL_BUCKETS } from '../../../core/disk-format/index.ts'
import type { CompareVerdict, ScrubProgress } from '../../../../protocols/cluster/index.ts'
import type { Comparing } from '../../../../protocols/kv/index.ts'
import type { ScrubHealth } from '../../../ports/index.ts'
import type { RpcDispatcher } from '../../cluster/index.ts'
import type { IntegrityContext } from '../context.ts'
import type { AppliedPosition, Replica } from '../../partitions/index.ts'
import { canResync } from '../../partitions/index.ts'
import type { Timer } from '../../timers.ts'
import { ScrubFindingLog } from './finding-log.ts'
import { DAMAGED, DIFFERS, ScrubLedger, OUTVOTED, OWN_RECORDS, UNCOMPARED, UNREAD } from './ledger.ts'
import { MetadataScan } from './metadata-scan.ts'
import type { MetadataScanOwner } from './metadata-scan.ts'
import { ScrubThrottle } from './throttle.ts'
import { ScrubPassRunner } from './pass-runner.ts'
import type { PassListener } from './pass-runner.ts'
import { bytesIn, ScrubPlanner } from './planner.ts'
import { MISCOUNTED, NO_VOTE, OUTCOME } from './verdict.ts'
import type { BucketScanResult, BucketScan } from './bucket-scan.ts'

/** How often the scrubber looks for new replicas, new damage and due buckets, in ms. */
const LOOK_EVERY_MS = 1000
/** After how many ms a bucket with damage may be read again, to see whether it was repaired. */
const DAMAGE_RETRY_MS = 10_000
/**
 * If comparing a bucket's hashes among the replicas has not ended in agreement, it is repeated after this many ms, or
 * after the regular scrub interval if that is shorter.
 */
const COMPARE_RETRY_MS = 10 * 60_000
/**
 * A replica whose data differs from the majority's waits this many ms for a master with good data to resync from. Then
 * it has the replicas compared again.
 */
const RESYNC_WAIT_MS = 30_000
/** A new `gokeydb scrub` joins an unfinished run if that run's client has polled within this many ms. */
const COALESCE_MS = 5000
const RUNS_MAX = 16

/**
 * The result of verifying a replica.
 * - `intact`: every record was read, or has been repaired.
 * - `lost`: the same, except for records of which no member has a good copy.
 * - `damaged`: a record is not repaired yet, a bucket cannot be read, or its records contradict its count.
 * - `interrupted`: the replica has no usable state, or was split, merged or replaced meanwhile. Retry later.
 */
export type Verified = 'intact' | 'lost' | 'damaged' | 'interrupted'

/** A planned resync of a replica whose data differs from the majority's. `sources` are the members with good data. */
interface PendingResync {
  readonly scan: BucketScan
  readonly sources: readonly MemberId[]
  readonly untilMs: number
}

/** Verifies the checksums of all data on this node, and compares the data with the other replicas (`DESIGN.md`). */
export class Scrubber implements PassListener, MetadataScanOwner {
  readonly #node: IntegrityContext
  /** See `repairMetadataRecord`. */
  readonly #repair: (key: Uint8Array, reason: string) => boolean
  readonly #ledger: ScrubLedger
  readonly #throttle: ScrubThrottle
  readonly #passes: ScrubPassRunner
  readonly #planner: ScrubPlanner
  readonly #findings: ScrubFindingLog
  readonly #counts = { readBytes: 0, differences: 0, resyncs: 0, rewritten: 0 }
  readonly #resyncs = new Map<Replica, PendingResync>()
  /**
   * The buckets whose damage was repaired, and which are being read a second time, to get a hash to compare with the
   * other replicas.
   */
  readonly #rereading = new Set<Bucket>()
  /** The start time of each recent run of `gokeydb scrub`, by run id. */
  readonly #runs = new Map<number, number>()
  #requestedMs = -Infinity
  #metadataScan: MetadataScan | undefined
  /** A description of the damaged metadata records that the last scan could not repair. */
  #ownDamage: string | undefined
  /** A description of the damaged metadata records that the scan in progress has found and could not repair. */
  #newOwnDamage: string | undefined
  #isVerifyingFiles = false
  #fileError: string | undefined
  readonly #lookTimer: Timer
  readonly #planTimer: Timer

  constructor(node: IntegrityContext, calls: RpcDispatcher, repair: (key: Uint8Array, reason: string) => boolean) {
    this.#node = node
    this.#repair = repair
    node.timers.poll(() => {
      if (this.#metadataScan?.isOpen === false && !this.#isVerifyingFiles) this.#endMetadataScan(this.#metadataScan)
    })
    this.#lookTimer = node.timers.every('look for scrubs', LOOK_EVERY_MS, (nowMs) => this.#look(nowMs))
    this.#planTimer = node.timers.add('plan scrubs', (nowMs) => this.#plan(nowMs))
    this.#throttle = new ScrubThrottle(node.options.tuning.scrubBytesPerSecond, node.timers)
    this.#ledger = new ScrubLedger(node)
    this.#passes = new ScrubPassRunner(node, calls, this.#throttle, this)
    this.#planner = new ScrubPlanner(node, this.#ledger, this.#passes)
    this.#findings = new ScrubFindingLog(node, this.#ledger)
  }

  /**
   * Checks this node's current replica of a partition for damage (a scrub), at the higher rate that `gokeydb scrub`
   * uses, and has any damage repaired. `done` is called once, in a later turn.
   */
  verify(partition: PartitionId, done: (outcome: Verified) => void): void {
    const queue = this.#node.replicas.queue(partition)
    const isBegun =
      queue?.replica.serves === true &&
      this.#passes.readAlone(queue, queue.machine.slice.range, true, (readings) => done(verifiedOf(readings)))
    if (!isBegun) this.#node.commit.afterUrgentFlush(() => done('interrupted'))
  }

  /** Whether one of these buckets is among the `damagedBuckets` or `differingBuckets` of `health`. */
  hasFaultIn(buckets: BucketRange): boolean {
    return this.#ledger.bucketsWith(DAMAGED | DIFFERS, buckets).length > 0
  }

  /**
   * Whether there is unrepaired damage outside the buckets. The next start may then fail, so no replica here can be
   * counted on.
   */
  get hasOwnDamage(): boolean {
    return this.#ownDamage !== undefined
  }

  /**
   * Whether this master must not send a snapshot to `to`: a scrub found that its data differs from the majority's, and
   * `to` has, or can get, a better copy.
   */
  withholds({ machine: { slice }, group }: Replica, to: MemberId): boolean {
    if (slice === undefined || this.#ledger.bucketsWith(OUTVOTED, slice.range).length === 0) return false
    return group.configuration.voters.includes(to) || canResync(group)
  }

  health(): ScrubHealth {
    const { turn, options, replicas } = this.#node
    const ledger = this.#ledger
    const serving = BUCKETS.filter((at) => ledger.holds(at) && replicas.queueAt(at)?.replica.serves === true)
    return {
      intervalMs: options.tuning.scrubIntervalMs,
      ageMs: Math.round(Math.max(0, ...serving.map((at) => turn.nowMs - ledger.readMs(at)))),
      dueCount: serving.filter((at) => this.#planner.isOld(at)).length,
      damagedBuckets: ledger.bucketsWith(DAMAGED, ALL_BUCKETS),
      differingBuckets: ledger.bucketsWith(DIFFERS, ALL_BUCKETS),
      ...(this.#ownDamage !== undefined && { ownDamage: this.#ownDamage }),
      counts: { ...this.#counts }
    }
  }

  /**
   * Expedites the scrub of everything that was not read since a run of `gokeydb scrub` began, and returns the progress.
   * @param ageMs the time since the run began
   */
  expedite(run: number, ageMs: number, nowMs: number): ScrubProgress {
    this.#updateLedger()
    let sinceMs = this.#runs.get(run)
    if (sinceMs === undefined) {
      sinceMs = nowMs < this.#requestedMs + COALESCE_MS ? this.#planner.urgentSinceMs : undefined
      if (sinceMs === undefined) {
        this.#ledger.retryMs.fill(-Infinity)
        this.#findings.beginRun()
      }
      this.#runs.set(run, (sinceMs ??= nowMs - ageMs))
      for (const oldest of this.#runs.keys()) if (this.#runs.size > RUNS_MAX) this.#runs.delete(oldest)
      this.#lookTimer.start(nowMs)
    }
    this.#requestedMs = nowMs
    const left = this.#left(sinceMs)
    if (left.leftCount > 0) this.#setUrgent(Math.max(sinceMs, this.#planner.urgentSinceMs ?? sinceMs))
    else if (this.#planner.urgentSinceMs === sinceMs) this.#setUrgent(undefined)
    const countOf = (flag: number): number => this.#ledger.bucketsWith(flag, ALL_BUCKETS).length
    return {
      ...left,
      readBytes: this.#counts.readBytes,
      uncomparedCount: countOf(UNCOMPARED),
      damagedCount: countOf(DAMAGED),
      differingCount: countOf(DIFFERS),
      ...this.#findings.since(sinceMs)
    }
  }

  #setUrgent(sinceMs: number | undefined): void {
    this.#planner.urgentSinceMs = sinceMs
    this.#throttle.isExpedited = sinceMs !== undefined
  }

  /**
   * The work that is left on this node for the `gokeydb scrub` run that began at `sinceMs`. It includes comparing again
   * the buckets that the run has found faulty.
   */
  #left(sinceMs: number): Pick<ScrubProgress, 'totalBytes' | 'leftBytes' | 'leftCount' | 'waitingCount'> {
    const needs = this.#planner.needs()
    const isUnread = (at: number): boolean => !(this.#ledger.readMs(at) >= sinceMs) || this.#ledger.has(at, UNREAD)
    const left = { totalBytes: 0, leftBytes: 0, leftCount: Number(isUnread(OWN_RECORDS)), waitingCount: 0 }
    for (const at of BUCKETS) {
      const queue = this.#node.replicas.queueAt(at)
      if (queue === undefined) continue
      const { replica, machine } = queue
      const sizeBytes = bytesIn(machine, at)
      left.totalBytes += sizeBytes
      const isFollowedUp =
        this.#ledger.has(at, DAMAGED | DIFFERS | UNCOMPARED) &&
        (this.#resyncs.has(replica) || (needs(at, queue) !== undefined && !this.#planner.isAlone(queue)))
      if (replica.serves && !isUnread(at) && !isFollowedUp) continue
      left.leftBytes += sizeBytes
      left.leftCount++
      if (!replica.serves) left.waitingCount++
    }
    for (const { readBytes } of this.#passes.scans) left.leftBytes -= readBytes
    return { ...left, totalBytes: Math.round(left.totalBytes), leftBytes: Math.max(0, Math.round(left.leftBytes)) }
  }

  /**
   * Starts the scan for a comparison of the replicas. Called while a local replica applies the log entry that requests
   * the comparison.
   */
  compare(partition: PartitionId, position: AppliedPosition, comparing: Comparing): void {
    const queue = this.#node.replicas.queue(partition)
    if (queue === undefined) return
    this.#planner.onComparisonStarted(queue)
    this.#passes.compare(queue, position, comparing)
  }

  /** Puts the scrub's progress into the next disk batch. Called when the node is stopping. */
  store(): void {
    this.#ledger.store()
  }

  #plan(nowMs: number): void {
    for (const [replica, resync] of this.#resyncs) this.#resync(replica, resync, nowMs)
    this.#planner.plan(nowMs)
    // Only a scrubber with work to do wakes the node.
    if (this.#planner.isWaiting || this.#throttle.isExpedited || this.#resyncs.size > 0)
      this.#lookTimer.start(this.#lookTimer.dueMs)
  }

  #look(nowMs: number): void {
    if (this.#node.replicas.map === undefined) return // the replicas have not started yet
    this.#planTimer.start(nowMs)
    this.#updateLedger()
    this.#passes.checker.forgetOld(nowMs)
    const { urgentSinceMs } = this.#planner
    if (urgentSinceMs !== undefined) {
      const { leftCount, waitingCount } = this.#left(urgentSinceMs)
      if (leftCount === waitingCount && nowMs >= this.#requestedMs + COALESCE_MS) this.#setUrgent(undefined)
    }
    if (this.#metadataScan === undefined && this.#planner.isOld(OWN_RECORDS)) {
      this.#newOwnDamage = undefined
      this.#isVerifyingFiles = this.#node.disk.verifyFiles !== undefined
      this.#node.disk.verifyFiles?.((error) => {
        this.#isVerifyingFiles = false
        this.#fileError = error
        this.#node.scheduler.requestTurn()
      })
      this.#throttle.add((this.#metadataScan = new MetadataScan(this.#node, this)), nowMs)
    }
    this.#throttle.hasClients = this.#node.replicas.queues.backgroundThrottle.hasClients
  }

  /** Records the replicas that this node has gained or lost, and the damage that `RecordRepairer` knows of. */
  #updateLedger(): void {
    const { replicas, repairs } = this.#node
    const ledger = this.#ledger
    if (!ledger.holds(OWN_RECORDS)) ledger.recordArrival(OWN_RECORDS)
    if (replicas.map === undefined) return
    for (const at of repairs.openIn(ALL_BUCKETS)) ledger.set(at, DAMAGED, DAMAGED)
    for (const { bucket } of repairs.lostIn(ALL_BUCKETS)) ledger.set(bucket, DAMAGED, DAMAGED)
    for (const at of BUCKETS) {
      const replica = replicas.queueAt(at)?.replica
      if (replica === undefined) ledger.forget(at)
      else if (replica.serves && !ledger.holds(at)) ledger.recordArrival(at)
    }
  }

  read(sizeBytes: number): void {
    this.#counts.readBytes += sizeBytes
  }

  onDamage(bucket: Bucket, record: Uint8Array, reason: string, fault: BucketScanResult['fault']): void {
    const state = fault === 'repaired' || fault === 'lost' ? fault : 'open'
    this.#findings.add({ kind: 'damaged', state, bucket, record, reason })
  }

  onScanned({ readings, queue }: BucketScan): void {
    for (const { bucket, fault, reason } of readings) {
      this.#ledger.set(bucket, DAMAGED, fault === 'none' ? 0 : DAMAGED)
      if (fault === 'unreadable')
        this.#findings.add({ kind: 'damaged', state: 'open', bucket, record: undefined, reason })
    }
    const unreadable = readings.find(({ fault }) => fault === 'unreadable')
    if (unreadable !== undefined) queue.replica.readFailed(unreadable.reason)
  }

  onVerdict(scan: BucketScan, verdict: CompareVerdict | undefined): void {
    const { turn, options, log } = this.#node
    const { replica } = scan.queue
    const ledger = this.#ledger
    const retryMs = (ms: number): number => turn.nowMs + Math.min(ms, options.tuning.scrubIntervalMs || ms)
    const differing: Bucket[] = []
    for (const [at, reading] of scan.readings.entries()) {
      const { bucket, fault, vote } = reading
      const outcome = verdict?.outcomes[at] ?? outcomeAlone(vote, replica)
      // The first time that a bucket's hash could not be compared with the other replicas', retry at once: they may
      // have sent no hash because they were repairing the bucket.
      const isSoonCompared = outcome === OUTCOME.uncompared && !ledger.has(bucket, UNCOMPARED)
      if (this.#note(reading, outcome, verdict !== undefined)) differing.push(bucket)
      // A bucket that was repaired during the scan got no hash, so it is read again. But only once: the disk may damage
      // it again and again.
      if (fault === 'repaired' && !this.#rereading.has(bucket)) {
        this.#rereading.add(bucket)
        continue
      }
      this.#rereading.delete(bucket)
      ledger.recordRead(bucket, scan.beganMs)
      const isFinal =
        verdict === undefined
          ? replica.voterCount === 1
          : !isSoonCompared && (scan.coversPartition || outcome !== OUTCOME.outvoted)
      if (fault !== 'none')
        ledger.retryMs[bucket] = retryMs(ledger.has(bucket, DIFFERS) ? COMPARE_RETRY_MS : DAMAGE_RETRY_MS)
      else ledger.retryMs[bucket] = isFinal && outcome !== OUTCOME.agreed ? retryMs(COMPARE_RETRY_MS) : -Infinity
    }
    if (differing.length > 0)
      log.error('the replica of a partition on this node differs from the others; "gokeydb scrub" tells more', {
        partition: replica.partition,
        buckets: differing.slice(0, 16).join(' ')
      })
    if (verdict !== undefined && verdict.sources.length > 0)
      this.#resyncs.set(replica, { scan, sources: verdict.sources, untilMs: turn.nowMs + RESYNC_WAIT_MS })
  }

  /**
   * Records the result of comparing this replica's copy of a bucket with the other replicas' copies.
   * @returns whether the copies differ and were not already known to differ
   */
  #note({ bucket, vote, reason: miscount }: BucketScanResult, outcome: number, isVerdict: boolean): boolean {
    const ledger = this.#ledger
    if (outcome === OUTCOME.uncompared) ledger.set(bucket, UNCOMPARED, vote === NO_VOTE ? 0 : UNCOMPARED)
    if (outcome === OUTCOME.agreed) ledger.set(bucket, DIFFERS | OUTVOTED | UNCOMPARED, 0)
    if (outcome !== OUTCOME.outvoted && outcome !== OUTCOME.undecided) return false
    const isNews = !ledger.has(bucket, DIFFERS)
    const isOutvoted = outcome === OUTCOME.outvoted
    // If an earlier comparison found that this replica differs from the majority (`OUTVOTED`), keep that flag until the
    // replicas agree. This comparison may have found no majority just because a replica is absent.
    ledger.set(bucket, isVerdict ? UNCOMPARED : 0, isOutvoted ? DIFFERS | OUTVOTED : DIFFERS)
    const description = isOutvoted
      ? 'a majority of the replicas agrees on something else'
      : 'no majority of the replicas agrees'
    const reason = vote === MISCOUNTED ? miscount : description
    this.#findings.add({ kind: 'differing', state: 'open', bucket, record: undefined, reason })
    this.#counts.differences += Number(isNews)
    return isNews
  }

  /**
   * Replaces the state of a replica that differs from the majority, as soon as its master is one of the `sources`
   * (members with good data). If the replica is the master itself, it transfers leadership first.
   */
  #resync(replica: Replica, { scan, sources, untilMs }: PendingResync, nowMs: number): void {
    const { master } = replica
    if (scan.isCurrent && nowMs < untilMs && !sources.some((source) => source === master)) {
      if (replica.isMaster) sources.some((source) => replica.transfer(source, nowMs))
      return
    }
    this.#resyncs.delete(replica)
    for (const { bucket } of scan.readings) this.#ledger.retryMs[bucket] = -Infinity
    if (!scan.isCurrent || nowMs >= untilMs) return
    this.#counts.resyncs++
    replica.lifecycle.failState('a majority of the replicas has another state')
  }

  onPassEnded(): void {
    this.#planTimer.start(this.#node.turn.nowMs)
  }

  onMetadataDamage(key: Uint8Array | undefined, reason: string): void {
    const isRepaired = key !== undefined && this.#repair(key, reason)
    if (isRepaired) this.#counts.rewritten++
    else this.#ownDamage = this.#newOwnDamage = reason
    this.#ledger.storeSoon()
    const state = isRepaired ? 'repaired' : 'open'
    this.#findings.add({ kind: 'damaged', state, bucket: undefined, record: undefined, reason })
    if (isRepaired) this.#node.log.warn('a damaged record of this node is written again or dropped', { reason })
    else this.#node.log.error('a record of this node is damaged, and the node may not start again', { reason })
  }

  #endMetadataScan({ beganMs }: MetadataScan): void {
    this.#metadataScan = undefined
    if (this.#fileError !== undefined) this.onMetadataDamage(undefined, this.#fileError)
    this.#ownDamage = this.#newOwnDamage
    this.#ledger.set(OWN_RECORDS, DAMAGED, this.#ownDamage === undefined ? 0 : DAMAGED)
    this.#ledger.recordRead(OWN_RECORDS, beganMs)
  }
}

const BUCKETS: readonly Bucket[] = Array.from({ length: BUCKET_COUNT }, (_, at) => toBucket(at))

/**
 * The outcome for a bucket that was scrubbed without comparing its hash (`vote`) with other replicas. It counts as
 * `agreed` only if this replica is the sole Raft voter, and so is a majority by itself.
 */
function outcomeAlone(vote: string, { voterCount, group }: Replica): number {
  if (vote === MISCOUNTED) return OUTCOME.undecided
  return vote !== NO_VOTE && voterCount === 1 && group.isVoter ? OUTCOME.agreed : OUTCOME.uncompared
}

function verifiedOf(readings: readonly BucketScanResult[] | undefined): Verified {
  if (readings === undefined) return 'interrupted'
  if (readings.some(({ fault, vote }) => fault === 'open' || fault === 'unreadable' || vote === MISCOUNTED))
    return 'damaged'
  return readings.some(({ fault }) => fault === 'lost') ? 'lost' : 'intact'
}
