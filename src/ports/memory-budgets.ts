import { MIB } from '../base/index.ts'

/**
 * A node does not start with less memory than this. When clients write large values, about half of a node's memory has
 * been freed but is still held by glibc's allocator. A running Node.js process cannot change that behaviour
 * (`docs/internals/measurements.md`, "Memory use under load").
 */
export const MEMORY_BYTES_MIN = 256 * MIB
/** From this memory limit upwards, most budgets are as large as on a node without a memory limit. */
export const MEMORY_BYTES_AMPLE = 1536 * MIB

/**
 * The settings of glibc's allocator that a node should start with: all threads reuse what one has freed, and large
 * buffers go back to the system (`docs/internals/measurements.md`, "Memory settings").
 */
export const ALLOCATOR_ENVIRONMENT = { MALLOC_ARENA_MAX: '1', MALLOC_MMAP_THRESHOLD_: String(MIB) } as const

/**
 * All budgets that follow from a node's memory limit. Each has its `least` value at `MEMORY_BYTES_MIN`, and grows
 * linearly to `most` at `MEMORY_BYTES_AMPLE`. A test checks that `most` equals the default of the corresponding option.
 * Those with `grows`, which only a large database uses up, keep growing beyond that.
 * The heap, LevelDB, Lua and the worker thread are separate areas, and a test checks that they add up to the limit. The
 * other budgets cap one use of the heap each. They overlap, because most of them must fit the largest value, so the
 * heap is measured as well (`MemoryGauge`). `npm run suite -- memory` shows whether a node keeps to its limit.
 */
export const MEMORY_BUDGETS = {
  /** The limit on each of LevelDB's two write buffers. This budget and the next two are for `LevelDiskOptions`. */
  writeBufferBytes: { least: 3 * MIB, most: 8 * MIB, grows: true },
  blockCacheBytes: { least: MIB, most: 8 * MIB },
  openTablesMax: { least: 128, most: 1000, grows: true },
  /** The memory for the cache of values. This budget and the following ones set fields of `NodeTuning`. */
  valueCacheBytes: { least: 2 * MIB, most: 24 * MIB },
  logMemoryBytes: { least: 8 * MIB, most: 64 * MIB },
  logBytesMin: { least: 8 * 1024, most: 64 * 1024 },
  logBytesMax: { least: MIB / 2, most: 4 * MIB },
  uncommittedBytesMax: { least: 8 * MIB, most: 16 * MIB },
  inflightBytesMax: { least: MIB, most: 8 * MIB },
  unroutedBytesMax: { least: 9 * MIB, most: 40 * MIB },
  snapshotInstallsMax: { least: 2, most: 8 },
  /**
   * The memory budget for events that are queued for watchers. Its minimum (`least`) fits an event with the largest
   * value and the largest previous value, in base64.
   */
  watchQueuesBytesMax: { least: 24 * MIB, most: 64 * MIB },
  /** At least enough for one client's 5,000 watches, each of a key of 500 bytes. */
  watchesBytesMax: { least: 12 * MIB, most: 96 * MIB },
  historyMemoryBytesMax: { least: 2 * MIB, most: 8 * MIB },
  trackedChangesBytesMax: { least: 8 * MIB, most: 64 * MIB },
  requestsMax: { least: 2000, most: 10_000 },
  /**
   * The bytes that reads may return in one turn. Kept low: writing 4 MiB as JSON takes some 20
   * ms, for which all other requests wait.
   */
  turnReadBytesMax: { least: 2 * MIB, most: 4 * MIB },
  /**
   * This budget and the next ones are for `HttpOptions`. This one limits the memory for request bodies. Its minimum
   * fits the largest value in base64. Of larger bodies, one is read at a time.
   */
  bodiesBytesMax: { least: 12 * MIB, most: 64 * MIB },
  /**
   * The memory budget of the queue in which large request bodies wait to be read. It applies only if the node has a
   * memory limit. Without one, request bodies are never queued.
   */
  queuedBodiesBytesMax: { least: 3.5 * MIB, most: 48 * MIB },
  responsesBytesMax: { least: 12 * MIB, most: 64 * MIB },
  /** The unread messages of Redis subscribers. The minimum fits two of the largest. */
  messagesBytesMax: { least: 17 * MIB, most: 32 * MIB },
  clientConnectionsMax: { least: 512, most: 4096 },
  /**
   * The size limit of a peer's send queue (`TransportLimits`), at the lowest and the highest memory budget. It must
   * hold the log entries in flight to the peer, plus one entry of the maximum size (17 MiB).
   */
  sendQueueBytesMax: { least: 18.5 * MIB, most: 26 * MIB },
  /** Incoming snapshot streams. Those beyond `snapshotInstallsMax` wait, and buffer only their window. */
  snapshotsMax: { least: 8, most: 32 },
  /** The different channels and patterns of the node's subscribers, at about 700 bytes each, and their subscriptions. */
  topicsMax: { least: 20_000, most: 100_000 },
  subscriptionsMax: { least: 100_000, most: 500_000 },
  /** Lua's memory on the event loop, which starts at 20 MiB. A script that needs more moves to the worker thread. */
  inlineScriptBytesMax: { least: 24 * MIB, most: 64 * MIB },
  /** The objects, buffers and Lua memory of the worker thread while it runs a long Redis command. */
  longProgramBytesMax: { least: 96 * MIB, most: 512 * MIB },
  /**
   * Above this many bytes of V8's objects and buffers, garbage collections are forced (`MemoryGuard`). A node without a
   * memory limit never forces them.
   */
  heapBytesMax: { least: 64 * MIB, most: 640 * MIB }
} as const satisfies Readonly<Record<string, { readonly least: number; readonly most: number; readonly grows?: true }>>

export type MemoryBudgetName = keyof typeof MEMORY_BUDGETS
export type MemoryBudgets = { readonly [Name in MemoryBudgetName]: number }

/** What a node's process has measured about its memory. Reading it costs nothing. */
export interface MemoryGauge {
  /**
   * Whether the process is short of memory: the bytes that garbage collection cannot free exceed `liveBytesMaxOf` of
   * its memory limit.
   */
  readonly isShort: boolean
}

/**
 * Maps a memory limit to a linear scale: 0 at `MEMORY_BYTES_MIN` or less, 1 at `MEMORY_BYTES_AMPLE`, and above 1 beyond
 * it.
 */
const shareOf = (limitBytes: number): number =>
  Math.max(0, (limitBytes - MEMORY_BYTES_MIN) / (MEMORY_BYTES_AMPLE - MEMORY_BYTES_MIN))

/**
 * A node is short of memory if V8's live objects and buffers take more than this many bytes. The result equals the
 * budget `heapBytesMax`, except that it keeps growing for limits above `MEMORY_BYTES_AMPLE`.
 */
export function liveBytesMaxOf(limitBytes: number): number {
  const { least, most } = MEMORY_BUDGETS.heapBytesMax
  return Math.floor(least + shareOf(limitBytes) * (most - least))
}

/**
 * The budgets of a node that may use `limitBytes` of memory, or undefined if that is Infinity. Every part of the node
 * then keeps its defaults.
 */
export function computeMemoryBudgets(limitBytes: number): MemoryBudgets | undefined {
  if (limitBytes === Infinity) return undefined
  const share = shareOf(limitBytes)
  const budgets = Object.entries(MEMORY_BUDGETS).map(([name, row]) => [
    name,
    Math.floor(row.least + ('grows' in row ? share : Math.min(1, share)) * (row.most - row.least))
  ])
  // The cast is safe: `budgets` has exactly the keys of `MEMORY_BUDGETS`.
  return Object.fromEntries(budgets) as MemoryBudgets
}
