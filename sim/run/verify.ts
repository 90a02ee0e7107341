import { SYSTEM_PARTITION } from '../../src/base/index.ts'
import { defaultTuning } from '../../src/ports/index.ts'
import type { KvResponse, NodeCounts, PlanResponse } from '../../src/ports/index.ts'
import { checkByKey } from '../linearizability/index.ts'
import type { ClusterObserver } from '../observe/index.ts'
import { BRIEF_WORKLOADS } from '../scenario/scenario.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { StoreRun } from '../store/index.ts'
import { hasTwoPhaseSteps } from '../two-phase/index.ts'
import { SimulatedDriver } from '../world/virtual-node.ts'
import type { VirtualNode, World } from '../world/world.ts'
import { keyIn, findExcessiveAge } from './ages.ts'
import { findGrowthViolation } from './auto-partitions.ts'
import { describeLag } from './checks.ts'
import type { ClientWorkload } from './client-workload.ts'
import type { AdminCommandRunner } from './admin-command-runner.ts'
import { hasDamage } from './damage-injector.ts'
import { StalledPlanDetector } from './stalled-plan-detector.ts'
import { dispensableRelay, findRouteViolation, spareRelays } from './relays.ts'
import { checkMembershipConvergence } from './membership-convergence.ts'
import { groupsOf, hasIntactReplica, computeTolerance, findWeakGroup } from './safety.ts'
import { partitionsMaxOf } from './timeline.ts'
import { claimedZones, findClaimViolation, hasZones, findSpreadViolation } from './zones.ts'

/**
 * For each key: the linearizability checker's verdict, and the numbers of the key's operations in a valid order. If no
 * valid order contains all operations, `order` is the longest valid order that was found.
 */
export type Linearizations = ReadonlyMap<
  string,
  { readonly verdict: 'ok' | 'illegal' | 'unknown'; readonly order: readonly number[] }
>

export interface VerifyContext {
  readonly world: World
  readonly scenario: Scenario
  readonly clients: ClientWorkload
  readonly observer: ClusterObserver
  readonly commands: AdminCommandRunner
  readonly store?: StoreRun | undefined
  /** Nodes that are no longer expected to run: lost machines, and nodes that have left the cluster. */
  readonly lost: ReadonlySet<string>
  readonly masterChanges: number
  /** Runs `Scenario.longPauseUs`, if the scenario has one. */
  pauseLong?(): Promise<void>
  violate(invariant: string, text: string, node?: string): void
}

/**
 * If a clock drifts by more than this many parts per million, the data ages (staleness) that nodes report for local
 * reads are not checked.
 */
const DRIFT_PPM_MAX = 100_000
/**
 * After healing (the end of all injected faults), a write must succeed within this many election timeouts plus
 * `RECONNECT_MS`.
 */
const LIVENESS_ELECTIONS = 10
/**
 * If a node's cluster map lists no other running member, the node accepts a newer map from any peer, but only after a
 * delay (`src/node/cluster/map-trust.ts`). This is that delay in ms, plus a margin.
 */
const OUTDATED_MAP_MS = 65_000
/** The maximum number of retries of a failed read of a key, after the simulator has ended all faults. */
const READ_RETRIES_MAX = 10
/** Time limit for replicas to catch up, even if they need a snapshot, in virtual ms. */
const CATCH_UP_MS = 60_000
/** Time limit for a plan (a change of the number of partitions) to end if no node is missing, in virtual ms. */
const PLAN_MS = 120_000
/**
 * Time limit for replicas to spread over the zones, in virtual ms. It is long because replica placement avoids a link
 * that a master has reported as broken: for a minute, doubled with each further report.
 */
const BROKEN_LINK_MS = 300_000
/** The interval between requests about plans, and the timeout of each request, in virtual ms. */
const POLL_EVERY_MS = 5000
/**
 * Time limit for lost replicas and voters to be replaced and for leaving members to leave, in virtual ms.
 * `replaceAfterMs` is added to it.
 */
const RECOVERY_MS = 60_000
/**
 * Time allowed for a node to notice a silently broken connection and redial, on top of the election timeouts, in
 * virtual ms.
 */
const RECONNECT_MS = 15_000

const hasCheapLoad = ({ store }: Scenario): boolean =>
  store?.workloads.some((each) => BRIEF_WORKLOADS.includes(each)) === true

/**
 * Whether the run skips the slow final checks (membership, read staleness, one more split or merge), which would
 * dominate its cost.
 */
export const isBrief = (scenario: Scenario): boolean =>
  hasDamage(scenario) ||
  hasTwoPhaseSteps(scenario) ||
  hasCheapLoad(scenario) ||
  scenario.steps.some(({ action }) => ['pubsub', 'job-queue', 'pipelines'].includes(action.do))

/**
 * Checks what must hold after the simulator has ended all faults: writes succeed, every key can be read, all nodes
 * consider each other alive, every history is linearizable, and replicas are equal.
 */
export async function verify(context: VerifyContext): Promise<Linearizations> {
  const { world, scenario, clients, lost } = context
  const { expect } = scenario
  const beginUs = world.events.nowUs
  if (expect.heals) {
    await checkWrites(context)
    await checkSettings(context)
    await checkGrowth(context)
    await checkPlanEnds(context)
    await checkFaultTolerance(context)
    if (!(await world.until(() => clients.waitingCount === 0, 60_000)))
      context.violate('liveness', `${clients.waitingCount} requests never got a response`)
    await checkReads(context)
    const disagreement = isBrief(scenario) ? undefined : await checkMembershipConvergence(context)
    if (disagreement !== undefined) context.violate('membership', disagreement)
    await context.store?.verify(lost)
    addLateClears(context, beginUs)
    await context.pauseLong?.()
    const partitions =
      world
        .running()
        .find((node) => !lost.has(node.name))
        ?.driver?.partitions().length ?? scenario.partitions
    for (const partition of [...Array.from({ length: partitions }).keys(), SYSTEM_PARTITION]) {
      if (!(await settles(world, () => describeLag(world, partition, lost) === undefined, CATCH_UP_MS))) {
        context.violate('replicas-equal', `after healing: ${describeLag(world, partition, lost)}`)
      }
    }
    const compared = world
      .running()
      .filter((node) => !lost.has(node.name))
      .map((node) => node.name)
    // Wait for applied values to reach the disks before comparing the replicas.
    const areStored = await settles(world, () => context.observer.areEqual(compared), CATCH_UP_MS)
    // A frequent scrub may always log an entry between the write-backs of two replicas, which have fixed offsets.
    if (!areStored && (scenario.tuning.scrubIntervalMs ?? 0) > 0) {
      const writeBack = (): boolean => {
        for (const { driver } of world.running()) if (driver instanceof SimulatedDriver) driver.writeBack()
        return context.observer.areEqual(compared)
      }
      await settles(world, writeBack, CATCH_UP_MS)
    }
    context.observer.atEnd(compared, world.events.nowUs)
    const untrue = (): string | undefined => findStatusViolation(context, compared)
    if (!(await settles(world, () => untrue() === undefined, CATCH_UP_MS)))
      context.violate('status', `after healing, ${untrue()}`)
    const vague =
      isBrief(scenario) || hasExcessiveDrift(scenario)
        ? undefined
        : await findExcessiveAge(world, clients, compared, CATCH_UP_MS, scenario)
    if (vague !== undefined) context.violate('vague-age', `after healing, ${vague}`)
    for (const name of compared) {
      const unstoredBytes = (): number => world.node(name).driver?.status().storage.unstoredBytes ?? 0
      if (!(await settles(world, () => unstoredBytes() === 0, CATCH_UP_MS)))
        context.violate('all-stored', `${unstoredBytes()} bytes were applied but never reached the disk`, name)
      const left = (): string => describeLeaks(world.node(name).driver?.counts())
      if (!(await settles(world, () => left() === '', CATCH_UP_MS)))
        context.violate('counted-out', `nothing is in progress, but there are still ${left()}`, name)
    }
    if (world.network.hasHomes) await checkRelays(context)
    else if (hasZones(scenario)) await checkZones(context)
  } else await context.store?.verify(lost)
  if (clients.history.acknowledgedCount < expect.acknowledgedMin) {
    context.violate(
      'expectation',
      `${clients.history.acknowledgedCount} writes were acknowledged; at least ${expect.acknowledgedMin} should be`
    )
  }
  if (expect.masterChangesMax !== undefined && context.masterChanges > expect.masterChangesMax) {
    context.violate(
      'expectation',
      `mastership changed ${context.masterChanges} times; at most ${expect.masterChangesMax} are expected`
    )
  }
  const outOfOrder = clients.history.findRevisionViolation()
  if (outOfOrder !== undefined) context.violate('revision-order', outOfOrder)
  const repeated = clients.history.findRepeatedSet()
  if (repeated !== undefined) context.violate('applied-once', repeated)
  const tooOld = clients.history.findAgeViolation()
  if (tooOld !== undefined && !hasExcessiveDrift(scenario) && !replaysReplication(scenario))
    context.violate('stated-age', tooOld)
  return linearizable(context)
}

/**
 * Checks the nodes' direct and relayed connections. Then kills a relay node, if the reported failure tolerance allows
 * that, and checks that writes still succeed.
 */
async function checkRelays(context: VerifyContext): Promise<void> {
  const { world, lost, violate } = context
  const nodes = world.running().filter(({ name }) => !lost.has(name))
  if (!(await settles(world, () => findRouteViolation(world, nodes) === undefined, CATCH_UP_MS)))
    violate('routes', `after healing, ${findRouteViolation(world, nodes)}`)
  const relay = dispensableRelay(nodes)
  if (relay === undefined) return
  world.lose(relay.name)
  const left = nodes.filter((node) => node !== relay)
  const without = (_invariant: string, text: string): void => {
    violate('routes', `the relay ${relay.name} was killed, as the reported tolerance allowed: ${text}`)
  }
  await checkWrites({ ...context, lost: new Set([...lost, relay.name]), violate: without })
  if (!(await settles(world, () => findRouteViolation(world, left) === undefined, CATCH_UP_MS)))
    without('routes', `${findRouteViolation(world, left)}`)
}

/**
 * Checks the placement, and what the nodes say about zones and machines. Then kills one whose loss is reported as
 * tolerable, and checks that the cluster still works.
 */
async function checkZones(context: VerifyContext): Promise<void> {
  const { world, scenario, lost, violate } = context
  const nodes = (): VirtualNode[] => world.running().filter(({ name }) => !lost.has(name))
  const findViolation = (): string | undefined => findSpreadViolation(context, nodes())
  if (!(await settles(world, () => findViolation() === undefined, BROKEN_LINK_MS)))
    violate('zones', `after healing, ${findViolation()}`)
  const untrue = (): string | undefined => findClaimViolation(context, nodes())
  if (!(await settles(world, () => untrue() === undefined, CATCH_UP_MS)))
    violate('zone-claim', `after healing, ${untrue()}`)
  const claimed = claimedZones(nodes())
  const zone = claimed[scenario.steps.length % Math.max(1, claimed.length)]
  if (zone === undefined) return
  const { what, names: killed } = zone
  for (const name of killed) world.lose(name)
  const without: VerifyContext = {
    ...context,
    lost: new Set([...lost, ...killed]),
    violate(_invariant, text) {
      violate('zone-claim', `${what} was killed, which was said to be safe: ${text}`)
    }
  }
  await checkWrites(without)
  await checkReads(without)
}

/**
 * Adds a delete to the linearizability history for each key that was cleared since `sinceUs`. A clear with an unknown
 * outcome may take effect after its client has timed out, and delete the keys that `checkWrites` wrote. The store's own
 * checks verify that a client requested each clear.
 */
function addLateClears({ store, clients: { history } }: VerifyContext, sinceUs: number): void {
  for (const key of history.keys()) {
    for (const atUs of store?.clearedUs(key).filter((each) => each >= sinceUs) ?? []) {
      history.recordLost(
        history.call(
          { kind: 'delete', key, value: undefined, through: 'a late clear', timeoutUs: 0, consistency: 'linearizable' },
          atUs
        )
      )
    }
  }
}

/**
 * Whether a clock in the scenario drifts too much to check the data ages (staleness) that nodes report for local reads.
 * Nodes measure these ages with their own clocks.
 */
const hasExcessiveDrift = ({ clocks, steps }: Scenario): boolean =>
  [
    ...Object.values(clocks).map(({ driftPpm }) => driftPpm),
    ...steps.map(({ action }) => (action.do === 'clock-drift' ? action.ppm : 0))
  ].some((ppm) => Math.abs(ppm) > DRIFT_PPM_MAX)

/**
 * Whether the scenario replays replication frames. If so, the ages that nodes report for local reads are not checked. A
 * frame that was meant for one process may be replayed to the same node's next process, which mistakes it for a reply
 * to its own message (seed 800115). Real connections never deliver a frame to a later process. Scenarios replay such
 * frames only to test the logs.
 */
const replaysReplication = ({ steps }: Scenario): boolean =>
  steps.some(({ action }) => action.do === 'replay' && action.channel === 'replication')

/**
 * Finds a node whose reported failure tolerance or master is wrong although the cluster is idle. Returns undefined if
 * there is none.
 */
function findStatusViolation({ world, observer }: VerifyContext, compared: readonly string[]): string | undefined {
  const isPresent = ({ driver, isGone }: VirtualNode): boolean => driver !== undefined && !isGone
  const nodes = compared.map((name) => world.node(name))
  const tolerance = Math.max(
    0,
    Math.min(
      spareRelays(world, nodes),
      ...groupsOf(nodes).map((partition) =>
        computeTolerance({ world, observer }, partition, isPresent, (node) => hasIntactReplica(node, partition))
      )
    )
  )
  for (const { name, driver } of nodes) {
    const said = driver?.status().failureTolerance
    if (driver?.map() !== undefined && said !== tolerance)
      return `${name} says that ${said} nodes may be lost, but the number is ${tolerance}`
    for (const { partition, master } of driver?.partitions() ?? []) {
      const role = master === undefined ? 'unknown' : world.node(master).driver?.partitions()[partition]?.role
      if (role !== 'master')
        return `${name} says that the master of partition ${partition} is ${master}, which is ${role}`
    }
  }
  return undefined
}

/**
 * Lists a node's leaks: state kept for finished requests, and per-peer state with more entries than there are peers.
 * Empty if there are none.
 */
export function describeLeaks(counts: NodeCounts | undefined): string {
  if (counts === undefined) return ''
  const { inFlight, perPeer, peers } = counts
  return [
    ...Object.entries(inFlight).flatMap(([name, count]) => (count === 0 ? [] : `${count} ${name}`)),
    ...Object.entries(perPeer).flatMap(([name, count]) => (count <= peers ? [] : `${count} ${name} of ${peers} peers`))
  ].join(', ')
}

const hasEdits = ({ steps }: Scenario): boolean => steps.some(({ action }) => action.do === 'edit')

/**
 * Checks that the cluster's settings match the newest configuration file edit or operator command. Must run before any
 * check that itself issues operator commands.
 */
async function checkSettings({ world, scenario, commands, lost, violate }: VerifyContext): Promise<void> {
  const violation = hasEdits(scenario)
    ? await commands.settings.findViolation(() => world.running().filter(({ name }) => !lost.has(name)))
    : undefined
  if (violation !== undefined) violate('newest-request', `after healing, ${violation}`)
}

/**
 * Checks that a cluster with `partitions: auto` splits and balances its partitions by itself. Must run before any check
 * that changes the number of partitions.
 */
async function checkGrowth({ world, scenario, lost, violate }: VerifyContext): Promise<void> {
  if (!scenario.auto) return
  const { splitAfterMs, replaceAfterMs } = { ...defaultTuning, ...scenario.tuning }
  const limitMs = splitAfterMs + replaceAfterMs + BROKEN_LINK_MS
  const findViolation = (): string | undefined =>
    findGrowthViolation(
      world.running().filter(({ name }) => !lost.has(name)),
      !hasZones(scenario)
    )
  if (!(await settles(world, () => findViolation() === undefined, limitMs)))
    violate('growth', `${limitMs / 1000} s after healing, ${findViolation()}`)
}

/**
 * Checks that the scenario's plans were completed or reverted despite all faults, that every running node knows this,
 * and that a new plan works. A plan that makes no progress must report what it is waiting for.
 */
async function checkPlanEnds({ world, scenario, observer, lost, violate }: VerifyContext): Promise<void> {
  if (!scenario.steps.some(({ action }) => action.do === 'scale')) return
  const limitMs = PLAN_MS + 3 * (scenario.tuning.planStallMsMax ?? defaultTuning.planStallMsMax)
  const findViolation = (): string | undefined =>
    observer.findPlanViolation(
      world
        .running()
        .filter(({ name }) => !lost.has(name))
        .map(({ name }) => name)
    )
  const watch = new StalledPlanDetector(world, () => world.running().find(({ name }) => !lost.has(name))?.name)
  const hasEnded = (): boolean => {
    watch.tick()
    return findViolation() === undefined
  }
  const isOver = await settles(world, hasEnded, limitMs)
  if (watch.violation !== undefined) violate('plan', watch.violation)
  if (!isOver) {
    violate('plan', `${limitMs / 1000} s after healing, ${findViolation()}`)
    return
  }
  for (const node of world.running()) {
    let told = lost.has(node.name) ? undefined : await planReportedBy(world, node)
    // Wait while the node still reports a running scaling plan. A plan that was requested just before the faults ended
    // may have started only now.
    for (
      const untilMs = world.nowMs + limitMs;
      told !== undefined && world.nowMs < untilMs;
      told = await planReportedBy(world, node)
    )
      await world.run(POLL_EVERY_MS)
    if (told !== undefined)
      violate('status', `after healing no plan is running, but ${node.name} says: ${told}`, node.name)
  }
  if (isBrief(scenario)) return
  // Checks that the number of partitions can still be changed, whatever state the faults left behind. The scale request
  // is repeated, because an earlier one from the scenario may take effect late and override it.
  const goal = (world.running()[0]?.driver?.partitions().length ?? 0) > 2 ? 1 : 4
  const isPresent = (): boolean =>
    findViolation() === undefined &&
    world.running().every(({ name, driver }) => lost.has(name) || driver?.partitions().length === goal)
  let requestAtMs = 0
  let response = 'no response'
  const isDone = (): boolean => {
    const through = world.running().find(({ name }) => !lost.has(name))
    if (world.nowMs >= requestAtMs && findViolation() === undefined && !isPresent()) {
      requestAtMs = world.nowMs + POLL_EVERY_MS
      through?.driver?.scale(goal, { timeoutMs: POLL_EVERY_MS }, (failure) => {
        response = failure === undefined ? 'accepted' : JSON.stringify(failure)
      })
    }
    return isPresent()
  }
  // A lost member can block a merge of partitions until the cluster places that member's replicas on other nodes, after
  // `replaceAfterMs`.
  const nextMs = limitMs + (lost.size === 0 ? 0 : (scenario.tuning.replaceAfterMs ?? defaultTuning.replaceAfterMs))
  // Check that the cluster reaches the requested number of partitions. Skip this if a member is lost and the
  // configuration file names the nodes of each partition (`scenario.replicas` is 0): no other node can then replace the
  // lost member, so the cluster reverts the change.
  if ((lost.size === 0 || scenario.replicas > 0) && !(await settles(world, isDone, nextMs)))
    violate(
      'plan',
      `${nextMs / 1000} s after a healed cluster was told to scale to ${goal} partitions (${response}), ${findViolation() ?? 'it has others'}`
    )
}

/**
 * Queries a node for the plan status, at a time when no plan is running. Returns the response if it is wrong: an error,
 * or a report of a running plan. Returns undefined if the node reports no running plan, or has stopped or left in the
 * meantime.
 */
async function planReportedBy(world: World, node: VirtualNode): Promise<string | undefined> {
  const responses: PlanResponse[] = []
  node.driver?.plan({ partitions: undefined, timeoutMs: POLL_EVERY_MS }, (response) => {
    responses.push(response)
  })
  await world.until(() => responses.length > 0 || node.driver === undefined, 2 * POLL_EVERY_MS)
  const [told] = responses
  if (told === undefined || node.hasDeparted)
    return node.driver === undefined || node.hasDeparted ? undefined : 'nothing'
  if (told.kind === 'failed') return JSON.stringify(told.detail)
  const { state, left, waitingFor, partitions } = told.plan
  const isOver =
    (state === 'none' || state === 'done' || state === 'cancelled') &&
    left.length === 0 &&
    waitingFor === '' &&
    partitions.now === node.driver?.partitions().length
  return isOver ? undefined : JSON.stringify({ state, left, waitingFor, partitions })
}

/**
 * Checks that the remaining nodes have, on their own, restored as much fault tolerance as their number allows. Also
 * checks that every operator command got a response, and that each command that returned "done" took effect: for
 * example, that a removed member has left.
 */
async function checkFaultTolerance({
  world,
  scenario,
  observer,
  commands,
  lost,
  violate
}: VerifyContext): Promise<void> {
  const isPresent = ({ name, driver }: VirtualNode): boolean => driver !== undefined && !lost.has(name)
  const limitMs = RECOVERY_MS + (scenario.tuning.replaceAfterMs ?? defaultTuning.replaceAfterMs)
  const replicas = hasEdits(scenario)
    ? (world.running().find(isPresent)?.driver?.map()?.replicas ?? 0)
    : scenario.replicas
  const weak = (): string | undefined => findWeakGroup({ world, observer }, replicas, isPresent)
  if (!(await settles(world, () => weak() === undefined, limitMs)))
    violate('safety', `${limitMs / 1000} s after healing, ${weak()}`)
  const broken = (): string | undefined => commands.findViolation(world.running().filter(isPresent))
  if (!(await settles(world, () => broken() === undefined, limitMs)))
    violate('commands', `${limitMs / 1000} s after healing, ${broken()}`)
}

/**
 * Whether a node's cluster map is outdated, and lists no running member that could send it a newer one directly. Such a
 * node deliberately waits a minute before it accepts a map from an unlisted peer.
 */
function knowsOnlyLostMembers(world: World, { peer, address, driver }: VirtualNode): boolean {
  const { network } = world
  const map = driver?.map()
  if (map === undefined) return false
  const others = world.running().filter((other) => other.peer !== peer)
  const newer = others.filter((other) => (other.driver?.map()?.epoch ?? 0) > map.epoch)
  const informants = network.hasHomes ? newer.filter((other) => network.hasDirectRoute(address, other.address)) : others
  return newer.length > 0 && !informants.some((other) => map.members.some((member) => member.peer === other.peer))
}

/**
 * Checks that a write to every partition through every running node is acknowledged within ten election timeouts plus
 * `RECONNECT_MS`.
 */
async function checkWrites({ world, scenario, clients, lost, violate }: VerifyContext): Promise<void> {
  const limitMs = LIVENESS_ELECTIONS * (scenario.tuning.electionTimeoutMsMax ?? 2000) + RECONNECT_MS
  const isUp = (): boolean =>
    [...world.nodes.values()].every((node) => lost.has(node.name) || node.driver !== undefined)
  if (!(await settles(world, isUp, limitMs)))
    violate(
      'liveness',
      `after healing, ${[...world.nodes.values()]
        .filter((node) => node.driver === undefined && !lost.has(node.name))
        .map((node) => `${node.name} is not running (${node.fatal ?? 'never started'})`)
        .join(', ')}`
    )
  await settles(world, () => !world.running().some((node) => knowsOnlyLostMembers(world, node)), OUTDATED_MAP_MS)
  const startUs = world.events.nowUs
  // A resharding may still be in progress, so use the highest number of partitions that occurs in the scenario.
  const partitions = partitionsMaxOf(scenario)
  // Runs with one of `BRIEF_WORKLOADS` check only one node, because their clients have just written through all nodes.
  for (const node of world.running().slice(0, hasCheapLoad(scenario) || hasTwoPhaseSteps(scenario) ? 1 : undefined)) {
    for (let partition = 0; partition < partitions; partition++) {
      const key = keyIn(partition, partitions, node.name)
      for (let attempt = 0; node.driver !== undefined && !node.hasDeparted; attempt++) {
        let response: KvResponse | undefined | 'open' = 'open'
        const leftUs = startUs + limitMs * 1000 - world.events.nowUs
        if (leftUs <= 0) {
          violate(
            'liveness',
            `after healing, a write through ${node.name} was not acknowledged within ${limitMs / 1000} s`,
            node.name
          )
          return
        }
        clients.send(
          node,
          {
            kind: 'set',
            key,
            value: `probe-${attempt}`,
            through: node.name,
            timeoutUs: Math.min(leftUs, 5_000_000),
            consistency: 'linearizable'
          },
          (result) => {
            response = result
          }
        )
        await world.until(() => response !== 'open', 60_000)
        if (isDone(response)) break
        await world.run(20)
      }
    }
  }
}

const isDone = (response: KvResponse | undefined | 'open'): boolean =>
  typeof response === 'object' && response.kind === 'set'

/**
 * Reads every key that was ever used. With these reads, the linearizability checker notices a lost acknowledged write,
 * and a write that took effect although its response said "nothing was changed".
 */
async function checkReads({ world, clients, violate }: VerifyContext): Promise<void> {
  for (const [i, key] of [...clients.history.keys()].entries()) {
    for (let attempt = 0; ; attempt++) {
      const running = world.running()
      // A node may still be stopping, so the next attempt uses another node.
      const node = running[(i + attempt) % running.length]
      let response: KvResponse | undefined | 'open' = 'open'
      if (node === undefined) response = undefined
      else
        clients.send(
          node,
          {
            kind: 'get',
            key,
            value: undefined,
            through: node.name,
            timeoutUs: 10_000_000,
            consistency: 'linearizable'
          },
          (result) => {
            response = result
          }
        )
      await world.until(() => response !== 'open', 60_000)
      const got = response as KvResponse | undefined | 'open'
      if (typeof got === 'object' && got.kind !== 'failed') break
      if (attempt === READ_RETRIES_MAX) {
        violate(
          'liveness',
          `after healing, ${key} cannot be read${node === undefined ? '' : ` through ${node.name}`}: ${JSON.stringify(got)}`,
          node?.name
        )
        return // without this, each further key of the partition could take as long to fail
      }
      await world.run(200)
    }
  }
}

async function settles(world: World, condition: () => boolean, limitMs: number): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += 100) {
    if (condition()) return true
    await world.run(100)
  }
  return condition()
}

function linearizable({ clients, violate }: VerifyContext): Linearizations {
  const histories = clients.history.byKey()
  const result = checkByKey(histories)
  const linearizations = new Map<string, { verdict: 'ok' | 'illegal' | 'unknown'; order: readonly number[] }>()
  for (const [key, { verdict, order, offender }] of result.perKey) {
    const history = histories.get(key) ?? []
    linearizations.set(key, { verdict, order: order.map((position) => history[position]?.number ?? -1) })
    if (verdict === 'ok') continue
    const number = offender === undefined ? undefined : history[offender]?.number
    const blocked = number === undefined ? '' : `: no order explains ${clients.history.text(number)}`
    violate(
      'linearizability',
      `the history of ${key} is ${verdict === 'illegal' ? 'not linearizable' : 'too hard to decide'} (${history.length} operations)${blocked}`
    )
  }
  return linearizations
}
