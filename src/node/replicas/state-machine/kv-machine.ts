import {
  assert,
  DecodeError,
  emptySlice,
  hasBucket,
  toBucket,
  toLogIndex,
  toRevision,
  unreachable
} from '../../../base/index.js'
import type {
  Bucket,
  BucketRange,
  Epoch,
  Generation,
  LogIndex,
  PartitionId,
  PeerId,
  Revision,
  Slice
} from '../../../base/index.js'
import {
  decodeSession,
  encodeSession,
  hasExpired,
  isValueRecord,
  KvState,
  locateKey,
  RECORD_OVERHEAD_BYTES,
  recordKeyOf,
  recordText,
  resultForRetry,
  UnloadedValue,
  valueBytesOf
} from '../../../core/kv/index.js'
import type {
  AppliedBlock,
  AppliedCommand,
  PartitionCounters,
  TransactionEvaluation,
  RetryableWrite,
  WriteBuffer,
  Session,
  StoredValue,
  UnflushedWrite
} from '../../../core/kv/index.js'
import {
  decodeRecordHeader,
  decodeReplicaState,
  encodeReplicaState,
  isDataKey,
  parseDataKey,
  parseMetaKey,
  replicaStateKey,
  sessionKey,
  verifiedPayload,
  withChecksum
} from '../../../core/disk-format/index.js'
import { bucketOf } from '../../../core/placement/index.js'
import {
  decodeCommandEntry,
  decodeSliceCommand,
  definitionOf,
  SavedKeyCursor,
  TRANSACTION_SIZE_BYTES_MAX
} from '../../../../protocols/kv/index.js'
import type {
  Block,
  CommandEntry,
  CommandResult,
  Comparing,
  LoggedWrite,
  SliceCommand,
  Transaction
} from '../../../../protocols/kv/index.js'
import type { LogEntry } from '../../../../protocols/replication/index.js'
import type { SnapshotHeader } from '../../../../protocols/snapshot/index.js'
import type { BucketDoubleBuffer } from '../../persistence/bucket-double-buffer.js'
import type { DatabaseBloomFilters } from '../../persistence/database-filters.js'
import type { GroupCommit } from '../../persistence/group-commit.js'
import type { ChangeListener } from './change-listener.js'
import type { AppliedPosition, Machine } from './machine.js'
import { applyRecoverable } from './recoverable-part.js'
import type { RecoveringMachine } from './recoverable-part.js'
import { peekStored, readOrPeekStored, readStored } from './stored-values.js'
import { decodeEntry } from './undecodable-entry.js'
import { DIRTY_OVERHEAD_BYTES, encodeWrite, WriteBack } from './write-back.js'
import type { DiskOperation, DiskReader } from '../../../ports/index.js'

export type SplitCommand = SliceCommand & { readonly kind: 'split' }
export type AbsorbCommand = SliceCommand & { readonly kind: 'absorb' }

export interface ResultListener {
  /** Called with the result of every applied command, whichever node the command came from. */
  applied(partition: PartitionId, result: AppliedCommand): void
  /**
   * Called right after applying the log entry at `position`, which requests that the replicas compare hashes of their
   * data. No later entry has been applied yet.
   */
  compare(partition: PartitionId, position: AppliedPosition, comparing: Comparing): void
  /** The listener that is told of changed keys, for watches. */
  readonly changes: ChangeListener | undefined
}

/**
 * The other partitions on this node, which have to change when this one is split or merged. `SplitMergeHandler`
 * implements it.
 */
export interface Neighbours {
  /** Called when a partition's hash buckets have changed, or when it was sealed or unsealed. */
  onSliceChanged(machine: KvMachine): void
  /**
   * The log entry at `position` has split a new partition off from `left`. Creates this node's replica of that
   * partition in the next disk batch.
   */
  splitOff(left: PartitionId, position: AppliedPosition, command: SplitCommand, state: KvState): void
  /**
   * Deletes buckets that a partition's state machine has given up because they now belong to partitions on other nodes.
   * The deletion is recorded in the next disk batch.
   */
  dropBuckets(range: BucketRange): void
  /**
   * Whether a split may create a replica of the partition `right` here. False if it already has one here, if an earlier
   * one is still being deleted, or if it has been merged back since. The replica that is being split then keeps all its
   * keys until it gets a snapshot.
   */
  maySplitOff(right: PartitionId): boolean
  /**
   * For a merge: shuts down this node's replica of the right neighbour (the partition with the next higher buckets),
   * and returns its state machine. That state is the one at the seal. Returns undefined if this node does not have that
   * state, or if `command` names a partition that is not the neighbour.
   * @param last the last bucket of the absorbing partition
   */
  takeOver(command: AbsorbCommand, last: Bucket): KvMachine | undefined
  /** Deletes, in the next disk batch, the records of a partition that has been merged into its neighbour. */
  forget(machine: KvMachine): void
}

/** The parts of the node that a partition's key-value state machine works with. */
export interface KvMachineParts {
  readonly commit: GroupCommit
  readonly sides: BucketDoubleBuffer
  readonly disk: DiskReader
  readonly writeBuffer: WriteBuffer
  readonly filters: DatabaseBloomFilters
  readonly results: ResultListener
  readonly neighbours: Neighbours
}

/** The part of a snapshot that has arrived so far. */
interface IncomingSnapshot {
  readonly keyCounts: number[]
  readonly sessions: Session[]
  /** Bytes of the keys and values that have arrived in this snapshot so far. */
  bytes: number
  /** The state built from the snapshot that is being installed. Undefined until the snapshot is complete. */
  state: KvState | undefined
}

/**
 * The state machine of a partition with keys. Values are read from the write buffer, which holds applied values that
 * are not on the disk yet, and then from the disk.
 */
export class KvMachine implements Machine {
  readonly partition: PartitionId
  readonly #parts: KvMachineParts
  /** The peers whose sessions have changed since the last `store`. */
  readonly #changedSessions = new Set<PeerId>()
  /** The peers whose sessions were removed since the last `store`. Their records may still be on the disk. */
  readonly #forgottenSessions = new Set<PeerId>()
  readonly #read = (bucket: Bucket, key: Uint8Array, text: string): StoredValue | undefined => {
    if (this.#parts.writeBuffer.lacks(bucket, key, text)) return undefined
    const known = this.#parts.writeBuffer.get(bucket, key, text)
    if (known !== undefined) return known.value
    return this.#parts.filters.lacks(bucket, text) ? undefined : this.#load(bucket, key, text, peekStored)
  }

  /** For each bucket, the earliest expiry time among the keys written since `ExpiryReaper` last cleared this `Map`. */
  readonly newExpiries = new Map<Bucket, number>()

  /**
   * Set while the rest of this replica's log is applied in a recovery, which restores a lost partition from a surviving
   * replica. A split or merge that cannot be executed on this node is then skipped. Without this flag, the replica
   * would give up its state and wait for a snapshot, which no other node could send.
   */
  isLastReplica = false
  /**
   * Set while a recovery from quorum loss waits for this replica to apply its log. Decides whether a write that needs
   * an unreadable record is skipped. Replicas cannot diverge as a result, because all others get a snapshot of this
   * one.
   */
  shouldSkip: RecoveringMachine['shouldSkip']
  /**
   * The buckets in which a quorum-loss recovery has skipped an entire logged write. The set is stored with the state.
   */
  #skippedBuckets: Set<Bucket>
  #state: KvState
  /**
   * Writes since the last `store` or `freeze`. They are put into a disk batch only together with the applied position.
   * So if a read fails while entries are being applied, the state on the disk is still consistent.
   */
  #unstored: UnflushedWrite[] = []
  #unstoredBlocks: AppliedBlock[] = []
  /**
   * The bytes of the keys and newest values among the applied writes that are not in a disk batch yet (`#unstored`).
   */
  #unstoredBytes = 0
  /** The dirty records as of the last call of `freeze`, which captured them to be written to the disk. */
  #frozen: WriteBack | undefined
  /**
   * True while a change to the partition's bucket range (a split, a merge, or the seal that closes a partition before a
   * merge) is applied but not yet stored. It has to be stored immediately, because other replicas on this node depend
   * on it.
   */
  #isReslicedUnstored = false
  /**
   * Pending disk changes from partition splits, which the next `store` runs. Each function creates the first records of
   * a partition that was split off, or deletes buckets that this replica has given up.
   */
  #splitOffs: Array<() => void> = []
  /** The state machines of partitions that were merged into this one. `store` deletes their records. */
  #absorbed: KvMachine[] = []
  #arriving: IncomingSnapshot | undefined
  #sliceVersion = 0

  constructor(
    parts: KvMachineParts,
    partition: PartitionId,
    boot: {
      readonly revision: Revision
      readonly slice: Slice
      readonly sessions: Iterable<Session>
      readonly skippedBuckets?: readonly Bucket[]
    }
  ) {
    this.#parts = parts
    this.partition = partition
    this.#state = new KvState({ ...boot, bucketOf })
    this.#skippedBuckets = new Set(boot.skippedBuckets)
    parts.writeBuffer.forget() // the write buffer may still hold values that an earlier replica on this node had for the same keys
  }

  get revision(): Revision {
    return this.#state.revision
  }

  get keyCount(): number {
    return this.#state.keyCount
  }

  /** Approximate bytes of the partition's values on the disk, plus the part of a snapshot that has arrived. */
  get storedBytes(): number {
    const { sizeBytes, keyCount, expiryBytes, idempotencyBytes } = this.counts
    return sizeBytes + keyCount * RECORD_OVERHEAD_BYTES + expiryBytes + idempotencyBytes + (this.#arriving?.bytes ?? 0)
  }

  /**
   * The partition's counters: its replicated clock, and for each database its key counts and how often it was cleared.
   * Callers must not modify them.
   */
  get counts(): PartitionCounters {
    return this.#state.counts
  }

  /** The peers for which this partition has a deduplication session, in memory or on disk. */
  get origins(): PeerId[] {
    return [...new Set([...[...this.#state.sessions()].map(({ peer }) => peer), ...this.#forgottenSessions])]
  }

  /**
   * Returns the highest `Session.newestMs` (the start time of a node's newest command) among the deduplication
   * sessions, ignoring times after `upToMs`. Returns 0 if there is none.
   */
  newestSessionMs(upToMs = Infinity): number {
    let foundMs = 0
    for (const { newestMs } of this.#state.sessions()) if (newestMs <= upToMs) foundMs = Math.max(foundMs, newestMs)
    return foundMs
  }

  get slice(): Slice {
    return this.#state.slice
  }

  /** If the partition is sealed, the epoch of the cluster map with which the merge began. Otherwise undefined. */
  get sealed(): Epoch | undefined {
    return this.#state.sealed
  }

  /** Whether any node has recently had a watch on these buckets. */
  get isWatched(): boolean {
    return this.#parts.results.changes?.wantsChanges(this.counts) === true
  }

  get sliceVersion(): number {
    return this.#sliceVersion
  }

  /** Whether keys of this bucket are read and written here. */
  owns(bucket: Bucket): boolean {
    return this.#state.owns(bucket)
  }

  /** Whether a transaction across partitions has locked database 0 in this bucket. */
  isLocked(bucket: Bucket): boolean {
    const { lock } = this.counts
    return lock !== undefined && hasBucket(lock.buckets, bucket)
  }

  /**
   * The newest applied value of a key. Undefined if the key is absent, or has expired as of the latest time recorded in
   * the Raft log.
   * @throws {DiskError | DecodeError} if it cannot be read
   */
  read(bucket: Bucket, key: Uint8Array, database = 0): StoredValue | undefined {
    const { record, text } = locateKey(this.counts, bucket, database, key)
    const known = this.#parts.writeBuffer.get(bucket, record, text)
    if (known !== undefined) return this.#unlessExpired(known.value)
    if (this.#parts.filters.lacks(bucket, text)) return undefined
    let stored = this.#load(bucket, record, text, readOrPeekStored)
    if (stored instanceof UnloadedValue) stored = this.#unlessExpired(stored) && readStored(this.#parts, bucket, record)
    if (stored !== undefined) this.#parts.writeBuffer.cacheRead(record, stored, text)
    return this.#unlessExpired(stored)
  }

  /**
   * Reads a key's metadata: like `read`, but does not load the bytes of a large or lost value.
   * @throws {DiskError | DecodeError}
   */
  head(bucket: Bucket, key: Uint8Array, database: number): StoredValue | undefined {
    const { record, text } = locateKey(this.counts, bucket, database, key)
    return this.#unlessExpired(this.peekRecord(bucket, record, text))
  }

  /**
   * Reads a record from the disk. Misses are counted, so that a database with many reads of absent keys gets a Bloom
   * filter.
   */
  #load(bucket: Bucket, record: Uint8Array, text: string, read: typeof peekStored): StoredValue | undefined {
    const stored = read(this.#parts, bucket, record)
    if (stored === undefined) this.#parts.filters.countMiss(bucket, text, this.counts)
    return stored
  }

  #unlessExpired(stored: StoredValue | undefined): StoredValue | undefined {
    return stored === undefined || hasExpired(stored, this.counts.timeMs) ? undefined : stored
  }

  /**
   * Reads a record, and caches the result for later reads, even if the record does not exist.
   * @throws {DiskError | DecodeError}
   */
  readonly #readRecord = (
    bucket: Bucket,
    record: Uint8Array,
    text = recordText(bucket, record),
    read = readOrPeekStored
  ): StoredValue | undefined => {
    const known = this.#parts.writeBuffer.get(bucket, record, text)
    if (known !== undefined) return known.value
    if (this.#parts.filters.lacks(bucket, text)) return undefined
    const stored = this.#load(bucket, record, text, read)
    if (!(stored instanceof UnloadedValue)) this.#parts.writeBuffer.cacheRead(record, stored, text)
    return stored
  }

  /**
   * Reads and caches a record, but leaves the bytes of a large value on the disk (`peekStored`).
   * @throws {DiskError | DecodeError}
   */
  peekRecord(bucket: Bucket, record: Uint8Array, text?: string): StoredValue | undefined {
    return this.#readRecord(bucket, record, text, peekStored)
  }

  /** The newest write to this record that is not on the disk yet, if any. See `WriteBuffer.unflushedWrite`. */
  unflushedWrite(text: string): ReturnType<WriteBuffer['unflushedWrite']> {
    return this.#parts.writeBuffer.unflushedWrite(text)
  }

  /** Computes a transaction's result without applying it. See `KvState.evaluate`. @throws {DiskError | DecodeError} */
  evaluate(transaction: Transaction, bucket: Bucket, timeMs?: number): TransactionEvaluation {
    let readBytes = 0
    // Load large values only up to the 4 MiB that a transaction may return. A transaction may name 256 large values,
    // but beyond that limit only their sizes are needed.
    return this.#state.evaluate(
      transaction,
      bucket,
      (keyBucket, record, text) => {
        const stored = this.#readRecord(
          keyBucket,
          record,
          text,
          readBytes < TRANSACTION_SIZE_BYTES_MAX ? readOrPeekStored : peekStored
        )
        readBytes += valueBytesOf(stored)
        return stored
      },
      timeMs
    )
  }

  /** The stored result of a write whose idempotency key was used before. @throws {DiskError | DecodeError} */
  firstResult(bucket: Bucket, write: RetryableWrite): CommandResult | undefined {
    const stored = this.#unlessExpired(this.idempotencyRecord(bucket, write))
    return stored === undefined ? undefined : resultForRetry(write, stored.value)
  }

  /** The record of a write's idempotency key, even if it has expired. @throws {DiskError | DecodeError} */
  idempotencyRecord(bucket: Bucket, write: RetryableWrite): StoredValue | undefined {
    const record = recordKeyOf(write)
    return record === undefined ? undefined : this.#readRecord(bucket, record)
  }

  /**
   * Reads the records into memory that a write will need when it is applied.
   * @throws {DiskError | DecodeError} if one cannot be read
   */
  prepare(bucket: Bucket, write: LoggedWrite): void {
    if (write.op === 'set' || write.op === 'delete')
      this.peekRecord(bucket, locateKey(this.counts, bucket, 0, write.key).record)
    if (write.op === 'block') this.#prepareBlock(bucket, write.block)
    if (write.op !== 'transaction') return
    const { database, checks, operations } = write.transaction
    let replaced: Set<string> | undefined
    const need = (key: Uint8Array, what: 'head' | 'revision' | 'bytes'): void => {
      const keyBucket = bucketOf(key, database)
      if (!this.counts.holds(keyBucket)) return // the transaction is going to be rejected as `keys_apart`
      const { record, text } = locateKey(this.counts, keyBucket, database, key)
      const stored = this.#readRecord(keyBucket, record, text, what === 'bytes' ? readOrPeekStored : peekStored)
      if (!(stored instanceof UnloadedValue) || hasExpired(stored, this.counts.timeMs) || replaced?.has(text) === true)
        return
      if (what === 'head') (replaced ??= new Set()).add(text)
      else if (what === 'bytes' || stored.revision === 0) readStored(this.#parts, keyBucket, record)
    }
    for (const { key, kind } of checks) need(key, kind === 'value' ? 'bytes' : 'revision')
    for (const { key, op } of operations) need(key, definitionOf(op).foundBytes === 'ignored' ? 'head' : 'bytes')
    void this.#unlessExpired(this.idempotencyRecord(bucket, write.transaction))?.value
  }

  /**
   * Prepares a block for being applied. Caches only its idempotency record: caching imported keys would evict those
   * that clients use.
   */
  #prepareBlock(bucket: Bucket, block: Block): void {
    this.firstResult(bucket, block)
    if (this.counts.keyCountIn(bucket) === 0) return
    for (const at = new SavedKeyCursor(block.keys); at.next();) {
      const { record, text } = locateKey(this.counts, bucket, at.database, at.key)
      this.#read(bucket, record, text)
    }
  }

  /** The result of a command that was applied before, if it is still remembered. */
  lookup(peer: PeerId, generation: Generation, sequence: number): CommandResult | undefined {
    return this.#state.lookup(peer, generation, sequence)
  }

  apply(entry: LogEntry): boolean {
    switch (entry.kind) {
      case 'commands': {
        const commands = decodeEntry(entry, decodeCommandEntry)
        if (this.shouldSkip === undefined && this.#skippedBuckets.size === 0) this.#applyCommands(commands)
        else applyRecoverable(commands, this, this.#skippedBuckets, (part) => this.#applyCommands(part))
        if (commands.compare !== undefined) this.#parts.results.compare(this.partition, entry, commands.compare)
        return true
      }
      case 'slice':
        return this.#reslice(decodeEntry(entry, decodeSliceCommand), entry)
      default:
        return true
    }
  }

  /** Applies clients' commands. This is the only place that sees every change of a key. */
  #applyCommands(commands: CommandEntry): void {
    const { revision: after, counts } = this.#state
    const listener = this.#parts.results.changes
    const { writeBuffer } = this.#parts
    const dirtyBytesBefore = writeBuffer.dirtyBytes
    const applied = this.#state.apply(
      commands,
      this.#read,
      this.isWatched,
      writeBuffer.sizeOf,
      writeBuffer.patchableSizeOf
    )
    for (const patch of applied.patches) writeBuffer.patch(patch)
    for (const block of applied.blocks) {
      this.#unstoredBlocks.push(block)
      this.#unstored.push(...writeBuffer.putBlock(block))
      this.#noteExpiry(block.bucket, block.earliestExpiryMs)
    }
    for (const write of applied.writes) {
      const unstored = writeBuffer.put(write)
      if (unstored !== undefined) this.#unstored.push(unstored)
      const expiresAtMs = write.value?.expiresAtMs
      if (expiresAtMs !== undefined) this.#noteExpiry(write.bucket, expiresAtMs)
    }
    this.#unstoredBytes += writeBuffer.dirtyBytes - dirtyBytesBefore
    const { changes, revision: upTo } = applied
    if (changes !== undefined && upTo > after)
      listener?.changed(this.partition, { range: { first: counts.first, last: counts.last }, after, upTo, changes })
    for (const peer of applied.changedSessions) this.#changedSessions.add(peer)
    if (commands.forgetMs !== undefined)
      for (const peer of applied.changedSessions)
        if (this.#state.session(peer) === undefined) this.#forgottenSessions.add(peer)
    for (const result of applied.results) this.#parts.results.applied(this.partition, result)
  }

  #noteExpiry(bucket: Bucket, expiresAtMs: number): void {
    if (expiresAtMs < (this.newExpiries.get(bucket) ?? Infinity)) this.newExpiries.set(bucket, expiresAtMs)
  }

  /**
   * Executes a command that changes the partition's bucket range: a split, a merge, a seal or an unseal. A command that
   * does not match the partition's current buckets changes nothing, because two successive leaders might have proposed
   * the same change.
   * @returns false if the command cannot be executed on this node: a merge lacks the neighbour's state, or a split
   * would create a partition that cannot have a replica here
   */
  #reslice(command: SliceCommand, { index, term }: AppliedPosition): boolean {
    const state = this.#state
    if (state.counts.lock !== undefined) return true // the master proposes the command again after the release
    const {
      range: { first, last },
      sealed,
      mapEpoch
    } = state.slice
    const { neighbours } = this.#parts
    const isOpen = (mapEpoch === undefined || command.mapEpoch >= mapEpoch) && sealed === undefined
    let right: KvMachine | undefined
    if (isOpen && command.kind === 'absorb' && command.last > last) {
      right = neighbours.takeOver(command, last)
      if (right === undefined && !this.isLastReplica) return false
      // Later entries and locks count on the neighbour's buckets.
      if (right === undefined) for (let at = last + 1; at <= command.last; at++) this.#skippedBuckets.add(toBucket(at))
    }
    if (
      isOpen &&
      command.kind === 'split' &&
      command.at > first &&
      command.at <= last &&
      !neighbours.maySplitOff(command.right)
    )
      return this.isLastReplica
    if (!state.follow(command.mapEpoch)) return true
    switch (command.kind) {
      case 'split': {
        if (sealed !== undefined || command.at <= first || command.at > last) return true
        const splitOff = this.splitFrom(command.at)
        this.#splitOffs.push(() => {
          neighbours.splitOff(this.partition, { index, term }, command, splitOff)
        })
        return true
      }
      case 'seal':
        if (sealed !== undefined) return true
        state.seal(command.seal)
        break
      case 'unseal':
        if (sealed !== command.seal) return true
        state.seal(undefined)
        break
      case 'absorb': {
        if (right === undefined) return true
        this.#skipRevisions(right)
        for (const peer of state.absorb(right.#state)) this.#changedSessions.add(peer)
        this.#absorbed.push(right)
        break
      }
      default:
        unreachable(command)
    }
    this.#onSliceChanged()
    return true
  }

  /**
   * A merged partition continues from the higher revision of its two halves. This tells the watches of the half with
   * the lower revision that the skipped revisions contain no changes.
   */
  #skipRevisions(right: KvMachine): void {
    const [behind, ahead] = this.revision < right.revision ? [this, right] : [right, this]
    const listener = this.#parts.results.changes
    if (behind.revision === ahead.revision || listener?.wantsChanges(behind.counts) !== true) return
    listener.changed(this.partition, {
      range: behind.slice.range,
      after: behind.revision,
      upTo: ahead.revision,
      changes: []
    })
  }

  /**
   * The partition's whole key-value state. Use it only for reading, or to hand it to another partition in a recovery.
   * After such a handover, this partition's replica must be shut down.
   */
  get state(): KvState {
    return this.#state
  }

  /**
   * Deletes the keys in all buckets after `last`, because a recovery has assigned these buckets to other partitions.
   */
  endAt(last: Bucket): void {
    if (this.slice.range.last <= last) return
    const { range } = this.splitFrom(toBucket(last + 1)).slice
    this.#splitOffs.push(() => {
      this.#parts.neighbours.dropBuckets(range)
    })
  }

  /** Removes the buckets from `first` on, and returns their state for another partition. */
  splitFrom(first: Bucket): KvState {
    this.#state.seal(undefined)
    const right = new KvState({ ...this.#state.split(first), bucketOf })
    this.#onSliceChanged()
    return right
  }

  /**
   * Changes the last bucket of this partition to `last`, in a recovery. `states` are the states of the added buckets.
   * An added bucket that is in none of these states is empty.
   */
  continueWith(last: Bucket, states: readonly KvState[]): void {
    this.endAt(last)
    if (this.#skippedBuckets.size > 0) this.#state.dropLock()
    this.#skippedBuckets.clear()
    this.#state.seal(undefined)
    for (const peer of this.#state.extend(states, last)) this.#changedSessions.add(peer)
    // Clear the cache of values. Another replica on this node may have held the newly added buckets earlier, and left
    // stale values of them there.
    this.#parts.writeBuffer.forget()
    this.#onSliceChanged()
  }

  #onSliceChanged(): void {
    this.#isReslicedUnstored = true
    this.#sliceVersion++
    this.#parts.neighbours.onSliceChanged(this)
  }

  get dirtyCount(): number {
    return this.#unstored.length
  }

  get dirtyBytes(): number {
    return this.#unstoredBytes + this.#unstored.length * DIRTY_OVERHEAD_BYTES
  }

  isStoreUrgent(): boolean {
    // Store blocks at once. They gain nothing by waiting, and storing many together would hold up clients for longer.
    if (this.#unstoredBlocks.length > 0) return true
    // Store at once after a split or merge, or after a deduplication session was removed. An incremental write-back
    // (`freeze`) may be discarded, which would leave the session on disk although `origins` no longer lists it.
    return this.#isReslicedUnstored || this.#forgottenSessions.size > 0
  }

  freeze(applied: AppliedPosition): WriteBack {
    this.#parts.results.changes?.storing(this.partition)
    this.#frozen = new WriteBack(this.#parts, this.#takeWrites(), this.#takeMetadata(applied))
    return this.#frozen
  }

  store(applied: AppliedPosition): void {
    const { commit } = this.#parts
    this.#parts.results.changes?.storing(this.partition)
    this.#storeWrites()
    this.#isReslicedUnstored = false
    for (const create of this.#splitOffs) create()
    this.#splitOffs = []
    this.#forgetAbsorbed()
    for (const operation of this.#takeMetadata(applied)) commit.add(operation)
  }

  /**
   * Returns the disk writes for the partition's metadata: the write deduplication sessions that have changed, and the
   * record with the key counts and the applied log position.
   */
  #takeMetadata(applied: AppliedPosition): DiskOperation[] {
    const sessions = [...this.#changedSessions].map((peer): DiskOperation => {
      const key = sessionKey(this.partition, peer)
      const session = this.#state.session(peer)
      if (session === undefined) return { kind: 'delete', key }
      return { kind: 'put', key, value: withChecksum(key, encodeSession(session)) }
    })
    this.#changedSessions.clear()
    this.#forgottenSessions.clear()
    const value = encodeReplicaState(this.partition, {
      appliedIndex: applied.index,
      appliedTerm: applied.term,
      log: applied.log,
      revision: this.#state.revision,
      keyCount: this.#state.keyCount,
      slice: this.#state.slice,
      skippedBuckets: [...this.#skippedBuckets]
    })
    return [...sessions, { kind: 'put', key: replicaStateKey(this.partition), value }]
  }

  /**
   * Makes the next `store` write all deduplication sessions to disk again, because the record of one of them is
   * damaged.
   */
  storeSessionsAgain(): void {
    for (const peer of this.origins) this.#changedSessions.add(peer)
  }

  #storeWrites(): void {
    const { commit, writeBuffer, sides } = this.#parts
    for (const block of this.#unstoredBlocks)
      block.forEachRecord((key, value) => {
        commit.add(encodeWrite(sides, block.bucket, key, value))
      })
    if (this.#unstoredBlocks.length > 0) writeBuffer.storeBlocks(this.#unstoredBlocks, commit.gathering)
    this.#unstoredBlocks = []
    new WriteBack(this.#parts, this.#takeWrites()).commit()
  }

  #takeWrites(): UnflushedWrite[] {
    const writes = this.#unstored
    this.#unstored = []
    this.#unstoredBytes = 0
    return writes
  }

  discard(): void {
    this.#parts.results.changes?.storing(this.partition)
    this.#parts.writeBuffer.drop(this.#takeWrites().concat(this.#frozen?.uncommitted ?? []), this.#unstoredBlocks)
    this.#frozen = undefined
    this.#unstoredBlocks = []
    this.#splitOffs = []
    this.#changedSessions.clear()
  }

  /**
   * Deletes the on-disk metadata of the partitions that were merged into this one, in the same disk batch that stores
   * the merged state.
   */
  #forgetAbsorbed(): void {
    for (const right of this.#absorbed) this.#parts.neighbours.forget(right)
    this.#absorbed = []
  }

  reread(): LogIndex {
    const { disk, writeBuffer } = this.#parts
    const record = disk.get(replicaStateKey(this.partition))
    // A replica that never stored anything has the empty state that its group began with.
    const {
      appliedIndex,
      revision,
      slice = this.slice,
      skippedBuckets
    } = record === undefined
      ? {
          appliedIndex: toLogIndex(0),
          revision: toRevision(0),
          slice: emptySlice(this.slice.range),
          skippedBuckets: []
        }
      : decodeReplicaState(this.partition, record)
    const sessions = this.origins.flatMap((peer) => {
      const key = sessionKey(this.partition, peer)
      const session = disk.get(key)
      return session === undefined ? [] : [decodeSession(peer, verifiedPayload(key, session))]
    })
    this.#state = new KvState({ revision, slice, sessions, bucketOf })
    this.#skippedBuckets = new Set(skippedBuckets)
    writeBuffer.forget()
    this.#onSliceChanged()
    return appliedIndex
  }

  beginInstall({ slice: arriving }: SnapshotHeader, keepsState: boolean): void {
    assert(
      arriving !== undefined,
      'the snapshot receiver has already rejected any header that lacks the buckets of this partition'
    )
    this.#arriving = { keyCounts: [...emptySlice(arriving.range).keyCounts], sessions: [], bytes: 0, state: undefined }
    if (keepsState) return
    this.discard()
    this.#forgetAbsorbed() // the absorbed partitions have ended, even if the state that absorbed them is dropped here
    // The bucket ranges of the old state and of the snapshot begin with the same bucket. The empty state created here
    // covers both ranges, because the data in all those buckets must be deleted.
    const { first, last } = this.slice.range
    this.#state = new KvState({
      revision: toRevision(0),
      slice: emptySlice({ first, last: toBucket(Math.max(last, arriving.range.last)) }),
      sessions: [],
      bucketOf
    })
    this.#onSliceChanged()
  }

  installRecord(key: Uint8Array, value: Uint8Array): void {
    const arriving = this.#arriving
    assert(arriving !== undefined, 'the records of a snapshot follow its header')
    if (isDataKey(key)) {
      const { bucket, key: record } = parseDataKey(key)
      const at = bucket - this.counts.first
      const count = arriving.keyCounts[at]
      if (count === undefined) throw this.#foreign()
      decodeRecordHeader(key, value) // verifies the checksum, and accepts a hole
      if (isValueRecord(record)) arriving.keyCounts[at] = count + 1
      arriving.bytes += key.length + value.length
      return
    }
    const meta = parseMetaKey(key)
    if (meta.kind !== 'session' || meta.partition !== this.partition) throw this.#foreign()
    arriving.sessions.push(decodeSession(meta.peer, verifiedPayload(key, value)))
  }

  #foreign(): DecodeError {
    return new DecodeError(`a snapshot of partition ${this.partition} carries a foreign record`)
  }

  checkInstall({ revision, keyCount, slice }: SnapshotHeader): void {
    const arriving = this.#arriving
    assert(slice !== undefined && arriving !== undefined, 'the end of a snapshot follows its header')
    const { keyCounts, sessions } = arriving
    const arrivedCount = keyCounts.reduce((sum, count) => sum + count, 0)
    if (keyCount !== arrivedCount)
      throw new DecodeError(
        `a snapshot of partition ${this.partition} announced ${keyCount} keys and carried ${arrivedCount}`
      )
    arriving.state = new KvState({ revision, slice: { ...slice, keyCounts }, sessions, bucketOf })
  }

  finishInstall(): void {
    const state = this.#arriving?.state
    assert(state !== undefined, 'finishInstall was called without a checked snapshot')
    const {
      origins,
      slice: {
        range: { first, last }
      }
    } = this
    this.discard()
    this.#arriving = undefined
    this.shouldSkip = undefined
    this.#skippedBuckets.clear()
    this.#state = state
    // Mark the client sessions of the old and the new partition state as changed, so that `store` writes the new ones
    // and deletes those that only the old state had.
    for (const peer of [...origins, ...this.origins]) this.#changedSessions.add(peer)
    this.#parts.writeBuffer.replaceBuckets({ first, last: toBucket(Math.max(last, this.slice.range.last)) })
    this.#onSliceChanged()
  }

  endInstall(): void {
    this.#arriving = undefined
  }
}
