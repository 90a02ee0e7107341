import { createHash } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { BUFFER_POOL_BYTES } from '../base/index.ts'
import type { KvErrorDetail, Logger, Multiaddr, NodeName, PeerId } from '../base/index.ts'
import type { StartSettings } from '../cli/index.ts'
import type { LabRelay } from '../tools/lab/index.ts'
import { MemoryDisk } from '../disk/memory/index.ts'
import { LuaEngine } from '../lua/index.ts'
import { acceptedCount } from '../net/sockets/index.ts'
import {
  NetworkIsolator,
  createSignatures,
  createTransport,
  createStandaloneTransport,
  transportLimits
} from '../net/transport/index.ts'
import { NodeDriver, GracefulShutdown, SHUTDOWN_CHECK_MS } from '../node/index.ts'
import { EffectRunner, computeMemoryBudgets, buildNodeTuning, MEMORY_BUDGETS } from '../ports/index.ts'
import type { MemoryGauge, NodeApi, NodeInput, NodeOrigin } from '../ports/index.ts'
import { LoopScheduler, nowMs, wallClock } from '../runtime/index.ts'
import { openClientPorts } from './client-ports.ts'
import type { ClientPorts } from './client-ports.ts'
import { openDataDirectory, checkNoStoredReplicas } from './data-directory.ts'
import type { DataDirectory, DirectoryClaim } from './data-directory.ts'
import { takeInvite } from './invites.ts'
import { createDeferredApi } from './deferred-api.ts'
import { leaveCluster } from './leave-cluster.ts'
import { openMemoryDirectory, tuningInMemory } from './memory-directory.ts'
import {
  announcedUrl,
  configurationOf,
  connectionLimits,
  buildNodeOptions,
  originOf,
  warnIfOpen
} from './node-options.ts'
import { ProgramThread } from './program-thread.ts'

/**
 * `StartSettings`, plus what the surrounding program provides. `memory` is set if that program monitors the process's
 * memory use (`guardMemory`), and `lab` (fault injection) if the process has an ipc channel. With `isInMemory`, the
 * node has no files, and `dataDirectory` is ignored.
 */
export type NodeSettings = StartSettings & {
  readonly memory?: MemoryGauge
  readonly lab?: LabRelay | undefined
  readonly isInMemory?: boolean
  readonly hasNoHttpPort?: boolean
  /** For tests: enables `setCut`, which simulates a network partition. */
  readonly canBeCut?: boolean
  /** For tests of a store in memory: its time, as Unix time in ms, which then changes only by `setTestTime`. */
  readonly testTimeMs?: number | undefined
}

export interface RunningNode {
  readonly name: NodeName
  readonly peer: PeerId
  readonly isNew: boolean
  /** The node's in-process API, which serves the same requests as HTTP. */
  readonly api: NodeApi
  /** `http://HOST:PORT`, or with TLS `https://HOST:PORT`, at which clients reach this node. Empty without a port. */
  readonly http: string
  readonly redisUrl: string | undefined
  readonly multiaddrs: readonly Multiaddr[]
  /** Opens a connection to the node's HTTP server as an administrator, also without a port. */
  readonly openHttpConnection: ClientPorts['openHttpConnection']
  /** Reports the node as not ready, and tells the cluster that it will stop. It serves all requests until it does. */
  prepareStop(): void
  /** Like `prepareStop`, and also makes clients reconnect to other nodes. */
  drain(): void
  /** Stops the node in the steps of `GracefulShutdown`. */
  stop(): Promise<void>
  /** Leaves the cluster. Resolves with undefined once the node holds no data, or with why it has not left. */
  leave(): Promise<KvErrorDetail | undefined>
  /** For tests: isolates the node from all others (`isCut`), or reconnects it. Requires `NodeSettings.canBeCut`. */
  setCut(isCut: boolean): void
  /** For tests: advances the manual clock of an in-memory store (`NodeSettings.testTimeMs`) to `timeMs`. */
  setTestTime(timeMs: number): void
}

/**
 * Opens a node's disk, identity and ports, and starts the node.
 * @param fatal called once if the node cannot continue after it has started
 * @param onDeparted called once if the node has permanently left its cluster and no longer holds any data. The caller
 * should then stop it
 * @throws {DiskError | TransportError | ListenError} with a message for the operator; nothing is left open
 */
export async function startNode(
  settings: NodeSettings,
  log: Logger,
  fatal: (reason: string) => void,
  onDeparted: () => void = () => {}
): Promise<RunningNode> {
  // With the default of 64 KiB, a retained value of 4 KiB could keep sixteen times its size in memory. Each thread has
  // its own pool, so an application that embeds the node is not affected.
  Buffer.poolSize = BUFFER_POOL_BYTES
  await using undo = new AsyncDisposableStack()
  const budgets = computeMemoryBudgets(settings.memoryBytes ?? Infinity)

  // Opens the disk, which holds the node's identity.
  const claim: DirectoryClaim = {
    name: settings.name,
    configuration: (before) => configurationOf(settings, before),
    leavesOnStop: settings.leave,
    tuning: buildNodeTuning(settings.tuning, budgets),
    budgets
  }
  // A member without replicas keeps its state in memory, and so gets a new identity at each start. If it kept its
  // identity on disk, no other member would notice that this disk was rolled back or copied, and the node would then
  // reuse the sequence numbers of its writes.
  const { hasNoReplicas } = settings
  if (hasNoReplicas && settings.isInMemory !== true) await checkNoStoredReplicas(settings.dataDirectory, log)
  const { disk, identity, name, boot, configurationBefore } = await (settings.isInMemory === true || hasNoReplicas
    ? openMemoryDirectory(claim, settings.memoryBytes)
    : openDataDirectory(settings.dataDirectory, claim, log))
  undo.defer(() => disk.close())
  const [files, tuning] =
    disk instanceof MemoryDisk ? [undefined, tuningInMemory(claim.tuning, disk)] : [disk, claim.tuning]
  const dataDirectory = files && settings.dataDirectory
  const origin = originOf(settings, configurationBefore)
  const isAlone = settings.listen.length === 0 && !hasNoReplicas
  if (isAlone && needsPeers(boot, origin))
    throw new Error(`the node in ${settings.dataDirectory} belongs to a cluster with other nodes, so it needs "listen"`)
  const invite =
    settings.invite &&
    (await takeInvite(settings.invite, {
      directory: hasNoReplicas ? undefined : settings.dataDirectory,
      peer: identity.peer,
      clusterId: boot.node.clusterId
    }))
  const signatures = createSignatures(identity.privateKey)

  // The driver is created after the ports open, because it announces their addresses. Until then, clients are told
  // that the node is starting, and peers' messages are buffered.
  let driver: NodeDriver | undefined
  const early: NodeInput[] = []
  const input = (each: NodeInput): void => {
    if (driver === undefined) early.push(each)
    else driver.input(each)
  }
  const api = createDeferredApi(() => driver)
  const scripts = new LuaEngine(() => performance.now(), budgets?.inlineScriptBytesMax)
  const connections = connectionLimits(budgets, log)
  const isolator = settings.canBeCut === true || settings.lab !== undefined ? new NetworkIsolator() : undefined
  if (settings.lab !== undefined) settings.lab.onCut = (isCut) => isolator?.setIsolated(isCut)
  const clients = await openClientPorts(
    settings,
    {
      api,
      peer: identity.peer,
      directory: dataDirectory,
      timeMs: () => driver?.timeMs(nowMs()) ?? Math.round(nowMs() + wallClock.offsetMs()),
      figures: () =>
        driver && { disk: disk.measurement(), peers: transport.counters(), sendQueue: transport.fullestQueue() },
      signatures,
      scripts,
      budgets,
      connectionsMax: connections.clients,
      requestsMax: tuning.requestsMax
    },
    log,
    undo
  )
  const transport = isAlone
    ? createStandaloneTransport(identity.peer)
    : await createTransport(
        {
          privateKey: identity.privateKey,
          listen: settings.listen,
          announce: settings.announce,
          secret: settings.secret,
          fallback: settings.fallback,
          clusterName: settings.clusterName,
          limits: {
            connectionsMax: connections.peers,
            reservationMs: Number(process.env['GOKEYDB_TEST_RESERVATION_MS'] ?? transportLimits.reservationMs),
            snapshotsMax: (budgets ?? transportLimits).snapshotsMax,
            sendQueueBytesMax: (budgets ?? transportLimits).sendQueueBytesMax
          },
          isDiskBehind: () => files?.isBehind === true,
          isolator,
          logger: log
        },
        input
      )
  undo.defer(() => transport.stop())
  warnIfOpen(settings, log)

  const options = buildNodeOptions(settings, {
    peer: identity.peer,
    name,
    http: announcedUrl(clients.url, settings, transport.multiaddrs()),
    redisCluster:
      clients.clusterPortUrl &&
      announcedUrl(
        clients.clusterPortUrl,
        { ...settings, clientAddress: settings.redisClusterAddress },
        transport.multiaddrs()
      ).replace('http', 'redis'),
    tuning,
    invite,
    origin
  })
  const scheduler = new LoopScheduler(() => {
    driver?.turn(nowMs())
  }, acceptedCount)
  const programWorker = new ProgramThread({
    msMax: tuning.commandMsMax,
    bytesMax: budgets?.longProgramBytesMax ?? MEMORY_BUDGETS.longProgramBytesMax.most,
    processBytesMax: settings.memory && settings.memoryBytes,
    scripts,
    log,
    requestTurn: () => scheduler.requestTurn()
  })
  undo.defer(() => {
    scheduler.stop()
    programWorker.cancel()
  })
  const effects = new EffectRunner({ disk, transport }, (result) => {
    started.input(result)
  })
  const clock = { ...wallClock, testTimeMs: settings.testTimeMs }
  const newHasher = () => createHash('sha256')
  const ports = { disk, transport, effects, scheduler, wallClock: clock, stopwatch: nowMs, log, signatures, newHasher }
  const departure = new AbortController()
  const depart = (): void => {
    departure.abort()
    onDeparted()
  }
  const started: NodeDriver = new NodeDriver(
    options,
    boot,
    { ...ports, ...clients.forNode, fatal, onDeparted: depart, scripts, programWorker, memory: settings.memory },
    nowMs()
  )
  driver = started
  for (const each of early) started.input(each)
  files?.reclaim(() => started.diskUses)
  files?.reopenWhenFull((isAway) => {
    if (isAway)
      log.warn('there was no disk space for a write, or a table was corrected: the database is being reopened')
    scheduler.hold(isAway)
  })
  files?.database.watchTables(({ message }) => {
    started.fatal(message)
  })
  log.info('started', { name, peer: identity.peer, http: clients.url, generation: boot.generation, dataDirectory })

  const opened = undo.move()
  let stopping: Promise<void> | undefined
  return {
    name,
    peer: identity.peer,
    isNew: configurationBefore === undefined,
    api,
    http: clients.url,
    redisUrl: clients.redisUrl,
    multiaddrs: transport.multiaddrs(),
    openHttpConnection: clients.openHttpConnection,
    setCut: (isCut) => isolator?.setIsolated(isCut),
    setTestTime: (timeMs) => {
      clock.testTimeMs = timeMs
      scheduler.requestTurn()
    },
    prepareStop: () => started.drain(),
    drain: () => {
      started.drain()
      clients.drain()
    },
    leave: async () => (hasNoReplicas ? undefined : await leaveCluster({ api, peer: identity.peer }, departure.signal)),
    stop: () => (stopping ??= stopNode(started, clients, opened, log))
  }
}

const needsPeers = ({ map }: DataDirectory['boot'], origin: NodeOrigin): boolean =>
  map === undefined
    ? origin.kind === 'joiner' || (origin.kind === 'expecting' && origin.count > 1)
    : map.members.length > 1

/** Stops the node gracefully (`GracefulShutdown`), and then closes its ports and its disk. */
async function stopNode(
  driver: NodeDriver,
  clients: ClientPorts,
  opened: AsyncDisposableStack,
  log: Logger
): Promise<void> {
  const logStep = (name: string): void => {
    log.info(`stopping: ${name}`)
  }
  clients.beginStop()
  let stopped: Promise<unknown> | undefined
  let isStopped = false
  const shutdown = new GracefulShutdown(
    driver,
    () => {
      stopped = clients.stop().finally(() => {
        isStopped = true
      })
      return () => isStopped
    },
    nowMs(),
    logStep,
    driver.members().length > 1
  )
  while (!shutdown.proceed(nowMs())) await delay(SHUTDOWN_CHECK_MS)
  await stopped
  logStep('closing the ports and the database')
  await opened.disposeAsync()
}
