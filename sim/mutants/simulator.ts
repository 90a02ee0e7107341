import { spawn } from 'node:child_process'
import type { Mutant } from './mutant.js'

/** A range of runs: random scenarios, or a scenario file with different seeds. */
export interface RunRange {
  /** A scenario file, or undefined for random scenarios. */
  readonly scenario: string | undefined
  /** The kind of random scenarios, or undefined for the default kind. */
  readonly scenarioKind?: Mutant['scenarioKind'] | undefined
  readonly segments?: boolean | undefined
  readonly from: number
  readonly count: number
}

/** The outcome of one simulator process, which ran one or more seeds. */
export type Verdict =
  | { readonly kind: 'passed'; readonly traceHash: string }
  | {
      readonly kind: 'failed'
      readonly seed: number
      readonly after: number
      readonly invariant: string
      readonly text: string
    }
  /** The simulator was killed after its time limit, or exited without a result. */
  | { readonly kind: 'unfinished'; readonly reason: string }

/** The time limit for one run, in ms of wall-clock time: about twenty times what a run usually takes. */
const RUN_MS_MAX = 60_000
/** Maximum number of characters of output that are kept. Older output is dropped. */
const OUTPUT_SIZE_MAX = 256 * 1024
const REASON_SIZE = 600

const children = new Set<{ kill(signal: 'SIGKILL'): unknown }>()
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL')
})

/**
 * Runs a compiled simulator in a separate process until the first failure. Only this function depends on the
 * simulator's command line.
 */
export async function simulate(
  simulator: string,
  { scenario, scenarioKind, segments, from, count }: RunRange
): Promise<Verdict> {
  const seeds = ['--seeds', String(count), '--from', String(from)]
  const kind = scenario !== undefined ? ['--scenario', scenario] : ['--only', `--${scenarioKind ?? 'faults'}`]
  if (segments === true) kind.push('--segments')
  const args =
    scenarioKind === 'segment-log'
      ? [simulator, scenarioKind, ...seeds]
      : [simulator, ...seeds, '--first-failure', '--no-progress', '--jobs', '1', ...kind]
  const child = spawn(process.execPath, ['--max-semi-space-size=32', ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
  children.add(child)
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8')
    stream.on('data', (chunk: string) => {
      output = (output + chunk).slice(-OUTPUT_SIZE_MAX)
    })
  }
  let isLate = false
  const timer = setTimeout(
    () => {
      isLate = true
      child.kill('SIGKILL')
    },
    RUN_MS_MAX * Math.max(2, count)
  )
  try {
    const code = await new Promise<number | null>((resolve, reject) => {
      child.on('error', reject).on('close', resolve)
    })
    if (isLate) return { kind: 'unfinished', reason: `seeds ${from} … ${from + count - 1} did not finish in time` }
    return readVerdict(output, code)
  } finally {
    clearTimeout(timer)
    children.delete(child)
  }
}

/**
 * Determines from a simulator process's output and exit code whether its runs passed, violated an invariant, or did not
 * finish.
 */
export function readVerdict(output: string, code: number | null): Verdict {
  const [, traceHash] = /^trace hash ([0-9a-f]+)$/m.exec(output) ?? []
  if (code === 0 && traceHash !== undefined) return { kind: 'passed', traceHash }
  const [, seed, after] = /^first failure seed (\d+) after (\d+) seeds$/m.exec(output) ?? []
  const [, invariant, text] = /^ *violated ([\w-]+): (.*)$/m.exec(output) ?? []
  if (code === 1 && seed !== undefined && invariant !== undefined) {
    return { kind: 'failed', seed: Number(seed), after: Number(after), invariant, text: text ?? '' }
  }
  return {
    kind: 'unfinished',
    reason: `the simulator ended with ${code ?? 'a signal'}: ${output.trim().slice(-REASON_SIZE)}`
  }
}
