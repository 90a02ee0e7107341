import { DecodeError } from '../../base/index.ts'
import type { Bucket, BucketRange, Catalog } from '../../base/index.ts'
import { expiryRecordKey, indexedValueBytes, parseRecordKey } from './record-keys.ts'
import type { ParsedRecordKey } from './record-keys.ts'
import type { StoredValue } from './types.ts'

const NO_RECORD = new Uint8Array(0)

/** What `ExpiryIndexCounter` needs to know about its partition. Implemented by `PartitionCounters`. */
export interface Partition extends BucketRange {
  /** The partition's replicated clock, which log entries advance, as Unix time in ms. */
  readonly timeMs: number
  readonly entries: Pick<Catalog, 'buckets'>
  generation(bucket: Bucket, database: number): number
}

interface IndexPosition {
  readonly expiresAtMs: number
  readonly record: Uint8Array
}

/** A change of the expiry index: a record has entered it (`keyCount` is 1) or left it (`keyCount` is -1). */
export interface Change extends IndexPosition {
  readonly bucket: Bucket
  readonly keyCount: number
  readonly valueBytes: number
}

/** A page of one bucket's expiry index. `rest` is undefined if the index was read to its end. */
export interface ExpiryIndexPage {
  readonly bucket: Bucket
  readonly records: ReadonlyArray<{ readonly key: Uint8Array; readonly stored: StoredValue }>
  readonly rest: Uint8Array | undefined
}

export type ClientKey = ParsedRecordKey & { readonly kind: 'value' }

/**
 * Keeps statistics on the clients' keys in a partition's expiry index. This state is not replicated, and decides no
 * command's result.
 *
 * Each bucket's index has a cursor: all keys before it are counted, and no others. Writes before the cursor update the
 * counts, and it advances when the owner reads the index. So a count may be too low, but never too high.
 */
export abstract class ExpiryIndexCounter {
  protected readonly partition: Partition
  /**
   * For each bucket, the position in the expiry index up to which its expiring keys have been counted. A bucket without
   * an entry is fully counted.
   */
  readonly #cursors = new Map<Bucket, IndexPosition>()
  /**
   * The changes of the expiry index that happened during the current read of that index, and that are not counted yet.
   * Undefined while no read is in progress.
   */
  #changesDuringRead: Change[] | undefined

  constructor(partition: Partition) {
    this.partition = partition
  }

  /**
   * Forgets a database's counts. To be called when the database was cleared in all of the partition's buckets that had
   * its keys.
   */
  abstract onCleared(database: number): void

  /** Updates the counts for a key that has entered or left the expiry index. Not called for cleared keys. */
  protected abstract add(key: ClientKey, change: Change): void

  /** The expiry up to which the index should be read at the time `timeMs`. Both are Unix times in ms. */
  protected abstract horizonMs(timeMs: number): number

  /** Called after counts were added, to limit their memory. */
  protected shorten?(): void

  /**
   * Discards all counts. To be called when the partition's buckets change, or when their keys change without a call of
   * `count`.
   */
  reset(): void {
    this.#cursors.clear()
    this.#changesDuringRead = undefined
    for (const { bucket } of this.partition.entries.buckets)
      this.#cursors.set(bucket, { expiresAtMs: 0, record: NO_RECORD })
  }

  /**
   * Counts a record that enters the expiry index, or leaves it.
   * @param keyCount 1 or -1
   */
  count(bucket: Bucket, record: Uint8Array, expiresAtMs: number, keyCount: number, valueBytes: number): void {
    this.#count({ bucket, record, expiresAtMs, keyCount, valueBytes })
    this.shorten?.()
  }

  #count(change: Change): void {
    const place = this.#cursors.get(change.bucket)
    if (place === undefined || isBefore(change, place)) this.#add(change)
    else this.#changesDuringRead?.push(change)
  }

  #add(change: Change): void {
    const { bucket, record } = change
    const parsed = parseRecordKey(record)
    if (parsed.kind !== 'value' || parsed.generation !== this.partition.generation(bucket, parsed.database)) return
    this.add(parsed, change)
  }

  /** Marks all keys that expire at or after `expiresAtMs` as uncounted. Call it after dropping their counts. */
  protected rewind(expiresAtMs: number): void {
    const { first, last } = this.partition
    this.#changesDuringRead = undefined
    const end = { expiresAtMs, record: NO_RECORD }
    for (let bucket = first; bucket <= last; bucket++) {
      const place = this.#cursors.get(bucket)
      if (place === undefined || isBefore(end, place)) this.#cursors.set(bucket, end)
    }
  }

  /**
   * Lists where to continue reading the on-disk index of key expiry times. It has one entry for each bucket that may
   * have uncounted keys expiring by `horizonMs(timeMs)`. The bucket with the earliest uncounted expiry comes first.
   * @param timeMs the current wall-clock time
   */
  unread(timeMs: number): Array<{ readonly bucket: Bucket; readonly from: Uint8Array }> {
    const horizonMs = this.horizonMs(timeMs)
    return [...this.#cursors]
      .filter(([, { expiresAtMs }]) => expiresAtMs <= horizonMs)
      .sort(([, left], [, right]) => left.expiresAtMs - right.expiresAtMs)
      .map(([bucket, { expiresAtMs, record }]) => ({ bucket, from: expiryRecordKey(expiresAtMs, record) }))
  }

  /**
   * Starts tracking the changes made during a read of the expiry index. Call it at the moment when that read takes its
   * snapshot.
   * @returns a callback for the pages read, which must be called even if there are none. It throws {DecodeError}
   */
  beginReading(): (parts: readonly ExpiryIndexPage[]) => void {
    const meanwhile: Change[] = (this.#changesDuringRead = [])
    return (parts) => {
      if (this.#changesDuringRead !== meanwhile) return
      this.#changesDuringRead = undefined
      // Parses all pages before any count is updated, so that a damaged key leaves the state unchanged.
      const parsed = parts.map(({ bucket, records, rest }) => ({
        bucket,
        found: records.map(({ key, stored }): Change => {
          const { expiresAtMs, record } = parsePosition(key)
          return { bucket, expiresAtMs, record, keyCount: 1, valueBytes: indexedValueBytes(stored.value) }
        }),
        place: rest === undefined ? undefined : parsePosition(Uint8Array.from(rest))
      }))
      for (const { bucket, found, place } of parsed) {
        for (const change of found) this.#add(change)
        if (place === undefined) this.#cursors.delete(bucket)
        else this.#cursors.set(bucket, place)
      }
      for (const change of meanwhile) this.#count(change)
      this.shorten?.()
    }
  }
}

const isBefore = (left: IndexPosition, right: IndexPosition): boolean =>
  (left.expiresAtMs - right.expiresAtMs || Buffer.compare(left.record, right.record)) < 0

function parsePosition(key: Uint8Array): IndexPosition {
  const parsed = parseRecordKey(key)
  if (parsed.kind !== 'expiry') throw new DecodeError('the order by expiry has a record of another kind')
  return parsed
}
