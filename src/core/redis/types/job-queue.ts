/** A job queue, stored in three sorted sets and two hashes. See `src/client/database/queues/DESIGN.md`. */
import type { ByteString } from '../../../../protocols/kv/index.js'
import type { Keyspace } from '../storage/keyspace.js'
import { HashTable } from './hash-table.js'
import { SortedSet } from './sorted-set.js'

/** The value of a job in the hash `state`, as JSON. Times are in ms. */
export interface JobState {
  readonly addedAt: number
  /** The number of failures at which the job moves to `failed`. */
  readonly attempts: number
  /** The delay after the first failure. */
  readonly backoff: number
  readonly failures?: number | undefined
  /** How often the job's lease has expired. */
  readonly expiries?: number | undefined
  /** The lease token of the claim that holds the job. */
  readonly token?: ByteString | undefined
  /** The message of the last failure. */
  readonly error?: ByteString | undefined
}

/** The maximum length of a stored token or error message. */
export const STATE_TEXT_BYTES_MAX = 4096

export const queueKeysOf = (prefix: ByteString): ByteString[] =>
  ['waiting', 'active', 'failed', 'jobs', 'state'].map((name) => prefix + name)

const asCount = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 ? value : undefined

/** An escape in JSON can produce a character that is not a byte. */
const asBytes = (value: unknown): ByteString | undefined =>
  typeof value === 'string' && value.length <= STATE_TEXT_BYTES_MAX && !/[\u0100-\uffff]/.test(value)
    ? value
    : undefined

function parseFields(text: ByteString): Partial<Record<keyof JobState, unknown>> {
  try {
    return (JSON.parse(text) as object | null) ?? {}
  } catch {
    return {}
  }
}

/** A queue during one command. Any client can write its keys, so nothing here assumes that they agree. */
export class JobQueue {
  /** Job ids by due time. */
  readonly waiting: SortedSet
  /** Job ids by lease expiry. */
  readonly active: SortedSet
  /** Job ids by the time of their last failure. */
  readonly failed: SortedSet
  readonly jobs: HashTable
  readonly #states: HashTable
  readonly #keys: Keyspace
  readonly #prefix: ByteString

  /** @throws {CommandError} if a key has another type */
  constructor(prefix: ByteString, keys: Keyspace) {
    this.waiting = new SortedSet(keys.openOrCreate(`${prefix}waiting`, 'zset'))
    this.active = new SortedSet(keys.openOrCreate(`${prefix}active`, 'zset'))
    this.failed = new SortedSet(keys.openOrCreate(`${prefix}failed`, 'zset'))
    this.jobs = new HashTable(keys.openOrCreate(`${prefix}jobs`, 'hash'))
    this.#states = new HashTable(keys.openOrCreate(`${prefix}state`, 'hash'))
    this.#keys = keys
    this.#prefix = prefix
  }

  /** The time by which the partition's keys expire. It never decreases, so a due job stays due. */
  get timeMs(): number {
    return Math.floor(this.#keys.clockOf(`${this.#prefix}waiting`).timeMs())
  }

  get #sets(): SortedSet[] {
    return [this.waiting, this.active, this.failed]
  }

  has(id: ByteString): boolean {
    return this.jobs.rankOf(id) >= 0 && this.#sets.some((set) => set.scoreOf(id) !== undefined)
  }

  isHeld(id: ByteString, token: ByteString): boolean {
    return this.active.scoreOf(id) !== undefined && this.readState(id).token === token
  }

  /** Reads a job's state. Missing and invalid fields get defaults, with which the job runs once. */
  readState(id: ByteString): JobState {
    const fields = parseFields(this.#states.get(id) ?? '{}')
    return {
      addedAt: asCount(fields.addedAt) ?? 0,
      attempts: asCount(fields.attempts) ?? 1,
      backoff: asCount(fields.backoff) ?? 0,
      failures: asCount(fields.failures),
      expiries: asCount(fields.expiries),
      token: asBytes(fields.token),
      error: asBytes(fields.error)
    }
  }

  /** Puts jobs into one of the sorted sets, and stores their states. */
  put(set: SortedSet, score: number, jobs: ReadonlyArray<readonly [id: ByteString, state: JobState]>): void {
    if (jobs.length === 0) return
    set.setAll(new Map(jobs.map(([id]) => [id, score])))
    this.#states.setAll(new Map(jobs.map(([id, state]) => [id, JSON.stringify(state)])))
  }

  /** Deletes a job. @returns whether it was in one of `sets` */
  delete(id: ByteString, sets = this.#sets): boolean {
    const wasFound = sets.filter((set) => set.delete(id)).length > 0
    const isEmpty = this.#sets.every(({ size }) => size === 0)
    for (const table of [this.jobs, this.#states]) {
      // The last job also deletes the entries that were orphaned when a client deleted a sorted set.
      if (isEmpty && table.size > 0) table.deleteAt(0, table.size)
      else table.delete(id)
    }
    return wasFound
  }
}
