import type { FreeSpace } from '../../../protocols/replication/index.js'
import { expect, suite } from '../../harness.js'
import { accepted, append, Bench, member, timeoutNow } from './bench.js'

/**
 * Follower `from` reports its free disk space (`freeSpace`), and acknowledges the log up to `index`: by default, all of
 * it.
 */
const say = (bench: Bench, from: number, freeSpace: FreeSpace, index: number = bench.group.lastIndex): void => {
  bench.step(from, { ...accepted(bench.group.term, index), freeSpace })
}

const entryCount = (bench: Bench, to: number): number =>
  bench.takeSent('append', to).reduce((sum, { entries }) => sum + entries.length, 0)

suite('free space on the disks of a group', ({ test }) => {
  test('sets need a leader and a quorum with free space', () => {
    const bench = new Bench().leadReady()
    expect.is(bench.group.hasFreeSpace, true)
    say(bench, 2, 'short')
    expect.is(bench.group.hasFreeSpace, true, 'one slave of two can be left behind')
    say(bench, 3, 'none')
    expect.is(bench.group.hasFreeSpace, false)
    say(bench, 2, 'ample')
    expect.is(bench.group.hasFreeSpace, true)
    bench.group.setFreeSpace('short', bench.nowMs)
    expect.is(bench.group.hasFreeSpace, false, 'a leader needs space itself')
  })

  test('an outdated reply does not mark the follower as short of space again', () => {
    const bench = new Bench().leadReady()
    bench.pass(100)
    bench.group.read(1, bench.nowMs)
    const round = Math.max(...bench.takeSent('append').map((each) => each.round))
    for (const from of [2, 3]) {
      bench.step(from, accepted(1, bench.group.lastIndex, round))
      bench.step(from, {
        ...accepted(1, bench.group.lastIndex, round - 1, true),
        freeSpace: 'none',
        unfit: true,
        logFull: true
      })
    }
    expect.equal([bench.group.hasFreeSpace, bench.group.needsFullLog], [true, false])
    expect.ok(bench.group.followers.every(({ isUnfit, hasState }) => !isUnfit && hasState))
  })

  test('a follower without space is sent no entries while the others are a quorum, and gets them as soon as it has space', () => {
    const bench = new Bench().leadReady()
    say(bench, 3, 'none')
    bench.takeSent('append')
    bench.propose()
    bench.propose()
    expect.is(entryCount(bench, 3), 0)
    bench.pass(100)
    expect.ok(bench.peekSent('append', 3).length > 0, 'heartbeats continue')
    expect.is(entryCount(bench, 3), 0)
    say(bench, 3, 'ample', 1)
    expect.is(entryCount(bench, 3), 2)
  })

  test('a follower without space that lacks entries is offered a snapshot: once, again when the state has shrunk, and when it has space', () => {
    const bench = new Bench().leadReady()
    const beat = (freeSpace: FreeSpace): void => {
      bench.pass(100)
      for (const from of [2, 3]) {
        const round = Math.max(...bench.peekSent('append', from).map((each) => each.round))
        bench.step(from, {
          ...accepted(1, from === 2 ? bench.group.lastIndex : 1, round),
          freeSpace: from === 2 ? 'ample' : freeSpace
        })
      }
    }
    const offers = (): number => bench.snapshotsWanted.splice(0).filter((to) => to === 3).length
    beat('none')
    expect.is(offers(), 0, 'it lacks no entries')
    bench.propose()
    beat('none')
    expect.is(offers(), 1)
    bench.group.snapshotSent(member(3), false, bench.nowMs)
    for (let beats = 0; beats < 50; beats++) beat('none')
    expect.is(offers(), 0)
    bench.group.stateShrank(bench.nowMs)
    bench.take()
    beat('none')
    expect.is(offers(), 1)
    bench.group.snapshotSent(member(3), true, bench.nowMs)
    bench.takeSent('append')
    beat('ample')
    expect.is(entryCount(bench, 3), 1, 'with free space it is sent the missing entries')
  })

  test('a follower without a state is offered a snapshot again whenever it has more space than before', () => {
    const bench = new Bench().leadReady()
    const offersAt = (freeSpace: FreeSpace): number => {
      bench.pass(100)
      const round = Math.max(...bench.takeSent('append', 3).map((each) => each.round))
      bench.step(3, { ...accepted(1, 1, round, true), freeSpace })
      bench.step(2, accepted(1, 1, round))
      bench.group.snapshotSent(member(3), false, bench.nowMs)
      return bench.snapshotsWanted.splice(0).length
    }
    expect.equal((['short', 'none', 'none', 'short', 'short', 'ample'] as const).map(offersAt), [1, 0, 0, 1, 0, 1])
  })

  test('a follower without space is sent deletions if a quorum needs it', () => {
    const bench = new Bench().leadReady()
    say(bench, 2, 'none')
    say(bench, 3, 'none')
    bench.takeSent('append')
    bench.propose()
    expect.is(entryCount(bench, 3), 1)
  })

  test('… also if the follower that had space is unreachable', () => {
    const bench = new Bench().leadReady()
    say(bench, 3, 'ample')
    for (let times = 0; times < 20; times++) {
      bench.pass(100)
      const { round } = bench.takeSent('append', 2).at(-1) ?? { round: 0 }
      bench.step(2, { ...accepted(bench.group.term, bench.group.lastIndex), round, freeSpace: 'none' })
    }
    expect.is(bench.group.role, 'leader')
    expect.is(bench.group.hasFreeSpace, false, 'no quorum can store a set')
    bench.takeSent('append')
    bench.propose()
    expect.is(entryCount(bench, 2), 1)
  })

  test('a follower reports a change to its leader at once', () => {
    const bench = new Bench()
    bench.step(2, append({ term: 1 })).flush()
    bench.sent = []
    bench.group.setFreeSpace('none', bench.nowMs)
    bench.take()
    expect.equal(
      bench.takeSent('append-reply', 2).map(({ freeSpace }) => freeSpace),
      ['none']
    )
  })

  test('a leader without space transfers leadership if the others have some, and stays if not', () => {
    for (const freeSpace of ['ample', 'short'] as const) {
      const bench = new Bench().leadReady()
      say(bench, 2, 'ample')
      say(bench, 3, freeSpace)
      bench.sent = []
      for (let times = 0; times < 2; times++) {
        // the first setFreeSpace notes the last log index; the second transfers leadership if the others have it
        bench.group.setFreeSpace('short', bench.nowMs)
        bench.take()
        bench.pass(100)
      }
      expect.equal(bench.takeSent('timeout-now')[0], freeSpace === 'ample' ? timeoutNow(1) : undefined)
    }
  })
})
