import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeScenario } from '../scenario/index.ts'
import { shrink } from '../shrink/index.ts'
import { describeFrame } from '../observe/index.ts'
import { RunRecorder, renderReport } from '../report/index.ts'
import { escapeShell } from '../report/escape.ts'
import { commandName } from './command-name.ts'
import { readCommitHash, SEEDS } from './files.ts'
import { formatReplayCommand, runOnce, buildScenario } from './jobs.ts'
import type { Job } from './jobs.ts'
import { print } from './output.ts'

/**
 * Maximum number of simulation runs spent on shrinking a failing scenario (reducing it to fewer events that still
 * fail).
 */
const SHRINK_RUNS_MAX = 2000

/**
 * Writes the scenario of a failed seed to a file, because later versions of the simulator may generate a different
 * scenario from the same seed.
 * @returns the file's path
 */
export function keepFailure(job: Job): string {
  mkdirSync(SEEDS, { recursive: true })
  const path = join(SEEDS, `${job.seed.replace(/[^\w-]/g, '-')}.yaml`)
  writeFileSync(path, writeScenario(buildScenario(job)))
  return path
}

/** Shrinks a failure and writes the result as a scenario file. */
export async function shrinkFailure(
  job: Job,
  path: string,
  bar: { write(text: string): unknown } | undefined
): Promise<void> {
  const scenario = buildScenario(job)
  const first = await runOnce(job, scenario, { stopAtFirst: true, isStrict: false })
  if (first.violations.length === 0) {
    print(`seed ${job.seed} does not fail by itself: nothing to shrink\n`)
    return
  }
  const shrunk = await shrink(scenario, first, {
    seed: job.seed,
    runsMax: SHRINK_RUNS_MAX,
    progress: (runs, events) => {
      bar?.write(`\r\u001b[Kshrinking: ${events} events left after ${runs} runs`)
    }
  })
  bar?.write('\r\u001b[K')
  writeFileSync(path, writeScenario(shrunk.scenario))
  print(
    `shrunk ${shrunk.eventsBefore} events to ${shrunk.eventsAfter} in ${shrunk.runs} runs, still violating ${shrunk.invariant}: ${path}\n` +
      `  ${commandName()} ${escapeShell(path)} --allow-skips\n`
  )
}

/** Runs a job and renders the run as a web page. */
export async function writeReport(job: Job): Promise<string> {
  const scenario = buildScenario(job)
  const sink = new RunRecorder({ describe: describeFrame })
  const result = await runOnce(job, scenario, { sink })
  const { traceHash, linearizations, warmUpEndUs, healedUs, virtualUs } = result
  return renderReport(
    sink.finish({
      seed: job.seed,
      commit: readCommitHash(),
      scenario,
      traceHash,
      linearizations,
      warmUpEndUs,
      originUs: job.file === undefined ? 0 : warmUpEndUs,
      timeline: result.timeline(),
      healedUs,
      endUs: virtualUs
    }),
    formatReplayCommand(job)
  )
}
