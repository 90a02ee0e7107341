import { editsOf } from './mutant.js'
import type { Mutant } from './mutant.js'
import { buildMutant } from './build-mutant.js'
import type { Checkout, MutantBuild } from './build-mutant.js'
import { simulate } from './simulator.js'
import type { RunRange, Verdict } from './simulator.js'
import { scenarioFile } from './scenario-file.js'
import { runTestFile, type TestResult } from './test-file.js'

/** The result for one mutant (a planted bug). */
export interface Outcome {
  readonly mutant: Mutant
  readonly result:
    | { readonly kind: 'killed'; readonly by: string; readonly invariant: string; readonly text: string }
    | { readonly kind: 'survived'; readonly seeds: number }
    | { readonly kind: 'unclear'; readonly reason: string }
  readonly seconds: number
}

/** The run that detected a mutant the last time. */
export interface RecordedRun {
  /** Whether it ran the mutant's own scenario, rather than a random one. */
  readonly hasScenario: boolean
  readonly seed: number
}

/** Number of seeds with which a mutant's own scenario is run before random scenarios are tried. */
const SCENARIO_SEEDS = 10
/**
 * Seeds are run in groups, because starting a process takes half a second. The group size doubles from the minimum up
 * to the maximum.
 */
const GROUP_SEEDS_MIN = 5
const GROUP_SEEDS_MAX = 80

/**
 * The unmodified program, for comparison. If it fails the same run, then that failure is no evidence that the mutant
 * was detected.
 */
export class BaselineRunner {
  readonly #simulator: string
  readonly #verdicts = new Map<string, Promise<Verdict>>()
  /** The simulator runs that fail even without a planted bug (false alarms): the failure, by seed or scenario. */
  readonly alarms = new Map<string, string>()

  constructor(simulator: string) {
    this.#simulator = simulator
  }

  /** Whether a simulation run passes on the unmodified code, without any planted bug (mutant). */
  async passes(run: RunRange): Promise<boolean> {
    const name = nameOf(run, run.from)
    let verdict = this.#verdicts.get(name)
    if (verdict === undefined) {
      verdict = simulate(this.#simulator, { ...run, count: 1 })
      this.#verdicts.set(name, verdict)
    }
    const said = await verdict
    if (said.kind === 'failed') this.alarms.set(name, `${said.invariant}: ${said.text}`)
    else if (said.kind === 'unfinished') this.alarms.set(name, said.reason)
    return said.kind === 'passed'
  }

  /**
   * Whether two simulator processes produce identical runs for the same seeds, on the code without any planted bug
   * (mutant).
   */
  async isDeterministic(runs: RunRange): Promise<boolean> {
    const first = await simulate(this.#simulator, runs)
    const second = await simulate(this.#simulator, runs)
    const isSame = first.kind === 'passed' && second.kind === 'passed' && first.traceHash === second.traceHash
    if (!isSame) this.alarms.set(rangeOf(runs), 'two processes ran these seeds differently, or did not finish')
    return isSame
  }

  /**
   * Runs the simulator with seeds 1 … `count` on the code without any mutant (planted bug), and records every failure
   * in `alarms`.
   */
  async runSeeds(count: number): Promise<void> {
    for (let from = 1; from <= count;) {
      const group = Math.min(GROUP_SEEDS_MAX, count - from + 1)
      const verdict = await simulate(this.#simulator, { scenario: undefined, from, count: group })
      if (verdict.kind === 'unfinished')
        this.alarms.set(rangeOf({ scenario: undefined, from, count: group }), verdict.reason)
      if (verdict.kind === 'failed') this.alarms.set(String(verdict.seed), `${verdict.invariant}: ${verdict.text}`)
      from = verdict.kind === 'failed' ? verdict.seed + 1 : from + group
    }
  }
}

export interface MutantTestOptions {
  readonly checkout: Checkout
  readonly control: BaselineRunner
  /**
   * The maximum number of simulation seeds to try on each mutant (planted bug), even if the mutant's own limit is
   * higher.
   */
  readonly seedsMax: number
  /** Is tried first, because the search for it may have taken hundreds of seeds. */
  readonly recorded?: RecordedRun | undefined
  /** Called with the number of seeds that a mutant has survived so far. */
  readonly survived: (mutant: Mutant, seeds: number) => void
}

/** Applies a mutant, and searches for a run that detects it. */
export async function testMutant(mutant: Mutant, options: MutantTestOptions): Promise<Outcome> {
  const startMs = performance.now()
  const planted = await buildMutant(options.checkout, editsOf(mutant))
  try {
    const result =
      mutant.testFile === undefined
        ? await search(mutant, planted.simulator, options)
        : await compareTestRuns(options.checkout, mutant.testFile, planted)
    return { mutant, result, seconds: (performance.now() - startMs) / 1000 }
  } finally {
    planted.remove()
  }
}

/** The result of each test file without a mutant. Many mutants share a file. */
const baselineResults = new Map<string, Promise<TestResult>>()

/**
 * Runs a test file with the mutant (a planted bug) and, if it fails, without it. The mutant counts as detected only if
 * the file passes without it.
 */
async function compareTestRuns(checkout: Checkout, file: string, planted: MutantBuild): Promise<Outcome['result']> {
  const result = await runTestFile(checkout, file, planted)
  if (result.kind === 'passed') return { kind: 'survived', seeds: 0 }
  if (result.kind === 'unfinished') return { kind: 'unclear', reason: result.reason }
  if (!baselineResults.has(file)) baselineResults.set(file, runTestFile(checkout, file))
  const control = await baselineResults.get(file)!
  if (control.kind !== 'passed') return { kind: 'unclear', reason: `${file} also fails without the mutant` }
  return { kind: 'killed', by: file, invariant: 'test', text: result.testName }
}

async function search(
  mutant: Mutant,
  simulator: string,
  { checkout, control, seedsMax, recorded, survived }: MutantTestOptions
): Promise<Outcome['result']> {
  const seeds = Math.min(mutant.seedsMax, seedsMax)
  const scenario = mutant.scenario === undefined ? undefined : scenarioFile(checkout.root, mutant.scenario)
  const random = { scenario: undefined, scenarioKind: mutant.scenarioKind, segments: mutant.segments }
  if (recorded !== undefined && recorded.seed > 1 && recorded.seed <= seedsMax) {
    const run = { ...(recorded.hasScenario ? { scenario } : random), from: recorded.seed, count: 1 }
    const found = await searchRange(mutant, simulator, control, run)
    if (found?.kind === 'killed') return found
  }
  if (scenario !== undefined) {
    const found = await searchRange(mutant, simulator, control, { scenario, from: 1, count: SCENARIO_SEEDS })
    if (found !== undefined) return found
  }
  let group = GROUP_SEEDS_MIN
  for (let from = 1; from <= seeds; group = Math.min(group * 2, GROUP_SEEDS_MAX)) {
    const count = Math.min(group, seeds - from + 1)
    const found = await searchRange(mutant, simulator, control, { ...random, from, count })
    if (found !== undefined) return found
    from += count
    survived(mutant, from - 1)
  }
  return { kind: 'survived', seeds }
}

/**
 * Searches a range of simulator runs for one that fails with the mutant (a planted bug) but passes without it. Returns
 * undefined if there is none.
 */
async function searchRange(
  mutant: Mutant,
  simulator: string,
  control: BaselineRunner,
  runs: RunRange
): Promise<Outcome['result'] | undefined> {
  const end = runs.from + runs.count
  for (let from = runs.from; from < end;) {
    const rest = { ...runs, from, count: end - from }
    const verdict = await simulate(simulator, rest)
    if (verdict.kind === 'unfinished') return { kind: 'unclear', reason: verdict.reason }
    if (verdict.kind === 'passed')
      return mutant.twice === true ? await compareTraces(simulator, control, rest, verdict.traceHash) : undefined
    if (await control.passes({ ...runs, from: verdict.seed })) {
      return { kind: 'killed', by: nameOf(runs, verdict.seed), invariant: verdict.invariant, text: verdict.text }
    }
    from = verdict.seed + 1
  }
  return undefined
}

/**
 * Tests a mutant (a planted bug) for nondeterminism: runs the same seeds again in a second process. The mutant is
 * detected if the trace hash differs from `traceHash`, while the unmodified program is deterministic.
 */
async function compareTraces(
  simulator: string,
  control: BaselineRunner,
  runs: RunRange,
  traceHash: string
): Promise<Outcome['result'] | undefined> {
  const again = await simulate(simulator, runs)
  if (again.kind === 'unfinished') return { kind: 'unclear', reason: again.reason }
  if (again.kind === 'passed' && again.traceHash === traceHash) return undefined
  if (!(await control.isDeterministic(runs))) return undefined
  return {
    kind: 'killed',
    by: rangeOf(runs),
    invariant: 'trace-hash',
    text: 'two processes ran these seeds differently'
  }
}

const rangeOf = ({ from, count }: RunRange): string => `${from} … ${from + count - 1}`

/** A run's name in the table of results: its seed, or its scenario and seed. */
function nameOf({ scenario, scenarioKind, segments }: RunRange, seed: number): string {
  return scenario === undefined
    ? `${segments === true ? 'segments ' : ''}${scenarioKind === undefined ? '' : `${scenarioKind} `}${seed}`
    : `${/([^/\\]+)\.yaml$/.exec(scenario)?.[1] ?? scenario} (${seed})`
}
