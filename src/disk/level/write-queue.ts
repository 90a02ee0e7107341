import { assert } from '../../base/index.ts'
import { isCleared, touches } from '../../ports/index.ts'
import type { ClearedRange, DiskDone, DiskError, DiskJob, DiskOperation, KeyRange } from '../../ports/index.ts'
import { toDiskError } from './disk-errors.ts'

/**
 * At most this many calls of `write` and `clear` may wait at the same time. A node has one batch in progress, and a few
 * more while it installs snapshots. Thousands of calls would be a bug.
 */
const JOBS_WAITING_MAX = 4096

/**
 * A clear (a call of `WriteQueue.clear`) deletes a range of keys in chunks. It pauses after each chunk, unless
 * something waits for the clear to end. The pause lasts `PAUSE_PER_CHUNK` times as long as the chunk took. Most clears
 * delete the data of a replica that has moved to another node. This is not urgent, and clients' requests need the disk
 * and the processor. With a higher value, the space is freed later. With a lower one, latencies rise while replicas
 * move.
 */
const PAUSE_PER_CHUNK = 8
/**
 * The longest pause between two chunks of a range deletion, in ms. Without a limit, the pauses on a busy node would be
 * long, because a chunk takes longer there. Long pauses hurt, because the node cannot take on a new replica for a range
 * of keys until it has finished clearing that range.
 */
const PAUSE_MS_MAX = 50

export interface WriteTarget {
  /** Resolves once the whole batch is durable. */
  write(operations: Iterable<DiskOperation>): Promise<void>
  /**
   * The next keys of a range after the key `after`, or from the beginning of the range. The result is empty if there
   * are none.
   */
  nextKeys(range: KeyRange, after: Uint8Array | undefined): Promise<readonly Uint8Array[]>
}

type WriteJob = DiskJob & { readonly kind: 'write' }
type ClearJob = DiskJob & { readonly kind: 'clear' }

interface RunningClear {
  readonly job: ClearJob
  /** The last key that was deleted so far. The next chunk begins after it. Undefined before the first chunk. */
  after: Uint8Array | undefined
  hasBegun: boolean
}

/**
 * Runs one write at a time, in the order of the calls. Without this queue, batches could overtake each other, because
 * LevelDB runs them on a thread pool.
 *
 * A clear (the deletion of a key range) is split into chunks, each of which is a synced batch of deletions. Between two
 * chunks, a waiting write may run if none of its keys are in the range. So the deletion of a large replica does not
 * delay writes of other replicas. After each chunk the clear pauses, unless a write or the caller waits for the clear
 * to end.
 *
 * A failed write may leave a torn record in LevelDB's log, and LevelDB itself would keep appending after that record.
 * So after the first failure, all waiting and all later calls fail with the same error.
 */
export class WriteQueue {
  readonly #target: WriteTarget
  readonly #pauseMsMax: number
  readonly #waiting: DiskJob[] = []
  readonly #whenIdle: Array<() => void> = []
  /**
   * Clears that have not ended, in the order of the calls. A later write may run before them if none of its keys are in
   * their ranges.
   */
  readonly #clears: RunningClear[] = []
  #busy = false
  /** While this timer runs, clears that have already begun are paused, unless something waits for one of them. */
  #pauseTimer: NodeJS.Timeout | undefined
  /**
   * Whether the queue's last action was to delete a chunk of a range that is being cleared. If so, a waiting write goes
   * next.
   */
  #hasCleared = false
  /**
   * The error with which all later calls fail, once a write has failed or the queue was closed. Undefined until then.
   */
  #rejection: DiskError | undefined

  constructor(target: WriteTarget, pauseMsMax = PAUSE_MS_MAX) {
    this.#target = target
    this.#pauseMsMax = pauseMsMax
  }

  write(operations: Iterable<DiskOperation>, done: DiskDone): void {
    this.#add({ kind: 'write', operations, done })
  }

  /**
   * Queues the deletion of all keys in a range.
   * @param isAwaited whether the caller waits for the end of the clear. If so, the clear does not pause, and runs ahead
   * of clears that nobody waits for.
   */
  clear(range: ClearedRange, done: DiskDone, isAwaited = (): boolean => false): void {
    this.#add({ kind: 'clear', range, done, isAwaited })
  }

  /**
   * Rejects all later calls. Earlier writes are still completed, but clears are abandoned unless a write waits for
   * them. A clear may take minutes, and the node will continue it after a restart. Resolves once nothing is running.
   */
  async close(rejection: DiskError): Promise<void> {
    this.#rejection ??= rejection
    if (!this.#busy && this.#clears.length === 0) return
    await new Promise<void>((resolve) => {
      this.#whenIdle.push(resolve)
      this.#next()
    })
  }

  #add(job: DiskJob): void {
    const rejection = this.#rejection
    if (rejection !== undefined) return void setImmediate(job.done, rejection)
    assert(this.#waiting.length < JOBS_WAITING_MAX, `more than ${JOBS_WAITING_MAX} writes wait for the disk`)
    this.#waiting.push(job)
    this.#next()
  }

  #next(): void {
    if (this.#busy) return
    while (this.#waiting[0]?.kind === 'clear')
      this.#clears.push({ job: this.#waiting.shift() as ClearJob, after: undefined, hasBegun: false })
    const head = this.#waiting[0]
    const blocking =
      head === undefined ? undefined : this.#clears.find(({ job }) => touches(head.operations, job.range))
    // A clear that has not begun goes before those that have. The reason: installing a Raft snapshot starts with a
    // clear, usually of an empty range, and the installation should not have to wait until a large range has been
    // deleted.
    const clear =
      blocking ??
      (this.#rejection === undefined
        ? (this.#clears.find(({ hasBegun }) => !hasBegun) ??
          this.#clears.find(({ job }) => job.isAwaited()) ??
          this.#clears[0])
        : undefined)
    const isResting =
      this.#pauseTimer !== undefined && clear?.hasBegun === true && blocking === undefined && !clear.job.isAwaited()
    if (head !== undefined && blocking === undefined && (clear === undefined || this.#hasCleared || isResting)) {
      this.#waiting.shift()
      this.#hasCleared = false
      this.#run(this.#target.write(head.operations), () => head.done(undefined), head)
    } else if (clear !== undefined) {
      if (isResting) return
      clear.hasBegun = true
      this.#hasCleared = true
      const beganMs = performance.now()
      this.#run(this.#clearChunk(clear), (over) => {
        if (over) this.#endClear(clear)
        else if (!clear.job.isAwaited())
          this.#pause(Math.min(this.#pauseMsMax, PAUSE_PER_CHUNK * (performance.now() - beganMs)))
      })
    } else {
      for (const { job } of this.#clears.splice(0)) job.done(this.#rejection) // only if the queue was closed
      for (const resolve of this.#whenIdle.splice(0)) resolve()
    }
  }

  /**
   * Waits for one disk operation (`step`), and then starts the next. `succeed` and the callers' callbacks run before
   * the next one starts. An exception in them stops the process.
   */
  #run<Result>(step: Promise<Result>, succeed: (result: Result) => void, writing?: WriteJob): void {
    this.#busy = true
    step.then(
      (result) => {
        this.#busy = false
        succeed(result)
        this.#next()
      },
      (thrown: unknown) => {
        this.#busy = false
        this.#fail(toDiskError(thrown, 'write_failed', 'a write failed'), writing)
      }
    )
  }

  /** Deletes the next chunk of a range. @returns true if nothing was left */
  async #clearChunk(clear: RunningClear): Promise<boolean> {
    const keys = await this.#target.nextKeys(clear.job.range, clear.after)
    const deleted = keys.filter((key) => isCleared(clear.job.range, key))
    if (deleted.length > 0) await this.#target.write(deleted.map((key) => ({ kind: 'delete', key })))
    clear.after = keys.at(-1)
    return keys.length === 0
  }

  #pause(forMs: number): void {
    clearTimeout(this.#pauseTimer)
    this.#pauseTimer = setTimeout(() => {
      this.#pauseTimer = undefined
      this.#next()
    }, forMs)
  }

  #endClear(clear: RunningClear): void {
    this.#clears.splice(this.#clears.indexOf(clear), 1)
    clear.job.done(undefined)
  }

  #fail(error: DiskError, writing: WriteJob | undefined): void {
    this.#rejection = error
    const failed: DiskJob[] = [
      ...this.#clears.splice(0).map(({ job }) => job),
      ...(writing === undefined ? [] : [writing]),
      ...this.#waiting.splice(0)
    ]
    for (const job of failed) job.done(error)
    this.#next()
  }
}
