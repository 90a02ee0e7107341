import { expect, suite } from '../harness.js'
import { compare } from './compare.js'
import type { Contender } from './contender.js'
import { plotsOf, rowsOf } from './report.js'

suite('a comparison', ({ test }) => {
  const runs: string[] = []
  /** A fake system that handles `perSecond` requests a second in its first run. The rate rises by one with each run. */
  function contender(name: string, perSecond: number, refusal?: string): Contender {
    let run = 0
    return {
      name,
      pids: [process.pid],
      refusal: () => refusal,
      preload: async () => {},
      async run(_load, seconds) {
        runs.push(`${name} ${seconds} s`)
        const rate = perSecond + run++
        return { requests: rate * seconds, perSecond: rate, p50Ms: 1, p99Ms: 2, failures: 1 }
      },
      stop: async () => {}
    }
  }
  const EFFORT = { rounds: 3, seconds: 2, warmUpSeconds: 1 }

  test('runs the systems in turn, and leaves out those that cannot run the load', async () => {
    const said: string[] = []
    const measured = await compare(
      { workload: 'set', connections: 4 },
      [contender('a', 199), contender('b', 99), contender('c', 1, 'it has none')],
      EFFORT,
      (line) => {
        said.push(line)
      }
    )
    expect.equal(runs, ['a 1 s', 'b 1 s', 'a 2 s', 'b 2 s', 'a 2 s', 'b 2 s', 'a 2 s', 'b 2 s'])
    expect.equal(said, ['set: c is left out, it has none'])
    expect.equal(
      measured.map(({ system, rate, failures }) => [system, rate.median, failures]),
      [
        ['a', 201, 3],
        ['b', 101, 3]
      ]
    )
    expect.match(rowsOf(measured)[1] ?? '', / 1\.99 × /)
    expect.equal(Object.keys(plotsOf(measured)), ['set'])
  })
})
