import type { ResponseCallback, KvResponse, WatchEvent, WatchHandle } from '../../../ports/index.ts'
import type { BaseExchange } from '../base-exchange.ts'
import { HALF_CLOSED_MS_MAX } from '../base-exchange.ts'
import { type Revisions, matches } from './conditions.ts'
import { type ReadOptions, readKey } from './one-key.ts'
import { admitLongLived } from '../connection/long-lived-requests.ts'

export const WAIT_MS_MAX = 600_000
/** A watch that has ended, for example because its partition has lost its master, is begun again after this many ms. */
const WATCH_AGAIN_MS = 250
/**
 * A long-polling read fetches its key again this many ms after the key's expiry time. The margin is needed because this
 * node's estimate of the time may be a little ahead of the master's clock.
 */
const EXPIRY_MARGIN_MS = 20

export interface Wait {
  readonly database: number
  readonly key: Uint8Array
  readonly options: ReadOptions
  readonly waitMs: number
  /** The revisions that the client already knows. */
  readonly known: Revisions
}

/** Whether a local read may have returned an older state than the client already knows, because the replica lags. */
function mayBeOlder(found: KvResponse, known: Revisions): boolean {
  if (found.kind === 'missing') return !matches(known, 0)
  return (
    found.kind === 'value' &&
    known !== '*' &&
    !known.includes(found.revision) &&
    known.some((revision) => revision > found.revision)
  )
}

/**
 * A long poll (`?wait=`) of one key. It responds as soon as the key has a revision that the client does not know, or
 * else when it times out. The response always comes from a read; a watch only triggers the reads. The key is read again
 * once the watch is established, since it may have changed just before, and at each change. It is also read again when
 * it expires, because a watch reports that up to two seconds later.
 */
export class LongPollRead {
  readonly #exchange: BaseExchange
  readonly #wait: Wait
  readonly #callback: ResponseCallback
  /** The result of the latest read, which the client already knows. It becomes the response at the timeout. */
  #found: KvResponse | undefined
  #isReading = false
  /** Whether the key may have changed since the read in progress began. */
  #isOutdated = false
  #isOver = false
  #watch: WatchHandle | undefined
  #hasWatchBegun = false
  readonly #timers = new Set<NodeJS.Timeout>()
  #expiryTimer: NodeJS.Timeout | undefined

  constructor(exchange: BaseExchange, wait: Wait, callback: ResponseCallback) {
    this.#exchange = exchange
    this.#wait = wait
    this.#callback = callback
  }

  start(): void {
    const exchange = this.#exchange
    if (!admitLongLived(exchange, this.#finish)) return
    this.#after(this.#wait.waitMs, this.#finish)
    exchange.whenSettled(() => {
      for (const timer of this.#timers) clearTimeout(timer)
      clearTimeout(this.#expiryTimer)
      this.#watch?.cancel()
    })
    exchange.abandonOnDisconnect(() => {
      this.#after(HALF_CLOSED_MS_MAX, this.#finish)
    })
    this.#read(this.#wait.options)
  }

  readonly #finish = (): void => {
    this.#isOver = true
    if (this.#found !== undefined && !this.#isReading) this.#callback(this.#found)
  }

  #after(ms: number, step: () => void): void {
    const timer = setTimeout(() => {
      this.#timers.delete(timer)
      this.#exchange.run(step)
    }, ms)
    this.#timers.add(timer)
  }

  /**
   * Reads the key. Only the first read may be a local one, which can be stale. Later reads are triggered by changes,
   * and must be linearizable: a stale read could miss the change, and nothing would trigger another read.
   */
  #read(options: ReadOptions = { ...this.#wait.options, consistency: 'linearizable' }): void {
    if (this.#exchange.settled) return
    this.#isOutdated = this.#isReading
    if (this.#isReading) return
    this.#isReading = true
    const { database, key, known } = this.#wait
    const isFirst = this.#found === undefined
    readKey(
      this.#exchange.api,
      database,
      key,
      options,
      this.#exchange.awaitResponse((found) => {
        this.#isReading = false
        if (options.consistency === 'local' && mayBeOlder(found, known)) return this.#read()
        if (this.#isOver || found.kind === 'failed' || !matches(known, found.kind === 'value' ? found.revision : 0))
          return this.#callback(found)
        this.#found = found
        this.#readAtExpiry(found.kind === 'value' ? found.expiresAtMs : undefined)
        if (isFirst) this.#beginWatch()
        else if (this.#isOutdated) this.#read()
      })
    )
  }

  /**
   * Schedules another read of the polled key for the time at which it expires. If this node's estimate of the time is
   * wrong, the watch on the key still reports the expiry.
   */
  #readAtExpiry(expiresAtMs = Infinity): void {
    clearTimeout(this.#expiryTimer)
    const { timeMs } = this.#exchange.shared.options
    if (timeMs === undefined) return
    const ms = expiresAtMs + EXPIRY_MARGIN_MS - timeMs()
    if (ms <= 0 || ms > this.#wait.waitMs || this.#exchange.settled) return
    this.#expiryTimer = setTimeout(() => {
      this.#exchange.run(() => {
        this.#read()
      })
    }, ms)
  }

  #beginWatch(): void {
    const exchange = this.#exchange
    if (exchange.settled) return
    const { database, key } = this.#wait
    this.#hasWatchBegun = false
    const watch = exchange.api.store.watch(
      { targets: [{ database, kind: 'key', key }], withPrevious: false, latestOnly: true },
      {
        event: (event) => {
          exchange.run(() => {
            this.#onEvent(event)
          })
          return true
        }
      }
    )
    if (exchange.settled) watch.cancel()
    else this.#watch = watch
  }

  #onEvent(event: WatchEvent): void {
    if (event.kind !== 'ended') {
      if (event.kind === 'mark' && this.#hasWatchBegun) return
      this.#hasWatchBegun = true
      this.#read()
    } else if (event.detail.code === 'stopping') this.#finish()
    else if (!this.#hasWatchBegun) this.#exchange.fail(event.detail)
    else
      this.#after(WATCH_AGAIN_MS, () => {
        this.#beginWatch()
      })
  }
}
