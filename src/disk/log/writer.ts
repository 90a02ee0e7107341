import { assert } from '../../base/index.ts'
import { DiskError, START_AS_NEW_NODE, touches } from '../../ports/index.ts'
import type { Disk, DiskDone, DiskJob, DiskOperation, SegmentFiles } from '../../ports/index.ts'
import { putCheckpoint, putLength, readCheckpoint, withReferrers } from './checkpoint-records.ts'
import { attempt } from './errors.ts'
import type { SegmentLogOptions } from './options.ts'
import { Memtable } from './memtable.ts'
import { getStoredValue } from './read-view.ts'
import { encodeRecord } from './record.ts'
import type { LogRecord } from './record.ts'
import { RecordBuilder, WrittenBufferIndex } from './record-builder.ts'
import { isBefore, sizeOf } from './reference.ts'
import type { Position } from './reference.ts'
import { replay } from './replay.ts'
import { SegmentManager } from './segment-manager.ts'

/**
 * The most jobs (writes and range deletions) that may be queued. A node has one write batch in progress, plus deletions
 * for the replicas that it no longer holds, so thousands would be a bug.
 */
const JOBS_WAITING_MAX = 4096

type Clear = DiskJob & { readonly kind: 'clear' }

export type Job =
  | DiskJob
  /**
   * A job in which the cleaner moves live values to the end of the log. `build` fills in the record. It is called once
   * all earlier batches can be read, and no other batch is in progress.
   */
  | { readonly kind: 'move'; readonly build: (record: RecordBuilder) => void; readonly done: DiskDone }

/**
 * Appends write batches to the segment log, one at a time. Meanwhile it runs checkpoints, each of which writes many
 * earlier batches to the database at once.
 */
export class LogWriter {
  readonly memtable: Memtable
  readonly segments: SegmentManager
  /**
   * Bytes that this process has appended to the log, excluding live values that garbage collection has copied out of
   * old segments.
   */
  appendedBytes = 0
  readonly #database: Disk
  readonly #lookups: Pick<Disk, 'get'>
  readonly #files: SegmentFiles
  readonly #options: SegmentLogOptions
  readonly #onCheckpoint: () => void
  readonly #salt: number
  #written = new WrittenBufferIndex()
  /** Pending jobs in FIFO order. A batch stays here until it is durable. */
  readonly #jobs: Job[] = []
  /**
   * The range deletions in progress. Each maps to the position in the segment log up to which writes must be in the
   * LevelDB database before the deletion can start, or to undefined once it has started.
   */
  readonly #clears = new Map<Clear, Position | undefined>()
  /**
   * Setup writes that must be durable before the first job (a write or range deletion) runs. They wait until that job
   * is queued, so that merely opening the log writes nothing.
   */
  readonly #preparations: Array<(done: DiskDone) => void> = []
  /**
   * The database writes that record the final lengths of the segments completed since the last checkpoint began. The
   * next checkpoint includes them.
   */
  readonly #lengths: DiskOperation[] = []
  #hasBegun = false
  #isAppending = false
  #isCheckpointing = false
  /** Whether the next batch is waiting for the next segment file to be created. */
  #awaitsFile = false
  #failure: DiskError | undefined
  #whenClosed: DiskDone | undefined
  /** Once set, all further jobs fail with this error. */
  #rejection: DiskError | undefined

  /**
   * Replays the log records after the last checkpoint.
   * @param freshSalt a random number of 32 bits, in case this disk has no log yet
   * @param onCheckpoint called after each checkpoint
   * @throws {DiskError}
   */
  constructor(
    database: Disk,
    files: SegmentFiles,
    options: SegmentLogOptions,
    freshSalt: number,
    onCheckpoint: () => void
  ) {
    this.memtable = new Memtable(options.bulkCountMin)
    this.#database = database
    this.#lookups = {
      get: (key) => (database.getUncached === undefined ? database.get(key) : database.getUncached(key))
    }
    this.#files = files
    this.#options = options
    this.#onCheckpoint = onCheckpoint
    const stored = readCheckpoint(database)
    const orphan = stored === undefined ? files.list().find((segment) => files.sizeOf(segment) > 0) : undefined
    if (orphan !== undefined)
      throw new DiskError(
        'lost',
        `the database that belongs to ${files.nameOf(orphan)} is lost: this one knows nothing of that file. ${START_AS_NEW_NODE}`
      )
    const isNew = stored === undefined
    const checkpoint = isNew ? { salt: freshSalt, segment: (files.list().at(-1) ?? 0) + 1, offset: 0 } : stored
    this.#salt = checkpoint.salt
    this.segments = new SegmentManager(files, checkpoint, options, (error) => {
      if (error !== undefined) this.#fail(error)
      if (this.#awaitsFile) this.proceed()
    })
    if (isNew)
      this.#preparations.push((done) => {
        files.create(checkpoint.segment, undefined, done)
      })
    for (const record of isNew ? [] : replay(files, checkpoint)) {
      this.#apply(record)
      // Write the last record again before the first job, to make sure that it is durable. It may be only in the page
      // cache, if its process was killed or its write failed. An fsync alone is not enough, because it skips pages
      // whose write has failed.
      this.#preparations[0] = (done) => {
        files.write(record.at.segment, record.at.offset, record.parts, done)
      }
    }
    this.#preparations.push((done) => {
      this.#writeCheckpoint(done)
    })
  }

  /**
   * Whether background work, such as reclaiming log segments, may change the disk. True from the first job submitted to
   * this writer until the writer fails or is closed.
   */
  get isRunning(): boolean {
    return this.#hasBegun && this.#rejection === undefined
  }

  isClearing(key: Uint8Array): boolean {
    return this.#overlapsClear([{ key }])
  }

  #overlapsClear(operations: Iterable<Pick<DiskOperation, 'key'>>): boolean {
    for (const { range } of this.#clears.keys()) if (touches(operations, range)) return true
    return false
  }

  add(job: Job): void {
    const rejection = this.#rejection
    if (rejection !== undefined) return this.#files.readLater([], () => job.done(rejection))
    assert(this.#jobs.length < JOBS_WAITING_MAX, 'too many writes wait for the disk')
    this.#jobs.push(job)
    this.proceed()
  }

  /**
   * Rejects further jobs with `rejection`. Calls `done` once all earlier batches are in the database, or writing them
   * there has failed. Does not wait for clears (range deletions).
   */
  close(rejection: DiskError, done: DiskDone): void {
    this.#rejection ??= rejection
    this.#whenClosed = done
    this.proceed()
  }

  /** Does whatever is due. Call it periodically, because a job may wait for the database to be opened again. */
  proceed(): void {
    if (this.#failure === undefined) {
      if (!this.#isAppending) this.#startJob()
      this.#startClears()
      if (this.#isCheckpointDue) this.checkpoint()
    }
    if (this.#jobs.length > 0 || this.#isAppending || this.#isCheckpointing) return
    const closed = this.#whenClosed
    this.#whenClosed = undefined
    closed?.(this.#failure)
  }

  #startJob(): void {
    if (this.#jobs.length === 0) return
    const preparation = this.#preparations.shift()
    if (preparation !== undefined) {
      preparation(this.#beginAppend(() => {}))
      return
    }
    this.#hasBegun = true
    const { segments } = this
    while (this.#jobs[0]?.kind === 'clear') this.#clears.set(this.#jobs.shift() as Clear, segments.end)
    const job = this.#jobs[0]
    if (job === undefined || this.#isTooFarAhead || (job.kind === 'write' && this.#overlapsClear(job.operations)))
      return
    this.#awaitsFile = segments.isOverlong
    if (this.#awaitsFile) return segments.prepareNext()
    const builder = attempt(() => this.#build(job))
    if (builder instanceof DiskError) {
      this.#written = new WrittenBufferIndex() // it may name places in the abandoned record
      if (builder.code === 'closed' && this.#rejection === undefined) return
      const done = this.#beginAppend(() => {})
      return this.#files.readLater([], () => done(builder))
    }
    const record = encodeRecord(this.#salt, segments.end, builder.extents, builder.operations.finish(), segments.endsAt)
    if (job.kind === 'write') this.appendedBytes += sizeOf(record.parts)
    this.#files.write(
      record.at.segment,
      record.at.offset,
      record.parts,
      this.#beginAppend(() => {
        this.memtable.noteReplaced(builder.replaced)
        this.#apply(record)
        segments.prepareNext()
        this.#jobs.shift()
        job.done(undefined)
      })
    )
  }

  /** @throws {DiskError} */
  #build(job: Exclude<Job, Clear>): RecordBuilder {
    const builder = new RecordBuilder(this.segments, this.#written, this.#options, this.getStored)
    if (job.kind === 'move') job.build(builder)
    else for (const operation of job.operations) builder.add(operation)
    return builder
  }

  /**
   * A key's value or reference. Fills no cache: most keys that the cleaner looks up are dead, and their blocks would
   * evict those that clients read.
   * @throws {DiskError}
   */
  readonly getStored = (key: Uint8Array): Uint8Array | undefined => getStoredValue(this.memtable, this.#lookups, key)

  /** Marks an append as in progress, which holds back other jobs. Returns the append's completion callback. */
  #beginAppend(succeeded: () => void): DiskDone {
    this.#isAppending = true
    return (error) => {
      this.#isAppending = false
      if (error !== undefined) this.#fail(error)
      if (this.#failure === undefined) succeeded()
      this.proceed()
    }
  }

  #apply({ at, parts, operations, next }: LogRecord): void {
    if (next.segment !== at.segment) this.#lengths.push(putLength({ ...at, offset: at.offset + sizeOf(parts) }))
    this.memtable.add(operations)
    this.segments.advance(next)
  }

  get #isTooFarAhead(): boolean {
    const { end, checkpoint } = this.segments
    return (
      this.memtable.waitingBytes >= this.#options.memtableBytesMax ||
      end.segment - checkpoint.segment >= this.#options.replayedSegmentsMax
    )
  }

  /**
   * Starts the clears (range deletions) that are ready. A clear is not logged, so it first waits for a checkpoint:
   * otherwise a replay could bring its keys back.
   */
  #startClears(): void {
    for (const [clear, after] of this.#clears) {
      if (after === undefined || isBefore(this.segments.checkpoint, after)) continue
      this.#clears.set(clear, undefined)
      const isAwaited = (): boolean =>
        clear.isAwaited() ||
        (!this.#isAppending && this.#jobs[0]?.kind === 'write' && touches(this.#jobs[0].operations, clear.range))
      this.#database.clear(
        clear.range,
        (error) => {
          if (error !== undefined) this.#fail(error)
          else if (this.#clears.delete(clear)) clear.done(undefined)
          this.proceed()
        },
        isAwaited
      )
    }
  }

  get #isCheckpointDue(): boolean {
    const { end, checkpoint } = this.segments
    for (const after of this.#clears.values()) if (after !== undefined) return true
    return (
      this.memtable.waitingBytes >= this.#options.checkpointBytes ||
      end.segment > checkpoint.segment ||
      this.#whenClosed !== undefined
    )
  }

  /**
   * Checks that the log records after the last checkpoint can be read back from the files.
   * @throws {DiskError} if a replay at startup would miss durable records
   */
  checkReplay(): void {
    const { checkpoint, end } = this.segments
    let reached = checkpoint
    if (!this.#hasBegun) return
    for (const { next } of replay(this.#files, { ...checkpoint, salt: this.#salt })) reached = next
    if (isBefore(reached, end))
      throw new DiskError(
        'corrupt',
        `${this.#files.nameOf(reached.segment)} has no intact record at byte ${reached.offset}`
      )
  }

  /**
   * Begins a checkpoint, which writes the logged changes to the database. Does nothing if one is in progress, or if the
   * database already has all changes.
   */
  checkpoint(): void {
    const hasNews = this.memtable.waitingBytes > 0 || isBefore(this.segments.checkpoint, this.segments.end)
    if (!hasNews || !this.#hasBegun || this.#failure !== undefined || this.#isCheckpointing) return
    this.#writeCheckpoint((error) => {
      if (error === undefined) this.#onCheckpoint()
      else this.#fail(error)
      this.proceed()
    })
    if (!this.#isAppending) this.#startJob() // a job may have waited for memtable space
  }

  #writeCheckpoint(done: DiskDone): void {
    const { segments, memtable } = this
    const { end } = segments
    const changes = memtable.take()
    this.#isCheckpointing = true
    const own = [...this.#lengths.splice(0), putCheckpoint({ ...end, salt: this.#salt })]
    this.#database.write({ [Symbol.iterator]: () => withReferrers(changes, end, own) }, (error) => {
      this.#isCheckpointing = false
      if (error === undefined) {
        memtable.release()
        segments.checkpoint = end
      }
      done(error)
    })
  }

  /** Fails the writer permanently, because after an error the contents of the files are unknown. */
  #fail(error: DiskError): void {
    if (this.#failure !== undefined) return
    this.#failure = this.#rejection = error
    const failed = [...this.#clears.keys(), ...this.#jobs.splice(0)]
    this.#clears.clear()
    for (const { done } of failed) done(error)
  }
}
