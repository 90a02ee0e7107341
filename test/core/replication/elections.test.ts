import { toLogIndex, toPartitionId } from '../../../src/base/index.js'
import { expect, suite } from '../../harness.js'
import { append, Bench, member, timeoutNow, voteReply, voteRequest } from './bench.js'

suite('elections', ({ test }) => {
  test('a follower without a leader requests pre-votes between the minimum and the maximum timeout, without raising its term', () => {
    const waits = new Set<number>()
    for (let seed = 0; seed < 50; seed++) {
      const bench = new Bench({ seed: String(seed), boot: { log: [1, 1], term: 4 } })
      const waitMs = bench.group.nextDeadlineMs
      expect.ok(waitMs >= 1000 && waitMs <= 2000, `waits ${waitMs} ms`)
      waits.add(waitMs)
      bench.pass(waitMs)
      expect.is(bench.group.role, 'pre-candidate')
      expect.is(bench.group.term, 4)
      expect.equal(
        bench
          .takeSent('vote-request')
          .map(({ term, preVote, lastIndex, lastTerm }) => [term, preVote, lastIndex, lastTerm]),
        [
          [5, true, 2, 1],
          [5, true, 2, 1]
        ]
      )
      expect.is(bench.persists.length, 0)
    }
    expect.ok(waits.size > 40, 'the timeouts are random')
  })

  test('a learner forgets a leader that has become silent, and rejects reads instead of sending them to it', () => {
    const bench = new Bench({
      self: 4,
      boot: { configuration: { index: toLogIndex(0), voters: [1, 2, 3].map(member), learners: [member(4)] } }
    })
    bench.step(1, append({ term: 1, log: [1], commit: 1 }))
    expect.is(bench.group.leader, 1)
    bench.read(7)
    expect.equal(bench.refusals, [])
    bench.pass(2100)
    expect.is(bench.group.leader, undefined)
    expect.equal(bench.refusals, [7])
    expect.is(bench.group.role, 'follower')
    bench.step(1, append({ term: 1, prev: [1, 1] }))
    expect.is(bench.group.leader, 1)
  })

  test('a vote counts once, however often it arrives', () => {
    const bench = new Bench({ voters: 5 })
    bench.pass(2000)
    bench
      .step(2, voteReply(1, true, true))
      .step(2, voteReply(1, true, true))
      .step(2, voteReply(1, true, true))
    expect.is(bench.group.role, 'pre-candidate')
    bench.step(3, voteReply(1, true, true)).flush()
    expect.is(bench.group.role, 'candidate')
    bench.step(2, voteReply(1, true)).step(2, voteReply(1, true)).step(2, voteReply(1, true))
    expect.is(bench.group.role, 'candidate')
    bench.step(4, voteReply(1, true))
    expect.is(bench.group.role, 'leader')
    expect.is(bench.becameLeader, 1)
  })

  test("a candidate's own vote counts only once it is durable", () => {
    const bench = new Bench()
    bench.pass(2000)
    bench.step(2, voteReply(1, true, true))
    bench.step(2, voteReply(1, true)) // no correct peer sends this, because no vote has been requested yet
    expect.is(bench.group.role, 'candidate')
    bench.flush()
    expect.is(bench.group.role, 'leader')
  })

  test('half of an even group is no quorum', () => {
    const bench = new Bench({ voters: 4 })
    bench.pass(2000)
    bench.step(2, voteReply(1, true, true))
    expect.is(bench.group.role, 'pre-candidate')
    bench.step(3, voteReply(1, true, true)).flush()
    bench.step(2, voteReply(1, true))
    expect.is(bench.group.role, 'candidate')
    bench.step(3, voteReply(1, true))
    expect.is(bench.group.role, 'leader')
  })

  test('votes of another term, or pre-votes instead of votes, do not count', () => {
    const bench = new Bench({ boot: { term: 5 } })
    bench.pass(2000)
    bench.step(2, voteReply(6, true, true)).flush()
    expect.is(bench.group.term, 6)
    bench
      .step(2, voteReply(5, true))
      .step(3, voteReply(5, true))
      .step(3, voteReply(6, true, true))
      .step(2, voteReply(7, true, true))
    expect.is(bench.group.role, 'candidate')
    expect.is(bench.group.term, 6)
  })

  test('a vote is sent only when it is durable, and only to one candidate in a term', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, voteRequest(2, [1, 1]))
    expect.is(bench.sent.length, 0)
    expect.equal(bench.persists[0]?.hardState, { term: 2, vote: 2, commitIndex: 0 })
    bench.flush()
    expect.equal(
      bench.takeSent('vote-reply', 2).map(({ granted }) => granted),
      [true]
    )
    bench.step(3, voteRequest(2, [9, 1]))
    expect.equal(
      bench.takeSent('vote-reply', 3).map(({ granted, term }) => [granted, term]),
      [[false, 2]]
    )
    bench.step(2, voteRequest(2, [1, 1]))
    expect.equal(
      bench.takeSent('vote-reply', 2).map(({ granted }) => granted),
      [true]
    )
  })

  test('only a candidate whose log is at least as new gets a vote or a pre-vote', () => {
    const table: Array<[last: readonly [number, number], granted: boolean]> = [
      [[3, 2], true],
      [[4, 2], true],
      [[1, 3], true],
      [[2, 2], false],
      [[9, 1], false],
      [[0, 0], false]
    ]
    for (const [last, granted] of table) {
      for (const preVote of [true, false]) {
        const bench = new Bench({ boot: { log: [1, 2, 2] } })
        bench.step(2, voteRequest(5, last, { preVote })).flush()
        expect.equal(
          bench.takeSent('vote-reply').map((reply) => reply.granted),
          [granted],
          `last ${last.join(':')}, pre-vote ${preVote}`
        )
      }
    }
  })

  test("a voter compares a candidate's log with its own including entries that are not flushed yet, which may be acknowledged before its vote arrives", () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, append({ term: 1, prev: [1, 1], log: [1] }))
    bench.nowMs = 5000
    bench.step(3, voteRequest(2, [1, 1])).flush()
    expect.equal(
      bench.takeSent('vote-reply').map(({ granted }) => granted),
      [false]
    )
  })

  test("a granted pre-vote names the requested term and changes nothing; a rejected one names the voter's own term", () => {
    const bench = new Bench({ boot: { log: [2], term: 4 } })
    bench.step(2, voteRequest(5, [1, 2], { preVote: true }))
    expect.is(bench.group.term, 4)
    expect.is(bench.persists.length, 0)
    bench.step(3, voteRequest(4, [9, 2], { preVote: true })).step(3, voteRequest(3, [9, 2], { preVote: true }))
    expect.equal(
      bench.takeSent('vote-reply').map(({ term, granted }) => [term, granted]),
      [
        [5, true],
        [4, false],
        [4, false]
      ]
    )
  })

  test("granting a vote delays the voter's own campaign, rejecting one does not", () => {
    const bench = new Bench({ boot: { log: [2] } })
    const beforeMs = bench.group.nextDeadlineMs
    bench.nowMs = beforeMs - 1
    bench.step(2, voteRequest(3, [0, 0]))
    expect.is(bench.group.nextDeadlineMs, beforeMs)
    bench.step(3, voteRequest(3, [1, 2]))
    expect.ok(bench.group.nextDeadlineMs >= beforeMs + 999)
  })

  test("a follower ignores elections and their terms until the minimum timeout has passed since its leader's last message", () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, append({ term: 1, prev: [1, 1] })).flush()
    bench.sent = []
    bench.nowMs = 999
    bench.step(3, voteRequest(9, [9, 9])).step(3, voteRequest(9, [9, 9], { preVote: true }))
    expect.is(bench.sent.length, 0)
    expect.is(bench.group.term, 1)
    bench.nowMs = 1000
    bench.step(3, voteRequest(9, [9, 9])).flush()
    expect.equal(
      bench.takeSent('vote-reply').map(({ granted }) => granted),
      [true]
    )
  })

  test('a leader with replies from a quorum ignores elections', () => {
    const bench = new Bench().leadReady()
    bench.step(3, voteRequest(9, [9, 9]))
    expect.is(bench.group.role, 'leader')
    expect.is(bench.group.term, 1)
  })

  test('a hint that the leader is dead leads to an early campaign, and lets others win votes', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, append({ term: 1, prev: [1, 1] })).flush()
    bench.nowMs = 300
    bench.group.memberDisconnected(member(3), 300)
    expect.ok(bench.group.nextDeadlineMs >= 1000)
    bench.group.memberDisconnected(member(2), 300)
    expect.ok(bench.group.nextDeadlineMs <= 450)
    bench.step(3, voteRequest(2, [1, 1], { preVote: true }))
    expect.equal(
      bench.takeSent('vote-reply').map(({ granted }) => granted),
      [true]
    )
  })

  test('losing the connection to the candidate that got the vote is a hint too: it may already be the leader', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, voteRequest(2, [1, 1])).flush()
    bench.group.memberDisconnected(member(3), 0)
    expect.ok(bench.group.nextDeadlineMs >= 1000)
    bench.group.memberDisconnected(member(2), 0)
    expect.ok(bench.group.nextDeadlineMs <= 150)
  })

  test('a candidate that meets another one in its term soon starts again with a pre-vote, instead of after a full timeout', () => {
    const bench = new Bench()
    bench.pass(bench.group.nextDeadlineMs)
    bench.step(2, voteReply(1, true, true)).flush()
    bench.nowMs += 5
    bench.step(3, voteRequest(1, [0, 0])).flush()
    expect.equal(
      bench.takeSent('vote-reply').map(({ granted }) => granted),
      [false]
    )
    bench.pass(400)
    expect.is(bench.group.role, 'pre-candidate')
    expect.is(bench.group.term, 1)
  })

  test('a message from the leader cancels the hint', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, append({ term: 1, prev: [1, 1] })).flush()
    bench.group.memberDisconnected(member(2), 0)
    bench.step(2, append({ term: 1, prev: [1, 1], round: 2 }))
    expect.ok(bench.group.nextDeadlineMs >= 1000)
    bench.sent = []
    bench.step(3, voteRequest(2, [1, 1], { preVote: true }))
    expect.is(bench.sent.length, 0)
  })

  test('the leader of an older term is told about the newer one', () => {
    const bench = new Bench({ boot: { log: [1], term: 7 } })
    bench.step(2, append({ term: 1, prev: [1, 1] }))
    expect.equal(
      bench.takeSent('append-reply', 2).map(({ term, accepted }) => [term, accepted]),
      [[7, false]]
    )
    expect.is(bench.group.leader, undefined)
  })

  test('a leader that learns of a newer term steps down', () => {
    const bench = new Bench().leadReady()
    bench.step(2, { ...voteReply(5, false), preVote: true })
    expect.is(bench.group.role, 'follower')
    expect.is(bench.group.term, 5)
    expect.is(bench.steppedDown, 1)
  })

  test('a leadership that ends in the turn in which it began is not reported to the driver', () => {
    const bench = new Bench()
    bench.pass(bench.group.nextDeadlineMs)
    bench.step(2, voteReply(1, true, true)).flush()
    bench.group.step(member(2), voteReply(1, true), bench.nowMs)
    expect.is(bench.group.role, 'leader')
    bench.group.step(member(3), append({ term: 2 }), bench.nowMs)
    const { becameLeader, steppedDown } = bench.take()
    expect.equal([becameLeader, steppedDown], [false, true])
  })

  test('a second leader in one term is ignored, and recorded as an anomaly', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, append({ term: 1, prev: [1, 1] })).flush()
    bench.step(3, append({ term: 1, prev: [1, 1], log: [1] }))
    expect.is(bench.group.leader, 2)
    expect.is(bench.group.lastIndex, 1)
    expect.is(bench.anomalies.length, 1)
  })

  test('vote requests are repeated to voters that have not replied, after longer and longer pauses', () => {
    const bench = new Bench({ voters: 3, tuning: { electionTimeoutMsMin: 5000, electionTimeoutMsMax: 5000 } })
    bench.pass(bench.group.nextDeadlineMs)
    bench.step(2, voteReply(0, false, true))
    bench.sent = []
    for (const [waitMs, count] of [
      [299, 0],
      [1, 1],
      [599, 0],
      [1, 1],
      [799, 0],
      [1, 1],
      [799, 0],
      [1, 1]
    ] as const) {
      bench.pass(waitMs)
      expect.is(bench.peekSent('vote-request', 2).length, 0)
      expect.is(bench.takeSent('vote-request', 3).length, count)
    }
  })

  test('a voter that is connected again gets the request one heartbeat later', () => {
    const bench = new Bench()
    bench.pass(bench.group.nextDeadlineMs)
    bench.step(2, voteReply(0, false, true))
    bench.sent = []
    bench.group.memberConnected(member(2), bench.nowMs)
    bench.pass(100)
    expect.is(bench.takeSent('vote-request').length, 0)
    bench.group.memberConnected(member(3), bench.nowMs)
    bench.pass(100)
    expect.is(bench.takeSent('vote-request', 3).length, 1)
  })

  test('of two simultaneous pre-candidates one continues: the one with the longer log, else the preferred voter, else the lower member', () => {
    const yields = (preferred: number | undefined, rival: number, last: readonly [number, number]): boolean => {
      const bench = new Bench({ self: 2, boot: { log: [1] }, ...(preferred === undefined ? {} : { preferred }) })
      bench.pass(bench.group.nextDeadlineMs)
      expect.is(bench.group.role, 'pre-candidate')
      bench.step(rival, voteRequest(2, last, { preVote: true }))
      return bench.group.role === 'follower'
    }
    expect.equal([yields(undefined, 1, [1, 1]), yields(undefined, 3, [1, 1])], [true, false])
    expect.equal([yields(2, 1, [1, 1]), yields(3, 3, [1, 1])], [false, true])
    expect.equal([yields(2, 3, [2, 1]), yields(undefined, 1, [0, 0])], [true, false])
  })

  test('granting a pre-vote restarts the election timeout, but only once until a leader is heard', () => {
    const bench = new Bench({ self: 2 })
    const ask = (): number => {
      bench.nowMs += 900
      bench.step(3, voteRequest(1, [0, 0], { preVote: true }))
      return bench.group.nextDeadlineMs - bench.nowMs
    }
    expect.ok(ask() >= 1000)
    expect.ok(ask() < 1100)
    bench.step(1, append({ term: 1 })).flush()
    bench.group.memberDisconnected(member(1), bench.nowMs)
    bench.step(3, voteRequest(2, [0, 0], { preVote: true }))
    expect.ok(bench.group.nextDeadlineMs - bench.nowMs >= 1000)
  })

  test('a pre-candidate gives way to another one only once, even if the other one does not win', () => {
    const bench = new Bench({ self: 2 })
    for (const role of ['follower', 'pre-candidate']) {
      while (bench.group.role !== 'pre-candidate') bench.pass(10)
      bench.step(1, voteRequest(1, [0, 0], { preVote: true }))
      expect.is(bench.group.role, role)
    }
  })

  test('a group of one has a leader and commits as soon as its vote and its log are on the disk', () => {
    const bench = new Bench({ voters: 1 })
    expect.is(bench.committed.length, 0)
    bench.flushOne()
    expect.is(bench.group.role, 'leader')
    const index = bench.propose()
    expect.is(bench.committed.length, 0)
    bench.flush()
    expect.equal(
      bench.committed.map((entry) => entry.index),
      [1, index]
    )
  })

  test('messages from itself and of other partitions are ignored', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(1, voteRequest(5, [9, 9]))
    bench.step(2, { ...voteRequest(5, [9, 9]), partition: toPartitionId(4) })
    expect.is(bench.group.term, 1)
    bench.flush()
    expect.is(bench.sent.length, 0)
  })

  test('an impossibly high term is ignored', () => {
    const bench = new Bench()
    bench.step(2, append({ term: 2 ** 52 }))
    expect.is(bench.group.term, 0)
    expect.is(bench.anomalies.length, 1)
  })

  test('only the leader of the current term can make a follower campaign, and only once', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, append({ term: 1, prev: [1, 1] })).flush()
    bench.step(3, timeoutNow(1))
    expect.is(bench.group.role, 'follower')
    bench.step(2, timeoutNow(1)).flush()
    expect.is(bench.group.role, 'candidate')
    expect.equal(
      bench.takeSent('vote-request').map(({ transfer, preVote, term }) => [transfer, preVote, term]),
      [
        [true, false, 2],
        [true, false, 2]
      ]
    )
    bench.step(2, timeoutNow(1))
    expect.is(bench.group.term, 2)
  })

  test('a preferred voter campaigns early at its start, so that it is elected first', () => {
    const bench = new Bench({ preferred: 1 })
    expect.ok(bench.group.nextDeadlineMs <= 150)
    expect.ok(new Bench({ preferred: 2 }).group.nextDeadlineMs >= 1000)
  })
})
