import type { Prng } from '../../src/base/index.ts'
import { defaultTuning } from '../../src/ports/index.ts'
import type { MemberReport } from '../../src/ports/index.ts'
import type { Action } from '../scenario/actions.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { EventCounters } from '../store/index.ts'
import type { VirtualNode } from '../world/world.ts'
import { groupsOf, hasIntactReplica, newestMap } from './safety.ts'
import type { SafetyContext } from './safety.ts'

interface DeployContext extends SafetyContext {
  readonly scenario: Scenario
  readonly violate: (invariant: string, text: string, node?: string) => void
}

type Deploy = Extract<Action, { readonly do: 'deploy' }>
/** A procedure that yields what it is waiting for, and is resumed after `POLL_US`. */
type Procedure = Generator<string, void>

/**
 * The polling interval, in µs. Much shorter than any platform's probe interval, to catch a node that reports readiness
 * only slightly early.
 */
const POLL_US = 10_000
/** Conditions that are expensive to evaluate are checked only once in this many polls. */
const COSTLY_EVERY_POLLS = 25
/** Time limit for replacing one node once the faults have ended, in virtual ms. */
const REPLACEMENT_MS_MAX = 120_000
/**
 * The longest time, in virtual ms, from detecting that one old node is gone to detecting the next, in a rolling deploy
 * without other failures.
 */
const STEP_MS_MAX = 60_000
/** How long a member must be absent before the cluster marks it as replaced by a waiting new node, in virtual ms. */
const MARKED_WITHIN_MS = 2000
const LEAVE_DECISION_MS = 4000
/** The smallest number of members with which a cluster tolerates the loss of one. */
const SAFE_COUNT = 3

const isReady = ({ driver }: VirtualNode): boolean => driver?.readiness().ready === true

const isPresent = ({ health }: MemberReport): boolean => health === 'alive' || health === 'suspect'

/** A coordinator that has just restarted may know nothing of a member, and so not for how long it has been absent. */
const mayBeMarked = ({ name, driver }: VirtualNode, member: MemberReport): boolean =>
  member.health === 'unknown' && driver?.status().coordinator === name
    ? false
    : !isPresent(member) && member.sinceMs >= MARKED_WITHIN_MS

function* waitLonger(what: string): Procedure {
  for (let poll = 0; poll < COSTLY_EVERY_POLLS; poll++) yield what
}

/**
 * Simulates a rolling deploy, in which a platform replaces every node by one with a new name and an empty disk. Checks
 * the invariants `deploy`, `handover` and `deploy-ends`. A deploy in progress continues after the simulator has ended all faults.
 */
export class RollingDeployRunner {
  readonly totals = new EventCounters()
  readonly #context: DeployContext
  readonly #lost: Set<string>
  /** The nodes that were told to stop. */
  readonly #retired = new Set<string>()
  /**
   * The old nodes that may stay in the cluster map after the deploy, because the cluster may not have marked them as
   * replaced: when the deploy ended, they had not been absent for `MARKED_WITHIN_MS`. The cluster may then be unable to
   * tell them from failed nodes.
   */
  #mayStay: readonly string[] = []
  #startedCount = 0
  /** A description of what the deploy is waiting for. Undefined while no deploy runs. */
  #waitsFor: string | undefined
  /** Whether a node that the deploy did not stop has been considered dead at some time. */
  #hadOtherFailure = false

  /**
   * @param lost the nodes that are no longer expected to run (`StepExecutor.lost`). The nodes that a deploy stops are
   * added.
   */
  constructor(context: DeployContext, lost: Set<string>) {
    this.#context = context
    this.#lost = lost
  }

  /** Starts a deploy, unless one is running. */
  begin(action: Deploy, random: Prng, note: (text: string) => void): void {
    if (this.#waitsFor !== undefined) return
    const procedure = this.#deploy(action, random, note)
    const resume = (): void => {
      const next = procedure.next()
      this.#waitsFor = next.done === true ? undefined : next.value
      if (next.done !== true) this.#context.world.events.after(POLL_US, resume)
    }
    resume()
  }

  /**
   * Waits until the simulated deploy has replaced all nodes, and the old members have been removed from the cluster
   * map.
   */
  async settle(): Promise<void> {
    const { world, violate } = this.#context
    const replaceAfterMs = this.#replaceAfterMs
    while (this.#waitsFor !== undefined) {
      const waitsFor = this.#waitsFor
      const limitMs = REPLACEMENT_MS_MAX + (this.#hadOtherFailure ? replaceAfterMs : 0)
      if (!(await world.until(() => this.#waitsFor !== waitsFor, limitMs)))
        return violate('deploy-ends', `after healing, the deploy still waits for ${waitsFor}`)
    }
    if (this.#retired.size === 0 || this.#hadOtherFailure) return
    const listed = (): string[] =>
      newestMap(world.running())?.members.flatMap(({ name }) =>
        this.#retired.has(name) && !this.#mayStay.includes(name) ? name : []
      ) ?? []
    const deadlineMs = world.nowMs + replaceAfterMs + REPLACEMENT_MS_MAX
    while (listed().length > 0 && world.nowMs < deadlineMs) await world.run(500)
    if (listed().length > 0) violate('deploy-ends', `the map still lists the replaced ${listed().join(', ')}`)
  }

  get #replaceAfterMs(): number {
    return this.#context.scenario.tuning.replaceAfterMs ?? defaultTuning.replaceAfterMs
  }

  /** The machines that exist and have been started. */
  get #machines(): VirtualNode[] {
    return [...this.#context.world.nodes.values()].filter(
      ({ name, isGone, processNumber }) => !isGone && processNumber > 0 && !this.#lost.has(name)
    )
  }

  *#deploy(action: Deploy, random: Prng, note: (text: string) => void): Procedure {
    while (this.#machines.length === 0 || !this.#machines.every(isReady)) yield 'all nodes to be ready'
    for (let generation = 0; generation < action.generations; generation++) {
      if (action.order === 'scale-in' || action.order === 'blue-green') yield* this.#growAndShrink(action, note)
      else if (!(yield* this.#replaceInTurn(action, random, note))) return
    }
    // No new node follows the stops of these orders, so nothing marks the old members as replaced.
    if (action.order === 'scale-in' || action.order === 'blue-green') this.#mayStay = [...this.#retired]
    else if (action.stop === 'leave' || this.#replaceAfterMs < STEP_MS_MAX)
      this.#mayStay = this.#machines
        .flatMap((node) => node.driver?.members().filter((member) => !mayBeMarked(node, member)) ?? [])
        .map(({ name }) => name)
    const listsRetired = ({ driver }: VirtualNode): boolean =>
      driver?.members().some((member) => this.#retired.has(member.name) && isPresent(member)) === true
    while (this.#machines.some(listsRetired)) yield* waitLonger('the old nodes to be missed')
  }

  /** Returns false if too few machines are left to continue. */
  *#replaceInTurn(action: Deploy, random: Prng, note: (text: string) => void): Generator<string, boolean> {
    for (const old of random.shuffle(this.#machines)) {
      if (action.order === 'start-first') yield* this.#startSuccessor(old, note)
      // Wait until the old node can be stopped safely, as an operator would. That all nodes are ready does not
      // guarantee this if there has been an unrelated failure.
      while (!this.#mayStop(old)) {
        this.#hadOtherFailure ||= this.#hasOtherFailure()
        if (this.#machines.length < SAFE_COUNT) return false
        yield* waitLonger(`the cluster to tolerate the loss of ${old.name}`)
      }
      note(`the deploy stops ${old.name}: ${action.stop}`)
      this.#retire(old, action)
      if (action.order === 'stop-first') yield* this.#startSuccessor(old, note)
      this.totals.add('deploys: replaced nodes', 1)
    }
    return true
  }

  *#growAndShrink({ order, drainUs }: Deploy, note: (text: string) => void): Procedure {
    const before = this.#machines
    const templates = order === 'scale-in' ? [...before, ...before.slice(0, 1)] : before
    for (const old of templates) yield* this.#startSuccessor(old, note)
    const oldest = this.#machines.slice(0, -before.length)
    for (const nodes of order === 'scale-in' ? oldest.map((node) => [node]) : [oldest])
      while (nodes.some(({ name }) => !this.#lost.has(name))) yield* this.#stopTogether(nodes, drainUs, note)
  }

  /**
   * Stops the nodes gracefully, and discards the disk of each that no quorum needs at its exit. If one does, that is a
   * violation, unless another fault explains it. The node is then started again by the next call.
   */
  *#stopTogether(nodes: readonly VirtualNode[], drainUs: number, note: (text: string) => void): Procedure {
    const { world, scenario, violate } = this.#context
    const remaining = (): VirtualNode[] => nodes.filter(({ name }) => !this.#lost.has(name))
    while (!remaining().every(isReady)) {
      for (const { name } of remaining()) world.startIfStopped(name)
      yield 'the old nodes to be ready'
    }
    const graceEndsMs = world.nowMs + (scenario.tuning.stopGraceMs ?? defaultTuning.stopGraceMs)
    let hasOtherFailure = false
    const onExit = (node: VirtualNode): void => {
      const { name } = node
      if (this.#mayStop(node)) {
        this.totals.add('deploys: nodes removed by a stop alone', 1)
        this.#markRetired(node)
        return world.lose(name)
      }
      hasOtherFailure ||=
        this.#hasOtherFailure() || !this.#machines.every((each) => nodes.includes(each) || isReady(each))
      const isExcused = scenario.steps.length > 1 && (hasOtherFailure || world.nowMs >= graceEndsMs)
      // A voter may begin to install a snapshot after the coordinator has let this node go.
      if (!isExcused && !this.#mayStop(node, true))
        violate('handover', `${name} has exited, although a quorum depends on it`, name)
      world.crash(name, 'nothing')
    }
    const areRunning = remaining().map((node) => {
      const { processNumber } = node
      const isRunning = (): boolean => node.processNumber === processNumber
      note(`the deploy stops ${node.name}`)
      node.driver?.drain()
      world.events.after(drainUs, () => {
        if (isRunning()) node.stop(() => onExit(node))
      })
      return isRunning
    })
    for (let poll = 0; areRunning.some((isRunning) => isRunning()); poll++) {
      hasOtherFailure ||= poll % COSTLY_EVERY_POLLS === 0 && this.#hasOtherFailure()
      yield `${nodes.map(({ name }) => name).join(', ')} to exit`
    }
  }

  *#startSuccessor(old: VirtualNode, note: (text: string) => void): Procedure {
    const { world } = this.#context
    const join = this.#machines.map(({ address }) => address)
    const node = world.add(`new${++this.#startedCount}`, { kind: 'joiner' }, join)
    node.zones = old.zones
    note(`the deploy starts ${node.name}`)
    world.start(node.name)
    let hasOtherFailure = false
    for (let poll = 0; node.driver?.readiness().ready !== true && !this.#lost.has(node.name); poll++) {
      yield `${node.name} to be ready`
      hasOtherFailure ||= poll % COSTLY_EVERY_POLLS === 0 && this.#hasOtherFailure()
      this.#hadOtherFailure ||= hasOtherFailure
    }
    if (!hasOtherFailure && !this.#hasOtherFailure()) this.#checkTolerance(node)
  }

  /**
   * Whether a node is down that the simulated rolling deploy did not stop itself. A partition may then lack a quorum,
   * or a member to hold a new replica. New nodes then report that they are ready without waiting for that partition.
   */
  #hasOtherFailure(): boolean {
    const machines = this.#machines
    // A node that is not ready may only have started, so its view counts only for a machine that is really down.
    const seesFailure = (node: VirtualNode): boolean => {
      const failed = (isReady(node) ? machines : machines.filter(({ driver }) => !driver)).map(({ name }) => name)
      return node.driver?.members().some((member) => !isPresent(member) && failed.includes(member.name)) === true
    }
    return (
      machines.length < SAFE_COUNT ||
      [...this.#lost].some((name) => !this.#retired.has(name)) ||
      machines.some(seesFailure)
    )
  }

  /**
   * Whether every Raft group keeps its quorum if `old` is stopped. Unlike `canSpare`, this considers only the Raft
   * configurations in the logs of current voters. A former voter's log may have an outdated configuration, with nodes
   * that are long gone. So may that of a lagging voter, but every majority includes one with the committed configuration.
   * @param countsInstalling whether a voter that is installing a snapshot counts, as it does in Raft, beside an intact one
   */
  #mayStop(old: VirtualNode, countsInstalling = false): boolean {
    const { observer } = this.#context
    const machines = this.#machines
    const groups = groupsOf(machines)
    const keepsQuorum = (id: number): boolean => {
      const [committed = []] = observer.votersOf(
        id,
        machines.map(({ name }) => name)
      )
      const voters = machines.flatMap(({ name, peer }) => (committed.includes(peer) ? name : []))
      const current = voters.filter((name) => !observer.lagsBehindCommit(name, id))
      return observer.votersOf(id, current.length > 0 ? current : voters).every((peers) => {
        const running = machines.filter((node) => node !== old && peers.includes(node.peer))
        const intact = running.filter((node) => hasIntactReplica(node, id))
        return intact.length > 0 && 2 * (countsInstalling ? running : intact).length > peers.length
      })
    }
    return groups.length > 0 && groups.every(keepsQuorum)
  }

  #checkTolerance(node: VirtualNode): void {
    const machines = this.#machines
    const toleratesLoss = (id: number): boolean => {
      const [committed = [], ...latest] = this.#context.observer.votersOf(
        id,
        machines.map(({ name }) => name)
      )
      // Also accept a Raft configuration that is on a majority of disks. It may be committed already, although the
      // simulator has not yet seen a network message that says so.
      const stored = latest.filter(
        (voters) => 2 * latest.filter((other) => other.join() === voters.join()).length > voters.length
      )
      // A running voter that its master does not reach is removed just before its successor is promoted. That is another
      // failure, which may occur at any time after the readiness check.
      const previous = committed.length === 2 ? this.#context.observer.previousVotersOf(id, node.name) : []
      return [committed, previous, ...stored].some(
        (voters) => 2 * (machines.filter(({ peer }) => voters.includes(peer)).length - 1) > voters.length
      )
    }
    const weak = groupsOf(machines).find((id) => !toleratesLoss(id))
    this.totals.add('deploys: readiness checks', 1)
    if (weak !== undefined)
      this.#context.violate('deploy', `${node.name} is ready, but partition ${weak} cannot lose a node`, node.name)
  }

  #markRetired(node: VirtualNode): void {
    this.#retired.add(node.name)
    this.#lost.add(node.name)
    node.isGone = true
  }

  #retire(node: VirtualNode, { stop, drainUs }: Deploy): void {
    const { world } = this.#context
    const { name, driver } = node
    this.#markRetired(node)
    if (stop === 'power-off')
      world.partition(
        [name],
        [...world.nodes.keys()].filter((other) => other !== name)
      )
    if (stop === 'power-off') world.powerOff(name)
    if (driver === undefined || stop === 'kill' || stop === 'power-off') return world.lose(name)
    if (stop === 'leave') {
      driver.changeMember(undefined, 'leave', { timeoutMs: LEAVE_DECISION_MS, whileRunning: true }, (failure) => {
        if (failure !== undefined) driver.drain()
      })
    } else driver.drain()
    world.events.after(drainUs, () => (stop === 'leave' ? world.lose(name) : world.stop(name)))
  }
}
