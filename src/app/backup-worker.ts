/** The worker thread of `db.backup`: takes one backup, and sends its requests through `src/embedded/backup-thread.ts`. */
import { parentPort, workerData } from 'node:worker_threads'
import { backUp, BackupFileManager } from '../client/backup/index.js'
import type { Cluster, ProgressObserver } from '../client/backup/index.js'
import { abortable, abortError, GoKeyDbError, messageOf } from '../client/database/index.js'
import type { BackupJob, BackupNotice, BackupReply } from '../embedded/index.js'
import { polyfillFileSync } from '../runtime/index.js'

/** How often the progress is reported, in ms. */
const PROGRESS_MS = 100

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
  async request(request, { timeoutMs, signal } = {}) {
    const replied = new Promise<BackupReply>((resolve) => pending.set(++lastId, resolve))
    send({ kind: 'request', id: lastId, request, timeoutMs })
    const reply = await abortable(replied, signal, (aborted) => abortError(aborted, 'unchanged'))
    if ('code' in reply) throw new GoKeyDbError(reply.message, reply)
    return { status: reply.status, header: (name) => reply.headers[name], body: reply.body }
  }
}

const observer: ProgressObserver = {
  progress(step, done, total, unit) {
    stop.signal.throwIfAborted()
    if (performance.now() < reportedMs + PROGRESS_MS) return
    reportedMs = performance.now()
    send({ kind: 'progress', progress: { step, done, total, unit } })
  },
  note: () => {}
}

await polyfillFileSync()
const files = new BackupFileManager()
try {
  const { keyCount, sizeBytes } = await backUp(
    cluster,
    files,
    { ...(workerData as BackupJob), resume: false, keepsPartial: false, signal: stop.signal },
    observer
  )
  send({ kind: 'ended', result: { keyCount, sizeBytes } })
} catch (error) {
  const code = error instanceof GoKeyDbError ? error.code : 'backup_failed'
  send({ kind: 'ended', result: { code, outcome: 'unchanged', message: messageOf(error) } })
}
await files.close()
process.exit()
