import { expect, suite } from '../../harness.js'
import { toLogIndex } from '../../../src/base/index.js'
import { accepted, append, Bench, member, refused, voteReply, voteRequest } from './bench.js'

/** For each append that was sent to the follower `to`: the index before its entries, and the number of its entries. */
const sentTo = (bench: Bench, to: number): Array<[prev: number, count: number]> =>
  bench.takeSent('append', to).map(({ prevIndex, entries }) => [prevIndex, entries.length])

suite('leading', ({ test }) => {
  test('a new leader begins its term with an entry and sends it at once, before its own flush', () => {
    const bench = new Bench({ boot: { log: [1, 1], term: 3 } })
    bench.pass(2000)
    bench.step(2, voteReply(4, true, true)).flush()
    bench.sent = []
    bench.step(2, voteReply(4, true))
    expect.is(bench.group.role, 'leader')
    expect.equal(
      bench
        .peekSent('append')
        .map(({ prevIndex, prevTerm, entries }) => [
          prevIndex,
          prevTerm,
          entries.map(({ kind, term }) => [kind, term])
        ]),
      [
        [2, 1, [['noop', 4]]],
        [2, 1, [['noop', 4]]]
      ]
    )
    expect.is(bench.unflushedCount, 1)
  })

  test("an entry of an earlier term is not committed by counting replicas, only together with one of the leader's own term (figure 8)", () => {
    const bench = new Bench({ boot: { log: [1, 2], term: 3 } }).lead()
    bench.step(2, accepted(4, 2)).step(3, accepted(4, 2))
    expect.is(bench.group.commitIndex, 0)
    bench.step(2, accepted(4, 3))
    expect.is(bench.group.commitIndex, 3)
    expect.equal(
      bench.committed.map(({ index }) => index),
      [1, 2, 3]
    )
  })

  test('a follower that has not replied to a new leader counts as silent', () => {
    const bench = new Bench({ voters: 5 }).lead()
    bench.step(2, accepted(1, 1))
    expect.equal(
      bench.group.followers.map(({ answeredMs }) => answeredMs === -Infinity),
      [false, true, true, true]
    )
  })

  test('a minority commits nothing', () => {
    const bench = new Bench({ voters: 5 }).lead()
    bench.step(2, accepted(1, 1))
    expect.is(bench.group.commitIndex, 0)
    bench.step(2, accepted(1, 1))
    expect.is(bench.group.commitIndex, 0)
    bench.step(3, accepted(1, 1))
    expect.is(bench.group.commitIndex, 1)
  })

  test('replies of an older term do not count', () => {
    const bench = new Bench({ boot: { log: [1, 1, 1], term: 5 } }).lead()
    bench
      .step(2, accepted(5, 4))
      .step(3, accepted(4, 4))
      .step(2, refused(5, 0, 0))
    expect.is(bench.group.commitIndex, 0)
    bench.step(2, accepted(6, 4))
    expect.is(bench.group.commitIndex, 4)
  })

  test('an acknowledgement of entries that were never sent is ignored', () => {
    const bench = new Bench().lead()
    bench.step(2, accepted(1, 9)).step(2, accepted(1, 1, 99))
    expect.is(bench.group.commitIndex, 0)
    expect.is(bench.anomalies.length, 2)
  })

  test('a repeated or late acknowledgement does not lower the match index', () => {
    const bench = new Bench().leadReady()
    bench.propose()
    bench.flush()
    bench.step(2, accepted(1, 2)).step(2, accepted(1, 1)).step(2, accepted(1, 0))
    expect.is(bench.group.commitIndex, 2)
    expect.equal(
      bench.group.followers.map(({ matchIndex }) => matchIndex),
      [2, 1]
    )
  })

  test('proposals of one turn are sent as one append', () => {
    const bench = new Bench().leadReady()
    for (let count = 0; count < 5; count++) bench.group.propose('commands', new Uint8Array(8))
    bench.take()
    expect.equal(sentTo(bench, 2), [[1, 5]])
  })

  test('appends are sent without waiting for replies, up to the window, and continue when they are acknowledged', () => {
    const bench = new Bench({ tuning: { inflightAppendsMax: 2, appendEntriesMax: 3 } }).leadReady()
    for (let count = 0; count < 10; count++) bench.group.propose('commands', new Uint8Array(8))
    bench.take()
    expect.equal(sentTo(bench, 2), [
      [1, 3],
      [4, 3]
    ])
    bench.step(2, accepted(1, 4))
    expect.equal(sentTo(bench, 2), [[7, 3]])
    bench.step(2, accepted(1, 10))
    expect.equal(sentTo(bench, 2), [[10, 1]])
  })

  test('the window also limits bytes, but a single entry may have any size', () => {
    const bench = new Bench({ tuning: { inflightBytesMax: 5000, appendBytesMax: 1000 } }).leadReady()
    for (let count = 0; count < 3; count++) bench.group.propose('commands', new Uint8Array(4000))
    bench.take()
    expect.equal(sentTo(bench, 2), [
      [1, 1],
      [2, 1]
    ])
    bench.step(2, accepted(1, 2))
    expect.equal(sentTo(bench, 2), [[3, 1]])
  })

  test('a follower that is behind is probed with one append at a time, going back one term each', () => {
    const bench = new Bench({ boot: { log: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6], term: 7 } }).lead()
    expect.equal(sentTo(bench, 2), [[10, 1]])
    // The follower's log has the terms 1 1 1 2 2 2 3 3 3 3 3, so its entry 10 is not of term 6.
    bench.step(2, refused(8, 7, 3))
    expect.equal(sentTo(bench, 2), [[3, 8]])
    bench.propose()
    expect.equal(sentTo(bench, 2), [])
    bench.step(2, accepted(8, 11))
    expect.equal(sentTo(bench, 2), [[11, 1]])
  })

  test("repeated and late rejections do not lower a follower's position", () => {
    const bench = new Bench({ boot: { log: [1, 1, 1, 1], term: 2 } }).lead()
    bench.step(2, refused(3, 2, 1))
    bench.sent = []
    bench.step(2, refused(3, 2, 1)).step(2, refused(3, 3, 1))
    expect.equal(sentTo(bench, 2), [])
    bench.step(2, accepted(3, 5))
    bench.sent = []
    bench.step(2, refused(3, 2, 1)).step(2, refused(3, 0, 0))
    expect.equal(sentTo(bench, 2), [])
    expect.equal(bench.group.followers[0]?.mode, 'replicate')
  })

  test('a lost append is detected with the next heartbeat and sent again', () => {
    const bench = new Bench().leadReady()
    bench.propose()
    bench.propose()
    bench.flush()
    bench.sent = []
    bench.pass(100)
    const [heartbeat] = bench.takeSent('append', 2)
    expect.equal([heartbeat?.prevIndex, heartbeat?.entries.length], [3, 0])
    bench.step(2, refused(1, 1, 1, 2))
    expect.equal(sentTo(bench, 2), [[1, 2]])
  })

  test('a silent follower is sent each entry once, and no more than its window allows', () => {
    const bench = new Bench({ tuning: { inflightAppendsMax: 2 } }).leadReady()
    bench.propose()
    bench.sent = []
    for (let beat = 1; beat <= 20; beat++) {
      bench.step(3, accepted(1, bench.group.lastIndex, beat))
      bench.propose()
      bench.pass(100)
    }
    const brought = bench.takeSent('append', 2).flatMap(({ entries }) => entries.map(({ index }) => index))
    expect.equal(brought, [3])
    bench.step(2, accepted(1, 3, 20))
    expect.is(
      sentTo(bench, 2).reduce((count, [, entries]) => count + (entries ?? 0), 0),
      19
    )
  })

  test('more appends are in flight if the following heartbeat is acknowledged quickly, and fewer if it is delayed', () => {
    const bench = new Bench().leadReady()
    /**
     * Proposes more than the flow-control window allows. All appends are acknowledged `replyMs` after the next
     * heartbeat.
     * @returns how many appends were sent before that heartbeat
     */
    const offer = (replyMs: number): number => {
      bench.sent = []
      for (let count = 0; count < 20; count++) bench.propose(200_000)
      const underWay = bench.peekSent('append', 2).length
      bench.pass(101)
      const round = Math.max(...bench.peekSent('append', 2).map((message) => message.round))
      bench.pass(replyMs)
      while (bench.group.commitIndex < bench.group.lastIndex)
        for (const follower of [2, 3]) bench.step(follower, accepted(1, bench.group.lastIndex, round))
      return underWay
    }
    const quick = Array.from({ length: 6 }, () => offer(5))
    expect.equal([quick[0], quick[5]], [2, 20])
    const slow = Array.from({ length: 6 }, () => offer(290))
    expect.is(slow[5], 2)
  })

  test('a probe carries no large entry, since it may be rejected', () => {
    const bench = new Bench().leadReady()
    bench.propose(900_000)
    bench.sent = []
    bench.group.memberDisconnected(member(2), bench.nowMs)
    bench.take()
    const [probe] = bench.peekSent('append', 2)
    expect.is(probe?.entries.length, 0)
    bench.sent = []
    bench.step(2, accepted(1, 1, probe?.round))
    expect.equal(sentTo(bench, 2), [[1, 1]])
  })

  test('when the connection to a follower closes, unacknowledged appends are sent again', () => {
    const bench = new Bench().leadReady()
    bench.propose()
    bench.sent = []
    bench.group.memberDisconnected(member(2), bench.nowMs)
    bench.take()
    expect.equal(sentTo(bench, 2), [[1, 1]])
  })

  test('a higher commit index is sent with the next entries, or soon in an empty append', () => {
    const bench = new Bench().leadReady()
    bench.propose()
    bench.flush()
    bench.sent = []
    bench.step(2, accepted(1, 2))
    expect.equal(bench.peekSent('append'), [])
    bench.pass(50)
    expect.equal(
      bench.peekSent('append', 2).map(({ commitIndex, entries }) => [commitIndex, entries.length]),
      [[2, 0]]
    )
    expect.equal(
      bench.takeSent('append', 3).map(({ commitIndex, entries }) => [commitIndex, entries.length]),
      [[2, 0]]
    )
    bench.group.propose('commands', new Uint8Array(1))
    bench.group.step(member(3), accepted(1, 2), bench.nowMs)
    bench.take()
    expect.equal(
      bench.takeSent('append', 3).map(({ commitIndex, entries }) => [commitIndex, entries.length]),
      [[2, 1]]
    )
  })

  test('heartbeats are sent at multiples of the interval, one in each, with a new round', () => {
    const bench = new Bench().leadReady()
    bench.pass(100 - (bench.nowMs % 100) + 1)
    bench.sent = []
    bench.step(2, accepted(1, 1, 2)).pass(200)
    const beats = bench.takeSent('append', 2)
    expect.is(beats.length, 2)
    expect.ok((beats[0]?.round ?? 0) < (beats[1]?.round ?? 0))
    expect.is(bench.group.nextDeadlineMs % 100, 0)
  })

  test('a leader without replies from a quorum steps down within an election timeout and a heartbeat interval', () => {
    const bench = new Bench().leadReady()
    bench.pass(900)
    expect.is(bench.group.role, 'leader')
    bench.pass(300)
    expect.is(bench.group.role, 'follower')
    expect.is(bench.group.leader, undefined)
    expect.is(bench.steppedDown, 1)
  })

  test('replies to old rounds do not satisfy check-quorum', () => {
    const bench = new Bench().leadReady()
    for (let beat = 0; beat < 13 && bench.group.role === 'leader'; beat++) {
      bench.pass(100)
      bench.step(2, accepted(1, 1, 1)).step(3, accepted(1, 1, 1))
    }
    expect.is(bench.group.role, 'follower')
  })

  test('replies to new rounds satisfy check-quorum, and one follower of two is enough', () => {
    const bench = new Bench().leadReady()
    for (let beat = 0; beat < 50; beat++) {
      bench.pass(100)
      bench.step(3, accepted(1, 1, Math.max(...bench.takeSent('append', 3).map(({ round }) => round))))
    }
    expect.is(bench.group.role, 'leader')
  })

  test('a quorum that replies slowly keeps its leader', () => {
    const bench = new Bench().leadReady()
    const rounds: number[] = []
    for (let beat = 0; beat < 100; beat++) {
      bench.pass(100)
      rounds.push(Math.max(...bench.takeSent('append', 2).map(({ round }) => round)))
      bench.step(2, accepted(1, 1, rounds[Math.max(Math.floor(beat / 2), beat - 15)]))
    }
    expect.is(bench.steppedDown, 0)
    bench.pass(1200)
    expect.is(bench.steppedDown, 1)
  })

  test('time during which the node was stalled does not count against a leader', () => {
    const bench = new Bench().leadReady()
    /**
     * Stalls the leader for almost an election timeout. It can hear no replies in that time, so it must not blame the
     * followers.
     */
    const stall = (): void => {
      bench.nowMs = bench.group.nextDeadlineMs + 950
      bench.group.tick(bench.nowMs)
      bench.take()
    }
    stall()
    expect.is(bench.steppedDown, 0)
    bench.step(2, accepted(1, 1, bench.takeSent('append')[0]?.round))
    stall()
    expect.is(bench.steppedDown, 0)
    bench.pass(1200)
    expect.is(bench.steppedDown, 1)
  })

  test('a leader whose node was stalled for longer than an election timeout steps down at once, and so does one without replies afterwards', () => {
    const paused = new Bench().leadReady()
    paused.nowMs += 1200
    paused.group.tick(paused.nowMs)
    paused.take()
    expect.is(paused.steppedDown, 1)
    const silent = new Bench().leadReady()
    silent.nowMs = silent.group.nextDeadlineMs + 950
    silent.pass(1100)
    expect.is(silent.steppedDown, 1)
  })

  test('a leader that lost its quorum accepts other candidates', () => {
    const bench = new Bench({ voters: 3 }).leadReady()
    bench.nowMs += 1000
    bench.step(3, voteRequest(2, [1, 1])).flush()
    expect.equal(
      bench.takeSent('vote-reply').map(({ granted }) => granted),
      [true]
    )
  })

  test('proposals are rejected if too many bytes are uncommitted, or if the replica is not the leader', () => {
    const bench = new Bench({ tuning: { uncommittedBytesMax: 1000 } })
    expect.equal(bench.group.propose('commands', new Uint8Array(1)), { kind: 'rejected', reason: 'not_leader' })
    bench.leadReady()
    expect.is(bench.group.propose('commands', new Uint8Array(5000)).kind, 'accepted')
    expect.equal(bench.group.propose('commands', new Uint8Array(1)), { kind: 'rejected', reason: 'overloaded' })
    bench.take()
    bench.flush()
    bench.step(2, accepted(1, 2))
    expect.is(bench.group.propose('commands', new Uint8Array(1)).kind, 'accepted')
  })

  test("an append of the leader's own term from another member is ignored", () => {
    const bench = new Bench().leadReady()
    bench.step(2, append({ term: 1, prev: [1, 1], log: [1] }))
    expect.is(bench.group.role, 'leader')
    expect.is(bench.anomalies.length, 1)
  })

  test('a follower that needs compacted entries is sent a snapshot once, and heartbeats meanwhile', () => {
    const bench = new Bench({ boot: { log: [1, 1, 1, 1], commit: 4 }, tuning: { snapshotTimeoutMs: 2000 } }).lead()
    bench.group.compact(toLogIndex(3))
    bench.take()
    bench.step(3, accepted(2, 5))
    bench.sent = []
    bench.step(2, refused(2, 1, 1)).step(2, refused(2, 1, 1))
    expect.equal(bench.snapshotsWanted, [2])
    bench.propose()
    expect.equal(sentTo(bench, 2), [])
    const keepThird = (): void => {
      const rounds = bench.peekSent('append', 3).map(({ round }) => round)
      bench.step(3, accepted(2, 6, Math.max(...rounds)))
    }
    bench.pass(100)
    expect.equal(
      bench.peekSent('append', 2).map(({ prevIndex, entries }) => [prevIndex, entries.length]),
      [[3, 0]]
    )
    keepThird()
    for (let beat = 0; beat < 17; beat++) {
      bench.pass(100)
      keepThird()
    }
    expect.equal(bench.snapshotsWanted, [2])
    for (let beat = 0; beat < 3; beat++) {
      bench.pass(100)
      keepThird()
    }
    expect.equal(bench.snapshotsWanted, [2, 2])
    bench.sent = []
    bench.step(2, accepted(2, 4))
    expect.equal(sentTo(bench, 2), [[4, 2]])
    expect.is(bench.group.followers[0]?.mode, 'replicate')
  })

  test('a snapshot that failed is sent again after a while, not at once', () => {
    const bench = new Bench({ boot: { log: [1, 1, 1, 1], commit: 4 } }).lead()
    bench.group.compact(toLogIndex(3))
    bench.take()
    bench.step(2, refused(2, 1, 1))
    bench.group.snapshotSent(member(2), false, bench.nowMs)
    bench.take()
    expect.equal(bench.snapshotsWanted, [2])
    for (let beat = 0; beat < 12; beat++) {
      bench.pass(100)
      bench.step(3, accepted(2, 5, Math.max(...bench.peekSent('append', 3).map(({ round }) => round))))
    }
    expect.equal(bench.snapshotsWanted, [2, 2])
  })

  test('a follower without a state is sent a snapshot although the leader has the entire log, and its log still counts', () => {
    const bench = new Bench().lead()
    bench.step(2, accepted(1, 1, 1, true))
    expect.is(bench.group.commitIndex, 1)
    expect.equal(bench.snapshotsWanted, [2])
    bench.step(2, accepted(1, 1, 1, true))
    expect.equal(bench.snapshotsWanted, [2])
    bench.propose()
    expect.is(sentTo(bench, 2).length > 0, true)
  })
})
