import { mkdirSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { messageOf } from '../../src/base/index.ts'
import {
  buildRow,
  describeLayout,
  fetchLayout,
  formatRows,
  LayoutError,
  planFailures,
  readLayout,
  withZones
} from '../failure-table/index.ts'
import type { Failure, Layout } from '../failure-table/index.ts'
import { escapeShell } from '../report/escape.ts'
import type { SimArguments } from './arguments.ts'
import { commandName } from './command-name.ts'
import { failureJob } from './jobs.ts'
import type { Job, JobResult } from './jobs.ts'
import { print } from './output.ts'
import { ProgressBar } from './progress.ts'
import { runAll } from './workers.ts'

/** Elections take random times, so one run says little. */
const SEEDS_DEFAULT = ['1', '2', '3']
/** Each process has to load and compile the code, so more would gain little. */
const JOBS_MAX = 8

/**
 * Runs `--config` or `--url`.
 * @returns whether all runs kept the guarantees
 * @throws {LayoutError}
 */
export async function runFailureTable(args: SimArguments): Promise<boolean> {
  const layout = await loadLayout(args)
  const seeds = args.seeds.length > 0 ? args.seeds : SEEDS_DEFAULT
  const failures = await planFailures(layout, seeds[0]!)
  if (args.save !== undefined) save(failures, args.save)
  const jobs = failures.map((failure) => seeds.map((seed) => failureJob(failure, seed)))
  const results = new Map<Job, JobResult>()
  const progress = new ProgressBar(failures.length * seeds.length, args.progress ?? process.stderr.isTTY, 'runs')
  try {
    progress.show()
    await runAll(jobs.flat(), args.jobs ?? Math.min(JOBS_MAX, availableParallelism()), (job, result) => {
      results.set(job, result)
      progress.seedDone(result.violations.length > 0, result.virtualUs)
      return true
    })
  } finally {
    progress.clear()
  }
  const runs = jobs.map((some) => some.map((job) => results.get(job)!))
  const rows = failures.map((failure, i) =>
    buildRow(
      layout,
      failure,
      runs[i]!.map(({ impact }) => impact!)
    )
  )
  const violations = failures.flatMap(({ id }, i) =>
    runs[i]!.flatMap(({ seed, violations: [text] }) => (text === undefined ? [] : { id, seed, text }))
  )
  const lines = [
    ...describeLayout(layout, failures, seeds.length),
    '',
    ...formatRows(layout, rows, seeds.length),
    args.save === undefined
      ? '--save DIR writes each row as a scenario.'
      : `Run a row again with: ${commandName()} ${escapeShell(join(args.save, `${failures[0]!.id}.yaml`))} ${seedFlags(seeds)}`,
    ...violations.map(({ id, seed, text }) => `${id}, seed ${seed}, violated ${text}`)
  ]
  print(`${args.json ? JSON.stringify({ source: layout.source, seeds, rows, violations }) : lines.join('\n')}\n`)
  return violations.length === 0
}

/** The flags that select these seeds. Several are always consecutive numbers. */
function seedFlags(seeds: readonly string[]): string {
  const first = seeds[0]!
  return seeds.length === 1 ? `--seed ${escapeShell(first)}` : `--seeds ${seeds.length} --from ${first}`
}

/** With both `--url` and `--config`, the file gives only the tuning. */
async function loadLayout({ config, url, zones, rttUs }: SimArguments): Promise<Layout> {
  const inFile = config === undefined ? undefined : readLayout(config)
  const running = url === undefined ? undefined : await fetchLayout(url, process.env['GOKEYDB_TOKEN'])
  const layout = { ...(running ?? inFile!), tuning: inFile?.tuning, rttUs }
  return zones === undefined ? layout : withZones(layout, zones)
}

function save(failures: readonly Failure[], directory: string): void {
  try {
    mkdirSync(directory, { recursive: true })
    for (const { id, source } of failures) writeFileSync(join(directory, `${id}.yaml`), source)
  } catch (error) {
    throw new LayoutError(`--save: ${messageOf(error)}`)
  }
}
