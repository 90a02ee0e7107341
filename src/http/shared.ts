import type { Logger } from '../base/index.js'
import type { NodeApi } from '../ports/index.js'
import type { BodyQueue } from './body-queue.js'
import type { ByteBudget } from './budget.js'
import type { Connections } from './connections.js'
import type { HttpOptions } from './options.js'
import type { MiddlewareChain } from './middleware/middleware.js'
import type { RequestCounts } from './middleware/request-counts.js'

/** What all requests of one server share. */
export interface HttpShared {
  readonly api: NodeApi
  readonly options: HttpOptions
  readonly log: Logger
  /** The limit for request bodies. */
  readonly bodies: ByteBudget
  /** Undefined if large bodies need not take turns. */
  readonly bodyQueue: BodyQueue | undefined
  /** The limit for large answers. */
  readonly answers: ByteBudget
  readonly connections: Connections
  readonly middleware: MiddlewareChain
  readonly counts: RequestCounts
  /** Whether each connection is closed after the answer to its last pending request. */
  stopping: boolean
}
