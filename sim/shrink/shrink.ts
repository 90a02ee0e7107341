import { calmLink } from '../network/link-options.ts'
import { runScenario } from '../run/index.ts'
import type { RunResult } from '../run/index.ts'
import { lateMax, WORKLOADS } from '../scenario/index.ts'
import type { Scenario, Step } from '../scenario/scenario.ts'

export interface ShrinkOptions {
  readonly seed: string
  /** Maximum number of runs. With more runs, the result is smaller; with fewer, it is found sooner. */
  readonly runsMax: number
  /** Called after every run, with the number of runs so far and the number of steps still in the scenario. */
  readonly progress?: (runs: number, events: number) => void
}

export interface Shrunk {
  readonly scenario: Scenario
  /** The invariant that the shrunken scenario still violates. */
  readonly invariant: string
  /** The total number of fault steps and client operations, before and after shrinking. */
  readonly eventsBefore: number
  readonly eventsAfter: number
  readonly runs: number
}

/**
 * `withOperations` turns client operations into scenario steps, whose ids start at this number. All other steps have
 * lower ids.
 */
const OPERATION_ID_MIN = 100_000
/** How long a shortened run continues after the invariant was violated, in µs of virtual time. */
const MARGIN_US = 200_000

/**
 * Reduces a failing scenario to what the failure needs (delta debugging: Zeller and Hildebrandt,
 * "Simplifying and Isolating Failure-Inducing Input", IEEE TSE 2002). First, the random client operations become
 * explicit steps of the scenario. Then steps, options, partitions and nodes are removed as long as the same invariant
 * is still violated. Each step and each network link has its own random number stream, so removing one step or link
 * does not change the numbers that the others draw.
 */
export async function shrink(scenario: Scenario, first: RunResult, options: ShrinkOptions): Promise<Shrunk> {
  const violation = first.violations[0]
  if (violation === undefined) throw new Error('a run without a violation cannot be shrunk')
  const { invariant } = violation
  const eventsBefore = scenario.steps.length + first.operations
  let runs = 0
  let best = scenario

  const fails = async (candidate: Scenario): Promise<boolean> => {
    if (runs >= options.runsMax) return false
    runs++
    const result = await runScenario(candidate, { seed: options.seed, stopAtFirst: true })
    options.progress?.(runs, best.steps.length)
    return result.violations.some((each) => each.invariant === invariant)
  }
  const accept = async (candidate: Scenario): Promise<boolean> => {
    if (!(await fails(candidate))) return false
    best = candidate
    return true
  }

  const explicit = withOperations(scenario, first)
  if (!(await accept(explicit))) best = scenario
  const brokenAfterUs = violation.atUs - first.warmUpEndUs
  if (brokenAfterUs > 0 && brokenAfterUs + MARGIN_US < best.durationUs)
    await accept(cutShort(best, brokenAfterUs + MARGIN_US))
  await leaveOutSteps(() => best, accept)
  for (const simpler of simplifications) {
    for (let candidate = simpler(best); candidate !== undefined; candidate = simpler(best)) {
      if (!(await accept(candidate))) break
    }
  }
  await leaveOutSteps(() => best, accept)
  const name = `shrunk ${options.seed}`
  const about = `The scenario of seed ${options.seed}, reduced from ${eventsBefore} events to those needed to break the invariant "${invariant}". The violation: ${violation.text.split('\n')[0]}`
  return {
    scenario: { ...best, name, about, seed: options.seed },
    invariant,
    eventsBefore,
    eventsAfter: best.steps.length + (best.clients === undefined ? 0 : first.operations),
    runs
  }
}

/**
 * Returns the scenario with its random client load replaced by explicit steps, one for each operation that the first
 * run sent.
 */
function withOperations(scenario: Scenario, first: RunResult): Scenario {
  const operations = first.history
    .requests()
    .filter(({ calledUs }) => calledUs >= first.warmUpEndUs && calledUs < (first.healedUs ?? Infinity))
  const steps = operations.map(({ number, calledUs, request }): Step => {
    const { key, value, through, timeoutUs, kind, consistency } = request
    const when = { kind: 'at', atUs: calledUs - first.warmUpEndUs } as const
    const id = OPERATION_ID_MIN + number
    switch (kind) {
      case 'set':
        return { id, when, action: { do: 'set', key, value: value ?? '', through, timeoutUs, response: undefined } }
      case 'delete':
        return { id, when, action: { do: 'delete', key, through, timeoutUs, response: undefined } }
      case 'get':
        return { id, when, action: { do: 'get', key, through, consistency, timeoutUs, response: undefined } }
    }
  })
  return { ...scenario, clients: undefined, steps: [...scenario.steps, ...steps] }
}

function cutShort(scenario: Scenario, durationUs: number): Scenario {
  const isDue = ({ when }: Step): boolean => (when.kind === 'at' ? when.atUs : when.fromUs) < durationUs
  return { ...scenario, durationUs, steps: scenario.steps.filter(isDue) }
}

/** The algorithm ddmin: tries to remove chunks of steps, first large ones, then smaller ones. */
async function leaveOutSteps(
  current: () => Scenario,
  accept: (candidate: Scenario) => Promise<boolean>
): Promise<void> {
  for (let size = Math.ceil(current().steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let from = 0; from < current().steps.length;) {
      const { steps } = current()
      if (!(await accept({ ...current(), steps: [...steps.slice(0, from), ...steps.slice(from + size)] }))) from += size
    }
  }
}

/** Each function simplifies a scenario in one way, and returns undefined if there is nothing to simplify. */
const simplifications: ReadonlyArray<(scenario: Scenario) => Scenario | undefined> = [
  ...WORKLOADS.map(
    (workload) =>
      ({ store, ...scenario }: Scenario) =>
        store === undefined || store.workloads.length < 2 || !store.workloads.includes(workload)
          ? undefined
          : { ...scenario, store: { ...store, workloads: store.workloads.filter((name) => name !== workload) } }
  ),
  ({ store, ...scenario }) =>
    store === undefined || store.operationsPerSecond < 10
      ? undefined
      : { ...scenario, store: { ...store, operationsPerSecond: Math.floor(store.operationsPerSecond / 2) } },
  (scenario) => (scenario.longPauseUs === undefined ? undefined : { ...scenario, longPauseUs: undefined }),
  (scenario) => (scenario.isProduction === undefined ? undefined : { ...scenario, isProduction: undefined }),
  (scenario) => (scenario.circuitRelay === undefined ? undefined : { ...scenario, circuitRelay: undefined }),
  (scenario) => (scenario.segments === undefined ? undefined : { ...scenario, segments: undefined }),
  (scenario) => (Object.keys(scenario.clocks).length === 0 ? undefined : { ...scenario, clocks: {} }),
  (scenario) => (scenario.late.length === 0 ? undefined : { ...scenario, late: [] }),
  (scenario) => (Object.keys(scenario.slowness).length === 0 ? undefined : { ...scenario, slowness: {} }),
  (scenario) => (scenario.addresses === 1 ? undefined : { ...scenario, addresses: 1 }),
  (scenario) => (isCalm(scenario) ? undefined : { ...scenario, network: calmLink }),
  (scenario) => (scenario.turnUs === 20 ? undefined : { ...scenario, turnUs: 20 }),
  (scenario) =>
    scenario.disk.flushUsMax <= 400 ? undefined : { ...scenario, disk: { flushUsMin: 100, flushUsMax: 400 } },
  (scenario) => (Object.keys(scenario.tuning).length === 0 ? undefined : { ...scenario, tuning: {} }),
  (scenario) => (scenario.partitions === 1 ? undefined : { ...scenario, partitions: scenario.partitions / 2 }),
  (scenario) => (scenario.groups === undefined ? undefined : { ...scenario, groups: undefined }),
  (scenario) =>
    scenario.nodes <= (scenario.alike?.expected ?? 1) ||
    scenario.groups !== undefined ||
    scenario.late.length > lateMax(scenario.nodes - 1) ||
    mentions(scenario, `node${scenario.nodes}`)
      ? undefined
      : withoutLastNode(scenario)
]

const withoutLastNode = (scenario: Scenario): Scenario => ({
  ...scenario,
  nodes: scenario.nodes - 1,
  zones: Object.fromEntries(Object.entries(scenario.zones).filter(([name]) => name !== `node${scenario.nodes}`)),
  joiners: scenario.joiners.filter((name) => name !== `node${scenario.nodes}`)
})

const isCalm = ({ network }: Scenario): boolean => JSON.stringify(network) === JSON.stringify(calmLink)

const mentions = ({ steps, clocks, slowness, late, segments, expect }: Scenario, name: string): boolean =>
  JSON.stringify([steps, clocks, slowness, late, segments, expect]).includes(`"${name}"`)
