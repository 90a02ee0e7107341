/**
 * The key index: one empty record for each key of database 0, in key order across buckets (`DESIGN.md`, "The key
 * index"). An index key is side(1) ‖ shard(1) ‖ key, followed by 00 00 ‖ generation(6) unless the generation is 0. Each
 * byte 00 of the client's key is written as 00 FF, so that the generation does not affect the order.
 */
import { toBucket } from '../../../base/index.ts'
import type { Bucket, BucketRange } from '../../../base/index.ts'
import {
  DATA_KEY_OVERHEAD_BYTES,
  INDEX_SHARD_BUCKETS,
  indexPrefix,
  indexRange,
  indexShardOf,
  KEY_PREFIX,
  sideRuns
} from '../../../core/disk-format/index.ts'
import type { Sides } from '../../../core/disk-format/index.ts'
import { isIndexedRecord, parseRecordKey } from '../../../core/kv/index.ts'
import { bucketOf } from '../../../core/placement/index.ts'
import type { KeySpan } from '../../../../protocols/kv/index.ts'
import type { ClearedRange, DiskOperation, KeyRange } from '../../../ports/index.ts'

const HEAD_BYTES = 2
const GENERATION_BYTES = 6
const EMPTY = Buffer.alloc(0)

/** A client's key in database 0, with the generation of that database in which it was written. */
export interface IndexedKey {
  readonly key: Uint8Array
  readonly generation: number
}

function encodeIndexKey(bucket: number, isBack: boolean, { key, generation }: IndexedKey): Buffer {
  let sizeBytes = HEAD_BYTES + key.length + (generation === 0 ? 0 : 2 + GENERATION_BYTES)
  for (let at = 0; at < key.length; at++) if (key[at] === 0) sizeBytes++
  const encoded = Buffer.allocUnsafe(sizeBytes)
  encoded[0] = indexPrefix(isBack)
  encoded[1] = indexShardOf(bucket)
  let at = HEAD_BYTES
  for (let from = 0; from < key.length; from++) if ((encoded[at++] = key[from]!) === 0) encoded[at++] = 0xff
  if (generation > 0) encoded.writeUIntBE(generation, encoded.writeUInt16BE(0, at), GENERATION_BYTES)
  return encoded
}

export function parseIndexKey(encoded: Uint8Array): IndexedKey & { readonly bucket: Bucket } {
  let key = encoded.subarray(HEAD_BYTES)
  let generation = 0
  if (key.includes(0)) {
    const bytes: number[] = []
    let at = 0
    for (; at < key.length && (key[at] !== 0 || key[at + 1] !== 0); at += key[at] === 0 ? 2 : 1) bytes.push(key[at]!)
    for (const byte of key.subarray(at)) generation = generation * 0x100 + byte
    key = Buffer.from(bytes)
  }
  return { bucket: bucketOf(key), key, generation }
}

/** The index keys of the clients' keys in `span`, in the shard of `bucket`. */
export const indexSpan = (bucket: Bucket, isBack: boolean, { from, to }: KeySpan): KeyRange => ({
  from: encodeIndexKey(bucket, isBack, { key: from, generation: 0 }),
  to:
    to === undefined
      ? indexRange({ first: bucket, last: bucket }, isBack).to
      : encodeIndexKey(bucket, isBack, { key: to, generation: 0 })
})

/** The index key for the record with this storage key, or undefined if such records are not indexed. */
export function indexKeyOf(storageKey: Uint8Array): Uint8Array | undefined {
  if (!isIndexedRecord(storageKey, DATA_KEY_OVERHEAD_BYTES)) return undefined
  const record = parseRecordKey(storageKey.subarray(DATA_KEY_OVERHEAD_BYTES)) as IndexedKey
  return encodeIndexKey((storageKey[1]! << 8) | storageKey[2]!, storageKey[0] === KEY_PREFIX.backData, record)
}

/**
 * The operation that makes the index show whether the record with this storage key exists. Undefined if such records
 * are not indexed. It must be in the same batch as the record.
 */
export function indexOperation(storageKey: Uint8Array, exists: boolean): DiskOperation | undefined {
  const key = indexKeyOf(storageKey)
  return key && (exists ? { kind: 'put', key, value: EMPTY } : { kind: 'delete', key })
}

export const coversBucket = ({ first, last }: BucketRange, bucket: number): boolean => bucket >= first && bucket <= last

/** The index records of these buckets. Other buckets of the same shards keep theirs. */
export const indexRanges = (buckets: BucketRange, sides: Sides): readonly ClearedRange[] =>
  sideRuns(buckets, sides).map((run) => ({
    ...indexRange(run, run.isBack),
    only: (key) => coversBucket(run, parseIndexKey(key).bucket)
  }))

/** Divides buckets into the ranges that one ordered read of the index can cover: those of one shard and one side. */
export const splitByIndexShard = (buckets: BucketRange, sides: Sides): BucketRange[] =>
  sideRuns(buckets, sides).flatMap(({ first, last }) => {
    const parts: BucketRange[] = []
    for (let from: number = first; from <= last; from = (from | (INDEX_SHARD_BUCKETS - 1)) + 1)
      parts.push({ first: toBucket(from), last: toBucket(Math.min(last, from | (INDEX_SHARD_BUCKETS - 1))) })
    return parts
  })
