import { expect, suite } from '../../harness.js'
import { accepted, append, Bench, member, readRequest, timeoutNow, voteReply, voteRequest } from './bench.js'
import type { BenchOptions } from './bench.js'

/**
 * With these options, a follower's promise not to elect another leader lasts 300 ms (three heartbeat intervals). The
 * leader's lease is 20 % shorter, to allow for clock drift: 240 ms.
 */
const LEASES = { clockDriftPercentMax: 20 }
const PROMISE_MS = 300
const LEASE_MS = 240

/** The followers reply to the leader's latest heartbeat round with a promise. */
function promise(bench: Bench, followers: readonly number[], promiseMs = PROMISE_MS): void {
  const round = Math.max(...bench.peekSent('append').map((message) => message.round))
  for (const follower of followers)
    bench.step(follower, { ...accepted(bench.group.term, bench.group.lastIndex, round), promiseMs })
}

/**
 * A leader that has committed an entry of its own term and has just begun a heartbeat round, which no follower has
 * acknowledged yet.
 */
function beatingLeader(options: BenchOptions = {}): Bench {
  const bench = new Bench({ tuning: LEASES, ...options }).leadReady()
  bench.pass(100 - (bench.nowMs % 100))
  return bench
}

/** A follower that has just heard from its leader, member 2. */
function follower(options: BenchOptions = {}): Bench {
  const bench = new Bench({ tuning: LEASES, boot: { log: [1] }, ...options })
  bench.nowMs = 5000
  bench.step(2, append({ term: 1, prev: [1, 1], round: 4 })).flush()
  return bench
}

suite("a leader's lease", ({ test }) => {
  test('lets it serve reads at once, also those of followers, while a quorum promises to elect no other leader', () => {
    const bench = beatingLeader()
    promise(bench, [2])
    bench.sent = []
    bench.read(1).step(3, readRequest(1, 70))
    expect.equal(bench.ready, [1])
    expect.equal(
      bench.takeSent('read-reply', 3).map(({ id, index, accepted: isAccepted }) => [id, index, isAccepted]),
      [[70, 1, true]]
    )
    expect.is(bench.peekSent('append').length, 0)
  })

  test('counts from the beginning of the acknowledged round, and is shorter than the promises', () => {
    const bench = beatingLeader()
    bench.nowMs += 90
    promise(bench, [2])
    bench.nowMs += LEASE_MS - 91
    bench.read(1)
    expect.equal(bench.ready, [1])
    bench.nowMs += 1
    bench.sent = []
    bench.read(2)
    expect.equal(bench.ready, [1])
    promise(bench, [3])
    expect.equal(bench.ready, [1, 2], 'confirmed by a round, as without a lease')
    bench.nowMs += LEASE_MS - 1
    bench.read(3)
    expect.equal(bench.ready, [1, 2, 3], 'the round renewed the lease')
  })

  test('needs promises from a quorum of voters', () => {
    const bench = beatingLeader({ voters: 5 })
    promise(bench, [2, 3], 0)
    promise(bench, [4])
    bench.read(1)
    expect.equal(bench.ready, [])
  })

  test('does not exist without a limit on clock drift', () => {
    const bench = beatingLeader({ tuning: {} })
    promise(bench, [2, 3])
    bench.read(1)
    expect.equal(bench.ready, [])
  })

  test("does not begin before an entry of the leader's term is committed", () => {
    const bench = new Bench({ tuning: LEASES, boot: { log: [1, 1], commit: 1, term: 3 } }).lead()
    bench.step(2, { ...accepted(4, 2, 1), promiseMs: PROMISE_MS }).read(1)
    expect.equal(bench.ready, [])
    bench.step(2, { ...accepted(4, 3, 1), promiseMs: PROMISE_MS })
    expect.equal(bench.ready, [1])
  })

  test('ends permanently once the leader has told another member to campaign', () => {
    const bench = beatingLeader()
    promise(bench, [2, 3])
    bench.group.transferLeadership(member(2), bench.nowMs)
    bench.take()
    expect.is(bench.takeSent('timeout-now', 2).length, 1)
    bench.read(1)
    expect.equal(bench.ready, [])
    for (let beat = 0; beat < 20; beat++) {
      bench.pass(100)
      promise(bench, [2, 3])
    }
    expect.equal(bench.ready, [1])
    expect.is(bench.group.propose('commands', new Uint8Array(1)).kind, 'accepted', 'the handover was given up')
    bench.take()
    promise(bench, [2, 3])
    bench.read(2)
    expect.equal(bench.ready, [1], 'the other member may still campaign')
  })
})

suite("a follower's promise", ({ test }) => {
  test('is part of its replies if a limit on clock drift is set', () => {
    expect.equal(
      follower()
        .takeSent('append-reply')
        .map(({ round, promiseMs }) => [round, promiseMs]),
      [[4, PROMISE_MS]]
    )
    expect.equal(
      follower({ tuning: {} })
        .takeSent('append-reply')
        .map(({ promiseMs }) => promiseMs),
      [0]
    )
  })

  test('lasts even after a hint that its leader is dead: it campaigns and votes only when the promise has ended, but soon after', () => {
    const bench = follower()
    bench.group.memberDisconnected(member(2), bench.nowMs)
    bench.take()
    bench.sent = []
    bench.pass(PROMISE_MS - 1)
    bench
      .step(3, voteRequest(2, [1, 1], { preVote: true }))
      .step(3, voteRequest(2, [1, 1]))
      .flush()
    expect.is(bench.sent.length, 0)
    expect.is(bench.group.term, 1)
    bench
      .pass(1)
      .step(3, voteRequest(2, [1, 1], { preVote: true }))
      .flush()
    expect.equal(bench.takeSent('vote-reply', 3), [voteReply(2, true, true)])
    const hurried = follower()
    hurried.group.memberDisconnected(member(2), hurried.nowMs)
    hurried.pass(PROMISE_MS + 150)
    expect.is(hurried.group.role, 'pre-candidate')
  })

  test('lasts even if a newer term begins', () => {
    const bench = follower()
    bench.step(3, { ...accepted(2, 0), accepted: false }).flush() // a message with a newer term
    expect.is(bench.group.term, 2)
    bench.sent = []
    bench.step(3, voteRequest(2, [1, 1])).flush()
    expect.is(bench.sent.length, 0, 'a rejection would count for the whole term')
    bench.nowMs += PROMISE_MS
    bench.step(3, voteRequest(2, [1, 1])).flush()
    expect.equal(bench.takeSent('vote-reply', 3), [voteReply(2, true)])
  })

  test('does not apply to a member that the leader told to campaign, nor to votes for that member', () => {
    const told = follower()
    told.step(2, timeoutNow(1)).flush()
    expect.is(told.group.role, 'candidate')
    const asked = follower()
    asked.sent = []
    asked.step(3, voteRequest(2, [1, 1], { transfer: true })).flush()
    expect.equal(asked.takeSent('vote-reply', 3), [voteReply(2, true)])
  })

  test('remains valid while the group is quiescent', () => {
    const bench = follower()
    bench.step(2, append({ term: 1, prev: [1, 1], commit: 1, round: 5, quiesceSession: 77 })).flush()
    expect.equal(
      bench.takeSent('append-reply').map(({ quiesceSession, promiseMs }) => [quiesceSession !== 0, promiseMs]),
      [
        [false, PROMISE_MS],
        [true, PROMISE_MS]
      ]
    )
    bench.group.woken(
      { partition: append({ term: 1 }).partition, member: member(2), heardMs: bench.nowMs - 4000, contactMs: 0 },
      bench.nowMs
    )
    bench.group.memberDisconnected(member(2), bench.nowMs)
    bench
      .pass(PROMISE_MS - 1)
      .step(3, voteRequest(2, [1, 1]))
      .flush()
    expect.equal([bench.group.role, bench.group.term], ['follower', 1])
  })

  test('may have been given before a restart: the replica waits for that long before it votes or campaigns', () => {
    const bench = new Bench({ preferred: 1, boot: { log: [1], promisedMs: PROMISE_MS } })
    bench
      .pass(PROMISE_MS - 1)
      .step(3, voteRequest(2, [1, 1]))
      .flush()
    expect.equal([bench.group.role, bench.group.term, bench.sent.length], ['follower', 1, 0])
    bench.pass(151)
    expect.is(bench.group.role, 'pre-candidate')
    const alone = new Bench({ voters: 1, boot: { promisedMs: PROMISE_MS } }).flush()
    expect.is(alone.pass(PROMISE_MS - 1).group.role, 'follower', 'it may have been one of two voters')
    expect.is(alone.pass(1).flush().group.role, 'leader')
  })
})
