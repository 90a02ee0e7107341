import type { CallOptions } from '../types.js'

/** When a job runs, and how it is retried. */
export interface JobOptions extends CallOptions {
  /** How long the job waits before its first attempt, in ms. Default: 0. */
  readonly delay?: number | undefined
  /** How often the handler may throw until the job has failed. Expired leases do not count. Default: 5. */
  readonly attempts?: number | undefined
  /** The delay before the second attempt, in ms. It doubles for each further one, up to an hour. Default: 1,000. */
  readonly backoff?: number | undefined
}

/** The options of `queue.add`. */
export interface AddOptions extends JobOptions {
  /**
   * The job's id, of up to 256 bytes. Nothing is added while the queue has a job with this id, even a failed one.
   * Default: a unique id.
   */
  readonly id?: string | undefined
}

/** A job, as its handler gets it. */
export interface Job<Data = unknown> {
  readonly id: string
  readonly data: Data
  /** 1, plus the number of attempts that have failed. */
  readonly attempt: number
  /** Unix time in ms. */
  readonly addedAt: number
  /** Aborts if the lease is lost, or `db.close()` has stopped waiting. The handler's writes are then discarded. */
  readonly signal: AbortSignal
}

/** A job in the dead-letter list. */
export interface FailedJob {
  readonly id: string
  /** The job's JSON value, or its text if it is not JSON. The schema is not applied: it may be why the job failed. */
  readonly data: unknown
  /** The first 1,000 characters of the last error's message. */
  readonly error: string
  /** The number of attempts that have failed. */
  readonly attempts: number
  /** Unix time in ms. */
  readonly addedAt: number
  /** Unix time in ms. */
  readonly failedAt: number
}

/** The numbers of a queue's jobs at one moment. Completed jobs are deleted. */
export interface JobCounts {
  /** Jobs that are due. */
  readonly waiting: number
  /** Jobs that wait for their delay or backoff. */
  readonly delayed: number
  /** Jobs that a worker has claimed. Those of a dead worker count until another one reclaims them. */
  readonly active: number
  /** Jobs in the dead-letter list. */
  readonly failed: number
}

/** The options of `queue.work`. */
export interface WorkOptions {
  /** How many handlers run at a time, up to 1,000. Default: 1. */
  readonly concurrency?: number | undefined
  /**
   * How long the jobs of a dead worker wait for another one, in ms, from 100 to a day. A lease is renewed while its
   * handler runs, unless that blocks the event loop. Default: 30,000.
   */
  readonly lease?: number | undefined
  /**
   * Gets the error of each attempt, with its job, and the worker's own errors, such as `forbidden`. The worker
   * continues after both. Default: `console.error`.
   */
  readonly onError?: ((error: unknown, job: Pick<Job, 'id' | 'attempt'> | undefined) => unknown) | undefined
  /** Closes the worker. */
  readonly signal?: AbortSignal | undefined
}
