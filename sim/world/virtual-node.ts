import { createHash } from 'node:crypto'
import { DecodeError, Prng, silentLogger, SYSTEM_PARTITION, toClusterId, toNodeName } from '../../src/base/index.ts'
import type { Logger, Multiaddr, PeerId } from '../../src/base/index.ts'
import { metaRange } from '../../src/core/disk-format/index.ts'
import { LuaEngine } from '../../src/lua/index.ts'
import { claimDisk, beginBoot, NodeDriver, GracefulShutdown, SHUTDOWN_CHECK_MS } from '../../src/node/index.ts'
import { defaultTuning, DiskError, EffectRunner } from '../../src/ports/index.ts'
import type { ResponseCallback, Disk, NodeOptions, NodeOrigin, NodeTuning, StoreApi } from '../../src/ports/index.ts'
import type { Consistency, WriteOperation } from '../../protocols/kv/index.ts'
import type { NamedClient } from '../../protocols/cluster/index.ts'
import type { VirtualDisk } from '../disk/virtual-disk.ts'
import type { EventQueue } from '../kernel/event-queue.ts'
import { LeakError } from '../kernel/guards.ts'
import { VirtualTransport } from '../network/virtual-network.ts'
import type { VirtualNetwork } from '../network/virtual-network.ts'
import type { CrashLoss } from '../scenario/actions.ts'
import { CrashCountdown, ProcessDisk, ProcessTransport } from './effects.ts'
import { peerOf } from './identities.ts'
import type { NodeClock } from './node-clock.ts'
import { simulatedSignatures } from './signatures.ts'
import { VirtualProgramWorker } from './virtual-program-worker.ts'
import { VirtualScheduler } from './virtual-scheduler.ts'
import type { Machine } from './virtual-scheduler.ts'
import type { Watcher } from './watcher.ts'

/** The settings, objects and callbacks that all nodes of a simulation share. */
export interface NodeEnvironment {
  readonly seed: string
  /** The seed of all signing keys (`simulatedSignatures`). */
  readonly signaturesKey: string
  readonly events: EventQueue
  readonly network: VirtualNetwork
  readonly tuning: Partial<NodeTuning>
  readonly turnUs: number
  readonly log: ((node: string) => Logger) | undefined
  watcher: Watcher | undefined
  /**
   * Called when a process must be terminated immediately, because it has reported a fatal error or has reached an
   * injected crash (`CrashCountdown`).
   */
  ended(node: VirtualNode): void
  /** Called when a node has left its cluster and holds no data any more. */
  departed(node: VirtualNode): void
}

/** One process of a node. `NodeDriver` is the production code under test: a node's driver. */
interface Process {
  readonly driver: NodeDriver
  readonly transport: VirtualTransport
  readonly timing: VirtualScheduler
  readonly budget: CrashCountdown
}

/**
 * A `NodeDriver` with `hasIntactMapReplica`, which is false only if the node has a replica of the system partition
 * (which stores the cluster map) and that replica lacks its state.
 */
export class SimulatedDriver extends NodeDriver {
  get hasIntactMapReplica(): boolean {
    return this.parts.partitions.replicas.get(SYSTEM_PARTITION)?.serves !== false
  }

  /** The voters of a group that this node leads. A master sends a change of them before any disk has it. */
  votersAsMaster(partition: number): ReadonlyArray<PeerId | undefined> | undefined {
    const { cluster } = this.parts.cluster
    const { replicas } = this.parts.partitions
    const replica = replicas.all.find((each) => each.partition === partition && each.isMaster)
    return replica?.group.configuration.voters.map((member) => cluster.peerOf(member))
  }

  /** The replicas of the key space. A lock rarely lasts until a write-back, so its checks have to read the memory. */
  get dataReplicas(): Iterable<ReplicaView> {
    return this.parts.partitions.replicas.queues.all()
  }

  /** Puts the applied states into a disk batch now. It is written in the next turn. */
  writeBack(): void {
    this.parts.partitions.replicas.store()
    this.parts.partitions.commit.expedite()
  }
}

export type ReplicaView = Pick<
  NonNullable<ReturnType<NodeDriver['parts']['partitions']['replicas']['queue']>>,
  'replica' | 'machine'
>

/** One node of a simulation. Its disk, address and clock remain when a process ends. */
export class VirtualNode implements Machine {
  readonly name: string
  /** Where other nodes reach this one. `World.readdress` changes it. */
  address: Multiaddr
  /** Addresses that the node announces although no other node can reach it there. They are listed before `address`. */
  readonly unreachable: readonly Multiaddr[]
  readonly disk: VirtualDisk
  readonly clock: NodeClock
  /** The random numbers that decide which unflushed writes a crash loses. */
  readonly chance: Prng
  /**
   * How the node's next process finds its cluster, such as by a configuration file. It is mutable because that file may
   * change between two starts.
   */
  origin: NodeOrigin
  /** The value of `cluster.name` in the configuration file with which the node's next process starts. */
  clusterName = 'simulated'
  /** The machine, `--zone` and `--prefer-zone` that the next process is started with. */
  zones: Pick<NodeOptions, 'machine' | 'zone' | 'preferredZone'> = {}
  /** The highest cluster version that the node's next process supports. Undefined for the version of this release. */
  knownClusterVersion: number | undefined
  /** The `cluster.version_max` of the node's next process. */
  clusterVersionMax: number | undefined
  /** The invite that the next process is started with (`invites.ts`). */
  invite: NodeOptions['invite']
  /** Whether the node is a member without replicas (`World.startWithoutReplicas`). */
  hasNoReplicas = false
  /** Memory is not simulated, but a test can set `isShort` to signal a shortage. */
  readonly memory = { isShort: false }
  /**
   * The class that implements the driver when this simulated node next starts. A test may replace it with a
   * subclass, for example to record the inputs.
   */
  Driver: typeof NodeDriver = SimulatedDriver
  join: readonly Multiaddr[]
  peer: PeerId
  slowness = 1
  /** For tests: how long each Redis program on the simulated worker thread takes, in ms. Random by default. */
  longProgramMs: number | undefined
  /** How many Redis programs (scripts or batches of commands) this node has started on its simulated worker thread. */
  longProgramCount = 0
  pausedUntilUs = 0
  /** Which unflushed writes are lost if the process exits on its own. */
  endLoses: CrashLoss = 'tail'
  /** Why the process exited on its own, if it did. */
  fatal: string | undefined
  /** Whether the machine is permanently lost, so that the node cannot be started any more. */
  isGone = false
  /**
   * Whether operators have requested the node's revocation, as they would for a stolen machine. Once it is revoked, the
   * node `isGone`, although its process may keep running.
   */
  isStolen = false
  /** Whether the node has left its cluster and holds no data any more. */
  hasDeparted = false
  /** Whether the node is started with `--leave`. That only decides whether it may join again. */
  leavesOnStop = false
  /** Whether the node is told that its transport checks a secret. The virtual one does not. */
  hasSecret = false
  /** See `NodeOptions`. */
  isGuarded = false
  machineId: string | undefined
  /** The Redis client connections with a name (`CLIENT SETNAME`) that the node reports to other members. */
  namedClients: readonly NamedClient[] = []
  /** Incremented whenever a process starts or ends, so that each process has its own number. */
  processNumber = 0
  readonly #environment: NodeEnvironment
  #process: Process | undefined
  #isStarting = false
  /** Whether `stop` has been called for this process, which may still serve clients. */
  isStopping = false
  /** Whether the node rejects client requests, because its process is stopping. */
  #isClosed = false

  constructor(
    environment: NodeEnvironment,
    node: Pick<VirtualNode, 'name' | 'address' | 'unreachable' | 'disk' | 'clock' | 'chance' | 'origin' | 'join'>
  ) {
    this.#environment = environment
    this.name = node.name
    this.address = node.address
    this.unreachable = node.unreachable
    this.disk = node.disk
    this.clock = node.clock
    this.chance = node.chance
    this.origin = node.origin
    this.join = node.join
    this.peer = peerOf(node.name, 0)
  }

  /** The driver of the running process; undefined while no process runs. */
  get driver(): NodeDriver | undefined {
    return this.#process?.driver
  }

  /** Whether a process is running or starting. */
  get isUp(): boolean {
    return this.#process !== undefined || this.#isStarting
  }

  get transport(): VirtualTransport | undefined {
    return this.#process?.transport
  }

  /** Starts a process with the disk's current content. It may exit immediately with a fatal error (`fatal`). */
  start(): void {
    const { events, network, seed, tuning, log } = this.#environment
    network.powerOn(this.address)
    const processNumber = ++this.processNumber
    this.#isStarting = true
    this.isStopping = false
    this.#isClosed = false
    this.fatal = undefined
    const logger = log?.(this.name) ?? silentLogger
    const name = toNodeName(this.name)
    try {
      this.#environment.watcher?.onStarted(events.nowUs, this.name, this.peer, (range) => this.disk.contents(range))
      const disk = this.disk.open()
      const loaded = beginBoot(disk.entries(metaRange()), this.knownClusterVersion).finish()
      const figures = {
        ...defaultTuning,
        valueCacheBytes: 0,
        scrubIntervalMs: 0,
        scrubBytesPerSecond: 8 << 20,
        ...tuning
      }
      const { boot, operations } = claimDisk(
        loaded,
        {
          peer: this.peer,
          name,
          configuration: this.origin.kind === 'named' ? this.origin.configuration : '',
          leavesOnStop: this.leavesOnStop
        },
        new Prng(`${seed}/${this.name}/${processNumber}/mark`).uint32(),
        figures
      )
      const options: NodeOptions = {
        peer: this.peer,
        name,
        clusterName: this.clusterName,
        origin: this.origin,
        ...this.zones,
        join: this.join,
        invite: this.invite,
        hasSecret: this.hasSecret,
        isGuarded: this.isGuarded,
        machineId: this.machineId,
        hasNoReplicas: this.hasNoReplicas,
        http: '',
        version: '0.0.0',
        knownClusterVersion: this.knownClusterVersion,
        clusterVersionMax: this.clusterVersionMax,
        tuning: figures,
        seed: `${seed}/${this.name}/${processNumber}`,
        freshClusterId: toClusterId(hex32(new Prng(`${seed}/${this.name}/${processNumber}/id`)))
      }
      this.#environment.watcher?.onSubmitted(events.nowUs, this.name, operations)
      disk.write(operations, (error) => {
        if (this.processNumber !== processNumber) return
        if (error !== undefined) this.#end(error.message)
        else
          this.#attempt(() => {
            this.#run(options, boot, disk, logger)
          })
      })
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
      this.#end(error.message)
    }
  }

  #end(reason: string): void {
    this.fatal ??= reason
    const { processNumber } = this
    this.#environment.events.after(0, () => {
      if (this.processNumber === processNumber) this.#environment.ended(this)
    })
  }

  #run(options: NodeOptions, boot: ConstructorParameters<typeof NodeDriver>[1], disk: Disk, log: Logger): void {
    const { events, network } = this.#environment
    const processNumber = this.processNumber
    let running: Process | undefined
    const isOver = (): boolean => this.processNumber !== processNumber || running === undefined
    const budget = new CrashCountdown(() => {
      events.after(0, () => {
        if (this.processNumber === processNumber) this.#environment.ended(this)
      })
    })
    const transport = new VirtualTransport(
      network,
      this.peer,
      this.address,
      (input) => {
        if (!isOver()) running?.driver.input(input)
      },
      this.unreachable
    )
    const timing = new VirtualScheduler(events, this, this.#environment.turnUs, (nowMs) => {
      if (!isOver()) this.#turn(nowMs)
    })
    const adapters = {
      disk: new ProcessDisk(disk, budget, (operations) => {
        this.#environment.watcher?.onSubmitted(events.nowUs, this.name, operations)
      }),
      transport: new ProcessTransport(transport, budget)
    }
    const scripts = new LuaEngine()
    const programWorker = new VirtualProgramWorker({
      events,
      random: new Prng(`${options.seed}/worker`),
      scripts,
      msMax: options.tuning.commandMsMax,
      node: this,
      requestTurn: () => timing.requestTurn()
    })
    const driver: NodeDriver = new this.Driver(
      options,
      boot,
      {
        ...adapters,
        effects: new EffectRunner(adapters, (result) => {
          driver.input(result)
        }),
        log,
        memory: this.memory,
        namedClients: () => this.namedClients,
        scheduler: timing,
        wallClock: { offsetMs: () => this.clock.wallMs(events.nowUs) - this.clock.nowMs(events.nowUs) },
        newHasher: () => createHash('sha256'),
        scripts,
        programWorker,
        signatures: simulatedSignatures(this.#environment.signaturesKey, this.peer),
        fatal: (reason) => {
          this.#end(reason)
        },
        onDeparted: () => {
          this.hasDeparted = true
          this.#environment.departed(this)
        }
      },
      this.clock.nowMs(events.nowUs)
    )
    running = { driver, transport, timing, budget }
    this.#process = running
    this.#isStarting = false
  }

  /** Runs `step`, which calls production code. An uncaught error ends the node's process, as it would in production. */
  #attempt(step: () => void): void {
    try {
      step()
    } catch (error) {
      if (error instanceof LeakError) throw error
      this.#end(`it threw: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`)
    }
  }

  #turn(nowMs: number): void {
    const { driver } = this
    if (driver === undefined) return
    this.#attempt(() => {
      driver.turn(nowMs)
    })
    this.#environment.watcher?.onTurnEnded(this.#environment.events.nowUs, this.name, () => driver.partitions())
  }

  /**
   * Ends the process, but leaves the disk unchanged. The caller then calls `disk.crash`, which decides which unflushed
   * writes are lost.
   */
  end(): void {
    this.processNumber++
    this.#process?.transport.kill()
    this.#process = undefined
    this.#isStarting = false
    this.pausedUntilUs = 0
    this.endLoses = 'tail'
  }

  /** Gives the node a new identity, because the old one was lost with its data directory. */
  renew(): void {
    this.peer = peerOf(this.name, this.processNumber)
    this.hasDeparted = false
  }

  /**
   * Crashes the process after `count` more effects (such as disk writes, frames or responses). `loses` decides which
   * unflushed writes are lost.
   */
  limitEffects(count: number, loses: CrashLoss): void {
    this.endLoses = loses
    this.#process?.budget.limit(count)
  }

  onClockChanged(): void {
    this.#process?.timing.onClockChanged()
  }

  /**
   * Shuts down as a node does on SIGTERM: transfers its Raft leaderships, and tells its peers that it is stopping. Then
   * calls `over`, which must end the process.
   */
  stop(over: () => void): void {
    const { driver } = this
    const { events } = this.#environment
    const processNumber = this.processNumber
    if (driver === undefined) return
    this.isStopping = true
    const shutdown = new GracefulShutdown(
      driver,
      () => {
        this.#isClosed = true
        return () => true
      },
      events.nowMs
    )
    const proceed = (): void => {
      if (this.processNumber !== processNumber) return
      if (events.nowUs >= this.pausedUntilUs && shutdown.proceed(events.nowMs)) over()
      else events.after(SHUTDOWN_CHECK_MS * 1000, proceed)
    }
    events.after(SHUTDOWN_CHECK_MS * 1000, proceed)
  }

  /**
   * Reads a value through the running process. Returns false if no process is running, or if it accepts no more
   * requests.
   */
  get(
    key: Uint8Array,
    options: { readonly consistency: Consistency; readonly timeoutMs: number },
    callback: ResponseCallback
  ): boolean {
    const running = this.#process
    if (running === undefined || this.#isClosed) return false
    running.driver.get(key, options, this.#wrapCallback(running, callback))
    return true
  }

  /**
   * Reads the last of `keys` linearizably, as the Redis front end does: first in one `NodeApi.tryMultiGet` call for all
   * `keys`, then with a normal `get` if that call omits the key.
   */
  tryMultiGet(keys: readonly [...Uint8Array[], Uint8Array], timeoutMs: number, callback: ResponseCallback): boolean {
    const running = this.#process
    if (running === undefined || this.#isClosed) return false
    const { driver } = running
    const { events } = this.#environment
    const [deadlineMs, told] = [events.nowMs + timeoutMs, this.#wrapCallback(running, callback)]
    driver.tryMultiGet({ database: 0, keys, bytesMax: Infinity, timeoutMs: timeoutMs / 4 }, (values) => {
      const found = values.at(-1)
      if (found === undefined)
        driver.get(
          keys.at(-1)!,
          { consistency: 'linearizable', timeoutMs: Math.max(1, Math.floor(deadlineMs - events.nowMs)) },
          told
        )
      else
        told(
          found === null
            ? { kind: 'missing', ageMsMax: 0 }
            : { kind: 'value', value: found.value, revision: found.revision, ageMsMax: 0 }
        )
    })
    return true
  }

  write(operation: WriteOperation, options: { readonly timeoutMs: number }, callback: ResponseCallback): boolean {
    const running = this.#process
    if (running === undefined || this.#isClosed) return false
    running.driver.write(operation, options, this.#wrapCallback(running, callback))
    return true
  }

  /** Whether a process runs and takes requests of clients. */
  get isOpen(): boolean {
    return this.#process !== undefined && !this.#isClosed
  }

  /**
   * The running process's store API for clients, or undefined if the node is down or rejects clients. Each response and
   * each event decrements the `CrashCountdown`, which can crash the node at that point.
   */
  get clientStore(): StoreApi | undefined {
    const running = this.#process
    if (running === undefined || this.#isClosed) return undefined
    const { store } = running.driver
    return {
      transact: (transaction, options, callback) => {
        store.transact(transaction, options, this.#wrapCallback(running, callback))
      },
      run: (request, options, callback) => {
        store.run(request, options, this.#wrapCallback(running, callback))
      },
      runBlocking: (request, options, callback) =>
        store.runBlocking(request, options, this.#wrapCallback(running, callback)),
      scan: (request, options, callback) => {
        store.scan(request, options, this.#wrapCallback(running, callback))
      },
      clear: (request, options, callback) => {
        store.clear(request, options, this.#wrapCallback(running, callback))
      },
      count: (database, options, callback) => {
        store.count(database, options, this.#wrapCallback(running, callback))
      },
      writeBlock: (block, options, callback) => {
        store.writeBlock(block, options, this.#wrapCallback(running, callback))
      },
      export: (request, options, callback) => {
        store.export(request, options, this.#wrapCallback(running, callback))
      },
      watch: (request, reader) =>
        store.watch(request, {
          event: (event) => this.#process !== running || !running.budget.take() || reader.event(event)
        })
    }
  }

  #wrapCallback<Result>(running: Process, callback: (result: Result) => void): (result: Result) => void {
    return (result) => {
      if (this.#process === running && running.budget.take()) callback(result)
    }
  }
}

function hex32(random: Prng): string {
  return Array.from({ length: 4 }, () => random.uint32().toString(16).padStart(8, '0')).join('')
}
