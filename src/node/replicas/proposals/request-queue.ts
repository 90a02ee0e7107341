import type { LogIndex } from '../../../base/index.js'
import type { AppliedCommand } from '../../../core/kv/index.js'
import { typeOfTag, withExpiry } from '../../../../protocols/kv/index.js'
import type { CommitDelay } from './commit-delay.js'
import type { KvMachine } from '../state-machine/kv-machine.js'
import type { LargeWriteThrottle } from './large-write-throttle.js'
import type { LongProgram, LongProgramRunner } from './programs/long-program-runner.js'
import { ExpiryReadBarrier } from './expiry-read-barrier.js'
import { PartitionClock } from './partition-clock.js'
import type { Replica } from '../replica/replica.js'
import type { ReplicaListener } from '../replica/replica-listener.js'
import { awaitRepair, failed, MOVED } from './pending-request.js'
import type { PendingRead, PendingWrite, QueueServices, ReadMoment, RequestResult } from './pending-request.js'
import type { ProgramThrottle } from './programs/program-throttle.js'
import type { BackgroundThrottle } from './background-throttle.js'
import { WriteProposer } from './write-proposer.js'
import { isReadLocked } from '../../../core/kv/index.js'
import { bucketOf } from '../../../core/placement/index.js'
import { LOCKED, LockWaitQueue } from './lock-wait-queue.js'
import type { ProgramQueue } from './programs/program-queue.js'
import type { TransactionMeter } from './transaction-meter.js'

const NO_STATE = 'this replica is being installed or has stopped'

/**
 * A linearizable read waits at most this many ms for this replica to catch up. Then it is sent to the master, if that
 * is another node.
 */
const READ_WAIT_MS_MAX = 1000
/**
 * Linearizable reads go to the master if this replica's state was last known to be up to date more than this many ms
 * ago. The limit has to exceed two seconds, because a replica of a quiescent group may go that long without
 * confirmation that it is up to date. Also, once a read has timed out after `READ_WAIT_MS_MAX`, all linearizable reads
 * go to the master for this many ms.
 */
const READ_AGE_MS_MAX = 5000
/**
 * A scan may show a key for this many ms after its expiry. A master logs a timestamp every second while keys are due to
 * expire, so normally no scan has to wait. Clients are guaranteed 2 s; the remainder is for delivering the response.
 */
const SCAN_OVERDUE_MS_MAX = 1500

/** Reads that share one read index, which was requested at `requestedMs`. */
interface ReadBatch {
  readonly id: number
  readonly requestedMs: number
  reads: readonly PendingRead[]
}

/**
 * A read that is ready to be served, but waits for a later iteration of the main loop, because the current one has
 * reached its limit on bytes read.
 */
interface PostponedRead {
  readonly work: PendingRead
  /**
   * For a linearizable read, the replica's applied index when the read was postponed: at least the read index.
   * Undefined for a local read.
   */
  readonly appliedIndex: LogIndex | undefined
}

const LINEARIZABLE: ReadMoment = { isLocal: false, ageMsMax: 0 }

/** The set of all queues of the node. `RequestQueues` implements this interface. */
export interface RequestQueueOwner {
  /** Whether this node is unfit to be a master at the moment, usually because its disk hangs. */
  readonly isUnfit: boolean
  /**
   * How many more bytes of values reads may return in the current iteration of the main loop
   * (`NodeTuning.turnReadBytesMax`). The request queues subtract the size of each value that they return.
   */
  readBudgetBytes: number
  readonly largeWrites: Pick<LargeWriteThrottle, 'admits'>
  readonly commitDelay: Pick<CommitDelay, 'addBatched'>
  readonly backgroundThrottle: BackgroundThrottle
  readonly programThrottle: ProgramThrottle
  readonly transactionMeter: TransactionMeter
  readonly longPrograms: LongProgramRunner
  readonly services: QueueServices
  /**
   * Requests another iteration of the main loop. Set by a queue that receives a read after the current iteration's
   * reads were passed to Raft.
   */
  wantsTurn: boolean
  /**
   * Reports that `queue` has waiting requests. The owner must then handle it in every turn of the main loop until
   * `isBusy` is false.
   */
  busy(queue: RequestQueue): void
}

/**
 * The requests that wait for one partition's replica on this node. Writes that arrive while the disk flushes a batch
 * become one log entry, and reads that arrive in one turn share one read index. Each request is settled exactly once.
 */
export class RequestQueue implements ReplicaListener {
  readonly machine: KvMachine
  readonly clock: PartitionClock
  readonly locks: LockWaitQueue
  readonly #expiryBarrier: ExpiryReadBarrier
  #replica: Replica | undefined
  readonly #owner: RequestQueueOwner
  readonly #writes: WriteProposer
  #reads: PendingRead[] = []
  readonly #postponed: PostponedRead[] = []
  /**
   * Reads that wait for a read index, oldest first, which is also the order in which they complete. This is not a Map:
   * when V8 rehashes a Map, it links the old hash table to the new one, and that chain keeps completed requests in
   * memory until the next full garbage collection.
   */
  #pendingReads: ReadBatch[] = []
  #nextReadId = 1
  /** The time at which a read last timed out after it had waited for `READ_WAIT_MS_MAX`. */
  #lateReadMs = -Infinity
  /** The last result of `ageMsMax`, and the time and role for which it was computed. */
  #age: { readonly atMs: number; readonly as: string | undefined; readonly ms: number } = {
    atMs: -Infinity,
    as: undefined,
    ms: 0
  }

  constructor(owner: RequestQueueOwner, machine: KvMachine) {
    this.#owner = owner
    this.machine = machine
    this.locks = new LockWaitQueue(this, owner)
    this.clock = new PartitionClock(owner.services.time)
    this.#writes = new WriteProposer(this, owner)
    this.#expiryBarrier = new ExpiryReadBarrier(owner.services, (work) => {
      this.read(work)
      owner.wantsTurn = true
    })
  }

  attach(replica: Replica): void {
    this.#replica = replica
  }

  get replica(): Replica {
    if (this.#replica === undefined) throw new Error('the queue has no replica yet')
    return this.#replica
  }

  /** Whether there are waiting requests, which `submitWrites`, `submitReads` or `expire` have to handle. */
  get isBusy(): boolean {
    return (
      this.#writes.waitingCount > 0 ||
      this.hasPrograms ||
      this.hasBlocks ||
      this.locks.count > 0 ||
      this.readsWaiting > 0 ||
      this.#pendingReads.length > 0
    )
  }

  /**
   * The number of requests pending here: writes and reads that are still queued, writes proposed to the Raft log, and
   * requests for a read index.
   */
  get workCount(): number {
    return (
      this.#writes.waitingCount +
      this.#writes.heldCount +
      this.#writes.programs.count +
      this.locks.count +
      this.readsWaiting +
      this.#writes.proposedCount +
      this.#pendingReads.length
    )
  }

  /** Whether programs or blocked commands such as `BLPOP` are waiting in this queue. */
  get hasPrograms(): boolean {
    return this.#writes.programs.count > 0
  }

  /** Whether a program runs in the worker thread, or is about to. A log entry would make it start again. */
  get hasLongProgram(): boolean {
    return this.#writes.programs.hasLongProgram
  }

  /** What transactions across partitions share with this partition's own programs. */
  get programs(): Pick<ProgramQueue, 'admitCoordinated' | 'freeSpace' | 'onKeyChanged'> {
    return this.#writes.programs
  }

  /** Calls `resume` once the partition's lock is released, unless `work` times out first. */
  awaitUnlock(work: PendingRead | PendingWrite | undefined, resume: () => void): void {
    this.locks.add(work, resume)
    this.#owner.busy(this)
  }

  get longPrograms(): Pick<LongProgramRunner, 'isAvailable' | 'inlineWorkMax'> {
    return this.#owner.longPrograms
  }

  /** Queues a read-only program for the worker thread. The replica must be the master. */
  addLongRead(work: PendingRead, moment: ReadMoment, read: Pick<LongProgram, 'program' | 'prepare'>): void {
    this.#writes.programs.addLongRead({ ...read, work, onReadError: (error) => this.#onReadError(work, moment, error) })
    this.#owner.busy(this)
    this.#owner.wantsTurn = true
  }

  /** Whether this node has a reliable estimate of the cluster's time. */
  get isTimeKnown(): boolean {
    return this.#owner.services.time.isKnown
  }

  /**
   * Whether Redis commands and other writes are held back until the entries already in the log are applied. See
   * `WriteProposer.isDraining`.
   */
  get isDraining(): boolean {
    return this.#writes.isDraining
  }

  /**
   * Turns timed-out blocking commands into linearizable reads, because only a confirmed master may reply that no
   * element arrived.
   */
  tickPrograms(nowMs: number): void {
    this.#writes.programs.tick(nowMs, (work) => this.#reads.push(work))
  }

  /**
   * The time at which `tickPrograms` must next be called, to time out or resume waiting Redis commands. Infinity if no
   * call is needed.
   */
  get programsDeadlineMs(): number {
    return this.#writes.programs.nextDeadlineMs
  }

  /** Whether throttled blocks wait for `releaseBlocks`. */
  get hasBlocks(): boolean {
    return this.#writes.heldCount > 0
  }

  /**
   * Passes as many throttled blocks on to be proposed as the throttle now allows. See `WriteProposer.releaseBlocks`.
   * @returns whether any was passed on
   */
  releaseBlocks(nowMs: number): boolean {
    return this.#writes.releaseBlocks(this.#owner.backgroundThrottle, nowMs)
  }

  /** The number of writes that `submitWrites` would propose. */
  get writesWaiting(): number {
    return this.#writes.waitingCount
  }

  /** Number of reads for which no read index has been requested yet, and of postponed reads. */
  get readsWaiting(): number {
    return this.#reads.length + this.#postponed.length
  }

  /** Queues a write. If this replica is not the master, the write is rejected at the end of the turn. */
  write(work: PendingWrite): void {
    const { op } = work.operation
    if (op === 'coordinate' || op === 'two_phase')
      return this.#owner.services.serveTwoPhase(this.machine.partition, work)
    this.#writes.add(work)
    if (work.isBatched === true) this.#owner.commitDelay.addBatched(work.peer)
    this.#owner.busy(this)
  }

  /**
   * Whether linearizable reads should go to the master on another node instead of this replica. There are two reasons.
   * While this node's disk hangs, the replica cannot respond to its master, and may get no new entries. And after a
   * disconnection or with a full disk, the replica may be so far behind that a read would wait too long.
   */
  sendsReadsToMaster(nowMs: number): boolean {
    return (
      !this.replica.isMaster &&
      this.replica.master !== undefined &&
      (this.#owner.isUnfit || nowMs < this.#lateReadMs + READ_AGE_MS_MAX || this.ageMsMax(nowMs) > READ_AGE_MS_MAX)
    )
  }

  /** Queues a linearizable read, or the wait of a blocking command. */
  read(work: PendingRead): void {
    if (work.query?.kind === 'wait') this.#writes.programs.wait(work, work.query, this.#owner.services.nowMs)
    else this.#reads.push(work)
    this.#owner.busy(this)
  }

  /**
   * Whether this replica is new: it may be far behind and does not know yet how old its state is, so it serves no local
   * reads. This applies to a learner that was just added, and to a replica that was removed from this node and added
   * again. The group's initial Raft configuration may list the latter as a voter, but like a learner it must not vote
   * until it has caught up. A restarted learner does not count as new while there is no master, because it may hold the
   * last copy of the data.
   */
  isNew(nowMs: number): boolean {
    const { isVoter, mayVote, lastIndex, lastLeaderContactMs } = this.replica.group
    if ((isVoter && mayVote) || this.ageMsMax(nowMs) !== Number.MAX_SAFE_INTEGER) return false
    return lastIndex === 0 || nowMs - lastLeaderContactMs < READ_AGE_MS_MAX
  }

  /**
   * Serves a read from this replica's applied state: immediately, unless the limit on bytes read in this iteration of
   * the main loop is used up.
   */
  readLocal(work: PendingRead, nowMs: number): void {
    if (!this.replica.serves || this.isNew(nowMs)) work.settle(failed('misrouted', NO_STATE))
    else if (this.#owner.readBudgetBytes > 0) this.#serve(work, { isLocal: true, ageMsMax: this.ageMsMax(nowMs) })
    else this.#postpone(work, undefined)
  }

  #postpone(work: PendingRead, appliedIndex: LogIndex | undefined): void {
    this.#postponed.push({ work, appliedIndex })
    this.#owner.busy(this)
  }

  /**
   * Serves as many postponed reads as this turn has capacity for. A linearizable read needs a new read index if, while
   * it was postponed, the replica's state was replaced by one with a lower applied index.
   */
  servePostponed(nowMs: number): void {
    while (this.#owner.readBudgetBytes > 0) {
      const read = this.#postponed.shift()
      if (read === undefined) return
      if (read.work.deadlineMs <= nowMs)
        read.work.settle(failed('read_timeout', 'too many large values were being read'))
      else if (read.appliedIndex === undefined) this.readLocal(read.work, nowMs)
      else if (this.replica.group.appliedIndex >= read.appliedIndex) this.#serve(read.work, LINEARIZABLE)
      else this.#reads.push(read.work)
    }
  }

  /**
   * An upper bound on the age of this replica's applied state, in ms, or `Number.MAX_SAFE_INTEGER` if that is unknown.
   * The age is computed once per turn, and again if the role changes. The result remains an upper bound for the rest of
   * the turn.
   */
  ageMsMax(nowMs: number): number {
    const { role } = this.replica.group
    if (nowMs !== this.#age.atMs || role !== this.#age.as) this.#age = { atMs: nowMs, as: role, ms: this.#ageMs(nowMs) }
    return this.#age.ms
  }

  #ageMs(nowMs: number): number {
    const { asOfMs } = this.replica.group
    return Math.min(Number.MAX_SAFE_INTEGER, Math.max(0, Math.ceil(nowMs - asOfMs)))
  }

  /**
   * Whether writes are queued here that cannot be proposed yet, for example until slaves have caught up
   * (`WriteProposer.holdsWrites`).
   */
  holdsWrites(nowMs: number): boolean {
    return this.#writes.waitingCount > 0 && this.#writes.holdsWrites(nowMs)
  }

  /** Proposes the gathered writes to the group, in as few log entries as possible. */
  submitWrites(nowMs: number): void {
    this.#writes.submit(nowMs)
  }

  /** See `WriteProposer.submitTimestamps`. */
  submitTimestamps(nowMs: number): void {
    this.#writes.submitTimestamps(nowMs)
  }

  /** Requests a single Raft read index for all the reads that have queued up since the last call. */
  submitReads(nowMs: number): void {
    if (this.#reads.length === 0) return
    const { replica } = this
    const reads = this.#reads
    this.#reads = []
    if (!replica.serves || replica.master === undefined) {
      const reason = replica.serves ? 'the partition has no master at the moment' : NO_STATE
      for (const work of reads) work.settle(failed(replica.serves ? 'not_master' : 'misrouted', reason))
      return
    }
    const id = this.#nextReadId++
    this.#pendingReads.push({ id, requestedMs: nowMs, reads })
    replica.read(id, nowMs)
  }

  /** A command was applied. If a write waits here for this command, the write gets the result. */
  applied(result: AppliedCommand): void {
    const { kind } = result.result
    if (kind === 'set' || kind === 'committed' || kind === 'delete' || kind === 'conflict' || kind === 'program')
      this.#owner.backgroundThrottle.requestCount++
    else if (kind === 'block' && this.replica.isMaster) this.#owner.wantsTurn = true // waiting blocks may now be released
    this.#writes.applied(result)
  }

  /** Times out the writes that are already in the Raft log, but have no result by their deadline. */
  expireProposed(nowMs: number): void {
    this.#writes.expireProposed(nowMs)
  }

  /**
   * Settles requests that have waited too long: reads that wait for a read index, and writes that are not in the log
   * yet.
   */
  expire(nowMs: number): void {
    for (const pending of this.#pendingReads.slice()) {
      if (
        nowMs >= pending.requestedMs + READ_WAIT_MS_MAX &&
        !this.replica.isMaster &&
        this.replica.master !== undefined
      ) {
        this.#lateReadMs = nowMs
        this.readRejected(pending.id, 'this replica does not keep up')
        continue
      }
      pending.reads = pending.reads.filter((work) => {
        if (work.deadlineMs > nowMs) return true
        work.settle(failed('read_timeout', 'the master confirmed no read index in time'))
        return false
      })
      if (pending.reads.length === 0) this.#takeReads(pending.id)
    }
    this.#writes.expireWaiting(nowMs)
    this.locks.expire(nowMs)
  }

  readReady(id: number): void {
    for (const work of this.#takeReads(id)) this.#serveOrPostpone(work)
  }

  #serveOrPostpone(work: PendingRead): void {
    if (this.#owner.readBudgetBytes > 0) this.#serve(work, LINEARIZABLE)
    else this.#postpone(work, this.replica.group.appliedIndex)
  }

  readRejected(id: number, reason = 'the mastership changed before the read was confirmed'): void {
    for (const work of this.#takeReads(id)) work.settle(failed('not_master', reason, this.replica.master))
  }

  /** Removes and returns the reads that wait for the read index `id`. There are none if they have timed out. */
  #takeReads(id: number): readonly PendingRead[] {
    const pending = this.#pendingReads
    if (pending[0]?.id === id) return pending.shift()!.reads
    const at = pending.findIndex((each) => each.id === id)
    return at < 0 ? [] : pending.splice(at, 1)[0]!.reads
  }

  mastershipLost(): void {
    this.clock.mastershipLost()
    this.#writes.settleProposed(
      failed('mastership_lost', 'the mastership ended before the write was committed', this.#replica?.master)
    )
  }

  stopped(reason: string): void {
    this.#settleAll(failed('storage_failed', reason))
  }

  retired(): void {
    this.#settleAll(failed('misrouted', 'the replica has moved to another node'))
  }

  #settleAll(response: RequestResult): void {
    const reads = [
      ...this.#reads,
      ...this.#postponed.splice(0).map(({ work }) => work),
      ...this.#pendingReads.flatMap(({ reads }) => reads)
    ]
    const writes = this.#writes.takeWaiting()
    this.#reads = []
    this.#pendingReads = []
    for (const work of reads) work.settle(response)
    for (const work of writes) work.settle(response)
    this.#writes.programs.settleAll(response)
    this.mastershipLost()
  }

  /**
   * This node's estimate of the timestamp that the partition's master would put in a log entry now, as Unix time in ms.
   * If there is no estimate, it is the log's latest timestamp.
   */
  get timeMs(): number {
    const loggedMs = this.machine.counts.timeMs
    const { nowMs } = this.#owner.services
    return this.replica.isMaster
      ? (this.clock.timeMs(loggedMs, nowMs) ?? loggedMs)
      : this.clock.slaveTimeMs(loggedMs, nowMs)
  }

  /**
   * Delays a linearizable read until the master has logged the current time, if a key that it found has expired by the
   * clock, but not by the log's latest timestamp. If this node does not know the time, that applies to any key whose
   * expiry is after that timestamp.
   * @returns whether the read is delayed
   */
  waitsForTime(work: PendingRead, expiresAtMs: number | undefined): boolean {
    if (work.isTimeLogged === true || !this.mayHaveExpired(expiresAtMs)) return false
    this.#expiryBarrier.add(work)
    return true
  }

  /** Serves a linearizable read again once the master has logged the current time. */
  readAgainAfterTime(work: PendingRead): void {
    this.#expiryBarrier.add(work)
  }

  /** Whether a key may have expired by the current time, although the log's latest timestamp is before its expiry. */
  mayHaveExpired(expiresAtMs: number | undefined): boolean {
    if (expiresAtMs === undefined || expiresAtMs <= this.machine.counts.timeMs) return false
    return !this.#owner.services.time.isKnown || expiresAtMs <= this.timeMs
  }

  /**
   * Delays a page of a linearizable scan until the master has logged the current time, if the page may contain
   * long-expired keys, as after a period without a master. Returns whether the page is delayed.
   * @param firstExpiryMs the earliest expiry in the page, or Infinity. It may be before the log's latest timestamp,
   * which can advance while the page is read from the disk
   */
  pageWaitsForTime(work: PendingRead, firstExpiryMs: number): boolean {
    if (firstExpiryMs === Infinity || work.isTimeLogged === true) return false
    if (this.#owner.services.time.isKnown && firstExpiryMs + SCAN_OVERDUE_MS_MAX > this.timeMs) return false
    this.#expiryBarrier.add(work)
    return true
  }

  /**
   * Whether more bytes may still be read in this iteration of the node's main loop, which has a limit on bytes read.
   */
  get hasReadBudget(): boolean {
    return this.#owner.readBudgetBytes > 0
  }

  /**
   * Whether the execution of Redis commands is paused by the throttle, so that the event loop can handle heartbeats.
   */
  get isPaused(): boolean {
    return this.#owner.services.nowMs < this.#owner.programThrottle.pausedUntilMs
  }

  /**
   * Charges the processor time of read-only Lua scripts (`work`, in about µs) to the throttle that keeps Redis commands
   * from monopolizing the event loop.
   */
  countScripts(work: number): void {
    this.#owner.programThrottle.spend(work, this.#owner.services.nowMs)
  }

  /**
   * Counts the value bytes of a read's response against the limit on how much the node reads in one iteration of its
   * main loop.
   */
  countRead(bytes: number): void {
    this.#owner.readBudgetBytes -= bytes
    this.#owner.programThrottle.recordResult(bytes, this.#owner.services.nowMs)
  }

  /** Serves a read. While it waited for its read index, its key may have moved to another partition. */
  #serve(work: PendingRead, moment: ReadMoment): void {
    const kind = work.query?.kind
    if (kind === undefined || kind === 'transaction' || kind === 'program' || kind === 'keys')
      this.#owner.backgroundThrottle.requestCount++
    if (!this.replica.serves) {
      // While this read was waiting, an earlier one has found the replica's data to be damaged.
      work.settle(failed('misrouted', NO_STATE))
      return
    }
    if (!this.machine.owns(work.bucket)) {
      work.settle(failed('misrouted', MOVED))
      return
    }
    if (!moment.isLocal && this.#waitsForLock(work)) return
    try {
      if (work.readKeys !== undefined) work.readKeys(this)
      else if (work.query === undefined) this.#get(work, moment)
      else this.#owner.services.serveQuery(this.machine.partition, work, work.query, moment)
    } catch (error) {
      this.#onReadError(work, moment, error)
    }
  }

  /**
   * Delays a linearizable read of locked keys, which a committed transaction may have changed. A slave rejects the read
   * instead, because it learns of the release late, and perhaps together with the next lock.
   * @returns whether the read must not be served now
   */
  #waitsForLock(work: PendingRead): boolean {
    const { counts } = this.machine
    if (counts.lock === undefined || work.readKeys !== undefined) return false // `readKeys` checks each key
    if (!isReadLocked(counts.lock, work.query, work.bucket, counts.hasAllBuckets, bucketOf)) return false
    if (this.replica.isMaster) this.awaitUnlock(work, () => this.#serveOrPostpone(work))
    else work.settle(failed('not_master', LOCKED, this.replica.master))
    return true
  }

  #onReadError(work: PendingRead, moment: ReadMoment, error: unknown): void {
    awaitRepair(work, error, this.replica, () => {
      const { nowMs } = this.#owner.services
      if (work.deadlineMs <= nowMs) work.settle(failed('read_timeout', 'a damaged record was being repaired'))
      else if (moment.isLocal) this.readLocal(work, nowMs)
      else this.read(work)
    })
  }

  #get(work: PendingRead, { isLocal, ageMsMax }: ReadMoment): void {
    const stored = this.machine.read(work.bucket, work.key)
    const expiresAtMs = stored?.expiresAtMs
    if (stored === undefined || (isLocal && expiresAtMs !== undefined && expiresAtMs <= this.timeMs))
      work.settle({ kind: 'missing', revision: this.machine.revision, ageMsMax })
    else if (isLocal || !this.waitsForTime(work, expiresAtMs)) {
      if (stored.typeTag !== undefined) return work.settle(failed('wrong_type', typeOfTag(stored.typeTag)))
      this.countRead(stored.value.length)
      work.settle(withExpiry({ kind: 'value', value: stored.value, revision: stored.revision, ageMsMax }, expiresAtMs))
    }
  }
}
