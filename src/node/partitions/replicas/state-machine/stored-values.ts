/** Reads single records of a state from the disk, without looking at the write buffer. */
import { DecodeError, keyText } from '../../../../base/index.ts'
import type { Bucket, TextSlicer } from '../../../../base/index.ts'
import { decodeRecordHeader, decodeValueRecord, isHole } from '../../../../core/disk-format/index.ts'
import { UnloadedValue } from '../../../../core/kv/index.ts'
import type { StoredValue } from '../../../../core/kv/index.ts'
import { DamageError } from '../../../../ports/index.ts'
import type { DiskReader, ValueHead } from '../../../../ports/index.ts'
import type { BucketDoubleBuffer } from '../../persistence/bucket-double-buffer.ts'

interface Source {
  readonly disk: DiskReader
  readonly doubleBuffer: BucketDoubleBuffer
}

/**
 * Thrown when one record of a replica is damaged, or is only a placeholder for a missing value. An intact copy may be
 * fetched from another replica (`RecordRepairs`).
 */
export class UnreadableRecord extends DecodeError {
  readonly bucket: Bucket
  readonly key: Uint8Array

  constructor(bucket: Bucket, key: Uint8Array, reason: string) {
    super(reason)
    this.bucket = bucket
    this.key = key
  }
}

const named = (error: unknown, bucket: Bucket, key: Uint8Array): unknown =>
  error instanceof DamageError || error instanceof DecodeError
    ? new UnreadableRecord(bucket, key, error.message)
    : error

/** Reads a record from the disk. Returns undefined if there is none. @throws {DiskError | UnreadableRecord} */
export function readStored({ disk, doubleBuffer }: Source, bucket: Bucket, key: Uint8Array): StoredValue | undefined {
  const storageKey = doubleBuffer.dataKey(bucket, key)
  try {
    const record = disk.get(storageKey)
    return record === undefined ? undefined : decodeValueRecord(storageKey, record)
  } catch (error) {
    throw named(error, bucket, key)
  }
}

/**
 * Reads a key's record, but returns a large value, or one that was lost to damage, as an `UnloadedValue` without its
 * bytes. Most writes need only the size and revision of what they replace. The caller must not keep an `UnloadedValue`:
 * it reads the record on demand, and so is invalid once the record is overwritten.
 */
export function peekStored(source: Source, bucket: Bucket, key: Uint8Array): StoredValue | undefined {
  const { disk, doubleBuffer } = source
  const storageKey = doubleBuffer.dataKey(bucket, key)
  try {
    const found = disk.peek === undefined ? disk.get(storageKey) : disk.peek(storageKey)
    if (found === undefined) return undefined
    if (found instanceof Uint8Array && !isHole(found)) return decodeValueRecord(storageKey, found)
    const head =
      found instanceof Uint8Array
        ? decodeRecordHeader(storageKey, found)
        : decodeRecordHeader(storageKey, found.head, found.restBytes)
    const isPaged = !(found instanceof Uint8Array) && found.isPaged === true && head.typeTag === undefined
    const slice = isPaged ? slicerOf(source, bucket, key, found) : undefined
    return new UnloadedValue(head, head.sizeBytes, () => readStored(source, bucket, key), slice)
  } catch (error) {
    throw named(error, bucket, key)
  }
}

function slicerOf({ disk, doubleBuffer }: Source, bucket: Bucket, key: Uint8Array, peeked: ValueHead): TextSlicer {
  return (start, end) => {
    try {
      const part = disk.getPart?.(doubleBuffer.dataKey(bucket, key), start, end, peeked)
      if (part === undefined) throw new DecodeError('a record that was just read has lost its pages')
      return keyText(part)
    } catch (error) {
      throw named(error, bucket, key)
    }
  }
}

/**
 * Reads a record from the disk, like `readStored`. But if the record is damaged and its header is intact, the error is
 * deferred until the value is accessed.
 */
export function readOrPeekStored(source: Source, bucket: Bucket, key: Uint8Array): StoredValue | undefined {
  try {
    return readStored(source, bucket, key)
  } catch (error) {
    if (!(error instanceof UnreadableRecord)) throw error
    return peekStored(source, bucket, key)
  }
}
