import type { Logger, PeerId, Signatures } from '../base/index.ts'
import type { StartSettings } from '../cli/index.ts'
import type { LabRelay } from '../tools/lab/index.ts'
import { TlsGate } from '../net/sockets/index.ts'
import type { MemoryBudgets, NodeApi } from '../ports/index.ts'
import { nowMs, oncePerMs, wallClock } from '../runtime/index.ts'
import { Authenticator, ClientLimiter } from '../server/access/index.ts'
import type { AuthenticatorOptions } from '../server/access/index.ts'
import { HttpServer, httpOptionsDefault, accessLog, corsGuard } from '../server/http/index.ts'
import type { HttpOptions } from '../server/http/index.ts'
import type { AdapterStats } from '../server/metrics/index.ts'
import { RedisServer, redisOptionsDefault } from '../server/redis/index.ts'
import type { RedisMode, RedisOptions } from '../server/redis/index.ts'
import type { NodePorts } from '../node/index.ts'
import { newInvite } from './invites.ts'
import { urlOf } from './node-options.ts'
import { directoryOffer } from './own-directory.ts'

/** How long a stopping node may take to serve the requests that clients have already sent, in ms. */
const LAST_REQUESTS_MS_MAX = 2000
/**
 * For this many ms after `RunningNode.drain` is called, the node closes each connection after responding on it. This
 * makes clients switch to another node if they know one.
 */
const CLOSE_CONNECTIONS_MS = 1000
/**
 * How long idle connections stay open after a draining node has closed its port, in ms. A request in that time gets
 * `Connection: close`.
 */
const LAST_RESPONSE_MS = 1000

/** The node that the client ports (HTTP and Redis) serve, and its limits. */
interface ServedNode {
  readonly api: NodeApi
  readonly peer: PeerId
  /** The directory with the node's key. Undefined if the node stores nothing. */
  readonly directory: string | undefined
  /** The cluster's time, as Unix time in ms. */
  readonly timeMs: () => number
  /** The metrics of the disk and the transport. Undefined while the node is starting. */
  readonly figures: () => AdapterStats | undefined
  readonly signatures: Signatures
  readonly scripts: RedisOptions['scripts']
  readonly budgets: MemoryBudgets | undefined
  readonly connectionsMax: number
  readonly requestsMax: number
}

/** The open ports for HTTP and the Redis protocol. */
export type ClientPorts = Awaited<ReturnType<typeof openClientPorts>>

/**
 * Opens the ports for clients, with shared access control.
 * @throws {ListenError} with a message for the operator
 */
export async function openClientPorts(
  settings: StartSettings & { readonly lab?: LabRelay | undefined; readonly hasNoHttpPort?: boolean },
  { api, peer, directory, timeMs, figures, signatures, scripts, budgets, connectionsMax, requestsMax }: ServedNode,
  log: Logger,
  undo: AsyncDisposableStack
) {
  const hasHttpPort = settings.hasNoHttpPort !== true
  const gate = new Authenticator(api, log, {
    trusts: trustedBy(settings),
    own: { peer, wallMs: () => nowMs() + wallClock.offsetMs() },
    timeMs: oncePerMs(timeMs),
    verify: signatures.verify,
    limits: new ClientLimiter({ quota: settings.quota, connectionsMax, requestsMax })
  })
  const tls = settings.tls && new TlsGate(settings.tls, log)
  undo.defer(() => tls?.stop())
  const adapterStats = (): AdapterStats => {
    const found = figures()
    return found === undefined ? {} : { ...found, redis: redis.counts, certificate: tls?.report() }
  }
  const redis: RedisServer = new RedisServer(
    { ...api, timeMs, adapterStats },
    { ...buildRedisOptions(settings, connectionsMax, requestsMax, budgets), scripts },
    log,
    gate
  )
  const { origins, advertisedHost, clientAddress, logLevel, hasAccessLog } = settings
  const middleware = [
    corsGuard(origins, [advertisedHost, clientAddress?.host ?? advertisedHost]),
    ...(hasAccessLog || logLevel === 'debug' ? [accessLog(log, gate.log, hasAccessLog ? 'info' : 'debug')] : [])
  ]
  const http = new HttpServer(
    api,
    {
      ...buildHttpOptions(settings, connectionsMax, budgets),
      timeMs,
      peer,
      offerDirectory: directory === undefined ? undefined : directoryOffer(directory, signatures),
      lab: settings.lab,
      tls,
      adapterStats,
      // Invites are offered only if the node listens for peers, because otherwise nobody could join it.
      ...(settings.listen.length > 0 && { newInvite: () => newInvite({ api, signatures, secret: settings.secret }) })
    },
    log,
    middleware,
    redis,
    gate
  )

  const port = hasHttpPort ? (await http.listen(settings.httpHost, settings.httpPort)).port : undefined
  undo.defer(() => http.stop(0))
  undo.defer(() => redis.stop(0))
  const listenForRedis = async (wanted: number | undefined, mode: RedisMode): Promise<number | undefined> =>
    wanted === undefined
      ? undefined
      : await redis.listen(settings.httpHost, wanted, (socket, to) => http.admit(socket, to), mode)
  const redisPort = (await listenForRedis(settings.redisPort, 'standalone')) ?? port
  const clusterPort = await listenForRedis(settings.redisClusterPort, 'cluster')

  let isDraining = false
  let idleMs: number | undefined
  return {
    /** `http://HOST:PORT`, or with TLS `https://HOST:PORT`. Empty without an HTTP port. */
    url: port === undefined ? '' : urlOf(settings, port),
    /** Names the Redis port, or else the HTTP port, which also serves Redis clients. */
    redisUrl: redisPort === undefined ? undefined : urlOf(settings, redisPort).replace('http', 'redis'),
    clusterPortUrl: clusterPort === undefined ? undefined : urlOf(settings, clusterPort),
    forNode: {
      namedClients: () => redis.namedClients(),
      killClients: (target, position) => redis.killClients(target, position),
      onWatchUpdate: (body) => http.onWatchUpdate(body),
      recentLimitErrorCount: () => redis.counts.limitErrors.countRecent(performance.now())
    } satisfies Partial<NodePorts>,
    openHttpConnection: () => http.connect(),
    /** Makes clients reconnect to other nodes. */
    drain: () => {
      isDraining = true
      http.drain(CLOSE_CONNECTIONS_MS)
      redis.drain()
    },
    /**
     * Starts the shutdown: from now on, each HTTP connection is closed after its next response. If `drain` was called
     * earlier, this instead makes `stop` keep idle connections open for `LAST_RESPONSE_MS`.
     */
    beginStop: () => {
      if (isDraining) idleMs = LAST_RESPONSE_MS
      else http.drain()
    },
    /** Serves the requests that clients have already sent, and closes the ports. */
    stop: () => Promise.all([redis.stop(LAST_REQUESTS_MS_MAX), http.stop(LAST_REQUESTS_MS_MAX, idleMs)])
  }
}

const trustedBy = ({ isInsecure, requiresToken }: StartSettings): NonNullable<AuthenticatorOptions['trusts']> =>
  isInsecure ? 'all' : requiresToken === undefined ? 'first-token' : requiresToken ? 'none' : 'local'

function buildHttpOptions(
  { tuning }: StartSettings,
  connectionsMax: number,
  budgets: MemoryBudgets | undefined
): HttpOptions {
  const options = { ...httpOptionsDefault, connectionsMax, timeoutMsDefault: tuning.timeoutMsDefault }
  if (budgets === undefined) return options
  const { bodiesBytesMax, queuedBodiesBytesMax, responsesBytesMax } = budgets
  return { ...options, bodiesBytesMax, queuedBodiesBytesMax, responsesBytesMax }
}

/**
 * Builds the options of the Redis front end. Redis clients keep their connections, so an eighth of the node's
 * connection limit is reserved for HTTP.
 */
export function buildRedisOptions(
  { redisTimeoutMs, redisDatabase, clusterName, clientAddress, hasAccessLog }: StartSettings,
  connectionsMax: number,
  requestsMax: number,
  budgets: MemoryBudgets | undefined
): RedisOptions {
  const options = {
    ...redisOptionsDefault,
    database: redisDatabase,
    clusterName,
    clientAddress,
    hasAccessLog,
    connectionsMax: Math.floor((connectionsMax * 7) / 8),
    commandsMax: requestsMax >> 1,
    timeoutMs: redisTimeoutMs
  }
  if (budgets === undefined) return options
  return {
    ...options,
    commandsBytesMax: budgets.bodiesBytesMax,
    repliesBytesMax: budgets.responsesBytesMax,
    messagesBytesMax: budgets.messagesBytesMax
  }
}
