import { toMemberId } from '../../../src/base/index.js'
import { expect, suite } from '../../harness.js'
import { accepted, Bench } from './bench.js'

/** Counts the heartbeats of 12 intervals. Followers reply at once, and never become quiescent. */
function countHeartbeats(bench: Bench, peerCount: number, followers = [2, 3]): number {
  let count = 0
  for (let interval = 0; interval < 12; interval++) {
    bench.sent = []
    // Other groups of the node replicate to the remaining peers.
    for (let peer = 4; peer < 2 + peerCount; peer++) bench.windows.of(toMemberId(peer), 1 << 20, bench.nowMs)
    bench.pass(100 - (bench.nowMs % 100))
    const round = bench.peekSent('append', 2).at(-1)?.round
    if (round === undefined) continue
    count++
    for (const follower of followers) bench.step(follower, accepted(bench.group.term, bench.group.lastIndex, round))
  }
  return count
}

suite('heartbeats of a leader with many peers', ({ test }) => {
  for (const [peerCount, tuning, expected] of [
    [2, {}, 12],
    [4, {}, 6],
    [7, {}, 4],
    [7, { electionTimeoutMsMin: 600 }, 6],
    [7, { clockDriftPercentMax: 5 }, 12]
  ] as const)
    test(`are ${expected} in 12 intervals with ${peerCount} peers and ${JSON.stringify(tuning)}`, () => {
      const bench = new Bench({ tuning }).leadReady()
      countHeartbeats(bench, peerCount)
      expect.is(countHeartbeats(bench, peerCount), expected)
    })

  test('are not throttled while a follower has to be probed', () => {
    const bench = new Bench().leadReady()
    countHeartbeats(bench, 7)
    bench.group.memberDisconnected(toMemberId(3), bench.nowMs)
    expect.is(countHeartbeats(bench, 7, [2]), 12)
  })
})
