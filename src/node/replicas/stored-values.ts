/** Reads single records of a state from the disk, without looking at the overlay. */
import type { Bucket } from '../../base/index.js'
import { decodeValueHead, decodeValueRecord } from '../../core/disk-format/index.js'
import { UnloadedValue } from '../../core/kv/index.js'
import type { StoredValue } from '../../core/kv/index.js'
import type { DiskReader } from '../../ports/index.js'
import type { BucketSides } from '../persistence/bucket-sides.js'

interface Source {
  readonly disk: DiskReader
  readonly sides: BucketSides
}

/** Undefined if there is no such record. @throws {DiskError | DecodeError} */
export function readStored({ disk, sides }: Source, bucket: Bucket, key: Uint8Array): StoredValue | undefined {
  const storageKey = sides.dataKey(bucket, key)
  const record = disk.get(storageKey)
  return record === undefined ? undefined : decodeValueRecord(storageKey, record)
}

/**
 * The same, but a large value is an `UnloadedValue`, which must not be kept. Most writes need only the size and
 * revision of what they replace.
 */
export function peekStored(source: Source, bucket: Bucket, key: Uint8Array): StoredValue | undefined {
  const { disk, sides } = source
  const storageKey = sides.dataKey(bucket, key)
  const found = disk.peek === undefined ? disk.get(storageKey) : disk.peek(storageKey)
  if (found === undefined || found instanceof Uint8Array) return found && decodeValueRecord(storageKey, found)
  return new UnloadedValue(decodeValueHead(storageKey, found.head), found.restBytes, () =>
    readStored(source, bucket, key)
  )
}
