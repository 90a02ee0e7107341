import { toMemberId, toPartitionId } from '../../src/base/index.js'
import { UnstoredState } from '../../src/node/replicas/unstored-state.js'
import { expect, suite } from '../harness.js'

const DELAY_MS = 2000

function dueMsOf(partition: number, member: number, nowMs: number): number {
  const state = new UnstoredState(toPartitionId(partition), toMemberId(member), DELAY_MS)
  state.defer(nowMs)
  return state.dueMs
}

suite('the time at which a state is stored', ({ test }) => {
  test('differs for the twelve replicas of three nodes that were started together', () => {
    const times = [1, 2, 3, 4]
      .flatMap((partition) => [1, 2, 3].map((member) => dueMsOf(partition, member, 0)))
      .sort((a, b) => a - b)
    for (const [at, timeMs] of times.entries()) expect.ok((times[at + 1] ?? Infinity) - timeMs > 80, times.join())
  })

  test('is never later than the delay', () => {
    for (const member of [1, 20, 0xffffffff]) {
      for (const nowMs of [0, 1999, 1e10]) {
        const waitMs = dueMsOf(7, member, nowMs) - nowMs
        expect.ok(waitMs > 0 && waitMs <= DELAY_MS, `member ${member} waits ${waitMs} ms at ${nowMs}`)
      }
    }
  })
})
