import { sendHttp } from '../../process/processes.js'
import { findLost, writeKeys } from '../../support/all-keys.js'
import { JoinedCluster } from '../../support/joined-cluster.js'
import { WriteLedger } from '../../support/ledger.js'
import { VALUE_BYTES } from '../../support/requests.js'
import { pause } from '../../waiting.js'
import { scaleTo } from './moves.js'
import { option, parseOptions } from '../../support/options.js'
import { SteadyLoad } from '../../support/steady-load.js'
import type { LoadPhaseStats } from '../../support/steady-load.js'

/** The parameters of `measureScaling`. */
export interface ScalingOptions {
  /**
   * The initial number of nodes, and also of partitions: a power of two, at least 4. The same number of nodes joins
   * later.
   */
  readonly nodes: number
  readonly keys: number
  /** Requests per second in total, far below the limit of the machine. */
  readonly perSecond: number
  /**
   * How long to measure the baseline before any change, in seconds. An equally long measurement follows once the new
   * nodes have joined.
   */
  readonly secondsBefore: number
  /** The highest acceptable latency, as a multiple of the baseline. */
  readonly ratioMax: number
  /** The time limit for one scaling operation, in seconds. */
  readonly timeoutSeconds: number
}

export const scalingOptionsDefault: ScalingOptions = {
  nodes: 4,
  keys: 200_000,
  perSecond: 100,
  secondsBefore: 20,
  ratioMax: 5,
  timeoutSeconds: 600
}

/**
 * The name of the phase whose latencies are not checked, because each process takes a CPU core away from the running
 * nodes while it starts.
 */
const STARTING = 'new nodes start'
/**
 * How long the phase `STARTING` continues after the last new node is admitted, in ms. In this time the node connects to
 * the others, and its JIT compiler warms up.
 */
const WARM_UP_MS = 2000
/** The maximum number of lost keys that are listed. */
const LOST_SHOWN_MAX = 5

/**
 * Doubles the number of nodes and partitions under a steady load, and halves it again; then reads every key.
 * @param say gets the output for the user, line by line
 * @returns the targets that were not reached
 */
export async function measureScaling(options: ScalingOptions, say: (line: string) => void): Promise<string[]> {
  const { nodes: few, keys, perSecond, secondsBefore, timeoutSeconds } = options
  const many = 2 * few
  const limitMs = timeoutSeconds * 1000
  const names = Array.from({ length: many }, (_, i) => `n${i + 1}`)
  const newer = names.slice(few)
  const nodes = new JoinedCluster(few)
  const errors: string[] = []
  try {
    for (const name of names.slice(0, few)) await nodes.start(name)
    await nodes.settle(few, limitMs)
    const ledger = new WriteLedger(keys)
    await writeKeys(nodes.urls, ledger)
    say(
      `${few} nodes, ${few} partitions, ${keys} keys of ${VALUE_BYTES} bytes; ${perSecond} sets and gets per second through all nodes, timed from when they were due`
    )

    const refuges = nodes.urls
    const load = new SteadyLoad({ ledger, perSecond, targets: () => nodes.urls, retryTargets: () => refuges })
    const during = async (name: string, change: () => Promise<void>): Promise<void> => {
      load.begin(name)
      try {
        await change()
      } catch (error) {
        errors.push(`${name}: ${error instanceof Error ? error.message : String(error)}`)
      }
    }
    const rest = (): Promise<void> => pause(secondsBefore * 1000)
    await during('before', rest)
    await during(STARTING, async () => {
      for (const name of newer) await nodes.start(name)
      await pause(WARM_UP_MS)
    })
    await during(`${few} more nodes take their share`, () => nodes.settle(few, limitMs))
    await during(`${many} nodes at rest`, rest) // shows what the additional processes on the same machine cost by themselves
    for (const partitions of [many, few]) {
      await during(`scale to ${partitions}`, async () => {
        const bytes = await scaleTo(nodes, partitions, limitMs)
        await nodes.settle(partitions, limitMs)
        say(`scaling to ${partitions} partitions copied ${(bytes / 1024 ** 2).toFixed(1)} MiB`)
      })
    }
    await during(`${few} nodes leave`, async () => {
      for (const name of newer) {
        const { status, body } = await sendHttp(nodes.at('n1'), 'POST', `/v1/cluster/leave?member=${name}`)
        if (status !== 200) throw new Error(`${name} may not leave: ${status} ${body}`)
      }
      for (const name of newer) await nodes.waitForExit(name, limitMs)
    })
    await load.stop()
    report(load.phases, say)
    errors.push(...checkTargets(load.phases, options))
    const lost = await findLost(nodes.urls, ledger)
    say(`${keys} keys read one by one: ${lost.length} lost`)
    if (lost.length > 0)
      errors.push(`lost keys: ${lost.length}, for example ${lost.slice(0, LOST_SHOWN_MAX).join('; ')}`)
  } finally {
    await nodes.killAll()
  }
  return errors
}

/** `npm run suite -- scale […]`: returns whether all targets were reached. */
export async function reportScaling(say: (line: string) => void): Promise<boolean> {
  const { nodes, keys, perSecond, secondsBefore, ratioMax, timeoutSeconds } = scalingOptionsDefault
  const chosen = parseOptions({
    nodes: option.number('--nodes', nodes),
    keys: option.number('--keys', keys),
    perSecond: option.number('--rate', perSecond),
    secondsBefore: option.number('--seconds', secondsBefore),
    ratioMax: option.number('--ratio', ratioMax, { fractions: true }),
    timeoutSeconds: option.number('--timeout', timeoutSeconds)
  })
  const errors = await measureScaling(chosen, say)
  say(errors.length === 0 ? 'everything owed was reached' : `not reached:\n${errors.join('\n')}`)
  return errors.length === 0
}

const QUANTILES = [0.5, 0.99] as const

function report(phases: readonly LoadPhaseStats[], say: (line: string) => void): void {
  const row = (name: string, ...cells: readonly string[]): void => {
    say(`${name.padEnd(22)}${cells.map((cell) => cell.padStart(10)).join('')}`)
  }
  row('phase', 'seconds', 'requests', 'failed', 'twice', 'wrong', 'p50 ms', 'p99 ms', 'p50 ×', 'p99 ×', 'CPU %')
  for (const phase of phases) {
    const counts = [phase.latenciesMs.length, phase.failedFirst, phase.failedTwice, phase.wrong].map(String)
    row(
      phase.name,
      phase.seconds.toFixed(1),
      ...counts,
      ...QUANTILES.map((share) => phase.quantile(share).toFixed(1)),
      ...QUANTILES.map((share) => ratioOf(phase, phases, share).toFixed(1)),
      phase.cpuPercent.toFixed(0)
    )
  }
  for (const { name, reasons } of phases) for (const [reason, count] of reasons) say(`${name}, ${count} ×, ${reason}`)
}

/**
 * A latency quantile of `phase`, as a multiple of the same quantile before any cluster change. A `share` of 0.99
 * compares p99.
 */
const ratioOf = (phase: LoadPhaseStats, phases: readonly LoadPhaseStats[], share: number): number =>
  phase.quantile(share) / (phases[0]?.quantile(share) ?? NaN)

function checkTargets(phases: readonly LoadPhaseStats[], { ratioMax }: ScalingOptions): string[] {
  return phases.flatMap((phase) => {
    const errors: string[] = []
    const say = (error: string): void => {
      errors.push(`${phase.name}: ${error}`)
    }
    if (phase.failedTwice > 0) say(`${phase.failedTwice} requests failed after one retry`)
    if (phase.wrong > 0) say(`${phase.wrong} reads found something older than what was acknowledged`)
    if (phase.name === STARTING) return errors
    if (phase.latenciesMs.length === 0) say('nothing was measured')
    else
      for (const share of QUANTILES) {
        const ratio = ratioOf(phase, phases, share)
        if (!(ratio <= ratioMax))
          say(`p${share * 100} is ${ratio.toFixed(1)} × what it was before, more than ${ratioMax} ×`)
      }
    return errors
  })
}
