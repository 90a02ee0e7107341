import { Prng, unreachable } from '../../src/base/index.ts'
import { DiskError } from '../../src/ports/index.ts'
import { AVAILABLE_BYTES } from '../disk/virtual-disk.ts'
import type { DiskImage } from '../disk/virtual-disk.ts'
import type { ClusterObserver } from '../observe/index.ts'
import { JobQueueRun } from '../job-queue/index.ts'
import { PipelineRun } from '../pipelines/index.ts'
import { PubSubRun } from '../pubsub/index.ts'
import type { Action, DiskFault } from '../scenario/actions.ts'
import type { Scenario, Step } from '../scenario/scenario.ts'
import type { TwoPhaseRun } from '../two-phase/index.ts'
import { namedOrigin } from '../world/identities.ts'
import type { VirtualNode, World } from '../world/world.ts'
import { InviteRevokeSimulator } from './invite-revoke-simulator.ts'
import { sendBatch } from './batch-step.ts'
import { checkTimeoutUs, evaluateCheck } from './checks.ts'
import type { ClientWorkload } from './client-workload.ts'
import type { AdminCommandRunner } from './admin-command-runner.ts'
import { DamageInjector } from './damage-injector.ts'
import { RollingDeployRunner } from './deploys.ts'
import { respondText } from './history.ts'
import type { Request } from './history.ts'
import { ActiveFaultSet } from './active-fault-set.ts'
import { addressesOf, NetworkFaultInjector } from './network-fault-injector.ts'
import { QuorumLossRunner } from './quorum-loss.ts'
import { explainNoEffect } from './idle-steps.ts'
import type { IdleStepTracker } from './idle-steps.ts'
import { restartInTurn } from './rolling-restart.ts'
import { canSpare } from './safety.ts'
import { selectNode, selectNodes } from './selectors.ts'
import type { SelectionContext } from './selectors.ts'
import { NonMemberTrafficInjector } from './non-member-traffic-injector.ts'
import { NoReplicaMemberRunner } from './no-replica-member-runner.ts'

export interface ActionContext {
  readonly world: World
  readonly seed: string
  readonly scenario: Scenario
  readonly clients: ClientWorkload
  readonly observer: ClusterObserver
  readonly commands: AdminCommandRunner
  readonly twoPhase: TwoPhaseRun | undefined
  readonly idleSteps: IdleStepTracker
  /**
   * The node that last became master of the system partition, which replicates the cluster map. Undefined if there has
   * been no master yet.
   */
  coordinator(): string | undefined
  violate(invariant: string, text: string, node?: string): void
  /** Records what a step did, for the trace and the HTML report. */
  note(step: number, text: string, nodes: readonly string[]): void
}

/** Disk faults after which a node is allowed to exit on its own. */
const DAMAGE: ReadonlySet<DiskFault> = new Set([
  'fsync-error',
  'fsync-error-lands',
  'read-error',
  'full',
  'out-of-space',
  'bit-rot-log',
  'bit-rot-data',
  'bit-rot-meta',
  'lies'
])
/** How often a condition is polled, in µs of virtual time. */
const CHECK_EVERY_US = 10_000
const NO_NODE_FOR_REQUEST = 'the node that was to get the request is not running'

type LoseAction = Extract<Action, { readonly do: 'lose' }>
type EditAction = Extract<Action, { readonly do: 'edit' }>
type NodeAction = Extract<Action, { readonly node: string }>
type WorldAction = Exclude<Action, NodeAction>
type DiskAction = Extract<Action, { readonly do: 'disk' }>
type TimeAction = Extract<Action, { readonly do: 'pause' | 'slow' | 'clock-jump' | 'clock-drift' | 'wall-clock' }>
type ImageAction = Extract<Action, { readonly do: 'image' | 'restore' | 'copy' }>
type RequestAction = Extract<Action, { readonly do: 'set' | 'delete' | 'get' }>

/** Executes the steps of a scenario: faults, repairs and requests. */
export class StepExecutor {
  /** Number of steps executed, by action. */
  readonly counts = new Map<string, number>()
  /**
   * Nodes that are no longer expected to run: their machine was lost, they have left the cluster, or the scenario
   * allows them to be missing.
   */
  readonly lost: Set<string>
  readonly access: InviteRevokeSimulator
  readonly damage: DamageInjector
  readonly quorumLoss: QuorumLossRunner
  readonly deploys: RollingDeployRunner
  readonly withoutReplicas: NoReplicaMemberRunner
  /** The pub/sub clients and their checks. Undefined until a `pubsub` step has run. */
  pubSub: PubSubRun | undefined
  jobQueue: JobQueueRun | undefined
  pipelines: PipelineRun | undefined
  readonly #context: ActionContext
  readonly #images = new Map<string, DiskImage>()
  /** Nodes that are allowed to exit on their own, because their disk was damaged or restored to an earlier state. */
  readonly #excused = new Set<string>()
  readonly #activeFaults: ActiveFaultSet
  readonly #network: NetworkFaultInjector
  readonly #nonMembers: NonMemberTrafficInjector
  /** The id of the step that is being executed. */
  #stepId = 0
  #lastNode: string | undefined
  #isOver = false

  constructor(context: ActionContext) {
    this.#context = context
    this.lost = new Set(context.scenario.expect.lost)
    this.access = new InviteRevokeSimulator(context, this.lost)
    this.damage = new DamageInjector(context)
    this.quorumLoss = new QuorumLossRunner(context.world, context.twoPhase)
    this.deploys = new RollingDeployRunner(context, this.lost)
    this.#activeFaults = new ActiveFaultSet(context.world)
    this.#network = new NetworkFaultInjector(context.world, this.#activeFaults, (reason) => this.#skip(reason))
    this.withoutReplicas = new NoReplicaMemberRunner(context.world, this.#activeFaults, (...given) =>
      context.violate(...given)
    )
    this.#nonMembers = new NonMemberTrafficInjector(context.world, this.#activeFaults)
  }

  /** Whether a node is allowed to exit on its own, because its disk was damaged or restored to an earlier state. */
  isExcused(node: VirtualNode): boolean {
    return this.#excused.has(node.name)
  }

  /** Ends all faults that are still active. */
  end(): void {
    this.#isOver = this.access.holders.haveFaultsEnded = true
    this.#activeFaults.endAll()
  }

  /** @param triggerNode the node on which the step's trigger occurred, or undefined if the step has a fixed time */
  execute(step: Step, triggerNode: string | undefined): void {
    const { action } = step
    const { world, seed } = this.#context
    this.#stepId = step.id
    this.#context.idleSteps.onExecuted(step.id)
    const selection: SelectionContext = {
      it: triggerNode ?? this.#lastNode,
      coordinator: this.#context.coordinator(),
      random: new Prng(`${seed}/step ${step.id}`)
    }
    if (!('node' in action)) {
      this.#count(action)
      this.#toWorld(step, action, selection)
      return
    }
    const nodes = selectNodes(world, action.node, selection)
    this.#lastNode = nodes.length === 1 ? nodes[0]!.name : action.node
    if (nodes.length === 0) return this.#skip(`there is no ${action.node} at that time`)
    this.#count(action)
    const reasons = nodes.flatMap((node) => explainNoEffect(action, node) ?? [])
    if (reasons.length === nodes.length) this.#skip(reasons.join(', '))
    if (action.do === 'isolate' && nodes.length > 1)
      this.#network.isolateTogether(action, nodes, (text, names = []) => this.#context.note(step.id, text, names))
    else for (const node of nodes) this.#toNode(step, action, node, selection)
  }

  /** Says why the step that is being executed has no effect. */
  #skip(reason: Parameters<IdleStepTracker['skip']>[1]): void {
    this.#context.idleSteps.skip(this.#stepId, reason)
  }

  #count(action: Action): void {
    this.counts.set(action.do, (this.counts.get(action.do) ?? 0) + 1)
  }

  #toNode(step: Step, action: NodeAction, node: VirtualNode, selection: SelectionContext): void {
    const { world } = this.#context
    const { name } = node
    const note = (text: string): void => {
      this.#context.note(step.id, text, [name])
    }
    switch (action.do) {
      case 'crash':
        if (!node.isUp) return
        note(
          `crash ${name}, losing ${action.loses}${action.effects === 0 ? '' : `, after ${action.effects} more effects`}`
        )
        if (action.effects > 0) this.#crashAfterEffects(node, action)
        else world.fail(name, action.loses)
        if (action.restartUs !== undefined) this.#startLater(step, name, action.restartUs)
        return
      case 'start':
        if (node.isUp) return
        note(`start ${name}`)
        world.startIfStopped(name)
        return
      case 'stop':
      case 'upgrade':
        note(`${action.do} ${name}`)
        world[action.do](name)
        return
      case 'wipe':
        note(`wipe ${name}`)
        // The only node takes all committed entries with it, like a lost quorum.
        if (world.nodes.size === 1) this.quorumLoss.hasBegun = true
        world.wipe(name)
        this.#context.observer.forget(name, world.events.nowUs, (range) => node.disk.contents(range))
        world.startIfStopped(name)
        return
      case 'lose':
        this.#lose(action, node, note)
        return
      case 'revoke':
        return this.#revoke(action, node, note)
      case 'pause':
      case 'slow':
      case 'clock-jump':
      case 'clock-drift':
      case 'wall-clock':
        this.#toTime(action, node, note)
        return
      case 'isolate':
      case 'bridge':
      case 'star':
        this.#network.around(action, node, note)
        return
      case 'readdress':
        world.readdress(name)
        return note(`${name} gets the address ${node.address}`)
      case 'non-members':
        note(`${action.count} non-members connect to ${name} for ${ms(action.forUs)}`)
        this.#nonMembers.visit(node, action, selection.random)
        return
      case 'disk':
        this.#toDisk(action, node, note)
        return
      case 'damage':
        return this.damage.execute(action, node, selection.random, note)
      case 'image':
      case 'restore':
      case 'copy':
        this.#toImage(action, node, note)
        return
      case 'edit':
        this.#edit(action, node, note, selection)
        return
      case 'rezone':
        if (node.driver === undefined || node.hasDeparted) return
        note(`${name} restarts in zone ${action.zone ?? 'none'}, preferring ${action.preferredZone ?? 'none'}`)
        world.crash(name, 'nothing')
        node.zones = { machine: action.machine, zone: action.zone, preferredZone: action.preferredZone }
        world.startIfStopped(name)
        return
      case 'leave':
        this.#leave(name, selectNode(world, action.through, selection), note)
        return
      default:
        unreachable(action)
    }
  }

  #crashAfterEffects(node: VirtualNode, { effects, loses }: Action & { readonly do: 'crash' }): void {
    const { processNumber } = node
    node.limitEffects(effects, loses)
    this.#skip(() =>
      node.processNumber === processNumber ? `${node.name} did not have ${effects} more effects` : undefined
    )
  }

  #leave(name: string, through: VirtualNode | undefined, note: (text: string) => void): void {
    if (through?.driver === undefined) return this.#skip(NO_NODE_FOR_REQUEST)
    note(`${name} leaves, requested through ${through.name}`)
    this.#context.commands.leave(name, through)
  }

  /** Restarts a node with an edited configuration file. */
  #edit(action: EditAction, node: VirtualNode, note: (text: string) => void, selection: SelectionContext): void {
    const {
      world,
      commands: { settings }
    } = this.#context
    const { name, origin: before } = node
    const base = action.like === undefined ? before : selectNode(world, action.like, selection)?.origin
    if (
      before.kind !== 'named' ||
      base?.kind !== 'named' ||
      node.driver === undefined ||
      node.hasDeparted ||
      settings.isPending(name)
    )
      return
    const partitions = action.partitions ?? base.partitions
    const groups =
      action.groups ??
      (action.replicas === undefined ? base.groups?.map(({ master, slaves }) => [master, ...slaves]) : undefined)
    const replicas = groups === undefined ? (action.replicas ?? base.replicas) : 0
    note(
      `${name} restarts with a file for ${partitions} partitions and ${groups === undefined ? `${replicas} replicas` : `the groups ${groups.join(' and ')}`}`
    )
    world.crash(name, 'nothing')
    node.origin = namedOrigin(
      base.peers.map((peer) => peer.name),
      { partitions, groups, replicas, configuration: 'simulated', world: [...world.nodes.keys()] }
    )
    settings.onEdited(name, before, node.origin)
    world.startIfStopped(name)
  }

  /** Pauses or slows a node, or changes its clock. */
  #toTime(action: TimeAction, node: VirtualNode, note: (text: string) => void): void {
    const { world } = this.#context
    const { name } = node
    switch (action.do) {
      case 'pause':
        note(`pause ${name} for ${ms(action.forUs)}`)
        world.pause(name, action.forUs)
        this.#activeFaults.endLater(action.forUs, () => {
          note(`${name} continues`)
        })
        return
      case 'slow':
        note(`${name} is ${action.factor} times slower for ${ms(action.forUs)}`)
        node.slowness = action.factor
        this.#activeFaults.endLater(action.forUs, () => {
          node.slowness = this.#context.scenario.slowness[name] ?? 1
        })
        return
      case 'clock-jump':
        note(`the clock of ${name} jumps ${ms(action.byUs)}`)
        node.clock.jump(action.byUs)
        node.onClockChanged()
        return
      case 'clock-drift':
        note(`the clock of ${name} drifts by ${action.ppm} ppm`)
        node.clock.drift(action.ppm, world.events.nowUs)
        node.onClockChanged()
        return
      case 'wall-clock':
        node.clock.wallErrorMs = (action.aheadUs - action.behindUs) / 1000
        note(`the wall clock of ${name} is wrong by ${node.clock.wallErrorMs} ms`)
        return
      default:
        unreachable(action)
    }
  }

  /** Saves a node's disk, restores an earlier state of it, or starts a copy of the node. */
  #toImage(action: ImageAction, node: VirtualNode, note: (text: string) => void): void {
    const { world } = this.#context
    const { name } = node
    switch (action.do) {
      case 'image':
        note(`image of ${name} as ${action.as}`)
        this.#images.set(action.as, node.disk.image())
        return
      case 'restore': {
        const image = this.#images.get(action.from)
        if (image === undefined) return
        note(`${name} comes back with the disk ${action.from}`)
        if (node.isUp) world.crash(name, 'everything')
        node.disk.restore(image)
        this.#excused.add(name)
        this.#context.observer.forget(name, world.events.nowUs, (range) => node.disk.contents(range))
        world.startIfStopped(name)
        return
      }
      case 'copy': {
        const image = action.from === undefined ? node.disk.image() : this.#images.get(action.from)
        if (image === undefined) return
        // Do not copy a node that is not admitted yet: the members could not tell the original from the copy.
        if (action.from === undefined && node.driver?.status().admitted === false)
          return note(`${name} is not copied, because it is not a member yet`)
        note(`a copy of ${name} is started${action.from === undefined ? '' : ` from ${action.from}`}`)
        this.#watchCopy(world.copy(name, image), world.events.nowUs)
        return
      }
      default:
        unreachable(action)
    }
  }

  /**
   * Removes a machine permanently, provided that the cluster can continue without it. With `replacedUs`, an empty
   * machine with the same name starts after that time.
   */
  #lose({ replacedUs, declaredUs }: LoseAction, node: VirtualNode, note: (text: string) => void): void {
    const { world, commands } = this.#context
    const { name, peer } = node
    if (node.isGone || node.isStolen) return this.#skip(`${name} is lost or revoked already`)
    if (!canSpare(this.#context, node))
      return this.#skip(`a partition or the map would lose its majority with ${name}; "recover" simulates that`)
    note(`${name} is permanently lost`)
    world.powerOff(name)
    world.lose(name)
    this.lost.add(name)
    if (declaredUs !== undefined) {
      this.#activeFaults.endLater(declaredUs, () => {
        note(`${name} is declared gone`)
        commands.declareGone(name, peer)
      })
    }
    if (replacedUs !== undefined) this.#replaceLater(node, replacedUs, note)
  }

  #recover(selectors: readonly string[], selection: SelectionContext, note: (text: string) => void): void {
    const { world } = this.#context
    if (this.quorumLoss.hasBegun) return
    for (const selector of selectors)
      for (const node of selectNodes(world, selector, selection)) {
        if (node.isGone || this.lost.size === world.nodes.size - 1) continue
        note(`${node.name} is permanently lost, and the cluster is to be recovered`)
        world.powerOff(node.name)
        world.lose(node.name)
        this.lost.add(node.name)
      }
    this.quorumLoss.begin([...this.lost])
  }

  #revoke(action: Action & { readonly do: 'revoke' }, node: VirtualNode, note: (text: string) => void): void {
    if (node.isGone || node.isStolen || node.driver?.status().admitted !== true || !canSpare(this.#context, node))
      return
    note(`${node.name} is to be revoked${action.stubborn ? ', and ignores rejections' : ''}`)
    this.access.revoke(
      node,
      action,
      () => this.#isOver,
      () => {
        note(`${node.name} is revoked`)
        if (action.replacedUs !== undefined && !this.#isOver) this.#replaceLater(node, action.replacedUs, note)
      }
    )
  }

  #replaceLater(node: VirtualNode, replacedUs: number, note: (text: string) => void): void {
    const { world, observer } = this.#context
    const { name } = node
    this.#activeFaults.endLater(replacedUs, () => {
      note(`an empty machine takes the place of ${name}`)
      world.wipe(name)
      observer.forget(name, world.events.nowUs, (range) => node.disk.contents(range))
      // If its configuration file names no other remaining member, the replacement must be told to join. Started with
      // the lost node's options, it would create a second cluster, or wait for members that have left.
      if (!this.#isKnownByFile(node)) {
        node.origin = { kind: 'joiner' }
        node.join = addressesOf(this.#context.world).filter((address) => address !== node.address)
      }
      this.lost.delete(name)
      world.startIfStopped(name)
    })
  }

  /** Whether the node's configuration file names another current member whose machine still exists. */
  #isKnownByFile({ name: self, origin }: VirtualNode): boolean {
    const members = this.#context.world.running().flatMap(({ driver }) => driver?.map()?.members ?? [])
    return (
      origin.kind === 'named' &&
      origin.peers.some(
        ({ name }) =>
          name !== self && !this.lost.has(name) && members.some((member) => !member.leaving && member.name === name)
      )
    )
  }

  #toWorld(step: Step, action: WorldAction, selection: SelectionContext): void {
    const { world } = this.#context
    const note = (text: string, nodes: readonly string[] = []): void => {
      this.#context.note(step.id, text, nodes)
    }
    const names = (selectors: readonly string[]): VirtualNode[] =>
      selectors.flatMap((selector) => selectNodes(world, selector, selection))
    switch (action.do) {
      case 'crash-all':
        if (![...world.nodes.values()].some(({ isUp }) => isUp)) this.#skip('no node is running')
        note(`crash all, losing ${action.loses}`)
        for (const node of world.nodes.values()) {
          if (!node.isUp) continue
          world.fail(node.name, action.loses)
          if (action.restartUs !== undefined)
            this.#startLater(step, node.name, action.restartUs + selection.random.below(1 + action.restartUs))
        }
        return
      case 'restart': {
        const nodes = names([action.nodes])
        if (nodes.every(({ driver }) => driver === undefined)) return this.#skip('it names no running node')
        const waitsFor = restartInTurn(world, nodes, action.downUs, note, () => this.#isOver)
        return this.#skip(() => waitsFor() && `at the end of the scenario it still waited for ${waitsFor()}`)
      }
      case 'without-replicas':
        note(`${action.count} members without replicas come and go`)
        this.withoutReplicas.begin(action, selection.random)
        return
      case 'pubsub':
        note('clients publish and subscribe')
        this.pubSub ??= new PubSubRun(world, selection.random, (...given) => this.#context.violate(...given))
        return this.#activeFaults.add(this.pubSub.start(action.operationsPerSecond))
      case 'job-queue':
        note('clients add and run jobs')
        this.jobQueue ??= new JobQueueRun(world, selection.random, (...given) => this.#context.violate(...given))
        return this.#activeFaults.add(this.jobQueue.start(action.operationsPerSecond))
      case 'pipelines':
        note('Redis clients send pipelines')
        this.pipelines ??= new PipelineRun(world, selection.random, (...given) => this.#context.violate(...given))
        return this.#activeFaults.add(this.pipelines.start(action.operationsPerSecond))
      case 'list-append':
        note('clients append to lists')
        return this.#context.twoPhase?.start(action.operationsPerSecond)
      case 'recover':
        return this.#recover(action.lost, selection, note)
      case 'deploy':
        return this.deploys.begin(action, selection.random, note)
      case 'cold-keys':
        return this.damage.writeColdKeys(action.count, selection.random)
      case 'start-all':
        note('start all')
        for (const node of world.nodes.values())
          if (node.processNumber > 0 && !this.lost.has(node.name)) world.startIfStopped(node.name)
        return
      case 'cut':
      case 'cut-one-way':
      case 'ring':
      case 'chain':
      case 'flap':
      case 'heal':
      case 'homes':
      case 'link':
      case 'name':
      case 'name-server':
      case 'lose-frames':
        this.#network.toNetwork(action, note, names)
        return
      case 'reset':
      case 'forget-flows':
      case 'half-open':
      case 'replay':
      case 'garble':
      case 'rumour': {
        const [senders, receivers] = [names([action.from]), names([action.to])]
        const pairs = senders.flatMap((from) => receivers.filter((to) => to !== from).map((to) => [from, to] as const))
        if (pairs.length === 0) this.#skip('it names no link between two nodes')
        for (const [from, to] of pairs) this.#network.toLink(action, from, to, note, selection)
        return
      }
      case 'scale':
      case 'cancel-plan': {
        const [through] = names([action.through])
        if (through?.driver === undefined) return this.#skip(NO_NODE_FOR_REQUEST)
        if (action.do === 'scale' && isAtRest(through, action.partitions))
          this.#skip(`the cluster has ${action.partitions} partitions already`)
        note(
          action.do === 'scale'
            ? `scale to ${action.partitions} partitions through ${through.name}`
            : `cancel the plan through ${through.name}`,
          [through.name]
        )
        // The cluster may reject the command, depending on what else is in progress.
        if (action.do === 'scale') this.#context.commands.scale(action.partitions, through)
        else this.#context.commands.cancelPlan(through)
        return
      }
      case 'invite':
      case 'cancel-invites':
      case 'add-token':
      case 'revoke-token':
        return this.access.execute(action, selection, note)
      case 'set':
      case 'delete':
      case 'get':
        this.#request(step, action, selection)
        return
      case 'batch': {
        const store = selectNode(world, action.through, selection)?.clientStore
        const violate = (text: string): void => this.#context.violate('expectation', `step ${step.id}: ${text}`)
        return store === undefined ? violate(`${action.through} is not running`) : sendBatch(store, action, violate)
      }
      case 'check':
        return this.#check(action, selection)
      default:
        unreachable(action)
    }
  }

  #check(action: Action & { readonly do: 'check' }, selection: SelectionContext): void {
    const { world } = this.#context
    const untilUs = world.events.nowUs + checkTimeoutUs(action.check)
    const check = (): void => {
      const violation = evaluateCheck(action.check, this.#context, selection)
      if (violation === undefined) return
      if (world.events.nowUs >= untilUs) this.#context.violate('expectation', violation)
      else world.events.after(CHECK_EVERY_US, check)
    }
    check()
  }

  #toDisk(action: DiskAction, node: VirtualNode, note: (text: string) => void): void {
    const { disk, name } = node
    const { fault } = action
    if (action.ifSpared && !canSpare(this.#context, node)) return
    if (DAMAGE.has(fault)) this.#excused.add(name)
    // Tell the observer that this node may delete a replica's old state to make room for a snapshot. That is only
    // needed if the scenario lowers `smallPartitionBytes`. With the default value, all simulated snapshots count as
    // small enough to be accepted even on a full disk.
    if (
      (fault === 'full' || fault === 'out-of-space') &&
      this.#context.scenario.tuning.smallPartitionBytes !== undefined
    )
      this.#context.observer.lacksFreeSpace(name)
    const lasts = (text: string, begin: () => void, end: () => void): void => {
      note(`${text}${action.forUs === undefined ? '' : ` for ${ms(action.forUs)}`}`)
      begin()
      if (action.forUs !== undefined) this.#activeFaults.endLater(action.forUs, end)
      else this.#activeFaults.add(end)
    }
    switch (fault) {
      case 'stall':
        lasts(
          `the disk of ${name} stalls`,
          () => {
            disk.stall(true)
          },
          () => {
            disk.stall(false)
          }
        )
        return
      case 'slow':
        lasts(
          `the disk of ${name} is ${action.factor ?? 10} times slower`,
          () => {
            disk.flushFactor = action.factor ?? 10
          },
          () => {
            disk.flushFactor = 1
          }
        )
        return
      case 'full':
        lasts(
          `the disk of ${name} is nearly full`,
          () => {
            disk.availableBytes = 0
          },
          () => {
            disk.availableBytes = AVAILABLE_BYTES
          }
        )
        return
      case 'out-of-space':
        lasts(
          `the disk of ${name} has no room`,
          () => {
            disk.availableBytes = -1
          },
          () => {
            disk.availableBytes = AVAILABLE_BYTES
          }
        )
        return
      case 'read-error':
        lasts(
          `the disk of ${name} cannot be read`,
          () => {
            disk.failReads(new DiskError('read_failed', 'simulated read error'))
          },
          () => {
            disk.failReads(undefined)
          }
        )
        return
      case 'lies':
        lasts(
          `the disk of ${name} lies about fsync`,
          () => {
            disk.lie(true)
          },
          () => {
            disk.lie(false)
          }
        )
        return
      case 'fsync-error':
      case 'fsync-error-lands':
        note(`the next flush of ${name} fails${fault === 'fsync-error' ? '' : ', but its data reach the disk'}`)
        disk.failNextWrite(new DiskError('write_failed', 'simulated fsync error'), {
          reachesDisk: fault === 'fsync-error-lands'
        })
        return
      case 'bit-rot-log':
      case 'bit-rot-data':
      case 'bit-rot-meta': {
        const what = fault.slice('bit-rot-'.length) as 'log' | 'data' | 'meta'
        const rotten = disk.rot(what, new Prng(`${this.#context.seed}/${name}/rot`))
        if (rotten === undefined) this.#skip(`${name} has no such record`)
        note(`a bit of ${name}'s ${what} flips: ${rotten ?? 'there is none'}`)
        return
      }
      default:
        unreachable(fault)
    }
  }

  #request(step: Step, action: RequestAction, selection: SelectionContext): void {
    const node = selectNode(this.#context.world, action.through, selection)
    const expected = action.response
    if (node?.driver === undefined) {
      if (expected !== undefined)
        this.#context.violate(
          'expectation',
          `step ${step.id}: ${action.through} is not running and cannot take requests`
        )
      else this.#skip(NO_NODE_FOR_REQUEST)
      return
    }
    const request: Request = {
      kind: action.do,
      key: action.key,
      value: action.do === 'set' ? action.value : undefined,
      through: node.name,
      timeoutUs: action.timeoutUs,
      consistency: action.do === 'get' ? action.consistency : 'linearizable'
    }
    this.#context.clients.send(node, request, (response) => {
      if (expected === undefined) return
      const text = response === undefined ? 'lost' : respondText(response)
      const value = response?.kind === 'value' ? Buffer.from(response.value).toString() : undefined
      const isMet = expected.startsWith('value:')
        ? value === expected.slice('value:'.length)
        : expected === 'failed'
          ? text !== 'ok' && text !== 'missing'
          : text === expected
      if (!isMet)
        this.#context.violate(
          'expectation',
          `${action.do} ${action.key} through ${node.name} returned ${text}${value === undefined ? '' : ` (${value})`}; expected ${expected}`,
          node.name
        )
    })
  }

  /**
   * Reports a violation if a copy of a node ever becomes ready: the cluster must not accept the copy in place of the
   * original.
   */
  #watchCopy(copy: VirtualNode, sinceUs: number): void {
    const { world } = this.#context
    const check = (): void => {
      if (copy.driver?.readiness().ready === true)
        this.#context.violate(
          'one-self',
          `the copy of ${copy.name} that was started at ${ms(sinceUs)} is ready`,
          copy.name
        )
      else world.pollAfter(CHECK_EVERY_US, check)
    }
    check()
  }

  #startLater(step: Step, name: string, delayUs: number): void {
    const { world } = this.#context
    world.events.after(delayUs, () => {
      if (world.node(name).isUp) return
      this.#context.note(step.id, `start ${name}`, [name])
      world.startIfStopped(name)
    })
  }
}

function isAtRest({ driver }: VirtualNode, partitions: number): boolean {
  const map = driver?.map()
  return map?.partitions.length === partitions && map.plan === undefined
}

const ms = (us: number): string => `${us / 1000} ms`
