import { SYSTEM_PARTITION } from '../../src/base/index.ts'
import { measureImpact } from '../failure-table/index.ts'
import type { Failure, Impact } from '../failure-table/index.ts'
import { combineProfiles, onSegments } from '../nemesis/index.ts'
import type { ProfileName } from '../nemesis/index.ts'
import type { Violation } from '../observe/index.ts'
import { escapeShell } from '../report/escape.ts'
import { runScenario } from '../run/index.ts'
import type { RunOptions, RunResult, RunSink } from '../run/index.ts'
import { readScenario } from '../scenario/index.ts'
import type { Scenario, Workload } from '../scenario/index.ts'
import { summarize } from '../summary/index.ts'
import type { Summary } from '../summary/index.ts'
import { commandName } from './command-name.ts'
import { loadScenario } from './files.ts'
import { print } from './output.ts'
import { TraceSink } from './trace-sink.ts'

/** The default length of the period in which a run injects faults, in µs of virtual time. */
const TIME_US_DEFAULT = 10_000_000

/** The options of one run. */
export interface Job {
  readonly seed: string
  /** A scenario file, or undefined if the scenario is drawn from the seed. */
  readonly file: string | undefined
  /** All profiles (scenario features) of this run. With a scenario file, only `segments` is possible. */
  readonly profiles: readonly ProfileName[]
  /** The store workload selected by `--store KIND`. */
  readonly workload: Workload | undefined
  readonly timeUs: number | undefined
  readonly operationsPerSecond: number | undefined
  readonly nodes: number | undefined
  /** Whether the run ends at its first violation. */
  readonly stopAtFirst?: boolean
  /** Whether the steps of a file may do nothing. Those of a random scenario always may. */
  readonly allowsSkips?: boolean
  /** A row of the table of failures, which brings its own scenario. */
  readonly failure?: Failure
}

export const failureJob = (failure: Failure, seed: string): Job => ({
  seed,
  failure,
  file: `${failure.id}.yaml`,
  profiles: [],
  workload: undefined,
  timeUs: undefined,
  operationsPerSecond: undefined,
  nodes: undefined
})

/** The result of a job, as plain data that a worker process can send. */
export interface JobResult {
  readonly seed: string
  /** Texts of the form `invariant: at … ms on node: text`, in the order in which the violations were found. */
  readonly violations: readonly string[]
  readonly traceHash: string
  readonly virtualUs: number
  readonly operations: number
  /** What clients saw. Undefined for a random scenario. */
  readonly summary: Summary | undefined
  /** See `RunResult.lostKeyCount`. */
  readonly lostKeyCount: number
  /** Undefined unless the job has a `failure`. */
  readonly impact: Impact | undefined
  /**
   * Statistics of the run, by name: which scenario features (profiles) it had, and how often each kind of client, fault
   * and log event occurred.
   */
  readonly totals: Readonly<Record<string, number>>
  /** The scenario's options as JSON, with the list of steps replaced by its length. */
  readonly options: string
  /** The command that repeats the run. */
  readonly replayCommand: string
}

export function buildScenario({ seed, file, profiles, timeUs, failure, ...options }: Job): Scenario {
  if (file === undefined) return combineProfiles(seed, profiles, { ...options, durationUs: timeUs ?? TIME_US_DEFAULT })
  const loaded = failure === undefined ? loadScenario(file) : readScenario(failure.source, file)
  if ('errors' in loaded) throw new Error(`${file} is invalid: ${JSON.stringify(loaded.errors)}`)
  const scenario = { ...loaded.scenario, durationUs: timeUs ?? loaded.scenario.durationUs }
  return profiles.includes('segments') ? onSegments(seed, scenario) : scenario
}

/**
 * Returns a count of 1 for each feature (profile) of a job's random scenario, for the "seeds by profile" totals. The
 * profile `segments` counts whenever the nodes use the real segment log, even if another profile enabled that.
 */
function countProfiles({ file, profiles }: Job, { segments }: Scenario): JobResult['totals'] {
  if (file !== undefined) return {}
  const names = segments === undefined ? profiles : [...profiles, 'segments']
  return Object.fromEntries(names.map((name) => [`seeds by profile: ${name}`, 1]))
}

export async function runJob(job: Job, { trace }: { readonly trace: boolean }): Promise<JobResult> {
  const scenario = buildScenario(job)
  const isFile = job.file !== undefined
  const sink = trace ? new TraceSink({ write: print }, isFile) : undefined
  const result = await runOnce(job, scenario, { stopAtFirst: job.stopAtFirst === true, ...(sink && { sink }) })
  sink?.flush()
  const originUs = isFile ? result.warmUpEndUs : 0
  return {
    seed: job.seed,
    violations: result.violations.map((each) => formatViolation({ ...each, atUs: each.atUs - originUs })),
    traceHash: result.traceHash,
    virtualUs: result.virtualUs,
    operations: result.operations,
    summary: isFile ? summarize(result.timeline()) : undefined,
    lostKeyCount: result.lostKeyCount,
    impact: job.failure && measureImpact(result, job.failure.period),
    totals: { ...result.totals, ...countProfiles(job, scenario) },
    options: formatOptions(scenario),
    replayCommand: formatReplayCommand(job)
  }
}

export async function runOnce(
  job: Job,
  scenario: Scenario,
  options: Omit<RunOptions, 'seed'> & { readonly sink?: RunSink }
): Promise<RunResult> {
  const hasFileTimes = job.file !== undefined
  const isStrict = hasFileTimes && job.allowsSkips !== true
  return await runScenario(scenario, { isStrict, hasFileTimes, ...options, seed: job.seed })
}

export const formatViolation = ({ invariant, atUs, node, partition, text }: Violation): string =>
  `${invariant}: at ${atUs / 1000} ms${node === undefined ? '' : ` on ${node}`}${partition === undefined ? '' : ` (${partition === SYSTEM_PARTITION ? 'system' : `partition ${partition}`})`}: ${text}`

function formatOptions({
  nodes,
  partitions,
  replicas,
  groups,
  tuning,
  network,
  disk,
  segments,
  turnUs,
  clocks,
  slowness,
  clients,
  store,
  durationUs,
  late,
  steps
}: Scenario): string {
  return JSON.stringify({
    nodes,
    partitions,
    replicas,
    groups,
    tuning,
    network,
    disk,
    segments,
    turnUs,
    clocks,
    slowness,
    clients,
    store,
    durationUs,
    late,
    steps: steps.length
  })
}

/**
 * The command line that reproduces a job. It lists the profiles, so it still works after their random weights change.
 */
export function formatReplayCommand({
  seed,
  file,
  profiles,
  workload,
  timeUs,
  operationsPerSecond,
  nodes,
  allowsSkips
}: Job): string {
  const parts = [
    commandName(),
    ...(file === undefined ? ['--only'] : [escapeShell(file), ...(allowsSkips === true ? ['--allow-skips'] : [])]),
    ...profiles.map((name) => (name === 'store' && workload !== undefined ? `--store=${workload}` : `--${name}`)),
    '--seed',
    escapeShell(seed)
  ]
  if (timeUs !== undefined) parts.push('--time', `${timeUs / 1000}ms`)
  if (operationsPerSecond !== undefined) parts.push('--ops', String(operationsPerSecond))
  if (nodes !== undefined) parts.push('--nodes', String(nodes))
  return parts.join(' ')
}
