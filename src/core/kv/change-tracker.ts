/** Tracks which records have changed since a backup (`src/tools/backup/DESIGN.md`, "Tracked changes"). */
import { keyText, toRevision, type Bucket, type BucketLock } from '../../base/index.ts'
import { MARK_COUNT_MAX, storedValue, STRING_TAG, type ByteString } from '../../../protocols/kv/index.ts'
import { valueBytesOf } from './entry-write-set.ts'
import { isTreeRecord, isValueRecord } from './record-keys.ts'
import type { AppliedCommands } from './state.ts'
import type { StoredValue, ValueReader } from './types.ts'
import { UnloadedValue } from './unloaded-value.ts'

/** Roots and nodes of trees are smaller. */
const IMAGE_BYTES_MAX = 4096
const IMAGE_OVERHEAD_BYTES = 128
const LOG_BYTES_MIN = 64
/** Small strings are logged too, which saves a random read for each, until an interval has this share of the memory. */
const LOGGED_VALUES = { bytesMax: 1024, share: 1 / 8 } as const
const NO_LOG = { bytes: Buffer.alloc(0), sizeBytes: 0 }
const NO_REVISION = toRevision(0)

/** A changed key's record key, and its last value if that was logged. */
export interface ChangedRecord {
  readonly record: ByteString
  readonly stored: StoredValue | undefined
}

/** A collection's root or node as it was at a mark. */
export interface BeforeImage {
  readonly text: ByteString
  readonly typeTag?: number | undefined
  readonly expiresAtMs?: number | undefined
}

/** The changes from one mark to the next. */
interface Interval {
  readonly mark: string
  /** Each bucket's changes, as two lengths(2) ‖ record key ‖ [expiry(8) ‖ value]. The garbage collector skips bytes. */
  readonly logs: Map<Bucket, { bytes: Buffer; sizeBytes: number }>
  /** The changed roots and nodes by `recordText`. Undefined for those that are new, or were not readable. */
  readonly images: Map<string, BeforeImage | undefined>
  sizeBytes: number
}

/** Names the state that a backup has locked. It is the same on all replicas, and in no other history of the cluster. */
export const markOf = ({ id, timeMs }: BucketLock): string => `${id.partition}.${id.term}.${id.index}.${timeMs}`

/** The changes of a partition between a mark and the opening of an export. */
export class ChangeSet {
  readonly #intervals: readonly Interval[]
  #listed: { readonly bucket: Bucket; readonly records: readonly ChangedRecord[] } | undefined

  constructor(intervals: readonly Interval[]) {
    this.#intervals = intervals
  }

  /** A bucket's changed keys, in order. */
  recordsIn(bucket: Bucket): readonly ChangedRecord[] {
    if (this.#listed?.bucket === bucket) return this.#listed.records
    let found: Map<ByteString, ChangedRecord> | undefined // most buckets have no change
    for (const { logs } of this.#intervals) {
      const { bytes, sizeBytes } = logs.get(bucket) ?? NO_LOG
      for (let at = 0; at < sizeBytes;) {
        const [keyEnd, valueBytes] = [at + 4 + bytes.readUInt16BE(at), bytes.readUInt16BE(at + 2)]
        const record = bytes.toString('latin1', at + 4, keyEnd)
        at = keyEnd + valueBytes
        const expiresAtMs = valueBytes === 0 ? undefined : bytes.readDoubleBE(keyEnd) || undefined
        const stored =
          valueBytes === 0
            ? undefined
            : storedValue(bytes.subarray(keyEnd + 8, at), NO_REVISION, expiresAtMs, STRING_TAG)
        ;(found ??= new Map()).set(record, { record, stored })
      }
    }
    if (found === undefined) return []
    return (this.#listed = { bucket, records: [...found.values()].sort((a, b) => (a.record < b.record ? -1 : 1)) })
      .records
  }

  /** A root or node as it was at the mark. Undefined if that is not known. */
  before(text: string): BeforeImage | 'unchanged' | undefined {
    for (const { images } of this.#intervals) if (images.has(text)) return images.get(text)
    return 'unchanged'
  }
}

/**
 * The changes of one replica since the last backups. It is in memory only, and idle until the first mark. Whatever it
 * cannot describe resets it, and the next increment then compares all keys.
 */
export class ChangeTracker {
  #intervals: Interval[] = []
  #sizeBytesMax = 0

  /** The changes since each mark. */
  get changes(): ReadonlyMap<string, ChangeSet> {
    return new Map(this.#intervals.map(({ mark }, at) => [mark, new ChangeSet(this.#intervals.slice(at))]))
  }

  get isActive(): boolean {
    return this.#intervals.length > 0
  }

  mark(mark: string, sizeBytesMax: number): void {
    this.#sizeBytesMax = sizeBytesMax
    const interval = { mark, logs: new Map(), images: new Map(), sizeBytes: 0 }
    this.#intervals = [...this.#intervals, interval].slice(-MARK_COUNT_MAX)
  }

  reset(): void {
    this.#intervals = []
  }

  /**
   * Records the changes of a log entry.
   * @param read reads a record as it was before the entry. It returns undefined for an unreadable one
   * @param readPatched the same for a record of `patches`
   */
  record(
    { blocks, patches, writes, results }: AppliedCommands,
    read: ValueReader,
    readPatched: (text: string) => ByteString | undefined
  ): void {
    const interval = this.#intervals.at(-1)
    // A clear deletes keys without naming them.
    if (interval === undefined || results.some(({ result }) => result.kind === 'cleared')) return this.reset()
    const { images } = interval
    for (const block of blocks)
      block.forEachRecord((record) => {
        if (isValueRecord(record)) append(interval, block.bucket, record)
      })
    for (const { text } of patches) if (!images.has(text)) addImage(interval, text, { text: readPatched(text)! })
    for (const { bucket, key, text, value } of writes) {
      if (images.size > 0 && images.has(text)) continue
      const isKey = isValueRecord(key)
      const isLogged = value?.typeTag === undefined && interval.sizeBytes < this.#sizeBytesMax * LOGGED_VALUES.share
      if (isKey) append(interval, bucket, key, isLogged && isSmall(value, LOGGED_VALUES.bytesMax) ? value : undefined)
      // A deleted node is in no later tree, so nothing is compared with it.
      if (isKey ? value?.typeTag !== undefined : value !== undefined && isTreeRecord(key))
        addImage(interval, text, imageOf(read(bucket, key, text)))
    }
    while (this.#intervals.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) > this.#sizeBytesMax)
      this.#intervals.shift()
  }
}

const isSmall = (stored: StoredValue | undefined, bytesMax: number): stored is StoredValue =>
  stored !== undefined && !(stored instanceof UnloadedValue) && valueBytesOf(stored) <= bytesMax

function imageOf(stored: StoredValue | undefined): BeforeImage | undefined {
  if (!isSmall(stored, IMAGE_BYTES_MAX)) return undefined
  return { typeTag: stored.typeTag, expiresAtMs: stored.expiresAtMs, text: keyText(stored.value) }
}

function addImage(interval: Interval, text: string, image: BeforeImage | undefined): void {
  interval.images.set(text, image)
  interval.sizeBytes += IMAGE_OVERHEAD_BYTES + text.length + (image?.text.length ?? 0)
}

function append(interval: Interval, bucket: Bucket, record: Uint8Array, stored?: StoredValue): void {
  let log = interval.logs.get(bucket)
  if (log === undefined) interval.logs.set(bucket, (log = { ...NO_LOG }))
  const { bytes, sizeBytes } = log
  const valueBytes = stored === undefined ? 0 : 8 + stored.value.length
  log.sizeBytes += 4 + record.length + valueBytes
  if (log.sizeBytes > bytes.length) {
    log.bytes = Buffer.allocUnsafeSlow(LOG_BYTES_MIN + Math.floor(1.5 * log.sizeBytes))
    log.bytes.set(bytes)
    interval.sizeBytes += log.bytes.length - bytes.length
  }
  log.bytes.set(record, log.bytes.writeUInt16BE(valueBytes, log.bytes.writeUInt16BE(record.length, sizeBytes)))
  if (stored !== undefined)
    log.bytes.set(stored.value, log.bytes.writeDoubleBE(stored.expiresAtMs ?? 0, log.sizeBytes - valueBytes))
}
