import { toBucket, writeBucketLock, writePendingCommit, Writer } from '../../../base/index.ts'
import type { Bucket, BucketRange, Hasher } from '../../../base/index.ts'
import { indexRange } from '../../../core/disk-format/index.ts'
import type { DataKey } from '../../../core/disk-format/index.ts'
import { isIndexedRecord, isValueRecord } from '../../../core/kv/index.ts'
import { isReadError, RANGE_READS_BYTES_MAX } from '../../../ports/index.ts'
import type { KeyRange } from '../../../ports/index.ts'
import type { IntegrityContext } from '../context.ts'
import type {
  BucketRead,
  BucketRecord,
  BucketResult,
  FetchResult,
  FrozenState,
  KvMachine,
  RequestQueue
} from '../../partitions/index.ts'
import { indexKeyOf, peekStored } from '../../partitions/index.ts'
import { finishHash, hashRecords } from './bucket-hash.ts'
import { COST, SMALL_BUCKET_COST, STEP_COST } from './throttle.ts'
import type { SteppedScan } from './throttle.ts'
import { MISCOUNTED, NO_VOTE } from './verdict.ts'

/** The key range that covers all records of a bucket (`src/core/kv/record-keys.ts`). */
const WHOLE_BUCKET: KeyRange = { from: new Uint8Array(0), to: Uint8Array.of(0xff, 0xff) }
const STEP_RECORDS_MAX = STEP_COST / COST.record
const STEP_BUCKETS_MAX = STEP_COST / COST.read

/**
 * The faults that a scan can find in a bucket, from the mildest to the worst. `lost`: no member has a good copy of a
 * record. `open`: a damaged record is not repaired yet. `unreadable`: the bucket cannot be read.
 */
const FAULTS = ['none', 'repaired', 'lost', 'open', 'unreadable'] as const
type Fault = (typeof FAULTS)[number]

const FAULT_BY_FETCHED = {
  record: 'repaired',
  overwritten: 'repaired',
  lost: 'lost',
  unknown: 'open'
} as const satisfies Record<FetchResult['kind'], Fault>

/** The scan result for one bucket. */
export interface BucketScanResult {
  readonly bucket: Bucket
  /** The bucket's key count according to the replica's metadata. The scan checks it against the records. */
  readonly keyCount: number
  /**
   * The replica's metadata for the bucket other than `keyCount`, as text. It is included in the bucket's hash, so that
   * replicas compare their metadata too.
   */
  facts: string
  fault: Fault
  /**
   * Why the bucket could not be read (`fault` is `unreadable`), or how its records contradict its stored key count
   * (`vote` is `MISCOUNTED`).
   */
  reason: string
  /**
   * What this replica reports for the bucket when replicas are compared: the bucket's hash, `MISCOUNTED` if its key
   * count does not match its records, or `NO_VOTE` if the scan found any fault.
   */
  vote: string
}

/** The callbacks of a `BucketScan`. `ScrubPassRunner` implements this interface. */
export interface BucketScanOwner {
  /** Called with the size of the keys and values that the scan has just read. */
  read(sizeBytes: number): void
  /** Called for each damaged record that the scan has found, once the attempt to repair it has a result. */
  onDamage(bucket: Bucket, record: Uint8Array, reason: string, fault: Fault): void
  /** Called when the scan has read all its buckets. */
  onScanned(scan: BucketScan): void
}

/** Scans a point-in-time view of some buckets of a replica: verifies, counts and hashes their records. */
export class BucketScan implements SteppedScan {
  readonly queue: RequestQueue
  readonly range: BucketRange
  readonly isExpedited: boolean
  readonly beganMs: number
  readonly readings: readonly BucketScanResult[]
  /** Whether the scan covers all buckets of the partition. */
  readonly coversPartition: boolean
  state: 'reading' | 'walked' | 'interrupted' = 'reading'
  readBytes = 0
  readonly #node: IntegrityContext
  readonly #owner: BucketScanOwner
  readonly #frozen: FrozenState
  readonly #sliceVersion: number
  /**
   * The progress in the bucket that is being read. `#at` is its index in `readings`, and `#rest` its unread key range.
   * `#hasher` and `#keyCount` cover the records read so far.
   */
  #at = 0
  #rest = WHOLE_BUCKET
  #hasher: Hasher
  #keyCount = 0
  /** After a multi-bucket read fails, the buckets up to this index are read one by one, to find the faulty one. */
  #singlyUntil = 0
  #owedCost: number = COST.entry

  /** Opens a point-in-time view of the buckets in `range`. @throws {DiskError} */
  constructor(
    node: IntegrityContext,
    owner: BucketScanOwner,
    queue: RequestQueue,
    range: BucketRange,
    isExpedited: boolean
  ) {
    const { machine } = queue
    this.#node = node
    this.#owner = owner
    this.queue = queue
    this.range = range
    this.isExpedited = isExpedited
    this.beganMs = node.turn.nowMs
    this.readings = createBucketResults(machine, range)
    this.coversPartition = range.first === machine.counts.first && range.last === machine.counts.last
    this.#sliceVersion = machine.sliceVersion
    this.#hasher = node.newHasher()
    this.#frozen = node.ranges.freeze(range)
  }

  get isOpen(): boolean {
    return this.state === 'reading'
  }

  /**
   * Whether this scan is still valid. False once the replica has stopped or lost its state, or was split, merged or
   * replaced by a snapshot.
   */
  get isCurrent(): boolean {
    return this.queue.replica.serves && this.queue.machine.sliceVersion === this.#sliceVersion
  }

  /** Aborts the scan, unless it has ended. */
  interrupt(): void {
    if (this.isOpen) this.#end('interrupted')
  }

  #end(state: 'walked' | 'interrupted'): void {
    this.state = state
    this.#frozen.readView.close()
  }

  step(done: (cost: number) => void): void {
    const reads = this.#nextReads()
    let cost = this.#owedCost + reads.length * COST.read + (reads.length - 1) * SMALL_BUCKET_COST
    this.#owedCost = 0
    let awaitedCount = 1
    const finishOne = (): void => {
      if (--awaitedCount > 0) return
      if (!this.isCurrent) this.interrupt()
      if (this.isOpen && this.#at === this.readings.length) {
        this.#end('walked')
        this.#owner.onScanned(this)
      }
      done(cost)
    }
    this.#node.ranges.read(
      () => (this.isOpen ? reads : []),
      (outcome) => {
        if (!this.isCurrent || (outcome.kind === 'failed' && !outcome.isDamage)) this.interrupt()
        if (!this.isOpen) return finishOne()
        if (outcome.kind === 'failed') this.#onReadFailed(reads.length, outcome.reason)
        const results = outcome.kind === 'read' ? outcome.results : []
        for (const { records } of results) cost += sizeOf(records) + records.length * COST.record
        const indexed: DataKey[] = []
        for (const result of results) {
          const reading = this.readings[this.#at]!
          for (const record of result.records) if (this.#repairIfDamaged(reading, record, finishOne)) awaitedCount++
          this.#take(reading, result)
          for (const { key } of result.records) if (isIndexedRecord(key)) indexed.push({ bucket: reading.bucket, key })
          if (result.rest !== undefined) break
        }
        if (indexed.length === 0) finishOne()
        else this.#checkIndex(indexed, finishOne)
      },
      this.#frozen
    )
  }

  /** Looks these records up in the key index, and adds those that it lacks. */
  #checkIndex(records: readonly DataKey[], done: () => void): void {
    const { ranges, doubleBuffer } = this.#node
    const keys = records.map(({ bucket, key }) => indexKeyOf(doubleBuffer.dataKey(bucket, key))!)
    const range = { from: indexRange(this.range).from, to: indexRange(this.range, true).to }
    ranges.readRaw(
      () => [{ ...range, keys, reverse: false, countMax: keys.length, bytesMax: RANGE_READS_BYTES_MAX }],
      (outcome) => {
        const entries = outcome.kind === 'read' ? outcome.results[0]!.entries : undefined
        if (entries !== undefined && entries.length < keys.length && this.isOpen && this.isCurrent)
          for (const [at, record] of records.entries()) this.#repairIndex(record, keys[at]!)
        done()
      }
    )
  }

  /** Adds a record to the key index if that lacks it, unless the record has been written or deleted meanwhile. */
  #repairIndex({ bucket, key }: DataKey, indexKey: Uint8Array): void {
    const { disk, writeBuffer, commit } = this.#node
    try {
      if (disk.get(indexKey) !== undefined || writeBuffer.isWritten(bucket, key)) return
      if (peekStored(this.#node, bucket, key) === undefined) return
    } catch (error) {
      if (isReadError(error)) return // the scan reports a damaged record, and the next round checks it again
      throw error
    }
    commit.put(indexKey, new Uint8Array(0))
    this.#owner.onDamage(bucket, key, 'the key index lacked the key', 'repaired')
  }

  /** The rest of the current bucket, or as many small buckets as fit into `STEP_COST`. */
  #nextReads(): BucketRead[] {
    const { storedBytes, keyCount: allCount } = this.queue.machine
    const keyCost = COST.record + storedBytes / Math.max(1, allCount)
    const countMax = this.#at < this.#singlyUntil || this.#rest !== WHOLE_BUCKET ? 1 : STEP_BUCKETS_MAX
    const limits = { reverse: false, countMax: STEP_RECORDS_MAX, bytesMax: STEP_COST, givesDamage: true }
    const reads: BucketRead[] = []
    let cost = 0
    for (const { bucket, keyCount } of this.readings.slice(this.#at, this.#at + countMax)) {
      cost += keyCount * keyCost
      if (reads.length > 0 && cost > STEP_COST) break
      reads.push({ bucket, ...this.#rest, ...limits })
    }
    return reads
  }

  /** Starts a repair if the record is damaged. @returns whether it is damaged, in which case `done` is called later */
  #repairIfDamaged(reading: BucketScanResult, { key, damage }: BucketRecord, done: () => void): boolean {
    if (damage === undefined) return false
    worsen(reading, 'repaired')
    this.#node.repairs.fetch(damage, 'scrub', ({ kind }) => {
      worsen(reading, FAULT_BY_FETCHED[kind])
      this.#owner.onDamage(reading.bucket, key, damage.reason, FAULT_BY_FETCHED[kind])
      done()
    })
    return true
  }

  #take(reading: BucketScanResult, { records, rest }: BucketResult): void {
    const sizeBytes = sizeOf(records)
    this.readBytes += sizeBytes
    this.#owner.read(sizeBytes)
    hashRecords(this.#hasher, records)
    for (const { key } of records) if (isValueRecord(key)) this.#keyCount++
    if (rest !== undefined) {
      this.#rest = rest
      return
    }
    if (reading.fault === 'none' && this.#keyCount === reading.keyCount)
      reading.vote = finishHash(this.#hasher, reading.facts)
    else if (reading.fault === 'none') {
      reading.vote = MISCOUNTED
      reading.reason = `it has ${this.#keyCount} keys, and should have ${reading.keyCount}`
    }
    this.#nextBucket()
  }

  #onReadFailed(readCount: number, reason: string): void {
    if (readCount > 1) {
      this.#singlyUntil = this.#at + readCount
      return
    }
    Object.assign(this.readings[this.#at]!, { fault: 'unreadable', reason })
    this.#nextBucket()
  }

  #nextBucket(): void {
    this.#at++
    this.#rest = WHOLE_BUCKET
    this.#hasher = this.#node.newHasher()
    this.#keyCount = 0
  }
}

function worsen(reading: BucketScanResult, fault: Fault): void {
  if (FAULTS.indexOf(fault) > FAULTS.indexOf(reading.fault)) reading.fault = fault
}

const sizeOf = (records: readonly BucketRecord[]): number =>
  records.reduce((sum, { key, stored }) => sum + key.length + stored.value.length, 0)

/**
 * Creates each bucket's initial scan result, with the metadata to hash. That metadata affects the results of later
 * commands, so replicas that differ in it would diverge. Partition-wide metadata is hashed with the first bucket. Sizes
 * are left out, because after a split they are only estimates.
 */
function createBucketResults({ counts, revision }: KvMachine, { first, last }: BucketRange): BucketScanResult[] {
  const readings = Array.from({ length: last - first + 1 }, (_, at): BucketScanResult => {
    const bucket = toBucket(first + at)
    const facts = at === 0 ? `${revision} ${counts.timeMs} ${counts.forgottenMs}${describeTwoPhase(counts)}` : ''
    return { bucket, keyCount: counts.keyCountIn(bucket), facts, fault: 'none', reason: '', vote: NO_VOTE }
  })
  const add = (bucket: Bucket, facts: string): void => {
    const reading = readings[bucket - first]
    if (reading !== undefined) reading.facts += facts
  }
  for (const { bucket, database, generation, keyCount, clearedCount } of counts.entries.databases)
    add(bucket, `,${database} ${generation} ${keyCount} ${clearedCount}`)
  for (const { bucket, expiryBytes, idempotencyBytes } of counts.entries.buckets)
    add(bucket, `;${expiryBytes} ${idempotencyBytes}`)
  return readings
}

/** The state of two-phase commit as text. */
function describeTwoPhase({ lock, pendingCommits, hasCoordinatedWrites }: KvMachine['counts']): string {
  const writer = new Writer()
  if (hasCoordinatedWrites) writer.varint(0)
  if (lock !== undefined) writeBucketLock(writer, lock)
  for (const each of pendingCommits) writePendingCommit(writer, each)
  return writer.finish().toString('hex')
}
