import type { Gate, QuietLog } from '../access/index.js'
import type { Budget, NodeApi } from '../../ports/index.js'
import type { BodyQueue } from './request/body-queue.js'
import type { Connections } from './connection/connections.js'
import type { LastingRequests } from './connection/lasting-requests.js'
import type { HttpOptions } from './options.js'
import type { OverviewFeed } from './routes/overview-feed.js'
import type { MiddlewareChain } from './middleware/hooks.js'
import type { RequestCounts } from './middleware/request-counts.js'
import type { PageWriter } from './store/key-list.js'

/** What all requests of one server share. */
export interface HttpShared {
  /** The node's API for a client without any permissions. An admitted request gets its own (`BaseExchange.api`). */
  readonly publicApi: NodeApi
  readonly gate: Gate
  readonly options: HttpOptions
  readonly log: QuietLog
  /** Limits the total bytes of request bodies that are held at once. */
  readonly bodies: Budget
  /** The queue in which large request bodies wait to be read. Undefined if they are read without queueing. */
  readonly bodyQueue: BodyQueue | undefined
  /** Limits the total bytes of large responses that are held at once. */
  readonly answers: Budget
  readonly pages: PageWriter
  readonly connections: Connections
  readonly lasting: LastingRequests
  readonly overviews: OverviewFeed
  readonly middleware: MiddlewareChain
  readonly counts: RequestCounts
  /**
   * Set when the server prepares to stop. While it is true, each connection is closed after the response to its last
   * pending request.
   */
  stopping: boolean
}
