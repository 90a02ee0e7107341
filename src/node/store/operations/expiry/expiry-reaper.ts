import { DecodeError } from '../../../../base/index.ts'
import { encodeCommandEntry, ENTRY_REMOVAL_COUNT_MAX } from '../../../../../protocols/kv/index.ts'
import type { Removal } from '../../../../../protocols/kv/index.ts'
import { DiskError, sessionKeptMsOf } from '../../../../ports/index.ts'
import type { StoreContext } from '../../context.ts'
import type { BucketRead, BucketResult, RangeOutcome, Replica, RequestQueue } from '../../../partitions/index.ts'
import { UnreadableRecord } from '../../../partitions/index.ts'
import { DeadRecordFinder } from './dead-record-finder.ts'
import type { WatchedKeysRpc } from './watched-keys.ts'
import type { Round } from './watched-expiry-finder.ts'
import { isRemovalLocked } from '../../../../core/kv/index.ts'
import type { KvState } from '../../../../core/kv/index.ts'
import type { Timer } from '../../../timers.ts'

/** How often a master checks for expired keys, in ms. */
const CHECK_EVERY_MS = 1000
/**
 * While there are records to remove, because they have expired or their database was cleared, a new set of removals
 * starts at most once in this many ms.
 */
const STEP_EVERY_MS = 10
/** Maximum number of this node's partitions that search for expired records at the same time. */
const ROUNDS_MAX = 8
/**
 * The maximum number of expired records whose removal is in flight, over all partitions of this node. More would only
 * make clients wait longer.
 */
const IN_FLIGHT_COUNT_MAX = 3 * ENTRY_REMOVAL_COUNT_MAX
/**
 * How many expired keys a partition may remove unthrottled after each periodic check: `any` arbitrary keys, plus
 * `watched` keys that clients watch. So the few keys that usually expire are removed on time under any load.
 */
const PROMPT_COUNTS = { any: 16, watched: 64 } as const
/**
 * If a partition's backlog of expired or cleared records stays above its earlier size for this many ms, removals are no
 * longer throttled.
 */
const BACKLOG_MS_MAX = 5 * 60_000

/** The state of the removal of expired and cleared keys in one partition, of which this node is the master. */
interface Job {
  readonly queue: RequestQueue
  readonly term: number
  readonly sliceVersion: number
  readonly dead: DeadRecordFinder
  isReading: boolean
  /**
   * The index of the last log entry proposed to remove this partition's expired records. The next removals begin once
   * that entry is applied.
   */
  lastIndex: number
  /** The limit on the number of expired records in this partition's latest batch of deletions. */
  countMax: number
  /** The allowances of unthrottled removals (`PROMPT_COUNTS`) that the partition has not used since the last check. */
  readonly prompt: Set<keyof typeof PROMPT_COUNTS>
  /**
   * The baseline for detecting a growing backlog of records to remove: the backlog's size, and the time of that
   * measurement. It is taken when the job becomes active, and renewed whenever the backlog has not grown.
   */
  progress: Progress
  /** `KvState.skippedRemovalCount` when the job began. After a skipped removal, its read cursors are too far. */
  readonly skippedRemovalCount: number
  /** Whether the job has removals that wait for the partition's lock. */
  isLocked: boolean
}

interface Progress {
  readonly atMs: number
  readonly expiryBytes: number
  readonly clearedCount: number
}

const progressOf = (
  {
    machine: {
      counts: { expiryBytes, clearedCount }
    }
  }: RequestQueue,
  atMs: number
): Progress => ({ atMs, expiryBytes, clearedCount })

/**
 * Expires keys and removes them from the disks, in the partitions that this node is the master of. Once a second it
 * appends the current time to the Raft log of each partition with due keys, which hides them all at once. It then
 * proposes their deletion in throttled batches, and likewise for the keys of cleared databases. It also removes the
 * idle sessions of members without replicas.
 */
export class ExpiryReaper {
  readonly #node: StoreContext
  readonly #watched: WatchedKeysRpc
  #jobs = new Map<RequestQueue, Job>()
  /** The partitions that may have expired or cleared records to remove, each as its `Job`, in round-robin order. */
  readonly #active = new Set<Job>()
  readonly #checkTimer: Timer
  readonly #stepTimer: Timer
  #queryAtMs = 0
  /**
   * For each replica with write deduplication sessions that may be removed: the start time of the newest write in those
   * sessions, as of the last call of `#forget`.
   */
  #newestMs = new Map<RequestQueue, number>()
  /**
   * If a test controls the clock: the time up to which the expiry of all due keys has been written to the Raft logs.
   * Otherwise undefined.
   */
  #checkedTestTimeMs: number | undefined

  constructor(node: StoreContext, watched: WatchedKeysRpc) {
    this.#node = node
    this.#watched = watched
    const { timers } = node
    this.#checkTimer = timers.every('look for expired keys', CHECK_EVERY_MS, (nowMs) => this.#check(nowMs))
    this.#stepTimer = timers.add('remove expired keys', (nowMs) => this.#step(nowMs))
  }

  start(): void {
    const { timers, time, options } = this.#node
    timers.every('forget sessions', sessionKeptMsOf(options.tuning), (nowMs) => this.#forget(nowMs))
    timers.poll((nowMs) => {
      if (time.testTimeMs !== this.#checkedTestTimeMs) this.#checkTimer.start(nowMs)
    })
  }

  /**
   * Proposes to remove the write deduplication sessions that have had no new write since the last call. No wall clock
   * is involved.
   */
  #forget(nowMs: number): void {
    const before = this.#newestMs
    this.#newestMs = new Map()
    for (const queue of this.#node.replicas.queues.all()) {
      const { machine, replica } = queue
      const newestMs = newestSessionMs(machine.state)
      if (newestMs === 0) continue
      this.#newestMs.set(queue, newestMs)
      const forgetMs = newestSessionMs(machine.state, before.get(queue) ?? 0)
      if (forgetMs === 0 || !mayRemove(queue)) continue
      replica.tick(nowMs) // an idle replica's clock is out of date
      if (mayRemove(queue)) replica.propose('commands', encodeCommandEntry({ origins: [], forgetMs }))
    }
  }

  #check(nowMs: number): void {
    this.#checkedTestTimeMs = this.#node.time.testTimeMs
    const before = this.#jobs
    this.#jobs = new Map()
    const behind: Job[] = []
    for (const queue of this.#node.replicas.queues.all()) {
      const { machine, replica } = queue
      if (!mayRemove(queue)) continue
      const needsStamp = queue.clock.needsStamp(machine.counts, nowMs)
      if (machine.counts.expiryBytes === 0 && machine.counts.clearedCount === 0 && !needsStamp) continue
      const known = before.get(queue)
      const job = known !== undefined && isCurrent(known) ? known : newJob(queue, nowMs)
      this.#jobs.set(queue, job)
      const isDue = needsStamp || job.isReading || job.isLocked || job.dead.dueBuckets(queue.timeMs).length > 0
      if (!isDue && machine.counts.clearedCount === 0) continue
      if (!this.#active.has(job) || !hasGrown(job)) job.progress = progressOf(queue, nowMs)
      if (isDue && this.#active.has(job) && machine.isWatched) behind.push(job)
      this.#active.add(job)
      job.prompt.add('any')
      // Propose a log entry without removals, which only advances the partition's time. Do so only once the previous
      // entry is applied, so that a master without a quorum does not append one every second.
      if (isDue && replica.group.appliedIndex >= job.lastIndex) this.#propose(job, [], nowMs)
      else if (isDue) this.#checkedTestTimeMs = undefined
    }
    if (this.#jobs.size > 0) this.#checkTimer.start(nowMs + CHECK_EVERY_MS)
    if (this.#active.size > 0) this.#stepTimer.throttle(STEP_EVERY_MS)
    if (behind.length > 0 && nowMs >= this.#queryAtMs) this.#searchWatched(behind, nowMs)
  }

  /**
   * In partitions with a backlog of expired keys, removes the watched ones first, so that their `expired` events are
   * not delayed.
   */
  #searchWatched(jobs: readonly Job[], nowMs: number): void {
    this.#queryAtMs = nowMs + CHECK_EVERY_MS
    this.#watched.query(nowMs, (watched) => {
      for (const job of jobs.filter(isCurrent)) {
        job.dead.searchWatched(watched, job.queue.timeMs)
        job.prompt.add('watched')
      }
    })
  }

  #step(nowMs: number): void {
    for (const job of this.#active) if (this.#jobs.get(job.queue) !== job || !isCurrent(job)) this.#end(job)
    if (this.#active.size > 0) this.#stepTimer.start(nowMs + STEP_EVERY_MS)
    const { backgroundThrottle } = this.#node.replicas.queues
    const inFlight = [...this.#active].filter(isInFlight)
    let readingCount = inFlight.filter(({ isReading }) => isReading).length
    let inFlightCount = inFlight.reduce((sum, { countMax }) => sum + countMax, 0)
    let freeCount = backgroundThrottle.freeKeyCount(nowMs)
    for (const job of [...this.#active]) {
      if (readingCount >= ROUNDS_MAX) return
      if (isInFlight(job) || job.isLocked || job.queue.replica.holdsWrites(nowMs)) continue
      const isOverdue = nowMs >= job.progress.atMs + BACKLOG_MS_MAX
      // A partition whose backlog of expired keys is growing ignores the pauses of `backgroundThrottle`, so that
      // deletion keeps up with clients that write expiring keys.
      const allowed = isOverdue ? Infinity : hasGrown(job) ? backgroundThrottle.keyCountMax - inFlightCount : freeCount
      const spareCount = Math.max(0, Math.min(allowed, ENTRY_REMOVAL_COUNT_MAX, IN_FLIGHT_COUNT_MAX - inFlightCount))
      if (!this.#begin(job, spareCount)) continue
      readingCount++
      if (spareCount === 0) continue
      backgroundThrottle.begin(spareCount, nowMs, () => !isInFlight(job))
      freeCount -= spareCount
      inFlightCount += spareCount
    }
  }

  /**
   * Starts reading the next batch of records to remove from the job's partition.
   * @param spareCount how many removals the throttle allows now
   * @returns whether a read has begun
   */
  #begin(job: Job, spareCount: number): boolean {
    job.countMax = Math.max(spareCount, PROMPT_COUNTS.watched)
    let round = job.prompt.delete('watched') ? job.dead.watchedRound(job.countMax) : undefined
    if (round === undefined) {
      job.countMax = Math.max(spareCount, job.prompt.delete('any') ? PROMPT_COUNTS.any : 0)
      if (job.countMax === 0) return false
      round = job.dead.round(job.countMax)
    }
    this.#active.delete(job)
    if (round === undefined) return false
    this.#active.add(job) // to the back of the queue
    this.#read(job, round)
    return true
  }

  #read(job: Job, round: Round): void {
    job.isReading = true
    this.#node.ranges.read(
      () => (isCurrent(job) ? round.reads.map((read) => ({ ...read, givesDamage: true })) : []),
      (outcome) => {
        job.isReading = false
        if (this.#jobs.get(job.queue) === job && isCurrent(job)) this.#found(job, round, outcome)
        else this.#end(job)
      }
    )
  }

  #found(job: Job, round: Round, outcome: RangeOutcome<BucketResult>): void {
    const { replica } = job.queue
    if (outcome.kind === 'failed') {
      this.#end(job)
      if (outcome.isDamage) replica.readFailed(outcome.reason)
      return
    }
    try {
      reportDamage(replica, round.reads, outcome.results)
      const dead = round.removals(outcome.results)
      const removals = dead.filter((removal) => hasHead(job.queue, removal))
      if (removals.length > 0) this.#propose(job, removals, this.#node.turn.nowMs)
      if (removals.length < dead.length) this.#end(job)
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
      this.#end(job)
      replica.readFailed(error.message)
    }
  }

  #propose(job: Job, removals: readonly Removal[], nowMs: number): void {
    const {
      replica,
      machine,
      clock,
      locks: { lock }
    } = job.queue
    if (lock !== undefined && removals.some((removal, at) => isRemovalLocked(lock, removal, machine.revision + at))) {
      job.isLocked = true
      return job.queue.awaitUnlock(undefined, () => {
        job.isLocked = false
        if (isCurrent(job)) this.#propose(job, removals, this.#node.turn.nowMs)
        else this.#end(job)
      })
    }
    const isTimed = machine.counts.expiryBytes > 0 || clock.needsStamp(machine.counts, nowMs)
    const stamp = isTimed ? clock.stamp(machine.counts, nowMs) : undefined
    if (stamp === undefined && removals.length === 0) return
    replica.tick(nowMs) // an idle replica's clock is out of date
    if (
      isCurrent(job) &&
      replica.propose('commands', encodeCommandEntry({ origins: [], removals, ...stamp })).kind === 'accepted'
    )
      job.lastIndex = replica.group.lastIndex
    else this.#end(job)
  }

  /** Drops a partition's removal job. The next periodic check creates a new one, with new read cursors. */
  #end(job: Job): void {
    this.#active.delete(job)
    if (this.#jobs.get(job.queue) === job) this.#jobs.delete(job.queue)
  }
}

/** Reports the damaged records among these results for repair. */
export function reportDamage(replica: Replica, reads: readonly BucketRead[], results: readonly BucketResult[]): void {
  for (const [at, { bucket }] of reads.entries())
    for (const { key, damage, isHole } of results[at]?.records ?? [])
      if (damage !== undefined && isHole !== true) replica.repairs.reportDamage(bucket, key, damage.reason, 'read')
}

/**
 * Whether the record's header is readable, which its removal requires. If not, reports the damage, and the removal
 * waits until the record is repaired or marked as lost.
 * @throws {DiskError}
 */
function hasHead({ machine, replica }: RequestQueue, { bucket, record }: Removal): boolean {
  try {
    machine.peekRecord(bucket, record)
    return true
  } catch (error) {
    if (!(error instanceof UnreadableRecord)) throw error
    replica.repairs.reportDamage(bucket, record, error.message, 'write')
    return false
  }
}

function newJob(queue: RequestQueue, nowMs: number): Job {
  const {
    replica: {
      group: { term }
    },
    machine
  } = queue
  const idle = { isReading: false, isLocked: false, lastIndex: 0, countMax: 0 }
  return {
    queue,
    term,
    sliceVersion: machine.sliceVersion,
    skippedRemovalCount: machine.state.skippedRemovalCount,
    dead: new DeadRecordFinder(machine),
    prompt: new Set(),
    progress: progressOf(queue, nowMs),
    ...idle
  }
}

/**
 * Whether a partition's cleanup backlog has grown since its job last made progress: it has more keys with an expiry, or
 * more leftover records of cleared databases.
 */
const hasGrown = ({
  queue: {
    machine: { counts }
  },
  progress
}: Job): boolean => counts.expiryBytes > progress.expiryBytes || counts.clearedCount > progress.clearedCount

const mayRemove = ({ replica, machine, hasLongProgram }: RequestQueue): boolean =>
  replica.isMaster && replica.serves && machine.sealed === undefined && !hasLongProgram

const isCurrent = ({ queue, term, sliceVersion, skippedRemovalCount }: Job): boolean =>
  mayRemove(queue) &&
  queue.replica.group.term === term &&
  queue.machine.sliceVersion === sliceVersion &&
  queue.machine.state.skippedRemovalCount === skippedRemovalCount

const isInFlight = ({ isReading, lastIndex, queue }: Job): boolean =>
  isReading || queue.replica.group.appliedIndex < lastIndex

/**
 * Returns the highest `Session.newestMs` (the start time of a node's newest command) among the deduplication sessions,
 * ignoring times after `upToMs`. Returns 0 if there is none.
 */
function newestSessionMs(state: KvState, upToMs = Infinity): number {
  let foundMs = 0
  for (const { newestMs } of state.sessions()) if (newestMs <= upToMs) foundMs = Math.max(foundMs, newestMs)
  return foundMs
}
