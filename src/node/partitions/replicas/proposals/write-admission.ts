import type { Bucket } from '../../../../base/index.ts'
import {
  IDEMPOTENCY_BYTES_MAX,
  isPaged,
  isWriteLocked,
  limitFactorOf,
  locateKey,
  valueBytesOf
} from '../../../../core/kv/index.ts'
import { bucketOf } from '../../../../core/placement/index.ts'
import {
  blockKeyCount,
  commandSizeGuess,
  decodeSavedKeys,
  definitionOf,
  hasSlot,
  VALUE_SIZE_BYTES_MAX,
  writeValueBytes
} from '../../../../../protocols/kv/index.ts'
import type { CommandResult, KvFailureCode, Transaction } from '../../../../../protocols/kv/index.ts'
import { isReadError, type FreeSpace } from '../../../../ports/index.ts'
import type { ProposalTracker } from './proposal-tracker.ts'
import { IdempotencyReserve } from './idempotency-reserve.ts'
import type { KvMachine } from '../state-machine/kv-machine.ts'
import type { LargeWriteThrottle } from './large-write-throttle.ts'
import type { PartitionClock, Stamp } from './partition-clock.ts'
import { MOVED } from './pending-request.ts'
import type { PendingWrite, QueueServices } from './pending-request.ts'
import type { Replica } from '../replica/replica.ts'
import { UnreadableRecord } from '../state-machine/stored-values.ts'
import { hasIdempotencyKey, needsFreeSpace, needsTime, repeatableOf } from '../state-machine/write-needs.ts'
import type { LockWaitQueue } from './lock-wait-queue.ts'

/**
 * Writes wait while the transactions that are in the log, and not applied yet, touch this many bytes of stored values.
 * The reason: even a short transaction can name 256 values of 8 MiB. Each replica reads them all synchronously when it
 * applies the entry, and the values that are returned stay in memory as results.
 */
const UNAPPLIED_READ_BYTES_MAX = 2 * VALUE_SIZE_BYTES_MAX
/**
 * A transaction that returns or rewrites more stored bytes than this also waits while the node's partitions
 * have reached that limit together. Otherwise the memory would grow with the number of partitions.
 */
const SMALL_KEPT_BYTES_MAX = 64 * 1024
/**
 * Even on a full disk, a partition accepts new idempotency keys from clients' sessions as long as its idempotency
 * records take fewer bytes than this. Otherwise clients could not free space: the client library sends such a key with
 * every delete, even one that finds nothing to delete.
 */
const FULL_DISK_SLOT_BYTES_MAX = 1024 * 1024
/** The share of a partition's idempotency budget that programs and batches may fill, whoever their clients are. */
const IDEMPOTENCY_SHARE = 3 / 4
/**
 * Each key of a block counts as at least this many bytes of its log entry. So the limit on an entry's size also limits
 * the work of applying it.
 */
const BLOCK_KEY_BYTES_MIN = 64

/** How much programs, and batches of the transaction coordinator, may add to a partition's idempotency records. */
export function countIdempotencyBytesLeft(counts: KvMachine['counts'], freeSpace: FreeSpace): number {
  const budgetBytes = freeSpace === 'ample' ? IDEMPOTENCY_SHARE * IDEMPOTENCY_BYTES_MAX : FULL_DISK_SLOT_BYTES_MAX
  return Math.max(0, budgetBytes * limitFactorOf(counts) - counts.idempotencyBytes)
}

/** Whether a write may enter the log. */
export type Admission =
  | { readonly kind: 'admit' }
  /** The write has to wait, and is considered again for a later log entry. */
  | { readonly kind: 'wait'; readonly reason: string }
  /** The write has to wait for the partition's lock, while others may pass it. */
  | { readonly kind: 'locked' }
  /** The replica cannot read something that the write needs. */
  | { readonly kind: 'unreadable'; readonly error: Error }
  /** The write is rejected, and has changed nothing. */
  | { readonly kind: 'reject'; readonly code: KvFailureCode; readonly reason: string }
  /**
   * The write is too old to deduplicate: the record of its sender's applied writes (the session) may have been dropped.
   */
  | { readonly kind: 'forgotten'; readonly forgottenMs: number }
  /** The write is a retry of one that is already in the log. `result` is undefined if that entry is not applied yet. */
  | { readonly kind: 'repeat'; readonly result: CommandResult | undefined }

export const reject = (code: KvFailureCode, reason: string): Admission => ({ kind: 'reject', code, reason })

export const ADMIT: Admission = { kind: 'admit' }
export const NO_FREE_SPACE = reject('disk_full', 'that of the master, or those of most replicas')
export const LOG_FULL = reject(
  'overloaded',
  'a slave that the quorum needs is waiting for a snapshot, and its log is full'
)
export const NO_TIME = reject(
  'misrouted',
  "the master does not know the time yet: too few members' clocks are known and agree; see gokeydb check"
)
export const SHORT_OF_MEMORY = reject('overloaded', 'the master is short of memory, and takes only a few large values')
const NO_RESERVE = reject('overloaded', 'the partition keeps as many idempotency keys of this client as it can')
const WAIT_FOR_LOCK: Admission = { kind: 'locked' }
const WAIT_FOR_READS: Admission = { kind: 'wait', reason: 'unapplied transactions touch many large values' }
const WAIT_FOR_MERGE: Admission = { kind: 'wait', reason: 'an unapplied merge may add the buckets of its keys' }
const WAIT_FOR_SLAVES: Admission = { kind: 'wait', reason: 'the log keeps entries for a slave that catches up' }

/**
 * The Raft log entry that is being assembled from writes. `WriteAdmission.decide` updates these totals for each write
 * that it admits to the entry.
 */
export interface EntryDraft {
  /** Whether the Raft group reported free disk space when the master began to build this log entry. */
  readonly hasFreeSpace: boolean
  readonly needsFullLog: boolean
  /** The bytes of stored values that will have to be read to apply the earlier log entries that are not applied yet. */
  readonly readBytesBefore: number
  /**
   * The bytes of stored values that the log entry being built and all earlier, unapplied entries (`readBytesBefore`)
   * touch.
   */
  readBytes: number
  /**
   * The approximate size of the commands in this log entry, plus that of the already stored values which they return or
   * rewrite.
   */
  bytes: number
  /** The timestamp for the log entry that is being built. Undefined unless one of its writes needs the time. */
  stamp: Stamp | undefined
  /** True until the first write has been considered for the log entry that is being built. */
  isNew: boolean
}

/** A summary of the stored values that a transaction touches: their size, and whether any may have expired. */
interface Touched {
  readonly readBytes: number
  /** The size of the stored values that the transaction returns or writes again, in bytes. */
  readonly keptBytes: number
  /**
   * Whether the transaction's outcome may depend on the current time, because one of its keys may have expired since
   * the master last wrote its time into the log.
   */
  readonly mayHaveExpired: boolean
}

const NO_OPERATIONS: Transaction = { database: 0, checks: [], operations: [], onFailure: 'abort' }
const NOTHING_TOUCHED: Touched = { readBytes: 0, keptBytes: 0, mayHaveExpired: false }

/** The replica that proposes the writes, and its state machine. `RequestQueue` implements this interface. */
export interface ProposingQueue {
  readonly replica: Replica
  readonly machine: KvMachine
  readonly clock: PartitionClock
  readonly locks: Pick<LockWaitQueue, 'releasedIndex' | 'isPrepareWaiting' | 'lock' | 'beginWait' | 'endWaits'>
}

/** The write limits that all partitions of the node share. */
export interface WriteLimits {
  readonly largeWrites: Pick<LargeWriteThrottle, 'admits'>
  /** The partitions that may have unapplied transactions which return or rewrite large values. */
  readonly largeReaders: Set<WriteAdmission>
  readonly services: Pick<QueueServices, 'map'>
}

/** Decides which writes may enter the log of one partition. Only used at a master. */
export class WriteAdmission {
  readonly #queue: ProposingQueue
  readonly #limits: WriteLimits
  readonly #proposed: Pick<ProposalTracker, 'has'>
  /**
   * Limits each client's use of the space for idempotency records. Created when this master gets its first idempotency
   * key.
   */
  #reserve: IdempotencyReserve | undefined
  /**
   * The last index of the Raft log just before this master proposed its first write. Entries up to it may come from
   * earlier masters. Undefined until that first write.
   */
  #inheritedIndex: number | undefined
  /**
   * The total size of the stored values that applying the proposed transactions, up to log index `index`, will touch.
   * The count restarts once all of these transactions are applied.
   */
  #reading = { index: 0, bytes: 0 }
  /** Whether the next write waits for the `largeReaders`. */
  #awaitsReaders = false

  /** @param proposed the writes that are in the log and have no result yet */
  constructor(queue: ProposingQueue, limits: WriteLimits, proposed: Pick<ProposalTracker, 'has'>) {
    this.#queue = queue
    this.#limits = limits
    this.#proposed = proposed
  }

  /** Whether all writes have to wait at the moment (back-pressure), instead of being appended to the Raft log. */
  holdsWrites(nowMs: number): boolean {
    if ((this.#awaitsReaders &&= this.#queue.replica.isMaster && this.#areReadersFull())) return true
    return this.#unappliedReadBytes >= UNAPPLIED_READ_BYTES_MAX || this.#queue.replica.holdsWrites(nowMs)
  }

  get #unappliedReadBytes(): number {
    return this.#queue.replica.group.appliedIndex < this.#reading.index ? this.#reading.bytes : 0
  }

  #areReadersFull(): boolean {
    let bytes = 0
    for (const other of this.#limits.largeReaders) {
      const otherBytes = other.#queue.replica.isMaster ? other.#unappliedReadBytes : 0
      if (otherBytes === 0) this.#limits.largeReaders.delete(other)
      bytes += otherBytes
    }
    return bytes >= UNAPPLIED_READ_BYTES_MAX
  }

  beginEntry(): EntryDraft {
    const { group, isMaster } = this.#queue.replica
    const { hasFreeSpace, needsFullLog } = group
    const readBytes = this.#unappliedReadBytes
    if (isMaster) this.#inheritedIndex ??= group.lastIndex
    return {
      hasFreeSpace,
      needsFullLog,
      readBytesBefore: readBytes,
      readBytes,
      bytes: 0,
      stamp: undefined,
      isNew: true
    }
  }

  /**
   * Decides whether a write may be added to the log entry that is being built. The first rule that applies decides. If
   * the write is admitted, this also counts it against the rate limit for large values, and against the space that is
   * reserved for idempotency records.
   */
  decide(work: PendingWrite, entry: EntryDraft, nowMs: number): Admission {
    const { machine, replica, clock } = this.#queue
    const write = work.operation
    if (entry.readBytes >= UNAPPLIED_READ_BYTES_MAX) return WAIT_FOR_READS
    // Writes are held back for lagging slaves one whole log entry at a time, so only an entry's first write is checked.
    if (entry.isNew && replica.holdsWrites(nowMs)) return WAIT_FOR_SLAVES
    entry.isNew = false

    const prior = this.precheck(work)
    if (prior !== undefined) return prior
    const { lock } = this.#queue.locks
    if (lock !== undefined && isWriteLocked(lock, write, work.bucket, machine.revision, bucketOf)) return WAIT_FOR_LOCK
    if (write.op === 'transaction' && this.#mayGainKeysOf(write.transaction)) return WAIT_FOR_MERGE
    if (!entry.hasFreeSpace && (needsFreeSpace(write) || this.#needsSpaceForKey(work)))
      return this.#findDuplicate(work) ?? NO_FREE_SPACE
    if (entry.needsFullLog && !this.#shrinksState(work)) return this.#findDuplicate(work) ?? LOG_FULL
    const isPrepared = write.op === 'transaction' || replica.voterCount === 1 || replica.repairs.isBusy
    const error = isPrepared || write.op === 'block' ? this.#checkReadable(work, isPrepared) : undefined
    if (error !== undefined) return this.#findDuplicate(work) ?? { kind: 'unreadable', error }

    const stored = write.op === 'transaction' ? this.#touchedBy(write.transaction) : NOTHING_TOUCHED
    if (stored.keptBytes > SMALL_KEPT_BYTES_MAX) {
      if ((this.#awaitsReaders = this.#areReadersFull())) return WAIT_FOR_READS
      this.#limits.largeReaders.add(this)
    }
    if (!this.#limits.largeWrites.admits(writeValueBytes(write) + stored.keptBytes, nowMs)) return SHORT_OF_MEMORY
    if (stored.mayHaveExpired || needsTime(write)) {
      entry.stamp ??= clock.stamp(machine.counts, nowMs)
      if (entry.stamp === undefined) return NO_TIME
    }
    if (write.op === 'transaction' && !this.#fitsReserve(work, write.transaction, stored, nowMs))
      return this.#findDuplicate(work) ?? NO_RESERVE

    entry.readBytes += stored.readBytes
    entry.bytes +=
      write.op === 'set'
        ? write.key.length + write.value.length
        : write.op === 'delete'
          ? write.key.length
          : write.op === 'block'
            ? Math.max(write.block.keys.length, BLOCK_KEY_BYTES_MIN * blockKeyCount(write.block))
            : commandSizeGuess({ sequence: work.sequence, write }) + stored.keptBytes
    return ADMIT
  }

  /** The checks that do not depend on a write's content: whether it is a duplicate, is misrouted or is too late. */
  precheck(work: PendingWrite): Admission | undefined {
    const { machine } = this.#queue
    const result = machine.state.lookup(work.peer, work.generation, work.sequence)
    if (result !== undefined) return { kind: 'repeat', result }
    if (!machine.owns(work.bucket)) return reject('misrouted', MOVED)
    if (this.#proposed.has(work)) return { kind: 'repeat', result: undefined }
    if (work.beganMs !== undefined && work.beganMs <= machine.counts.forgottenMs)
      return { kind: 'forgotten', forgottenMs: machine.counts.forgottenMs }
    if (work.epoch < (this.#limits.services.map()?.revokedEpoch ?? 0))
      return reject('misrouted', 'the node that received the request has not heard of the last revocation yet')
    return undefined
  }

  /**
   * Called once the entry is appended at `index`. Records how many bytes of stored values will have to be read to apply
   * all entries that are not applied yet.
   */
  logged({ readBytes, readBytesBefore }: EntryDraft, index: number): void {
    if (readBytes > readBytesBefore) this.#reading = { index, bytes: readBytes }
  }

  /** Admits a program's small idempotency record beyond `countIdempotencyBytesLeft`, if it fits its client's share. */
  takeReserve(work: PendingWrite, nowMs: number): boolean {
    return work.client !== undefined && this.#fitsReserve(work, NO_OPERATIONS, NOTHING_TOUCHED, nowMs)
  }

  mastershipEnded(): void {
    this.#reading = { index: 0, bytes: 0 } // the next master may remove those entries
    this.#limits.largeReaders.delete(this)
    this.#inheritedIndex = undefined
  }

  /**
   * Whether a transaction has a key that this partition does not own yet, but may gain through an unapplied merge. The
   * master cannot check that such a key is readable, and a lost value would stop every replica.
   */
  #mayGainKeysOf({ database, checks, operations }: Transaction): boolean {
    const { machine, replica } = this.#queue
    if (!replica.hasUnappliedSlice && replica.group.appliedIndex >= (this.#inheritedIndex ?? 0)) return false
    return [...checks, ...operations].some(({ key }) => !machine.owns(bucketOf(key, database)))
  }

  /**
   * Reads the stored values that a transaction touches, to learn their size and whether any may have expired. Stops at
   * `UNAPPLIED_READ_BYTES_MAX`, since later writes then have to wait anyway. This also caches small and missing values
   * for when the entry is applied. Unapplied writes are not seen, so until a new master has applied its predecessors'
   * entries, any key counts as possibly expired. Plain writes need no such check, because they never need a timestamp.
   */
  #touchedBy({ database, checks, operations }: Transaction): Touched {
    const { machine, replica } = this.#queue
    const stored = {
      readBytes: 0,
      keptBytes: 0,
      mayHaveExpired: replica.group.appliedIndex < (this.#inheritedIndex ?? 0)
    }
    const read = (key: Uint8Array, isKept: boolean, isFreeIfDirty: boolean): void => {
      const bucket = bucketOf(key, database)
      if (!machine.owns(bucket) || stored.readBytes >= UNAPPLIED_READ_BYTES_MAX) return
      const { record, text } = locateKey(machine.counts, bucket, database, key)
      const found = machine.peekRecord(bucket, record, text)
      const isFree = isFreeIfDirty && (isPaged(found) || machine.unflushedWrite(text)?.isFrozen === false)
      const bytes = isFree ? 0 : valueBytesOf(found)
      if ((found?.expiresAtMs ?? 0) > machine.counts.timeMs) stored.mayHaveExpired = true
      stored.readBytes += bytes
      if (isKept) stored.keptBytes += bytes
    }
    try {
      for (const { op, key } of operations) {
        const { foundBytes } = definitionOf(op)
        // A replica reads a value only once for repeated changes of its expiry, unless another operation aborts them.
        // It does not read a paged one at all.
        const isLoneExpiry = foundBytes === 'rewritten' && operations.length === 1
        read(key, foundBytes === 'returned' || foundBytes === 'rewritten', isLoneExpiry)
      }
      for (const { key, kind } of checks) read(key, false, kind !== 'value')
    } catch (error) {
      if (!isReadError(error)) throw error // damage is dealt with when the entry is applied
    }
    return stored
  }

  /**
   * Whether the partition has space to store this write's idempotency key without using the space that is reserved for
   * other clients.
   */
  #fitsReserve(work: PendingWrite, transaction: Transaction, { keptBytes }: Touched, nowMs: number): boolean {
    if (this.#reusesSlot(work.bucket, transaction)) return true
    const { client } = work
    if (client === undefined) return true
    const { appliedIndex, lastIndex } = this.#queue.replica.group
    const { counts } = this.#queue.machine
    const bytesMax = IDEMPOTENCY_BYTES_MAX * limitFactorOf(counts)
    const log = { storedBytes: counts.idempotencyBytes, bytesMax, appliedIndex, lastIndex }
    this.#reserve ??= new IdempotencyReserve()
    return this.#reserve.admits(client, transaction, keptBytes, log, nowMs)
  }

  /** Whether the transaction reuses an idempotency slot that already has a record, and so needs no new one. */
  #reusesSlot(bucket: Bucket, transaction: Transaction): boolean {
    try {
      return (
        transaction.idempotencySequence !== undefined &&
        this.#queue.machine.idempotencyRecord(bucket, transaction) !== undefined
      )
    } catch (error) {
      if (!isReadError(error)) throw error
      return false
    }
  }

  /** Whether a write has to be rejected on a full disk because its idempotency record would take up space. */
  #needsSpaceForKey(work: PendingWrite): boolean {
    const { bucket, operation } = work
    const { counts } = this.#queue.machine
    const areSlotsFull = counts.idempotencyBytes >= FULL_DISK_SLOT_BYTES_MAX * limitFactorOf(counts)
    if (operation.op === 'block') return hasSlot(operation.block) && areSlotsFull
    if (operation.op !== 'transaction' || !hasIdempotencyKey(operation) || this.#shrinksState(work)) return false
    const { transaction } = operation
    if (transaction.idempotencySequence === undefined) return true
    return areSlotsFull && !this.#reusesSlot(bucket, transaction)
  }

  /** A retry must get the result stored under its idempotency key, even if the log takes no new writes. */
  #findDuplicate({ bucket, operation }: PendingWrite): Admission | undefined {
    try {
      const write = repeatableOf(operation)
      const result = write === undefined ? undefined : this.#queue.machine.firstResult(bucket, write)
      if (result !== undefined) return { kind: 'repeat', result }
    } catch (error) {
      if (!isReadError(error)) throw error
    }
    return undefined
  }

  /**
   * Whether a write deletes a stored key. Such writes are let through even if a slave's log is full. They may be the
   * only way to make a snapshot fit on that slave's disk, and there can only be as many of them as there are keys.
   */
  #shrinksState({ bucket, operation }: PendingWrite): boolean {
    try {
      const { machine } = this.#queue
      if (operation.op === 'clear') return machine.keyCount > machine.counts.clearedCount
      if (operation.op === 'block')
        return (
          !hasSlot(operation.block) &&
          decodeSavedKeys(operation.block.keys).some(
            ({ key, database }) => machine.read(bucket, key, database) !== undefined
          )
        )
      if (operation.op !== 'transaction')
        return operation.op === 'delete' && machine.read(bucket, operation.key) !== undefined
      const { database, operations } = operation.transaction
      const exists = (key: Uint8Array, keyBucket = bucketOf(key, database)): boolean =>
        machine.owns(keyBucket) && machine.read(keyBucket, key, database) !== undefined
      return !needsFreeSpace(operation) && operations.some(({ op, key }) => definitionOf(op).isWrite && exists(key))
    } catch (error) {
      if (!isReadError(error)) throw error
      return error instanceof UnreadableRecord
    }
  }

  /**
   * Checks that the records a write needs are readable before it is proposed: an entry that needs lost bytes would stop
   * every replica. Plain writes and blocks need only their keys' record headers, which even lost records have. So their
   * keys are checked only while a repair may be in progress, or if this replica is the group's only voter. A block's
   * idempotency record is always read.
   */
  #checkReadable({ bucket, operation }: PendingWrite, readsKeys: boolean): Error | undefined {
    try {
      if (operation.op === 'block' && !readsKeys) this.#queue.machine.firstResult(bucket, operation.block)
      else this.#queue.machine.prepare(bucket, operation)
      return undefined
    } catch (error) {
      if (!isReadError(error)) throw error
      return error
    }
  }
}
