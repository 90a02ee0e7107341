import { backlogError } from './backlog.ts'
import type { Backlog } from './backlog.ts'
import { identityOf } from './bytes.ts'
import type { Bytes } from './bytes.ts'
import { abortError, GoKeyDbError, isTemporary, unchangedError } from './errors.ts'
import { abortable, nowMs, within } from './time.ts'

interface Update {
  readonly database: number
  readonly keys: readonly Bytes[]
  /** An update delays the next one for at most this long, because its callback may hang, or wait for that one. */
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
}

interface KeyQueue {
  /** Resolves when the key's last queued update is done. */
  tail?: Promise<void>
  /** The consecutive updates that have failed from an outage or contention, and the last one's error. */
  failures?: { readonly count: number; readonly error: GoKeyDbError } | undefined
}

/** After this many consecutive failures, overdue updates are rejected. A single one may be its callback's fault. */
const FAILURE_COUNT_MAX = 2

const nameOf = (database: number, key: Bytes): string => `${database} ${identityOf(key)}`

/**
 * Runs one client's read-modify-write calls on a key one after the other, so that they do not conflict. A call joins
 * the queues of all its keys at once, so there is no deadlock.
 */
export class UpdateQueue {
  readonly #queues = new Map<string, KeyQueue>()
  readonly #backlog: Backlog

  constructor(backlog: Backlog) {
    this.#backlog = backlog
  }

  isBusy(database: number, keys: readonly Bytes[]): boolean {
    return keys.some((key) => this.#queues.has(nameOf(database, key)))
  }

  /**
   * Runs `body` after the earlier updates of its keys. If those keep failing, and it has waited for its timeout, it
   * rejects as they did: otherwise the Nth caller would learn of an outage after N timeouts.
   */
  enqueue<Result>(update: Update, body: () => Promise<Result>): Promise<Result> {
    let result: Promise<Result>
    // The backlog does not get the error, which may be the callback's, and so no fault of this store.
    return this.#backlog
      .admit(update, ({ sendByMs = Infinity }) => (result = this.#enqueue(update, sendByMs, body)).catch(() => false))
      .then(() => result)
  }

  #enqueue<Result>(
    { database, keys, timeoutMs, signal }: Update,
    sendByMs: number,
    body: () => Promise<Result>
  ): Promise<Result> {
    const names = keys.map((key) => nameOf(database, key))
    const queues = names.map((name): KeyQueue => this.#queues.get(name) ?? {})
    const endMs = nowMs() + timeoutMs
    const before = Promise.all(queues.flatMap(({ tail }) => tail ?? []))
    const result = abortable(before, signal, (aborted) => abortError(aborted, 'unchanged')).then(() =>
      nowMs() > sendByMs ? Promise.reject(backlogError()) : runUnlessFailing(queues, endMs, body)
    )
    const done: Promise<void> = before
      .then(() => within(result, timeoutMs, () => new Error('the update has timed out')))
      .catch(() => false)
      .then(() => {
        for (const name of names) if (this.#queues.get(name)?.tail === done) this.#queues.delete(name)
      })
    for (const [at, queue] of queues.entries()) {
      queue.tail = done
      this.#queues.set(names[at]!, queue)
    }
    return result
  }
}

async function runUnlessFailing<Result>(
  queues: readonly KeyQueue[],
  endMs: number,
  body: () => Promise<Result>
): Promise<Result> {
  for (const { failures } of queues) {
    if (failures === undefined || failures.count < FAILURE_COUNT_MAX || nowMs() < endMs) continue
    const { code } = failures.error
    const message = `the call has timed out behind others on the same key, which failed with ${code}; nothing was changed`
    throw unchangedError(code === 'write_unknown' ? 'no_quorum' : code, message, failures.error)
  }
  let error: GoKeyDbError | undefined
  try {
    return await body()
  } catch (thrown) {
    if (thrown instanceof GoKeyDbError && (thrown.code === 'contended' || isTemporary(thrown))) error = thrown
    throw thrown
  } finally {
    for (const queue of queues) queue.failures = error && { count: (queue.failures?.count ?? 0) + 1, error }
  }
}
