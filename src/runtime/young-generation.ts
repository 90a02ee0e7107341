import { constants, PerformanceObserver } from 'node:perf_hooks'
import type { PerformanceEntry, PerformanceNodeEntry } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { MIB } from '../base/index.ts'

/**
 * The size of each of the young generation's two halves, which V8 would let grow to 16 MiB or more. With a lower value,
 * more objects of requests in progress survive a collection, which costs processor time
 * (`docs/internals/measurements.md`, "Memory settings").
 */
export const SEMI_SPACE_BYTES = 4 * MIB
/**
 * The maximum size of each semi-space (half of V8's young generation). They are doubled up to this size while
 * young-generation garbage collections take much time (see `COSTLY`).
 */
export const BUSY_SEMI_SPACE_BYTES = 16 * MIB
/**
 * Young-generation garbage collections count as costly if they take at least `share` of the time, and each moves at
 * least `promotedBytes` to the old generation. With 64 writes in progress they move under 200 KiB, and with a thousand
 * (deep pipelines) over 500 KiB (`docs/internals/measurements.md`, "Memory for deep pipelines").
 */
const COSTLY = { share: 0.02, promotedBytes: 384 * 1024 }
/**
 * The cost of young-generation garbage collections is measured over periods of this many ms. The young generation grows
 * only after several costly periods in a row, so a short burst does not increase memory use.
 */
const PERIOD_MS = 1000
const COSTLY_PERIODS_MIN = 3
/** If the heap's budget is below this, the young generation is kept at its initial size. */
const GROWS_FROM_BUDGET_BYTES = 128 * MIB

/** The pauses and heap sizes measured for one or more garbage collections. */
export interface CollectionStats {
  readonly nowMs: number
  readonly pausesMs: readonly number[]
  /**
   * The size of one semi-space of V8's young generation, in bytes. `oldBytes` is the memory used in the old generation.
   */
  readonly youngBytes: number
  readonly oldBytes: number
}

/** Chooses how large the young generation may become. */
export class YoungGenerationSizer {
  /** The current size limit of each semi-space. */
  bytes = SEMI_SPACE_BYTES
  #oldBytes = Infinity
  #period = { sinceMs: 0, pausesMs: [] as number[], promotedBytes: 0 }
  #costlyCount = 0

  recordCollections({ nowMs, pausesMs, youngBytes, oldBytes }: CollectionStats): void {
    const period = this.#period
    period.pausesMs.push(...pausesMs)
    period.promotedBytes += Math.max(0, oldBytes - this.#oldBytes)
    this.#oldBytes = oldBytes
    if (nowMs - period.sinceMs < PERIOD_MS) return
    const count = period.pausesMs.length
    // Uses the median pause, because waiting for a CPU core also makes some pauses long.
    const typicalMs = period.pausesMs.sort((a, b) => a - b)[(count - 1) >> 1] ?? 0
    const isCostly =
      typicalMs * count >= COSTLY.share * (nowMs - period.sinceMs) &&
      period.promotedBytes >= COSTLY.promotedBytes * count
    this.#costlyCount = isCostly ? this.#costlyCount + 1 : 0
    this.bytes =
      this.#costlyCount < COSTLY_PERIODS_MIN ? SEMI_SPACE_BYTES : Math.min(BUSY_SEMI_SPACE_BYTES, 2 * youngBytes)
    this.#period = { sinceMs: nowMs, pausesMs: [], promotedBytes: 0 }
  }
}

/**
 * Keeps V8's young generation small until the process ends, unless Node.js was started with a size for it. V8 reads
 * `--max-semi-space-size` only at its start, but the growth factor at each growth. So the factor is set after
 * collections, also because the generation shrinks in idle times. This changes V8's flags, so only the owner of the
 * process may call it.
 * @param heapBudgetBytes Infinity without a memory limit
 * @param hasAmpleMemory whether the generation may grow further while its collections are costly
 */
export function limitYoungGeneration(heapBudgetBytes: number, hasAmpleMemory: boolean): void {
  if (/semi.space.size/.test([...process.execArgv, process.env['NODE_OPTIONS']].join(' '))) return
  // Run young collections on one thread: with so few objects, waking helper threads costs more than it saves.
  setFlagsFromString('--no-parallel-scavenge')
  // One long scan would make V8 pretenure the short-lived objects of all later ones, which slows down scavenges.
  setFlagsFromString('--no-allocation-site-pretenuring')
  let factor = 2
  const setFactor = (wanted: number): void => {
    if (wanted !== factor) setFlagsFromString(`--semi-space-growth-factor=${wanted}`)
    factor = wanted
  }
  if (heapBudgetBytes < GROWS_FROM_BUDGET_BYTES) return setFactor(1)
  const limit = new YoungGenerationSizer()
  new PerformanceObserver((list) => {
    const { youngBytes, oldBytes } = generationSizes()
    const pausesMs = list
      .getEntries()
      .filter((entry) => collectionKindOf(entry) === constants.NODE_PERFORMANCE_GC_MINOR)
      .map(({ duration }) => duration)
    if (hasAmpleMemory) limit.recordCollections({ nowMs: performance.now(), pausesMs, youngBytes, oldBytes })
    setFactor(2 * youngBytes <= limit.bytes ? 2 : 1)
  }).observe({ type: 'gc' })
}

/** The kind of the garbage collection that a `gc` entry reports: one of `constants.NODE_PERFORMANCE_GC_*`. */
export const collectionKindOf = (entry: PerformanceEntry): number =>
  ((entry as PerformanceNodeEntry).detail as { readonly kind: number }).kind

/** The capacity of one semi-space of the young generation, and the bytes used in the old one. */
export function generationSizes(): Pick<CollectionStats, 'youngBytes' | 'oldBytes'> {
  const sizes = { youngBytes: 0, oldBytes: 0 }
  for (const space of getHeapSpaceStatistics()) {
    if (space.space_name === 'new_space') sizes.youngBytes = space.space_used_size + space.space_available_size
    else if (!space.space_name.startsWith('new_')) sizes.oldBytes += space.space_used_size
  }
  return sizes
}
