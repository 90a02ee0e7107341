import { toLogIndex, toMemberId, toTerm } from '../../../src/base/index.js'
import { recoveredStart, recoveryTerm } from '../../../src/core/replication/index.js'
import { expect, suite } from '../../harness.js'
import { append, Bench, voteRequest } from './bench.js'

const FAR = toTerm(1_000_000)

/** One of three replicas. It has just learned that its last two entries are committed, and has applied them. */
function left(): Bench {
  const bench = new Bench({ self: 2, boot: { term: 5, log: [4, 5, 5], commit: 1, voteFloor: 7 } })
  expect.ok(bench.group.learnCommitted(toLogIndex(3), toTerm(5)))
  bench.take()
  expect.is(bench.committed.length, 2)
  return bench
}

suite('a group that has permanently lost its quorum', ({ test }) => {
  test('continues with a single replica once the recovery is on its disk, with a log start beyond all others, and regardless of its vote floor', () => {
    const bench = left()
    expect.ok(bench.group.recover(FAR, bench.nowMs))
    bench.take()
    expect.is(bench.group.role, 'candidate', 'its own vote is not durable yet')
    bench.flush().flush()
    expect.equal(
      [bench.group.role, bench.group.isLeaderReady, bench.group.configuration.voters],
      ['leader', true, [toMemberId(2)]]
    )
    expect.equal([bench.group.commitIndex, bench.group.term], [recoveredStart(FAR).index + 1, FAR + 1])
    expect.is(bench.sent.length, 0, 'no vote is requested')
  })

  test('starts its log after all entries of any replica, however many there were', () => {
    const lastIndex = toLogIndex(2 ** 33)
    const term = recoveryTerm(
      [
        { term: toTerm(7), lastIndex },
        { term: toTerm(9), lastIndex: toLogIndex(3) }
      ],
      toTerm(0)
    )
    expect.ok(recoveredStart(term).index > lastIndex + 2 ** 31)
    expect.ok(recoveryTerm([], term) > term)
    const impossible = { term: toTerm(Number.MAX_SAFE_INTEGER), lastIndex }
    expect.is(
      recoveryTerm([{ term: toTerm(7), lastIndex }, impossible], toTerm(0)),
      term,
      'a faulty member reports this'
    )
  })

  test('recovers only once, and only from a replica with a state', () => {
    const bench = left()
    expect.not(bench.group.recover(toTerm(5), bench.nowMs), 'it already has this term')
    expect.ok(bench.group.recover(FAR, bench.nowMs))
    bench.flush().flush()
    expect.not(bench.group.recover(FAR, bench.nowMs), 'a repeated request')
    expect.not(
      new Bench({ self: 2, boot: { term: 5, log: [4, 5], commit: 1, installing: true } }).group.recover(FAR, 0)
    )
  })

  test('ignores members that were declared lost, even if they return', () => {
    const bench = left()
    bench.group.recover(FAR, bench.nowMs)
    bench.take()
    bench.flush().flush()
    bench.step(1, append({ term: 7, prev: [3, 5], log: [7] })).step(3, voteRequest(8, [9, 7]))
    expect.equal([bench.group.role, bench.group.configuration.voters], ['leader', [toMemberId(2)]])
  })
})
