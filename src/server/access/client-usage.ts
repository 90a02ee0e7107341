import { TokenBucket } from '../../base/index.ts'
import type { KvErrorDetail } from '../../base/index.ts'
import { nothingHeld } from '../../ports/index.ts'
import type { Holder } from '../../ports/index.ts'

/** What each client may use of one node (`network.client_…`). Undefined means no limit. */
export interface ClientQuota {
  readonly requestsPerSecond?: number | undefined
  readonly bytesPerSecond?: number | undefined
  readonly connectionsMax?: number | undefined
}

/** The burst size: an idle client may use this many seconds' worth of its rate at once. */
const BURST_SECONDS = 1
/**
 * Bytes are counted after they have been sent, so a client can run into debt. The debt is capped at this many seconds'
 * worth of its rate.
 */
const DEBT_SECONDS_MAX = 60

const bucketFor = (perSecond: number | undefined): TokenBucket | undefined =>
  perSecond === undefined
    ? undefined
    : new TokenBucket({ perSecond, burst: perSecond * BURST_SECONDS, debtMax: perSecond * DEBT_SECONDS_MAX })

/**
 * Tracks one client's usage of this node, over all its connections and both protocols. A client is a token, or else an
 * address.
 */
export class ClientUsage implements Holder {
  /** The client's name in error messages, such as `the token web` or `the address 10.0.0.7`. */
  readonly name: string
  /** Whether the principal that was last admitted for this client is an administrator. */
  isAdmin = false
  /** The amount of each `Resource` that the client holds. */
  readonly held = nothingHeld()
  readonly hasRates: boolean
  readonly #requests: TokenBucket | undefined
  readonly #bytes: TokenBucket | undefined

  constructor(name: string, { requestsPerSecond, bytesPerSecond }: ClientQuota = {}) {
    this.name = name
    this.#requests = bucketFor(requestsPerSecond)
    this.#bytes = bucketFor(bytesPerSecond)
    this.hasRates = (requestsPerSecond ?? bytesPerSecond) !== undefined
  }

  /**
   * Counts a request, unless the client has exceeded a rate.
   * @param nowMs by `performance.now()`
   * @returns the error if it has
   */
  countRequest(nowMs: number): KvErrorDetail | undefined {
    if (!this.hasRates) return undefined
    const error = this.#checkRate(this.#bytes, 'bytes', nowMs) ?? this.#checkRate(this.#requests, 'requests', nowMs)
    if (error === undefined) this.#requests?.spend(1, nowMs)
    return error
  }

  /**
   * Charges a script's published message to the client's rate limits, like a `PUBLISH`. The message is already
   * committed, so only later requests can be rejected.
   */
  countScriptMessage(sizeBytes: number): void {
    this.#requests?.spend(1, performance.now())
    this.countBytes(sizeBytes)
  }

  countBytes(sizeBytes: number): void {
    this.#bytes?.spend(sizeBytes, performance.now())
  }

  /**
   * Whether this usage record can be dropped: the client holds no resources, and its rate limits have fully refilled.
   */
  isIdle(nowMs: number): boolean {
    return (
      this.held.every((amount) => amount === 0) &&
      this.#requests?.isFull(nowMs) !== false &&
      this.#bytes?.isFull(nowMs) !== false
    )
  }

  #checkRate(rate: TokenBucket | undefined, unit: 'requests' | 'bytes', nowMs: number): KvErrorDetail | undefined {
    const seconds = rate?.waitSeconds(1, nowMs) ?? 0
    if (rate === undefined || seconds <= 0) return undefined
    return {
      code: 'client_limited',
      who: this.name,
      limit: `${rate.perSecond} ${unit} a second (network.client_${unit}_per_second)`,
      retryAfterSeconds: Math.ceil(seconds)
    }
  }
}
