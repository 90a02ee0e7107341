import { Housekeeping } from '../../src/node/index.js'
import type { NodeInput } from '../../src/ports/index.js'
import { expect, suite } from '../harness.js'

const FLUSHED: readonly NodeInput[] = [{ kind: 'flushed', error: undefined }]

/**
 * Runs one main-loop turn at each given time, with no input other than a completed disk flush. `ticks` are the times at
 * which housekeeping (the node's periodic background work) ran.
 */
function afterTurns(times: readonly number[]): { housekeeping: Housekeeping; ticks: number[] } {
  const ticks: number[] = []
  const housekeeping = new Housekeeping([
    {
      tick: (nowMs) => {
        ticks.push(nowMs)
      },
      nextDeadlineMs: 500
    }
  ])
  for (const nowMs of times) housekeeping.turn(FLUSHED, nowMs)
  return { housekeeping, ticks }
}

suite('housekeeping', ({ test }) => {
  test('a node that is not busy does its housekeeping in every turn, and is not woken for it', () => {
    const times = [1, 2, 3, 11, 12, 13, 14, 31, 32]
    const { housekeeping, ticks } = afterTurns(times)
    expect.equal(ticks, times)
    expect.is(housekeeping.nextDeadlineMs, 500)
  })

  test('a busy node does its housekeeping once per tick', () => {
    expect.equal(afterTurns([1, 2, 3, 4, 11, 12, 13, 14, 20, 21]).ticks, [1, 2, 3, 4, 11, 20])
  })

  test('skipped housekeeping is made up for when the tick ends, even if the traffic stops', () => {
    const { housekeeping, ticks } = afterTurns([1, 2, 3, 4, 11, 12])
    expect.is(housekeeping.nextDeadlineMs, 20)
    housekeeping.turn([], 20)
    expect.is(ticks.at(-1), 20)
    expect.is(housekeeping.nextDeadlineMs, 500)
  })

  test('a timer, or any input other than data traffic, is followed by housekeeping at once', () => {
    const { housekeeping, ticks } = afterTurns([1, 2, 3, 4, 11])
    housekeeping.turn([...FLUSHED, { kind: 'transfer-leadership' }], 12)
    housekeeping.turn([], 13)
    expect.equal(ticks.slice(-2), [12, 13])
  })
})
