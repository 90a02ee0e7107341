import { assert, toBatchNumber } from '../../../base/index.ts'
import type { BatchNumber } from '../../../base/index.ts'
import { MultipartPut, valueSizeOf } from '../../../ports/index.ts'
import type { DiskError, DiskOperation, DiskReader, FreeSpace, Effects } from '../../../ports/index.ts'

/**
 * The slowest expected write rate of a disk, in bytes per ms, not counting the fsync. A flush counts as late only if it
 * takes longer than it would at this rate.
 */
const FLUSH_BYTES_PER_MS_MIN = 16 * 1024
/**
 * After this many ms without a flush, a test write checks whether the disk still works. Otherwise a hanging disk would
 * go unnoticed until the next write.
 */
const PROBE_EVERY_MS = 10_000

/** Encodes operations when the disk asks for them, perhaps more than once. */
type DeferredOperations = () => readonly DiskOperation[]

function* expand(operations: Batch['operations']): Generator<DiskOperation> {
  for (const each of operations) {
    if (typeof each === 'function') yield* each()
    else yield each
  }
}

/** One disk batch, while records are added to it and while it is flushed. */
class Batch {
  readonly operations: Array<DiskOperation | DeferredOperations> = []
  readonly afterDurable: Array<() => void> = []
  readonly atClose: Array<() => void> = []
  readonly number: BatchNumber
  /** The total size of the values in this batch. */
  bytes = 0
  /** Whether something is waiting for this batch to become durable. If so, the batch is flushed without delay. */
  isUrgent = false
  /**
   * The time at which `flush` first found something to write in this batch, or Infinity if it has found nothing yet.
   */
  sinceMs = Infinity
  /** The time at which this batch was handed to the disk, or Infinity if it has not been handed over yet. */
  begunMs = Infinity
  /**
   * The time by which the disk should have written this batch, not counting the fsync. Infinity until the batch is
   * handed over.
   */
  dueMs = Infinity

  constructor(number: BatchNumber) {
    this.number = number
  }

  get isEmpty(): boolean {
    return this.operations.length === 0 && this.atClose.length === 0
  }
}

/**
 * Group commit: all records that the partitions have to store in one turn become one atomic batch with one fsync. While
 * a batch is flushed, the next one gathers records. If the gathering batch reaches `Disk.batchBytesMax`, it is closed,
 * and another one begins to gather. Votes, acknowledgements and other actions that need durable records wait here, and
 * are released in order. After a failed flush, nothing is released any more. The failed batch is never retried, because
 * it is unknown how much of it is on the disk.
 */
export class GroupCommit {
  readonly #disk: DiskReader
  readonly #effects: Effects
  /**
   * Returns a record with the batch's number, which is written with the batch. From this record, a restarted process
   * learns which batch is the newest durable one.
   */
  readonly #stamp: (number: BatchNumber) => DiskOperation
  readonly #lazyFlushMs: number
  #gathering: Batch
  /** Batches that are full and take no more records, in the order in which they will be flushed. */
  readonly #closed: Batch[] = []
  #flushing: Batch | undefined
  #durable: BatchNumber
  #failure: DiskError | undefined
  #isExpedited = false
  /** The time at which the disk was last given something to write, or Infinity before the first write. */
  #wroteMs = Infinity

  /**
   * @param effects writes the batches. When a write has ended, the node gets the input `flushed`, and has to call
   * `complete`
   * @param durable the newest batch on the disk
   * @param lazyFlushMs after this many ms, records are flushed even if nothing waits for them. Such records hold the
   * state machine's changes, which can be replayed from the Raft log after a crash. Usually they are written earlier,
   * with the next urgent batch. Deferring them halves the number of fsyncs. It also keeps clients' writes from queueing
   * behind flushes that contain nothing urgent.
   */
  constructor(
    disk: DiskReader,
    effects: Effects,
    durable: BatchNumber,
    stamp: (number: BatchNumber) => DiskOperation,
    lazyFlushMs: number
  ) {
    this.#lazyFlushMs = lazyFlushMs
    this.#disk = disk
    this.#effects = effects
    this.#durable = durable
    this.#stamp = stamp
    this.#gathering = new Batch(toBatchNumber(durable + 1))
  }

  /** The newest batch known to be durable. */
  get durable(): BatchNumber {
    return this.#durable
  }

  /** The number of the disk batch that is still collecting writes: the one that `put` and `delete` add to. */
  get gathering(): BatchNumber {
    return this.#gathering.number
  }

  /**
   * The time at which the batch that is being flushed was handed to the disk, or Infinity if no batch is being flushed.
   */
  get flushingSinceMs(): number {
    return this.#flushing?.begunMs ?? Infinity
  }

  /**
   * The time by which the disk should have written the batch that is being flushed, not counting the fsync. Infinity if
   * there is no such batch.
   */
  get flushDueMs(): number {
    return this.#flushing?.dueMs ?? Infinity
  }

  get failure(): DiskError | undefined {
    return this.#failure
  }

  /** Whether no records are waiting or being flushed. */
  get idle(): boolean {
    return this.#flushing === undefined && this.#closed.length === 0 && this.#gathering.isEmpty
  }

  /** How much free space the disk has, if the records that are still waiting to be flushed are counted as written. */
  get freeSpace(): FreeSpace {
    return this.#disk.freeSpace(this.#waitingBytes)
  }

  /** The free bytes on the disk, minus the records that are still waiting to be flushed. */
  get freeBytes(): number {
    return this.#disk.freeBytes(this.#waitingBytes)
  }

  get #waitingBytes(): number {
    return this.#closed.reduce((bytes, batch) => bytes + batch.bytes, this.#gathering.bytes)
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.add({ kind: 'put', key, value })
  }

  /** Like `put`, for a value that consists of `parts`. The parts are not copied (see `MultipartPut`). */
  putParts(key: Uint8Array, parts: readonly Uint8Array[]): void {
    this.add(parts.length === 1 ? { kind: 'put', key, value: parts[0]! } : new MultipartPut(key, parts))
  }

  add(operation: DiskOperation | undefined): void {
    if (operation === undefined) return
    this.#gathering.operations.push(operation)
    this.#gathering.bytes += valueSizeOf(operation)
  }

  /** Like `add`, for thousands of records: while they waited here, their objects would reach the old generation. */
  addDeferred(valueBytes: number, encode: DeferredOperations): void {
    this.#gathering.operations.push(encode)
    this.#gathering.bytes += valueBytes
  }

  delete(key: Uint8Array): void {
    this.#gathering.operations.push({ kind: 'delete', key })
  }

  /**
   * Calls `write` when the batch that is now gathering records is closed. `write` can then add the batch's last
   * records. So a large record that changes often is encoded and written only once per batch.
   */
  atClose(write: () => void): void {
    this.#gathering.atClose.push(write)
  }

  /**
   * Calls back in a later turn, once the batch that is now gathering records is durable, unless a flush fails. The
   * batch is flushed as soon as possible.
   */
  afterUrgentFlush(callback: () => void): void {
    this.#gathering.isUrgent = true
    this.#gathering.afterDurable.push(callback)
  }

  /** Calls back once the batch that is now gathering records is durable, but does not make its flush happen sooner. */
  afterNextFlush(callback: () => void): void {
    this.#gathering.afterDurable.push(callback)
  }

  /** Calls back once batch `number` is durable. If it already is, calls back immediately. */
  afterBatch(number: BatchNumber, callback: () => void): void {
    if (this.#failure !== undefined) return
    if (number <= this.#durable) callback()
    else {
      const batch =
        this.#flushing?.number === number ? this.#flushing : this.#closed.find((closed) => closed.number === number)
      if (batch === undefined) this.afterUrgentFlush(callback)
      else batch.afterDurable.push(callback)
    }
  }

  /** Flushes without delay from now on, because the node is shutting down. */
  expedite(): void {
    this.#isExpedited = true
  }

  /**
   * The latest time at which `flush` has to be called. It is Infinity if there is nothing to flush. It is also Infinity
   * during a flush, since the end of the flush starts a turn anyway.
   */
  get nextDeadlineMs(): number {
    return this.#flushing === undefined ? this.#gathering.sinceMs + this.#lazyFlushMs : Infinity
  }

  /**
   * Starts a disk flush, if something is due to be written and no flush is in progress. Called at the end of each turn.
   */
  flush(nowMs: number): void {
    const gathering = this.#gathering
    if (this.#failure !== undefined) return
    if (gathering.bytes >= this.#disk.batchBytesMax) this.#closed.push(this.#close())
    else if (!gathering.isEmpty || gathering.afterDurable.length > 0)
      gathering.sinceMs = Math.min(gathering.sinceMs, nowMs)
    if (this.#flushing !== undefined) return
    const batch =
      this.#closed.shift() ??
      (this.#isDue(nowMs) ? this.#close() : nowMs >= this.#wroteMs + PROBE_EVERY_MS ? this.#createProbe() : undefined)
    if (batch === undefined) return
    this.#wroteMs = nowMs
    batch.begunMs = nowMs
    batch.dueMs = nowMs + batch.bytes / FLUSH_BYTES_PER_MS_MIN
    this.#flushing = batch
    const { operations } = batch
    const isEncoded = operations.every((each) => typeof each !== 'function')
    this.#effects.emit({
      kind: 'write-batch',
      operations: isEncoded ? operations : { [Symbol.iterator]: () => expand(operations) }
    })
  }

  #isDue(nowMs: number): boolean {
    const { sinceMs, isUrgent } = this.#gathering
    return sinceMs !== Infinity && (isUrgent || this.#isExpedited || nowMs >= sinceMs + this.#lazyFlushMs)
  }

  /** Closes the disk batch that is gathering writes, and begins the next one. Returns the closed batch. */
  #close(): Batch {
    const batch = this.#gathering
    for (const write of batch.atClose) write()
    batch.operations.push(this.#stamp(batch.number))
    this.#gathering = new Batch(toBatchNumber(batch.number + 1))
    return batch
  }

  /**
   * Returns a test write, which only stores the number of the newest durable batch again. It takes no new number,
   * because other nodes compare batch numbers to detect a disk that has lost writes. If a test write with a new number
   * were lost in a power failure, those nodes would distrust the disk, although no real data would be missing.
   */
  #createProbe(): Batch {
    const batch = new Batch(this.#durable)
    batch.operations.push(this.#stamp(this.#durable))
    return batch
  }

  /** Called in the turn after a disk flush has ended. Releases the actions that waited for the flush. */
  complete(error: DiskError | undefined): void {
    const batch = this.#flushing
    if (batch === undefined) {
      assert(this.#failure !== undefined, 'a flush ended that was not begun')
      return
    }
    this.#flushing = undefined
    if (error !== undefined) {
      this.#failure = error
      return
    }
    this.#durable = batch.number
    for (const callback of batch.afterDurable) callback()
  }
}
