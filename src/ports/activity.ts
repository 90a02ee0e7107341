/**
 * The kinds of client request, for metrics. Each operation of a transaction counts separately. `update` changes a
 * counter or an expiry, and `block` is a bulk write. A `program` is a batch of Redis commands, in which each command or
 * `MULTI` counts separately: as `read_program` if the whole batch only reads, or as `blocking` if it may wait.
 */
export const REQUEST_KINDS = [
  'get',
  'set',
  'delete',
  'update',
  'scan',
  'count',
  'clear',
  'block',
  'program',
  'read_program',
  'blocking'
] as const
export type RequestKind = (typeof REQUEST_KINDS)[number]

/**
 * How a client request ended, for metrics. `conflict`: a condition did not hold. `invalid`: the request is at fault.
 * The other three are failures of the cluster, and after `unknown` a write may have taken effect.
 */
export const REQUEST_OUTCOMES = ['ok', 'conflict', 'invalid', 'overloaded', 'unavailable', 'unknown'] as const
export type RequestOutcome = (typeof REQUEST_OUTCOMES)[number]

/** Quantiles of the time from a request to its response, in ms. */
export interface Latency {
  readonly p50: number
  readonly p99: number
}

/**
 * Requests of clients, of both protocols, in the last few seconds. A latency is undefined if there was no such request.
 */
export interface Rates {
  readonly readsPerSecond: number
  readonly writesPerSecond: number
  readonly failuresPerSecond: number
  readonly readMs: Latency | undefined
  readonly writeMs: Latency | undefined
  /** Transactions across partitions. Only in the cluster's total, and only once there have been any. */
  readonly crossPartition?: {
    readonly transactionsPerSecond: number
    readonly lockWaitsPerSecond: number
    readonly lockWaitMeanMs: number | undefined
  }
}

/** A key with its database, and the position of its partition in the key space. */
export interface PlacedKey {
  readonly database: number
  readonly key: Uint8Array
  readonly partition: number
}

/**
 * The client traffic of the whole cluster. The lists cover the last `windowSeconds`, and have the hottest or slowest
 * first.
 */
export interface ActivityReport<Key = PlacedKey> {
  readonly total: Rates
  /** The rates of each node that receives client requests. `rates` is undefined if the member did not respond. */
  readonly nodes: ReadonlyArray<{ readonly name: string; readonly rates: Rates | undefined }>
  readonly windowSeconds: number
  /**
   * The most requested keys, with rates estimated from a sample. Keys that the requesting client may not read are left
   * out.
   */
  readonly hotKeys: ReadonlyArray<Key & { readonly perSecond: number }>
  readonly slowKeys: ReadonlyArray<
    Key & { readonly kind: 'read' | 'write'; readonly ms: number; readonly node: string; readonly agoSeconds: number }
  >
  readonly hotPartitions: ReadonlyArray<{ readonly partition: number; readonly perSecond: number }>
  readonly slowPartitions: ReadonlyArray<{
    readonly partition: number
    readonly meanMs: number
    readonly maxMs: number
  }>
}

/** Receives the activity report, or undefined if the node does not belong to a cluster yet. */
export type ActivityCallback = (report: ActivityReport | undefined) => void
