/**
 * Compares two loads on one running cluster, to a percent or two. Both generators keep their connections, and are
 * stopped and continued in turn, several times a second. So whatever slows the machine for longer slows both, and no
 * slice pays for starting a process or for handshakes.
 */
import type { ChildProcess } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { endWithTests, json } from '../process/processes.js'
import type { Contender, Load } from './contender.js'
import { ratioOfSums } from '../support/statistics.js'
import type { Estimate } from '../support/statistics.js'
import { usageOf } from '../support/usage.js'

export interface Alternation {
  readonly sliceMs: number
  /** Both times are for the two loads together. */
  readonly seconds: number
  readonly warmUpSeconds: number
  /** Called before each slice, for loads that differ in what happens beside them. Its time counts for neither. */
  readonly prepare?: (isFirst: boolean) => Promise<void>
}

export interface Side {
  readonly perSecond: number
  /** CPU time for a request, in µs, of all servers and of the load generator. */
  readonly serversUs: number
  readonly generatorUs: number
}

export interface Comparison {
  readonly sides: readonly [Side, Side]
  /** The first load's rate, and its servers' CPU time for a request, as shares of the second's. */
  readonly rate: Estimate
  readonly serversCpu: Estimate
  readonly pairCount: number
  readonly failures: number
}

interface Slice {
  readonly seconds: number
  readonly requests: number
  readonly serversSeconds: number
}

/** A generator ends by itself this many seconds after it should have been ended. */
const SPARE_SECONDS = 120

/** A running wrk that sends requests only during its slices. */
class Generator {
  readonly slices: Slice[] = []
  readonly #process: ChildProcess
  readonly #ended: ReturnType<Contender['run']>
  #cpuSecondsBefore = 0

  constructor(contender: Contender, load: Load, seconds: number) {
    let started: ChildProcess | undefined
    this.#ended = contender.run(
      {
        ...load,
        onStart: (child) => {
          started = child
        }
      },
      seconds
    )
    if (started === undefined) throw new Error('alternating in slices needs wrk')
    this.#process = started
    endWithTests(started) // a stopped one would stay for ever
    started.kill('SIGSTOP')
  }

  async runFor(ms: number): Promise<void> {
    this.#process.kill('SIGCONT')
    await sleep(ms)
    this.#process.kill('SIGSTOP')
  }

  endWarmUp(): void {
    this.slices.length = 0
    this.#cpuSecondsBefore = this.#cpuSeconds
  }

  get #cpuSeconds(): number {
    return usageOf([this.#process.pid as number]).cpuSeconds
  }

  get side(): Side {
    const total = (name: keyof Slice): number => this.slices.reduce((sum, slice) => sum + slice[name], 0)
    const requests = total('requests')
    return {
      perSecond: requests / total('seconds'),
      serversUs: (1e6 * total('serversSeconds')) / requests,
      generatorUs: (1e6 * (this.#cpuSeconds - this.#cpuSecondsBefore)) / requests
    }
  }

  /** Ends it without a result. While wrk starts, SIGINT either kills it or is ignored, so `end` would fail or hang. */
  async abandon(): Promise<void> {
    this.#process.kill('SIGKILL')
    await Promise.allSettled([this.#ended])
  }

  /** @returns how many of its requests failed */
  async end(): Promise<number> {
    this.#process.kill('SIGCONT')
    this.#process.kill('SIGINT')
    return (await this.#ended).failures
  }
}

/** @param countAnswered how many requests of both loads the cluster has answered with success so far */
export async function alternate(
  load: Load,
  contenders: readonly [Contender, Contender],
  effort: Alternation,
  countAnswered: () => Promise<number>
): Promise<Comparison> {
  const { seconds, sliceMs, warmUpSeconds, prepare } = effort
  const lifeSeconds = warmUpSeconds + seconds + SPARE_SECONDS
  const [first, second] = contenders.map((contender) => new Generator(contender, load, lifeSeconds)) as [
    Generator,
    Generator
  ]
  const read = async (): Promise<Slice> => ({
    requests: await countAnswered(),
    seconds: performance.now() / 1000,
    serversSeconds: usageOf(contenders[0].pids).cpuSeconds
  })
  const runPairs = async (forSeconds: number): Promise<void> => {
    let before = await read()
    const endSeconds = before.seconds + forSeconds
    while (before.seconds < endSeconds) {
      // In a random order, or periodic work of the nodes could keep falling on the same side.
      for (const generator of Math.random() < 0.5 ? [first, second] : [second, first]) {
        if (prepare !== undefined) before = await prepare(generator === first).then(read)
        await generator.runFor(sliceMs)
        const after = await read()
        generator.slices.push({
          seconds: after.seconds - before.seconds,
          requests: after.requests - before.requests,
          serversSeconds: after.serversSeconds - before.serversSeconds
        })
        before = after
      }
    }
  }
  const end = async (): Promise<number> =>
    (await Promise.all([first.end(), second.end()])).reduce((sum, count) => sum + count)
  let sides: Comparison['sides']
  try {
    await runPairs(warmUpSeconds)
    first.endWarmUp()
    second.endWarmUp()
    await runPairs(seconds)
    sides = [first.side, second.side]
  } catch (error) {
    await Promise.all([first.abandon(), second.abandon()])
    throw error
  }
  const ratio = (amount: keyof Slice, per: keyof Slice): Estimate =>
    ratioOfSums(
      first.slices.map((slice) => [slice[amount], slice[per]]),
      second.slices.map((slice) => [slice[amount], slice[per]])
    )
  return {
    sides,
    rate: ratio('requests', 'seconds'),
    serversCpu: ratio('serversSeconds', 'requests'),
    pairCount: first.slices.length,
    failures: await end()
  }
}

/** How many requests for a route a node has answered with success so far. */
export async function answeredAt(base: string, route: string): Promise<number> {
  const { routes } = (await json(base, '/status')) as { routes: Record<string, { '2xx': number } | undefined> }
  return routes[route]?.['2xx'] ?? 0
}

export const verdictOf = ({ value, error }: Estimate, owed: number): string =>
  value - error >= owed
    ? 'reached'
    : value + error < owed
      ? 'NOT REACHED'
      : 'UNDECIDED, the target is within the error; a longer run makes that smaller'

export const percent = ({ value, error }: Estimate): string =>
  `${(100 * value).toFixed(1)} ± ${(100 * error).toFixed(1)} %`
