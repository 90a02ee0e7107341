import type { LogIndex } from '../../../../base/index.ts'
import { isReadLocked } from '../../../../core/kv/index.ts'
import { bucketOf } from '../../../../core/placement/index.ts'
import { toClusterExpiry, typeOfTag, withExpiry } from '../../../../../protocols/kv/index.ts'
import type { BackgroundThrottle } from './background-throttle.ts'
import { ExpiryReadBarrier } from './expiry-read-barrier.ts'
import { LOCKED } from './lock-wait-queue.ts'
import { awaitRepair, failed, failIfLate, MOVED } from './pending-request.ts'
import type { PendingRead, ReadableReplica, ReadMoment } from './pending-request.ts'
import type { LongProgram } from './programs/long-program-runner.ts'
import type { ProgramLimits, ProgramQueue } from './programs/program-queue.ts'
import type { ProposingQueue } from './write-admission.ts'

const NO_READ_INDEX = failed('read_timeout', 'the master confirmed no read index in time')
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
 * A read that is ready to be served, but waits for a later turn, because the current one has reached its limit on bytes
 * read.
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

/** What the reads of all partitions of the node share. */
export interface ReadLimits extends ProgramLimits {
  /** Whether this node is unfit to be a master at the moment, usually because its disk hangs. */
  readonly isUnfit: boolean
  /**
   * How many more bytes of values reads may return in the current turn (`NodeTuning.turnReadBytesMax`). The request
   * queues subtract the size of each value that they return.
   */
  readBudgetBytes: number
  readonly backgroundThrottle: BackgroundThrottle
}

/** The members of `RequestQueue` that its reads use. They are documented there. */
interface ReadingQueue extends ProposingQueue, Omit<ReadableReplica, 'machine'> {
  readonly programs: ProgramQueue
  readonly timeMs: number
  markBusy(): void
  awaitUnlock(work: PendingRead, resume: () => void): void
}

/** Serves the reads of one partition's replica. Linearizable reads that arrive in one turn share one read index. */
export class ReadQueue {
  readonly #queue: ReadingQueue
  readonly #limits: ReadLimits
  readonly #expiryBarrier: ExpiryReadBarrier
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

  constructor(queue: ReadingQueue, limits: ReadLimits) {
    this.#queue = queue
    this.#limits = limits
    this.#expiryBarrier = new ExpiryReadBarrier(limits.services, (work) => {
      this.add(work)
      limits.wantsTurn = true
    })
  }

  /** Number of reads for which no read index has been requested yet, and of postponed reads. */
  get waitingCount(): number {
    return this.#reads.length + this.#postponed.length
  }

  /** `waitingCount`, plus the requests for a read index that are in flight. */
  get workCount(): number {
    return this.waitingCount + this.#pendingReads.length
  }

  /** Queues a linearizable read, or the wait of a blocking command. */
  add(work: PendingRead): void {
    if (work.query?.kind === 'wait') this.#queue.programs.wait(work, work.query, this.#limits.services.turn.nowMs)
    else this.#reads.push(work)
    this.#queue.markBusy()
  }

  /**
   * Calls `ProgramQueue.tick`, and turns timed-out blocking commands into linearizable reads, because only a confirmed
   * master may reply that no element arrived.
   */
  tickPrograms(nowMs: number): void {
    this.#queue.programs.tick(nowMs, (work) => this.#reads.push(work))
  }

  /** Queues a read-only program for the worker thread. The replica must be the master. */
  addLongRead(work: PendingRead, moment: ReadMoment, read: Pick<LongProgram, 'program' | 'prepare'>): void {
    this.#queue.programs.addLongRead({ ...read, work, onReadError: (error) => this.#onReadError(work, moment, error) })
    this.#queue.markBusy()
    this.#limits.wantsTurn = true
  }

  /**
   * Whether linearizable reads should go to the master on another node instead of this replica. There are two reasons.
   * While this node's disk hangs, the replica cannot respond to its master, and may get no new entries. And after a
   * disconnection or with a full disk, the replica may be so far behind that a read would wait too long.
   */
  sendsReadsToMaster(nowMs: number): boolean {
    const { replica } = this.#queue
    if (replica.isMaster || replica.master === undefined) return false
    return this.#limits.isUnfit || nowMs < this.#lateReadMs + READ_AGE_MS_MAX || this.ageMsMax(nowMs) > READ_AGE_MS_MAX
  }

  /**
   * Whether this replica is new: it may be far behind and does not know yet how old its state is, so it serves no local
   * reads. This applies to a learner that was just added, and to a replica that was removed from this node and added
   * again. The group's initial Raft configuration may list the latter as a voter, but like a learner it must not vote
   * until it has caught up. A restarted learner does not count as new while there is no master, because it may hold the
   * last copy of the data.
   */
  isNew(nowMs: number): boolean {
    const { isVoter, mayVote, lastIndex, lastLeaderContactMs } = this.#queue.replica.group
    if ((isVoter && mayVote) || this.ageMsMax(nowMs) !== Number.MAX_SAFE_INTEGER) return false
    return lastIndex === 0 || nowMs - lastLeaderContactMs < READ_AGE_MS_MAX
  }

  /**
   * Serves a read from this replica's applied state: immediately, unless the limit on bytes read in this turn is used
   * up.
   */
  serveLocal(work: PendingRead, nowMs: number): void {
    if (!this.#queue.replica.serves || this.isNew(nowMs)) work.settle(failed('misrouted', NO_STATE))
    else if (this.#limits.readBudgetBytes > 0) this.#serve(work, { isLocal: true, ageMsMax: this.ageMsMax(nowMs) })
    else this.#postpone(work, undefined)
  }

  #postpone(work: PendingRead, appliedIndex: LogIndex | undefined): void {
    this.#postponed.push({ work, appliedIndex })
    this.#queue.markBusy()
  }

  /**
   * Serves as many postponed reads as this turn has capacity for. A linearizable read needs a new read index if, while
   * it was postponed, the replica's state was replaced by one with a lower applied index.
   */
  servePostponed(nowMs: number): void {
    while (this.#limits.readBudgetBytes > 0) {
      const read = this.#postponed.shift()
      if (read === undefined) return
      if (read.work.deadlineMs <= nowMs)
        read.work.settle(failed('read_timeout', 'too many large values were being read'))
      else if (read.appliedIndex === undefined) this.serveLocal(read.work, nowMs)
      else if (this.#queue.replica.group.appliedIndex >= read.appliedIndex) this.#serve(read.work, LINEARIZABLE)
      else this.#reads.push(read.work)
    }
  }

  /**
   * An upper bound on the age of this replica's applied state, in ms, or `Number.MAX_SAFE_INTEGER` if that is unknown.
   * The age is computed once per turn, and again if the role changes. The result remains an upper bound for the rest of
   * the turn.
   */
  ageMsMax(nowMs: number): number {
    const { role } = this.#queue.replica.group
    if (nowMs !== this.#age.atMs || role !== this.#age.as) this.#age = { atMs: nowMs, as: role, ms: this.#ageMs(nowMs) }
    return this.#age.ms
  }

  #ageMs(nowMs: number): number {
    const { asOfMs } = this.#queue.replica.group
    return Math.min(Number.MAX_SAFE_INTEGER, Math.max(0, Math.ceil(nowMs - asOfMs)))
  }

  /** Requests a single Raft read index for all the reads that have queued up since the last call. */
  submit(nowMs: number): void {
    if (this.#reads.length === 0) return
    const { replica } = this.#queue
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

  /** Settles the reads that have waited too long for a read index. */
  expire(nowMs: number): void {
    const { replica } = this.#queue
    for (const pending of this.#pendingReads.slice()) {
      if (nowMs >= pending.requestedMs + READ_WAIT_MS_MAX && !replica.isMaster && replica.master !== undefined) {
        this.#lateReadMs = nowMs
        this.readRejected(pending.id, 'this replica does not keep up')
        continue
      }
      pending.reads = pending.reads.filter((work) => !failIfLate(work, nowMs, NO_READ_INDEX))
      if (pending.reads.length === 0) this.#takeReads(pending.id)
    }
  }

  /** Removes and returns all reads. The caller has to settle them. */
  takeAll(): PendingRead[] {
    return [
      ...this.#reads.splice(0),
      ...this.#postponed.splice(0).map(({ work }) => work),
      ...this.#pendingReads.splice(0).flatMap(({ reads }) => reads)
    ]
  }

  readReady(id: number): void {
    for (const work of this.#takeReads(id)) this.#serveOrPostpone(work)
  }

  #serveOrPostpone(work: PendingRead): void {
    if (this.#limits.readBudgetBytes > 0) this.#serve(work, LINEARIZABLE)
    else this.#postpone(work, this.#queue.replica.group.appliedIndex)
  }

  readRejected(id: number, reason = 'the mastership changed before the read was confirmed'): void {
    for (const work of this.#takeReads(id)) work.settle(failed('not_master', reason, this.#queue.replica.master))
  }

  /** Removes and returns the reads that wait for the read index `id`. There are none if they have timed out. */
  #takeReads(id: number): readonly PendingRead[] {
    const pending = this.#pendingReads
    if (pending[0]?.id === id) return pending.shift()!.reads
    const at = pending.findIndex((each) => each.id === id)
    return at < 0 ? [] : pending.splice(at, 1)[0]!.reads
  }

  /**
   * Delays a linearizable read until the master has logged the current time, if a key that it found has expired by the
   * clock, but not by the log's latest timestamp. If this node does not know the time, that applies to any key whose
   * expiry is after that timestamp.
   * @returns whether the read is delayed
   */
  waitsForTime(work: PendingRead, expiresAtMs: number | undefined): boolean {
    if (work.isTimeLogged === true || !this.#queue.mayHaveExpired(expiresAtMs)) return false
    this.#expiryBarrier.add(work)
    return true
  }

  /** Serves a linearizable read again once the master has logged the current time. */
  readAgainAfterTime(work: PendingRead): void {
    this.#expiryBarrier.add(work)
  }

  /**
   * Delays a page of a linearizable scan until the master has logged the current time, if the page may contain
   * long-expired keys, as after a period without a master. Returns whether the page is delayed.
   * @param firstExpiryMs the earliest expiry in the page, or Infinity. It may be before the log's latest timestamp,
   * which can advance while the page is read from the disk
   */
  pageWaitsForTime(work: PendingRead, firstExpiryMs: number): boolean {
    if (firstExpiryMs === Infinity || work.isTimeLogged === true) return false
    const { isKnown, testTimeMs } = this.#limits.services.time
    const overdueMsMax = testTimeMs === undefined ? SCAN_OVERDUE_MS_MAX : 0 // a test clock promises exact reads
    if (isKnown && firstExpiryMs + overdueMsMax > this.#queue.timeMs) return false
    this.#expiryBarrier.add(work)
    return true
  }

  /** Serves a read. While it waited for its read index, its key may have moved to another partition. */
  #serve(work: PendingRead, moment: ReadMoment): void {
    const kind = work.query?.kind
    if (kind === undefined || kind === 'transaction' || kind === 'program' || kind === 'keys')
      this.#limits.backgroundThrottle.requestCount++
    if (!this.#queue.replica.serves) {
      // While this read was waiting, an earlier one has found the replica's data to be damaged.
      work.settle(failed('misrouted', NO_STATE))
      return
    }
    if (!this.#queue.machine.owns(work.bucket)) {
      work.settle(failed('misrouted', MOVED))
      return
    }
    if (!moment.isLocal && this.#waitsForLock(work)) return
    try {
      if (work.readKeys !== undefined) work.readKeys(this.#queue)
      else if (work.query === undefined) this.#get(work, moment)
      else this.#limits.services.serveQuery(this.#queue.machine.partition, work, work.query, moment)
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
    const { counts } = this.#queue.machine
    if (counts.lock === undefined || work.readKeys !== undefined) return false // `readKeys` checks each key
    if (!isReadLocked(counts.lock, work.query, work.bucket, counts.hasAllBuckets, bucketOf)) return false
    if (this.#queue.replica.isMaster) this.#queue.awaitUnlock(work, () => this.#serveOrPostpone(work))
    else work.settle(failed('not_master', LOCKED, this.#queue.replica.master))
    return true
  }

  #onReadError(work: PendingRead, moment: ReadMoment, error: unknown): void {
    awaitRepair(work, error, this.#queue.replica, () => {
      const { nowMs } = this.#limits.services.turn
      if (work.deadlineMs <= nowMs) work.settle(failed('read_timeout', 'a damaged record was being repaired'))
      else if (moment.isLocal) this.serveLocal(work, nowMs)
      else this.add(work)
    })
  }

  #get(work: PendingRead, { isLocal, ageMsMax }: ReadMoment): void {
    const stored = this.#queue.machine.read(work.bucket, work.key)
    const expiresAtMs = stored?.expiresAtMs
    if (stored === undefined || (isLocal && expiresAtMs !== undefined && expiresAtMs <= this.#queue.timeMs))
      work.settle({ kind: 'missing', revision: this.#queue.machine.revision, ageMsMax })
    else if (isLocal || !this.waitsForTime(work, expiresAtMs)) {
      if (stored.typeTag !== undefined) return work.settle(failed('wrong_type', typeOfTag(stored.typeTag)))
      this.#queue.countRead(stored.value.length)
      const endMs = toClusterExpiry(expiresAtMs, this.#queue.machine.counts.slewEndMs)
      work.settle(withExpiry({ kind: 'value', value: stored.value, revision: stored.revision, ageMsMax }, endMs))
    }
  }
}
