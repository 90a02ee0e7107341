import type { Client, Gate, Principal } from '../../access/index.js'
import type { KvErrorDetail } from '../../../base/index.js'
import { type Budget, RESOURCES } from '../../../ports/index.js'

/**
 * The share of all connections that long-lived requests may have. The rest stays free for reads, writes and health
 * checks.
 */
const CONNECTIONS_SHARE_MAX = 0.75

/** The part of an exchange that `LastingRequests` needs. */
interface LastingRequest {
  readonly settled: boolean
  readonly principal: Principal
  readonly client: Client
  releaseRequest(): void
  fail(detail: KvErrorDetail): void
  whenSettled(cleanUp: () => void): void
}

/**
 * Tracks long-lived requests: watches, subscriptions, scans as streams, and waits for a key or the map. They end if
 * their token becomes invalid.
 */
export class LastingRequests {
  readonly #budget: Budget
  readonly #gate: Gate
  readonly #finishers = new Map<LastingRequest, () => void>()

  constructor(connectionsMax: number, gate: Gate) {
    this.#gate = gate
    this.#budget = gate.limits.newBudget(RESOURCES.lastingRequests, Math.ceil(connectionsMax * CONNECTIONS_SHARE_MAX))
  }

  /**
   * Registers a request until it is settled.
   * @param finish called, perhaps more than once, when the server stops. It should bring the request to an orderly end
   * @returns false if the request is settled, for example because there are too many and it was rejected
   */
  enter(request: LastingRequest, finish: () => void): boolean {
    const { client } = request
    if (!this.#budget.hasCapacity(client, 1)) {
      request.fail({
        code: 'overloaded',
        reason: `it has ${this.#budget.held} watches, streams and waiting reads`,
        retryAfterSeconds: 1
      })
    }
    if (request.settled) return false
    request.releaseRequest()
    this.#budget.add(client, 1)
    this.#finishers.set(request, finish)
    request.whenSettled(() => {
      this.#budget.release(client, 1)
      this.#finishers.delete(request)
    })
    request.whenSettled(
      this.#gate.whenLapsed(request.principal, (detail) => {
        request.fail(detail)
      })
    )
    return true
  }

  finishAll(): void {
    for (const finish of this.#finishers.values()) finish()
  }
}
