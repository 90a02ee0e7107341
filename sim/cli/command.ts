import { writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { countText } from '../../src/base/index.ts'
import { LayoutError } from '../failure-table/index.ts'
import { TraceHash } from '../kernel/trace-hash.ts'
import { drawProfiles } from '../nemesis/index.ts'
import { validateForSegments } from '../scenario/index.ts'
import { EventCounters } from '../store/index.ts'
import { formatUsage, parseArguments, wantsTable } from './arguments.ts'
import type { SimArguments } from './arguments.ts'
import {
  explainUnwritable,
  readCommitHash,
  loadScenario,
  scenarioFiles,
  SCENARIOS,
  SEEDS,
  seedOfFile
} from './files.ts'
import { runFailureTable } from './failure-table.ts'
import { keepFailure, shrinkFailure, writeReport } from './failures.ts'
import { buildScenario } from './jobs.ts'
import type { Job, JobResult } from './jobs.ts'
import { print, printError } from './output.ts'
import { ProgressBar } from './progress.ts'
import { formatScenarioResults, scenarioResultsJson } from './scenario-output.ts'
import { runAll, serveJobs, WORKER } from './workers.ts'

const OK = 0
const FAILED = 1
const BAD_USAGE = 2
const LIST_COLUMNS_MAX = 100
const SEEDS_DEFAULT = 20
const VIOLATIONS_SHOWN_MAX = 8

/** Runs the command `npm run sim` (or `gokeydb sim`). @returns the exit code */
export async function runCommand(args: readonly string[]): Promise<number> {
  if (args.includes('--help')) {
    print(formatUsage())
    return OK
  }
  if (args.length === 1 && args[0] === WORKER) {
    await serveJobs()
    return OK
  }
  const parsed = parseArguments(args)
  if ('error' in parsed) {
    printError(`${parsed.error}\n--help lists the options.\n`)
    return BAD_USAGE
  }
  if (parsed.list) return list(parsed.json)
  if (wantsTable(parsed)) return await runTable(parsed)
  const jobs = createJobs(parsed)
  if ('errors' in jobs) {
    printError(`${jobs.errors.join('\n')}\n`)
    return BAD_USAGE
  }
  return await runJobs(jobs.jobs, parsed)
}

async function runTable(args: SimArguments): Promise<number> {
  try {
    return (await runFailureTable(args)) ? OK : FAILED
  } catch (error) {
    if (!(error instanceof LayoutError)) throw error
    printError(`${error.message}\n`)
    return BAD_USAGE
  }
}

function list(json: boolean): number {
  for (const path of scenarioFiles(SCENARIOS)) {
    const loaded = loadScenario(path)
    const name = basename(path, '.yaml')
    const about = 'scenario' in loaded ? loaded.scenario.about : (loaded.errors[0] ?? '')
    const line = `${name.padEnd(34)} ${about.split('\n')[0] ?? ''}`
    const shown = line.length > LIST_COLUMNS_MAX ? `${line.slice(0, LIST_COLUMNS_MAX - 1)}…` : line
    print(`${json ? JSON.stringify({ name, about }) : shown}\n`)
  }
  return OK
}

/** Returns the simulation runs that the arguments select, or the errors of the files that they name. */
export function createJobs(
  args: SimArguments
): { readonly jobs: readonly Job[] } | { readonly errors: readonly string[] } {
  for (const flag of ['report', 'shrink'] as const) {
    const reason = args[flag] === undefined ? undefined : explainUnwritable(args[flag])
    if (reason !== undefined) return { errors: [`--${flag}: ${reason}`] }
  }
  const options = {
    timeUs: args.timeUs,
    operationsPerSecond: args.operationsPerSecond,
    nodes: args.nodes,
    workload: args.workload,
    profiles: args.profiles,
    stopAtFirst: args.firstFailure
  }
  const drawJob = (seed: string): Job => ({
    ...options,
    seed,
    file: undefined,
    profiles: args.only ? args.profiles : drawProfiles(seed, args.profiles, args)
  })
  const jobs: Job[] = []
  if (args.scenario !== undefined) {
    const loaded = loadScenario(args.scenario)
    if ('errors' in loaded) return loaded
    const unsupported = args.profiles.includes('segments') ? validateForSegments(loaded.scenario) : undefined
    if (unsupported !== undefined) return { errors: [`--segments: ${unsupported}`] }
    for (const seed of args.seeds.length > 0 ? args.seeds : [loaded.scenario.seed ?? '1'])
      jobs.push({ ...options, seed, file: args.scenario, allowsSkips: args.allowsSkips })
    return { jobs }
  }
  if (args.kept)
    for (const file of scenarioFiles(SEEDS)) jobs.push({ ...options, seed: seedOfFile(file), file, allowsSkips: true })
  if (args.fresh !== undefined) {
    for (const base of [readCommitHash(), new Date().toISOString().slice(0, 10)]) {
      for (let i = 1; i <= args.fresh; i++) jobs.push(drawJob(`${base}-${i}`))
    }
  }
  const wantsDefault = args.seeds.length === 0 && !args.kept && args.fresh === undefined
  const count = args.profiles.includes('steady') ? 1 : SEEDS_DEFAULT
  const seeds = wantsDefault ? Array.from({ length: count }, (_, i) => String(i + 1)) : args.seeds
  for (const seed of seeds) jobs.push(drawJob(seed))
  return { jobs }
}

async function runJobs(jobs: readonly Job[], args: SimArguments): Promise<number> {
  const draws = args.progress ?? (process.stderr.isTTY && !args.trace)
  const progress = new ProgressBar(jobs.length, draws)
  const results = new Map<Job, JobResult>()
  let firstFailure: { readonly job: Job; readonly after: number } | undefined
  const done = (job: Job, result: JobResult): boolean => {
    results.set(job, result)
    progress.seedDone(result.violations.length > 0, result.virtualUs)
    if (result.violations.length > 0) {
      progress.clear()
      if (!args.json) print(describe(job, result))
      firstFailure ??= { job, after: results.size }
      if (args.keep) print(`  kept as ${keepFailure(job)}\n`)
    }
    return !(args.firstFailure && firstFailure !== undefined)
  }
  try {
    await runAll(jobs, args.jobs ?? 1, done, args.trace)
  } finally {
    progress.clear() // the bar's timer would keep the process alive
  }
  const shown = firstFailure?.job ?? jobs[0]
  if (args.report !== undefined && shown !== undefined) {
    writeFileSync(args.report, await writeReport(shown))
    if (!args.json) print(`report ${args.report}\n`)
  }
  if (args.scenario !== undefined) {
    const format = args.json ? scenarioResultsJson : formatScenarioResults
    print(
      format(
        buildScenario(jobs[0]!),
        jobs.flatMap((job) => results.get(job) ?? [])
      )
    )
    if (args.json) return firstFailure === undefined ? OK : FAILED
  }
  if (args.shrink !== undefined && firstFailure !== undefined)
    await shrinkFailure(firstFailure.job, args.shrink, draws ? process.stderr : undefined)
  const totals = new EventCounters()
  for (const result of results.values()) totals.addAll(result.totals)
  for (const line of totals.lines()) print(`${line}\n`)
  print(`${progress.summary()}\n`)
  if (firstFailure !== undefined)
    print(`first failure seed ${firstFailure.job.seed} after ${firstFailure.after} seeds\n`)
  print(`trace hash ${combineHashes(jobs, results)}\n`)
  return firstFailure === undefined ? OK : FAILED
}

/**
 * One fingerprint for all simulation runs: the trace hash of the only run, or else a hash of all runs' trace hashes.
 */
function combineHashes(jobs: readonly Job[], results: ReadonlyMap<Job, JobResult>): string {
  const hashes = jobs.flatMap((job) => results.get(job)?.traceHash ?? [])
  if (hashes.length === 1) return hashes[0]!
  const hash = new TraceHash()
  for (const each of hashes) hash.text(each)
  return hash.digest()
}

function describe({ file }: Job, result: JobResult): string {
  const { violations } = result
  // Each of a file's broken expectations is news, while most violations of a random run follow from the first.
  const shownCount = file === undefined ? 1 : VIOLATIONS_SHOWN_MAX
  const lines = [
    `seed ${result.seed} failed: ${countText(violations.length, 'violation')}`,
    ...violations.slice(0, shownCount).map((text) => `  violated ${text}`),
    ...(violations.length > shownCount ? [`  last ${violations.at(-1)}`] : []),
    ...(file === undefined ? [`  commit ${readCommitHash()}`, `  options ${result.options}`] : []),
    `  again: ${result.replayCommand}`
  ]
  return `${lines.join('\n')}\n`
}
