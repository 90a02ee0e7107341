import { compareKeys } from '../../base/index.ts'
import { DiskError, RANGE_READS_BYTES_MAX } from '../../ports/index.ts'
import type { DiskEntry, KeyRange, RangeEntry, RangeRead, RangeResult } from '../../ports/index.ts'
import { attempt } from './errors.ts'
import type { FrozenMemtable } from './memtable.ts'
import { largeHeadOf, loadedSizeOf } from './reference.ts'

export type RangesDone = (outcome: readonly RangeResult[] | DiskError) => void

/** Divides a range into the part up to and including `last`, and the rest, in the direction in which it is read. */
export function divideAfter({ from, to }: KeyRange, last: Uint8Array, reverse = false): [KeyRange, KeyRange] {
  const cut = reverse ? last : Buffer.concat([last, Buffer.of(0)])
  const below = { from, to: cut }
  const above = { from: cut, to }
  return reverse ? [above, below] : [below, above]
}

/**
 * A range read that merges the database with the memtable. If the memtable has deleted entries that the database
 * returned, it reads further entries from the database to make up for them.
 */
class MergedRangeRead {
  readonly entries: RangeEntry[] = []
  sizeBytes = 0
  state: 'new' | 'begun' | 'limited' | 'exhausted' = 'new'
  readonly #read: RangeRead
  readonly #memtable: FrozenMemtable
  readonly #largeValueBytes: number
  /** What the database has yet to read. */
  #rest: Pick<RangeRead, 'from' | 'to' | 'keys'>

  constructor(read: RangeRead, memtable: FrozenMemtable, largeValueBytes: number) {
    this.#largeValueBytes = largeValueBytes
    this.#read = this.#rest = read
    this.#memtable = memtable
  }

  get next(): RangeRead {
    const { reverse, countMax, bytesMax } = this.#read
    const { from, to } = this.#rest
    if (this.state === 'new') return this.#read
    if (this.#rest.keys !== undefined) return { ...this.#read, ...this.#rest }
    return {
      from,
      to,
      reverse,
      bytesMax,
      countMax: countMax - this.entries.length + this.#memtable.within(this.#rest).length
    }
  }

  /**
   * Takes the database's result for the range that `next` has requested, merges it with the memtable, and adds the
   * entries to this read.
   * @throws {DiskError}
   */
  take({ entries, isExhausted }: RangeResult): void {
    const { countMax, bytesMax, headsSuffice = false } = this.#read
    if (!isExhausted && entries.length === 0) return // the database has left this read out
    this.state = isExhausted ? 'exhausted' : 'begun'
    const { keys } = this.#rest
    for (const stored of keys ? this.#mergeKeys(keys, entries, isExhausted) : this.#mergeRange(entries, isExhausted)) {
      const head =
        headsSuffice !== false ? largeHeadOf(stored, headsSuffice === 'all' ? 0 : this.#largeValueBytes) : undefined
      const entry: RangeEntry =
        head === undefined ? stored : { key: stored.key, value: head.head, isHead: true, restBytes: head.restBytes }
      this.sizeBytes += head === undefined ? loadedSizeOf(stored) : stored.key.length + entry.value.length
      if (this.entries.push(entry) < countMax && this.sizeBytes <= bytesMax) continue
      this.state = 'limited'
      return
    }
  }

  #mergeRange(entries: readonly DiskEntry[], isExhausted: boolean): DiskEntry[] {
    const { reverse } = this.#read
    let covered: KeyRange = this.#rest
    if (!isExhausted) [covered, this.#rest] = divideAfter(covered, entries.at(-1)!.key, reverse)
    return this.#memtable.mergeWith(entries, covered, reverse)
  }

  #mergeKeys(keys: readonly Uint8Array[], entries: readonly DiskEntry[], isExhausted: boolean): DiskEntry[] {
    const merged: DiskEntry[] = []
    let keyAt = 0
    for (let at = 0; keyAt < keys.length && (isExhausted || at < entries.length); keyAt++) {
      const key = keys[keyAt]!
      const stored = at < entries.length && compareKeys(entries[at]!.key, key) === 0 ? entries[at++] : undefined
      const change = this.#memtable.get(key)
      const entry = change === undefined ? stored : change.kind === 'put' ? { key, value: change.value } : undefined
      if (entry !== undefined) merged.push(entry)
    }
    this.#rest = { ...this.#rest, keys: keys.slice(keyAt) }
    return merged
  }
}

/**
 * Implements `Disk.readRanges` over a database and a memtable. Values that are stored in segments are returned as
 * references, but count towards the byte limits with their full sizes.
 * @param readDatabase must read from the same snapshot each time
 */
export function readMerged(
  reads: readonly RangeRead[],
  memtable: FrozenMemtable,
  largeValueBytes: number,
  readDatabase: (reads: readonly RangeRead[], done: RangesDone) => void,
  done: RangesDone
): void {
  const all = reads.map((read) => new MergedRangeRead(read, memtable, largeValueBytes))
  let totalBytes = 0
  const isOpen = ({ state }: MergedRangeRead): boolean =>
    state === 'begun' || (state === 'new' && totalBytes < RANGE_READS_BYTES_MAX)
  const take = (open: readonly MergedRangeRead[], results: readonly RangeResult[]): MergedRangeRead[] => {
    for (const [at, progress] of open.entries()) {
      const beforeBytes = progress.sizeBytes
      if (isOpen(progress)) progress.take(results[at]!)
      totalBytes += progress.sizeBytes - beforeBytes
    }
    return open.filter(isOpen)
  }
  const round = (open: readonly MergedRangeRead[]): void => {
    readDatabase(
      open.map(({ next }) => next),
      (results) => {
        const left = results instanceof DiskError ? results : attempt(() => take(open, results))
        if (left instanceof DiskError) done(left)
        else if (left.length > 0) round(left)
        else done(all.map(({ entries, state }) => ({ entries, isExhausted: state === 'exhausted' })))
      }
    )
  }
  round(all)
}
