import { compareKeys } from '../../../base/index.js'
import type { Bucket, BucketRange } from '../../../base/index.js'
import { dataRange, INDEX_SHARD_BUCKETS } from '../../../core/disk-format/index.js'
import { isIndexedRecord, parseRecordKey, recordText, valueRecordKey } from '../../../core/kv/index.js'
import type { StoredValue } from '../../../core/kv/index.js'
import type { KeySpan } from '../../../../protocols/kv/index.js'
import type { RangeRead, RangeResult } from '../../../ports/index.js'
import type { NodeContext } from '../../context/node-context.js'
import { coversBucket, indexSpan, parseIndexKey } from '../../persistence/key-index.js'
import type { IndexedKey } from '../../persistence/key-index.js'
import { recordOf } from '../../persistence/range-reader.js'
import type { BucketRecord, RangeOutcome } from '../../persistence/range-reader.js'
import { isInSpan } from './key-spans.js'

/** The bytes that one read takes from the key index, so that one job of the disk can read all shards. */
const INDEX_BYTES_MAX = 512 * 1024

/** A read of the first keys of a span in some buckets. The limits are those of `RangeRead`. */
export interface SourceRead extends Pick<RangeRead, 'reverse' | 'countMax' | 'bytesMax' | 'headsSuffice'> {
  /** For the key index, a result of `splitByIndexShard`. */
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
  /** By how many records the read fell short of `countMax` because the index listed keys that did not count. */
  readonly skippedCount?: number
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
 */
export class IndexReader {
  readonly #node: Pick<NodeContext, 'ranges' | 'writeBuffer' | 'doubleBuffer'>

  constructor(node: Pick<NodeContext, 'ranges' | 'writeBuffer' | 'doubleBuffer'>) {
    this.#node = node
  }

  /** Calls `plan` and `done` as `RangeReader.read` does. */
  read(plan: () => readonly SourceRead[], done: (outcome: RangeOutcome<SourceResult>) => void): void {
    let reads: readonly SourceRead[] = []
    this.list(
      () => (reads = plan()),
      (listed) => (listed.kind === 'read' ? this.#lookUp(reads, listed.results, done) : done(listed))
    )
  }

  /** Lists the keys that may exist, without reading their records. `bytesMax` is ignored. */
  list(plan: () => readonly SourceRead[], done: (outcome: RangeOutcome<Candidates>) => void): void {
    let reads: readonly SourceRead[] = []
    let unflushed: Candidate[][] = []
    this.#node.ranges.readRaw(
      () => {
        reads = plan()
        unflushed = this.#listUnflushed(reads)
        return reads.map(({ buckets: { first, last }, span, reverse, countMax }) => ({
          ...indexSpan(first, this.#node.doubleBuffer.now[first] === true, span),
          reverse,
          // The shard may also have the keys of other buckets.
          countMax: Math.ceil((countMax * INDEX_SHARD_BUCKETS) / (last - first + 1)),
          bytesMax: INDEX_BYTES_MAX
        }))
      },
      (outcome) => {
        if (outcome.kind !== 'read') return done(outcome)
        done({ kind: 'read', results: reads.map((read, at) => merge(read, outcome.results[at]!, unflushed[at]!)) })
      }
    )
  }

  /** For each read, the keys of the applied writes that the index on the disk may lack. */
  #listUnflushed(reads: readonly SourceRead[]): Candidate[][] {
    const { writeBuffer } = this.#node
    const found = reads.map((): Candidate[] => [])
    const add = (bucket: Bucket, record: Uint8Array): void => {
      const at = reads.findIndex(({ buckets }) => coversBucket(buckets, bucket))
      if (at < 0 || !isIndexedRecord(record)) return
      const { key, generation } = parseRecordKey(record) as IndexedKey
      if (isInSpan(reads[at]!.span, key)) found[at]!.push({ bucket, key, generation })
    }
    for (const write of writeBuffer.unflushed) add(write.bucket, write.key)
    for (const { buckets } of reads)
      for (let bucket = buckets.first; bucket <= buckets.last; bucket++)
        for (const block of writeBuffer.blocksOf(bucket)) block.forEachRecord((record) => add(bucket, record))
    return found
  }

  #lookUp(
    reads: readonly SourceRead[],
    listed: readonly Candidates[],
    done: (outcome: RangeOutcome<SourceResult>) => void
  ): void {
    const { ranges, writeBuffer, doubleBuffer } = this.#node
    let lookUps: LookUp[][] = []
    const planOne = ({ bucket, key, generation }: Candidate): LookUp => {
      const record = valueRecordKey(0, generation, key)
      const known = writeBuffer.get(bucket, record, recordText(bucket, record))
      return { key, record, storageKey: known ? undefined : doubleBuffer.dataKey(bucket, record), stored: known?.value }
    }
    ranges.readRaw(
      () => {
        lookUps = listed.map(({ keys }) => keys.map(planOne))
        return reads.map(({ buckets, bytesMax, headsSuffice = false }, at) => ({
          ...dataRange(buckets, doubleBuffer.now[buckets.first]),
          keys: lookUps[at]!.flatMap(({ storageKey }) => storageKey ?? []),
          reverse: false,
          countMax: lookUps[at]!.length + 1,
          bytesMax,
          headsSuffice,
          givesDamage: true
        }))
      },
      (outcome) => {
        if (outcome.kind !== 'read') return done(outcome)
        const results = reads.map((read, at) => collect(read, listed[at]!, lookUps[at]!, outcome.results[at]!))
        done({ kind: 'read', results })
      }
    )
  }
}

/** Merges the keys from the index with those of unflushed writes, as far as the index was read. */
function merge(read: SourceRead, { entries, isExhausted }: RangeResult, unflushed: readonly Candidate[]): Candidates {
  const { buckets, generations, reverse, countMax } = read
  const compare = (one: Candidate, other: Candidate): number => compareKeys(one.key, other.key) * (reverse ? -1 : 1)
  const isCurrent = ({ bucket, generation }: Candidate): boolean => generations[bucket - buckets.first] === generation
  const stored = entries.map(({ key }) => parseIndexKey(key))
  const last = isExhausted ? undefined : stored.at(-1)
  if (!isExhausted && last === undefined) return { keys: [], isExhausted, after: undefined }
  let keys: Candidate[] = stored.filter(isCurrent)
  // The last key may also be in the index with its current generation, beyond what was read.
  if (last !== undefined && !isCurrent(last) && coversBucket(buckets, last.bucket))
    keys.push({ ...last, generation: generations[last.bucket - buckets.first]! })
  for (const each of unflushed) if (isCurrent(each) && (last === undefined || compare(each, last) <= 0)) keys.push(each)
  keys = keys.sort(compare).filter((each, at, all) => at === 0 || compare(all[at - 1]!, each) !== 0)
  if (keys.length <= countMax) return { keys, isExhausted, after: last?.key }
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
    const found = isOnDisk ? recordOf(record, entry, true) : stored && { key: record, stored }
    if (found === undefined) continue
    records.push(found)
    sizeBytes += record.length + found.stored.value.length
  }
  const { isExhausted } = listed
  return { records, isExhausted, after: listed.after, skippedCount: isExhausted ? 0 : read.countMax - records.length }
}
