import type { Bucket } from '../../../base/index.js'
import { keyText } from '../../../base/index.js'
import { LARGE_VALUE_BYTES } from '../../../core/disk-format/index.js'
import { locateKey, treeRecordKey, treeRecordText, UnloadedValue, valueBytesOf } from '../../../core/kv/index.js'
import type { StoredValue } from '../../../core/kv/index.js'
import { bucketOf, tagOf } from '../../../core/placement/index.js'
import { bytesOf } from '../../../core/redis/index.js'
import type { Source, SourceRecord, TreeRecord } from '../../../core/redis/index.js'
import type { ByteString } from '../../../../protocols/kv/index.js'
import type { KvMachine } from '../state-machine/kv-machine.js'

/**
 * Gives Redis commands read access to one database in one bucket of a replica. Reads may throw a `DiskError` or a
 * `DecodeError`.
 */
export class ProgramStateReader implements Source {
  readonly database: number
  readonly treeBytes: number
  readonly garbageCount: number
  readonly #machine: KvMachine
  readonly #bucket: Bucket
  /** Caches the hash tag of each key that was looked up. Undefined for a key in another bucket. */
  readonly #tags = new Map<ByteString, ByteString | undefined>()

  constructor(machine: KvMachine, bucket: Bucket, database: number) {
    const { treeBytes, garbageCount } = machine.counts.treesOf(bucket, database)
    this.database = database
    this.treeBytes = treeBytes
    this.garbageCount = garbageCount
    this.#machine = machine
    this.#bucket = bucket
  }

  get generation(): number {
    return this.#machine.counts.generation(this.#bucket, this.database)
  }

  get keyCount(): number {
    return this.#machine.counts.liveAmountOf(this.database, { first: this.#bucket, last: this.#bucket }).keyCount
  }

  key(key: ByteString): SourceRecord | undefined {
    const { record, text } = locateKey(this.#machine.counts, this.#bucket, this.database, bytesOf(key))
    return recordOf(this.#machine.peekRecord(this.#bucket, record, text))
  }

  treeRecord(id: ByteString): TreeRecord | undefined {
    const text = treeRecordText(this.#bucket, this.database, id)
    // If the record's latest write is still only in memory, return a copy of its value. If the caller held a view of
    // that buffer, the next partial update of the value could not modify the buffer in place.
    const write = this.#machine.unflushedWrite(text)
    const sizeBytes = write?.valueBytes
    if (sizeBytes !== undefined) return { sizeBytes, isLost: false, read: () => write!.copyText()! }
    return recordOf(this.#machine.peekRecord(this.#bucket, treeRecordKey(this.database, bytesOf(id)), text))
  }

  tombstone(kind: 'deletions' | 'expiries', key: ByteString): number {
    return this.#machine.state.tombstones[kind].revisionOf(this.database, key)
  }

  hasTag(key: ByteString, tag: ByteString): boolean {
    if (!this.#tags.has(key)) {
      const bytes = bytesOf(key)
      this.#tags.set(key, bucketOf(bytes) === this.#bucket ? keyText(tagOf(bytes) ?? bytes) : undefined)
    }
    return this.#tags.get(key) === tag
  }
}

function recordOf(stored: StoredValue | undefined): SourceRecord | undefined {
  if (stored === undefined) return undefined
  const { revision, expiresAtMs, typeTag } = stored
  const sizeBytes = valueBytesOf(stored)
  // Small values are always loaded into memory, so a small value that is not loaded must have been lost to disk damage.
  const isLost = stored instanceof UnloadedValue && sizeBytes < LARGE_VALUE_BYTES
  return { revision, expiresAtMs, typeTag, sizeBytes, isLost, read: () => keyText(stored.value) }
}
