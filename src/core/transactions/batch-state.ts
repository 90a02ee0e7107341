import { keyText, toRevision, type Bucket } from '../../base/index.ts'
import { STRING_TAG } from '../../../protocols/kv/index.ts'
import type {
  BucketEffects,
  ByteString,
  IdempotencyEffect,
  KeyEffect,
  LockedRecord,
  LockedTrees,
  Patch,
  RecordFailure,
  RecordType
} from '../../../protocols/kv/index.ts'
import { applyPatch } from '../kv/index.ts'
import { bucketOf } from '../placement/index.ts'
import {
  bytesOf,
  stringEffect,
  type Changes,
  type ProgramClock,
  type Source,
  type SourceRecord,
  type TreeSource
} from '../redis/index.ts'
import type { Footprint } from './footprint.ts'
import type { ParticipantSet } from './participant-set.ts'
import { MissingRecordError, recordId, type RecordCache } from './record-cache.ts'

/** Ends a script that has accessed a bucket outside its footprint. */
export class UndeclaredKeyError extends Error {
  override readonly name = 'UndeclaredKeyError'
}

/** Ends a request that needs a record which its participant cannot read. */
export class UnreadableRecordError extends Error {
  override readonly name = 'UnreadableRecordError'
  readonly failure: RecordFailure

  constructor(failure: RecordFailure) {
    super(failure.reason)
    this.failure = failure
  }
}

/** One instance serves all misses, which are frequent and need no stack trace. */
const MISSING = new MissingRecordError()

export const ABSENT_RECORD: LockedRecord = {
  sizeBytes: undefined,
  revision: 0,
  expiresAtMs: undefined,
  typeTag: undefined,
  isLost: false,
  text: undefined,
  deletionRevision: 0,
  expiryRevision: 0,
  failure: undefined
}

/** Every `WATCH` in the batch began before it, so it must see the batch's changes. */
const WRITTEN_RECORD: LockedRecord = { ...ABSENT_RECORD, deletionRevision: Infinity, expiryRevision: Infinity }

/** A batch's writes. Those since the last `keep` are speculative. */
class WriteMap<Key, Value> {
  readonly speculative = new Map<Key, Value>()
  readonly #kept = new Map<Key, Value>()

  get(key: Key): Value | undefined {
    return this.speculative.get(key) ?? this.#kept.get(key)
  }

  keep(): void {
    for (const [key, value] of this.speculative) this.#kept.set(key, value)
    this.speculative.clear()
  }
}

/**
 * Database 0 as a batch's next request sees it: the fetched records, with the changes of the earlier requests.
 * Reads throw a `MissingRecordError`, an `UndeclaredKeyError` or an `UnreadableRecordError`.
 */
export class BatchState implements Source {
  readonly database = 0
  readonly isComplete = true
  readonly generation = 0
  keyCount = 0
  /** The newest revision that the batch has used. */
  revision: number
  /** The buckets that the current request may access. */
  buckets: Footprint['buckets'] = 'all'
  /** Whether a key that is not fetched counts as absent, so that one pass finds many misses. */
  assumesAbsent = true
  /** Whether a record has been missed since `rollBack`. All results since then are void. */
  isSpeculative = false
  readonly #participants: ParticipantSet
  readonly #cache: RecordCache
  readonly #records = new WriteMap<string, LockedRecord>()
  readonly #trees = new WriteMap<Bucket, LockedTrees>()
  readonly #kept = { keyCount: 0, revision: 0 }

  constructor(participants: ParticipantSet, cache: RecordCache) {
    this.#participants = participants
    this.#cache = cache
    this.revision = participants.revisionLimit
    for (const { prepared } of participants.all) {
      this.keyCount += prepared.keyCount
      for (const trees of prepared.trees) this.#trees.speculative.set(trees.bucket, trees)
    }
    this.keep()
  }

  bucketOf(key: ByteString): Bucket {
    return bucketOf(bytesOf(key))
  }

  hasTag(): boolean {
    return true
  }

  clockOf(key: ByteString): ProgramClock | undefined {
    return this.#participants.find(this.bucketOf(key))?.clock
  }

  key(key: ByteString): SourceRecord | undefined {
    return this.read('key', this.bucketOf(key), key)
  }

  treesOf(bucket: Bucket): TreeSource {
    const { treeBytes = 0, garbageCount = 0 } = this.#trees.get(bucket) ?? {}
    return { treeBytes, garbageCount, treeRecord: (id) => this.read('tree', bucket, id) }
  }

  tombstone(kind: 'deletions' | 'expiries', key: ByteString): number {
    const record = this.#find('key', this.bucketOf(key), key)
    return kind === 'deletions' ? record.deletionRevision : record.expiryRevision
  }

  read(type: RecordType, bucket: Bucket, name: ByteString): SourceRecord | undefined {
    const { revision, expiresAtMs, typeTag, sizeBytes, isLost, text } = this.#find(type, bucket, name)
    if (sizeBytes === undefined) return undefined
    const read = (): ByteString => {
      if (text !== undefined) return text
      this.#miss(type, bucket, name, true)
      throw MISSING
    }
    return { revision, expiresAtMs, typeTag, sizeBytes, isLost, read }
  }

  /** Adds those of the keys to the next fetch that are accessible, and not fetched yet. */
  prefetch(keys: readonly ByteString[]): void {
    for (const key of keys) {
      const bucket = this.bucketOf(key)
      if (this.#mayAccess(bucket) && this.#cache.get(recordId('key', bucket, key)) === undefined)
        this.#miss('key', bucket, key, false)
    }
  }

  #mayAccess(bucket: Bucket): boolean {
    return this.buckets === 'all' || this.buckets.has(bucket)
  }

  #find(type: RecordType, bucket: Bucket, name: ByteString): LockedRecord {
    if (!this.#mayAccess(bucket)) throw new UndeclaredKeyError()
    const id = recordId(type, bucket, name)
    const record = this.#records.get(id) ?? this.#cache.get(id)
    if (record?.failure !== undefined) throw new UnreadableRecordError(record.failure)
    if (record !== undefined) return record
    this.#miss(type, bucket, name, false)
    if (type === 'tree' || !this.assumesAbsent || this.#cache.hasManyMisses) throw MISSING
    return ABSENT_RECORD
  }

  #miss(type: RecordType, bucket: Bucket, name: ByteString, needsValue: boolean): void {
    this.isSpeculative = true
    this.#cache.addMiss({ type, bucket, name, needsValue })
  }

  /** Makes a request's changes visible to the later ones, as its participants will apply them. */
  apply(changes: Changes, idempotency: IdempotencyEffect | undefined): void {
    const { revision } = changes
    this.revision = revision
    for (const { key: bytes, patch, typeTag, expiresAtMs, keepsRevision, isSilent } of changes.keys) {
      const [bucket, key] = [bucketOf(bytes), keyText(bytes)]
      const before = this.#find('key', bucket, key)
      const text = this.#patch('key', bucket, key, patch)
      this.keyCount += Number(text !== undefined) - Number(before.sizeBytes !== undefined)
      this.#records.speculative.set(recordId('key', bucket, key), {
        ...WRITTEN_RECORD,
        sizeBytes: text?.length,
        revision: keepsRevision ? before.revision : revision,
        text,
        expiresAtMs,
        typeTag: typeTag === STRING_TAG ? undefined : typeTag,
        expiryRevision: isSilent ? before.expiryRevision : Infinity
      })
    }
    for (const part of [changes, ...changes.otherBuckets]) {
      const { bucket } = part
      this.#trees.speculative.set(bucket, part)
      for (const { id, patch } of part.trees)
        this.#put('tree', bucket, id, this.#patch('tree', bucket, keyText(id), patch))
    }
    if (idempotency === undefined) return
    this.#put(
      'idempotency',
      idempotency.bucket,
      idempotency.record,
      keyText(idempotency.value),
      idempotency.expiresAtMs
    )
  }

  /**
   * Sets keys to strings without an expiry, and does not update `keyCount`. Only the old records in buckets with trees
   * are needed.
   * @returns undefined, without any change, if a key holds a collection whose trees may have to be freed
   */
  overwrite(writes: ReadonlyMap<ByteString, ByteString>, routing: Bucket): Changes | undefined {
    const revision = this.revision + 1
    const keys: KeyEffect[] = []
    const parts = new Map<Bucket, BucketEffects>().set(routing, this.#unchangedTrees(routing))
    for (const [name, text] of writes) {
      const effect = stringEffect(name, text, revision)
      const part = this.#unchangedTrees(bucketOf(effect.key))
      if (part.treeBytes > 0 && this.#find('key', part.bucket, name).typeTag !== undefined) return undefined
      parts.set(part.bucket, part)
      keys.push(effect)
    }
    this.revision = revision
    const { speculative } = this.#records
    for (const [name, text] of writes)
      speculative.set(recordId('key', routing, name), { ...WRITTEN_RECORD, sizeBytes: text.length, revision, text })
    const [own, ...otherBuckets] = parts.values()
    return { ...own!, keys, otherBuckets, revision }
  }

  #unchangedTrees(bucket: Bucket): BucketEffects {
    const totals = this.#trees.get(bucket)
    return { bucket, trees: [], treeBytes: totals?.treeBytes ?? 0, garbageCount: totals?.garbageCount ?? 0 }
  }

  #put(type: RecordType, bucket: Bucket, name: Uint8Array, text: ByteString | undefined, expiresAtMs?: number): void {
    const record = { ...ABSENT_RECORD, sizeBytes: text?.length, text, expiresAtMs }
    this.#records.speculative.set(recordId(type, bucket, keyText(name)), record)
  }

  #patch(type: RecordType, bucket: Bucket, name: ByteString, patch: Patch | undefined): ByteString | undefined {
    if (patch === undefined) return undefined
    const before = patch.keptStart + patch.keptEnd === 0 ? undefined : this.read(type, bucket, name)
    return keyText(applyPatch(before && { value: bytesOf(before.read()), revision: toRevision(0) }, patch))
  }

  /** Makes the changes so far final. */
  keep(): void {
    this.#records.keep()
    this.#trees.keep()
    this.#kept.keyCount = this.keyCount
    this.#kept.revision = this.revision
  }

  /** Discards the changes since the last `keep`. */
  rollBack(): void {
    this.#records.speculative.clear()
    this.#trees.speculative.clear()
    this.keyCount = this.#kept.keyCount
    this.revision = this.#kept.revision
    this.isSpeculative = false
  }
}
