import { totalmem } from 'node:os'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { MemoryGauge } from '../ports/index.js'

const MIB = 1024 * 1024
/** The guard checks again before the room that is left can be used up at this rate, which is faster than any node was seen to allocate. */
const ALLOCATED_BYTES_PER_MS_MAX = MIB
const CHECK_MS_MIN = 4
const CHECK_MS_MAX = 1000
/** The heap may always grow by this share of its budget between two collections. Otherwise a heap of live objects would be collected without end. */
const GROWTH_SHARE_MIN = 1 / 5
/** While memory is short, the whole heap is collected at least once in this many ms, to find out whether it still is. */
const SHORT_COLLECT_MS = 500
/** With a lower budget for the heap, V8's young generation keeps its first size. It would otherwise grow to 32 MiB. */
const YOUNG_GROWS_FROM_BYTES = 128 * MIB

/** The bytes of memory that the container (the cgroup) of this process allows, or Infinity if it sets no limit. */
export function containerMemoryBytes (): number {
  const bytes = process.constrainedMemory() ?? 0 // without a limit, versions of Node.js return undefined, 0 or a huge number
  return bytes > 0 && bytes < totalmem() ? bytes : Infinity
}

/** What the guard needs of V8. */
export interface Heap {
  /** The bytes of all objects and of their buffers, whether they are garbage or not. */
  usedBytes (): number
  /** Collects the young generation, which takes a few ms at most. */
  collectYoung (): void
  /** Collects the whole heap, which takes some tens of ms. */
  collectAll (): void
}

export interface HeapLimits {
  /** Garbage is collected if more is used. */
  readonly budgetBytes: number
  /** Memory is short if more is left after a collection. */
  readonly liveBytesMax: number
}

/**
 * Keeps the heap and its buffers within a budget by forcing garbage collections. V8 itself collects when its objects take too much space, but lets
 * dead buffers pile up to more than 64 MiB, whatever the memory limit is. The guard does nothing while the budget is kept. What a
 * collection cannot free, only less work can: the guard then reports that memory is short.
 */
export class MemoryGuard implements MemoryGauge {
  readonly #heap: Heap
  readonly #budgetBytes: number
  readonly #liveBytesMax: number
  /** The pauses between checks since the last full collection, in ms. */
  #pausedMs = 0
  /** The least that was in use since the last full collection. */
  #liveBytes = 0

  constructor (heap: Heap, { budgetBytes, liveBytesMax }: HeapLimits) {
    this.#heap = heap
    this.#budgetBytes = budgetBytes
    this.#liveBytesMax = liveBytesMax
  }

  get isShort (): boolean {
    return this.#liveBytes > this.#liveBytesMax
  }

  get #allowedBytes (): number {
    return Math.max(this.#budgetBytes, this.#liveBytes + GROWTH_SHARE_MIN * this.#budgetBytes)
  }

  /** Collects garbage if that is necessary. @returns the ms until the next check */
  check (): number {
    let usedBytes = this.#heap.usedBytes()
    this.#liveBytes = Math.min(this.#liveBytes, usedBytes)
    if (this.isShort && this.#pausedMs >= SHORT_COLLECT_MS) usedBytes = this.#collectAll()
    else if (usedBytes >= this.#allowedBytes) {
      this.#heap.collectYoung()
      usedBytes = this.#heap.usedBytes()
      if (usedBytes >= this.#allowedBytes - GROWTH_SHARE_MIN / 2 * this.#budgetBytes) usedBytes = this.#collectAll()
    }
    const pauseMs = Math.min(CHECK_MS_MAX, Math.max(CHECK_MS_MIN, Math.floor((this.#allowedBytes - usedBytes) / ALLOCATED_BYTES_PER_MS_MAX)))
    this.#pausedMs += pauseMs
    return pauseMs
  }

  /** @returns the bytes that are left */
  #collectAll (): number {
    this.#heap.collectAll()
    this.#pausedMs = 0
    this.#liveBytes = this.#heap.usedBytes()
    return this.#liveBytes
  }
}

/** Runs a `MemoryGuard` until the process ends. This changes V8's flags, so only the owner of the process may call it. */
export function guardMemory (limits: HeapLimits): MemoryGauge {
  setFlagsFromString('--expose-gc')
  setFlagsFromString('--no-concurrent-array-buffer-sweeping') // otherwise dead buffers are still counted when a collection returns
  if (limits.budgetBytes < YOUNG_GROWS_FROM_BYTES) setFlagsFromString('--semi-space-growth-factor=1') // V8 reads its maximum size only at the start
  const collect = runInNewContext('gc') as (options?: { readonly type: 'minor' }) => void
  const guard = new MemoryGuard({
    usedBytes: () => {
      const { used_heap_size: objectBytes, external_memory: bufferBytes } = getHeapStatistics()
      return objectBytes + bufferBytes
    },
    collectYoung: () => { collect({ type: 'minor' }) },
    collectAll: () => { collect() }
  }, limits)
  const check = (): void => { setTimeout(check, guard.check()).unref() }
  check()
  return guard
}
