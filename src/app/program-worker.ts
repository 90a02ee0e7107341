/** The entry point of the thread that runs a node's long programs. */
import { getHeapStatistics } from 'node:v8'
import { parentPort, workerData } from 'node:worker_threads'
import { bucketOf, tagOf } from '../core/placement/index.js'
import { runJob } from '../core/redis/index.js'
import type { JobServer, ProgramJob } from '../core/redis/index.js'
import { LuaEngine } from '../lua/index.js'
import { CallChannel, memoryExceeded, timeExceeded } from './program-channel.js'
import type { ProgramWorkerData, WorkerNotice } from './program-channel.js'

/** The thread is replaced if more than this share of its memory limit is still in use after a job. */
const LEFT_SHARE_MAX = 1 / 4

const data = workerData as ProgramWorkerData
const channel = new CallChannel(data.shared, data.port)
const scripts = new LuaEngine()
const post = (notice: WorkerNotice): void => parentPort!.postMessage(notice, [])
const wake = (): void => post('call')
const serve: JobServer = (...request: unknown[]) => channel.call(request, wake) as never

/** Returns the bytes used by this thread's objects, buffers and WebAssembly memory, including garbage. */
function measureMemory(): number {
  const { used_heap_size: objectBytes, external_memory: bufferBytes } = getHeapStatistics()
  return objectBytes + bufferBytes
}

parentPort!.on('message', (job: ProgramJob) => {
  const deadlineMs = performance.now() + data.msMax
  const checkLimits = (): void => {
    if (performance.now() > deadlineMs) throw timeExceeded(data)
    if (measureMemory() > data.bytesMax) throw memoryExceeded(data)
  }
  const result = runJob(job, serve, { bucketOf, tagOf, scripts, checkLimits, memoryBytesMax: data.bytesMax })
  post({ result, isReusable: measureMemory() <= LEFT_SHARE_MAX * data.bytesMax })
})
