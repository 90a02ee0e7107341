import { ConnectionAcceptPrioritizer } from '../../src/runtime/accept-priority.js'
import { expect, suite } from '../harness.js'

/** The times of the turns, if one is due in every pass of the event loop, and each pass takes 1 ms. */
function turnsMs(passCount: number, acceptsAt: (nowMs: number) => boolean): number[] {
  let [nowMs, acceptedCount] = [0, 0]
  const priority = new ConnectionAcceptPrioritizer(
    () => acceptedCount,
    () => nowMs
  )
  const times: number[] = []
  for (; nowMs < passCount; nowMs++) {
    if (acceptsAt(nowMs)) acceptedCount++
    if (!priority.postponesTurn()) times.push(nowMs)
  }
  return times
}

suite('a turn, while connections are accepted', ({ test }) => {
  test('waits for the first pass without a new one', () => {
    expect.equal(
      turnsMs(8, (nowMs) => nowMs >= 2 && nowMs <= 5),
      [0, 1, 6, 7]
    )
  })

  test('waits for 10 ms at most', () => {
    expect.equal(
      turnsMs(33, () => true),
      [10, 21, 32]
    )
  })

  test('gives a flood of connections a tenth of each second', () => {
    expect.is(turnsMs(3000, () => true).length, 2700)
  })
})
