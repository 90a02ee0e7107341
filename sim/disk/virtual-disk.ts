import { assert } from '../../src/base/index.ts'
import type { Prng } from '../../src/base/index.ts'
import { describeKey } from '../../src/core/disk-format/index.ts'
import { DiskError } from '../../src/ports/index.ts'
import type {
  ClearedRange,
  Disk,
  DiskDone,
  DiskEntry,
  DiskOperation,
  FreeSpace,
  KeyRange,
  RangeRead,
  RangeResult,
  ReadView
} from '../../src/ports/index.ts'
import { TraceHash } from '../kernel/trace-hash.ts'
import type { CrashLoss } from '../scenario/actions.ts'
import { ByteMap } from './byte-map.ts'
import type { ByteImage } from './byte-map.ts'
import { flipBit, misdirect, pickRecord } from './damage.ts'
import type { Misdirection } from './damage.ts'
import { StorageMedium } from './storage-medium.ts'
import type { MediumHooks } from './storage-medium.ts'
import { PendingWriteQueue } from './pending-write-queue.ts'
import type { WriteToMedium } from './pending-write-queue.ts'
import { readRanges } from './range-reads.ts'
import { ReadFaultInjector } from './read-fault-injector.ts'
import { ALL_KEYS } from './record-class.ts'
import type { RecordClass } from './record-class.ts'
import { DiskStepScheduler } from './disk-step-scheduler.ts'
import type { DeferStep } from './disk-step-scheduler.ts'
import { CrashLossModel } from './crash-loss-model.ts'
import type { CrashOutcome } from './crash-loss-model.ts'
import { VirtualReadView } from './virtual-read-view.ts'

export interface VirtualDiskOptions extends MediumHooks {
  /**
   * Schedules the disk's flushes and callbacks, so that writes complete automatically. Without it, the simulation has
   * to call `completeNext`.
   */
  readonly defer?: DeferStep | undefined
  /**
   * `clear` deletes a range in chunks of this many keys (default 64). A lower value gives a crash more points at which
   * to interrupt `clear`.
   */
  readonly clearKeysMax?: number | undefined
}

/** Free space of a new disk. */
export const AVAILABLE_BYTES = 1024 ** 3

/** The content of a disk at one moment, for `restore`: an old backup, or another node's disk. */
export type DiskImage = ByteImage

/** One process's handle to a disk. */
export type OpenDisk = Disk & Pick<VirtualDisk, 'entries'>

/**
 * An in-memory disk that outlives its node's process. It has neither timers nor randomness of its own. It behaves like
 * `LevelDisk`, the disk of real nodes (test/disk/level/conformance.ts). Batches are written one at a time, and become
 * visible when they are durable. Then their callbacks are called. `clear` deletes a range in chunks, and writes outside
 * the range may overtake it. Once a write has failed, all writes fail until `crash` ends the process. Keys and values
 * are stored by reference, so the caller must not change them.
 *
 * Persistent faults (`stall`, `flushFactor`, `availableBytes`, `isFull`, `lie`, `failReads`, `shorten`) belong to the
 * machine: they outlast the process, and must be turned off explicitly. A damaged record remains until it is written
 * again.
 */
export class VirtualDisk implements Disk {
  readonly batchBytesMax = 256 * 1024
  readonly #timer: DiskStepScheduler | undefined
  readonly #defer: DeferStep | undefined
  readonly #medium: StorageMedium
  readonly #pending: PendingWriteQueue
  readonly #reads = new ReadFaultInjector()
  /**
   * The free space that `freeBytes` reports, unless `isFull` is set. If it is negative, `freeBytes` reports 0, and
   * `freeSpace` reports `none`.
   */
  availableBytes = AVAILABLE_BYTES
  /** The slowdown factor for flushes that are scheduled from now on; passed to `defer`. */
  flushFactor = 1
  #isStalled = false
  #session = 0

  constructor(options: VirtualDiskOptions = {}) {
    this.#timer = options.defer === undefined ? undefined : new DiskStepScheduler(options.defer, this.#runStep)
    this.#defer = options.defer
    this.#medium = new StorageMedium(options)
    this.#pending = new PendingWriteQueue(options.clearKeysMax ?? 64, (range) =>
      this.#medium.visible.entries(range).map(({ key }) => key)
    )
  }

  /** Returns the disk handle for a node's process. To be called when the process starts. @throws {DiskError} */
  open(): OpenDisk {
    return this
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#checkReadable()
    return this.#reads.value(key, this.#medium.visible.get(key))
  }

  write(given: Iterable<DiskOperation>, done: DiskDone): void {
    const operations = Array.isArray(given) ? (given as DiskOperation[]) : [...given] // observers know a batch by its array
    this.#pending.add({ kind: 'write', operations, done })
    this.#schedule()
  }

  clear(range: ClearedRange, done: DiskDone): void {
    this.#pending.add({ kind: 'clear', range, done })
    this.#schedule()
  }

  readView(): ReadView {
    const session = this.#session
    return new VirtualReadView(this.#medium.visible.fork(), this.#reads, () => {
      if (session !== this.#session) throw new DiskError('closed', 'the process that took this read view has ended')
      this.#checkReadable()
    })
  }

  /**
   * Reads ranges asynchronously. Takes as long as a flush, but does not wait for writes, and is not held up by `stall`.
   * Needs the option `defer`.
   */
  readRanges(
    reads: readonly RangeRead[],
    done: (outcome: readonly RangeResult[] | DiskError) => void,
    readView?: ReadView
  ): void {
    assert(this.#defer !== undefined, 'a disk without `defer` cannot read ranges')
    const session = this.#session
    const outcome =
      this.#medium.lost ??
      this.#reads.failure ??
      (readView as VirtualReadView | undefined)?.readRanges(reads) ??
      readRanges(this.#medium.visible, this.#reads, reads)
    this.#defer(
      () => {
        if (session === this.#session) done(outcome)
      },
      'read',
      this.flushFactor
    )
  }

  freeBytes(pendingBytes = 0): number {
    return this.isFull ? 0 : Math.max(0, this.availableBytes - pendingBytes)
  }

  freeSpace(pendingBytes = 0): FreeSpace {
    if (this.isFull || this.availableBytes < 0) return 'none'
    return this.availableBytes > pendingBytes ? 'ample' : 'short'
  }

  /** All entries of a range, as a process reads them at its start with `LevelDisk.scan`. @throws {DiskError} */
  entries(range: KeyRange): DiskEntry[] {
    this.#checkReadable()
    return this.#reads.entries(this.contents(range))
  }

  /** All entries of a range that are on the disk, even if a process could not read them; never throws. */
  contents(range: KeyRange): DiskEntry[] {
    return this.#medium.visible.entries(range)
  }

  /**
   * A hash of a range, as 16 hex digits. Two disks with different content in the range have the same hash with a
   * probability of 2^-64.
   */
  digest(range: KeyRange = ALL_KEYS): string {
    const hash = new TraceHash()
    for (const { key, value } of this.contents(range)) {
      hash.bytes(key)
      hash.bytes(value)
    }
    return hash.digest()
  }

  /** Number of entries on the disk. */
  get size(): number {
    return this.#medium.visible.size
  }

  /** Number of writes and clears whose callbacks have not been called yet. */
  get pendingCount(): number {
    return this.#pending.count
  }

  /**
   * Makes the next batch, or the next chunk of a `clear`, durable and visible without calling back. Returns false if
   * nothing can be flushed.
   */
  flushNext(): boolean {
    return !this.#isStalled && !this.#pending.hasDueCallback && this.#pending.writeNext(this.#writeToMedium)
  }

  /**
   * Flushes pending writes until one has a completion callback due, and calls it. Returns false if no callback is due
   * and nothing can be flushed.
   */
  completeNext(): boolean {
    while (!this.#pending.callBack()) {
      if (!this.flushNext()) return false
    }
    return true
  }

  /**
   * Ends the process that uses the disk, and leaves the disk ready for the next process. The old process gets no more
   * callbacks, and its read views can no longer be read. `CrashLossModel` decides which pending writes are lost. Data
   * that the disk reported as durable during a `lie` fault are lost too, except with `loses = 'nothing'`.
   * @param random decides which writes survive; not needed for `everything` and `nothing`
   * @param options `tears`: whether the first lost batch with several operations is torn, so that the first few of them
   * survive
   */
  crash(
    loses: CrashLoss = 'everything',
    random?: Prng,
    { tears = false }: { readonly tears?: boolean } = {}
  ): CrashOutcome {
    const lossModel = new CrashLossModel(this.#medium, loses, random, tears)
    this.#medium.endProcess()
    this.#pending.end(lossModel.write)
    if (loses !== 'nothing') this.#medium.losePower()
    this.#session++
    this.#timer?.reset()
    return lossModel.outcome
  }

  /** Ends the process and deletes everything: the node starts again with an empty data directory. */
  wipe(): void {
    this.restore(new ByteMap())
  }

  /**
   * The current content. Later writes do not change the image: the table of entries is copy-on-write, and the values
   * are shared.
   */
  image(): DiskImage {
    return this.#medium.visible.fork()
  }

  /**
   * Ends the process and replaces the content with an image. The image of another node's disk simulates swapped disks.
   */
  restore(image: DiskImage): void {
    this.crash()
    this.#medium.replace(image)
  }

  /**
   * Ends the process and deletes the database, but keeps the marker file which shows that a database existed. Every
   * later use then fails with `lost`, as in `openLevelDisk`, until `wipe` or `restore` is called. If the disk is empty,
   * only the process is ended.
   */
  loseDirectory(): void {
    this.crash()
    if (this.size === 0) return
    this.#medium.replace(new ByteMap())
    this.#medium.lost = new DiskError(
      'lost',
      'the simulated database is lost: it was written to before, and is not there any more'
    )
  }

  get isStalled(): boolean {
    return this.#isStalled
  }

  /** While `on`, nothing is flushed. Callbacks of earlier flushes are still called. */
  stall(on: boolean): void {
    this.#isStalled = on
    this.#schedule()
  }

  /**
   * While `on`, the disk lies: flushes are acknowledged and their data are visible, but the next crash loses these data
   * (except for `crash('nothing')`). Writes made after this fault has ended are durable, even though those made during
   * it are not. A real disk does the same after an ignored fsync error, when the kernel considers the pages clean
   * (fsyncgate).
   */
  lie(on: boolean): void {
    this.#medium.lie(on)
  }

  /**
   * While true, there is no free space, and every write fails with `full`. To simulate little free space, set
   * `availableBytes` instead.
   */
  get isFull(): boolean {
    return this.#medium.isFull
  }

  set isFull(isFull: boolean) {
    this.#medium.isFull = isFull
  }

  /**
   * Makes the next write fail. With `reachesDisk`, its data are on the disk after a restart anyway, which can happen
   * after a failed fsync.
   */
  failNextWrite(error: DiskError, options: { readonly reachesDisk?: boolean } = {}): void {
    this.#medium.failNext(error, options.reachesDisk ?? false)
  }

  /** Makes all reads fail with this error, until it is called with undefined. */
  failReads(error: DiskError | undefined): void {
    this.#reads.failure = error
  }

  /**
   * Replaces a record, or deletes it if `value` is undefined. This is for fault injection, so it bypasses the write
   * queue and the hooks.
   */
  alter(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#medium.writePart([value === undefined ? { kind: 'delete', key } : { kind: 'put', key, value }])
  }

  /** Flips one bit of a value. Returns false if the key is missing or its value is empty. */
  corrupt(key: Uint8Array, bit = 0): boolean {
    const value = this.#medium.visible.get(key)
    if (value === undefined || value.length === 0) return false
    flipBit(this.#medium, { key, value }, bit)
    return true
  }

  /**
   * Flips a random bit of a random record in `recordClass`. Returns the record's key as readable text; undefined if the
   * class has no record.
   */
  rot(recordClass: RecordClass, random: Prng): string | undefined {
    const record = pickRecord(this.#medium, recordClass, random)
    if (record === undefined) return undefined
    flipBit(this.#medium, record, random.below(record.value.length * 8))
    return describeKey(record.key)
  }

  /**
   * Simulates a misdirected write: moves a random record in `recordClass` to the key of another record, which is
   * overwritten. Returns undefined if the class has fewer than two records.
   */
  misdirect(recordClass: RecordClass, random: Prng): Misdirection | undefined {
    return misdirect(this.#medium, recordClass, random)
  }

  /**
   * Until `endShortReads`, reads of one random record in `recordClass` return only a part of its value. Returns the
   * record's key as readable text; undefined if the class has no record.
   */
  shorten(recordClass: RecordClass, random: Prng): string | undefined {
    const record = pickRecord(this.#medium, recordClass, random)
    if (record === undefined) return undefined
    this.#reads.shorten(record.key, random.below(record.value.length))
    return describeKey(record.key)
  }

  endShortReads(): void {
    this.#reads.endShortReads()
  }

  readonly #writeToMedium: WriteToMedium = (operations, cleared) => this.#medium.write(operations, cleared)

  readonly #runStep = (): void => {
    if (!this.#pending.callBack()) this.flushNext() // a test may have flushed explicitly in the meantime
    this.#schedule()
  }

  #schedule(): void {
    if (this.#timer === undefined || this.#pending.count === 0) return
    if (this.#pending.hasDueCallback) this.#timer.schedule('notify', 1)
    else if (!this.#isStalled) this.#timer.schedule('flush', this.flushFactor)
  }

  #checkReadable(): void {
    if (this.#medium.lost !== undefined) throw this.#medium.lost
    if (this.#reads.failure !== undefined) throw this.#reads.failure
  }
}
