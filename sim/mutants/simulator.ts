import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { join } from 'node:path'
import type { Mutant } from './mutant.ts'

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

/** A command line of the simulator, and the mutant to switch on for it (`switching.ts`). */
export interface WorkerRequest {
  readonly args: readonly string[]
  readonly mutantId: string | undefined
}

/** The outcome of a range of runs. */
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

const children = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL')
})

function buildArguments({ scenario, scenarioKind, segments, from, count }: RunRange): string[] {
  const seeds = ['--seeds', String(count), '--from', String(from)]
  if (scenarioKind === 'segment-log') return [scenarioKind, ...seeds]
  // A step that a mutant happens to prevent is no detection.
  const kind =
    scenario !== undefined ? ['--scenario', scenario, '--allow-skips'] : ['--only', `--${scenarioKind ?? 'faults'}`]
  if (segments === true) kind.push('--segments')
  return [...seeds, '--first-failure', '--no-progress', '--jobs', '1', ...kind]
}

/** A simulator in a child process, which starts on demand and serves one request at a time. */
export class SimulatorProcess {
  readonly #file: string
  readonly #env: NodeJS.ProcessEnv
  #child: ChildProcess | undefined

  /** @param env that of `plant`, for a simulator with edited sources */
  constructor(env = process.env, file = join(import.meta.dirname, 'worker.ts')) {
    this.#env = env
    this.#file = file
  }

  /** Runs seeds until the first violation. After a crash or a timeout, the next call starts a new process. */
  async run(runs: RunRange, mutantId?: string): Promise<Verdict> {
    if (this.#child?.connected === false) this.stop()
    const child = (this.#child ??= fork(this.#file, {
      env: this.#env,
      execArgv: ['--max-semi-space-size=32'],
      silent: true
    }))
    children.add(child)
    const streams = [child.stdout!, child.stderr!]
    let timer: NodeJS.Timeout | undefined
    let output = ''
    const verdict = await new Promise<Verdict>((resolve) => {
      const abort = (reason: string): void => {
        this.stop()
        resolve({ kind: 'unfinished', reason })
      }
      timer = setTimeout(abort, RUN_MS_MAX * Math.max(2, runs.count), `seeds ${rangeOf(runs)} did not finish in time`)
      child.on('close', (code) => abort(describeExit(output, code)))
      for (const stream of streams)
        stream.setEncoding('utf8').on('data', (chunk: string) => {
          output = (output + chunk).slice(-OUTPUT_SIZE_MAX)
          const [, code] = /^exit code (\d+)\n/m.exec(output) ?? []
          if (code !== undefined) resolve(readVerdict(output, Number(code)))
        })
      child.send({ args: buildArguments(runs), mutantId } satisfies WorkerRequest)
    })
    clearTimeout(timer)
    child.removeAllListeners('close')
    for (const stream of streams) stream.removeAllListeners('data')
    return verdict
  }

  stop(): void {
    if (this.#child === undefined) return
    this.#child.kill('SIGKILL')
    children.delete(this.#child)
    this.#child = undefined
  }
}

/** A range of seeds as text. */
export const rangeOf = ({ from, count }: RunRange): string => `${from} … ${from + count - 1}`

const describeExit = (output: string, code: number | null): string =>
  `the simulator ended with ${code ?? 'a signal'}: ${output.trim().slice(-REASON_SIZE)}`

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
  return { kind: 'unfinished', reason: describeExit(output, code) }
}
