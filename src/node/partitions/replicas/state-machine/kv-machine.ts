import {
  emptySlice,
  hasBucket,
  PAGE_COUNT_MIN,
  toLogIndex,
  toRevision,
  VALUE_PAGE_BYTES
} from '../../../../base/index.ts'
import type {
  Bucket,
  Epoch,
  LogIndex,
  PartitionId,
  PeerId,
  Revision,
  Slice,
  TextSlicer
} from '../../../../base/index.ts'
import {
  ChangeTracker,
  decodeSession,
  encodeSession,
  hasExpired,
  isBackupLock,
  isPaged,
  KvState,
  locateKey,
  markOf,
  PageOverlay,
  PatchedString,
  RECORD_OVERHEAD_BYTES,
  recordKeyOf,
  recordText,
  resultForRetry,
  UnloadedValue,
  valueBytesOf
} from '../../../../core/kv/index.ts'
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
} from '../../../../core/kv/index.ts'
import {
  decodeReplicaState,
  encodeReplicaState,
  replicaStateKey,
  sessionKey,
  verifiedPayload,
  withChecksum
} from '../../../../core/disk-format/index.ts'
import { bucketOf } from '../../../../core/placement/index.ts'
import {
  decodeCommandEntry,
  decodeSliceCommand,
  definitionOf,
  SavedKeyCursor,
  TRANSACTION_SIZE_BYTES_MAX
} from '../../../../../protocols/kv/index.ts'
import type {
  Block,
  CommandEntry,
  CommandResult,
  Comparing,
  LoggedWrite,
  Transaction
} from '../../../../../protocols/kv/index.ts'
import type { LogEntry } from '../../../../../protocols/replication/index.ts'
import type { BucketDoubleBuffer } from '../../persistence/bucket-double-buffer.ts'
import type { DatabaseBloomFilters } from '../../persistence/database-filters.ts'
import type { GroupCommit } from '../../persistence/group-commit.ts'
import type { ChangeListener } from './change-listener.ts'
import type { AppliedPosition, KvMachineCore } from './machine.ts'
import { applyRecoverable } from './recoverable-part.ts'
import type { RecoveringMachine } from './recoverable-part.ts'
import { KvSnapshotInstaller } from './kv-snapshot-installer.ts'
import { SliceChanger } from './slice-changer.ts'
import type { SliceParts } from './slice-changer.ts'
import { peekStored, readOrPeekStored, readStored } from './stored-values.ts'
import { decodeEntry } from './undecodable-entry.ts'
import { DIRTY_OVERHEAD_BYTES, encodeBlock, WriteBack } from './write-back.ts'
import { isReadError } from '../../../../ports/index.ts'
import type { DiskOperation, DiskReader } from '../../../../ports/index.ts'

/** What has to be readable for an operation, by its use of the value that it finds. */
const NEEDED = { ignored: 'head', rewritten: 'expiry', read: 'bytes', returned: 'bytes' } as const

export interface ResultListener {
  /** Called with the result of every applied command, whichever node the command came from. */
  applied(partition: PartitionId, result: AppliedCommand): void
  /**
   * Called right after applying the log entry at `position`, which requests that the replicas compare hashes of their
   * data. No later entry has been applied yet.
   */
  compare(partition: PartitionId, position: AppliedPosition, comparing: Comparing): void
  /** The listener that is told of changed keys, for watches. */
  changes(): ChangeListener | undefined
}

/** The parts of the node that a partition's key-value state machine works with. */
export interface KvMachineParts extends SliceParts {
  readonly commit: GroupCommit
  readonly doubleBuffer: BucketDoubleBuffer
  readonly disk: DiskReader
  readonly filters: DatabaseBloomFilters
  readonly results: ResultListener
  /** One replica's share of the memory for tracking changes. */
  readonly trackedBytesMax: () => number
  /** See `RecordRepairs.isDamaged`. */
  readonly isDamaged: (text: string) => boolean
}

/**
 * The state machine of a partition with keys. Values are read from the write buffer, which holds applied values that
 * are not on the disk yet, and then from the disk.
 */
export class KvMachine implements KvMachineCore {
  readonly partition: PartitionId
  readonly sliceChanger: SliceChanger
  readonly installer: KvSnapshotInstaller
  readonly tracker = new ChangeTracker()
  readonly #parts: KvMachineParts
  /** The peers whose sessions have changed since the last `store`. */
  readonly changedSessions = new Set<PeerId>()
  /** The peers whose sessions were removed since the last `store`. Their records may still be on the disk. */
  readonly #forgottenSessions = new Set<PeerId>()
  readonly #read = (bucket: Bucket, key: Uint8Array, text: string): StoredValue | undefined => {
    if (this.#parts.writeBuffer.lacks(bucket, key, text)) return undefined
    const known = this.#parts.writeBuffer.get(bucket, key, text)
    if (known !== undefined) return this.#preferPaged(bucket, key, text, known.value)
    const stored = this.#parts.filters.lacks(bucket, text) ? undefined : this.#load(bucket, key, text, peekStored)
    return isPaged(stored) ? this.#throughCache(bucket, key, text, stored) : stored
  }

  readonly #readIfIntact = (bucket: Bucket, key: Uint8Array, text: string): StoredValue | undefined => {
    try {
      return this.#read(bucket, key, text)
    } catch (error) {
      if (isReadError(error)) return undefined
      throw error
    }
  }

  /** For each bucket, the earliest expiry time among the keys written since `ExpiryReaper` last cleared this `Map`. */
  readonly newExpiries = new Map<Bucket, number>()

  /**
   * Set while a recovery from quorum loss waits for this replica to apply its log. Decides whether a write that needs
   * an unreadable record is skipped. Replicas cannot diverge as a result, because all others get a snapshot of this
   * one.
   */
  shouldSkip: RecoveringMachine['shouldSkip']
  /**
   * The buckets in which a quorum-loss recovery has skipped an entire logged write. The set is stored with the state.
   */
  skippedBuckets: Set<Bucket>
  /**
   * The partition's whole key-value state. Only this class, `sliceChanger` and `installer` change it. A recovery may
   * hand it to another partition, after which this partition's replica must be shut down.
   */
  state: KvState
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
  #sliceVersion = 0
  /** Grows whenever `state` changes or is replaced. */
  version = 0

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
    this.sliceChanger = new SliceChanger(this, parts)
    this.installer = new KvSnapshotInstaller(this, parts.writeBuffer)
    this.state = new KvState({ ...boot, bucketOf })
    this.skippedBuckets = new Set(boot.skippedBuckets)
    parts.writeBuffer.forget() // the write buffer may still hold values that an earlier replica on this node had for the same keys
  }

  get revision(): Revision {
    return this.state.revision
  }

  get keyCount(): number {
    return this.state.keyCount
  }

  /** Approximate bytes of the partition's values on the disk, plus the part of a snapshot that has arrived. */
  get storedBytes(): number {
    const { sizeBytes, keyCount, expiryBytes, idempotencyBytes } = this.counts
    return sizeBytes + keyCount * RECORD_OVERHEAD_BYTES + expiryBytes + idempotencyBytes + this.installer.arrivedBytes
  }

  /**
   * The partition's counters: its replicated clock, and for each database its key counts and how often it was cleared.
   * Callers must not modify them.
   */
  get counts(): PartitionCounters {
    return this.state.counts
  }

  /** The peers for which this partition has a deduplication session, in memory or on disk. */
  get origins(): PeerId[] {
    return [...new Set([...[...this.state.sessions()].map(({ peer }) => peer), ...this.#forgottenSessions])]
  }

  get slice(): Slice {
    return this.state.slice
  }

  /** If the partition is sealed, the epoch of the cluster map with which the merge began. Otherwise undefined. */
  get sealed(): Epoch | undefined {
    return this.state.sealed
  }

  /** Whether any node has recently had a watch on these buckets. */
  get isWatched(): boolean {
    return this.#parts.results.changes()?.wantsChanges(this.counts) === true
  }

  get sliceVersion(): number {
    return this.#sliceVersion
  }

  /** Whether keys of this bucket are read and written here. */
  owns(bucket: Bucket): boolean {
    return this.state.owns(bucket)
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
    if (known !== undefined) {
      const found = this.#unlessExpired(known.value)
      return found instanceof PageOverlay ? found.load() : found
    }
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
   * Reads a record, and caches the result for later reads, even if the record does not exist. A large value is cached
   * once its bytes are read.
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
    if (stored instanceof UnloadedValue) return this.#throughCache(bucket, record, text, stored)
    this.#parts.writeBuffer.cacheRead(record, stored, text, true)
    return stored
  }

  /**
   * Reads and caches a record, but leaves the bytes of a large value on the disk (`peekStored`).
   * @throws {DiskError | DecodeError}
   */
  peekRecord(bucket: Bucket, record: Uint8Array, text?: string): StoredValue | undefined {
    return this.#readRecord(bucket, record, text, peekStored)
  }

  /** Makes a value on the disk use the cache, and fill it when all its bytes are read. */
  #throughCache(bucket: Bucket, record: Uint8Array, text: string, stored: UnloadedValue): UnloadedValue {
    const { writeBuffer } = this.#parts
    const load = (): StoredValue | undefined => {
      const known = writeBuffer.get(bucket, record, text)
      if (known !== undefined && !(known.value instanceof PageOverlay)) return known.value
      const loaded = writeBuffer.cached(text) ?? readStored(this.#parts, bucket, record)
      writeBuffer.cacheRead(record, loaded, text, true)
      return loaded
    }
    const slice: TextSlicer = (start, end) => {
      const cached = writeBuffer.cached(text)
      return (cached === undefined ? stored.slice! : PatchedString.slicerOf(cached))(start, end)
    }
    return new UnloadedValue(stored, stored.sizeBytes, load, stored.slice && slice)
  }

  /** Returns a cached string as one on the disk if that has it in pages, so that a patch stores only its own pages. */
  #preferPaged(
    bucket: Bucket,
    record: Uint8Array,
    text: string,
    known: StoredValue | undefined
  ): StoredValue | undefined {
    const { disk, writeBuffer } = this.#parts
    if (
      valueBytesOf(known) < PAGE_COUNT_MIN * VALUE_PAGE_BYTES ||
      disk.getPart === undefined ||
      known !== writeBuffer.cached(text)
    )
      return known
    try {
      const stored = peekStored(this.#parts, bucket, record)
      return isPaged(stored) ? this.#throughCache(bucket, record, text, stored) : known
    } catch (error) {
      if (isReadError(error)) return known
      throw error
    }
  }

  /** Whether a record is known to be damaged. It can be repaired only while it stays the same, so it must not be patched. */
  isDamaged(text: string): boolean {
    return this.#parts.isDamaged(text)
  }

  /** The newest write to this record that is not on the disk yet, if any. See `WriteBuffer.unflushedWrite`. */
  unflushedWrite(text: string): ReturnType<WriteBuffer['unflushedWrite']> {
    return this.#parts.writeBuffer.unflushedWrite(text)
  }

  /** Computes a transaction's result without applying it. See `KvState.evaluate`. @throws {DiskError | DecodeError} */
  evaluate(transaction: Transaction, bucket: Bucket, timeMs?: number): TransactionEvaluation {
    let readBytes = 0
    // Load large values only up to the 8 MiB that a transaction may return. A transaction may name 256 large values,
    // but beyond that limit only their sizes are needed.
    return this.state.evaluate(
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
    const need = (key: Uint8Array, what: 'head' | 'revision' | 'expiry' | 'bytes'): void => {
      const keyBucket = bucketOf(key, database)
      if (!this.counts.holds(keyBucket)) return // the transaction is going to be rejected as `keys_apart`
      const { record, text } = locateKey(this.counts, keyBucket, database, key)
      const stored = this.#readRecord(keyBucket, record, text, what === 'bytes' ? readOrPeekStored : peekStored)
      if (!(stored instanceof UnloadedValue) || hasExpired(stored, this.counts.timeMs) || replaced?.has(text) === true)
        return
      if (what === 'head') (replaced ??= new Set()).add(text)
      else if (what === 'expiry' ? !isPaged(stored) || this.isDamaged(text) : what === 'bytes' || stored.revision === 0)
        void stored.value
    }
    for (const { key, kind } of checks) need(key, kind === 'value' ? 'bytes' : 'revision')
    for (const { key, op } of operations) need(key, NEEDED[definitionOf(op).foundBytes])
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

  apply(entry: LogEntry): boolean {
    switch (entry.kind) {
      case 'commands': {
        const commands = decodeEntry(entry, decodeCommandEntry)
        if (this.shouldSkip === undefined && this.skippedBuckets.size === 0) this.#applyCommands(commands)
        else applyRecoverable(commands, this, this.skippedBuckets, (part) => this.#applyCommands(part))
        if (commands.compare !== undefined) this.#parts.results.compare(this.partition, entry, commands.compare)
        return true
      }
      case 'slice':
        return this.sliceChanger.apply(decodeEntry(entry, decodeSliceCommand), entry)
      default:
        return true
    }
  }

  /** Applies clients' commands. This is the only place that sees every change of a key. */
  #applyCommands(commands: CommandEntry): void {
    this.version++
    const { revision: after, counts } = this.state
    const { lock } = counts
    const listener = this.#parts.results.changes()
    const { writeBuffer } = this.#parts
    const dirtyBytesBefore = writeBuffer.dirtyBytes
    const applied = this.state.apply(
      commands,
      this.#read,
      this.isWatched,
      writeBuffer.sizeOf,
      writeBuffer.patchableSizeOf
    )
    const isBackupEnd = commands.twoPhase?.kind === 'commit' && isBackupLock(lock) && counts.lock === undefined
    if (isBackupEnd) this.tracker.mark(markOf(lock), this.#parts.trackedBytesMax())
    // A slew changes what a backup saves of keys that nobody writes (`src/core/kv/TIME.md`).
    if (counts.slewEndMs > 0) this.tracker.reset()
    if (this.tracker.isActive)
      this.tracker.record(applied, this.#readIfIntact, (text) => writeBuffer.unflushedWrite(text)?.copyText())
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
    // The revisions that a restore skips are a gap in the history, which resets the watches.
    if (changes !== undefined && upTo > after && !isBackupEnd)
      listener?.changed(this.partition, { range: { first: counts.first, last: counts.last }, after, upTo, changes })
    for (const peer of applied.changedSessions) this.changedSessions.add(peer)
    if (commands.forgetMs !== undefined)
      for (const peer of applied.changedSessions)
        if (this.state.session(peer) === undefined) this.#forgottenSessions.add(peer)
    for (const result of applied.results) this.#parts.results.applied(this.partition, result)
  }

  #noteExpiry(bucket: Bucket, expiresAtMs: number): void {
    if (expiresAtMs < (this.newExpiries.get(bucket) ?? Infinity)) this.newExpiries.set(bucket, expiresAtMs)
  }

  /** To be called after the partition's buckets have changed, or after it was sealed or unsealed. */
  onSliceChanged(): void {
    this.#isReslicedUnstored = true
    this.version++
    this.#sliceVersion++
    this.tracker.reset()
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
    this.#parts.results.changes()?.storing(this.partition)
    this.#frozen = new WriteBack(this.#parts, this.#takeWrites(), this.#takeMetadata(applied))
    return this.#frozen
  }

  store(applied: AppliedPosition): void {
    const { commit } = this.#parts
    this.#parts.results.changes()?.storing(this.partition)
    this.#storeWrites()
    this.#isReslicedUnstored = false
    this.sliceChanger.store()
    for (const operation of this.#takeMetadata(applied)) commit.add(operation)
  }

  /**
   * Returns the disk writes for the partition's metadata: the write deduplication sessions that have changed, and the
   * record with the key counts and the applied log position.
   */
  #takeMetadata(applied: AppliedPosition): DiskOperation[] {
    const sessions = [...this.changedSessions].map((peer): DiskOperation => {
      const key = sessionKey(this.partition, peer)
      const session = this.state.session(peer)
      if (session === undefined) return { kind: 'delete', key }
      return { kind: 'put', key, value: withChecksum(key, encodeSession(session)) }
    })
    this.changedSessions.clear()
    this.#forgottenSessions.clear()
    const value = encodeReplicaState(this.partition, {
      appliedIndex: applied.index,
      appliedTerm: applied.term,
      log: applied.log,
      revision: this.state.revision,
      keyCount: this.state.keyCount,
      slice: this.state.slice,
      skippedBuckets: [...this.skippedBuckets]
    })
    return [...sessions, { kind: 'put', key: replicaStateKey(this.partition), value }]
  }

  /**
   * Makes the next `store` write all deduplication sessions to disk again, because the record of one of them is
   * damaged.
   */
  storeSessionsAgain(): void {
    for (const peer of this.origins) this.changedSessions.add(peer)
  }

  #storeWrites(): void {
    const { commit, writeBuffer, doubleBuffer } = this.#parts
    for (const block of this.#unstoredBlocks) {
      const isBack = doubleBuffer.now[block.bucket] === true // a snapshot may switch the side before the flush
      commit.addDeferred(block.sizeBytes, () => encodeBlock(block, isBack))
    }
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
    this.#parts.results.changes()?.storing(this.partition)
    this.#parts.writeBuffer.drop(this.#takeWrites().concat(this.#frozen?.uncommitted ?? []), this.#unstoredBlocks)
    this.#frozen = undefined
    this.#unstoredBlocks = []
    this.sliceChanger.discard()
    this.changedSessions.clear()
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
    this.state = new KvState({ revision, slice, sessions, bucketOf })
    this.skippedBuckets = new Set(skippedBuckets)
    writeBuffer.forget()
    this.onSliceChanged()
    return appliedIndex
  }
}
