/** Helpers for scans, counts and clears. These concern a range of buckets, which several partitions may share. */
import { NO_CLUSTER_MAP, toBucket } from '../../../base/index.ts'
import type { Bucket, BucketRange, KvErrorDetail } from '../../../base/index.ts'
import { partitionAt } from '../../../core/cluster-map/index.ts'
import { ALL_BUCKETS } from '../../../core/disk-format/index.ts'
import { databaseBucket, tagBucket } from '../../../core/placement/index.ts'
import { KEY_SIZE_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import type { CountQuery, QueryResult, ScanQuery } from '../../../../protocols/kv/index.ts'
import type { Failed, Requester, StoreOptions } from '../../../ports/index.ts'
import type { ClusterView } from '../../cluster/index.ts'
import type { StoreContext } from '../context.ts'
import type { DeferredResponseQueue } from '../requests/deferred-response-queue.ts'
import type { Gateway } from '../requests/gateway.ts'
import type { RequestMeter } from '../requests/request-meter.ts'
import type { ListingScheduler } from './scans/listing-scheduler.ts'
import type { ScanCursorTable } from './scans/scan-cursor-table.ts'

const TIMEOUT_STEP_MS = 100

/** The context in which clients' calls are executed. */
export interface CallContext extends StoreContext {
  readonly gateway: Gateway
  readonly responses: DeferredResponseQueue
  readonly scanCursors: ScanCursorTable
  readonly listings: ListingScheduler
  readonly meter: RequestMeter
}

/** Returns the error for a call to a node without a cluster map, or undefined if there is a map. */
export const checkMapKnown = ({ map }: ClusterView): KvErrorDetail | undefined =>
  map === undefined ? NO_CLUSTER_MAP : undefined

export const failure = (detail: KvErrorDetail): Failed => ({ kind: 'failed', detail })

/**
 * Deducts elapsed time from a timeout, in multiples of `TIMEOUT_STEP_MS`, because the gateway keeps a list for each
 * distinct timeout.
 */
export const shortenTimeout = (options: StoreOptions, elapsedMs: number): StoreOptions => ({
  ...options,
  timeoutMs: Math.max(1, options.timeoutMs - TIMEOUT_STEP_MS * Math.floor(elapsedMs / TIMEOUT_STEP_MS))
})

/** The options for the next stage of a call. Its timeout restarts if the earlier ones may have waited for a long program. */
export function remainingOptions({ gateway, turn }: CallContext, options: StoreOptions, beganMs: number): StoreOptions {
  const restarts = gateway.busy.lastBusyMs > beganMs && !gateway.busy.isFirm(options)
  return restarts ? options : shortenTimeout(options, turn.nowMs - beganMs)
}

/** Returns an error if a key prefix or range bound is too long. Unlike a key, it may be empty. */
export function validateBound(field: string, key: Uint8Array | undefined): KvErrorDetail | undefined {
  if (key === undefined || key.length <= KEY_SIZE_BYTES_MAX) return undefined
  return {
    code: 'bad_request',
    field,
    reason: `it has ${key.length} bytes, and no key has more than ${KEY_SIZE_BYTES_MAX}`
  }
}

/** The buckets in which a database can have keys with this prefix. */
export function bucketsOf(database: number | 'all', prefix?: Uint8Array): BucketRange {
  if (database === 'all') return ALL_BUCKETS
  const bucket = database !== 0 ? databaseBucket(database) : prefix === undefined ? undefined : tagBucket(prefix)
  return bucket === undefined ? ALL_BUCKETS : { first: bucket, last: bucket }
}

/** The parts of `range` that a call covers (`StoreOptions.buckets`). */
export const coveredParts = (range: BucketRange, { buckets = [range] }: StoreOptions): BucketRange[] =>
  buckets
    .filter(({ first, last }) => first <= range.last && last >= range.first)
    .map(({ first, last }) => ({
      first: toBucket(Math.max(first, range.first)),
      last: toBucket(Math.min(last, range.last))
    }))

/**
 * Splits a bucket range by the partitions in this node's map. If the map is outdated, a partition's response covers
 * only the start of its subrange (`restOf`).
 */
export function splitByPartition({ cluster: { map } }: CallContext, buckets: BucketRange): BucketRange[] {
  const subranges: BucketRange[] = []
  for (let rest: BucketRange | undefined = buckets; rest !== undefined;) {
    const last = toBucket(Math.min(rest.last, map === undefined ? Infinity : partitionAt(map, rest.first).range.last))
    subranges.push({ first: rest.first, last })
    rest = restOf(rest, last)
  }
  return subranges
}

/**
 * The part of `buckets` that is still to be queried after a partition's response has covered the buckets up to `last`.
 * Undefined if none is left.
 */
export const restOf = (buckets: BucketRange, last: Bucket): BucketRange | undefined =>
  last < buckets.last ? { first: toBucket(last + 1), last: buckets.last } : undefined

/** Checks that a response covers only requested buckets, as that of any correct peer does. */
export function validateCoverage(buckets: BucketRange, last: Bucket): KvErrorDetail | undefined {
  if (last >= buckets.first && last <= buckets.last) return undefined
  return {
    code: 'internal',
    reason: `a replica was queried for the buckets ${buckets.first} to ${buckets.last}, and responded for those up to ${last}`
  }
}

/** The time by which all requests of one call have to be completed. */
export class Deadline {
  readonly #node: CallContext
  readonly #options: StoreOptions
  readonly atMs: number

  constructor(node: CallContext, options: StoreOptions) {
    this.#node = node
    this.#options = options
    this.atMs = node.turn.nowMs + options.timeoutMs
  }

  /** The options for a request that is made now, or undefined if no time is left. */
  get options(): StoreOptions | undefined {
    const timeoutMs = Math.round(this.atMs - this.#node.turn.nowMs)
    return timeoutMs > 0 ? { ...this.#options, timeoutMs } : undefined
  }

  get requester(): Requester | undefined {
    return this.#options.requester
  }

  get isHalfOver(): boolean {
    return this.#node.turn.nowMs >= this.atMs - this.#options.timeoutMs / 2
  }

  /** Queries the partition that has the first of the query's buckets. `done` may be called before this returns. */
  query<Request extends ScanQuery | CountQuery>(
    query: Request,
    done: (result: (QueryResult & { readonly kind: Request['kind'] }) | Failed) => void
  ): void {
    const { options } = this
    if (options === undefined) {
      done(failure({ code: 'read_timeout', reason: 'the deadline passed' }))
      return
    }
    this.#node.gateway.query(
      query.buckets.first,
      query,
      options,
      (response) => {
        if (response.kind === 'failed') {
          done(response)
          return
        }
        const error = validateCoverage(query.buckets, (response.result as { readonly last: Bucket }).last)
        done(error === undefined ? response.result : failure(error))
      },
      this.#node.turn.nowMs
    )
  }
}

/** Ends a step of `inParallel`, with its failure if it has one. */
export type StepDone = (error: KvErrorDetail | undefined) => void

/**
 * Runs `step` for each item, `countMax` at a time. A step may add items. After a failure no further step begins.
 * @param done called once no step is running any more, with all failures in the order in which they happened
 */
export function inParallel<Item>(
  items: Item[],
  countMax: number,
  step: (item: Item, done: StepDone) => void,
  done: (errors: readonly KvErrorDetail[]) => void
): void {
  const errors: KvErrorDetail[] = []
  let [begunCount, runningCount, isBeginning] = [0, 0, false]
  const ended: StepDone = (error) => {
    runningCount--
    if (error !== undefined) errors.push(error)
    if (!isBeginning) begin()
  }
  const begin = (): void => {
    isBeginning = true
    while (errors.length === 0 && runningCount < countMax && begunCount < items.length) {
      runningCount++
      step(items[begunCount++] as Item, ended)
    }
    isBeginning = false
    if (runningCount === 0) done(errors)
  }
  begin()
}
