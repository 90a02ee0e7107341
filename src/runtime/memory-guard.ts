import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { MIB } from '../base/index.ts'
import type { MemoryGauge } from '../ports/index.ts'

/**
 * A worst-case allocation rate, higher than any seen on a node. The next memory check is scheduled for the time at
 * which this rate would reach the memory limit.
 */
const ALLOCATED_BYTES_PER_MS_MAX = MIB
const CHECK_MS_MIN = 4
const CHECK_MS_MAX = 1000
/**
 * The heap is always allowed to grow by this share of its budget between two collections. Otherwise, if live objects
 * filled the budget, the guard would force one collection after another.
 */
const GROWTH_SHARE_MIN = 1 / 5
/**
 * While memory is short (`isShort`), a full collection runs at least once in this many ms, to find out whether the
 * shortage is over.
 */
const SHORT_COLLECT_MS = 500

/** The functions of V8's heap that `MemoryGuard` uses. */
export interface Heap {
  /** The bytes of all objects and of their buffers, whether they are garbage or not. */
  usedBytes(): number
  /** Collects the young generation, which takes a few ms at most. */
  collectYoung(): void
  /** Collects the whole heap, which takes some tens of ms. */
  collectAll(): void
}

export interface HeapLimits {
  /** The guard forces a garbage collection when usage exceeds this. */
  readonly budgetBytes: number
  /** Memory counts as short if more than this is still in use after a full collection. */
  readonly liveBytesMax: number
}

/**
 * Keeps the heap and its buffers within a budget by forcing garbage collections. V8 itself collects when its objects
 * take too much space, but lets dead buffers pile up to more than 64 MiB, whatever the memory limit is. The guard does
 * nothing while usage is within the budget. If a collection does not free enough, the guard reports that memory is
 * short, so that the node can shed load.
 */
export class MemoryGuard implements MemoryGauge {
  readonly #heap: Heap
  readonly #budgetBytes: number
  readonly #liveBytesMax: number
  /**
   * The time since the last full garbage collection, in ms. It is not measured, but added up from the intervals between
   * the memory checks.
   */
  #pausedMs = 0
  /** An estimate of the live data: the lowest usage seen since the last full collection. */
  #liveBytes = 0

  constructor(heap: Heap, { budgetBytes, liveBytesMax }: HeapLimits) {
    this.#heap = heap
    this.#budgetBytes = budgetBytes
    this.#liveBytesMax = liveBytesMax
  }

  get isShort(): boolean {
    return this.#liveBytes > this.#liveBytesMax
  }

  get #allowedBytes(): number {
    return Math.max(this.#budgetBytes, this.#liveBytes + GROWTH_SHARE_MIN * this.#budgetBytes)
  }

  /** Collects garbage if that is necessary. @returns the ms until the next check */
  check(): number {
    let usedBytes = this.#heap.usedBytes()
    this.#liveBytes = Math.min(this.#liveBytes, usedBytes)
    if (this.isShort && this.#pausedMs >= SHORT_COLLECT_MS) usedBytes = this.#collectAll()
    else if (usedBytes >= this.#allowedBytes) {
      this.#heap.collectYoung()
      usedBytes = this.#heap.usedBytes()
      if (usedBytes >= this.#allowedBytes - (GROWTH_SHARE_MIN / 2) * this.#budgetBytes) usedBytes = this.#collectAll()
    }
    const pauseMs = Math.min(
      CHECK_MS_MAX,
      Math.max(CHECK_MS_MIN, Math.floor((this.#allowedBytes - usedBytes) / ALLOCATED_BYTES_PER_MS_MAX))
    )
    this.#pausedMs += pauseMs
    return pauseMs
  }

  /** Runs a full garbage collection. @returns the bytes still in use afterwards */
  #collectAll(): number {
    this.#heap.collectAll()
    this.#pausedMs = 0
    this.#liveBytes = this.#heap.usedBytes()
    return this.#liveBytes
  }
}

/** The bytes of this thread's objects and buffers, including garbage. */
export function heapUsedBytes(): number {
  const { used_heap_size: objectBytes, external_memory: bufferBytes } = getHeapStatistics()
  return objectBytes + bufferBytes
}

/**
 * Runs a `MemoryGuard` until the process ends. This changes V8's flags, so only the owner of the process may call it.
 */
export function guardMemory(limits: HeapLimits): MemoryGauge {
  // Makes V8 free dead buffers synchronously. Otherwise they would still be counted when a collection returns.
  setFlagsFromString('--no-concurrent-array-buffer-sweeping')
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as (options?: { readonly type: 'minor' }) => void
  const heap = { usedBytes: heapUsedBytes, collectYoung: () => collect({ type: 'minor' }), collectAll: () => collect() }
  const guard = new MemoryGuard(heap, limits)
  const check = (): void => {
    setTimeout(check, guard.check()).unref()
  }
  check()
  return guard
}
