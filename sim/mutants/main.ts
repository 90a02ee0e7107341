import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '../../src/base/index.ts'
import { createProgressBar } from '../cli/progress-bar.ts'
import { parseArguments, USAGE } from './arguments.ts'
import type { MutantArguments } from './arguments.ts'
import { MutantProgressBar } from './bar.ts'
import { checkTypes } from './check-types.ts'
import { applyEdits } from './edits.ts'
import { BaselineRunner, testMutant } from './test-mutant.ts'
import type { Outcome } from './test-mutant.ts'
import { MUTANTS } from './list/index.ts'
import { editsOf } from './mutant.ts'
import type { Mutant } from './mutant.ts'
import { plant } from './plant.ts'
import { SimulatorProcess } from './simulator.ts'
import { combineMutants } from './switching.ts'
import { controlRow, formatLine, parseRecordedRuns, updateRows } from './table.ts'

const OK = 0
const FAILED = 1
const BAD_USAGE = 2

const root = join(import.meta.dirname, '../..')
const README = join(root, 'sim', 'mutants', 'README.md')

/**
 * `npm run suite -- mutants`: plants one bug (mutant) at a time, and tests whether the simulator finds it.
 * @returns the exit code
 */
async function main(args: readonly string[]): Promise<number> {
  const parsed = parseArguments(args)
  if ('error' in parsed || args.includes('--help')) {
    process.stderr.write('error' in parsed ? `${parsed.error}\n\n${USAGE}` : USAGE)
    return 'error' in parsed ? BAD_USAGE : OK
  }
  const { only } = parsed
  const unknown = only?.filter((name) => !MUTANTS.some(({ id, area }) => id === name || area === name)) ?? []
  if (unknown.length > 0) {
    process.stderr.write(`there is no mutant or area ${unknown.join(', ')}\n`)
    return BAD_USAGE
  }
  const mutants = MUTANTS.filter(({ id, area }) => only === undefined || only.includes(id) || only.includes(area))
  return parsed.check ? await check(mutants) : await run(mutants, parsed)
}

/** Checks that every mutant can be applied to the current sources. */
async function check(mutants: readonly Mutant[]): Promise<number> {
  let misfits = 0
  const fitting = mutants.filter((mutant) => {
    try {
      applyEdits(root, editsOf(mutant))
      return true
    } catch (error) {
      misfits++
      process.stdout.write(`${mutant.id}: ${messageOf(error)}\n`)
      return false
    }
  })
  const bar = process.stderr.isTTY ? createProgressBar('mutants') : undefined
  bar?.start(fitting.length, 0, { status: 'checking types' })
  const errors = await checkTypes(root, fitting, (count) => bar?.update(count)).finally(() => bar?.stop())
  for (const { mutant, text } of errors) process.stdout.write(`${mutant.id}: ${text}\n`)
  process.stdout.write(
    `${mutants.length} mutants, ${misfits} do not fit, ${new Set(errors.map(({ mutant }) => mutant)).size} have wrong types\n`
  )
  return misfits === 0 && errors.length === 0 ? OK : FAILED
}

async function run(
  mutants: readonly Mutant[],
  { seedsMax, control: controlSeeds, jobs, only, isDry }: MutantArguments
): Promise<number> {
  const { files, ids } = combineMutants(
    root,
    mutants.filter(({ testFile, twice }) => testFile === undefined && twice !== true)
  )
  const planted = plant(root, files)
  const simulators = Array.from({ length: jobs }, () => new SimulatorProcess(planted.env))
  const alarms = new Map<string, string>()
  try {
    // One mutant that no longer compiles breaks the whole program, and all others would seem to survive.
    const probe = await simulators[0]!.run({ scenario: undefined, from: 1, count: 1 })
    if (probe.kind === 'unfinished') {
      process.stdout.write(`the program with all mutants does not run; try --check: ${probe.reason}\n`)
      return FAILED
    }
    const controlSeconds = await runControl(new BaselineRunner(simulators[0]!, alarms), controlSeeds)
    const bar = new MutantProgressBar(mutants.length)
    const outcomes: Outcome[] = []
    const waiting = [...mutants]
    const recorded = parseRecordedRuns(readFileSync(README, 'utf8'))
    const work = async (simulator: SimulatorProcess): Promise<void> => {
      for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
        bar.trying(mutant.id, 0)
        const outcome = await testMutant(mutant, {
          root,
          control: new BaselineRunner(simulator, alarms),
          combined: ids.has(mutant.id) ? simulator : undefined,
          seedsMax,
          recorded: recorded.get(mutant.id),
          survived: ({ id }, seeds) => {
            bar.trying(id, seeds)
          }
        })
        outcomes.push(outcome)
        if (!isDry) writeTable([outcome], undefined) // at once, so that an interrupted run keeps its results
        bar.done(mutant.id, outcome.result.kind === 'killed', formatLine(outcome))
      }
    }
    await Promise.all(simulators.map(work))
    bar.clear()
    for (const [name, text] of alarms) process.stdout.write(`ALARM without any mutant, ${name}: ${text}\n`)
    const killed = outcomes.filter(({ result }) => result.kind === 'killed').length
    process.stdout.write(
      `${killed} of ${mutants.length} mutants killed, ${alarms.size} alarms in the unmodified program\n`
    )
    if (!isDry && only === undefined) writeTable([], controlRow(alarms.size, controlSeeds, controlSeconds))
    return killed === mutants.length && alarms.size === 0 ? OK : FAILED
  } finally {
    for (const simulator of simulators) simulator.stop()
    planted.remove()
  }
}

/** Runs the unmodified program with random scenarios. @returns the duration in seconds */
async function runControl(control: BaselineRunner, seeds: number): Promise<number> {
  const startMs = performance.now()
  let alarmCount = 0
  for (let from = 1; from <= seeds; from++)
    if (!(await control.passes({ scenario: undefined, from, count: 1 }))) alarmCount++
  const seconds = (performance.now() - startMs) / 1000
  process.stdout.write(
    `${'unmodified'.padEnd(44)} ${seconds.toFixed(1).padStart(7)} s  ${alarmCount} alarms in ${seeds} random scenarios\n`
  )
  return seconds
}

function writeTable(outcomes: readonly Outcome[], control: string | undefined): void {
  const document = readFileSync(README, 'utf8')
  const written = updateRows(
    document,
    outcomes,
    MUTANTS.map(({ id }) => id),
    control
  )
  if (written === undefined) process.stdout.write(`${README} has no markers for the table and was left as it is\n`)
  else writeFileSync(README, written)
}

for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => {
    process.exit(FAILED)
  })

process.exitCode = await main(process.argv.slice(2))
