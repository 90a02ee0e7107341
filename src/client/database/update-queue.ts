import { identityOf } from './bytes.js'
import type { Bytes } from './bytes.js'
import { abortError } from './errors.js'
import { abortable, within } from './time.js'

interface Update {
  readonly database: number
  readonly keys: readonly Bytes[]
  /** An update delays the next one for at most this long, because its callback may hang, or wait for that one. */
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
}

const nameOf = (database: number, key: Bytes): string => `${database} ${identityOf(key)}`

/**
 * Runs one client's read-modify-write calls on a key one after the other, so that they do not conflict. A call joins
 * the queues of all its keys at once, so there is no deadlock.
 */
export class UpdateQueue {
  /** For each key, resolves when its last queued update is done. */
  readonly #tails = new Map<string, Promise<void>>()

  /** Whether an update of one of these keys is queued or running. */
  isBusy(database: number, keys: readonly Bytes[]): boolean {
    return keys.some((key) => this.#tails.has(nameOf(database, key)))
  }

  /** Runs `body` after the earlier updates of its keys. */
  enqueue<Result>({ database, keys, timeoutMs, signal }: Update, body: () => Promise<Result>): Promise<Result> {
    const names = keys.map((key) => nameOf(database, key))
    const before = Promise.all(names.flatMap((name) => this.#tails.get(name) ?? []))
    const result = abortable(before, signal, (aborted) => abortError(aborted, 'unchanged')).then(body)
    const done: Promise<void> = before
      .then(() => within(result, timeoutMs, () => new Error('the update has timed out')))
      .catch(() => false)
      .then(() => {
        for (const name of names) if (this.#tails.get(name) === done) this.#tails.delete(name)
      })
    for (const name of names) this.#tails.set(name, done)
    return result
  }
}
