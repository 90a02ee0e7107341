import { PartitionClock } from '../../../src/node/replicas/proposals/partition-clock.js'
import { expect, suite } from '../../harness.js'

suite('the time that a master logs', ({ test }) => {
  test('is its estimate, and none while it has none', () => {
    expect.equal(new PartitionClock({ isKnown: true, timeMs: (nowMs) => 5000 + nowMs }).stamp(4000, 10), {
      timeMs: 5010
    })
    expect.is(new PartitionClock({ isKnown: false, timeMs: () => 5000 }).stamp(4000, 10), undefined)
  })

  test('goes at half speed while the log is ahead, however often it is logged, until the estimate has caught up', () => {
    const clock = new PartitionClock({ isKnown: true, timeMs: (nowMs) => 5000 + nowMs })
    let loggedMs = 6000
    const seen = new Map<number, unknown>()
    for (let nowMs = 0; nowMs <= 3000; nowMs += 5) {
      const stamp = clock.stamp(loggedMs, nowMs)
      seen.set(nowMs, stamp)
      loggedMs = stamp?.timeMs ?? 0
    }
    expect.equal(
      [0, 1000, 2000, 3000].map((nowMs) => seen.get(nowMs)),
      [{ timeMs: 6000, aheadMs: 1000 }, { timeMs: 6500, aheadMs: 500 }, { timeMs: 7000 }, { timeMs: 8000 }]
    )
  })
})
