/** The host's side of `db.backup`. The command line's code runs in `src/app/backup-worker.ts`, and sends its requests here. */
import { resolve } from 'node:path'
import { abortError, GoKeyDbError, linkSignals, messageOf, onAbort, unchangedError } from '../client/database/index.js'
import type { Backend, BackupOptions, BackupSummary } from '../client/database/index.js'
import type { NodePool } from '../client/http/index.js'
import type { Failure } from './messages.js'
import { startWorker } from './start-worker.js'

/** As in `gokeydb backup`: it allows for a node's restart. */
const TIMEOUT_MS = 60_000
/** The headers of a page of an export. */
const HEADERS = ['x-cursor', 'x-checksum']

/** The worker's `workerData`. */
export interface BackupJob {
  readonly to: string
  readonly bases: readonly string[]
  readonly force: boolean
}

export type BackupNotice =
  | { kind: 'request'; id: number; request: Parameters<NodePool['request']>[0]; timeoutMs: number | undefined }
  | { kind: 'progress'; progress: Parameters<NonNullable<BackupOptions['onProgress']>>[0] }
  | { kind: 'ended'; result: BackupSummary | Failure }

export type BackupReply = { readonly id: number } & (
  | Failure
  | { readonly status: number; readonly headers: Record<string, string | undefined>; readonly body: Uint8Array }
)

export const backUpInThread =
  (nodes: Pick<NodePool, 'request'>): NonNullable<Backend['backUp']> =>
  async (path, { base, force = false, onProgress, signal: given }) => {
    const stop = linkSignals(given)
    const { signal } = stop
    if (signal.aborted) throw abortError(signal, 'unchanged')
    const job: BackupJob = { to: resolve(path), bases: base.map((each) => resolve(each)), force }
    const worker = startWorker('backup-worker', job)
    let result: BackupSummary | Failure = {
      code: 'backup_failed',
      outcome: 'unchanged',
      message: 'its thread has ended'
    }
    const relay = async ({
      id,
      request,
      timeoutMs = TIMEOUT_MS
    }: BackupNotice & { kind: 'request' }): Promise<BackupReply> => {
      try {
        // The release of an export outlasts an abort, or the node would hold the export until it expires.
        const options = { timeoutMs, signal: request.method === 'DELETE' ? undefined : signal }
        const { status, header, body } = await nodes.request(request, options)
        return { id, status, headers: Object.fromEntries(HEADERS.map((name) => [name, header(name)])), body }
      } catch (error) {
        const isKnown = error instanceof GoKeyDbError && !signal.aborted
        return { id, code: isKnown ? error.code : 'aborted', outcome: 'unchanged', message: messageOf(error) }
      }
    }
    worker.on('message', (notice: BackupNotice) => {
      if (notice.kind === 'request') void relay(notice).then((reply) => worker.postMessage(reply, []))
      else if (notice.kind === 'progress')
        new Promise((done) => done(onProgress?.(notice.progress))).catch((error: unknown) => stop.abort(error))
      else result = notice.result
    })
    worker.on('error', (error) => (result = { code: 'backup_failed', outcome: 'unchanged', message: messageOf(error) }))
    // The worker cleans up as after any failure.
    onAbort(signal, () => worker.postMessage('abort', []))
    await new Promise((done) => worker.once('exit', done))
    if (!('code' in result)) return result
    throw stop.signal.aborted ? abortError(signal, 'unchanged') : unchangedError(result.code, result.message)
  }
