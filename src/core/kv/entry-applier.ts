import { DecodeError, isSameLock, toBucket, toRevision } from '../../base/index.ts'
import type { Bucket, BucketLock, Revision } from '../../base/index.ts'
import {
  countRevisions,
  mayRestoreExpiry,
  SavedKeyCursor,
  STRING_TAG,
  toClusterExpiry,
  withExpiry
} from '../../../protocols/kv/index.ts'
import type {
  Block,
  BucketEffects,
  Change,
  CommandResult,
  Commit,
  Effects,
  LoggedWrite,
  Removal,
  StoreResult,
  Transaction,
  TwoPhaseEntry
} from '../../../protocols/kv/index.ts'
import { AppliedBlock } from './applied-block.ts'
import type { PartitionCounters } from './partition-counters.ts'
import { TransactionEvaluation } from './transaction-evaluation.ts'
import {
  checkBlockPreconditions,
  checkDeadline,
  encodeFirstResult,
  recordExpiryMs,
  recordKeyOf,
  resultForRetry
} from './idempotency.ts'
import { idempotencyRecordKey, isExpiryRecord, parseRecordKey, recordText } from './record-keys.ts'
import { hasExpired, locateKey, EntryWriteSet, patchValue, valueBytesOf } from './entry-write-set.ts'
import type { KeyLocation } from './entry-write-set.ts'
import type { Tombstones } from './tombstones.ts'
import type { KvPatch, KvWrite, SizeReader, StoredValue, ValueReader } from './types.ts'
import type { BucketOf } from './write-bucket.ts'
import { applyCommitRecord } from './pending-commits.ts'

const NO_KEY = new Uint8Array(0)
/**
 * The default for `KeyEffect.revisionOffsets`, which only a batch of several Redis calls sets. Without a batch, a key
 * has a single change, and that change has the program's own revision (offset 0).
 */
const UNBATCHED = Uint8Array.of(0)
/**
 * Maximum total bytes of previous values in the changes that one log entry reports to watchers. An entry of short
 * deletes could otherwise hold a GiB of them.
 */
const PREVIOUS_BYTES_MAX = 16 * 1024 * 1024
/**
 * An idempotency slot is an idempotency key that a client reuses for one write after another. A slot's record may grow
 * only while all idempotency records take less than this share of their byte limit. The master reserves the rest for
 * clients that use little of that space. Reusing a slot without growth is always allowed.
 */
const SLOT_GROWTH_SHARE = 3 / 4

export interface EntryOptions {
  readonly revision: Revision
  /** How far the logged time is ahead of the estimated true time, in ms (`CommandEntry.aheadMs`). */
  readonly aheadMs: number
  readonly listsChanges: boolean
  readonly idempotencyBytesMax: number
  readonly sizeOf: SizeReader
  readonly patchableSizeOf: SizeReader
  readonly tombstones: Tombstones
  readonly bucketOf: BucketOf
}

/**
 * Executes the commands of one log entry, and removes the expired or cleared records that the entry lists. `KvState`
 * has already decided whether each command may take effect at all.
 */
export class EntryApplier {
  /** The partition's newest revision. */
  revision: Revision
  /** The entry's changes for watches. Undefined without the option `listsChanges`. */
  readonly changes: Change[] | undefined
  readonly #counts: PartitionCounters
  readonly #records: EntryWriteSet
  readonly #options: EntryOptions
  #previousBytes = 0

  constructor(counts: PartitionCounters, read: ValueReader, options: EntryOptions) {
    this.revision = options.revision
    this.changes = options.listsChanges ? [] : undefined
    this.#counts = counts
    this.#records = new EntryWriteSet(counts, read, options.patchableSizeOf)
    this.#options = options
  }

  get writes(): readonly KvWrite[] {
    return this.#records.writes
  }

  get patches(): readonly KvPatch[] {
    return this.#records.patches
  }

  get blocks(): readonly AppliedBlock[] {
    return this.#records.blocks
  }

  /**
   * Executes one logged write, and returns its result.
   * @param bucket the bucket of the write, which the partition must own
   */
  run(write: LoggedWrite, bucket: Bucket): Exclude<CommandResult, { readonly kind: 'expired' }> {
    switch (write.op) {
      case 'set':
        return this.#set(locateKey(this.#counts, bucket, 0, write.key), write.value)
      case 'delete':
        return this.#delete(locateKey(this.#counts, bucket, 0, write.key))
      case 'transaction':
        return this.#runOnce(write.transaction, bucket)
      case 'block':
        return this.#runBlockOnce(write.block, bucket)
      case 'effects':
        return this.#applyEffects(write.effects)
      case 'result':
        return write.result
      case 'program':
      case 'coordinate':
      case 'two_phase':
        throw new DecodeError(`a ${write.op} in a log`)
      case 'clear':
        return this.#clear(write)
      case 'time':
        return { kind: 'time-logged' }
    }
  }

  /**
   * Applies a step of two-phase commit (`../transactions/DESIGN.md`).
   * @param isTimed whether the entry has a timestamp
   */
  applyTwoPhase(step: TwoPhaseEntry, isTimed: boolean): void {
    const counts = this.#counts
    const { lock, timeMs } = counts
    switch (step.kind) {
      case 'prepare': {
        const { lockId: id, batch, buckets, revisionCount } = step
        const aheadMs = isTimed ? this.#options.aheadMs : undefined
        counts.lock ??= { id, batch, buckets, revisionLimit: this.revision + revisionCount, timeMs, aheadMs }
        return
      }
      case 'commit':
        if (lock !== undefined && isSameLock(lock.id, step.commit.lockId)) this.#commit(step.commit, lock)
        return
      case 'abort':
        if (isSameLock(lock?.id, step.lockId)) counts.lock = undefined
        return
      case 'decide':
        counts.pendingCommits = applyCommitRecord(counts.pendingCommits, step, this.#records.writes)
    }
  }

  #commit({ effects, idempotency, revision }: Commit, lock: BucketLock): void {
    this.#counts.hasCoordinatedWrites ||= effects.length > 0
    // A recovery that keeps the lock raises the revision above those of the batch.
    const before = this.revision
    this.revision = toRevision(Math.min(before, lock.revisionLimit))
    for (const each of effects) this.#applyEffects(each, lock.timeMs)
    this.#storeIdempotency(idempotency)
    this.revision = toRevision(Math.max(before, this.revision, revision))
    this.#counts.lock = undefined
  }

  #storeIdempotency(idempotency: Commit['idempotency']): void {
    for (const { bucket, record, value, expiresAtMs } of idempotency) {
      const text = recordText(bucket, record)
      const after = { value, revision: toRevision(0), expiresAtMs: Math.max(expiresAtMs, this.#counts.timeMs) }
      this.#records.replaceIdempotency(bucket, record, text, this.#records.read(bucket, record, text), after)
    }
  }

  /**
   * Applies a plain set. This and `#delete` do what `#transact` would do with one operation and no check, without the
   * lists and the Map that several operations need.
   */
  #set(place: KeyLocation, value: Uint8Array): CommandResult & { readonly kind: 'set' } {
    const after = { value, revision: this.#nextRevision() }
    if (!this.#tryOverwrite(place, after))
      this.#change(place, this.#records.read(place.bucket, place.record, place.text), after)
    return { kind: 'set', revision: after.revision }
  }

  /** Tries to overwrite a key without reading its record, unless watchers need the previous value. */
  #tryOverwrite(place: KeyLocation, after: StoredValue): boolean {
    return this.changes === undefined && this.#records.overwrite(place, after, this.#options.sizeOf)
  }

  #delete(place: KeyLocation): CommandResult & { readonly kind: 'delete' } {
    const stored = this.#records.read(place.bucket, place.record, place.text)
    if (stored === undefined) return { kind: 'delete', deleted: false, revision: this.revision }
    const revision = this.#nextRevision()
    this.#change(place, stored, undefined)
    return { kind: 'delete', deleted: !hasExpired(stored, this.#counts.timeMs), revision }
  }

  /**
   * Applies the logged writes of a program. The master computed them against exactly this state. They already include
   * the freeing of the B+trees of collections that were replaced.
   * @param timeMs the logged time that the program saw. For a commit, it may have advanced since
   */
  #applyEffects(effects: Effects, timeMs = this.#counts.timeMs): StoreResult {
    const { bucket, database, keys, otherBuckets, result, slot } = effects
    const { revision } = result
    if (revision < this.revision + countRevisions(keys))
      throw new DecodeError("a program's effects were made for an earlier state: the replica state is damaged")
    this.revision = revision
    const { deletions, expiries } = this.#options.tombstones
    const changes: Change[] | undefined = this.changes && []
    for (const { key, patch, typeTag, expiresAtMs, keepsRevision, isSilent, revisionOffsets = UNBATCHED } of keys) {
      const keyRevision = toRevision(revision - revisionOffsets[revisionOffsets.length - 1]!)
      const keyBucket = otherBuckets.length === 0 ? bucket : this.#options.bucketOf(key)
      const place = locateKey(this.#counts, keyBucket, database, key)
      const isWhole = patch !== undefined && patch.keptStart + patch.keptEnd === 0
      const isPlainSet = isWhole && typeTag === STRING_TAG && expiresAtMs === undefined && !keepsRevision
      if (isPlainSet && this.#tryOverwrite(place, { value: patch.bytes, revision: keyRevision })) continue
      const stored = this.#records.read(keyBucket, place.record, place.text)
      const kept = keepsRevision ? stored?.revision : undefined
      // No new entry of the expiry index may lie before the logged time, because its readers have passed that point.
      const isNewExpiry = expiresAtMs !== undefined && expiresAtMs !== stored?.expiresAtMs
      const raisedMs = isNewExpiry ? Math.max(expiresAtMs, this.#counts.timeMs) : expiresAtMs
      const after = patch && patchValue(stored, patch, kept ?? keyRevision, raisedMs, typeTag)
      if (after === undefined) deletions.add(database, key, keyRevision)
      else if (keepsRevision && !isSilent && mayRestoreExpiry(stored?.expiresAtMs, expiresAtMs))
        expiries.add(database, key, keyRevision)
      if (changes !== undefined && !keepsRevision)
        for (const [at, offset] of revisionOffsets.entries())
          this.#list(changes, place, at === 0 ? stored : after, after, toRevision(revision - offset), timeMs)
      this.#records.replace(place, stored, after)
    }
    for (const change of changes?.sort((a, b) => a.revision - b.revision) ?? []) this.changes?.push(change)
    this.#patchTrees(database, effects)
    for (const part of otherBuckets) this.#patchTrees(database, part)
    if (slot !== undefined) this.#fillSlot(bucket, idempotencyRecordKey(0, slot.name, true), slot.value)
    if (effects.idempotency !== undefined) this.#storeIdempotency(effects.idempotency)
    return result
  }

  #patchTrees(database: number, { bucket, trees, treeBytes, garbageCount }: BucketEffects): void {
    for (const { id, patch } of trees) this.#records.patchTree(bucket, database, id, patch, this.revision)
    this.#counts.countTrees({ bucket, database, treeBytes, garbageCount })
  }

  /**
   * Runs a transaction, unless its idempotency key has a result already. The result is stored atomically with the
   * transaction's changes.
   */
  #runOnce(transaction: Transaction, bucket: Bucket): StoreResult {
    const record = recordKeyOf(transaction)
    if (record === undefined) return this.#transact(transaction, bucket)
    const { timeMs, idempotencyBytes } = this.#counts
    const { idempotencyBytesMax } = this.#options
    const text = recordText(bucket, record)
    const stored = this.#records.read(bucket, record, text)
    const repeated =
      stored === undefined || hasExpired(stored, timeMs) ? undefined : resultForRetry(transaction, stored.value)
    if (repeated !== undefined) return repeated
    const untimely = checkDeadline(transaction, timeMs, this.#options.aheadMs)
    if (untimely !== undefined) return untimely
    const isSlot = transaction.idempotencySequence !== undefined
    const reused = isSlot ? stored : undefined
    if (reused === undefined && idempotencyBytes >= idempotencyBytesMax)
      return { kind: 'rejected', reason: 'idempotency_full' }
    const result = this.#transact(transaction, bucket)
    // Do not store a rejection for keys in different buckets (`keys_apart`) under the idempotency key. A retry can then
    // succeed at the transaction coordinator.
    if (result.kind === 'rejected') return result
    const mayGrow = reused === undefined || idempotencyBytes < SLOT_GROWTH_SHARE * idempotencyBytesMax
    const first = {
      value: encodeFirstResult(transaction, result, mayGrow ? Infinity : valueBytesOf(reused)),
      revision: toRevision(0),
      expiresAtMs: recordExpiryMs(timeMs, isSlot, reused?.expiresAtMs)
    }
    this.#records.replaceIdempotency(bucket, record, text, stored, first)
    return result
  }

  #runBlockOnce(block: Block, bucket: Bucket): StoreResult {
    const record = recordKeyOf(block)
    if (record === undefined) return this.#writeBlock(block, bucket)
    const slot = this.#records.read(bucket, record, recordText(bucket, record))
    const blocker = checkBlockPreconditions(block, slot, this.#counts, this.#options.idempotencyBytesMax)
    if (blocker !== undefined) return blocker
    const result = this.#writeBlock(block, bucket)
    this.#fillSlot(bucket, record, encodeFirstResult(block, result, Infinity))
    return result
  }

  #fillSlot(bucket: Bucket, record: Uint8Array, value: Uint8Array): void {
    const text = recordText(bucket, record)
    const slot = this.#records.read(bucket, record, text)
    this.#records.replaceIdempotency(bucket, record, text, slot, {
      value,
      revision: toRevision(0),
      expiresAtMs: recordExpiryMs(this.#counts.timeMs, true, slot?.expiresAtMs)
    })
  }

  #writeBlock({ keys, mode }: Block, bucket: Bucket): StoreResult {
    const counts = this.#counts
    const { timeMs, slewEndMs } = counts
    const wasEmpty = counts.keyCountIn(bucket) === 0
    const revision = (this.revision + 1) as Revision // `#nextRevision` checks it before it is used
    const { aheadMs } = this.#options
    const block = new AppliedBlock(keys, { bucket, revision, timeMs, aheadMs, slewEndMs, wasEmpty })
    let [written, kept, expired, deleted] = [0, 0, 0, 0]
    for (const at = new SavedKeyCursor(keys); at.next();) {
      const place = locateKey(counts, bucket, at.database, at.key)
      const stored = wasEmpty ? undefined : this.#records.read(bucket, place.record, place.text)
      const exists = stored !== undefined && !hasExpired(stored, timeMs)
      const after = block.valueOf(at)
      if (at.isDeleted) deleted += Number(exists)
      else if (after === undefined) expired++
      else if (exists && mode === 'keep') kept++
      else written++
      if (exists ? mode === 'keep' : after === undefined) continue
      if (this.revision !== revision) this.#nextRevision()
      if (after === undefined) this.#addTombstone(place, stored)
      if (this.changes !== undefined) this.#list(this.changes, place, stored, after)
      this.#records.dropTrees(place, stored)
      this.#records.replaceInBlock(block, at, place, stored, after)
    }
    if (block.keyCount > 0) this.#records.blocks.push(block)
    return { kind: 'block', revision: this.revision, written, kept, expired, deleted }
  }

  #transact(transaction: Transaction, bucket: Bucket): StoreResult {
    const counts = this.#counts
    const { result, keys } = new TransactionEvaluation(transaction, {
      counts,
      bucket,
      bucketOf: this.#options.bucketOf,
      read: this.#records.read,
      revision: this.revision,
      timeMs: counts.timeMs,
      aheadMs: this.#options.aheadMs,
      slewEndMs: counts.slewEndMs
    })
    if (result.kind !== 'committed') return result
    if (result.revision !== this.revision) this.#nextRevision()
    for (const { place, stored, now, written, isChanged } of keys) {
      if (isChanged) this.#change(place, stored, now)
      else if (written === 'expiry' && now?.expiresAtMs !== stored?.expiresAtMs)
        this.#records.replace(place, stored, now)
    }
    return result
  }

  /** Writes or deletes a key at the current revision. Watchers first get the expiry of an old value. */
  #change(place: KeyLocation, stored: StoredValue | undefined, after: StoredValue | undefined): void {
    if (after === undefined) this.#addTombstone(place, stored)
    if (this.changes !== undefined) this.#list(this.changes, place, stored, after)
    this.#records.dropTrees(place, stored)
    this.#records.replace(place, stored, after)
  }

  /**
   * Records a key's deletion (a tombstone), so that `WATCH` can detect it. The tombstone gets the deleted record's
   * revision, not a new one. Otherwise, removing a key that had already expired before a `WATCH` would abort the
   * watching transaction. If the record is lost and so has revision 0, the tombstone gets the partition's newest
   * revision.
   */
  #addTombstone({ database, key }: KeyLocation, stored: StoredValue | undefined): void {
    const revision = stored === undefined || stored.revision === 0 ? this.revision : stored.revision
    this.#options.tombstones.deletions.add(database, key, revision)
  }

  #list(
    changes: Change[],
    { bucket, database, key }: KeyLocation,
    stored: StoredValue | undefined,
    after: StoredValue | undefined,
    revision = this.revision,
    timeMs = this.#counts.timeMs
  ): void {
    const fits = this.#previousBytes + valueBytesOf(stored) <= PREVIOUS_BYTES_MAX
    if (fits) this.#previousBytes += valueBytesOf(stored)
    let previous: Change['previous'] = fits ? previousOf(stored) : 'omitted'
    if (stored !== undefined && hasExpired(stored, timeMs)) {
      changes.push({ kind: 'expired', bucket, lastBucket: bucket, database, key, revision, previous })
      previous = undefined
    }
    if (after !== undefined)
      changes.push(
        withExpiry(
          after.typeTag === undefined
            ? { kind: 'set', bucket, lastBucket: bucket, database, key, revision, previous, value: after.value }
            : { kind: 'set', bucket, lastBucket: bucket, database, key, revision, previous, typeTag: after.typeTag },
          toClusterExpiry(after.expiresAtMs, this.#counts.slewEndMs)
        )
      )
    else if (previous !== undefined)
      changes.push({ kind: 'delete', bucket, lastBucket: bucket, database, key, revision, previous })
  }

  #clear({ database: which, buckets }: LoggedWrite & { op: 'clear' }): StoreResult {
    const { first } = buckets
    const last = toBucket(Math.min(buckets.last, this.#counts.last))
    const cleared = this.#counts.clear(which, { first, last })
    for (const database of cleared.keys()) this.#options.tombstones.deletions.add(database, undefined, this.revision)
    const revision = cleared.size === 0 ? this.revision : this.#nextRevision()
    const listClear = (database: number, bucket: Bucket, lastBucket: Bucket): void => {
      this.changes?.push({ kind: 'cleared', bucket, lastBucket, database, key: NO_KEY, revision, previous: undefined })
    }
    for (const { bucket, database } of this.changes === undefined ? [] : this.#counts.entries.databases) {
      if (database !== 0 && cleared.has(database)) listClear(database, bucket, bucket)
    }
    if (cleared.has(0)) listClear(0, first, last)
    return { kind: 'cleared', revision, keyCount: [...cleared.values()].reduce((sum, count) => sum + count, 0), last }
  }

  /**
   * Removes a record if it has expired, or if its database has been cleared since it was written (an old generation).
   * Each replica rechecks this, because the key may have been rewritten since the master found it. Each expiry is a
   * change with its own revision.
   */
  remove({ bucket, record }: Removal): void {
    const text = recordText(bucket, record)
    const stored = isExpiryRecord(record) ? undefined : this.#records.read(bucket, record, text)
    if (stored === undefined) return
    const parsed = parseRecordKey(record)
    const isEnded = hasExpired(stored, this.#counts.timeMs)
    if (parsed.kind !== 'value') {
      if (isEnded) this.#records.replaceIdempotency(bucket, record, text, stored, undefined)
      return
    }
    const { database, generation, key } = parsed
    const place = { bucket, database, generation, key, record, text }
    if (generation !== this.#counts.generation(bucket, database)) {
      this.#records.dropTrees(place, stored)
      this.#records.replace(place, stored, undefined)
    } else if (isEnded) {
      this.#nextRevision()
      this.#change(place, stored, undefined)
    }
  }

  #nextRevision(): Revision {
    if (this.revision === Number.MAX_SAFE_INTEGER)
      throw new DecodeError('the revision counter has reached 2^53: the replica state is damaged')
    this.revision = toRevision(this.revision + 1)
    return this.revision
  }
}

/**
 * A key's previous value for watchers, or `omitted` if it is a collection or unreadable. A damaged value must not keep
 * its key from being replaced or deleted just because someone watches it.
 */
function previousOf(stored: StoredValue | undefined): Change['previous'] {
  try {
    return stored?.typeTag === undefined ? stored?.value : 'omitted'
  } catch {
    return 'omitted'
  }
}
