/** The entry point of the thread that runs a node's long programs. */
import { getHeapStatistics } from 'node:v8'
import { parentPort, resourceLimits, workerData } from 'node:worker_threads'
import { MIB } from '../base/index.ts'
import { bucketOf, tagOf } from '../core/placement/index.ts'
import { runJob } from '../core/redis/index.ts'
import type { JobServer, ProgramJob } from '../core/redis/index.ts'
import { LuaEngine } from '../lua/index.ts'
import { anonymousMemoryBytes, heapUsedBytes } from '../runtime/index.ts'
import { CallChannel, memoryExceeded, nodeMemoryExceeded, timeExceeded } from './program-channel.ts'
import type { ProgramLimits, ProgramWorkerData, WorkerNotice } from './program-channel.ts'

/** The thread is replaced if more than this share of its memory limit is still in use after a job. */
const LEFT_SHARE_MAX = 1 / 4
/** What the node and its thread may still allocate between two checks of the process's memory. */
const HEADROOM_BYTES = 16 * MIB

const data = workerData as ProgramWorkerData
const channel = new CallChannel(data.shared, data.port)
const scripts = new LuaEngine()
const post = (notice: WorkerNotice): void => parentPort!.postMessage(notice, [])
const wake = (): void => post('call')
const serve: JobServer = (...request: unknown[]) => channel.call(request, wake) as never

/**
 * `--max-old-space-size` overrides the `resourceLimits` of every thread. The thread's own limit then shrinks in
 * proportion, which keeps its margin to V8's.
 */
function findLimits({ msMax, bytesMax }: ProgramLimits): ProgramLimits {
  const { maxOldGenerationSizeMb: oldMib = 0, maxYoungGenerationSizeMb: youngMib = 0 } = resourceLimits
  const share = (getHeapStatistics().heap_size_limit / MIB - youngMib) / oldMib
  return share >= 1 ? { msMax, bytesMax } : { msMax, bytesMax: Math.floor(share * bytesMax), isHeapLimited: true }
}

const limits = findLimits(data)
post(limits)

parentPort!.on('message', (job: ProgramJob) => {
  const deadlineMs = performance.now() + limits.msMax
  const checkLimits = (): void => {
    if (performance.now() > deadlineMs) throw timeExceeded(limits)
    const usedBytes = heapUsedBytes() + scripts.grownBytes
    if (usedBytes > limits.bytesMax) throw memoryExceeded(limits)
    // The rest of the node may be above its budgets, for example because the allocator keeps freed memory.
    if (data.processBytesMax === undefined || usedBytes <= LEFT_SHARE_MAX * limits.bytesMax) return
    if ((anonymousMemoryBytes() ?? 0) > data.processBytesMax - HEADROOM_BYTES) throw nodeMemoryExceeded()
  }
  const result = runJob(job, serve, { bucketOf, tagOf, scripts, checkLimits, memoryBytesMax: limits.bytesMax })
  const isReusable = heapUsedBytes() <= LEFT_SHARE_MAX * limits.bytesMax
  // The process keeps the heap pages of a thread that ends, unless this kind of collection has released them. `gc`
  // exists if the node has a memory limit (`guardMemory`).
  if (!isReusable) globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' })
  post({ result, isReusable })
})
