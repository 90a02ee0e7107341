import type { Bucket, Revision } from '../../base/index.ts'
import { garbageId, HAS_TREE_RECORDS, storedValue, STRING_TAG, treeRecordBytes } from '../../../protocols/kv/index.ts'
import type { Patch, SavedKeyCursor } from '../../../protocols/kv/index.ts'
import { findInBlocks } from './applied-block.ts'
import type { AppliedBlock } from './applied-block.ts'
import { PageOverlay } from './page-overlay.ts'
import type { PartitionCounters } from './partition-counters.ts'
import { PatchedString } from './patched-string.ts'
import { applyPatch, patchedSize } from './patches.ts'
import {
  expiryIndexKeyBytes,
  expiryRecordKey,
  isValueRecord,
  expiryIndexValue,
  recordText,
  treeRecordKey,
  treeRecordText,
  valueRecordKey
} from './record-keys.ts'
import type { KvPatch, KvWrite, SizeReader, StoredValue, ValueReader } from './types.ts'
import { UnloadedValue } from './unloaded-value.ts'

/** Where a client's key is stored. */
export interface KeyLocation {
  readonly bucket: Bucket
  readonly database: number
  readonly generation: number
  readonly key: Uint8Array
  /**
   * The record's storage key within the bucket. The field `text` holds the same key as a string, for use in Maps
   * (`recordText`).
   */
  readonly record: Uint8Array
  readonly text: string
}

/** Bytes that a record takes beyond its key and value: bucket, revision, checksum, and the database's overhead. */
export const RECORD_OVERHEAD_BYTES = 32

/** Returns where a client's key is stored. The record key includes the database's current generation. */
export function locateKey(
  counts: Pick<PartitionCounters, 'generation'>,
  bucket: Bucket,
  database: number,
  key: Uint8Array
): KeyLocation {
  const generation = counts.generation(bucket, database)
  const record = valueRecordKey(database, generation, key)
  return { bucket, database, generation, key, record, text: recordText(bucket, record) }
}

/** The size of a record's value in bytes, or 0 if there is no record. Does not load or copy the value. */
export const valueBytesOf = (stored: StoredValue | undefined): number =>
  stored instanceof UnloadedValue || stored instanceof PatchedString ? stored.sizeBytes : (stored?.value.length ?? 0)

/** A key's record after a patch. @throws {DecodeError} if the patch does not fit, and what reading `before` throws */
export function patchValue(
  before: StoredValue | undefined,
  patch: Patch,
  revision: Revision,
  expiresAtMs: number | undefined,
  typeTag = STRING_TAG
): StoredValue {
  const isString = before !== undefined && typeTag === STRING_TAG
  const patched = isString
    ? (PageOverlay.of(before, patch, revision, expiresAtMs) ??
      PatchedString.of(before, valueBytesOf(before), patch, revision, expiresAtMs))
    : undefined
  return patched ?? storedValue(applyPatch(before, patch), revision, expiresAtMs, typeTag)
}

/** Whether a key has expired at this time, although its record may still be there. */
export const hasExpired = ({ expiresAtMs }: Pick<StoredValue, 'expiresAtMs'>, timeMs: number): boolean =>
  expiresAtMs !== undefined && expiresAtMs <= timeMs

/**
 * The records of a partition while one log entry is applied. Reads see the entry's earlier writes. Every write goes
 * through this class, which keeps the counts and the expiry index consistent.
 */
export class EntryWriteSet {
  readonly writes: KvWrite[] = []
  /** The blocks that the entry has applied. A record in `writes` overrides the same record in these. */
  readonly blocks: AppliedBlock[] = []
  /**
   * The log entry's partial updates (patches) of the B+tree records that store collections. They take effect before
   * `writes`. They are only collected here, so an entry that fails halfway changes no record.
   */
  readonly patches: KvPatch[] = []
  /** The size of each patched record, in bytes, after the partial updates in `patches` have been applied. */
  #patchedSizes: Map<string, number> | undefined
  readonly #patchableSizeOf: SizeReader
  readonly #counts: PartitionCounters
  readonly #read: ValueReader
  /** For each record, its newest value in `writes`. This index is filled lazily, when a record is read. */
  readonly #written = new Map<string, StoredValue | undefined>()
  #enteredCount = 0
  /** Whether `writes` has a client's key. If not, a block need not look up its keys there. */
  #hasWrittenKey = false

  /**
   * @param read reads a record as it was before this log entry
   * @param patchableSizeOf the size that a record had before this log entry, if the record can be patched in place
   * (`WriteBuffer.patchableSizeOf`)
   */
  constructor(counts: PartitionCounters, read: ValueReader, patchableSizeOf: SizeReader) {
    this.#patchableSizeOf = patchableSizeOf
    this.#counts = counts
    this.#read = read
  }

  /**
   * The newest value of a record, even if it has expired. Pending `patches` are ignored: they only change collections'
   * tree records, which no applied command reads.
   */
  readonly read: ValueReader = (bucket, record, text) => {
    if (this.#isWritten(text)) return this.#written.get(text)
    const found = findInBlocks(this.blocks, bucket, record)
    return found === undefined ? this.#read(bucket, record, text) : found.value
  }

  #isWritten(text: string): boolean {
    for (; this.#enteredCount < this.writes.length; this.#enteredCount++) {
      const write = this.writes[this.#enteredCount]!
      this.#written.set(write.text, write.value)
    }
    return this.#written.has(text)
  }

  /**
   * Overwrites a key without reading its old record, which is possible if the old value's size is known.
   * @param sizeOf returns a value's size as it was before this log entry
   * @returns false, without any change, if the old record has to be read
   */
  overwrite(
    { bucket, database, generation, record, text }: KeyLocation,
    after: StoredValue,
    sizeOf: SizeReader
  ): boolean {
    const beforeBytes = sizeOf(text)
    if (beforeBytes === undefined || this.#isWritten(text)) return false
    if (this.blocks.length > 0) return false
    this.#counts.count(bucket, database, generation, 0, after.value.length - beforeBytes)
    this.#write(bucket, record, text, undefined, after, true)
    return true
  }

  /** Writes or deletes a client's key. @param before what `read` returns for it */
  replace(place: KeyLocation, before: StoredValue | undefined, after: StoredValue | undefined): void {
    this.#count(place, before, after)
    this.#write(place.bucket, place.record, place.text, before, after)
  }

  /**
   * Records the write or deletion of one key of a block: the key at the cursor `at`. After the block's last key, the
   * caller must add the block to `blocks`.
   */
  replaceInBlock(
    block: AppliedBlock,
    at: SavedKeyCursor,
    place: KeyLocation,
    before: StoredValue | undefined,
    after: StoredValue | undefined
  ): void {
    // Write this key on its own, outside the block, if it had an expiry or was already written on its own. A block can
    // neither delete an old expiry index entry nor override such a write.
    if (before?.expiresAtMs !== undefined || (this.#hasWrittenKey && this.#isWritten(place.text)))
      return this.replace(place, before, after)
    this.#count(place, before, after)
    block.add(at, place.generation, before !== undefined && after !== undefined, after?.expiresAtMs)
    if (after?.expiresAtMs === undefined) return
    this.#counts.countOthers(place.bucket, RECORD_OVERHEAD_BYTES + expiryIndexKeyBytes(place.record), 0)
    this.#counts.countExpiry(place.bucket, place.record, after.expiresAtMs, 1, after.value.length)
  }

  #count(
    { bucket, database, generation, key }: KeyLocation,
    before: StoredValue | undefined,
    after: StoredValue | undefined
  ): void {
    const keys = (after === undefined ? 0 : 1) - (before === undefined ? 0 : 1)
    this.#counts.count(
      bucket,
      database,
      generation,
      keys,
      keys * key.length + valueBytesOf(after) - valueBytesOf(before)
    )
  }

  /** Patches or deletes a record of a collection's tree. The caller must update the partition's counters. */
  patchTree(bucket: Bucket, database: number, id: Uint8Array, patch: Patch | undefined, revision: Revision): void {
    const text = treeRecordText(bucket, database, id)
    const keepsBytes = patch !== undefined && patch.keptStart + patch.keptEnd > 0
    if (keepsBytes && !this.#isWritten(text)) {
      const sizes = (this.#patchedSizes ??= new Map<string, number>())
      const beforeBytes = sizes.get(text) ?? this.#patchableSizeOf(text)
      if (beforeBytes !== undefined) {
        sizes.set(text, patchedSize(beforeBytes, patch))
        this.patches.push({ text, patch, revision })
        return
      }
    }
    const key = treeRecordKey(database, id)
    const before = keepsBytes ? this.read(bucket, key, text) : undefined
    this.writes.push({ bucket, key, text, value: patch && { value: applyPatch(before, patch), revision } })
  }

  /**
   * If `before` is a collection, queues its B-tree records for later deletion by the master, by pushing its root onto
   * the bucket's stored list of garbage. Call it when a key is replaced or deleted other than by a Redis command. Does
   * nothing if the root is unreadable.
   */
  dropTrees({ bucket, database }: KeyLocation, before: StoredValue | undefined): void {
    if (before?.typeTag === undefined || before instanceof UnloadedValue) return
    const { value: bytes, revision } = before
    if (((bytes.at(-1) ?? 0) & HAS_TREE_RECORDS) === 0) return
    const { treeBytes, garbageCount } = this.#counts.treesOf(bucket, database)
    this.patchTree(bucket, database, garbageId(garbageCount), { keptStart: 0, keptEnd: 0, bytes }, revision)
    this.#counts.countTrees({
      bucket,
      database,
      treeBytes: treeBytes + treeRecordBytes(bytes.length),
      garbageCount: garbageCount + 1
    })
  }

  /** Writes or deletes the record of an idempotency key. */
  replaceIdempotency(
    bucket: Bucket,
    record: Uint8Array,
    text: string,
    before: StoredValue | undefined,
    after: StoredValue | undefined
  ): void {
    // Fast path: with the same expiry and size, neither the counts nor the expiry index need an update.
    if (before?.expiresAtMs === after?.expiresAtMs && valueBytesOf(before) === valueBytesOf(after)) {
      this.writes.push({ bucket, key: record, text, value: after })
      return
    }
    const sizeOf = (stored: StoredValue | undefined): number =>
      stored === undefined ? 0 : RECORD_OVERHEAD_BYTES + record.length + valueBytesOf(stored)
    this.#counts.countOthers(bucket, 0, sizeOf(after) - sizeOf(before))
    this.#write(bucket, record, text, before, after)
  }

  #write(
    bucket: Bucket,
    record: Uint8Array,
    text: string,
    before: StoredValue | undefined,
    after: StoredValue | undefined,
    isOverwrite = before !== undefined && after !== undefined
  ): void {
    this.writes.push({ bucket, key: record, text, value: after, isOverwrite })
    this.#hasWrittenKey ||= isValueRecord(record)
    if (before?.expiresAtMs === undefined && after?.expiresAtMs === undefined) return
    const counts = this.#counts
    if (after?.expiresAtMs !== undefined) counts.countExpiry(bucket, record, after.expiresAtMs, 1, valueBytesOf(after))
    if (before?.expiresAtMs !== undefined)
      counts.countExpiry(bucket, record, before.expiresAtMs, -1, valueBytesOf(before))
    // Add the new expiry index entry before removing the old one, so that the bucket's count of expiring keys does not
    // drop to 0 in between when a key's TTL is changed.
    if (after?.expiresAtMs !== undefined) {
      this.#updateExpiryIndex(
        bucket,
        expiryRecordKey(after.expiresAtMs, record),
        expiryIndexValue(valueBytesOf(after)),
        before?.expiresAtMs !== after.expiresAtMs
      )
    }
    if (before?.expiresAtMs !== undefined && before.expiresAtMs !== after?.expiresAtMs)
      this.#updateExpiryIndex(bucket, expiryRecordKey(before.expiresAtMs, record), undefined, true)
  }

  #updateExpiryIndex(bucket: Bucket, key: Uint8Array, value: StoredValue | undefined, isCounted: boolean): void {
    this.writes.push({ bucket, key, text: recordText(bucket, key), value })
    if (isCounted)
      this.#counts.countOthers(bucket, (value === undefined ? -1 : 1) * (RECORD_OVERHEAD_BYTES + key.length), 0)
  }
}
