import type { Bucket } from '../../../base/index.ts'
import { partitionAt } from '../../../core/cluster-map/index.ts'
import { bucketOf } from '../../../core/placement/index.ts'
import { ACTIVITY_KEY_COUNT_MAX, ACTIVITY_LOAD_COUNT_MAX } from '../../../../protocols/cluster/index.ts'
import type { BucketLoad, ClusterMap, NodeActivity } from '../../../../protocols/cluster/index.ts'

const PERIOD_MS = 10_000
/** The slowest keys are kept for this many periods: two minutes. When a new one begins, the oldest is dropped. */
const PERIOD_COUNT = 12
/** Requests are counted over fewer periods, because a long mean hides a key that has just become hot. */
const COUNTED_PERIOD_COUNT = 2
export const WINDOW_MS = COUNTED_PERIOD_COUNT * PERIOD_MS
/**
 * The most keys whose sampled requests are counted in one period. At this limit, the less requested half is dropped. A
 * key with 1 % of the requests is sampled often enough to stay. All periods together take up to 1.5 MiB.
 */
const COUNTED_KEYS_MAX = 512

interface Slow {
  readonly ms: number
  readonly atMs: number
  readonly isWrite: boolean
}
interface Load {
  count: number
  totalMs: number
  maxMs: number
}

class KeyStatsPeriod {
  readonly number: number
  counts = new Map<string, number>()
  readonly slow = new Map<string, Slow>()
  /** The latency in ms that a request has to exceed to be recorded in `slow`. */
  slowFloorMs = -1
  readonly loads = new Map<Bucket, Load>()

  constructor(number: number) {
    this.number = number
  }
}

/** A `Map` key for a database and key. The string is a copy, so it keeps no request's bytes in memory. */
export const keyId = (database: number, key: Uint8Array): string =>
  String.fromCharCode(database) + Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
const keyOf = (id: string): { database: number; key: Uint8Array } => ({
  database: id.charCodeAt(0),
  key: Buffer.from(id.slice(1), 'latin1')
})

/** The `count` items with the largest values, the largest first. */
export const largest = <Item>(items: Iterable<Item>, count: number, valueOf: (item: Item) => number): Item[] =>
  [...items].sort((a, b) => valueOf(b) - valueOf(a)).slice(0, count)

function addLoad(loads: Map<Bucket, Load>, bucket: Bucket, count: number, totalMs: number, maxMs: number): void {
  const load = loads.get(bucket) ?? { count: 0, totalMs: 0, maxMs: 0 }
  load.count += count
  load.totalMs += totalMs
  load.maxMs = Math.max(load.maxMs, maxMs)
  loads.set(bucket, load)
}

/** The hottest and the slowest keys and buckets of this node's clients. */
export class HotKeyTracker {
  readonly #startedMs: number
  #period = new KeyStatsPeriod(0)
  #periods = [this.#period]
  #nowMs: number

  constructor(nowMs: number) {
    this.#startedMs = this.#nowMs = nowMs
  }

  /** Advances the tracker's clock, and starts a new statistics period if one is due. */
  advance(nowMs: number): void {
    this.#nowMs = nowMs
    const number = Math.floor((nowMs - this.#startedMs) / PERIOD_MS)
    if (number <= this.#period.number) return
    this.#period = new KeyStatsPeriod(number)
    this.#periods = [...this.#periods.filter((period) => period.number > number - PERIOD_COUNT), this.#period]
    for (const period of this.#periods) {
      if (period.number > number - COUNTED_PERIOD_COUNT) break
      period.counts.clear()
      period.loads.clear()
    }
  }

  /** The latency in ms up to which `recordSlow` ignores a request. */
  get slowFloorMs(): number {
    return this.#period.slowFloorMs
  }

  /** Records a sampled request, which represents `weight` requests. */
  recordSample(database: number, key: Uint8Array, ms: number, weight: number): void {
    const period = this.#period
    const id = keyId(database, key)
    const count = period.counts.get(id)
    // Count a key's first sample as 1, not `weight`. Otherwise each key of a uniform load would seem to have been
    // requested `weight` times.
    period.counts.set(id, count === undefined ? 1 : count + weight)
    if (period.counts.size === COUNTED_KEYS_MAX)
      period.counts = new Map(largest(period.counts, COUNTED_KEYS_MAX / 2, ([, each]) => each))
    addLoad(period.loads, bucketOf(key, database), weight, weight * ms, ms)
  }

  /** Records a request that may be among the slowest. */
  recordSlow(database: number, key: Uint8Array, ms: number, isWrite: boolean): void {
    const period = this.#period
    const id = keyId(database, key)
    if (ms <= (period.slow.get(id)?.ms ?? period.slowFloorMs)) return
    period.slow.set(id, { ms, atMs: this.#nowMs, isWrite })
    addLoad(period.loads, bucketOf(key, database), 0, 0, ms)
    if (period.slow.size <= ACTIVITY_KEY_COUNT_MAX) return
    const [fastest, { ms: floorMs }] = [...period.slow].reduce((a, b) => (b[1].ms < a[1].ms ? b : a))
    period.slow.delete(fastest)
    period.slowFloorMs = floorMs
  }

  report(map: ClusterMap): Pick<NodeActivity, 'windowMs' | 'hotKeys' | 'slowKeys' | 'loads'> {
    const counts = new Map<string, number>()
    const slow = new Map<string, Slow>()
    for (const period of this.#periods) {
      for (const [id, count] of period.counts) counts.set(id, (counts.get(id) ?? 0) + count)
      for (const [id, each] of period.slow) if (each.ms > (slow.get(id)?.ms ?? -1)) slow.set(id, each)
    }
    const beganMs = this.#startedMs + Math.max(0, this.#period.number - COUNTED_PERIOD_COUNT + 1) * PERIOD_MS
    return {
      windowMs: Math.round(this.#nowMs - beganMs),
      hotKeys: largest(counts, ACTIVITY_KEY_COUNT_MAX, ([, count]) => count).map(([id, count]) => ({
        ...keyOf(id),
        count
      })),
      slowKeys: largest(slow, ACTIVITY_KEY_COUNT_MAX, ([, { ms }]) => ms).map(([id, { ms, atMs, isWrite }]) => ({
        ...keyOf(id),
        micros: Math.round(ms * 1000),
        agoMs: Math.round(this.#nowMs - atMs),
        isWrite
      })),
      loads: this.#loads(map)
    }
  }

  /**
   * The hottest and the slowest partitions. Counts are kept by bucket, so they stay true when partitions split or
   * merge.
   */
  #loads(map: ClusterMap): BucketLoad[] {
    const byPartition = new Map<Bucket, Load>()
    for (const period of this.#periods)
      for (const [bucket, { count, totalMs, maxMs }] of period.loads)
        addLoad(byPartition, partitionAt(map, bucket).range.first, count, totalMs, maxMs)
    const loads = [...byPartition]
      .filter(([, { count }]) => count > 0)
      .map(([bucket, { count, totalMs, maxMs }]) => ({
        bucket,
        count,
        meanMicros: Math.round((1000 * totalMs) / count),
        maxMicros: Math.round(1000 * maxMs)
      }))
    return [
      ...new Set([
        ...largest(loads, ACTIVITY_LOAD_COUNT_MAX / 2, ({ count }) => count),
        ...largest(loads, ACTIVITY_LOAD_COUNT_MAX / 2, ({ meanMicros }) => meanMicros)
      ])
    ]
  }
}
