import { createDatabase, throwToCaller } from '../client/database/index.js'
import type { Database } from '../client/database/index.js'
import { startThread } from './node-thread.js'
import type { OpenOptions } from './options.js'

/**
 * Starts a node in a worker thread of this process, and resolves when it is ready.
 *
 * ```ts
 * const db = await open()                               // in memory: no files, no ports
 * const db = await open({ path: './data' })             // one durable node
 * const db = await open({ path, listen, join, secret }) // a member of a cluster
 * ```
 *
 * The process stays alive for a node that has a port, and while a call or a watch is pending. Otherwise it can exit
 * without `close`, and loses no acknowledged write on disk. If the thread crashes, all calls reject with `crashed`, and
 * the directory can be opened again.
 *
 * @throws {GoKeyDbError} `invalid_argument` names a wrong option; `open_failed` says why the node has not started;
 * `aborted`. Nothing is left open
 */
export const open = async (options?: OpenOptions): Promise<Database> =>
  createDatabase(await startThread(options).catch(throwToCaller))
