const MIB = 1024 * 1024

/**
 * A node does not start with less memory than this. With large values, about half of a node's memory is free but kept by glibc's allocator, which
 * Node.js cannot be told to change once it runs (`docs/measured.md`, "Where the memory of a busy node is").
 */
export const MEMORY_BYTES_MIN = 256 * MIB
/** With this much memory, every budget has the value that it has without a limit. */
export const MEMORY_BYTES_AMPLE = 1536 * MIB

/**
 * All budgets that follow from a node's memory limit. Each has its `least` value at `MEMORY_BYTES_MIN`, and grows in proportion to the limit until
 * `MEMORY_BYTES_AMPLE`. `most` is the default of the option with the same meaning, which a test checks. The least values add up to much less than the
 * limit, because a value is copied several times on its way to the disk, and the copies stay in memory until the garbage collector finds them.
 * `npm run bench -- memory` shows whether a node keeps to its limit.
 */
export const MEMORY_BUDGETS = {
  /** `LevelDiskOptions`. There are two write buffers. */
  writeBufferBytes: { least: 3 * MIB, most: 24 * MIB },
  blockCacheBytes: { least: MIB, most: 8 * MIB },
  openTablesMax: { least: 128, most: 1000 },
  /** `NodeTuning`. */
  valueCacheBytes: { least: 2 * MIB, most: 24 * MIB },
  logRetainBytes: { least: 8 * MIB, most: 64 * MIB },
  logBytesMin: { least: 8 * 1024, most: 64 * 1024 },
  logBytesMax: { least: MIB / 2, most: 4 * MIB },
  uncommittedBytesMax: { least: 8 * MIB, most: 16 * MIB },
  inflightBytesMax: { least: MIB, most: 8 * MIB },
  unroutedBytesMax: { least: 4 * MIB, most: 40 * MIB },
  snapshotInstallsMax: { least: 2, most: 8 },
  requestsMax: { least: 2000, most: 10_000 },
  /** This budget has no counterpart without a limit: a turn then answers all reads that are ready. */
  turnReadBytesMax: { least: 2 * MIB, most: 32 * MIB },
  /** `HttpOptions`. The least budget for bodies holds the largest one: a value of 1 MiB in JSON, with every byte escaped. */
  bodiesBytesMax: { least: 6.5 * MIB, most: 64 * MIB },
  /** This budget has no counterpart without a limit: bodies then never wait. */
  queuedBodiesBytesMax: { least: 3.5 * MIB, most: 48 * MIB },
  answersBytesMax: { least: 6.5 * MIB, most: 64 * MIB },
  clientConnectionsMax: { least: 512, most: 4096 },
  /** `TransportLimits`. A queue holds the entries in flight to its peer, and two of the largest values more. */
  sendQueueBytesMax: { least: 4 * MIB, most: 16 * MIB },
  /** Above this many bytes of V8's objects and buffers, garbage collections are forced (`MemoryGuard`). Without a limit, they never are. */
  heapBytesMax: { least: 64 * MIB, most: 640 * MIB }
} as const satisfies Readonly<Record<string, { readonly least: number, readonly most: number }>>

export type MemoryBudgetName = keyof typeof MEMORY_BUDGETS
export type MemoryBudgets = { readonly [Name in MemoryBudgetName]: number }

/** What a node's process has measured about its memory. Reading it costs nothing. */
export interface MemoryGauge {
  /** Whether more than `liveBytesMaxOf` the limit are in use, and cannot be collected. */
  readonly isShort: boolean
}

/** 0 at `MEMORY_BYTES_MIN` or less, 1 at `MEMORY_BYTES_AMPLE`, and more beyond that. */
const shareOf = (limitBytes: number): number => Math.max(0, (limitBytes - MEMORY_BYTES_MIN) / (MEMORY_BYTES_AMPLE - MEMORY_BYTES_MIN))

/** With more live bytes of V8's objects and buffers, a node is short of memory. This is the heap's budget, but it grows beyond `MEMORY_BYTES_AMPLE`. */
export function liveBytesMaxOf (limitBytes: number): number {
  const { least, most } = MEMORY_BUDGETS.heapBytesMax
  return Math.floor(least + shareOf(limitBytes) * (most - least))
}

/** The budgets of a node that may use `limitBytes` of memory, or undefined if that is Infinity. Every part of the node then keeps its defaults. */
export function memoryBudgetsOf (limitBytes: number): MemoryBudgets | undefined {
  if (limitBytes === Infinity) return undefined
  const share = Math.min(1, shareOf(limitBytes))
  const budgets = Object.entries(MEMORY_BUDGETS).map(([name, { least, most }]) => [name, Math.floor(least + share * (most - least))])
  return Object.fromEntries(budgets) as MemoryBudgets // a constant table has no other keys than its type says
}
