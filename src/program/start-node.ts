import '../runtime/polyfill.js'
import { Gate, Limits } from '../server/access/index.js'
import type { GateOptions } from '../server/access/index.js'
import { toClusterId } from '../base/index.js'
import type { Logger, Multiaddr, NodeName, PeerId } from '../base/index.js'
import type { StartSettings } from '../cli/index.js'
import { isClosed } from '../core/cluster-map/index.js'
import { dialableIp, isLoopbackMultiaddr, isWildcard } from '../config/index.js'
import { createHttpServer, httpOptionsDefault, middlewareOf } from '../server/http/index.js'
import type { HttpOptions, HttpServer } from '../server/http/index.js'
import { newInvite, takeInvite } from './invites.js'
import { lateApi } from './late-api.js'
import type { LabRelay } from '../client/lab/index.js'
import type { Surroundings } from '../server/metrics/index.js'
import { openDataDirectory } from './data-directory.js'
import { EffectRunner, memoryBudgetsOf, nodeTuningOf } from '../ports/index.js'
import { NodeDriver, Shutdown, SHUTDOWN_CHECK_MS } from '../node/index.js'
import type { MemoryBudgets, MemoryGauge, NodeApi, NodeInput, NodeOptions, NodeOrigin } from '../ports/index.js'
import type { NodePorts } from '../node/index.js'
import { RedisServer, redisOptionsDefault } from '../server/redis/index.js'
import type { RedisOptions } from '../server/redis/index.js'
import {
  createScheduler,
  descriptorsMax,
  nowMs,
  oncePerMs,
  randomSeed,
  shareDescriptors,
  wallClock
} from '../runtime/index.js'
import { acceptedCount, TlsGate } from '../net/sockets/index.js'
import { Cable, createSignatures, createTransport, transportLimits } from '../net/transport/index.js'
import { VERSION } from './version.js'

/** How long a stopping node may take to answer the requests that clients have already sent, in ms. */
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
const LAST_ANSWER_MS = 1000

/**
 * `memory` is set if the program that owns the process monitors its memory use (`guardMemory`), and `lab` if the
 * process has an ipc channel.
 */
type NodeSettings = StartSettings & { readonly memory?: MemoryGauge; readonly lab?: LabRelay | undefined }

/** A running node. */
export interface RunningNode {
  readonly name: NodeName
  readonly peer: PeerId
  /** Whether this is the first start of the node. */
  readonly isNew: boolean
  /** For programs that embed a node: the same requests as over HTTP. */
  readonly api: NodeApi
  /** `http://HOST:PORT`, or with TLS `https://HOST:PORT`, at which clients reach this node. */
  readonly http: string
  readonly multiaddrs: readonly Multiaddr[]
  /**
   * Reports the node as not ready, and makes clients reconnect to other nodes. The node answers all requests until it
   * is stopped.
   */
  drain(): void
  /**
   * Hands over the leadership of its partitions, finishes pending requests, flushes to disk, and tells the other nodes
   * that it is stopping.
   */
  stop(): Promise<void>
}

/**
 * Opens a node's disk, identity and ports, and starts the node.
 * @param fatal called once if the node cannot continue after it has started
 * @param departed called once if the node has permanently left its cluster and no longer holds any data. The caller
 * should then stop it
 * @throws {DiskError | TransportError | ListenError} with a message for the operator; nothing is left open
 */
export async function startNode(
  settings: NodeSettings,
  log: Logger,
  fatal: (reason: string) => void,
  departed: () => void = () => {}
): Promise<RunningNode> {
  const undo: Array<() => Promise<void>> = []
  try {
    return await open(settings, log, { fatal, departed }, undo)
  } catch (error) {
    for (const step of undo.reverse()) await step()
    throw error
  }
}

async function open(
  settings: NodeSettings,
  log: Logger,
  ends: Pick<NodePorts, 'fatal' | 'departed'>,
  undo: Array<() => Promise<void>>
): Promise<RunningNode> {
  const budgets = memoryBudgetsOf(settings.memoryBytes ?? Infinity)
  const tuning = nodeTuningOf(settings.tuning, budgets)
  const configuration = (before: string | undefined): string =>
    settings.signature ?? (settings.join.length > 0 ? JOINED : (before ?? ''))
  const { disk, identity, name, boot, configurationBefore } = await openDataDirectory(
    settings.dataDirectory,
    { name: settings.name, configuration, tuning, budgets },
    log
  )
  undo.push(() => disk.close())
  const invite =
    settings.invite &&
    (await takeInvite(settings.invite, {
      directory: settings.dataDirectory,
      peer: identity.peer,
      clusterId: boot.node.clusterId
    }))
  const early: NodeInput[] = []
  let driver: NodeDriver | undefined
  const input = (each: NodeInput): void => {
    if (driver === undefined) early.push(each)
    else driver.input(each)
  }
  const api = lateApi(() => driver)
  const connections = connectionLimits(budgets, log)
  const timeMs = (): number => driver?.timeMs(nowMs()) ?? Math.round(nowMs() + wallClock.offsetMs())
  const signatures = createSignatures(identity.privateKey)
  const limits = new Limits({
    quota: settings.quota,
    connectionsMax: connections.clients,
    requestsMax: tuning.requestsMax
  })
  const gate = new Gate(api, log, {
    trusts: trustedBy(settings),
    timeMs: oncePerMs(timeMs),
    verify: signatures.verify,
    limits
  })
  const tls = tlsGateOf(settings, log, undo)
  const surroundings = (): Surroundings =>
    driver === undefined
      ? {}
      : {
          disk: disk.measurement(),
          peers: transport.counters(),
          sendQueue: transport.fullestQueue(),
          redis: redis.counts,
          certificate: tls?.report()
        }
  const redis: RedisServer = new RedisServer(
    { ...api, timeMs, surroundings },
    redisOptionsOf(settings, connections.clients, budgets),
    log,
    gate
  )
  const httpServer = createHttpServer(
    api,
    {
      ...httpOptionsOf(settings, connections.clients, budgets),
      timeMs,
      lab: settings.lab,
      tls,
      surroundings,
      newInvite: () => newInvite({ api, signatures, secret: settings.secret })
    },
    log,
    middlewareOf(settings, log, gate.log),
    redis,
    gate
  )
  const http = await listen(settings, httpServer, redis, undo)
  const transport = await createTransport(
    {
      privateKey: identity.privateKey,
      listen: settings.listen,
      announce: settings.announce,
      secret: settings.secret,
      fallback: settings.fallback,
      clusterName: settings.clusterName,
      limits: { connectionsMax: connections.peers, sendQueueBytesMax: (budgets ?? transportLimits).sendQueueBytesMax },
      isDiskBehind: () => disk.isBehind,
      cable: settings.lab && cableOf(settings.lab),
      logger: log
    },
    input
  )
  undo.push(() => transport.stop())
  warnIfOpen(settings, boot.map === undefined ? invite !== undefined : isClosed(boot.map), log)

  const options = nodeOptionsOf(settings, {
    peer: identity.peer,
    name,
    http: announcedUrl(http, settings, transport.multiaddrs()),
    tuning,
    invite,
    origin: originOf(settings, configurationBefore)
  })
  const scheduler = createScheduler(() => {
    driver?.turn(nowMs())
  }, acceptedCount)
  undo.push(() => {
    scheduler.stop()
    return Promise.resolve()
  })
  const effects = new EffectRunner({ disk, transport }, (result) => {
    started.input(result)
  })
  const started: NodeDriver = new NodeDriver(
    options,
    boot,
    {
      disk,
      transport,
      effects,
      scheduler,
      wallClock,
      stopwatch: nowMs,
      log,
      memory: settings.memory,
      signatures,
      fatal: ends.fatal,
      departed: ends.departed
    },
    nowMs()
  )
  driver = started
  for (const each of early) started.input(each)
  disk.reclaim(() => started.diskUses)
  disk.reopenWhenFull(holdingTurns(scheduler, log))
  log.info('started', { name, peer: identity.peer, http, generation: boot.generation })
  let stopping: Promise<void> | undefined
  let isDraining = false
  return {
    name,
    peer: identity.peer,
    isNew: configurationBefore === undefined,
    api,
    http,
    multiaddrs: transport.multiaddrs(),
    drain: () => {
      isDraining = true
      started.drain()
      httpServer.drainFor(CLOSE_CONNECTIONS_MS)
    },
    stop: () => {
      stopping ??= stopNode(started, httpServer, redis, isDraining, undo, log)
      return stopping
    }
  }
}

/** No turn may run while the database is closed. */
const holdingTurns =
  (scheduler: ReturnType<typeof createScheduler>, log: Logger) =>
  (isAway: boolean): void => {
    if (isAway) log.warn('there was no disk space for a write: the database is being reopened')
    scheduler.hold(isAway)
  }

const trustedBy = ({ isInsecure, requiresToken }: StartSettings): NonNullable<GateOptions['trusts']> =>
  isInsecure ? 'all' : requiresToken ? 'none' : 'local'

function cableOf(lab: LabRelay): Cable {
  const cable = new Cable()
  lab.onCut = (isCut) => {
    cable.setCut(isCut)
  }
  return cable
}

function tlsGateOf({ tls }: StartSettings, log: Logger, undo: Array<() => Promise<void>>): TlsGate | undefined {
  if (tls === undefined) return undefined
  const gate = new TlsGate(tls, log)
  undo.push(() => {
    gate.stop()
    return Promise.resolve()
  })
  return gate
}

/** Opens the ports for clients. @returns the node's HTTP address */
async function listen(
  settings: StartSettings,
  http: HttpServer,
  redis: RedisServer,
  undo: Array<() => Promise<void>>
): Promise<string> {
  const { port } = await http.listen(settings.httpHost, settings.httpPort)
  undo.push(
    () => http.stop(0),
    () => redis.stop(0)
  )
  if (settings.redisPort !== undefined)
    await redis.listen(settings.httpHost, settings.redisPort, (socket, to) => {
      http.admit(socket, to)
    })
  return `${settings.tls === undefined ? 'http' : 'https'}://${formatHost(settings.advertisedHost)}:${port}`
}

/**
 * A node that listens on all addresses has a loopback address in `url`, which is of no use to the other members. They
 * are told its first other one.
 */
function announcedUrl(
  url: string,
  { httpHost, advertisedHost }: StartSettings,
  multiaddrs: readonly Multiaddr[]
): string {
  if (!isWildcard(httpHost) || advertisedHost !== dialableIp(httpHost)) return url
  const host = multiaddrs
    .find((each) => !isLoopbackMultiaddr(each) && (httpHost.includes(':') || !each.startsWith('/ip6/')))
    ?.split('/')[2]
  return host === undefined ? url : url.replace(formatHost(advertisedHost), formatHost(host))
}

/** Warns if the cluster is open to outsiders, or if a change of its secret is not finished. */
function warnIfOpen({ secret, fallback, isInsecure }: StartSettings, needsInvites: boolean, log: Logger): void {
  if (isInsecure)
    log.warn(
      "--insecure is set: ANYONE who can reach this node's port for clients can read, write and administer everything, without a token (docs/reference/security.md)"
    )
  if (secret === undefined) {
    if (!needsInvites)
      log.warn(
        "no cluster.secret is set: anyone who can reach this node's peer port can read and write, and tokens do not prevent that; set one wherever the network is not trusted"
      )
  } else if (fallback !== undefined) {
    log.warn(
      fallback.secret === undefined
        ? 'cluster.fallback_without_secret is set: this node still connects to nodes without a secret, so the cluster is not private; finish the change as docs/how-to/the-secret.md describes'
        : 'a fallback secret is set: this node also connects to nodes that know only the fallback secret; finish the change as docs/how-to/the-secret.md describes'
    )
  }
}

/**
 * Returns how many client and peer connections may be open at the same time: as configured, or fewer if the limit on
 * memory or on open files is too low.
 */
function connectionLimits(budgets: MemoryBudgets | undefined, log: Logger): ReturnType<typeof shareDescriptors> {
  const descriptors = descriptorsMax()
  const limits = {
    clients: budgets?.clientConnectionsMax ?? httpOptionsDefault.connectionsMax,
    peers: transportLimits.connectionsMax
  }
  const connections = shareDescriptors(descriptors, limits)
  if (connections.clients < limits.clients) {
    log.info(
      'the limit of open files allows fewer connections than configured; raise it (ulimit -n, LimitNOFILE) to serve more clients at once',
      { openFilesMax: descriptors, ...connections }
    )
  }
  return connections
}

function httpOptionsOf(
  { tuning }: StartSettings,
  connectionsMax: number,
  budgets: MemoryBudgets | undefined
): HttpOptions {
  const options = { ...httpOptionsDefault, connectionsMax, timeoutMsDefault: tuning.timeoutMsDefault }
  if (budgets === undefined) return options
  const { bodiesBytesMax, queuedBodiesBytesMax, answersBytesMax } = budgets
  return { ...options, bodiesBytesMax, queuedBodiesBytesMax, answersBytesMax }
}

/** Redis clients keep their connections, so an eighth of the node's is reserved for HTTP. */
function redisOptionsOf(
  { tuning, redisDatabase, hasAccessLog }: StartSettings,
  connectionsMax: number,
  budgets: MemoryBudgets | undefined
): RedisOptions {
  const options = {
    ...redisOptionsDefault,
    database: redisDatabase,
    hasAccessLog,
    connectionsMax: Math.floor((connectionsMax * 7) / 8),
    timeoutMs: tuning.timeoutMsDefault
  }
  if (budgets === undefined) return options
  return {
    ...options,
    commandsMax: budgets.requestsMax >> 1,
    commandsBytesMax: budgets.bodiesBytesMax,
    repliesBytesMax: budgets.answersBytesMax
  }
}

const nodeOptionsOf = (
  settings: StartSettings,
  own: Pick<NodeOptions, 'peer' | 'name' | 'http' | 'tuning' | 'invite' | 'origin'>
): NodeOptions => ({
  ...own,
  clusterName: own.origin.kind === 'joiner' ? '' : settings.clusterName,
  join: settings.join,
  memoryBytes: settings.memoryBytes === Infinity ? undefined : settings.memoryBytes,
  version: VERSION,
  seed: randomSeed(),
  freshClusterId: toClusterId(randomSeed())
})

/** Stops the node gracefully (`Shutdown`), and then closes its ports and its disk. */
async function stopNode(
  driver: NodeDriver,
  http: HttpServer,
  redis: RedisServer,
  isDraining: boolean,
  undo: Array<() => Promise<void>>,
  log: Logger
): Promise<void> {
  const logStep = (name: string): void => {
    log.info(`stopping: ${name}`)
  }
  if (!isDraining) http.drain()
  let stopped: Promise<unknown> | undefined
  let isStopped = false
  const shutdown = new Shutdown(
    driver,
    () => {
      stopped = Promise.all([
        redis.stop(LAST_REQUESTS_MS_MAX),
        http.stop(LAST_REQUESTS_MS_MAX, isDraining ? LAST_ANSWER_MS : undefined)
      ]).finally(() => {
        isStopped = true
      })
      return () => isStopped
    },
    nowMs(),
    logStep
  )
  while (!shutdown.proceed(nowMs())) await delay(SHUTDOWN_CHECK_MS)
  await stopped
  logStep('closing the ports and the database')
  for (const step of undo.reverse()) await step()
}

const delay = (ms: number): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, ms)
  })

/**
 * A node normally stores the `cluster` section of its configuration file on disk. A node that was started with `--join`
 * stores this marker instead. Such a node never bootstraps a cluster, even at a later start without `--join`.
 */
const JOINED = 'join'

function originOf(settings: StartSettings, before: string | undefined): NodeOrigin {
  const { nodes, partitions, groups, replicas, signature, join: addresses } = settings
  if (signature !== undefined)
    return { kind: 'named', peers: nodes, partitions, groups, replicas, configuration: signature }
  return addresses.length > 0 || before === JOINED ? { kind: 'joiner' } : { kind: 'lone', partitions, replicas }
}

const formatHost = (host: string): string => (host.includes(':') ? `[${host}]` : host)
