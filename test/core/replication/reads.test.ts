import { expect, suite } from '../../harness.js'
import { accepted, append, Bench, member, partition, readReply, readRequest, refused, voteRequest } from './bench.js'

const newestRound = (bench: Bench): number => Math.max(...bench.peekSent('append').map(({ round }) => round))

suite('linearizable reads', ({ test }) => {
  test('a leader serves a read once a quorum has acknowledged a round that began after the read arrived', () => {
    const bench = new Bench().leadReady()
    bench.read(7)
    const round = newestRound(bench)
    expect.equal(
      bench.peekSent('append', 2).map(({ entries }) => entries.length),
      [0]
    )
    bench.step(2, accepted(1, 1, round - 1)).step(3, accepted(1, 1, round - 1))
    expect.equal(bench.ready, [])
    bench.step(3, accepted(1, 1, round))
    expect.equal(bench.ready, [7])
  })

  test('a rejection in the same term also acknowledges the round', () => {
    const bench = new Bench().leadReady()
    bench.read(7)
    bench.step(2, refused(1, 0, 0, newestRound(bench)))
    expect.equal(bench.ready, [7])
  })

  test('reads of one turn share a round, a later read needs a later round', () => {
    const bench = new Bench({ voters: 5 }).lead()
    bench.step(2, accepted(1, 1)).step(3, accepted(1, 1))
    bench.sent = []
    bench.group.read(1, bench.nowMs)
    bench.group.read(2, bench.nowMs)
    bench.take()
    const first = newestRound(bench)
    bench.read(3).pass(2)
    const second = newestRound(bench)
    expect.ok(second > first)
    bench.step(2, accepted(1, 1, first)).step(3, accepted(1, 1, first))
    expect.equal(bench.ready, [1, 2])
    bench.step(2, accepted(1, 1, second))
    expect.equal(bench.ready, [1, 2])
    bench.step(4, accepted(1, 1, second))
    expect.equal(bench.ready, [1, 2, 3])
  })

  test('reads are collected while a round is in progress, and its end begins the next one', () => {
    const bench = new Bench().leadReady()
    bench.read(1)
    const first = newestRound(bench)
    bench.read(2).read(3)
    expect.is(newestRound(bench), first)
    bench.step(2, accepted(1, 1, first))
    expect.equal(bench.ready, [1])
    const second = newestRound(bench)
    expect.ok(second > first)
    bench.step(2, accepted(1, 1, second))
    expect.equal(bench.ready, [1, 2, 3])
  })

  test('a read that is batched with others in the same turn gets an index that is valid for its own arrival', () => {
    const bench = new Bench().leadReady()
    bench.propose()
    bench.group.read(1, bench.nowMs)
    bench.group.step(member(2), accepted(1, 2), bench.nowMs)
    const { token } = bench.persists[bench.persists.length - 1] ?? { token: -1 }
    bench.group.persisted(token)
    bench.group.step(member(3), readRequest(1, 70), bench.nowMs)
    bench.take()
    bench.step(2, accepted(1, 2, newestRound(bench)))
    expect.equal(
      bench.takeSent('read-reply').map(({ index }) => index),
      [2]
    )
  })

  test('if reads of too many turns are waiting, further ones are added to the newest batch and wait for a new round', () => {
    const bench = new Bench().leadReady()
    for (let id = 1; id <= 256; id++) bench.read(id).pass(2)
    const full = newestRound(bench)
    bench.read(257).pass(2)
    bench.step(2, accepted(1, 1, full))
    expect.is(bench.ready.length, 255)
    bench.read(258).pass(2)
    bench.step(2, accepted(1, 1, newestRound(bench)))
    expect.is(bench.ready.length, 258)
  })

  test('a new leader serves no read before it has committed an entry of its own term', () => {
    const bench = new Bench({ boot: { log: [1, 1], commit: 1, term: 3 } }).lead()
    bench.read(7)
    const round = newestRound(bench)
    bench.step(2, accepted(4, 2, round)).step(3, accepted(4, 2, round))
    expect.equal(bench.ready, [])
    bench.step(2, accepted(4, 3, round))
    expect.equal(bench.ready, [7])
    expect.is(bench.group.appliedIndex, 3)
  })

  test('a leader that steps down rejects its reads', () => {
    const bench = new Bench().leadReady()
    bench.read(7)
    bench.step(2, append({ term: 5, prev: [1, 1] }))
    expect.equal(bench.refusals, [7])
    expect.equal(bench.ready, [])
  })

  test('a deposed leader without connections serves no read', () => {
    const bench = new Bench().leadReady()
    bench.pass(500)
    bench.read(7)
    bench.pass(1000)
    expect.equal(bench.ready, [])
    expect.equal(bench.refusals, [7])
  })

  test('a group of one serves reads at once', () => {
    const bench = new Bench({ voters: 1 }).flush()
    bench.read(1)
    expect.equal(bench.ready, [1])
    bench.propose()
    bench.read(2)
    expect.equal(bench.ready, [1, 2])
  })

  test('a follower requests a read index from its leader, and serves the read once it has applied that index', () => {
    const bench = new Bench({ boot: { log: [1, 1, 1] } })
    bench.step(2, append({ term: 1, prev: [3, 1], commit: 1 })).flush()
    bench.sent = []
    bench.group.read(4, 0)
    bench.group.read(5, 0)
    bench.take()
    const asked = bench.takeSent('read-request', 2)
    expect.is(asked.length, 1)
    bench.step(2, readReply(1, asked[0]?.id ?? -1, 3))
    expect.equal(bench.ready, [4, 5], 'the logs agree up to there, and the leader has committed it')
  })

  test('a confirmed index is committed here only as far as the logs are known to agree', () => {
    const bench = new Bench({ boot: { log: [1, 1, 1] } })
    bench.step(2, append({ term: 2, prev: [1, 1], commit: 1 })).flush()
    bench.sent = []
    bench.read(4)
    bench.step(2, readReply(2, bench.takeSent('read-request', 2)[0]?.id ?? -1, 3))
    expect.equal([bench.group.commitIndex, ...bench.ready], [1])
    bench.step(2, append({ term: 2, prev: [1, 1], log: [2], commit: 1 }))
    expect.equal([bench.group.commitIndex, ...bench.ready], [2])
    bench.step(2, append({ term: 2, prev: [2, 2], log: [2], commit: 1 }))
    expect.equal([bench.group.commitIndex, ...bench.ready], [3, 4])
  })

  test('a read request is repeated every heartbeat with the same number until a reply arrives', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, append({ term: 1, prev: [1, 1] }))
    bench.read(4)
    const id = bench.takeSent('read-request')[0]?.id
    bench.pass(250)
    expect.equal(
      bench.takeSent('read-request').map((request) => request.id),
      [id, id]
    )
    bench.step(2, readReply(1, id ?? -1, 0)).step(2, readReply(1, id ?? -1, 0))
    expect.equal(bench.ready, [4])
    bench.pass(300)
    expect.is(bench.takeSent('read-request').length, 0)
  })

  test('replies to other requests, of other terms and from other members than the leader are ignored', () => {
    const bench = new Bench({ boot: { log: [1], term: 4 } })
    bench.step(2, append({ term: 4, prev: [1, 1] })).flush()
    bench.read(4)
    const id = bench.takeSent('read-request')[0]?.id ?? -1
    bench
      .step(2, readReply(4, id + 1, 0))
      .step(2, readReply(3, id, 0))
      .step(3, readReply(4, id, 0))
    expect.equal(bench.ready, [])
    expect.equal(bench.refusals, [])
  })

  test('after a restart a replica uses other request numbers: a late reply to the earlier process must not count', () => {
    const numberOf = (seed: string): number => {
      const bench = new Bench({ boot: { log: [1] }, seed })
      bench.step(2, append({ term: 1, prev: [1, 1] }))
      bench.read(1)
      return bench.takeSent('read-request')[0]?.id ?? -1
    }
    const numbers = ['life 1', 'life 2', 'life 3'].map(numberOf)
    expect.is(new Set(numbers).size, 3)
    expect.ok(numbers.every((number) => Number.isSafeInteger(number) && number >= 0))
  })

  test('a change of leader rejects pending read requests, not confirmed ones', () => {
    const bench = new Bench({ boot: { log: [1, 1] } })
    bench.step(2, append({ term: 1, prev: [2, 1] })).read(1)
    const id = bench.takeSent('read-request')[0]?.id ?? -1
    bench.step(2, readReply(1, id, 2)).read(2)
    bench.step(3, append({ term: 2, prev: [2, 1] }))
    expect.equal(bench.refusals, [2])
    bench.step(3, append({ term: 2, prev: [2, 1], commit: 2 }))
    expect.equal(bench.ready, [1])
  })

  test('without a leader a read is rejected at once', () => {
    const bench = new Bench()
    bench.read(1)
    expect.equal(bench.refusals, [1])
    bench.pass(2000)
    bench.read(2)
    expect.equal(bench.refusals, [1, 2])
  })

  test("a leader treats a follower's read request like a read of its own, and repeated requests do no harm", () => {
    const bench = new Bench().leadReady()
    bench.step(2, readRequest(1, 70)).step(2, readRequest(1, 70)).pass(2)
    expect.is(bench.peekSent('read-reply').length, 0)
    bench.step(3, accepted(1, 1, newestRound(bench)))
    expect.equal(
      bench.takeSent('read-reply', 2).map(({ id, index, accepted: ok }) => [id, index, ok]),
      [
        [70, 1, true],
        [70, 1, true]
      ]
    )
  })

  test('a replica that is not the leader of the term rejects the request', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, readRequest(1, 70))
    expect.equal(
      bench.takeSent('read-reply', 2).map(({ accepted: ok }) => ok),
      [false]
    )
    bench.step(3, append({ term: 1, prev: [1, 1] })).read(9)
    const id = bench.takeSent('read-request')[0]?.id ?? -1
    bench.step(3, readReply(1, id, 0, false))
    expect.equal(bench.refusals, [9])
  })

  test('requests of many turns are in flight at once, and further reads are collected for the next one', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.step(2, append({ term: 1, prev: [1, 1] }))
    for (let id = 1; id <= 100; id++) bench.read(id)
    const asked = bench.takeSent('read-request')
    expect.is(asked.length, 64)
    bench.step(2, readReply(1, asked[0]?.id ?? -1, 0))
    const [next] = bench.takeSent('read-request')
    bench.step(2, readReply(1, next?.id ?? -1, 0))
    expect.equal(bench.ready, [1, ...Array.from({ length: 36 }, (_, at) => 65 + at)])
  })

  test('a read that is pending when leadership is transferred is rejected once the newer term is known', () => {
    const bench = new Bench().leadReady()
    bench.group.transferLeadership(member(2), bench.nowMs)
    bench.take()
    bench.read(7)
    bench.step(2, voteRequest(2, [1, 1], { transfer: true }))
    expect.equal(bench.refusals, [7])
    bench.step(3, accepted(1, 1, 99))
    expect.equal(bench.ready, [])
  })
})

suite("a follower's read in two messages", ({ test }) => {
  const respondsAtOnce = (bench: Bench, from = 2, confirmsTerm = true): boolean =>
    bench.step(from, readRequest(bench.group.term, 70, confirmsTerm)).takeSent('read-reply', from).length === 1

  test('gets the commit index without a round', () => {
    const bench = new Bench().leadReady()
    bench.propose()
    bench.sent = []
    bench.step(2, readRequest(1, 70, true))
    expect.equal(bench.sent, [{ to: 2, message: readReply(1, 70, 1) }])
  })

  test('needs a round if two voters are no quorum', () => {
    const bench = new Bench({ voters: 4 }).lead()
    expect.not(respondsAtOnce(bench.step(2, accepted(1, 1)).step(3, accepted(1, 1))))
  })

  test('needs a round before the leader has committed an entry of its term', () => {
    expect.not(respondsAtOnce(new Bench().lead()))
  })

  test('needs a round while a configuration is uncommitted, and always for a learner', () => {
    const bench = new Bench().leadReady()
    bench.group.changeConfiguration({ kind: 'add-learner', member: member(4) }, bench.nowMs)
    expect.not(respondsAtOnce(bench))
    bench.flush().step(2, accepted(1, 2))
    expect.equal([respondsAtOnce(bench, 3), respondsAtOnce(bench, 4)], [true, false])
  })

  test('needs a round if the follower may have lost a vote or its log', () => {
    expect.not(respondsAtOnce(new Bench().leadReady(), 2, false))
    const bench = new Bench().leadReady()
    expect.not(respondsAtOnce(bench.step(2, { kind: 'lost', partition, term: bench.group.term })))
  })

  test('is not requested by a replica below its vote floor', () => {
    for (const voteFloor of [1, 2]) {
      const bench = new Bench({ boot: { log: [1], voteFloor } })
      bench.step(2, append({ term: 1, prev: [1, 1] })).flush()
      expect.is(bench.read(4).takeSent('read-request')[0]?.confirmsTerm, voteFloor === 1)
    }
  })
})
