/** How the web UI recognizes and reads the queues of the library and of BullMQ. A queue is named by its key prefix. */
import { type Bytes, NO_BYTES, afterPrefix } from '../keys/bytes.js'
import type { DatabaseClient } from '../keys/database-client.js'
import type { ListedKey } from '../keys/key-tree.js'

export type JobCounts = readonly [waiting: number, delayed: number, active: number, failed: number]

export interface FailedJob {
  readonly id: Bytes
  readonly data: Bytes
  readonly error: Bytes
  readonly attemptCount: number
  /** Unix time in ms. */
  readonly failedAtMs: number
}

/** Where a page of failed jobs begins. Empty for the first page. */
export type JobCursor = ReadonlyArray<string | number>

export interface QueueLayout {
  /** The prefix of the keys of all queues. */
  readonly root: Bytes
  /** The prefix of the queue whose existence this key suggests, if any. */
  queueOf(key: ListedKey): Bytes | undefined
  /** Where to look for further queues after a scan that has ended at the key `last`. */
  resumeAt(last: Bytes, hasFoundAny: boolean): Bytes | undefined
  nameOf(queue: Bytes): Bytes
  /** Returns undefined if the keys turn out not to be a queue. */
  count(database: DatabaseClient, queue: Bytes): Promise<JobCounts | undefined>
  /** Reads a page of failed jobs, the newest first. */
  readFailed(
    database: DatabaseClient,
    queue: Bytes,
    cursor: JobCursor
  ): Promise<{ jobs: FailedJob[]; next: JobCursor | undefined }>
}

const PAGE_JOB_COUNT = 20

export const LIBRARY: QueueLayout = {
  root: 'queue:' as Bytes,
  queueOf: ({ key, type }) =>
    type === 'hash' ? (/^queue:[^{]*\{[^}]+\}.*:(?=jobs$)/s.exec(key)?.[0] as Bytes | undefined) : undefined,
  // An application may have millions of its own keys such as `queue:17`, which sort before the usual queues.
  resumeAt: (last, hasFoundAny) => (hasFoundAny || last >= 'queue:{' ? last : ('queue:{' as Bytes)),
  nameOf: (queue) => queue.slice('queue:'.length, -1).replace(/^\{([^}]+)\}$/, '$1') as Bytes,
  async count(database, queue) {
    const [counts] = await database.send([['QUEUE.COUNTS', queue]], { isRead: true })
    return Array.isArray(counts) ? (counts as [number, number, number, number]) : undefined
  },
  async readFailed(database, queue, cursor) {
    type Row = [id: Bytes, data: Bytes, failures: number, addedAt: number, failedAt: Bytes, error: Bytes]
    const read = async (count: number, after: JobCursor): Promise<Row[]> =>
      (await database.run([['QUEUE.FAILED', queue, count, ...after]]))[0] as Row[]
    const rows = await read(PAGE_JOB_COUNT, cursor)
    // Large jobs make a page short, so only another read tells whether it is the last.
    const last = rows.at(-1)
    const next = last && [last[4], last[0]]
    return {
      jobs: rows.map(([id, data, attemptCount, , at, error]) => ({
        id,
        data,
        error,
        attemptCount,
        failedAtMs: Number(at)
      })),
      next: next && (await read(1, next)).length > 0 ? next : undefined
    }
  }
}

const bullQueueOf = (key: Bytes): Bytes | undefined => /^bull:[^:]+:/.exec(key)?.[0] as Bytes | undefined

/** Each command is sent alone: a transaction on keys without a common tag would stop automatic splits. */
export const BULLMQ: QueueLayout = {
  root: 'bull:' as Bytes,
  queueOf: ({ key }) => bullQueueOf(key),
  // Each job has a key, so the rest of a queue is skipped.
  resumeAt(last) {
    const queue = bullQueueOf(last)
    return queue === undefined ? last : afterPrefix(queue)
  },
  nameOf: (queue) => queue.slice('bull:'.length, -1) as Bytes,
  async count(database, queue) {
    const read = async (command: string, key: string): Promise<number> =>
      Number((await database.run([[command, queue + key]]))[0])
    if ((await read('EXISTS', 'meta')) === 0) return undefined
    const waiting = (await read('LLEN', 'wait')) + (await read('LLEN', 'paused')) + (await read('ZCARD', 'prioritized'))
    return [waiting, await read('ZCARD', 'delayed'), await read('LLEN', 'active'), await read('ZCARD', 'failed')]
  },
  async readFailed(database, queue, [first = 0]) {
    const next = Number(first) + PAGE_JOB_COUNT
    const [ids] = (await database.run([['ZREVRANGE', `${queue}failed`, first, next]])) as [Bytes[]]
    const jobs: FailedJob[] = []
    for (const id of ids.slice(0, PAGE_JOB_COUNT)) {
      const [fields] = await database.run([['HMGET', queue + id, 'data', 'failedReason', 'atm', 'finishedOn']])
      const [data, error, attempts, at] = fields as Array<Bytes | null>
      if (at !== null)
        jobs.push({
          id,
          data: data ?? NO_BYTES,
          error: error ?? NO_BYTES,
          attemptCount: Number(attempts),
          failedAtMs: Number(at)
        })
    }
    return { jobs, next: ids.length > PAGE_JOB_COUNT ? [next] : undefined }
  }
}
