import { BUCKET_COUNT } from '../../../base/index.js'
import type { Semaphore } from '../../../base/index.js'
import { bucketOf } from '../../../core/placement/index.js'
import { TRANSACTION_OPERATION_COUNT_MAX } from '../../../../protocols/kv/index.js'
import { crossSlot, tryAgain } from '../errors.js'
import { ErrorReply } from '../resp/reply.js'
import { strayKey } from './action.js'
import type { Action } from './action.js'
import { isWrite, needsRead, withholdsValues } from './batch.js'
import type { Attempt } from './batch.js'
import type { HotKeys } from './hot-keys.js'
import { Lane } from './lane.js'
import type { LaneHost } from './lane.js'
import { ReadWindow } from './read-window.js'
import type { ReplyBudget } from './reply-budget.js'
import { independentBuckets, SetBurst } from './set-burst.js'
import { spreadJobs } from './spread.js'
import type { WholeJob } from './spread.js'
import { WriteWindow } from './write-window.js'
import type { WriteBudget } from './write-window.js'

/** For jobs that have failed in the lane of a hot key because those before them did. */
const NOT_TRIED: Attempt = {
  outcome: { kind: 'failed', reply: tryAgain('others have failed') },
  fetchedBytes: undefined
}

/**
 * The jobs of one connection, in one lane for each database above 0, and one for each bucket of database 0. Lanes do
 * not wait for each other.
 */
export class Lanes implements LaneHost {
  readonly composing: Semaphore
  readonly #hotKeys: HotKeys
  readonly #budget: ReplyBudget
  readonly #lanes = new Map<Lane['id'], Lane>()
  readonly #window = new ReadWindow()
  readonly #writes: WriteWindow
  #unstarted: Lane[] = []
  #burst: SetBurst | undefined

  constructor(hotKeys: HotKeys, budget: ReplyBudget, writes: WriteBudget) {
    this.#writes = new WriteWindow(writes)
    this.composing = hotKeys.composing
    this.#hotKeys = hotKeys
    this.#budget = budget
  }

  /**
   * Queues a job, which has at least one key, or answers it with an error. New lanes wait for `start`, so that commands
   * that arrive together form one batch.
   */
  add(database: number, job: WholeJob): void {
    const action = job.watched === undefined ? (job.actions[0] as Action) : undefined
    const keys = action?.keys ?? keysOf([job])
    const first = keys[0] as Uint8Array
    const stray = database === 0 ? strayKey(keys) : undefined
    const spread = action?.spread
    const isTooMany =
      keys.length > TRANSACTION_OPERATION_COUNT_MAX && (database === 0 || spread?.isOnlyForDatabase0 !== true)
    if (action !== undefined && spread !== undefined && (stray !== undefined || isTooMany)) {
      spreadJobs(job, action, spread, (parts, isFirst) => {
        for (const part of parts) this.add(database, part)
        if (!isFirst) this.start()
      })
    } else if (stray !== undefined) job.done(new ErrorReply(crossSlot(first, stray)))
    else this.#enter(database, database === 0 ? bucketOf(first) : BUCKET_COUNT + database, job)
  }

  #enter(database: number, id: number, job: WholeJob): void {
    const known = this.#lanes.get(id)
    if (known !== undefined) return known.add(job)
    const lane = new Lane(this, database, id, job)
    this.#lanes.set(id, lane)
    this.#unstarted.push(lane)
  }

  get isIdle(): boolean {
    return this.#lanes.size === 0 && this.#burst === undefined
  }

  /**
   * Begins plain `SET`s in database 0 as a `SetBurst`. Only while `isIdle`.
   * @returns false if they have to go through lanes instead
   */
  beginSets(keys: readonly Buffer[], values: readonly Buffer[], jobs: readonly WholeJob[]): boolean {
    const buckets = this.#writes.admitsAll(keys.length) ? independentBuckets(keys) : undefined
    if (buckets === undefined) return false
    const write = this.#writes.open(keys.length)
    this.#burst = new SetBurst(buckets, (failure) => {
      this.#burst = undefined
      this.#writes.close(write, failure === undefined, failure)
    })
    this.#burst.begin(keys, values, jobs)
    return true
  }

  start(): void {
    const lanes = this.#unstarted
    if (lanes.length === 0) return
    this.#unstarted = []
    for (const lane of lanes) if (this.#burst?.holdsBack(lane) !== true) lane.resume()
  }

  intercepts(lane: Lane, jobs: readonly WholeJob[]): boolean {
    if (!this.#budget.isPromised(lane) && !this.keeps(lane, (jobs[0] as WholeJob).order, 0)) return true
    const [writes, readsFirst] = [jobs.some(isWrite), needsRead(jobs)]
    if (writes && !this.#writes.admits(lane)) return true
    if ((readsFirst || !writes) && !this.#window.enters(lane)) return true
    if (writes) this.#writes.begin(lane, jobs)
    // In the lane of a hot key, reads could not wait for capacity.
    return readsFirst && !withholdsValues(jobs) && this.#passesToHotKey(lane, jobs)
  }

  /** @returns false if the jobs have several keys */
  #passesToHotKey(lane: Lane, jobs: readonly WholeJob[]): boolean {
    const keys = keysOf(jobs)
    const first = keys[0] as Uint8Array
    if (keys.some((key) => Buffer.compare(key, first) !== 0)) return false
    this.#budget.tried(lane)
    let missingCount = jobs.length
    let last = NOT_TRIED
    const tried = (attempt: Attempt): void => {
      last = attempt
    }
    this.#hotKeys.run(
      lane.database,
      first,
      jobs.map((job) => ({
        store: job.store,
        actions: job.actions,
        watched: job.watched,
        order: job.order,
        sinceMs: job.sinceMs,
        keep: (part) => job.keep(part),
        tried,
        done: (reply) => {
          job.done(reply)
          if (--missingCount > 0) return
          this.tried(lane, last)
          lane.resume(jobs.length)
        }
      }))
    )
    return true
  }

  keeps(lane: Lane, order: number, replyBytes: number): boolean {
    if (this.#budget.admits(order, replyBytes)) return true
    this.#budget.wait(order, replyBytes, lane)
    return false
  }

  tried(lane: Lane, attempt: Attempt): void {
    this.#budget.tried(lane)
    this.#writes.ended(lane, attempt.outcome)
    this.#window.ended(lane, attempt)
  }

  emptied(lane: Lane): void {
    this.#lanes.delete(lane.id)
    if (this.#lanes.size === 0) this.#window.forget()
  }
}

const keysOf = (jobs: readonly WholeJob[]): Uint8Array[] =>
  jobs.flatMap(({ actions, watched = [] }) => [
    ...watched.map(({ key }) => key),
    ...actions.flatMap(({ keys }) => keys)
  ])
