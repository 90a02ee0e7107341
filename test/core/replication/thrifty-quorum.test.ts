import { toLogIndex, toMemberId } from '../../../src/base/index.js'
import { expect, suite } from '../../harness.js'
import { accepted, Bench, readRequest } from './bench.js'
import type { BenchOptions } from './bench.js'

const DELAY_MS = 10

/**
 * Lets `count` heartbeats pass. Each follower acknowledges a heartbeat `afterMs` after it was sent; `answers` must be
 * in the order of `afterMs`.
 */
function beat(bench: Bench, count: number, answers: ReadonlyArray<readonly [follower: number, afterMs: number]>): void {
  for (let beats = 0; beats < count; beats++) {
    bench.pass(100 - (bench.nowMs % 100))
    const round = bench.takeSent('append').at(-1)?.round ?? 0
    const beganMs = bench.nowMs
    for (const [follower, afterMs] of answers) {
      bench.pass(beganMs + afterMs - bench.nowMs)
      bench.step(follower, accepted(bench.group.term, bench.group.lastIndex, round))
    }
  }
  bench.sent = []
}

/** A leader whose followers have acknowledged some heartbeats. */
function leading(
  answers: ReadonlyArray<readonly [follower: number, afterMs: number]> = [
    [2, 1],
    [3, 1]
  ],
  options: BenchOptions = {}
): Bench {
  const bench = new Bench({ ...options, tuning: { thriftyDelayMs: DELAY_MS } }).leadReady()
  beat(bench, 4, answers)
  return bench
}

/** The number of entries in each append that was sent to one follower. */
const sentTo = (bench: Bench, to: number): number[] => bench.peekSent('append', to).map(({ entries }) => entries.length)

suite('followers that are not needed for a commit', ({ test }) => {
  test('get entries later, many at a time; the others get them at once', () => {
    const bench = leading()
    bench.propose()
    bench.pass(DELAY_MS - 1)
    bench.propose()
    expect.equal([sentTo(bench, 2), sentTo(bench, 3)], [[1, 1], []])
    bench.pass(1)
    expect.equal([sentTo(bench, 2), sentTo(bench, 3)], [[1, 1], [2]])
    bench.flush()
    bench.step(2, accepted(bench.group.term, bench.group.lastIndex))
    expect.is(bench.group.commitIndex, bench.group.lastIndex)
  })

  test('are the last ones in member order after the leader, so that other leaders choose others', () => {
    for (const [self, others, counts] of [
      [1, [2, 3, 4, 5], [1, 1, 0, 0]],
      [4, [1, 2, 3, 5], [1, 0, 0, 1]]
    ] as const) {
      const bench = leading(
        others.map((other) => [other, 1] as const),
        { self, voters: 5 }
      )
      bench.propose()
      expect.equal(
        others.map((to) => sentTo(bench, to).length),
        counts
      )
    }
  })

  test('are the slow ones', () => {
    const bench = leading([
      [3, 1],
      [2, 30]
    ])
    bench.propose()
    expect.equal([sentTo(bench, 2), sentTo(bench, 3)], [[], [1]])
  })

  test('get entries at once when a faster one is disconnected', () => {
    const bench = leading()
    bench.group.memberDisconnected(bench.group.followers[0]?.member as never, bench.nowMs)
    bench.take()
    bench.sent = []
    bench.propose()
    expect.equal(sentTo(bench, 3), [1])
  })

  test('are needed once a faster one is silent', () => {
    const bench = leading()
    beat(bench, 5, [[3, 1]])
    bench.propose()
    expect.equal(sentTo(bench, 3), [1])
  })

  test('get waiting entries with a heartbeat', () => {
    const bench = leading()
    bench.pass(100 - (bench.nowMs % 100) - 1)
    bench.group.tick(bench.nowMs)
    bench.propose()
    expect.equal(sentTo(bench, 3), [])
    bench.pass(1)
    expect.equal(sentTo(bench, 3), [1])
  })

  test('are not delayed while they catch up', () => {
    const bench = new Bench({
      tuning: { thriftyDelayMs: DELAY_MS, inflightAppendsMax: 1, appendEntriesMax: 2 }
    }).leadReady()
    beat(bench, 4, [
      [2, 1],
      [3, 1]
    ])
    for (let count = 0; count < 6; count++) bench.group.propose('commands', new Uint8Array(8))
    bench.take()
    bench.pass(DELAY_MS)
    expect.equal(sentTo(bench, 3), [2])
    bench.step(3, accepted(bench.group.term, 3))
    expect.equal(sentTo(bench, 3), [2, 2])
  })

  test('are used to confirm reads if the others do not reply', () => {
    const bench = leading()
    bench.read(1)
    expect.equal([sentTo(bench, 2), sentTo(bench, 3)], [[0], []])
    bench.pass(DELAY_MS - 1)
    expect.equal(sentTo(bench, 3), [])
    bench.pass(1)
    expect.equal(sentTo(bench, 3), [0])
    const round = bench.takeSent('append').at(-1)?.round ?? 0
    bench.step(3, accepted(bench.group.term, bench.group.lastIndex, round))
    expect.equal(bench.ready, [1])
  })

  test('are not used for reads as long as the others reply', () => {
    const bench = leading()
    for (let id = 1; id <= 20; id++) {
      bench.read(id)
      const round = bench.peekSent('append', 2).at(-1)?.round ?? 0
      bench.pass(1)
      bench.step(2, accepted(bench.group.term, bench.group.lastIndex, round))
    }
    expect.equal(sentTo(bench, 3), [])
  })
})

suite('entries that may lag', ({ test }) => {
  /** Proposes an entry, which the quick follower confirms after 1 ms. */
  function commit(bench: Bench, size = 1, mayLag = true): void {
    bench.group.tick(bench.nowMs)
    bench.propose(size, mayLag)
    bench.pass(1)
    bench.flush()
    bench.step(2, accepted(bench.group.term, bench.group.lastIndex))
  }

  test('reach the other followers in one append, with the next heartbeat', () => {
    const bench = leading()
    while (bench.nowMs % 100 < 99) commit(bench)
    expect.equal(sentTo(bench, 3), [])
    bench.pass(1)
    expect.equal(sentTo(bench, 3), [98])
  })

  test('need no commit notice before the next heartbeat, unlike other entries', () => {
    for (const mayLag of [true, false]) {
      const bench = leading()
      commit(bench, 1, mayLag)
      bench.pass(90)
      expect.equal(sentTo(bench, 2), mayLag ? [1] : [1, 0])
    }
  })

  test('reach a reading follower together with its read index', () => {
    const bench = leading()
    commit(bench)
    bench.step(3, readRequest(bench.group.term, 1, true))
    expect.equal([bench.peekSent('read-reply', 3).length, sentTo(bench, 3)], [1, [1]])
  })

  test('reach them after the short delay if the quick follower stops replying', () => {
    const bench = leading()
    for (let count = 0; count < 15; count++) commit(bench)
    bench.propose(1, true)
    bench.pass(DELAY_MS - 1)
    expect.equal(sentTo(bench, 3), [])
    bench.pass(1)
    expect.equal(sentTo(bench, 3), [16])
  })

  test('reach a learner after the short delay', () => {
    const configuration = { index: toLogIndex(0), voters: [1, 2, 3].map(toMemberId), learners: [toMemberId(4)] }
    const bench = leading(
      [
        [2, 1],
        [3, 1],
        [4, 1]
      ],
      { boot: { configuration } }
    )
    commit(bench)
    bench.pass(DELAY_MS)
    expect.equal([sentTo(bench, 3), sentTo(bench, 4)], [[], [1]])
  })

  test('include those of a few dozen jobs', () => {
    const bench = leading()
    commit(bench, 30_000)
    bench.pass(DELAY_MS)
    expect.equal(sentTo(bench, 3), [])
  })

  test('do not hold up a single entry that may not lag', () => {
    const bench = leading()
    commit(bench, 1, false)
    bench.pass(DELAY_MS)
    expect.equal(sentTo(bench, 3), [1])
  })

  const reasons: Readonly<Record<string, (bench: Bench) => void>> = {
    'an entry that may not lag': (bench) => {
      commit(bench, 1, false)
    },
    'a large entry': (bench) => {
      commit(bench, 65_536)
    },
    'a read at a follower': (bench) => {
      bench.step(3, readRequest(bench.group.term, 1))
    },
    'a handover': (bench) => {
      bench.group.transferLeadership(toMemberId(3), bench.nowMs)
      bench.take()
    }
  }
  for (const [name, happen] of Object.entries(reasons)) {
    test(`do not hold up ${name}`, () => {
      const bench = leading()
      for (let count = 0; count < 15; count++) commit(bench)
      happen(bench)
      expect.is(bench.peekSent('append', 3).at(0)?.entries.at(-1)?.index, bench.group.lastIndex)
    })
  }
})
