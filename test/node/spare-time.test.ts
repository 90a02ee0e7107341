import { SpareTime } from '../../src/node/replicas/spare-time.js'
import { expect, suite } from '../harness.js'

/**
 * Simulates ten seconds of background work at `keysPerMs` under client load. @returns the work's share of the time, and
 * its largest step
 */
function worked(requestsPerSecond: number, keysPerMs: number): { share: number; largest: number } {
  const spare = new SpareTime()
  let [nowMs, endsMs, workedMs, largest] = [0, 0, 0, 0]
  for (; nowMs < 13_000; nowMs++) {
    spare.requestCount += requestsPerSecond / 1000
    const free = Math.min(2000, spare.freeKeyCount(nowMs))
    if (nowMs < 3000) continue
    if (free > 0 && nowMs >= endsMs) {
      const untilMs = (endsMs = nowMs + Math.ceil(free / keysPerMs))
      spare.begin(free, nowMs, () => nowMs >= untilMs)
      largest = Math.max(largest, free)
    }
    if (nowMs < endsMs) workedMs++
  }
  return { share: Math.round(workedMs / 1000) / 10, largest }
}

suite('the time for background work', ({ test }) => {
  test('is nearly all beside a few requests, and a third in small steps under load, on fast and slow machines', () => {
    for (const keysPerMs of [10, 100]) {
      expect.equal(worked(0, keysPerMs), { share: 1, largest: 2000 })
      expect.equal(worked(10, keysPerMs), { share: 1, largest: 2000 })
      expect.equal(worked(500, keysPerMs), { share: 0.3, largest: 256 })
    }
  })

  test('is not held by a step that never ends', () => {
    const spare = new SpareTime()
    spare.begin(spare.freeKeyCount(0), 0, () => false)
    expect.equal([spare.freeKeyCount(999), spare.freeKeyCount(1000)], [0, spare.keyCountMax])
  })
})
