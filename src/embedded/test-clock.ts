import { TIME_MS_MAX } from '../../protocols/kv/limits.js'
import { checkWhole } from '../client/database/index.js'

/** Gives a store the time, and resolves when it has it. */
type Follower = (timeMs: number) => Promise<void>

const followers = new WeakMap<TestClock, Set<Follower>>()

/**
 * The time of stores in memory, for tests. It stands still until it is advanced.
 *
 * ```ts
 * const clock = new TestClock()
 * const db = await open({ clock })
 * await db.set('code', '1234', { ttl: 60_000 })
 * await clock.advance(60_000)
 * await db.get('code') // undefined
 * ```
 *
 * Keys, locks and tokens expire by it. Timeouts, and the renewals of locks, go on in real time. One clock can serve
 * several stores.
 */
export class TestClock {
  #timeMs: number

  /**
   * @param startMs in whole ms since 1970. Default: `Date.now()`
   * @throws {GoKeyDbError} `invalid_argument`
   */
  constructor(startMs: number = Date.now()) {
    this.#timeMs = checkWhole('startMs', startMs, 0, TIME_MS_MAX)
    followers.set(this, new Set())
  }

  /** The time, in ms since 1970. */
  now(): number {
    return this.#timeMs
  }

  /**
   * Moves the time forward by `ms` whole milliseconds. Once this resolves, no read finds a key that has expired, and
   * the events for watches are on their way.
   * @throws {GoKeyDbError} `invalid_argument`
   */
  async advance(ms: number): Promise<void> {
    this.#timeMs += checkWhole('ms', ms, 0, TIME_MS_MAX - this.#timeMs)
    await Promise.all([...(followers.get(this) ?? [])].map((follower) => follower(this.#timeMs)))
  }
}

/** Calls `follower` at each advance, until the returned function is called. */
export function follow(clock: TestClock, follower: Follower): () => void {
  followers.get(clock)?.add(follower)
  return () => followers.get(clock)?.delete(follower)
}
