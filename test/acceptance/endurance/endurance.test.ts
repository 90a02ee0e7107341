import { expect, suite } from '../../harness.js'
import { findViolations } from '../matrix/workloads/saturation.js'
import type { Interval } from '../matrix/workloads/saturation.js'

const flat: Interval = {
  perSecond: 9000,
  p50Ms: 5,
  p99Ms: 20,
  slowestMs: 60,
  flushMs: 10,
  twoFlushesMs: 12,
  failures: 0,
  diskMib: 300,
  memoryMib: 100,
  stolenMs: 0
}
const evaluate = (change: (at: number) => Partial<Interval>): string =>
  findViolations(Array.from({ length: 8 }, (_, at) => ({ ...flat, ...change(at) }))).join()

suite('the evaluation of a long run of sets', ({ test }) => {
  test('allows growth only at the start', () => {
    expect.is(
      evaluate((at) => (at < 2 ? { diskMib: 10 } : {})),
      ''
    )
    expect.match(
      evaluate((at) => ({ diskMib: 300 + 20 * at })),
      /disk MiB rose from 350.0 to 430.0/
    )
  })

  test('allows a stall only if the disk had one too', () => {
    expect.is(
      evaluate(() => ({ slowestMs: 400, flushMs: 200, twoFlushesMs: 350 })),
      ''
    )
    expect.match(
      evaluate((at) => (at === 3 ? { slowestMs: 400 } : {})),
      /interval 4: a request took 400 ms/
    )
  })
})
