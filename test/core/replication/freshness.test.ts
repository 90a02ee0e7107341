import { expect, suite } from '../../harness.js'
import { accepted, append, Bench } from './bench.js'

/**
 * A follower whose log has one entry, and whose leader is member 2. At 100 ms, the follower acknowledged the leader's
 * append of round 1.
 */
function follower(): Bench {
  const bench = new Bench()
  bench.nowMs = 100
  return bench.step(2, append({ term: 1, log: [1], commit: 1 })).flush()
}

suite('the time as of which a replica has all writes', ({ test }) => {
  test('is unknown to a follower until its leader has received a reply', () => {
    const bench = follower()
    expect.is(bench.group.asOfMs, -Infinity)
    bench.nowMs = 200
    bench.step(2, append({ term: 1, prev: [1, 1], commit: 1, round: 2, heard: 1 })).flush()
    expect.is(bench.group.asOfMs, 100)
  })

  test('does not advance because of a delayed append', () => {
    const bench = follower()
    bench.nowMs = 60_000
    bench.step(2, append({ term: 1, prev: [1, 1], commit: 1, round: 2, heard: 1 })).flush()
    expect.is(bench.group.asOfMs, 100, 'the time of the reply to round 1')
    bench.step(2, append({ term: 1, prev: [1, 1], commit: 1, round: 3, heard: 1 })).flush()
    expect.is(bench.group.asOfMs, 100, 'the same reply proves no more the second time')
  })

  test('of a follower that is catching up depends on the entries that it has applied', () => {
    const bench = follower()
    bench.nowMs = 200
    bench.step(2, append({ term: 1, prev: [1, 1], log: [1], commit: 4, round: 2, heard: 1 })).flush()
    expect.is(bench.group.asOfMs, -Infinity, 'entries 3 and 4 were already committed then')
    bench.nowMs = 300
    bench.step(2, append({ term: 1, prev: [2, 1], log: [1, 1], commit: 9, round: 3, heard: 2 })).flush()
    expect.is(bench.group.asOfMs, 100)
  })

  test('does not advance if a round from before a campaign is acknowledged again', () => {
    const bench = follower()
    bench.pass(2000) // long enough to request votes
    expect.ok(bench.peekSent('vote-request', 2).length > 0)
    const { nowMs } = bench
    // This append and the next were delayed in the network.
    bench.step(2, append({ term: 1, prev: [1, 1], commit: 1, round: 1 })).flush()
    bench.step(2, append({ term: 1, prev: [1, 1], commit: 1, round: 1, heard: 1 })).flush()
    expect.ok(bench.group.asOfMs <= 100, `as of ${bench.group.asOfMs} at ${nowMs}`)
  })

  test('is unknown after a restart if only rounds of the earlier process were acknowledged', () => {
    const bench = new Bench({ boot: { term: 1, log: [1], commit: 1 } })
    bench.nowMs = 5000
    bench.step(2, append({ term: 1, prev: [1, 1], commit: 1, round: 7, heard: 7 })).flush()
    bench.step(2, append({ term: 1, prev: [1, 1], commit: 1, round: 7, heard: 7 })).flush()
    expect.is(bench.group.asOfMs, -Infinity)
  })

  test('is earlier if the leader reports that it had no quorum for a while', () => {
    const bench = follower()
    bench.nowMs = 500
    bench.step(2, append({ term: 1, prev: [1, 1], commit: 1, round: 2, heard: 1, quorumAge: 70 })).flush()
    expect.is(bench.group.asOfMs, 30)
  })

  test('is unknown to a new leader until an entry of its own term is committed', () => {
    const bench = new Bench().lead()
    expect.is(bench.group.asOfMs, -Infinity)
    const tells = (): boolean => bench.peekSent('append', 2).some(({ heardRound }) => heardRound !== 0)
    bench.pass(200)
    expect.is(tells(), false)
    const newest = bench.peekSent('append', 2).at(-1)
    bench.step(2, accepted(1, 1, newest?.round))
    expect.ok(bench.group.asOfMs > -Infinity)
    bench.pass(200)
    expect.ok(tells(), 'now it tells its followers')
  })
})
