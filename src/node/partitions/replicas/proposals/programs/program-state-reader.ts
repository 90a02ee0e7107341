import type { Bucket } from '../../../../../base/index.ts'
import { keyText } from '../../../../../base/index.ts'
import { ALL_BUCKETS, LARGE_VALUE_BYTES } from '../../../../../core/disk-format/index.ts'
import {
  isPaged,
  locateKey,
  PatchedString,
  treeRecordKey,
  treeRecordText,
  UnloadedValue,
  valueBytesOf
} from '../../../../../core/kv/index.ts'
import type { StoredValue } from '../../../../../core/kv/index.ts'
import { bucketOf, databaseBucket, tagOf } from '../../../../../core/placement/index.ts'
import { bytesOf, Keyspace, WorkMeter } from '../../../../../core/redis/index.ts'
import type { Source, SourceRecord, TreeRecord, TreeSource, UnloadedRecord } from '../../../../../core/redis/index.ts'
import type { ByteString } from '../../../../../../protocols/kv/index.ts'
import type { KvMachine } from '../../state-machine/kv-machine.ts'

/** Bounds the cache of buckets, because a long program may read millions of keys. */
const CACHED_KEY_COUNT_MAX = 4096

/** Lets programs read one database of a replica. Reads throw a `DiskError` or a `DecodeError`. */
export class ProgramStateReader implements Source {
  readonly database: number
  readonly isComplete: boolean
  readonly #machine: KvMachine
  readonly #isReadOnly: boolean
  /** The bucket that holds all keys of this database. Undefined for database 0, whose keys span all buckets. */
  readonly #bucket: Bucket | undefined
  /** In database 0, the bucket and the tag of each key that was looked up. */
  readonly #buckets = new Map<ByteString, Bucket>()
  readonly #tags = new Map<ByteString, ByteString>()

  /** @param isReadOnly whether the programs log nothing, and so may always read parts of values */
  constructor(machine: KvMachine, database: number, isReadOnly = false) {
    this.#isReadOnly = isReadOnly
    this.database = database
    this.isComplete = database > 0 || machine.counts.hasAllBuckets
    this.#machine = machine
    this.#bucket = database > 0 ? databaseBucket(database) : undefined
  }

  /**
   * A number that rises whenever the database is cleared. For database 0, it is the sum of its buckets' generations.
   */
  get generation(): number {
    const { counts } = this.#machine
    if (this.#bucket !== undefined) return counts.generation(this.#bucket, this.database)
    return counts.entries.databases.reduce((sum, each) => sum + (each.database === 0 ? each.generation : 0), 0)
  }

  get keyCount(): number {
    return this.#machine.counts.liveAmountOf(this.database, ALL_BUCKETS).keyCount
  }

  bucketOf(key: ByteString): Bucket {
    let bucket = this.#bucket ?? this.#buckets.get(key)
    if (bucket !== undefined) return bucket
    if (this.#buckets.size === CACHED_KEY_COUNT_MAX) this.#buckets.clear()
    this.#buckets.set(key, (bucket = bucketOf(bytesOf(key))))
    return bucket
  }

  key(key: ByteString): SourceRecord | undefined {
    const bucket = this.bucketOf(key)
    const { record, text } = locateKey(this.#machine.counts, bucket, this.database, bytesOf(key))
    const stored = this.#machine.peekRecord(bucket, record, text)
    if (!isPaged(stored)) return recordOf(stored)
    if (this.#isReadOnly) return recordOf(stored, stored.slice, false)
    if (this.#machine.isDamaged(text)) return recordOf(stored)
    // Watches get the whole value after a change of its bytes, so all of it must be readable.
    return recordOf(
      stored,
      this.#machine.isWatched ? (start, end) => PatchedString.slicerOf(stored)(start, end) : stored.slice
    )
  }

  /** Reads an internal record by its key within a bucket. */
  record(bucket: Bucket, record: Uint8Array): SourceRecord | undefined {
    return recordOf(this.#machine.peekRecord(bucket, record))
  }

  treesOf(bucket: Bucket): TreeSource {
    const { treeBytes, garbageCount } = this.#machine.counts.treesOf(bucket, this.database)
    return { treeBytes, garbageCount, treeRecord: (id) => this.#readTreeRecord(bucket, id) }
  }

  #readTreeRecord(bucket: Bucket, id: ByteString): TreeRecord | undefined {
    const text = treeRecordText(bucket, this.database, id)
    // If the record is not on disk yet, return a copy of its content. Sharing its buffer would keep the next write from
    // updating that buffer in place.
    const write = this.#machine.unflushedWrite(text)
    const sizeBytes = write?.valueBytes
    if (sizeBytes !== undefined) return { sizeBytes, isLost: false, read: () => write!.copyText()! }
    return recordOf(this.#machine.peekRecord(bucket, treeRecordKey(this.database, bytesOf(id)), text))
  }

  tombstone(kind: 'deletions' | 'expiries', key: ByteString): number {
    return this.#machine.state.tombstones[kind].revisionOf(this.database, key)
  }

  hasTag(key: ByteString, tag: ByteString): boolean {
    if (!key.includes('{')) return key === tag
    if (!this.#tags.has(key)) {
      const bytes = bytesOf(key)
      this.#tags.set(key, keyText(tagOf(bytes) ?? bytes))
    }
    return this.#tags.get(key) === tag
  }
}

/** Opens a database of a replica for reading outside a program, at the logged time. */
export function openAppliedKeyspace(machine: KvMachine, database: number): Keyspace {
  const { timeMs } = machine.counts
  const clock = { hasPassed: (ms: number) => ms <= timeMs, timeMs: () => timeMs, aheadMs: 0, slewEndMs: 0 }
  return new Keyspace(new ProgramStateReader(machine, database), clock, new WorkMeter())
}

function recordOf(
  stored: StoredValue | undefined,
  readPart?: UnloadedRecord['readPart'],
  keepsPages = true
): SourceRecord | undefined {
  if (stored === undefined) return undefined
  const { revision, expiresAtMs, typeTag } = stored
  const sizeBytes = valueBytesOf(stored)
  const [isLarge, isLoaded] = [sizeBytes >= LARGE_VALUE_BYTES, !(stored instanceof UnloadedValue)]
  // Small values are always loaded into memory, so a small value that is not loaded must have been lost to disk damage.
  const isLost = !isLarge && !isLoaded
  const slice = isLarge && isLoaded ? PatchedString.slicerOf(stored) : undefined
  const unloaded =
    isLarge && !isLoaded ? { load: () => PatchedString.slicerOf(stored), readPart, keepsPages } : undefined
  return { revision, expiresAtMs, typeTag, sizeBytes, isLost, read: () => keyText(stored.value), slice, unloaded }
}
