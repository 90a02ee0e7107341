import { silentLogger, SYSTEM_PARTITION } from '../../src/base/index.ts'
import type { Logger, Multiaddr } from '../../src/base/index.ts'
import { defaultTuning, DEPARTED_MS } from '../../src/ports/index.ts'
import type { NodeOrigin } from '../../src/ports/index.ts'
import { SegmentDisk } from '../disk/segment-disk.ts'
import { TraceHash } from '../kernel/trace-hash.ts'
import { LeakError } from '../kernel/guards.ts'
import { calmLink } from '../network/link-options.ts'
import { NODES_NAME } from '../network/name-server.ts'
import { ClusterObserver } from '../observe/index.ts'
import type { Fact, Violation } from '../observe/index.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { StoreRun, EventCounters } from '../store/index.ts'
import { findExceededBounds, summarize } from '../summary/index.ts'
import type { Timeline } from '../summary/index.ts'
import { hasTwoPhaseSteps, TwoPhaseRun } from '../two-phase/index.ts'
import { addressAt, namedOrigin } from '../world/identities.ts'
import { World } from '../world/world.ts'
import type { VirtualNode } from '../world/world.ts'
import { newestMap } from './safety.ts'
import type { SafetyContext } from './safety.ts'
import { StepExecutor } from './step-executor.ts'
import { ClientWorkload } from './client-workload.ts'
import { AdminCommandRunner } from './admin-command-runner.ts'
import { BootstrapChecker } from './bootstrap-checker.ts'
import type { OperationHistory } from './history.ts'
import { IdleStepTracker } from './idle-steps.ts'
import { LongPause } from './long-pause.ts'
import { waitForPlacement } from './placement.ts'
import { ProbeWorkload } from './probes.ts'
import type { RecordedFault } from './recording.ts'
import { RunEventDispatcher } from './run-event-dispatcher.ts'
import type { RunSink } from './run-event-dispatcher.ts'
import { tappedLogger } from './settings-checker.ts'
import { buildTimeline, partitionsMaxOf } from './timeline.ts'
import { StepTriggerTable } from './triggers.ts'
import type { Occurrence } from './triggers.ts'
import { isBrief, verify } from './verify.ts'
import type { Linearizations } from './verify.ts'
import { hasZones, ZoneSpreadChecker } from './zones.ts'

export interface RunOptions {
  readonly seed: string
  /** Ends the run at the first unexpected violation, which speeds up a search for failing runs. */
  readonly stopAtFirst?: boolean
  /** Whether a step that does nothing is a violation. Random scenarios have many such steps. */
  readonly isStrict?: boolean
  /** Whether the texts of violations count time from the end of the warm-up, as a file does. */
  readonly hasFileTimes?: boolean
  /** Called when the warm-up has ended, to look at the cluster. */
  readonly onWarm?: (cluster: SafetyContext) => void
  /** Receives everything that happens, for a trace or a report. */
  readonly sink?: RunSink
  readonly log?: (node: string) => Logger
}

export interface RunResult {
  readonly seed: string
  readonly scenario: Scenario
  /** Unexpected violations, in the order in which they were found. Empty if the run passed. */
  readonly violations: readonly Violation[]
  readonly traceHash: string
  readonly virtualUs: number
  readonly operations: number
  readonly acknowledged: number
  /** How many of the scenario's steps were executed, for each kind of action. */
  readonly faults: ReadonlyMap<string, number>
  /** What clients saw. It is built on demand, since random seeds do not need it. */
  timeline(): Timeline
  /** How many keys of the probes have lost an acknowledged write. 0 without probes or without healing. */
  readonly lostKeyCount: number
  /** Event counters of the store's clients and of the nodes' `SegmentLog`s. Empty if the scenario uses neither. */
  readonly totals: Readonly<Record<string, number>>
  readonly history: OperationHistory
  readonly linearizations: Linearizations
  readonly warmUpEndUs: number
  /**
   * The time at which all faults were ended. Undefined if the scenario does not end them, or if the run finished before
   * that point.
   */
  readonly healedUs: number | undefined
}

const US_PER_MS = 1000
/** How long a new cluster may take to become ready, however slow its links are, in ms of virtual time. */
const WARM_UP_MS = 120_000
/** Maximum number of violations that are kept for one run. */
const VIOLATIONS_MAX = 1000
/**
 * A node that exited on its own is restarted after this delay, in µs of virtual time, as if by a process supervisor.
 */
const SUPERVISOR_US = 500_000

/**
 * Runs a scenario: the nodes start, clients send requests, and faults are injected and finally all ended. The
 * invariants are checked throughout the run and at its end. The result depends only on the scenario and the seed.
 */
export async function runScenario(scenario: Scenario, options: RunOptions): Promise<RunResult> {
  const run = new ScenarioRun(scenario, options)
  return await run.go()
}

class ScenarioRun {
  readonly #scenario: Scenario
  readonly #options: RunOptions
  readonly #idleSteps = new IdleStepTracker()
  readonly #faults: RecordedFault[] = []
  readonly #elections: Array<Timeline['elections'][number]> = []
  readonly #probes: ProbeWorkload | undefined
  readonly #world: World
  readonly #names: readonly string[]
  readonly #violations: Violation[] = []
  readonly #hash = new TraceHash()
  readonly #observer: ClusterObserver
  readonly #clients: ClientWorkload
  readonly #store: StoreRun | undefined
  readonly #twoPhase: TwoPhaseRun | undefined
  readonly #commands: AdminCommandRunner
  readonly #actions: StepExecutor
  readonly #triggers: StepTriggerTable
  /** The peer ids of the nodes that have left their cluster, by name, until they are started on an empty disk. */
  readonly #departed = new Map<string, string>()
  readonly #pauseTotals = new EventCounters()
  #zoneSpread: ZoneSpreadChecker | undefined
  #coordinator: string | undefined
  #masterChanges = 0
  #isChaos = false
  #isHealed = false

  constructor(scenario: Scenario, options: RunOptions) {
    const { seed } = options
    this.#scenario = scenario
    this.#options = options
    this.#names = Array.from({ length: scenario.nodes }, (_, i) => `node${i + 1}`)
    this.#world = new World({
      seed,
      addresses: scenario.addresses,
      network: scenario.network,
      flushUsMin: scenario.disk.flushUsMin,
      flushUsMax: scenario.disk.flushUsMax,
      turnUs: scenario.turnUs,
      tuning: scenario.isProduction ? { ...defaultTuning, ...scenario.tuning } : scenario.tuning,
      rttUs: scenario.rttUs,
      hasSilentPowerLoss: scenario.isProduction === true,
      segments: scenario.segments,
      log: (node) =>
        tappedLogger(options.log?.(node) ?? silentLogger, (fields) => {
          this.#commands.settings.onLogged(node, fields)
        })
    })
    const world = this.#world
    world.network.hasRelays = scenario.circuitRelay === true
    for (const name of this.#names) {
      const node = world.add(
        name,
        this.#origin(name),
        this.#join(name),
        scenario.clocks[name] ?? { offsetUs: 0, driftPpm: 0 }
      )
      node.slowness = scenario.slowness[name] ?? 1
      node.zones = scenario.zones[name] ?? {}
    }
    this.#observer = new ClusterObserver({
      onFact: (fact) => {
        this.#fact(fact)
      },
      onViolation: (violation) => {
        if (!this.#actions.quorumLoss.hasBegun) this.#onViolation(violation)
      }
    })
    this.#store =
      scenario.store === undefined
        ? undefined
        : new StoreRun({
            world,
            seed,
            scenario,
            load: scenario.store,
            observer: this.#observer,
            violate: (invariant, atUs, text) => {
              this.#onViolation({ invariant, atUs, node: undefined, partition: undefined, text })
            }
          })
    const bootstrap =
      scenario.alike &&
      new BootstrapChecker({
        world,
        expected: scenario.alike.expected,
        violate: (invariant, text, node) => {
          this.#violate(invariant, text, node)
        },
        onEvent: (event, node) => {
          this.#onEvent({ event, node, partition: undefined })
        }
      })
    this.#twoPhase = hasTwoPhaseSteps(scenario) ? this.#createTwoPhaseRun() : undefined
    world.watch(
      new RunEventDispatcher(this.#hash, this.#observer, options.sink, this.#store, bootstrap, this.#twoPhase)
    )
    this.#clients = new ClientWorkload(
      world,
      seed,
      {
        acknowledged: (node) => {
          this.#onEvent({ event: 'write-succeeded', node, partition: undefined })
        },
        broken: (text) => {
          this.#violate('client-contract', text)
        }
      },
      scenario.segments?.paddedOneIn
    )
    this.#clients.avoidsClosedNodes = scenario.isProduction === true
    if (scenario.probesEveryUs !== undefined)
      this.#probes = new ProbeWorkload(world, this.#clients, partitionsMaxOf(scenario))
    this.#commands = new AdminCommandRunner(world, seed)
    this.#actions = new StepExecutor({
      world,
      seed,
      scenario,
      clients: this.#clients,
      observer: this.#observer,
      commands: this.#commands,
      twoPhase: this.#twoPhase,
      idleSteps: this.#idleSteps,
      coordinator: () => this.#coordinator,
      violate: (invariant, text, node) => {
        this.#violate(invariant, text, node)
      },
      note: (step, text, nodes) => {
        const fault = { atUs: world.events.nowUs, step, text, nodes }
        this.#idleSteps.onNoted(step)
        this.#probes?.onStep()
        this.#faults.push(fault)
        this.#hash.text(text)
        options.sink?.fault(fault)
      }
    })
    this.#triggers = new StepTriggerTable(scenario.steps, (step, node, delayUs) => {
      world.events.after(delayUs, () => {
        if (this.#isChaos) this.#actions.execute(step, node)
      })
    })
    world.onEnd = (node) => {
      this.#onEnded(node)
    }
    world.onBrokenDisk = (name, text) => {
      this.#violate('disk-contract', text, name)
    }
    world.onDeparted = (node) => {
      const { name, peer, processNumber } = node
      this.#departed.set(name, peer)
      this.#actions.lost.add(name)
      world.events.after(DEPARTED_MS * 1000, () => {
        if (node.processNumber !== processNumber) return
        node.stop(() => {
          world.crash(name, 'nothing')
          world.startIfStopped(name) // as a supervisor would
          if (node.isUp && node.fatal === undefined)
            this.#violate('departed-stays-out', `${name} has left its cluster, and runs again after a restart`, name)
        })
      })
    }
  }

  #createTwoPhaseRun(): TwoPhaseRun {
    return new TwoPhaseRun({
      world: this.#world,
      seed: this.#options.seed,
      scenario: this.#scenario,
      observer: this.#observer,
      violate: (invariant, text) => this.#violate(invariant, text),
      onPhase: (event, node, partition) => this.#onEvent({ event, node, partition }),
      set: (node, key, value) => {
        const request = { key, value, through: node.name, timeoutUs: 2_000_000 }
        this.#clients.send(node, { ...request, kind: 'set', consistency: 'linearizable' }, () => {})
      }
    })
  }

  async go(): Promise<RunResult> {
    const scenario = this.#scenario
    const world = this.#world
    let warmUpEndUs = 0
    let healedUs: number | undefined
    let linearizations: Linearizations = new Map()
    let lostKeyCount = 0
    const { history, unsent } = this.#clients
    const timeline = (): Timeline =>
      buildTimeline(scenario, warmUpEndUs, {
        operations: [...history.records(), ...unsent],
        faults: this.#faults,
        elections: this.#elections
      })
    try {
      await this.#warmUp()
      warmUpEndUs = world.events.nowUs
      if (this.#options.hasFileTimes === true) history.originUs = warmUpEndUs
      this.#options.sink?.begin?.(warmUpEndUs)
      this.#options.onWarm?.({ world, observer: this.#observer })
      await this.#chaos(warmUpEndUs)
      if (scenario.expect.heals && !this.#isOver) {
        this.#heal()
        healedUs = world.events.nowUs
      }
      this.#clients.stop()
      if (!this.#isOver) {
        const obstacle = await this.#actions.quorumLoss.settle()
        if (obstacle !== undefined) this.#violate('liveness', `the cluster is not recovered: ${obstacle}`)
        this.#twoPhase?.stop()
        if (scenario.expect.heals) await this.#twoPhase?.settle()
        await this.#store?.close()
        if (scenario.expect.heals) await this.#actions.deploys.settle()
        if (scenario.expect.heals) await this.#actions.access.settle()
        if (scenario.expect.heals) await this.#actions.jobQueue?.settle()
        if (scenario.expect.heals) await this.#actions.pipelines?.settle()
        if (scenario.expect.heals) await this.#actions.pubSub?.settle(this.#actions.lost)
        this.#actions.pubSub?.check(this.#store?.firstUnknownScriptUs)
        if (scenario.expect.heals) await this.#actions.withoutReplicas.settle()
        if (scenario.expect.heals) await this.#actions.damage.settle(this.#actions.lost)
      }
      // These checks rest on the observer's record of committed entries, which a recovery makes invalid.
      if (!this.#isOver && !this.#actions.quorumLoss.hasBegun) {
        linearizations = await verify({
          world,
          scenario,
          clients: this.#clients,
          observer: this.#observer,
          commands: this.#commands,
          lost: this.#actions.lost,
          masterChanges: this.#masterChanges,
          store: this.#store,
          pauseLong: () => this.#pauseLong(),
          violate: (invariant, text, node) => {
            this.#violate(invariant, text, node)
          }
        })
        if (scenario.expect.heals && !isBrief(scenario))
          await this.#actions.withoutReplicas.checkForgotten(this.#actions.lost)
        if (!scenario.expect.heals || scenario.longPauseUs === undefined) this.#store?.checkDisks()
      }
      if (!this.#isOver) {
        await this.#twoPhase?.verify(this.#actions.lost)
        if (scenario.expect.heals) lostKeyCount = (await this.#probes?.countLost()) ?? 0
        this.#cutPower()
        this.#checkOutcome(timeline, warmUpEndUs + scenario.durationUs)
      }
    } catch (error) {
      if (error instanceof LeakError) this.#violate('determinism', error.message)
      else this.#violate('no-crash', error instanceof Error ? (error.stack ?? error.message) : String(error))
    }
    this.#expectViolations()
    for (const record of this.#clients.history.records()) this.#options.sink?.operation(record)
    return {
      seed: this.#options.seed,
      scenario,
      violations: this.#violations,
      traceHash: this.#hash.digest(),
      virtualUs: world.events.nowUs,
      totals: this.#totals(),
      operations: this.#clients.history.count,
      acknowledged: this.#clients.history.acknowledgedCount,
      faults: this.#actions.counts,
      timeline,
      lostKeyCount,
      history,
      linearizations,
      warmUpEndUs,
      healedUs
    }
  }

  /** Checks that the steps have done something, and what clients saw until `atUs`, the end of the scenario. */
  #checkOutcome(timeline: () => Timeline, atUs: number): void {
    const violate = (invariant: string, text: string): void =>
      this.#onViolation({ invariant, atUs, node: undefined, partition: undefined, text })
    const { bounds } = this.#scenario.expect
    const idle = this.#options.isStrict === true ? this.#idleSteps.explain(this.#scenario) : []
    for (const text of idle) violate('no-idle-step', text)
    if (bounds !== undefined)
      for (const text of findExceededBounds(bounds, summarize(timeline()))) violate('expectation', text)
  }

  async #pauseLong(): Promise<void> {
    const scenario = this.#scenario
    if (scenario.longPauseUs === undefined) return
    this.#store?.checkDisks() // its model does not know the writes that follow
    if (this.#violations.length > 0) return
    this.#zoneSpread?.stop()
    await new LongPause({
      world: this.#world,
      seed: this.#options.seed,
      scenario,
      lost: this.#actions.lost,
      totals: this.#pauseTotals,
      violate: (invariant, text, node) => this.#violate(invariant, text, node)
    }).run(scenario.longPauseUs)
  }

  /**
   * Simulates a power failure at the end of a run, on the disks that use the production `SegmentLog`. After a crash,
   * the simulator compares each such log with its reference model, including the records that were never read.
   */
  #cutPower(): void {
    for (const { disk } of this.#world.nodes.values()) if (disk instanceof SegmentDisk) disk.crash()
  }

  #totals(): RunResult['totals'] {
    const totals = new EventCounters()
    totals.addAll(this.#store?.totals.counts ?? {})
    totals.addAll(this.#actions.withoutReplicas.totals.counts)
    totals.addAll(this.#actions.jobQueue?.totals.counts ?? {})
    totals.addAll(this.#actions.pipelines?.totals.counts ?? {})
    totals.addAll(this.#actions.pubSub?.totals.counts ?? {})
    totals.addAll(this.#twoPhase?.totals.counts ?? {})
    if (this.#twoPhase !== undefined)
      for (const action of this.#actions.counts.keys()) totals.add(`two-phase seeds by step: ${action}`)
    totals.addAll(this.#pauseTotals.counts)
    totals.addAll(this.#actions.deploys.totals.counts)
    totals.addAll(this.#actions.damage.totals.counts)
    totals.addAll(this.#actions.access.holders.totals.counts)
    for (const { disk } of this.#world.nodes.values()) {
      if (disk instanceof SegmentDisk)
        for (const [thing, count] of Object.entries(disk.counts)) totals.add(`segments: ${thing}`, count)
    }
    return totals.counts
  }

  /**
   * Whether a violation ends the run early. A `disk-contract` violation always does, because the nodes would repair
   * their replicas again and again until every time limit has passed.
   */
  get #isOver(): boolean {
    const { stopAtFirst = false } = this.#options
    const expected = this.#scenario.expect.violated
    return this.#violations.some(
      ({ invariant }) => invariant === 'disk-contract' || (stopAtFirst && !expected.includes(invariant))
    )
  }

  /**
   * How a node is started: with addresses to join, as the only node of a new cluster, or with a config file that lists
   * the initial nodes.
   */
  #origin(name: string): NodeOrigin {
    const { groups, replicas, joiners, alike } = this.#scenario
    const partitions = this.#scenario.auto ? 'auto' : this.#scenario.partitions
    if (joiners.includes(name)) return { kind: 'joiner' }
    if (alike !== undefined) return { kind: 'expecting', count: alike.expected, partitions, replicas }
    const named = this.#names.filter((each) => !joiners.includes(each))
    if (named.length === 1 && joiners.length > 0) return { kind: 'lone', partitions, replicas: Math.max(1, replicas) }
    return namedOrigin(named, {
      partitions,
      groups: replicas > 0 ? undefined : (groups ?? [named]),
      replicas,
      configuration: 'simulated',
      world: this.#names
    })
  }

  /** The addresses that a joining node is given: those of all other nodes, since any of them may be down. */
  #join(name: string): Multiaddr[] {
    const { alike, nodes } = this.#scenario
    const next = Math.min(this.#names.indexOf(name) + 1, nodes - 1)
    if (alike !== undefined)
      return {
        name: [NODES_NAME],
        list: this.#names.map((_, i) => addressAt(i)),
        chain: [addressAt(next)],
        first: [addressAt(0)]
      }[alike.finds]
    return this.#scenario.joiners.includes(name)
      ? this.#names.filter((other) => other !== name).map((other) => this.#addressOf(other))
      : []
  }

  /** The address that `World` gives to a node. */
  #addressOf(name: string): Multiaddr {
    return addressAt(this.#names.indexOf(name))
  }

  async #warmUp(): Promise<void> {
    if (this.#scenario.alike !== undefined) return
    const world = this.#world
    const { late, joiners } = this.#scenario
    const early = this.#names.filter((name) => !late.includes(name) && !joiners.includes(name))
    for (const name of early) world.start(name)
    const isReady = (): boolean =>
      world.running().length === early.length &&
      world.running().every((node) => node.driver?.readiness().ready === true)
    for (let waitedMs = 0; !isReady(); waitedMs += 50) {
      if (this.#isOver) return
      if (waitedMs >= WARM_UP_MS) {
        this.#violate(
          'liveness',
          `the cluster is not ready after ${WARM_UP_MS / 1000} s without faults: ${world
            .running()
            .map(
              (node) => `${node.name} ${JSON.stringify(node.driver?.readiness().checks.filter((check) => !check.ok))}`
            )
            .join(', ')}`
        )
        return
      }
      await world.run(50)
    }
    await world.run(this.#electionMs())
    if (this.#scenario.isProduction && early.length === this.#names.length)
      await waitForPlacement({ world, observer: this.#observer }, this.#scenario)
  }

  #electionMs(): number {
    return this.#scenario.tuning.electionTimeoutMsMax ?? 2000
  }

  async #chaos(startUs: number): Promise<void> {
    const scenario = this.#scenario
    const world = this.#world
    this.#isChaos = true
    this.#masterChanges = 0
    if (hasZones(scenario))
      this.#zoneSpread = new ZoneSpreadChecker(
        { world, observer: this.#observer },
        scenario,
        () => this.#coordinator,
        (text) => {
          this.#violate('zone-steps', text)
        }
      )
    this.#zoneSpread?.start()
    this.#triggers.start(startUs)
    for (const step of scenario.steps)
      if (step.when.kind === 'at')
        world.events.after(step.when.atUs, () => {
          if (this.#isChaos) this.#actions.execute(step, undefined)
        })
    if (scenario.clients !== undefined) this.#clients.run(scenario.clients, scenario.durationUs)
    if (scenario.probesEveryUs !== undefined) this.#probes?.run(scenario.probesEveryUs, scenario.durationUs)
    this.#store?.start()
    const endUs = startUs + scenario.durationUs
    while (world.events.nowUs < endUs && !this.#isOver)
      await world.run(Math.min(100, (endUs - world.events.nowUs) / US_PER_MS))
    this.#isChaos = false
    this.#triggers.stop()
  }

  /** Ends all faults, and starts the nodes that are down. */
  #heal(): void {
    const world = this.#world
    this.#isHealed = true
    this.#actions.end()
    world.network.heal()
    world.network.setDefault(calmLink)
    for (const node of world.withoutReplicas) node.pausedUntilUs = 0
    for (const node of world.nodes.values()) {
      node.pausedUntilUs = 0
      node.slowness = 1
      node.clock.drift(0, world.events.nowUs)
      node.onClockChanged()
      if (node.driver === undefined && !this.#actions.lost.has(node.name)) world.startIfStopped(node.name)
    }
  }

  #fact(fact: Fact): void {
    this.#options.sink?.fact(fact)
    if (fact.kind === 'won') {
      if (fact.partition === SYSTEM_PARTITION) this.#coordinator = fact.node
      else {
        this.#masterChanges++
        this.#elections.push({ atUs: fact.atUs, node: fact.node })
      }
    }
    if (fact.kind === 'installing' || fact.kind === 'installed')
      this.#actions.damage[fact.kind](fact.node, fact.partition)
    if (
      fact.kind === 'started' &&
      this.#departed.get(fact.node) !== this.#world.node(fact.node).peer &&
      this.#departed.delete(fact.node)
    ) {
      const { isStolen, isGone } = this.#world.node(fact.node)
      const isRevoked = isStolen && isGone
      if (!isRevoked) this.#actions.lost.delete(fact.node)
    }
    switch (fact.kind) {
      case 'crashed':
      case 'term':
        return
      case 'command':
        if (fact.command === 'map-cancel' || fact.command === 'map-finish') this.#commands.settings.onPlanChanged()
        this.#onEvent({ event: `${fact.command}-${fact.stage}`, node: fact.node, partition: fact.partition })
        return
      default:
        this.#onEvent({
          event: fact.kind,
          node: fact.node,
          partition: 'partition' in fact ? fact.partition : undefined
        })
    }
  }

  #onEvent(occurrence: Occurrence): void {
    this.#triggers.onEvent(occurrence, this.#world.events.nowUs)
    this.#store?.onEvent(occurrence.event, occurrence.node)
  }

  /**
   * A process has ended, and its in-flight requests get no response. If it exited on its own, that is a violation,
   * unless a disk fault could have caused the exit or the scenario expects the exit.
   */
  #onEnded(node: VirtualNode): void {
    this.#clients.onNodeEnded(node)
    this.#store?.onNodeEnded(node)
    this.#twoPhase?.onNodeEnded(node)
    const { fatal, processNumber } = node
    if (node.hasNoReplicas) {
      if (fatal !== undefined) this.#violate('no-crash', `${node.name} stopped by itself: ${fatal}`, node.name)
      return
    }
    const startAgain = (): void => {
      this.#world.events.after(SUPERVISOR_US, () => {
        if (node.processNumber === processNumber) this.#world.startIfStopped(node.name)
      })
    }
    if (fatal === undefined) {
      // `#heal` ends all faults and restarts stopped nodes. It missed this node if the node was still shutting down
      // gracefully then, so restart it here.
      if (this.#isHealed && !this.#departed.has(node.name)) startAgain()
      return
    }
    const expected = this.#scenario.expect.ended[node.name]
    if (expected !== undefined && fatal.includes(expected)) {
      this.#actions.lost.add(node.name)
      this.#endedAsExpected.add(node.name)
      return
    }
    if (fatal.includes('has left its cluster')) {
      // A crash can come after a node has stored its departure, and before it reports that.
      const isMember = newestMap(this.#world.running())?.members.some(({ peer }) => peer === node.peer) === true
      if (!isMember && !this.#departed.has(node.name)) this.#world.onDeparted(node)
      if (this.#departed.has(node.name)) return
    }
    if (this.#actions.access.excuses(node, fatal)) return
    if (!this.#actions.isExcused(node)) this.#violate('no-crash', `${node.name} stopped by itself: ${fatal}`, node.name)
    if (!this.#actions.lost.has(node.name)) startAgain()
  }

  readonly #endedAsExpected = new Set<string>()

  /**
   * Removes the violations that the scenario expects. Adds a violation if none of the expected ones occurred, and one
   * for each node that should have exited on its own but did not.
   */
  #expectViolations(): void {
    const { violated, ended } = this.#scenario.expect
    for (const name of Object.keys(ended)) {
      if (!this.#endedAsExpected.has(name))
        this.#violate('expectation', `${name} should have stopped by itself, saying "${ended[name]}"`, name)
    }
    if (violated.length === 0) return
    const isSeen = this.#violations.some(({ invariant }) => violated.includes(invariant))
    const others = this.#violations.filter(({ invariant }) => !violated.includes(invariant))
    this.#violations.splice(0, this.#violations.length, ...others)
    if (!isSeen) this.#violate('expectation', `none of ${violated.join(', ')} was violated`)
  }

  #violate(invariant: string, text: string, node?: string): void {
    this.#onViolation({ invariant, atUs: this.#world.events.nowUs, node, partition: undefined, text })
  }

  #onViolation(violation: Violation): void {
    this.#options.sink?.violation(violation)
    if (this.#violations.length < VIOLATIONS_MAX) this.#violations.push(violation)
  }
}
