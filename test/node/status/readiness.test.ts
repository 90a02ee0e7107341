import { toPeerId } from '../../../src/base/index.ts'
import { WRONG_SECRET } from '../../../src/ports/index.ts'
import { expect, suite } from '../../harness.ts'
import type { World } from '../../../sim/world/world.ts'
import { startGrownCluster } from '../scaling-world.ts'

suite('a node that is isolated from all others', ({ test }) => {
  test('is not ready, even at the first check; it is ready again once it is back', async () => {
    const world = await startGrownCluster('cut off', 'abcd', 1)
    for (const name of 'ad') {
      const isReady = (): boolean | undefined => world.node(name).driver?.readiness().ready
      world.partition(
        [name],
        [...'abcd'].filter((other) => other !== name)
      )
      await world.run(40_000)
      expect.is(isReady(), false, name)
      world.network.heal()
      await world.run(20_000)
      expect.is(isReady(), true, name)
    }
  })

  test('gives the secret as the cause once a member has rejected it', async () => {
    const world = await startGrownCluster('other secret', 'abc', 1)
    const driver = world.node('a').driver!
    const causes = () => driver.status().failedChecks.map(({ name, cause }) => [name, cause])
    world.partition(['a'], ['b', 'c'])
    await world.run(40_000)
    expect.equal(causes(), [['masters', undefined]])
    driver.input({
      kind: 'dial-failed',
      target: toPeerId(world.node('b').driver!.status().peer),
      reason: WRONG_SECRET,
      refused: false
    })
    await world.run(1)
    expect.equal(causes(), [['masters', 'wrong_secret']])
  })
})

function isCaughtUp(world: World, name: string): boolean {
  const report = world.node(name).driver?.readiness()
  return report?.ready === true && report.behindCount === 0
}

suite('a node that has restarted', ({ test }) => {
  // A node that has missed 60 values can still get them from the masters' logs. One that has missed 200 needs
  // snapshots.
  for (const count of [60, 200]) {
    test(`is ready at once, but behind until it has the ${count} values that it missed`, async () => {
      const world = await startGrownCluster('behind', 'abc', 4, {
        tuning: { logRetainBytes: 8_000_000, logBytesMin: 1000 }
      })
      world.crash('c')
      for (let key = 0; key < count; key++)
        expect.is((await world.set('a', `key${key}`, 'v'.repeat(100_000), 10_000)).kind, 'set')
      for (const name of 'ab')
        world.network.setLink(world.node(name).address, world.node('c').address, { bandwidth: 1_000_000 })
      world.start('c')
      const keyCount = (): number =>
        world
          .node('c')
          .driver?.partitions()
          .reduce((sum, each) => sum + (each.keyCount ?? 0), 0) ?? 0
      expect.ok(await world.until(() => world.node('c').driver?.readiness().ready === true, 20_000))
      expect.ok(keyCount() < count)
      expect.ok(await world.until(() => isCaughtUp(world, 'c'), 60_000))
      expect.is(keyCount(), count)
    })
  }

  test('catches up within seconds in an idle cluster too, whose partitions are quiescent', async () => {
    const world = await startGrownCluster('idle', 'abcd', 16)
    for (const name of 'abcd') {
      await world.run(20_000)
      world.crash(name)
      world.start(name)
      expect.ok(await world.until(() => isCaughtUp(world, name), 5000), name)
    }
  })
})
