import { compareKeys } from '../../../../base/index.ts'
import type { Bucket, BucketRange } from '../../../../base/index.ts'
import { ALL_BUCKETS, dataRange, INDEX_SHARD_BUCKETS } from '../../../../core/disk-format/index.ts'
import { isIndexedRecord, PageOverlay, parseRecordKey, recordText, valueRecordKey } from '../../../../core/kv/index.ts'
import type { StoredValue } from '../../../../core/kv/index.ts'
import type { KeySpan } from '../../../../../protocols/kv/index.ts'
import type { KeyRange, RangeRead, RangeResult } from '../../../../ports/index.ts'
import type { StoreContext } from '../../context.ts'
import {
  coversBucket,
  indexSpan,
  parseIndexKey,
  recordOf,
  splitByIndexShard,
  withOverlay
} from '../../../partitions/index.ts'
import type { BucketRecord, IndexedKey, RangeOutcome } from '../../../partitions/index.ts'
import { isInSpan } from './key-spans.ts'

/** The bytes that one read takes from a shard of the key index, so that one job of the disk can read all shards. */
const SHARD_BYTES_MAX = 512 * 1024
const ALL_DATA: KeyRange = { from: dataRange(ALL_BUCKETS).from, to: dataRange(ALL_BUCKETS, true).to }

/** A read of the first keys of a span in some buckets. The limits are those of `RangeRead`. */
export interface SourceRead extends Pick<RangeRead, 'reverse' | 'countMax' | 'bytesMax' | 'headsSuffice'> {
  readonly buckets: BucketRange
  /** The database's generation in each of the buckets. */
  readonly generations: readonly number[]
  readonly span: KeySpan
}

export interface SourceResult {
  /** There may be fewer records than the limits allow, even none. A damaged one has `damage`. */
  readonly records: readonly BucketRecord[]
  readonly isExhausted: boolean
  /** Unless `isExhausted`, the client's key up to which the span was read. Undefined if the disk left the read out. */
  readonly after: Uint8Array | undefined
  /** By how many records the read fell short of `countMax`, because the index listed keys that did not count. */
  readonly skippedCount?: number
  /** The time that decides which of `records` have expired, if they are from a later moment than the plan. */
  readonly timeMs?: number
}

type Candidate = IndexedKey & { readonly bucket: Bucket }

/** The keys that may exist, in the order of the read. */
interface Candidates extends Omit<SourceResult, 'records'> {
  readonly keys: readonly Candidate[]
}

/** A candidate's record: its `storageKey` if the disk is needed, and otherwise its value, if it has one. */
interface LookUp {
  readonly key: Uint8Array
  readonly record: Uint8Array
  readonly storageKey: Uint8Array | undefined
  readonly stored: StoredValue | undefined
}

/**
 * Reads database 0 in key order through the key index. It lists the keys that may exist when the read begins, and then
 * looks up their records. So a key that exists throughout is found, and each value is from a moment during the read.
 *
 * `plan` and `done` are called as by `RangeReader.read`. If `plan` returns no read, there is no result.
 */
export class IndexReader {
  readonly #node: Pick<StoreContext, 'ranges' | 'writeBuffer' | 'doubleBuffer'>

  constructor(node: Pick<StoreContext, 'ranges' | 'writeBuffer' | 'doubleBuffer'>) {
    this.#node = node
  }

  /** @param timeMs returns the time that decides what has expired now */
  read(
    plan: () => SourceRead | undefined,
    timeMs: () => number,
    done: (outcome: RangeOutcome<SourceResult>) => void
  ): void {
    let read: SourceRead | undefined
    this.#list(
      () => (read = plan()),
      (listed) => {
        if (listed.kind !== 'read') done(listed)
        else if (read === undefined) done({ kind: 'read', results: [] })
        else this.#lookUp(read, listed.results[0]!, timeMs, done)
      }
    )
  }

  /** Lists the keys that may exist, without reading their records. `bytesMax` is ignored. */
  #list(plan: () => SourceRead | undefined, done: (outcome: RangeOutcome<Candidates>) => void): void {
    let read: SourceRead | undefined
    let unflushed: Candidate[] = []
    this.#node.ranges.readRaw(
      () => {
        if ((read = plan()) === undefined) return []
        const { buckets, span, reverse } = read
        const sides = this.#node.doubleBuffer.now
        const shards = splitByIndexShard(buckets, sides)
        unflushed = this.#listUnflushed(read)
        // A shard may also have the keys of other buckets. Of several shards, the one that ends first limits the
        // result, so each is read for three standard deviations more than its mean share.
        const mean = (read.countMax * INDEX_SHARD_BUCKETS) / (buckets.last - buckets.first + 1)
        const countMax = Math.ceil(mean === read.countMax ? mean : mean + 3 * Math.sqrt(mean) + 1)
        return shards.map(({ first }) => ({
          ...indexSpan(first, sides[first] === true, span),
          reverse,
          countMax,
          bytesMax: SHARD_BYTES_MAX
        }))
      },
      (outcome) => {
        if (outcome.kind !== 'read') done(outcome)
        else done({ kind: 'read', results: read === undefined ? [] : [merge(read, outcome.results, unflushed)] })
      }
    )
  }

  /** The keys of the applied writes that the index on the disk may lack. */
  #listUnflushed({ buckets, span }: SourceRead): Candidate[] {
    const { writeBuffer } = this.#node
    const found: Candidate[] = []
    const add = (bucket: Bucket, record: Uint8Array): void => {
      if (!isIndexedRecord(record)) return
      const { key, generation } = parseRecordKey(record) as IndexedKey
      if (isInSpan(span, key)) found.push({ bucket, key, generation })
    }
    for (const write of writeBuffer.unflushed) if (coversBucket(buckets, write.bucket)) add(write.bucket, write.key)
    for (let bucket = buckets.first; bucket <= buckets.last; bucket++)
      for (const block of writeBuffer.blocksOf(bucket)) block.forEachRecord((record) => add(bucket, record))
    return found
  }

  #lookUp(
    read: SourceRead,
    listed: Candidates,
    readTimeMs: () => number,
    done: (outcome: RangeOutcome<SourceResult>) => void
  ): void {
    const { ranges, writeBuffer, doubleBuffer } = this.#node
    let lookUps: LookUp[] = []
    let timeMs = 0
    ranges.readRaw(
      () => {
        timeMs = readTimeMs()
        lookUps = listed.keys.map(({ bucket, key, generation }) => {
          const record = valueRecordKey(0, generation, key)
          const known = writeBuffer.get(bucket, record, recordText(bucket, record))
          const storageKey =
            known === undefined || known.value instanceof PageOverlay ? doubleBuffer.dataKey(bucket, record) : undefined
          return { key, record, storageKey, stored: known?.value }
        })
        const keys = lookUps.flatMap(({ storageKey }) => storageKey ?? [])
        const { bytesMax, headsSuffice = false } = read
        return [
          { ...ALL_DATA, keys, reverse: false, countMax: keys.length + 1, bytesMax, headsSuffice, givesDamage: true }
        ]
      },
      (outcome) =>
        done(
          outcome.kind === 'read'
            ? { kind: 'read', results: [{ ...collect(read, listed, lookUps, outcome.results[0]!), timeMs }] }
            : outcome
        )
    )
  }
}

/** Merges the keys of the shards and of unflushed writes, as far as all shards were read. */
function merge(read: SourceRead, shards: readonly RangeResult[], unflushed: readonly Candidate[]): Candidates {
  const { buckets, generations, reverse, countMax } = read
  const compare = (one: Candidate, other: Candidate): number => compareKeys(one.key, other.key) * (reverse ? -1 : 1)
  const found = [...unflushed]
  let last: Candidate | undefined
  for (const { entries, isExhausted } of shards) {
    for (const { key } of entries) found.push(parseIndexKey(key))
    if (isExhausted) continue
    if (entries.length === 0) return { keys: [], isExhausted, after: undefined }
    if (last === undefined || compare(found.at(-1)!, last) < 0) last = found.at(-1)
  }
  // The last key may also be in the index with its current generation, beyond what was read.
  if (last !== undefined) found.push({ ...last, generation: generations[last.bucket - buckets.first] ?? -1 })
  const keys = found
    .filter((each) => generations[each.bucket - buckets.first] === each.generation)
    .filter((each) => last === undefined || compare(each, last) <= 0)
    .sort(compare)
    .filter((each, at, all) => at === 0 || compare(all[at - 1]!, each) !== 0)
  if (keys.length <= countMax) return { keys, isExhausted: last === undefined, after: last?.key }
  return { keys: keys.slice(0, countMax), isExhausted: false, after: keys[countMax - 1]!.key }
}

/** Combines the records from memory with those from the disk, up to the byte limit of the read. */
function collect(read: SourceRead, listed: Candidates, lookUps: readonly LookUp[], disk: RangeResult): SourceResult {
  const records: BucketRecord[] = []
  let [entryAt, sizeBytes] = [0, 0]
  let after: Uint8Array | undefined
  for (const { key, record, storageKey, stored } of lookUps) {
    const entry = storageKey && disk.entries[entryAt]
    if (sizeBytes > read.bytesMax || (storageKey && entry === undefined && !disk.isExhausted))
      return { records, isExhausted: false, after }
    after = key
    const isOnDisk = entry !== undefined && compareKeys(entry.key, storageKey!) === 0
    if (isOnDisk) entryAt++
    const onDisk = isOnDisk ? recordOf(record, entry, true) : undefined
    const found =
      stored instanceof PageOverlay
        ? onDisk && withOverlay(onDisk, stored)
        : (onDisk ?? (stored && { key: record, stored }))
    if (found === undefined) continue
    records.push(found)
    sizeBytes += record.length + found.stored.value.length
  }
  const { isExhausted } = listed
  return { records, isExhausted, after: listed.after, skippedCount: isExhausted ? 0 : read.countMax - records.length }
}
