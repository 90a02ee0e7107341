import type { Authenticator, RateLimitedLogger } from '../access/index.ts'
import type { ResourceBudget, NodeApi } from '../../ports/index.ts'
import type { BodyQueue } from './request/body-queue.ts'
import type { ConnectionRegistry } from './connection/connections.ts'
import type { HttpOptions } from './options.ts'
import type { OverviewFeed } from './routes/overview-feed.ts'
import type { MiddlewareChain } from './middleware/hooks.ts'
import type { RequestCounter } from './middleware/request-counter.ts'
import type { WatchUpdate } from './store/watch-update.ts'

export interface HttpShared {
  /**
   * The node's API for a client without any permissions. A request that has passed access control uses
   * `BaseExchange.api` instead, which has its client's permissions.
   */
  readonly publicApi: NodeApi
  readonly gate: Authenticator
  readonly options: HttpOptions
  readonly log: RateLimitedLogger
  /** Limits the total bytes of request bodies that are held at once. */
  readonly bodies: ResourceBudget
  /** The queue in which large request bodies wait to be read. Undefined if they are read without queueing. */
  readonly bodyQueue: BodyQueue | undefined
  /** Limits the total bytes of large responses that are held at once. */
  readonly responses: ResourceBudget
  readonly connections: ConnectionRegistry
  readonly longLived: ResourceBudget
  /** For each long-lived request, the function that ends it when the server stops. */
  readonly finishers: Map<object, () => void>
  /** Limits the subscriptions of all `watchStreams`, which take no connection of their own. */
  readonly subscriptions: ResourceBudget
  /** The open responses of `GET /v1/watches`, by their id. */
  readonly watchStreams: Map<string, { apply(update: WatchUpdate): boolean }>
  readonly overviews: OverviewFeed
  readonly middleware: MiddlewareChain
  readonly counts: RequestCounter
  /** While this is true, each connection is closed after the response to its last pending request. */
  stopping: boolean
}
