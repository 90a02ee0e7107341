import { expect, suite } from '../harness.ts'
import { skipWithout } from '../platform.ts'
import { findLosses, findMeanLosses } from './ratchet.ts'
import { formatDetails, formatSummary } from './report.ts'
import { BenchmarkRunner } from './runner.ts'
import type { Row, Run, Sample, Workload } from './runner.ts'
import { WarmUp } from './warm-up.ts'

const workload: Workload = { title: 'Sets', prepare: () => undefined }

/**
 * Builds benchmark results in which the first system is worse by `factors` in `lostCount` of the rounds. The machine's
 * speed differs in each round.
 */
function makeRow(roundCount: number, lostCount: number, factors: Partial<Sample>): Row {
  const makeSamples = (count: number): Sample[] =>
    Array.from({ length: roundCount }, (_, round) => {
      const { perSecond = 1, serverCpuUs = 1, p99Ms = 1 } = round < count ? factors : {}
      return { count: 1, perSecond: 1000 * (round + 1) * perSecond, serverCpuUs: 100 * serverCpuUs, p99Ms: 10 * p99Ms }
    })
  return { workload, samples: [makeSamples(lostCount), makeSamples(0), []] }
}

suite('the ratchet', ({ test }) => {
  test('fails on a loss in 12 of 15 rounds, but not in 11', () => {
    for (const factors of [{ perSecond: 0.9 }, { serverCpuUs: 1.1 }, { p99Ms: 1.3 }])
      expect.equal(
        [11, 12].map((lostCount) => findLosses([makeRow(15, lostCount, factors)]).length),
        [0, 1]
      )
  })

  test('fails on a loss that only the mean of all workloads shows', () => {
    const row = makeRow(15, 2, { perSecond: 0.5 })
    const rows = Array.from({ length: 9 }, () => row)
    expect.equal([findLosses(rows), findMeanLosses([row])], [[], []])
    expect.equal(findMeanLosses(rows), ["all workloads: the rate is 0.91 ± 0.04 of the baseline's"])
  })

  test('accepts gains, and losses within the tolerance', () => {
    expect.equal(findLosses([makeRow(15, 15, { perSecond: 2, serverCpuUs: 0.5, p99Ms: 0.5 })]), [])
    expect.equal(findLosses([makeRow(15, 15, { perSecond: 0.96, serverCpuUs: 1.04, p99Ms: 1.2 })]), [])
  })

  test('does not pass a run that is too short to show a loss', () => {
    expect.match(findLosses([makeRow(5, 0, {})]).join(), 'too few rounds')
  })
})

suite('the report', ({ test }) => {
  test('shows medians, ratios to the first system, and what a system does not support', () => {
    const [titles, rows] = [['a', 'b', 'c'], [makeRow(3, 3, { perSecond: 2, serverCpuUs: 0.5 })]]
    expect.is(formatSummary(titles, rows).split('\n').at(-1), '| Sets | 4,000/s | 2,000/s | – | 2.00× | – |')
    expect.equal(formatDetails(titles, rows).split('\n').slice(-2), [
      '|  | b | 2,000/s | ± 50 % | 10 ms | 100 µs | – | – |',
      '|  | *a ÷ b* | 2.00× |  | 1.00× | 0.50× | – | – |'
    ])
  })
})

suite('the warm-up', ({ test }) => {
  /** The number of steps of a second, with windows of 5 s. */
  function countSteps(rateAt: (step: number) => number, isCompiled = false): number {
    const warmUp = new WarmUp(5, { isCompiled })
    let step = 0
    while (!warmUp.isOver) warmUp.add(rateAt(++step), 1)
    return step
  }

  test('lasts until two windows are level, and one slow step does not end it', () => {
    expect.is(
      countSteps(() => 100),
      10
    )
    expect.is(
      countSteps((step) => (step === 12 ? 5 : Math.min(step, 20))),
      28
    )
  })

  test('has a limit, which is one window for a compiled system', () => {
    expect.equal([countSteps((step) => step), countSteps((step) => step, true)], [40, 5])
  })
})

suite('the benchmark runner', ({ test }) => {
  /**
   * Runs the benchmark on the fake systems a and b, each with two clusters and two rounds per cluster. `respond`
   * returns the result of each measurement, given its number from 1.
   */
  async function runWith(respond: (number: number) => Run) {
    const [events, errors]: [string[], string[]] = [[], []]
    const launchers = ['a', 'b'].map((title) => ({
      title,
      version: '',
      start: async () => ({ pids: [], url: title, stop: async () => void events.push(`-${title}`) })
    }))
    let number = 0
    const prepare: Workload['prepare'] = ({ url }) => ({
      async run({ count }) {
        events.push(url + count)
        return respond(++number)
      }
    })
    const schedule = { clusters: 2, rounds: 2, seconds: 1, warmUpSeconds: 0 }
    const runner = new BenchmarkRunner(launchers, schedule, { progress() {}, error: (text) => errors.push(text) })
    const [row] = await runner.run([{ ...workload, prepare }])
    return {
      events: events.join(' '),
      errors,
      rates: row?.samples.map((all) => all.map((one) => one.perSecond).join())
    }
  }

  test('alternates the order, sizes a run by the last rate, and reports failures without unpairing rounds', async () => {
    if (skipWithout('/proc')) return
    expect.equal(
      await runWith((number) => ({ count: Number(number !== 4), perSecond: number, failures: Number(number === 5) })),
      {
        events: 'a500 b500 b2 a1 -a -b b500 a500 a6 b5 -a -b',
        errors: ['Sets: Error: no operation has succeeded at a', 'Sets: 1 requests to b failed'],
        rates: ['1,6,7', '2,5,8']
      }
    )
  })
})
