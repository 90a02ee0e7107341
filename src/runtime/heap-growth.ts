import { constants, PerformanceObserver } from 'node:perf_hooks'
import { setFlagsFromString } from 'node:v8'
import { BUSY_SEMI_SPACE_BYTES, collectionKindOf, generationSizes, SEMI_SPACE_BYTES } from './young-generation.ts'

/**
 * By how much the heap may grow before the next full garbage collection, in percent of its size after the previous one.
 * A higher value saves processor time, a lower value saves memory (`docs/internals/measurements.md`, "Memory
 * settings").
 */
const GROWTH_PERCENT = 60
/**
 * How much the heap may grow between full garbage collections while these are triggered by Buffer allocations rather
 * than by objects. V8 starts a full collection after 64 MiB of new Buffers in any case.
 */
const BUFFERS_GROWTH_BYTES = 68 * 1024 * 1024
/**
 * The semi-space size from which the young generation is assumed to have been doubled, which is done when its
 * collections are costly. It is this high because V8 briefly lets a semi-space reach 7 MiB without that doubling.
 */
const DOUBLED_BYTES_MIN = 1.9 * SEMI_SPACE_BYTES
/**
 * Once V8's young generation has doubled in size, the heap may grow between full collections by this many times the
 * semi-space size.
 */
const GROWTH_PER_SEMI_SPACE = 4
/**
 * A full garbage collection is assumed to be triggered by Buffer allocations if it comes within this many ms of the
 * previous one, and the old generation has grown by less than a tenth.
 */
const SOON_MS = 5000
const OBJECTS_GROWTH_FACTOR = 1.1

/**
 * Chooses how far the heap may grow between full collections. V8 counts new buffers as heap growth, but they trigger a
 * young collection only once they reach 32 MiB. A small heap hits its growth limit before that. So while large values
 * pass through it, V8 would run one full collection after another, for buffers that a young collection frees just as
 * well.
 */
export class HeapGrowthTuner {
  #collectedMs = -Infinity
  /** The peak size of the old generation since the last full collection, in bytes. */
  #peakBytes = 0
  /** How many full collections in a row seem to have been triggered by buffers, not by objects. */
  #forBuffersCount = 0

  /** @param oldBytes the size of the old generation's objects after the collection */
  recordYoungCollection(oldBytes: number): void {
    this.#peakBytes = Math.max(this.#peakBytes, oldBytes)
  }

  /**
   * @param youngBytes the size of one half of the young generation
   * @returns by how many percent the heap may grow from now on
   */
  recordFullCollection(oldBytes: number, youngBytes: number, nowMs: number): number {
    const isForBuffers = nowMs - this.#collectedMs < SOON_MS && this.#peakBytes < OBJECTS_GROWTH_FACTOR * oldBytes
    this.#forBuffersCount = isForBuffers ? this.#forBuffersCount + 1 : 0
    this.#collectedMs = nowMs
    this.#peakBytes = 0
    const busyBytes =
      youngBytes >= DOUBLED_BYTES_MIN ? GROWTH_PER_SEMI_SPACE * Math.min(youngBytes, BUSY_SEMI_SPACE_BYTES) : 0 // capped: a V8 flag may enlarge it
    // Use `BUFFERS_GROWTH_BYTES` only after several full collections in a row seem to have been triggered by new
    // buffers. Fewer prove nothing, because V8 also runs two or three in quick succession when a process becomes idle.
    const growthBytes = this.#forBuffersCount >= 3 ? BUFFERS_GROWTH_BYTES : busyBytes
    return Math.max(GROWTH_PERCENT, Math.round((100 * growthBytes) / oldBytes))
  }
}

/**
 * Sets how far the heap may grow between full collections. This changes V8's flags, so only the owner of the process
 * may call it.
 */
export function setHeapGrowth(percent = GROWTH_PERCENT): void {
  setFlagsFromString(`--heap-growing-percent=${percent}`)
}

/** Runs a `HeapGrowthTuner` until the process ends. */
export function adaptHeapGrowth(): void {
  const growth = new HeapGrowthTuner()
  new PerformanceObserver((list) => {
    const { youngBytes, oldBytes } = generationSizes()
    const full = list.getEntries().find((entry) => collectionKindOf(entry) === constants.NODE_PERFORMANCE_GC_MAJOR)
    if (full === undefined) growth.recordYoungCollection(oldBytes)
    else setHeapGrowth(growth.recordFullCollection(oldBytes, youngBytes, full.startTime))
  }).observe({ type: 'gc' })
}
