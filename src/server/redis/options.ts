import type { ScriptEngine } from '../../core/redis/index.ts'
import type { AdapterStats } from '../metrics/index.ts'
import { REDIS_TIMEOUT_MS_DEFAULT } from '../../ports/index.ts'
import type { NodeApi } from '../../ports/index.ts'
import type { Address } from './sentinel/addresses.ts'

/** What the Redis port needs from its node. */
export interface RedisNode extends Pick<
  NodeApi,
  | 'store'
  | 'tryMultiGet'
  | 'isSinglePartition'
  | 'write'
  | 'status'
  | 'measurements'
  | 'accessList'
  | 'pubsub'
  | 'readiness'
  | 'members'
  | 'map'
  | 'partitions'
  | 'survey'
  | 'namedClients'
  | 'kill'
  | 'keyspace'
  | 'recoveryCount'
  | 'loadedScripts'
  | 'changeScripts'
  | 'refreshScripts'
> {
  /** The node's estimate of the cluster's time, as Unix time in ms. */
  timeMs(): number
  /** The statistics of the disk and the transport, for `INFO`. */
  adapterStats?(): AdapterStats
}

/** How a port presents itself: as a single Redis, or as a node of a Redis Cluster. */
export type RedisMode = 'standalone' | 'cluster'

/** The limits, timeouts and other options of the Redis front end. `redisOptionsDefault` has the defaults. */
export interface RedisOptions {
  /** The database in which a connection begins (`network.redis_database`). */
  readonly database: number
  /**
   * The cluster's name (`cluster.name`), which `SENTINEL MASTERS` lists as one of the master names. Empty if the
   * cluster has no name.
   */
  readonly clusterName: string
  /** What `SENTINEL` names as this node's address, instead of the connection's own (`network.client_address`). */
  readonly clientAddress: Address | undefined
  /**
   * The connection limit. Further connections get an error at their first command and are closed, unless their client
   * has only a few connections (see `ResourceBudget`). The node's HTTP and Redis connections count against one shared
   * limit.
   */
  readonly connectionsMax: number
  /**
   * While the node has more pending requests than this, it reads only from connections that have no pending command.
   * The value is below the node's hard limit, so that clients wait rather than fail.
   */
  readonly commandsMax: number
  /**
   * Like `commandsMax`, for the total bytes of pending commands. Above it, a large command also waits for capacity,
   * until `timeoutMs`.
   */
  readonly commandsBytesMax: number
  /**
   * Extra memory beyond `commandsBytesMax`, granted to one command or `MULTI` at a time (`CommandOverdraft`). It is the
   * same on nodes of any size, and fits an 8 MiB transaction with some 80,000 arguments.
   */
  readonly commandOverdraftBytes: number
  /**
   * Total bytes of the replies that clients have not read yet (`ReplyBudget`). No reply can be larger.
   */
  readonly repliesBytesMax: number
  /** Total bytes of unread pub/sub messages. They are counted apart, so that they never hold up a reply. */
  readonly messagesBytesMax: number
  /** How long a command waits for a master or for capacity, in ms (`network.redis_timeout`). */
  readonly timeoutMs: number
  /**
   * The stall timeout in ms. A connection is closed if it takes this long to send a large command, to read any reply,
   * or to authenticate.
   */
  readonly stalledMsMax: number
  /** Whether each command is logged, without its arguments (`network.access_log`). */
  readonly hasAccessLog: boolean
  /** The node's script interpreter, which `SCRIPT LOAD` uses to check a script's syntax. */
  readonly scripts?: Pick<ScriptEngine, 'check'> | undefined
}

export const redisOptionsDefault: RedisOptions = {
  database: 0,
  clusterName: '',
  clientAddress: undefined,
  connectionsMax: 3584,
  commandsMax: 5000,
  commandsBytesMax: 64 * 1024 * 1024,
  commandOverdraftBytes: 16 * 1024 * 1024,
  repliesBytesMax: 64 * 1024 * 1024,
  messagesBytesMax: 32 * 1024 * 1024,
  timeoutMs: REDIS_TIMEOUT_MS_DEFAULT,
  stalledMsMax: 60_000,
  hasAccessLog: false
}
