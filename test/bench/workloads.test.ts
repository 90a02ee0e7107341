import { expect, suite } from '../harness.js'
import { Options, UsageError } from '../support/options.js'
import { requestsOf } from '../support/requests.js'
import { median, quantile, summarise } from '../support/statistics.js'
import { stepsOf } from './workloads.js'
import type { Step } from './workloads.js'
import { shuffled, zipfian } from './zipfian.js'

/** Evenly distributed numbers, always the same: an additive sequence with the golden ratio. */
function even(): () => number {
  let at = 0
  return () => (at = (at + 0.618_033_988_749_895) % 1)
}

/** Pseudo-random numbers, always the same (mulberry32). */
function chance(): () => number {
  let state = 1
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
}

suite('keys and workloads', ({ test }) => {
  test('the frequency of a zipfian rank is proportional to 1 / (rank + 1)^theta', () => {
    const counts = new Array<number>(1000).fill(0)
    const rank = zipfian(1000, 0.99, even())
    for (let i = 0; i < 200_000; i++) (counts[rank()] as number)++
    const total = counts.reduce((sum, _, at) => sum + 1 / (at + 1) ** 0.99, 0)
    for (const at of [0, 1, 9, 99, 999]) {
      const due = 200_000 / (at + 1) ** 0.99 / total
      expect.ok(Math.abs((counts[at] as number) - due) < 3, `rank ${at}: ${counts[at]} times, due are ${due}`)
    }
  })

  test('shuffling keeps all numbers, and moves most of them', () => {
    const numbers = shuffled(1000, chance())
    expect.equal(
      [...numbers].sort((a, b) => a - b),
      Array.from({ length: 1000 }, (_, i) => i)
    )
    expect.ok(numbers.filter((number, at) => number === at).length < 10)
  })

  const shareOfSets = (steps: readonly Step[]): number =>
    steps.filter(({ kind }) => kind === 'set').length / steps.length

  test('each mixed workload has the right share of writes', () => {
    for (const [name, share] of [
      ['set', 1],
      ['get', 0],
      ['get-local', 0],
      ['mixed-a', 0.5],
      ['mixed-b', 0.05],
      ['mixed-c', 0],
      ['mixed-d', 0.05],
      ['mixed-f', 1 / 3]
    ] as const) {
      const found = shareOfSets(stepsOf(name, 100, chance()))
      expect.ok(Math.abs(found - share) < 0.01, `${name}: ${found}`)
    }
  })

  test('the latest keys are read most, and every write of a read-modify-write follows its read', () => {
    let newest = 0
    const ages = new Map<number, number>()
    for (const { kind, key } of stepsOf('mixed-d', 100, chance())) {
      if (kind === 'set') newest = key
      else ages.set((newest - key + 100) % 100, (ages.get((newest - key + 100) % 100) ?? 0) + 1)
    }
    expect.ok((ages.get(0) ?? 0) > 1.8 * (ages.get(1) ?? 0) && (ages.get(1) ?? 0) > 5 * (ages.get(20) ?? 0))
    const steps = stepsOf('mixed-f', 100, chance())
    expect.ok(
      steps.every(
        ({ kind, key }, at) => kind === 'get' || (steps[at - 1]?.kind === 'get' && steps[at - 1]?.key === key)
      )
    )
  })

  test('requests are prepared once for each key and kind, with values of the requested size', () => {
    const set = { base: '', method: 'POST', path: '/set', body: 'key={key}&value={value}' } as const
    const get = { base: '', method: 'GET', path: '/get?key={key}', body: undefined } as const
    const steps = [
      { kind: 'set', key: 7 },
      { kind: 'get', key: 7 },
      { kind: 'set', key: 7 }
    ] as const
    const { distinct, order } = requestsOf(steps, { set, get, getLocal: get }, 17)
    expect.equal([...order], [0, 1, 0])
    expect.match(distinct[0]?.body ?? '', /^key=key-7&value=[\w-]{17}$/)
    expect.is(distinct[1]?.path, '/get?key=key-7')
  })
})

suite('statistics and options', ({ test }) => {
  test('a median is in the middle, and all measurements are within its spread', () => {
    expect.equal([[3], [9, 1, 5], [4, 1, 2, 100]].map(median), [3, 5, 3])
    expect.equal(summarise([90, 100, 120]), { median: 100, spread: 0.2 })
    expect.ok(Number.isNaN(median([])))
  })

  test('a quantile is the smallest measurement with at least the given share of measurements at or below it', () => {
    const hundred = Array.from({ length: 100 }, (_, i) => i + 1)
    expect.equal(
      [0, 0.5, 0.99, 1].map((share) => quantile(hundred, share)),
      [1, 50, 99, 100]
    )
  })

  test('unknown and impossible options are refused', () => {
    const refused = (args: string, read: (options: Options) => unknown): string => {
      try {
        const options = new Options(args.split(' '))
        read(options)
        options.end()
      } catch (error) {
        if (error instanceof UsageError) return error.message
        throw error
      }
      return ''
    }
    const number = (options: Options): unknown => options.numbers('--n', [1], { max: 8 })
    expect.is(refused('--n 2,8', number), '')
    for (const args of ['--n', '--n 2,', '--n 9', '--n 1.5', '--n x', '--m 1', 'word'])
      expect.ok(refused(args, number).length > 0, args)
  })
})
