import type { Prng } from '../../src/base/index.js'
import { defaultTuning } from '../../src/ports/index.js'
import type { Action } from '../scenario/actions.js'
import { Totals } from '../store/index.js'
import type { VirtualNode } from '../world/world.js'
import type { ActionContext } from './actions.js'
import { groupsOf, hasWholeReplica, newestMap, toleranceOf } from './safety.js'

type Deploy = Extract<Action, { readonly do: 'deploy' }>
/** A procedure that yields what it is waiting for, and is resumed after `POLL_US`. */
type Procedure = Generator<string, void>

/** Much shorter than any platform's probe interval, so that a readiness that is only slightly early is caught. */
const POLL_US = 10_000
/** How often the costly conditions are checked, in polls. */
const COSTLY_EVERY_POLLS = 25
/** Time limit for replacing one node once the faults have ended, in virtual ms. Less than `replaceAfterMs`. */
const REPLACEMENT_MS_MAX = 120_000
const LEAVE_DECISION_MS = 4000
/** The fewest members that tolerate the loss of one. */
const SAFE_COUNT = 3

/**
 * Plays a platform that replaces every node by one with a new name and an empty disk, and checks the invariants
 * `deploy` and `deploy-ends`. A deploy continues after the healing.
 */
export class Deploys {
  readonly totals = new Totals()
  readonly #context: ActionContext
  readonly #lost: Set<string>
  /** The nodes that were told to stop. */
  readonly #retired = new Set<string>()
  #startedCount = 0
  /** Undefined while no deploy runs. */
  #waitsFor: string | undefined
  /** Whether any node has been considered dead that the deploy did not stop. */
  #hadOtherFailure = false

  /** @param lost `Actions.lost`, to which the stopped nodes are added */
  constructor(context: ActionContext, lost: Set<string>) {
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

  /** Waits for the end of the deploy, and for the removal of the replaced members from the map. */
  async settle(): Promise<void> {
    const { world, scenario, violate } = this.#context
    const { replaceAfterMs = defaultTuning.replaceAfterMs } = scenario.tuning
    while (this.#waitsFor !== undefined) {
      const waitsFor = this.#waitsFor
      const limitMs = REPLACEMENT_MS_MAX + (this.#hadOtherFailure ? replaceAfterMs : 0)
      if (!(await world.until(() => this.#waitsFor !== waitsFor, limitMs)))
        return violate('deploy-ends', `after healing, the deploy still waits for ${waitsFor}`)
    }
    if (this.#retired.size === 0 || this.#hadOtherFailure) return
    const listed = (): string[] =>
      newestMap(world.running())?.members.flatMap(({ name }) => (this.#retired.has(name) ? name : [])) ?? []
    const deadlineMs = world.nowMs + replaceAfterMs + REPLACEMENT_MS_MAX
    while (listed().length > 0 && world.nowMs < deadlineMs) await world.run(500)
    if (listed().length > 0) violate('deploy-ends', `the map still lists the replaced ${listed().join(', ')}`)
  }

  /** The machines that exist and have been started. */
  get #machines(): VirtualNode[] {
    return [...this.#context.world.nodes.values()].filter(
      ({ name, isGone, processNumber }) => !isGone && processNumber > 0 && !this.#lost.has(name)
    )
  }

  *#deploy(action: Deploy, random: Prng, note: (text: string) => void): Procedure {
    const isReady = ({ driver }: VirtualNode): boolean => driver?.readiness().ready === true
    while (this.#machines.length === 0 || !this.#machines.every(isReady)) yield 'all nodes to be ready'
    for (let generation = 0; generation < action.generations; generation++) {
      for (const old of random.shuffle(this.#machines)) {
        if (action.order === 'start-first') yield* this.#startSuccessor(old, note)
        // After another failure, readiness promises less, so an operator would check the cluster first.
        while (!this.#mayStop(old)) {
          this.#hadOtherFailure ||= this.#hasOtherFailure()
          if (this.#machines.length < SAFE_COUNT) return
          for (let poll = 0; poll < COSTLY_EVERY_POLLS; poll++) yield `the cluster to tolerate the loss of ${old.name}`
        }
        note(`the deploy stops ${old.name}: ${action.stop}`)
        this.#retire(old, action)
        if (action.order === 'stop-first') yield* this.#startSuccessor(old, note)
        this.totals.add('deploys: replaced nodes', 1)
      }
    }
    while ([...this.#retired].some((name) => this.#context.world.node(name).isUp)) yield 'the old nodes to exit'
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

  /** If so, a partition may lack a quorum or a spare member, and readiness does not wait for it. */
  #hasOtherFailure(): boolean {
    const machines = this.#machines
    const isFailed = ({ name, health }: { name: string; health: string }): boolean =>
      health !== 'alive' && health !== 'suspect' && !this.#retired.has(name) && machines.some((m) => m.name === name)
    return (
      machines.length < SAFE_COUNT ||
      [...this.#lost].some((name) => !this.#retired.has(name)) ||
      machines.some(({ driver }) => driver?.readiness().ready === true && driver.members().some(isFailed))
    )
  }

  /** Unlike `canSpare`, this ignores the logs of former voters, whose configurations name nodes that are long gone. */
  #mayStop(old: VirtualNode): boolean {
    const { observer } = this.#context
    const machines = this.#machines
    const groups = groupsOf(machines)
    const keepsQuorum = (id: number): boolean => {
      const [committed = []] = observer.votersOf(
        id,
        machines.map(({ name }) => name)
      )
      const voters = machines.flatMap(({ name, peer }) => (committed.includes(peer) ? name : []))
      const intact = machines.filter((node) => node !== old && hasWholeReplica(node, id))
      return observer
        .votersOf(id, voters)
        .every((peers) => 2 * intact.filter(({ peer }) => peers.includes(peer)).length > peers.length)
    }
    return groups.length > 0 && groups.every(keepsQuorum)
  }

  #checkTolerance(node: VirtualNode): void {
    const machines = this.#machines
    const weak = groupsOf(machines).find((id) => toleranceOf(this.#context, id, (each) => machines.includes(each)) < 1)
    this.totals.add('deploys: readiness checks', 1)
    if (weak !== undefined)
      this.#context.violate('deploy', `${node.name} is ready, but partition ${weak} cannot lose a node`, node.name)
  }

  #retire(node: VirtualNode, { stop, drainUs }: Deploy): void {
    const { world } = this.#context
    const { name, driver } = node
    this.#retired.add(name)
    this.#lost.add(name)
    node.isGone = true
    if (stop === 'power-off')
      world.partition(
        [name],
        [...world.nodes.keys()].filter((other) => other !== name)
      )
    if (driver === undefined || stop === 'kill' || stop === 'power-off') return world.lose(name)
    if (stop === 'leave') {
      driver.changeMember(undefined, 'leave', { timeoutMs: LEAVE_DECISION_MS, whileRunning: true }, (failure) => {
        if (failure !== undefined) driver.drain()
      })
    } else driver.drain()
    world.events.after(drainUs, () => (stop === 'leave' ? world.lose(name) : world.stop(name)))
  }
}
