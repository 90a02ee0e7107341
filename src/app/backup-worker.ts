/** The thread of a backup or a restore in the library. It sends its requests through `src/embedded/backup-thread.ts`. */
import { hash } from 'node:crypto'
import { mkdir, realpath } from 'node:fs/promises'
import { parentPort, workerData } from 'node:worker_threads'
import { PRIVATE_DIRECTORY_MODE } from '../base/index.ts'
import {
  backUp,
  backUpContinuously,
  BackupError,
  BackupFileManager,
  isEmptyDirectory,
  isUnwritten,
  openSource,
  restore
} from '../tools/backup/index.ts'
import type { Cluster, ProgressObserver } from '../tools/backup/index.ts'
import {
  abortable,
  abortError,
  backoffMs,
  GoKeyDbError,
  isTemporary,
  messageOf,
  nowMs,
  sleep
} from '../client/database/index.ts'
import type { BackupJob, RestoreSummary } from '../client/database/index.ts'
import type { BackupNotice, BackupReply, Failure } from '../embedded/index.ts'
import { polyfillFileSync } from '../runtime/index.ts'

/** As in `gokeydb backup`: it allows for a node's restart. */
const TIMEOUT_MS = 60_000
const PROGRESS_MS = 100
const NOTE_COUNT_MAX = 5

const port = parentPort!
const send = (notice: BackupNotice): void => port.postMessage(notice)
const pending = new Map<number, (reply: BackupReply) => void>()
const stop = new AbortController()
let lastId = 0
let reportedMs = -Infinity

port.on('message', (reply: BackupReply | 'abort') => {
  if (reply === 'abort') return stop.abort()
  pending.get(reply.id)?.(reply)
  pending.delete(reply.id)
})

const cluster: Cluster = {
  // A function cannot be sent to the host, so the failures that it finds are retried here.
  async request({ findFailure, ...request }, { timeoutMs = TIMEOUT_MS, signal } = {}) {
    const deadlineMs = nowMs() + timeoutMs
    for (let [attempt, isInDoubt] = [1, false]; ; await sleep(backoffMs(attempt++), signal)) {
      const replied = new Promise<BackupReply>((resolve) => pending.set(++lastId, resolve))
      send({ kind: 'request', id: lastId, request, timeoutMs })
      const reply = await abortable(replied, signal, (aborted) => abortError(aborted, 'unknown'))
      if ('code' in reply) throw new GoKeyDbError(reply.message, reply)
      const response = { ...reply, header: (name: string) => reply.headers[name] }
      const failure = findFailure?.(response)
      isInDoubt ||= reply.isInDoubt || failure?.outcome === 'unknown'
      if (failure === undefined) return { ...response, isInDoubt }
      if (!isTemporary(failure) || nowMs() > deadlineMs) throw failure
    }
  }
}

const notes: string[] = []
const observer: ProgressObserver = {
  progress(step, done, total, unit) {
    stop.signal.throwIfAborted()
    if (performance.now() < reportedMs + PROGRESS_MS) return
    reportedMs = performance.now()
    send({ kind: 'progress', progress: { step, done, total, unit } })
  },
  note: (sentence) => void notes.splice(0, notes.push(sentence) - NOTE_COUNT_MAX)
}

function toFailure(job: BackupJob, error: unknown): Failure {
  const ownCode = 'paths' in job ? 'restore_failed' : 'backup_failed'
  const outcome = error instanceof BackupError && error.hasChangedCluster ? 'unknown' : 'unchanged'
  return { code: error instanceof GoKeyDbError ? error.code : ownCode, outcome, message: messageOf(error) }
}

async function run(job: BackupJob, files: BackupFileManager): Promise<unknown> {
  const { signal } = stop
  switch (job.kind) {
    case 'backup': {
      const { keyCount, sizeBytes } = await backUp(cluster, files, { ...job, to: job.path, signal }, observer)
      return { keyCount, sizeBytes }
    }
    case 'prepare':
      await mkdir(job.path, { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
      return hash('sha256', await realpath(job.path))
    case 'continuous':
      return await backUpContinuously(
        cluster,
        {
          ...job,
          directory: job.path,
          signal,
          onPoint: ({ path, timeMs, keyCount, sizeBytes }) =>
            send({ kind: 'point', point: { path, timeMs, keyCount, sizeBytes } }),
          onError: (error) => send({ kind: 'error', failure: toFailure(job, error) })
        },
        observer
      )
    case 'check':
      if (!(await isUnwritten(cluster)) || (await isEmptyDirectory(job.paths[0]!))) return false
      return Boolean(await openSource(files, job, observer))
    case 'restore': {
      const { chain, keyCount, keptCount, deletedCount, queues, lost, rejected } = await restore(
        cluster,
        files,
        job,
        observer
      )
      if (rejected.size > 0)
        throw new BackupError(`all but ${rejected.size} keys were restored; ${notes.join('; ')}`, {
          hasChangedCluster: true
        })
      const counts = { keyCount, keptCount, deletedCount, queueCount: queues.restored.length, lostCount: lost.count }
      return { timeMs: chain.at(-1)!.header.timeMs, ...counts } satisfies RestoreSummary
    }
  }
}

await polyfillFileSync()
try {
  await using files = new BackupFileManager()
  send({ kind: 'done', result: await run(workerData as BackupJob, files) })
} catch (error) {
  send({ kind: 'failed', failure: toFailure(workerData as BackupJob, error) })
}
process.exit()
