import { assert, Prng, silentLogger } from '../../src/base/index.ts'
import type { Logger, Multiaddr, PeerId, Signatures } from '../../src/base/index.ts'
import type { ResponseCallback, KvResponse, NodeOrigin, NodeTuning } from '../../src/ports/index.ts'
import { CLUSTER_VERSION_KNOWN } from '../../protocols/kv/index.ts'
import type { MediumHooks } from '../disk/storage-medium.ts'
import { SegmentDisk } from '../disk/segment-disk.ts'
import { VirtualDisk } from '../disk/virtual-disk.ts'
import type { DiskImage } from '../disk/virtual-disk.ts'
import type { DeferStep } from '../disk/disk-step-scheduler.ts'
import { EventQueue } from '../kernel/event-queue.ts'
import { runGuarded } from '../kernel/guards.ts'
import { calmLink } from '../network/link-options.ts'
import type { LinkOptions } from '../network/link-options.ts'
import { NODES_NAME } from '../network/name-server.ts'
import { VirtualNetwork } from '../network/virtual-network.ts'
import type { CrashLoss } from '../scenario/actions.ts'
import type { Clock, SegmentSetup } from '../scenario/scenario.ts'
import {
  addressAt,
  addressWithoutReplicasAt,
  isNonMemberAddress,
  newAddressAt,
  unreachableAddressesAt
} from './identities.ts'
import { NodeClock } from './node-clock.ts'
import { simulatedSignatures } from './signatures.ts'
import { VirtualNode } from './virtual-node.ts'
import type { NodeEnvironment } from './virtual-node.ts'
import type { Watcher } from './watcher.ts'

export { VirtualNode } from './virtual-node.ts'

/**
 * The delay in µs from when a node gets work to do until a turn begins. The turn also
 * handles the inputs that arrive in the meantime.
 */
const TURN_US = 20
/** A flush of a slow disk takes at most this many µs. To simulate a longer flush, stall the disk. */
const FLUSH_US_MAX = 2_000_000
/**
 * How long a cloned node (a process started on a copy of a node's disk) stays down after it exits, in µs of virtual
 * time. It is then restarted, as a process supervisor would do.
 */
const SUPERVISOR_US = 1_000_000
/**
 * Number of events after which the simulation yields to the Node.js event loop, so that promises of snapshot streams
 * can settle.
 */
const EVENTS_PER_YIELD = 20_000

export interface WorldOptions {
  readonly seed: string
  readonly network?: LinkOptions
  /** How many addresses each node announces; default 1. Other nodes can only reach it at the last one. */
  readonly addresses?: number
  /** A flush takes between `flushUsMin` and `flushUsMax` µs, uniformly distributed. */
  readonly flushUsMin?: number
  readonly flushUsMax?: number
  /** If given, nodes run the production storage log on virtual files, instead of a model of `Disk`. */
  readonly segments?: SegmentSetup | undefined
  readonly turnUs?: number
  readonly tuning?: Partial<NodeTuning>
  /** See `Scenario.rttUs`. */
  readonly rttUs?: number | undefined
  /** Whether `powerOff` has an effect. Otherwise the peers of a machine that fails see its connections close. */
  readonly hasSilentPowerLoss?: boolean
  readonly log?: (node: string) => Logger
}

/**
 * The cluster version of a simulated future release. That release adds no features, so it tests only how the members
 * agree on the cluster version.
 */
export const NEXT_CLUSTER_VERSION = CLUSTER_VERSION_KNOWN + 1

/**
 * Runs complete nodes with their production code. Only the clocks, the disks and the network are virtual. The seed
 * determines the whole run.
 */
export class World {
  readonly events = new EventQueue()
  readonly network: VirtualNetwork
  readonly nodes = new Map<string, VirtualNode>()
  /**
   * The highest cluster version that nodes added from now on support, to simulate another release. Undefined means that
   * of this release.
   */
  knownClusterVersion: number | undefined
  /**
   * The processes started by `copy`, oldest first. Each has the same name as its original node, but is not in `nodes`.
   */
  readonly copies: VirtualNode[] = []
  /**
   * One callback for each clone (a process on a copy of a node's disk, see `copy`), run whenever a node's process ends.
   * It terminates the clone if no running node can tell the clone from the original any more.
   */
  readonly #copyEnds: Array<() => void> = []
  /** The members without replicas that are running or starting. They are not in `nodes`. */
  readonly withoutReplicas = new Set<VirtualNode>()
  /** Called when a process has ended for any reason. */
  onEnd: (node: VirtualNode) => void = () => {}
  /** Called when a node has left its cluster, so that its process can be shut down permanently. */
  onDeparted: (node: VirtualNode) => void = () => {}
  /** Called when the production storage log of a node, or of a cloned node, has violated the contract of `Disk`. */
  onBrokenDisk: (name: string, text: string) => void = (name, text) => {
    throw new Error(`the disk of ${name}: ${text}`)
  }
  /** Called by clients that are told that a value is lost. */
  onValueLost: (key: string) => void = () => {}
  readonly #options: WorldOptions
  readonly #environment: NodeEnvironment
  /** Node names by address and by peer id. */
  readonly #names = new Map<string, string>()
  #addressChangeCount = 0
  #withoutReplicasCount = 0

  constructor(options: WorldOptions) {
    this.#options = options
    this.network = new VirtualNetwork(this.events, `${options.seed}/network`, options.network ?? calmLink)
    this.network.names.records.set(NODES_NAME, () => [...this.nodes.values()].map(({ address }) => address))
    const { rttUs } = options
    if (rttUs !== undefined)
      this.network.distanceUs = (from, to) => (this.#zoneAt(from) === this.#zoneAt(to) ? 0 : rttUs >> 1)
    this.#environment = {
      seed: options.seed,
      signaturesKey: options.seed,
      events: this.events,
      network: this.network,
      tuning: options.tuning ?? {},
      turnUs: options.turnUs ?? TURN_US,
      log: options.log,
      watcher: undefined,
      ended: (node) => {
        this.fail(node.name, node.endLoses)
      },
      departed: (node) => {
        this.onDeparted(node)
      }
    }
  }

  /**
   * Reports all later events to a watcher. Events of cloned nodes and of peers that are not simulated nodes are left
   * out, because those are allowed to violate the invariants that watchers check.
   */
  watch(watcher: Watcher): void {
    this.#environment.watcher = watcher
    const isOutsider = ({ address }: { readonly address: string }): boolean =>
      isNonMemberAddress(address) || this.copies.some((copy) => copy.address === address)
    this.network.onSent = (from, to, channel, payload) => {
      if (!isOutsider(from))
        watcher.onSent(this.events.nowUs, this.#nameAt(from.address), this.#nameOf(to), channel, payload, to)
    }
    this.network.onDelivered = (to, from, channel, payload) => {
      if (!isOutsider(to))
        watcher.onDelivered(this.events.nowUs, this.#nameAt(to.address), this.#nameOf(from), channel, payload)
    }
  }

  #nameAt(address: string): string {
    return this.#names.get(address) ?? address
  }

  #zoneAt(address: string): string {
    const { zone, machine } = this.nodes.get(this.#nameAt(address))?.zones ?? {}
    return zone ?? machine ?? address
  }

  /** The name of the node that has this peer id, or had it before it lost its data directory. */
  #nameOf(peer: PeerId): string {
    let name = this.#names.get(peer)
    if (name === undefined) {
      for (const node of this.nodes.values()) this.#names.set(node.peer, node.name)
      name = this.#names.get(peer) ?? peer
    }
    return name
  }

  get nowMs(): number {
    return this.events.nowMs
  }

  /** Adds a node that is not running yet. */
  add(
    name: string,
    origin: NodeOrigin,
    join: readonly Multiaddr[] = [],
    clock: Clock = { offsetUs: 0, driftPpm: 0 }
  ): VirtualNode {
    const disk = this.#newDisk(name, {
      onDurable: (operations) => {
        this.#environment.watcher?.onDurable(this.events.nowUs, name, operations)
      },
      onCleared: (keys) => {
        this.#environment.watcher?.onCleared(this.events.nowUs, name, keys)
      }
    })
    const address = addressAt(this.nodes.size)
    const unreachable = unreachableAddressesAt(this.nodes.size, (this.#options.addresses ?? 1) - 1)
    for (const each of unreachable) this.network.makeUnreachable(each)
    const node = new VirtualNode(this.#environment, {
      name,
      address,
      unreachable,
      disk,
      clock: new NodeClock(clock),
      chance: new Prng(`${this.#options.seed}/${name}/crashes`),
      origin,
      join
    })
    node.knownClusterVersion = this.knownClusterVersion
    this.nodes.set(name, node)
    this.#names.set(address, name)
    return node
  }

  #newDisk(name: string, hooks: MediumHooks): VirtualDisk {
    const { segments: setup, seed } = this.#options
    const options = { ...hooks, defer: this.#diskSpeed(name) }
    if (setup === undefined) return new VirtualDisk(options)
    return new SegmentDisk({
      ...options,
      setup,
      events: this.events,
      pausedUntilUs: () => this.nodes.get(name)?.pausedUntilUs ?? 0,
      random: new Prng(`${seed}/${name}/segments`),
      broken: (text) => {
        this.onBrokenDisk(name, text)
      }
    })
  }

  #diskSpeed(name: string): DeferStep {
    const { flushUsMin = 100, flushUsMax = 400, seed } = this.#options
    const times = new Prng(`${seed}/${name}/disk`)
    return (step, kind, factor) => {
      this.events.after(
        kind !== 'notify'
          ? Math.min(FLUSH_US_MAX, factor * times.between(flushUsMin, flushUsMax))
          : times.between(1, 50),
        step
      )
    }
  }

  /**
   * Starts a process on a copy of a node's disk at another address. The same name and identity then exist twice, as
   * after a restored backup or on a cloned machine. Only nodes that knew the original when the disk was copied can tell
   * the two apart (`src/node/cluster/DESIGN.md`, "Identity of a disk"). The copy is restarted whenever it exits,
   * provided that one of those nodes is running. Watchers do not see the copy, and network cuts do not affect it.
   */
  copy(name: string, image: DiskImage): VirtualNode {
    const { peer, origin, join } = this.node(name)
    const number = this.copies.length + 1
    const seed = `${this.#options.seed}/copy ${number}`
    const disk = this.#newDisk(`copy ${number}`, {})
    disk.restore(image)
    const acquainted = new Set(
      this.running()
        .map((node) => node.peer)
        .filter((other) => other !== peer)
    )
    const isKnown = (): boolean => this.running().some((node) => acquainted.has(node.peer) && !node.hasDeparted)
    const startLater = ({ processNumber }: VirtualNode): void => {
      this.events.after(SUPERVISOR_US, () => {
        if (copy.processNumber !== processNumber) return
        if (isKnown()) copy.start()
        else startLater(copy)
      })
    }
    const end = (): void => {
      copy.end()
      copy.disk.crash('tail', copy.chance)
      startLater(copy)
    }
    const environment: NodeEnvironment = {
      ...this.#environment,
      seed,
      watcher: undefined,
      log: (node) => this.#options.log?.(`copy ${number} of ${node}`) ?? silentLogger,
      ended: end,
      departed: () => {}
    }
    const copy = new VirtualNode(environment, {
      name,
      address: `/ip4/10.1.0.${number}/tcp/9080` as Multiaddr,
      unreachable: [],
      disk,
      clock: new NodeClock({ offsetUs: 0, driftPpm: 0 }),
      chance: new Prng(`${seed}/crashes`),
      origin,
      join
    })
    copy.peer = peer
    this.copies.push(copy)
    this.#copyEnds.push(() => {
      if (copy.isUp && !isKnown()) end()
    })
    copy.start()
    return copy
  }

  /**
   * Starts a member without replicas, which joins at the addresses of all nodes. Its peer id is derived from its name,
   * so the name must be unique. The simulator's invariant checkers do not see it.
   * @param prepare may change the node before it starts
   */
  startWithoutReplicas(name: string, prepare: (node: VirtualNode) => void = () => {}): VirtualNode {
    const ended = (node: VirtualNode): void => {
      this.endWithoutReplicas(node)
    }
    const node = new VirtualNode(
      { ...this.#environment, watcher: undefined, ended },
      {
        name,
        address: addressWithoutReplicasAt(++this.#withoutReplicasCount),
        unreachable: [],
        disk: new VirtualDisk({ defer: this.#diskSpeed(name) }),
        clock: new NodeClock({ offsetUs: 0, driftPpm: 0 }),
        chance: new Prng(`${this.#options.seed}/${name}/crashes`),
        origin: { kind: 'joiner' },
        join: [...this.nodes.values()].map(({ address }) => address)
      }
    )
    node.hasNoReplicas = true
    node.knownClusterVersion = this.knownClusterVersion
    prepare(node)
    this.withoutReplicas.add(node)
    node.start()
    return node
  }

  /** Permanently ends the process of a member without replicas. */
  endWithoutReplicas(node: VirtualNode): void {
    node.end()
    if (this.withoutReplicas.delete(node)) this.onEnd(node)
  }

  /** Starts a node's process with the disk's current content. */
  start(name: string): void {
    const node = this.node(name)
    assert(node.driver === undefined, `${name} runs already`)
    node.start()
  }

  /** Starts a node, unless it is running or starting, or its machine was lost. */
  startIfStopped(name: string): void {
    const node = this.node(name)
    if (!node.isUp && !node.isGone) node.start()
  }

  /** Ends a node's process; `loses` determines which unflushed writes are lost. */
  crash(name: string, loses: CrashLoss = 'tail'): void {
    const node = this.node(name)
    node.end()
    node.disk.crash(loses, node.chance)
    this.#environment.watcher?.onCrashed(this.events.nowUs, name, (range) => node.disk.contents(range))
    for (const endIfUnknown of this.#copyEnds) endIfUnknown()
    this.onEnd(node)
  }

  /** Like `crash`, but the loss of `everything` is a power failure. */
  fail(name: string, loses: CrashLoss): void {
    if (loses === 'everything') this.powerOff(name)
    this.crash(name, loses)
  }

  /** Silences a node's machine until the node starts again. The caller ends its process. */
  powerOff(name: string): void {
    if (this.#options.hasSilentPowerLoss === true) this.network.powerOff(this.node(name).address)
  }

  /** Stops a node gracefully; pending writes still reach the disk. */
  stop(name: string): void {
    this.node(name).stop(() => {
      this.crash(name, 'nothing')
    })
  }

  /** Installs a release that knows the next cluster version. A running node is stopped and started again. */
  upgrade(name: string): void {
    const node = this.node(name)
    if (node.knownClusterVersion === NEXT_CLUSTER_VERSION) return
    node.knownClusterVersion = NEXT_CLUSTER_VERSION
    const restart = (): void => {
      this.crash(name, 'nothing')
      if (!node.hasDeparted) this.startIfStopped(name)
    }
    if (node.driver !== undefined) node.stop(restart)
    else if (node.isUp) restart()
  }

  /** Removes a machine and its disk permanently. */
  lose(name: string): void {
    const node = this.node(name)
    if (node.isUp) this.crash(name, 'everything')
    node.isGone = true
  }

  /**
   * Deletes a node's data directory, and with it the node's identity. If the machine was lost, a new machine takes its
   * place.
   */
  wipe(name: string): void {
    const node = this.node(name)
    if (node.isUp) this.crash(name)
    node.isGone = false
    node.isStolen = false
    node.invite = undefined
    node.disk.wipe()
    node.renew()
  }

  /** Pauses a node's process for `forUs`. */
  pause(name: string, forUs: number): void {
    const node = this.node(name)
    node.pausedUntilUs = Math.max(node.pausedUntilUs, this.events.nowUs + forUs)
  }

  /** Runs `check` after `delayUs`, but not while all nodes are paused: nothing changes then, and it may last for hours. */
  pollAfter(delayUs: number, check: () => void): void {
    const resumeUs = Math.min(...[...this.nodes.values(), ...this.copies].map(({ pausedUntilUs }) => pausedUntilUs))
    this.events.after(Math.max(delayUs, resumeUs - this.events.nowUs), check)
  }

  /**
   * Gives a node a new address, as if a router had reassigned it or the node had moved to another network. Its
   * connections die silently, and nothing responds at the old address.
   */
  readdress(name: string): void {
    const node = this.node(name)
    const from = node.address
    node.address = newAddressAt([...this.nodes.keys()].indexOf(name), ++this.#addressChangeCount)
    this.#names.set(node.address, name)
    this.network.readdress(from, node.address)
  }

  /** Returns a signer with the given node's key, for forging its messages. */
  signaturesOf(name: string): Signatures {
    return this.signaturesOfPeer(this.node(name).peer)
  }

  signaturesOfPeer(peer: PeerId): Signatures {
    return simulatedSignatures(this.#environment.seed, peer)
  }

  node(name: string): VirtualNode {
    const node = this.nodes.get(name)
    assert(node !== undefined, `there is no node ${name}`)
    return node
  }

  /**
   * The nodes that have a running process. Nodes that were revoked from the cluster are left out, even if their process
   * still runs.
   */
  running(): VirtualNode[] {
    return [...this.nodes.values()].filter((node) => node.driver !== undefined && !node.isGone)
  }

  /** Cuts all links between the groups, in both directions. */
  partition(...groups: string[][]): void {
    groups.forEach((group, i) => {
      for (const others of groups.slice(i + 1)) {
        for (const a of group) {
          for (const b of others) {
            this.network.cut(this.node(a).address, this.node(b).address)
            this.network.cut(this.node(b).address, this.node(a).address)
          }
        }
      }
    })
  }

  /** Runs the simulation for some virtual time. */
  async run(ms: number): Promise<void> {
    await this.until(() => false, ms)
  }

  /**
   * Runs the simulation until the condition holds, for at most `ms` of virtual time. Returns whether the condition
   * holds. While events run, any use of the real clock, real random numbers or real timers throws an error.
   */
  async until(condition: () => boolean, ms: number): Promise<boolean> {
    const endUs = this.events.nowUs + Math.round(ms * 1000)
    for (;;) {
      const outcome = runGuarded(() => this.#runSome(condition, endUs))
      if (outcome !== undefined) return outcome
      await new Promise((resolve) => {
        setImmediate(resolve)
      })
    }
  }

  /**
   * Runs events until `condition` holds (true) or time is up (false). Returns undefined if it is time to yield to the
   * Node.js event loop.
   */
  #runSome(condition: () => boolean, endUs: number): boolean | undefined {
    for (let count = 0; count < EVENTS_PER_YIELD; count++) {
      if (condition()) return true
      if (!this.events.step(endUs)) return condition()
      // Yield to the Node.js event loop while a snapshot read has pending promises. They must settle before virtual
      // time continues, so that reading takes no virtual time.
      if (this.network.unsettledCount > 0) return undefined
    }
    return undefined
  }

  /** Sets a key through a node and waits for the response. */
  async set(through: string, key: string, value: string, timeoutMs = 5000): Promise<KvResponse> {
    return await this.#request(through, (node, callback) =>
      node.write({ op: 'set', key: Buffer.from(key), value: Buffer.from(value) }, { timeoutMs }, callback)
    )
  }

  async delete(through: string, key: string, timeoutMs = 5000): Promise<KvResponse> {
    return await this.#request(through, (node, callback) =>
      node.write({ op: 'delete', key: Buffer.from(key) }, { timeoutMs }, callback)
    )
  }

  async get(
    through: string,
    key: string,
    options: { timeoutMs?: number; consistency?: 'linearizable' | 'local' } = {}
  ): Promise<KvResponse> {
    return await this.#request(through, (node, callback) =>
      node.get(
        Buffer.from(key),
        { timeoutMs: options.timeoutMs ?? 5000, consistency: options.consistency ?? 'linearizable' },
        callback
      )
    )
  }

  async #request(
    through: string,
    send: (node: VirtualNode, callback: ResponseCallback) => boolean
  ): Promise<KvResponse> {
    let got: KvResponse | undefined
    const isSent = send(this.node(through), (response) => {
      assert(got === undefined, 'a request got two responses')
      got = response
    })
    assert(isSent, `${through} is not running`)
    await this.until(() => got !== undefined, 120_000)
    assert(got !== undefined, 'a request never got a response')
    return got
  }
}
