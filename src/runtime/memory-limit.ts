import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { MIB } from '../base/index.ts'
import type { Logger } from '../base/index.ts'
import { MEMORY_BYTES_AMPLE, MEMORY_BYTES_MIN } from '../ports/index.ts'
import { readSystemFile } from './system-file.ts'

/** By default, V8 gives its old generation half of the memory. The budgets are measured with that ratio. */
const MEMORY_PER_HEAP = 2
/** V8's young generation takes up to this share of the memory, and at most this size (measured with Node.js 26). */
const YOUNG = { share: 1 / 32, bytesMax: 96 * MIB }

/**
 * The lowest memory limit of this process's cgroup and its ancestors in bytes, or Infinity. The kernel enforces all of
 * them (cgroups(7)). In v1, `hierarchical_memory_limit` also covers ancestors that a container cannot see.
 */
export function cgroupMemoryBytes(read = readSystemFile): number {
  const groups = read('/proc/self/cgroup')
  const directories = (mount: string, line: RegExp): string[] => {
    const names = line.exec(groups)?.[1]?.split('/') ?? []
    // With `..`, the process is outside the root of its cgroup namespace, whose limits then do not apply.
    return names.includes('..') ? [] : names.map((_, at) => mount + names.slice(0, at + 1).join('/'))
  }
  const limits = [
    ...directories('/sys/fs/cgroup', /^0::(.*)/m).flatMap((path) =>
      [`${path}/memory.max`, `${path}/memory.high`].map((file) => read(file))
    ),
    ...directories('/sys/fs/cgroup/memory', /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)/m).map(
      (path) => /^hierarchical_memory_limit (\d+)/m.exec(read(`${path}/memory.stat`))?.[1]
    )
  ]
  return Math.min(...limits.map(Number).filter((bytes) => bytes > 0))
}

/** The limit that Node.js itself sees, which is only that of the process's own cgroup. It returns 0 for none. */
const visibleMemoryBytes = (): number => Math.min(process.constrainedMemory() || Infinity, totalmem())

/** The bytes of memory that the container (the cgroups) of this process allows, or Infinity if it sets no limit. */
export function containerMemoryBytes(): number {
  const bytes = Math.min(visibleMemoryBytes(), cgroupMemoryBytes())
  return bytes < totalmem() ? bytes : Infinity
}

/** Lowers a memory size to the container's limit, but not below the least with which a node starts. */
export const fitToContainer = (bytes: number): number =>
  Math.max(MEMORY_BYTES_MIN, Math.min(bytes, containerMemoryBytes()))

/**
 * Lowers the memory for which a node is sized if `--max-old-space-size` or `resourceLimits` have made this thread's heap
 * too small for its budgets. V8 ends a thread whose heap is full, so this overrides even an explicit setting.
 */
export function fitToHeap<Settings extends { readonly memoryBytes?: number | undefined }>(
  settings: Settings,
  log: Logger
): Settings {
  const heapBytes = getHeapStatistics().heap_size_limit
  const visibleBytes = visibleMemoryBytes()
  if (MEMORY_PER_HEAP * heapBytes >= visibleBytes) return settings // V8's default, or more
  const oldBytes = heapBytes - Math.min(YOUNG.bytesMax, YOUNG.share * visibleBytes)
  const memoryBytes = Math.max(MEMORY_BYTES_MIN, MIB * Math.floor((MEMORY_PER_HEAP * oldBytes) / MIB))
  if (memoryBytes >= Math.min(MEMORY_BYTES_AMPLE, settings.memoryBytes ?? containerMemoryBytes())) return settings
  log.warn('the heap is limited (--max-old-space-size or resourceLimits), so the node is sized for less memory', {
    limitBytes: memoryBytes
  })
  return { ...settings, memoryBytes }
}
