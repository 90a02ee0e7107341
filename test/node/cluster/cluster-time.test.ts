import { silentLogger } from '../../../src/base/index.ts'
import type { Logger } from '../../../src/base/index.ts'
import { ClusterTime, trustedMedian } from '../../../src/node/cluster/cluster-time.ts'
import { defaultTuning } from '../../../src/ports/index.ts'
import type { TimeReport } from '../../../src/ports/index.ts'
import { Timers } from '../../../src/node/timers.ts'
import { TRUE_TIME_START_MS } from '../../../sim/world/node-clock.ts'
import type { World } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { peerId } from '../../core/kv/harness.ts'
import { addMember, startGrownCluster, waitUntilReady } from '../scaling-world.ts'

const HOUR_MS = 3_600_000

const timeAt = (world: World, name: string): TimeReport | undefined => world.node(name).driver?.status().time

/**
 * How far a node's estimate of the current time was ahead of the simulator's true time, in ms, as of the node's last
 * event loop turn. Undefined while the node has no reliable estimate.
 */
function errorAt(world: World, name: string): number | undefined {
  const { clock, driver } = world.node(name)
  const time = timeAt(world, name)
  if (driver === undefined || time === undefined || time.source === 'guess') return undefined
  return time.estimateMs + clock.nowMs(world.events.nowUs) - driver.nowMs - TRUE_TIME_START_MS - world.nowMs
}

/** Runs the world, and fails if a node that claims to know the time is more than 10 ms off. */
async function staysRight(world: World, ms: number, names = world.running().map(({ name }) => name)): Promise<void> {
  for (let leftMs = ms; leftMs > 0; leftMs -= 50) {
    await world.run(50)
    for (const name of names)
      expect.ok(Math.abs(errorAt(world, name) ?? 0) <= 10, `${name} is ${errorAt(world, name)} ms off`)
  }
}

const allKnow = (world: World): boolean => world.running().every(({ name }) => errorAt(world, name) !== undefined)

suite('the median of some of the clocks', ({ test }) => {
  test('is trusted only if no minority of all clocks can have decided it', () => {
    const table: ReadonlyArray<readonly [readonly number[], number, number | undefined]> = [
      [[], 3, undefined],
      [[7], 3, undefined],
      [[0, 500], 3, 250],
      [[0, 501], 3, undefined],
      [[9000, 0, -9000], 3, 0],
      [[0, 1], 4, undefined],
      [[0, 9000, 5000], 4, 5000],
      [[9000, 9000], 5, undefined],
      [[9000, 9000, 0], 5, undefined],
      [[9000, 9000, 0, 0], 5, undefined],
      [[9000, 4, 0, 2], 5, 3],
      [[9000, 9000, 0, 0, 0], 5, 0]
    ]
    for (const [offsets, memberCount, median] of table)
      expect.is(trustedMedian(offsets, memberCount), median, `${offsets.join()} of ${memberCount}`)
  })

  test('is trusted without the members that are gone only if most of the others agree', () => {
    expect.equal([trustedMedian([9000, 0, 2], 7, 3), trustedMedian([9000, 8000, 0, 0], 5, 4)], [2, undefined])
  })
})

suite('the estimate of the time', ({ test }) => {
  test('is the own clock with one or two members, and the median from the third on', async () => {
    const world = await startGrownCluster('two', 'ab', 1)
    world.node('b').clock.wallErrorMs = HOUR_MS
    await world.run(2000)
    expect.equal(
      ['a', 'b'].map((name) => [timeAt(world, name)?.source, Math.round((errorAt(world, name) ?? NaN) / 1000) + 0]),
      [
        ['own', 0],
        ['own', 3600]
      ]
    )
    await addMember(world, 'c', ['a'])
    await staysRight(world, 3000)
    expect.ok(allKnow(world))
  })

  test('is not moved by a minority of clocks that jump, whose nodes warn until they are set right', async () => {
    const warned: string[] = []
    const log = (node: string): Logger => ({
      ...silentLogger,
      warn: (message) => {
        if (message.includes('clock')) warned.push(node)
      }
    })
    const world = await startGrownCluster('jumps', 'abcde', 1, { log })
    for (const errorMs of [HOUR_MS, -HOUR_MS, 1e14]) {
      for (const name of 'ab') world.node(name).clock.wallErrorMs = errorMs
      await staysRight(world, 6000)
      expect.ok(allKnow(world))
      if (errorMs === -HOUR_MS) expect.match(timeAt(world, 'a')?.warning ?? '', /3600.0 s behind those of most members/)
    }
    expect.equal(warned.sort(), ['a', 'b'])
    world.node('a').clock.wallErrorMs = 0
    await staysRight(world, 4000)
    expect.equal([timeAt(world, 'a')?.warning, timeAt(world, 'c')?.warning], [undefined, undefined])
  })

  test('follows when most clocks are set back', async () => {
    const world = await startGrownCluster('corrected', 'abc', 1)
    for (const name of 'ab') world.node(name).clock.wallErrorMs = -HOUR_MS
    expect.ok(
      await world.until(
        () => ['a', 'b', 'c'].every((name) => Math.abs((errorAt(world, name) ?? 0) + HOUR_MS) < 10),
        10_000
      )
    )
  })

  test('is unknown after a start until a wrong clock is outvoted, and known from the first handshakes otherwise', async () => {
    const world = await startGrownCluster('start', 'abc', 1)
    for (const name of 'abc') world.crash(name)
    world.node('a').clock.wallErrorMs = HOUR_MS
    for (const name of 'ab') world.start(name)
    await staysRight(world, 15_000, ['a', 'b'])
    expect.equal(
      [timeAt(world, 'a')?.source, timeAt(world, 'b')?.source, timeAt(world, 'b')?.clocks],
      ['guess', 'guess', 2]
    )
    for (const name of 'ab') {
      const { ready, reasons = [] } = world.node(name).driver?.status() ?? {}
      expect.is(ready, false)
      expect.match(reasons.join(), /^time: the cluster time is unknown, .* 2 of 3 members' clocks .* set them/)
    }
    world.start('c')
    await waitUntilReady(world, 'c')
    await staysRight(world, 100)
    expect.ok(allKnow(world))
  })

  test('follows the remaining clocks once the other members have been gone for long', async () => {
    const world = await startGrownCluster('long gone', 'abc', 1, { tuning: { replaceAfterMs: 20_000 } })
    for (const name of 'defg') await addMember(world, name, ['a'])
    for (const name of 'defg') world.lose(name)
    await world.run(60_000)
    world.node('c').clock.wallErrorMs = HOUR_MS
    await staysRight(world, 5000)
    world.node('b').clock.wallErrorMs = HOUR_MS
    expect.ok(await world.until(() => Math.abs((errorAt(world, 'a') ?? 0) - HOUR_MS) < 10, 10_000))
  })

  test('is not decided by a minority that is cut off and whose clocks jump', async () => {
    const world = await startGrownCluster('cut off', 'abc', 1)
    for (const name of 'defg') await addMember(world, name, ['a'])
    await world.run(5000)
    for (const name of 'defg') world.pause(name, 1000 * HOUR_MS)
    for (const name of 'abc') {
      world.node(name).clock.wallErrorMs = HOUR_MS
      world.node(name).onClockChanged()
    }
    await staysRight(world, 15_000, ['a', 'b', 'c'])
  })

  test('makes the second of two members not ready while its clock is too far off to date a write', async () => {
    const world = await startGrownCluster('two apart', 'ab', 1)
    const reasons = (): string[] => ['a', 'b'].map((name) => world.node(name).driver!.status().reasons.join())
    world.node('b').clock.wallErrorMs = -130_000
    await world.run(5000)
    expect.match(reasons().join('|'), /^\|time: the clocks of the two members differ by 130 s/)
    world.node('b').clock.wallErrorMs = 0
    await waitUntilReady(world, 'b')
  })

  test('outlives the loss of a member and the restart of another, although the two clocks that are left disagree', async () => {
    const world = await startGrownCluster('left', 'abc', 1)
    world.node('a').clock.wallErrorMs = HOUR_MS
    await staysRight(world, 4000)
    world.lose('c')
    await staysRight(world, 10_000)
    world.crash('a')
    world.start('a')
    await staysRight(world, 5000, ['a', 'b'])
    expect.ok(allKnow(world))
  })

  test('is not set back by probes that waited during a pause, nor ahead by a jump of the monotonic clock', async () => {
    const world = await startGrownCluster('pause', 'abc', 1)
    world.pause('a', 1_800_000)
    await staysRight(world, 5000)
    world.node('b').clock.jump(60_000_000)
    world.node('b').onClockChanged()
    await staysRight(world, 8000)
    expect.ok(allKnow(world))
  })

  test('ignores a response that took more than two seconds, or whose request time is in the future', () => {
    const counts = [7999, 8000, 10_001].map((requestedMs) => {
      const time = new ClusterTime(
        { offsetMs: () => 0 },
        silentLogger,
        { peer: peerId(0), tuning: defaultTuning },
        new Timers()
      )
      time.recordReading(peerId(1), { requestedMs, clockMs: HOUR_MS }, 10_000)
      return time.readingCount
    })
    expect.equal(counts, [0, 1, 0])
  })

  test('does not count peers that are not members', async () => {
    const world = await startGrownCluster('outsiders', 'abc', 1)
    for (const name of 'xyzw') {
      const outsider = world.add(name, { kind: 'joiner' }, [world.node('a').address])
      outsider.clock.wallErrorMs = HOUR_MS
      Object.assign(outsider, { name: 'b' }) // a duplicate name: its handshake is accepted, but it never becomes a member
      world.start(name)
    }
    await staysRight(world, 6000, ['a', 'b', 'c'])
    expect.equal([world.node('a').driver?.counts().perPeer['clocks'], timeAt(world, 'a')?.clocks], [6, 3])
  })

  test('is known on every node of a cluster without a full mesh', async () => {
    const world = await startGrownCluster('overlay', 'abcdefghijkl', 1, { tuning: { meshMembersMax: 4 } })
    world.node('f').clock.wallErrorMs = HOUR_MS
    await staysRight(world, 5000)
    expect.ok(allKnow(world))
  })
})
