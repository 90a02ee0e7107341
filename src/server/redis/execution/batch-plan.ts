/** Decides how a connection's ordered jobs in database 0 reach several partitions (`../ORDER.md`). */
import { bucketOf } from '../../../core/placement/index.ts'
import { TRANSACTION_OPERATION_COUNT_MAX } from '../../../../protocols/kv/index.ts'
import { firstKey, isLockFreeRead, isWrite } from './batch.ts'
import type { Job } from './batch.ts'
import { mayRemove, mayWake } from './waking.ts'

/**
 * Jobs share a two-phase commit if they would otherwise take this many rounds of replication. It takes three itself,
 * and holds locks meanwhile.
 */
const ROUND_COUNT_MIN = 4
/** The most jobs in a combined batch: a whole pipeline, because the coordinator's rounds are slow. */
export const COMBINED_COUNT_MAX = 1024
/** The destinations of a job on several tags, with and without locks. */
const [COORDINATOR, OPTIMISTIC] = [-1, -2]

export interface BatchPlan {
  readonly count: number
  /** Whether it runs across partitions, even if no single job needs that. */
  readonly isCombined: boolean
}

function destinationOf(job: Job): number {
  const key = firstKey(job)
  if (isLockFreeRead(job)) return OPTIMISTIC
  return job.hasUntaggedKeys === true || key === undefined ? COORDINATOR : bucketOf(key)
}

/**
 * Whether a job is better left to its own partition. The coordinator locks all buckets for a listing, and takes a round
 * trip for each key that a script computes, as those of job queues do.
 */
const prefersPartition = (job: Job): boolean =>
  job.replies !== undefined || (job.actions.some(({ script }) => script !== undefined) && mayWake(job))

/** Plans the next batch: the first jobs that have one destination, or else as many as can commit together. */
export function planBatch(jobs: readonly Job[]): BatchPlan {
  const first = destinationOf(jobs[0]!)
  let runCount = 1
  while (runCount < Math.min(jobs.length, TRANSACTION_OPERATION_COUNT_MAX) && destinationOf(jobs[runCount]!) === first)
    runCount++
  const isCut = runCount < Math.min(jobs.length, TRANSACTION_OPERATION_COUNT_MAX)
  const count = isCut ? (isWrite(jobs[0]!) ? countCombined : countReads)(jobs) : 0
  return count > runCount ? { count, isCombined: true } : { count: runCount, isCombined: false }
}

/** How many of the first of these reads should share an optimistic read. Only the coordinator could take the others. */
function countReads(jobs: readonly Job[]): number {
  const isOptimistic = (job: Job): boolean =>
    job.actions.every(({ keys, script }) => keys.length > 0 && script === undefined) &&
    destinationOf(job) !== COORDINATOR
  const end = jobs.findIndex((job) => !isOptimistic(job))
  const count = end < 0 ? jobs.length : end
  return count < ROUND_COUNT_MIN ? 0 : count
}

/** How many of the first jobs should share a two-phase commit. The last of them is a write. */
function countCombined(jobs: readonly Job[]): number {
  const pushedTo = new Set<number>()
  let previous: number | undefined
  let [count, roundCount] = [0, 0]
  for (let at = 0, rounds = 0; at < jobs.length && !prefersPartition(jobs[at]!); at++) {
    const job = jobs[at]!
    const [destination, writes] = [destinationOf(job), isWrite(job)]
    // Consecutive reads can run together, so they count as one round.
    if (destination !== previous && (writes || count === at)) rounds++
    previous = destination
    if (!writes) continue
    // The coordinator does not know the blocked commands, which must get an element before a later job removes it.
    if (pushedTo.has(destination) && mayRemove(job)) break
    if (mayWake(job)) pushedTo.add(destination)
    count = at + 1
    roundCount = rounds
  }
  return roundCount < ROUND_COUNT_MIN ? 0 : count
}
