/** `gokeydb/express-rate-limit`: a store for https://github.com/express-rate-limit/express-rate-limit. */
import type { Database } from '../database/index.js'

/**
 * Counts the requests of each client in fixed windows that all instances share:
 * `rateLimit({ store: new RateLimitStore(db), … })`. Its calls reject with the errors of the database.
 */
export class RateLimitStore {
  /** Comes before each client's key. Each limiter needs a store with a prefix of its own. */
  readonly prefix: string
  readonly #view: Database
  #windowMs = 60_000

  /** The default prefix is `rate-limit:`. @throws {GoKeyDbError} `invalid_argument` for an invalid or undefined one */
  constructor(db: Database, options?: { readonly prefix?: string }) {
    this.prefix = { prefix: 'rate-limit:', ...options }.prefix
    this.#view = db.prefix(this.prefix)
  }

  /** Takes the limiter's window, in ms. */
  init({ windowMs }: { readonly windowMs: number }): void {
    this.#windowMs = windowMs
  }

  /** Counts a request. @returns the requests in this window, and when it ends */
  async increment(key: string): Promise<{ totalHits: number; resetTime: Date }> {
    const { count, resetIn } = await this.#view.rateLimit(key, { limit: 0, window: this.#windowMs })
    return { totalHits: count, resetTime: new Date(Date.now() + resetIn) }
  }

  /** Like `increment`, without counting. Undefined outside a window. */
  async get(key: string): Promise<{ totalHits: number; resetTime: Date | undefined } | undefined> {
    const entry = await this.#view.json<number>().getEntry(key)
    return (
      entry && {
        totalHits: entry.value,
        resetTime: entry.expiresAt === undefined ? undefined : new Date(entry.expiresAt)
      }
    )
  }

  /** Takes back a request. The count stays at least 0, since the request may be from an earlier window. */
  async decrement(key: string): Promise<void> {
    await this.#view.transaction(async (tx) => {
      if (Number(await tx.get(key)) > 0) tx.incr(key, -1)
    })
  }

  /** Ends a client's window. */
  async resetKey(key: string): Promise<void> {
    await this.#view.delete(key)
  }

  /** Ends the windows of all clients. */
  async resetAll(): Promise<void> {
    await this.#view.clear()
  }
}
