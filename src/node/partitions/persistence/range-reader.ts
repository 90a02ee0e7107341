import { assert, compareKeys, DecodeError, Semaphore, toBucket, unlessUndecodable } from '../../../base/index.ts'
import type { Bucket, BucketRange, Revision } from '../../../base/index.ts'
import {
  DATA_KEY_OVERHEAD_BYTES,
  dataKey,
  decodeRecordHeader,
  decodeValueHeader,
  decodeValueRecord
} from '../../../core/disk-format/index.ts'
import { STRING_TAG, storedValue } from '../../../../protocols/kv/index.ts'
import { PageOverlay } from '../../../core/kv/index.ts'
import type { StoredValue, WriteBuffer } from '../../../core/kv/index.ts'
import type {
  Completion,
  Damage,
  DiskReader,
  ReadView,
  Effects,
  KeyRange,
  RangeEntry,
  RangeRead,
  RangeResult,
  Turn
} from '../../../ports/index.ts'
import type { BucketDoubleBuffer } from './bucket-double-buffer.ts'

/** The concurrent jobs. Each may hold `RANGE_READS_BYTES_MAX` in memory, and a few more results. */
const RUNNING_MAX = 4
/** How many range read jobs may wait for the disk. Further jobs fail. */
const WAITING_MAX = 4096

/** A read of record keys in one bucket. `bytesMax` counts the records as they are stored. */
export interface BucketRead extends RangeRead {
  readonly bucket: Bucket
}

export interface BucketRecord {
  /** The key of the record, without the bucket's prefix (`src/core/kv/record-keys.ts`). */
  readonly key: Uint8Array
  /** With `headsSuffice`, a large value may be left empty. */
  readonly stored: StoredValue
  /** The real size of a value that was left empty. */
  readonly valueBytes?: number
  /** With `givesDamage`. `stored` then has only the header, or nothing if that is lost too. */
  readonly damage?: Damage
  /** Set if `damage.bytes` is an intact hole. */
  readonly isHole?: true
}

export interface BucketResult {
  /** In the order of the read. There may be fewer than the limits allow, even none, although the range has more. */
  readonly records: readonly BucketRecord[]
  /** The part of the range that is still to be read, or undefined if nothing is left. */
  readonly rest: KeyRange | undefined
  /** The record key that was examined last, which may be that of a deleted record. Undefined if there was none. */
  readonly last: Uint8Array | undefined
}

/** `isDamage` is false if the reader is overloaded, or the database is being reopened. */
export type RangeOutcome<Result> =
  | { readonly kind: 'read'; readonly results: readonly Result[] }
  | { readonly kind: 'failed'; readonly reason: string; readonly isDamage: boolean }

/** The parts of the node that `RangeReader` works with. */
export interface RangeReaderParts {
  readonly effects: Effects
  readonly disk: DiskReader
  readonly doubleBuffer: BucketDoubleBuffer
  readonly writeBuffer: WriteBuffer
  readonly turn: Turn
}

/** The applied state of some buckets at one moment. Its `readView` has to be closed. */
export interface FrozenState {
  readonly readView: ReadView
  readonly doubleBuffer: Pick<BucketDoubleBuffer, 'dataKey'>
  readonly writeBuffer: Pick<WriteBuffer, 'unflushed' | 'blocksOf'>
}

interface Job {
  readonly readView: ReadView | undefined
  readonly plan: () => readonly RangeRead[]
  readonly done: (outcome: RangeOutcome<RangeResult>) => void
}

/** An applied write that the disk may not have yet. `stored` is undefined for a deletion. */
interface Unflushed {
  readonly key: Uint8Array
  readonly stored: StoredValue | undefined
}

/**
 * Reads key ranges from the disk for a node's components, without blocking a turn. Only a few jobs run at once, and the
 * others are queued. So a job specifies its reads with a function, `plan`, which is called when the job begins: at
 * once, unless it is queued. All reads of the job see the state at that moment, so `plan` is the place to look at a
 * replica's state. It may return no reads. `done` is called once, always in a later turn.
 */
export class RangeReader {
  /** The total bytes of keys and values read from the disk since startup. */
  readBytes = 0
  readonly #parts: RangeReaderParts
  readonly #running = new Map<number, Job['done']>()
  readonly #rejected = new Map<number, Job['done']>()
  readonly #turns = new Semaphore(() => this.#running.size < RUNNING_MAX)
  #jobCount = 0

  constructor(parts: RangeReaderParts) {
    this.#parts = parts
  }

  /** Takes a point-in-time view of these buckets' applied state. @throws {DiskError} */
  freeze({ first, last }: BucketRange): FrozenState {
    const { disk, doubleBuffer, writeBuffer } = this.#parts
    const isBack = [...doubleBuffer.now]
    // Copy the writes, because the next write of a key changes the write buffer's object.
    const unflushed = [...writeBuffer.unflushed]
      .filter(({ bucket }) => bucket >= first && bucket <= last)
      .map(({ bucket, key, text, value }) => ({ bucket, key, text, value }))
    const blocks = Array.from({ length: last - first + 1 }, (_, at) => writeBuffer.blocksOf(toBucket(first + at)))
    return {
      readView: disk.readView(),
      doubleBuffer: { dataKey: (bucket, key) => dataKey(bucket, key, isBack[bucket]) },
      writeBuffer: { unflushed, blocksOf: (bucket) => blocks[bucket - first] ?? [] }
    }
  }

  /** Reads the applied state, or a `frozen` one, with the changes that are not on the disk yet. */
  read(
    plan: () => readonly BucketRead[],
    done: (outcome: RangeOutcome<BucketResult>) => void,
    frozen?: FrozenState
  ): void {
    const { doubleBuffer, writeBuffer } = frozen ?? this.#parts
    let reads: readonly BucketRead[] = []
    let unflushed: readonly Unflushed[][] = []
    this.readRaw(
      () => {
        reads = plan()
        unflushed = collectUnflushed(writeBuffer, reads)
        return reads.map(
          ({ bucket, from, to, reverse, countMax, bytesMax, headsSuffice = false, givesDamage = false }) => ({
            from: doubleBuffer.dataKey(bucket, from),
            to: doubleBuffer.dataKey(bucket, to),
            reverse,
            countMax,
            bytesMax,
            headsSuffice,
            givesDamage
          })
        )
      },
      (outcome) => {
        done(outcome.kind === 'read' ? decodeResults(reads, outcome.results, unflushed) : outcome)
      },
      frozen?.readView
    )
  }

  /** Reads storage keys as they are on the disk, without the pending commit, and verifies no checksum. */
  readRaw(
    plan: () => readonly RangeRead[],
    done: (outcome: RangeOutcome<RangeResult>) => void,
    readView?: ReadView
  ): void {
    if (this.#turns.waitingCount < WAITING_MAX) {
      this.#turns.acquire(0, { resume: () => this.#begin({ plan, done, readView }) })
      return
    }
    const job = ++this.#jobCount
    this.#rejected.set(job, done)
    this.#parts.turn.input({
      kind: 'work-done',
      completion: {
        kind: 'ranges-read',
        job,
        outcome: { code: 'closed', reason: `${WAITING_MAX} range reads are waiting for the disk` }
      }
    })
  }

  onCompleted({ job, outcome }: Completion & { readonly kind: 'ranges-read' }): void {
    const done = this.#running.get(job) ?? this.#rejected.get(job)
    assert(done !== undefined, 'a range read ended that was not begun')
    if (!this.#running.delete(job)) this.#rejected.delete(job)
    if (!('code' in outcome))
      for (const { entries } of outcome)
        for (const { key, value } of entries) this.readBytes += key.length + value.length
    done(
      'code' in outcome
        ? { kind: 'failed', reason: outcome.reason, isDamage: outcome.code !== 'closed' }
        : { kind: 'read', results: outcome }
    )
    this.#turns.wake()
  }

  #begin({ plan, done, readView }: Job): void {
    const job = ++this.#jobCount
    this.#running.set(job, done)
    this.#parts.effects.emit({ kind: 'read-ranges', job, reads: plan(), ...(readView && { readView }) })
  }
}

/** For each range read, copies the unflushed writes within the range, sorted in the read's direction. */
function collectUnflushed(writeBuffer: FrozenState['writeBuffer'], reads: readonly BucketRead[]): Unflushed[][] {
  const found = reads.map((read) => ({ read, writes: [] as Unflushed[] }))
  const byBucket = new Map<Bucket, typeof found>()
  for (const each of found) byBucket.getOrInsert(each.read.bucket, []).push(each)
  for (const { read, writes } of found)
    for (const block of writeBuffer.blocksOf(read.bucket))
      block.forEachRecord((key, stored) => {
        if (isWithin(key, read)) writes.push({ key, stored })
      })
  for (const write of writeBuffer.unflushed) {
    const ofBucket = byBucket.get(write.bucket)
    if (ofBucket === undefined) continue
    const { key } = write
    for (const { read, writes } of ofBucket) if (isWithin(key, read)) writes.push({ key, stored: write.value })
  }
  // The writes were collected oldest first and the sort is stable, so the last write of each key is its newest.
  return found.map(({ read, writes }) =>
    writes
      .sort((a, b) => (read.reverse ? compareKeys(b.key, a.key) : compareKeys(a.key, b.key)))
      .filter(({ key }, at) => at === writes.length - 1 || compareKeys(key, writes[at + 1]!.key) !== 0)
  )
}

const isWithin = (key: Uint8Array, { from, to }: KeyRange): boolean =>
  compareKeys(key, from) >= 0 && compareKeys(key, to) < 0

function decodeResults(
  reads: readonly BucketRead[],
  results: readonly RangeResult[],
  unflushed: readonly Unflushed[][]
): RangeOutcome<BucketResult> {
  try {
    return { kind: 'read', results: reads.map((read, at) => mergeUnflushed(read, results[at]!, unflushed[at]!)) }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    return { kind: 'failed', reason: error.message, isDamage: true }
  }
}

/**
 * Merges the unflushed writes into the entries that were read from the disk. A write whose key comes after the last of
 * those entries is included only if the disk has no more entries in the range.
 * @throws {DecodeError}
 */
function mergeUnflushed(
  read: BucketRead,
  { entries, isExhausted }: RangeResult,
  unflushed: readonly Unflushed[]
): BucketResult {
  const records: BucketRecord[] = []
  const direction = read.reverse ? -1 : 1
  let entryAt = 0
  let writeAt = 0
  let sizeBytes = 0
  let last: Uint8Array | undefined
  while (records.length < read.countMax && sizeBytes <= read.bytesMax) {
    const entry = entries[entryAt]
    const write = unflushed[writeAt]
    if (entry === undefined && !isExhausted) break
    let next = write
    if (entry !== undefined) {
      const key = entry.key.subarray(DATA_KEY_OVERHEAD_BYTES)
      const order = write === undefined ? -1 : direction * Buffer.compare(key, write.key)
      if (order <= 0) entryAt++
      if (order < 0) next = recordOf(key, entry, read.givesDamage === true)
      else if (order === 0 && write!.stored instanceof PageOverlay)
        next = withOverlay(recordOf(key, entry, read.givesDamage === true), write!.stored)
      if (order >= 0) writeAt++
    } else writeAt++
    if (next === undefined) return { records, rest: undefined, last }
    if (next.stored instanceof PageOverlay) throw new DecodeError('a record is missing below its changed pages')
    last = next.key
    if (next.stored === undefined) continue
    records.push(next as BucketRecord)
    sizeBytes += next.key.length + next.stored.value.length
  }
  return {
    records,
    rest: last === undefined ? { from: read.from, to: read.to } : rangeAfter(read, last, read.reverse),
    last
  }
}

const NO_HEAD: StoredValue = storedValue(new Uint8Array(0), 0 as Revision, undefined, STRING_TAG)

/**
 * Decodes one entry of a range read into a record.
 * @throws {DecodeError} if the entry is damaged. With `givesDamage`, the damage is reported in the
 * record instead
 */
export function recordOf(key: Uint8Array, entry: RangeEntry, givesDamage: boolean): BucketRecord {
  const { damage } = entry
  try {
    if (damage === undefined && entry.isHead === true)
      return { key, stored: decodeValueHeader(entry.key, entry.value), valueBytes: entry.restBytes ?? 0 }
    if (damage === undefined) return { key, stored: decodeValueRecord(entry.key, entry.value) }
    return { key, stored: damage.head === undefined ? NO_HEAD : decodeValueHeader(entry.key, damage.head.head), damage }
  } catch (error) {
    if (!givesDamage || !(error instanceof DecodeError)) throw error
    const hole = holeHeadOf(entry)
    const found = { key: entry.key, reason: error.message, bytes: entry.value }
    return hole === undefined
      ? { key, stored: NO_HEAD, damage: found }
      : { key, stored: hole, damage: found, isHole: true }
  }
}

/**
 * The record that results from buffered pages over one that was read. If that is damaged, nothing of it is passed on:
 * a copy that another replica has of it would be outdated.
 */
export function withOverlay({ key, stored, valueBytes, damage }: BucketRecord, overlay: PageOverlay): BucketRecord {
  if (damage !== undefined) return { key, stored: NO_HEAD, damage: { key: damage.key, reason: damage.reason } }
  if (valueBytes === undefined) return { key, stored: overlay.over(stored.value) }
  return {
    key,
    stored: storedValue(NO_HEAD.value, overlay.revision, overlay.expiresAtMs, STRING_TAG),
    valueBytes: overlay.sizeBytes
  }
}

function holeHeadOf({ key, value }: RangeEntry): StoredValue | undefined {
  const head = unlessUndecodable(() => decodeRecordHeader(key, value))
  return head && storedValue(NO_HEAD.value, head.revision, head.expiresAtMs, head.typeTag)
}

/** The part of a range that follows `key`, in ascending order or with `reverse` in descending order. */
export function rangeAfter({ from, to }: KeyRange, key: Uint8Array, reverse: boolean): KeyRange {
  return reverse ? { from, to: key } : { from: Buffer.concat([key, ZERO]), to }
}

const ZERO = Uint8Array.of(0)
