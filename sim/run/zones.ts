/**
 * Checks of the placement in zones and on machines. They share no code with `src/core/placement`, and expect that the
 * nodes of a machine have the same zone.
 */
import { SYSTEM_PARTITION } from '../../src/base/index.ts'
import { buildOverview } from '../../src/health/index.ts'
import type { MapReport } from '../../src/ports/index.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { VirtualNode } from '../world/world.ts'
import { connectedGroups } from './replica-groups.ts'
import { groupsOf, hasIntactReplica, newestMap, computeTolerance } from './safety.ts'
import type { SafetyContext } from './safety.ts'

/** The polling interval, in virtual µs. Shorter than the time between two steps of a replica move. */
const WATCH_EVERY_US = 9000
/**
 * The scenario actions whose effect is confined to their target node: all other nodes stay suitable for replicas. Any
 * other action may affect all nodes.
 */
const CONFINED: ReadonlySet<string> = new Set(['start', 'crash', 'lose', 'leave', 'rezone', 'scale', 'cancel-plan'])

export const hasZones = ({ zones, steps }: Scenario): boolean =>
  Object.keys(zones).length > 0 || steps.some(({ action }) => action.do === 'rezone')

const LEVELS = ['zone', 'machine'] as const
type Level = (typeof LEVELS)[number]

const sharesMachine = (one: VirtualNode, other: VirtualNode): boolean =>
  one.zones.machine !== undefined && one.zones.machine === other.zones.machine
const sharesZone = (one: VirtualNode, other: VirtualNode): boolean =>
  sharesMachine(one, other) || (one.zones.zone !== undefined && one.zones.zone === other.zones.zone)
const countBeside = (nodes: readonly VirtualNode[], node: VirtualNode, shares = sharesZone): number =>
  nodes.filter((other) => other !== node && shares(node, other)).length
const hasMajorityInZone = (nodes: readonly VirtualNode[]): boolean =>
  nodes.some((node) => 2 * (1 + countBeside(nodes, node)) > nodes.length)
const text = (nodes: readonly VirtualNode[]): string =>
  nodes.map(({ name, zones }) => `${name} (${zones.zone ?? 'no zone'}, ${zones.machine ?? 'own machine'})`).join(', ')
const groupName = (id: number): string => (id === SYSTEM_PARTITION ? 'the cluster map' : `partition ${id}`)

/** Finds a node among `others` that, in place of `node`, would spread `nodes` more evenly: zones come first. */
function betterThan(
  node: VirtualNode,
  nodes: readonly VirtualNode[],
  others: readonly VirtualNode[]
): VirtualNode | undefined {
  const rest = nodes.filter((each) => each !== node)
  const gain = (other: VirtualNode, shares: typeof sharesZone): number =>
    countBeside(rest, node, shares) - countBeside(rest, other, shares)
  return others.find((other) => !nodes.includes(other) && (gain(other, sharesZone) || gain(other, sharesMachine)) > 0)
}

const desiredIn = ({ partitions, systemVoters }: MapReport): ReadonlyMap<number, readonly string[]> =>
  new Map([...partitions.map(({ id, replicas }) => [id, replicas] as const), [SYSTEM_PARTITION, systemVoters]])

/** The committed voters of a group, or undefined if one of them is not among `nodes`. */
function votersAmong(
  { observer }: SafetyContext,
  id: number,
  nodes: readonly VirtualNode[]
): VirtualNode[] | undefined {
  const [peers = []] = observer.votersOf(
    id,
    nodes.slice(0, 1).map(({ name }) => name)
  )
  const voters = nodes.filter(({ peer }) => peers.includes(peer))
  return voters.length === peers.length ? voters : undefined
}

/**
 * Finds changes that needlessly worsen the spread of replicas over zones. Considers only *steady* nodes: those that
 * have run since the warm-up, and whose removal was never requested. The coordinator has no reason to avoid them.
 */
export class ZoneSpreadChecker {
  readonly #context: SafetyContext
  readonly #coordinator: () => string | undefined
  readonly #violate: (text: string) => void
  /** The steady nodes (running since the warm-up, and not asked to leave), with their process numbers. */
  readonly #steady: Map<VirtualNode, number>
  /** Each node's zone settings at the start of the scenario. */
  readonly #zones: ReadonlyMap<VirtualNode, VirtualNode['zones']>
  #untilUs: number
  readonly #voters = new Map<number, readonly VirtualNode[] | undefined>()
  #map: MapReport | undefined

  constructor(
    context: SafetyContext,
    { steps }: Scenario,
    coordinator: () => string | undefined,
    violate: (text: string) => void
  ) {
    const { world } = context
    this.#context = context
    this.#coordinator = coordinator
    this.#violate = violate
    this.#steady = new Map(world.running().map((node) => [node, node.processNumber]))
    this.#zones = new Map([...world.nodes.values()].map((node) => [node, node.zones]))
    const ends = steps.map(({ when, action }) =>
      CONFINED.has(action.do) ? Infinity : when.kind === 'at' ? when.atUs : 0
    )
    this.#untilUs = world.events.nowUs + Math.min(Infinity, ...ends)
  }

  start(): void {
    const { world } = this.#context
    if (world.events.nowUs >= this.#untilUs) return
    const coordinator = world.nodes.get(this.#coordinator() ?? '')
    const map = coordinator?.driver?.map()
    for (const [node, processNumber] of this.#steady)
      if (node.processNumber !== processNumber) this.#steady.delete(node)
    if (coordinator !== undefined && map !== undefined) {
      // Do not check the replica placement decisions of a coordinator (the node that places replicas) whose process
      // started after the run's warm-up: it may mistake running nodes for absent ones.
      if (map !== this.#map) this.#checkPlacements(map, this.#steady.has(coordinator) ? this.#map : undefined)
      this.#map = map
      this.#checkSteps(map)
    }
    world.events.after(WATCH_EVERY_US, () => {
      this.start()
    })
  }

  /** To be called before a fault that is not `CONFINED`, and no step. */
  stop(): void {
    this.#untilUs = 0
  }

  /** The nodes with these names. Undefined if any of them has changed its zone, or was replaced. */
  #nodesOf(names: readonly string[]): VirtualNode[] | undefined {
    const nodes = names.flatMap((name) => this.#context.world.nodes.get(name) ?? [])
    return nodes.length === names.length && nodes.every((node) => this.#zones.get(node) === node.zones)
      ? nodes
      : undefined
  }

  /**
   * Checks that no new replica or voter was placed in a zone while a zone with fewer of the group's replicas had a
   * free, steady (never disturbed) node.
   */
  #checkPlacements(map: MapReport, before: MapReport | undefined): void {
    for (const node of this.#steady.keys())
      if (!map.members.some(({ peer, leaving }) => peer === node.peer && !leaving)) this.#steady.delete(node)
    if (before === undefined) return
    const earlier = desiredIn(before)
    for (const [id, names] of desiredIn(map)) {
      const nodes = (id === SYSTEM_PARTITION || map.replicas !== undefined ? this.#nodesOf(names) : undefined) ?? []
      // Skip groups whose master may have had a fault. It may have reported its link to a healthy member as broken, and
      // no replica is then placed on that member.
      const mayLead = (name: string): boolean => {
        const node = this.#context.world.nodes.get(name)
        return node?.isUp === true && !this.#steady.has(node)
      }
      if (earlier.get(id)?.some(mayLead) === true) continue
      for (const node of nodes) {
        const isNew = earlier.get(id)?.includes(node.name) === false
        const better = isNew ? betterThan(node, nodes, [...this.#steady.keys()]) : undefined
        // Placing the replica on this node is no violation, even though a better node was free, if the node is already
        // a Raft voter of this group. A reverted replica move restores the original voters, whatever their zones.
        if (better !== undefined && this.#context.observer.votersOf(id, [better.name])[0]?.includes(node.peer) !== true)
          this.#violate(
            `${groupName(id)} was given ${node.name}, and so is on ${text(nodes)}, although ${text([better])} was free`
          )
      }
    }
  }

  /**
   * Checks that moving replicas between nodes without injected faults never temporarily puts a majority of a
   * partition's voters in one zone, unless the old or the new placement has such a majority.
   */
  #checkSteps(map: MapReport): void {
    const steady = [...this.#steady.keys()]
    for (const [id, names] of desiredIn(map)) {
      const [before, voters] = [this.#voters.get(id), votersAmong(this.#context, id, steady)]
      // Two voters are a step of a move, not a placement, and tolerate the failure of no zone.
      if (voters?.length === 2) continue
      this.#voters.set(id, voters)
      if (
        before === undefined ||
        voters === undefined ||
        voters.length < 3 ||
        hasMajorityInZone(before) ||
        !hasMajorityInZone(voters)
      )
        continue
      const desired = this.#nodesOf(names.slice(0, names.length - 1 + (names.length % 2)))
      if (desired?.every((node) => steady.includes(node)) === true && !hasMajorityInZone(desired))
        this.#violate(
          `${groupName(id)} has the voters ${text(voters)} on its way from ${text(before)} to ${text(desired)}`
        )
    }
  }
}

/** The zone that most nodes prefer, or in a tie the first by name. */
function preferredBy(nodes: ReadonlyArray<{ readonly preferredZone?: string }>): string | undefined {
  const named = nodes.flatMap(({ preferredZone }) => preferredZone ?? []).sort()
  const countOf = (zone: string): number => named.filter((other) => other === zone).length
  return named.find((zone) => named.every((other) => countOf(other) <= countOf(zone)))
}

/**
 * Finds a node whose zone is wrong in the cluster map, a Raft group that could be spread more evenly over zones, or a
 * misplaced master.
 */
export function findSpreadViolation(context: SafetyContext, nodes: readonly VirtualNode[]): string | undefined {
  const map = newestMap(nodes)
  if (map === undefined) return 'no node has a map'
  // A lost member holds back an upgrade from cluster version 1, whose map has no machines.
  const isFirstVersion = nodes.every(({ driver }) => driver?.status().clusterVersion.current === 1)
  const levels = LEVELS.filter((level) => level !== 'machine' || !isFirstVersion)
  for (const { name, peer, zones } of nodes) {
    const member = map.members.find((each) => each.peer === peer)
    if (levels.some((level) => member?.[level] !== zones[level]) || member?.preferredZone !== zones.preferredZone)
      return `${name} was started with ${JSON.stringify(zones)}, but the map has ${JSON.stringify(member)}`
  }
  const preferred = preferredBy(map.members.filter(({ leaving }) => !leaving))
  const isPreferred = ({ zones }: VirtualNode): boolean => preferred !== undefined && zones.zone === preferred
  const reports = new Map(nodes.map((node) => [node, node.driver?.partitions() ?? []]))
  const mastered = (node: VirtualNode): number[] =>
    reports.get(node)?.flatMap(({ id, role }) => (role === 'master' ? id : [])) ?? []
  const groups = connectedGroups(map.partitions.map(({ replicas }) => replicas))
  for (const id of map.replicas === undefined ? [SYSTEM_PARTITION] : groupsOf(nodes)) {
    const voters = votersAmong(context, id, nodes)
    if (voters === undefined) continue // the group keeps a lost voter: no replacement exists
    const replicas = nodes.filter((node) =>
      reports.get(node)?.some((report) => report.id === id && report.role !== 'none')
    )
    for (const [group, others] of [
      [replicas, nodes],
      [voters, id === SYSTEM_PARTITION ? nodes : replicas]
    ] as const) {
      const [better] = group.flatMap((node) => betterThan(node, group, others) ?? [])
      if (better !== undefined) return `${groupName(id)} is on ${text(group)}, although ${text([better])} is free`
    }
    const master = voters.find((node) =>
      id === SYSTEM_PARTITION ? node.driver?.status().coordinator === node.name : mastered(node).includes(id)
    )
    const choices = (id === SYSTEM_PARTITION ? nodes : replicas).filter(isPreferred)
    if (choices.length === 0) continue
    if (master === undefined || !isPreferred(master))
      return `the master of ${groupName(id)} is ${master?.name}, although ${text(choices)} is in the preferred zone`
    // Find a node that is master of at least two fewer partitions than this master. Skip two-node clusters: their Raft
    // groups have one voter each, since a second would add no fault tolerance.
    // Also skip one of several replica groups that has no left-over member: it has one master.
    const group = groups.find((names) => names.includes(master.name))
    const idle =
      id === SYSTEM_PARTITION || nodes.length === 2 || (groups.length > 1 && group?.length === replicas.length)
        ? undefined
        : choices.find((node) => mastered(node).length + 1 < mastered(master).length)
    if (idle !== undefined)
      return `${master.name} is the master of ${groupName(id)}, although ${idle.name} has at least two masterships fewer`
  }
  return undefined
}

/** The overview that `gokeydb check` would get from a node. */
function readOverview({ driver }: VirtualNode): ReturnType<typeof buildOverview> | undefined {
  return (
    driver &&
    buildOverview({
      status: driver.status(),
      state: driver.clusterState(),
      surveyed: [],
      overdue: new Set(),
      planWaitsFor: '',
      certificate: undefined
    })
  )
}

/** The zones and machines whose failure `nodes[0]` reports as tolerable, each with those of `nodes` that it has. */
export function claimedZones(nodes: readonly VirtualNode[]): Array<{ what: string; names: string[] }> {
  const overview = nodes[0] && readOverview(nodes[0])
  return LEVELS.flatMap((level) =>
    (overview?.[`${level}s`] ?? []).flatMap(({ name, mayFail }) => {
      const names = nodes.flatMap((node) => (node.zones[level] === name ? node.name : []))
      return mayFail === true && names.length > 0 ? { what: `${level} ${name}`, names } : []
    })
  )
}

/**
 * Finds a node that reports wrongly, in its status or overview, whether the cluster can tolerate the failure of a zone
 * or a machine. The correct result is computed from the Raft voters stored on the disks.
 */
export const findClaimViolation = (context: SafetyContext, nodes: readonly VirtualNode[]): string | undefined =>
  findFalseClaim(context, nodes, 'zone') ?? findFalseClaim(context, nodes, 'machine')

function findFalseClaim(context: SafetyContext, nodes: readonly VirtualNode[], level: Level): string | undefined {
  const names = [...new Set(newestMap(nodes)?.members.flatMap((member) => member[level] ?? []))].sort()
  const truth = names.map((name) => ({
    name,
    mayFail: groupsOf(nodes).every(
      (id) =>
        computeTolerance(
          context,
          id,
          (node) => nodes.includes(node),
          (node) => node.zones[level] !== name && hasIntactReplica(node, id)
        ) >= 0
    )
  }))
  for (const node of nodes) {
    const overview = readOverview(node)
    const warns = overview?.health.findings.some(({ code }) => code === `${level}_needed`)
    const mayWarn = truth.length > 1 && (level === 'zone' || overview?.failureTolerance !== 0)
    for (const said of [node.driver?.status()[`${level}s`] ?? [], overview?.[`${level}s`] ?? []])
      if (JSON.stringify(said) !== JSON.stringify(truth))
        return `${node.name} says ${JSON.stringify(said)}, but ${JSON.stringify(truth)} is true`
    if (warns !== (mayWarn && truth.some(({ mayFail }) => !mayFail)))
      return `${node.name} says "${overview?.health.summary}", but ${JSON.stringify(truth)} is true`
  }
  return undefined
}
