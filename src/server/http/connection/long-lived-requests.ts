import { overloaded } from '../../../base/index.ts'
import type { BaseExchange } from '../base-exchange.ts'

/**
 * The share of all connections that long-lived requests may have. The rest stays free for reads, writes and health
 * checks.
 */
export const LONG_LIVED_SHARE_MAX = 0.75

/**
 * Registers a watch, a subscription, a streamed scan or a long poll until it is settled. It ends if its token becomes
 * invalid.
 * @param finish called, perhaps more than once, when the server stops. It should bring the request to an orderly end
 * @returns false if the request is already settled, for example because it was rejected as one too many
 */
export function admitLongLived(exchange: BaseExchange, finish: () => void): boolean {
  const { client, principal } = exchange
  const { longLived, finishers, gate } = exchange.shared
  if (!longLived.hasCapacity(client, 1))
    exchange.fail(overloaded(`it has ${longLived.held} watches, streams and waiting reads`))
  if (exchange.settled) return false
  exchange.releaseRequest()
  longLived.add(client, 1)
  finishers.set(exchange, finish)
  exchange.whenSettled(() => {
    longLived.release(client, 1)
    finishers.delete(exchange)
  })
  exchange.whenSettled(gate.whenInvalidated(principal, (detail) => exchange.fail(detail)))
  return true
}
