import { expect, suite } from '../../harness.js'
import { accepted, append, Bench, member, timeoutNow } from './bench.js'

/** Lets the given followers acknowledge every heartbeat for `durationMs`. */
function keep(bench: Bench, durationMs: number, followers: readonly number[] = [2, 3], unfit = false): void {
  const untilMs = bench.nowMs + durationMs
  while (bench.nowMs < untilMs && bench.group.role === 'leader') {
    bench.pass(Math.min(50, untilMs - bench.nowMs))
    for (const follower of followers) {
      const rounds = bench.peekSent('append', follower).map(({ round }) => round)
      if (rounds.length > 0)
        bench.step(follower, { ...accepted(bench.group.term, bench.group.lastIndex, Math.max(...rounds)), unfit })
    }
    bench.sent = bench.sent.filter(({ message }) => message.kind !== 'append')
  }
}

suite('leadership transfer', ({ test }) => {
  test('a target that has everything is told to campaign at once, and proposals are rejected meanwhile', () => {
    const bench = new Bench().leadReady()
    expect.is(bench.group.transferLeadership(member(2), bench.nowMs), true)
    bench.take()
    expect.equal(bench.takeSent('timeout-now', 2), [timeoutNow(1)])
    expect.equal(bench.group.propose('commands', new Uint8Array(1)), { kind: 'rejected', reason: 'transferring' })
  })

  test('the message is repeated with the heartbeats, and the leadership transfer is aborted after the minimum election timeout', () => {
    const bench = new Bench().leadReady()
    bench.group.transferLeadership(member(2), bench.nowMs)
    bench.take()
    bench.sent = []
    keep(bench, 450)
    const told = bench.takeSent('timeout-now', 2).length
    expect.ok(told >= 3 && told <= 5, `told ${told} times`)
    keep(bench, 650)
    expect.is(bench.group.propose('commands', new Uint8Array(1)).kind, 'accepted')
  })

  test('a requested leadership transfer that failed is not tried again at once, unless this node is stopping', () => {
    const bench = new Bench().leadReady()
    bench.group.transferLeadership(member(2), bench.nowMs)
    keep(bench, 1100)
    expect.is(bench.group.transferLeadership(member(2), bench.nowMs), false)
    expect.is(bench.group.propose('commands', new Uint8Array(1)).kind, 'accepted')
    keep(bench, 3000)
    expect.is(bench.group.transferLeadership(member(2), bench.nowMs), true)
    keep(bench, 1100)
    expect.is(bench.group.transferLeadership(undefined, bench.nowMs), true)
  })

  test('a stopping leader chooses, of the followers that reply, the one with the most entries', () => {
    const bench = new Bench({ voters: 5 }).lead()
    bench.step(2, accepted(1, 1)).step(3, accepted(1, 1)).step(4, accepted(1, 1))
    bench.propose()
    bench.step(3, accepted(1, 2))
    expect.is(bench.group.transferLeadership(undefined, bench.nowMs), true)
    bench.take()
    expect.is(bench.takeSent('timeout-now', 3).length, 1)
  })

  test('without a follower that replies there is no leadership transfer', () => {
    const bench = new Bench().leadReady()
    bench.pass(500)
    expect.is(bench.group.transferLeadership(undefined, bench.nowMs), false)
    expect.is(bench.group.propose('commands', new Uint8Array(1)).kind, 'accepted')
    expect.is(new Bench().group.transferLeadership(member(2), 0), false)
  })

  test('neither a node outside the group nor the leader itself can be the target', () => {
    const bench = new Bench().leadReady()
    expect.is(bench.group.transferLeadership(member(9), bench.nowMs), false)
    expect.is(bench.group.transferLeadership(member(1), bench.nowMs), false)
    expect.is(bench.group.propose('commands', new Uint8Array(1)).kind, 'accepted')
  })

  test('a node that is stopping does not become leader', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.group.transferLeadership(undefined, 0)
    bench.step(2, append({ term: 1, prev: [1, 1] })).step(2, timeoutNow(1))
    expect.is(bench.group.role, 'follower')
    bench.pass(5000)
    expect.is(bench.group.role, 'follower')
  })

  test('a follower whose node is stopping reports that it cannot lead', () => {
    const bench = new Bench({ boot: { log: [1] } })
    bench.group.transferLeadership(undefined, 0)
    bench.step(2, append({ term: 1, prev: [1, 1] })).flush()
    expect.equal(
      bench.takeSent('append-reply', 2).map(({ unfit }) => unfit),
      [true]
    )
  })

  test('leadership returns to the preferred voter once that has been up to date for long enough', () => {
    const bench = new Bench({ preferred: 2, tuning: { transferBackAfterMs: 500 } }).leadReady()
    keep(bench, 400)
    expect.is(bench.takeSent('timeout-now').length, 0)
    keep(bench, 400)
    expect.is(bench.takeSent('timeout-now', 2).length > 0, true)
  })

  test('leadership does not return to a preferred voter that is silent, behind or without a state', () => {
    const silent = new Bench({ preferred: 2, tuning: { transferBackAfterMs: 300 } }).leadReady()
    keep(silent, 2000, [3])
    expect.is(silent.takeSent('timeout-now').length, 0)
    const behind = new Bench({ preferred: 2, tuning: { transferBackAfterMs: 300 } }).leadReady()
    behind.propose()
    behind.flush()
    behind.step(3, accepted(1, 2))
    for (let beat = 0; beat < 20; beat++) {
      keep(behind, 100, [3])
      behind.step(2, accepted(1, 1))
    }
    expect.is(behind.takeSent('timeout-now').length, 0)
    const stateless = new Bench({ preferred: 2, tuning: { transferBackAfterMs: 300 } }).leadReady()
    for (let beat = 0; beat < 20; beat++) {
      keep(stateless, 100, [3])
      stateless.step(2, accepted(1, 1, 1, true))
    }
    expect.is(stateless.takeSent('timeout-now').length, 0)
  })

  test('leadership does not return while a learner receives its state from this leader, unless the learner is unreachable', () => {
    const bench = new Bench({ preferred: 2, tuning: { transferBackAfterMs: 300 } }).leadReady()
    expect.is(bench.group.changeConfiguration({ kind: 'add-learner', member: member(4) }, bench.nowMs).kind, 'accepted')
    bench.take()
    bench.flush()
    for (let beat = 0; beat < 20; beat++) {
      keep(bench, 100)
      bench.step(4, accepted(1, 2, 1, true))
    }
    expect.is(bench.takeSent('timeout-now').length, 0)
    keep(bench, 2000)
    expect.ok(bench.takeSent('timeout-now', 2).length > 0)
  })

  test('a return that failed is not tried again soon', () => {
    const bench = new Bench({ preferred: 2, tuning: { transferBackAfterMs: 300 } }).leadReady()
    keep(bench, 1800)
    bench.sent = []
    expect.is(bench.group.propose('commands', new Uint8Array(1)).kind, 'accepted')
    bench.take()
    keep(bench, 5000)
    expect.is(bench.takeSent('timeout-now').length, 0)
    keep(bench, 6000)
    expect.is(bench.takeSent('timeout-now').length > 0, true)
  })

  /** Reports twice that the node is unfit, a heartbeat apart, as its driver does. */
  const failing = (bench: Bench): Bench => {
    bench.group.setFitness('unfit', bench.nowMs)
    keep(bench, 100)
    bench.group.setFitness('unfit', bench.nowMs)
    bench.take()
    return bench
  }

  test('a leader whose node is unfit transfers leadership without waiting for its own disk', () => {
    const bench = new Bench().leadReady()
    keep(bench, 100)
    failing(bench)
    expect.is(bench.takeSent('timeout-now').length, 1)
  })

  test('an unfit leader stays if a quorum needs it: there are only two voters, or the others are unfit or do not store entries', () => {
    const pair = new Bench({ voters: 2 }).leadReady()
    keep(pair, 100, [2])
    expect.is(failing(pair).takeSent('timeout-now').length, 0)
    const tired = new Bench().leadReady()
    tired.step(3, { ...accepted(1, 1, 1), unfit: true })
    tired.group.setFitness('unfit', 0)
    tired.step(3, { ...accepted(1, 1, 1), unfit: true })
    tired.group.setFitness('unfit', 0)
    expect.is(tired.take() !== undefined && tired.takeSent('timeout-now').length, 0)
    const hanging = new Bench().leadReady()
    hanging.propose()
    hanging.group.setFitness('unfit', 0)
    hanging.group.setFitness('unfit', 0)
    hanging.take()
    expect.is(hanging.takeSent('timeout-now').length, 0)
    expect.is(hanging.group.propose('commands', new Uint8Array(1)).kind, 'accepted')
  })

  test('leadership does not return to a preferred voter whose node is unfit', () => {
    const bench = new Bench({ preferred: 2, tuning: { transferBackAfterMs: 200 } }).leadReady()
    keep(bench, 1000, [2, 3], true)
    expect.is(bench.takeSent('timeout-now').length, 0)
    keep(bench, 400)
    expect.is(bench.takeSent('timeout-now', 2).length > 0, true)
  })

  test('a recovering node starts its campaign one election timeout later, and still campaigns if no other node does', () => {
    const campaignsAfterMs = (fitness: 'fit' | 'recovering'): number => {
      const bench = new Bench({ boot: { log: [1] }, seed: 'one' })
      bench.group.setFitness(fitness, 0)
      while (bench.group.role === 'follower') bench.pass(10)
      return bench.nowMs
    }
    const differenceMs = campaignsAfterMs('recovering') - campaignsAfterMs('fit')
    expect.ok(differenceMs >= 900 && differenceMs <= 1100, `${differenceMs} ms later`)
  })
})
