import type { Fault } from '../../ports/index.ts'

/** The maximum number of nodes that the simulator supports (`sim/scenarios/README.md`). */
const NODES_MAX = 16
const FIRST_STEP_MS = 2000
/**
 * The longest gap between two steps of a generated simulator scenario while no fault is active. The scenario also runs
 * this long after its last step.
 */
export const IDLE_MS_MAX = 5000
/**
 * Caps the gap between two steps of a generated simulator scenario while a fault is active. It is long enough for all
 * elections to finish, and for an unresponsive member to be declared dead.
 */
export const FAULTY_MS_MAX = 30_000

/** A cluster as its configuration file describes it. */
export interface Layout {
  readonly names: readonly string[]
  readonly partitions: number
  /** The replica groups, each with its preferred master first. Undefined if the coordinator places the replicas. */
  readonly groups: ReadonlyArray<readonly string[]> | undefined
  readonly replicas: number
}

/** Why no scenario can be generated, or undefined if one can. */
export function scenarioError({ names }: Layout, faults: readonly Fault[]): string | undefined {
  if (names.length > NODES_MAX)
    return `the simulator runs at most ${NODES_MAX} nodes, and this cluster has ${names.length}`
  return faults.length === 0 ? 'no fault has been caused yet' : undefined
}

interface Event {
  readonly fault: Fault
  readonly isEnd: boolean
  atMs: number
}

/**
 * Formats the faults as a YAML file for `gokeydb sim --scenario`. Faults that are still active end after the last step.
 * May only be called if `scenarioError` returns undefined.
 */
export function scenarioYaml(layout: Layout, faults: readonly Fault[], nowMs: number): string {
  const { names, partitions, groups, replicas } = layout
  const simulated = (name: string): string => `node${names.indexOf(name) + 1}`
  const renamed = names.filter((name) => name !== simulated(name)).map((name) => `${name} is ${simulated(name)}`)
  const events = buildEvents(faults, nowMs)
  const cutOff = new Set<string>()
  const actionsOf = ({ fault, isEnd, atMs }: Event): string[] => {
    const node = simulated(fault.node)
    if (fault.kind === 'kill') return [isEnd ? `start: ${node}` : `crash: {node: ${node}, loses: nothing}`]
    if (fault.kind === 'freeze') {
      const endMs = events.findLast((event) => event.fault === fault)?.atMs ?? atMs
      return isEnd ? [] : [`pause: {node: ${node}, for: ${Math.max(1, endMs - atMs)}ms}`]
    }
    if (!isEnd) {
      cutOff.add(node)
      return [`isolate: ${node}`]
    }
    cutOff.delete(node)
    return ['heal:', ...[...cutOff].map((other) => `isolate: ${other}`)] // the simulator can only end all cuts together
  }
  return [
    'about: |-',
    '  Saved from the fault lab of "gokeydb local". Long times between steps are shortened.',
    ...(renamed.length === 0 ? [] : [`  The simulator numbers its nodes: ${renamed.join(', ')}.`]),
    `nodes: ${names.length}`,
    `partitions: ${2 ** Math.floor(Math.log2(partitions))}`, // rounded down: it may not be a power of two while scaling
    groups === undefined
      ? `replicas: ${replicas}`
      : `groups: [${groups.map((group) => `[${group.map(simulated).join(', ')}]`).join(', ')}]`,
    'clients: 50/s',
    'steps:',
    ...events.flatMap((event) => actionsOf(event).flatMap((action) => [`  - at: ${event.atMs}ms`, `    ${action}`])),
    `duration: ${(events.at(-1)?.atMs ?? 0) + IDLE_MS_MAX}ms`,
    'expect: {acknowledged-min: 1}',
    ''
  ].join('\n')
}

/**
 * The start and end events of the injected faults, sorted. Their real times are converted to times in the simulator's
 * scenario, in which long gaps between events are shortened.
 */
function buildEvents(faults: readonly Fault[], nowMs: number): Event[] {
  const lastMs = Math.max(...faults.map(({ atMs, endedAtMs }) => endedAtMs ?? atMs))
  const overMs = Math.max(nowMs, lastMs + IDLE_MS_MAX)
  const events = faults
    .flatMap((fault): Event[] => [
      { fault, isEnd: false, atMs: fault.atMs },
      { fault, isEnd: true, atMs: fault.endedAtMs ?? overMs }
    ])
    .sort((one, other) => one.atMs - other.atMs)
  let realMs = events[0]?.atMs ?? 0
  let shortenedMs = FIRST_STEP_MS
  let activeCount = 0
  for (const event of events) {
    shortenedMs += Math.min(event.atMs - realMs, activeCount > 0 ? FAULTY_MS_MAX : IDLE_MS_MAX)
    realMs = event.atMs
    event.atMs = shortenedMs
    activeCount += event.isEnd ? -1 : 1
  }
  return events
}
