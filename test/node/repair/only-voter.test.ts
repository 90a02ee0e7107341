/** Tests a group that grows to two replicas, whose only voter cannot apply its log (`src/core/replication/FLOW.md`, "Snapshots"). */
import { toPartitionId } from '../../../src/base/index.ts'
import { PlacementReconciler } from '../../../src/node/control/master/reconciler.ts'
import type { World } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { expectWritable } from '../recovery-scenario.ts'
import { startGrownCluster } from '../scaling-world.ts'
import { recordOn, valueOn } from '../scrub/scrub-world.ts'
import { transact, valueAt } from '../store-world.ts'

function stopReconciling(): Disposable {
  const check = Object.getOwnPropertyDescriptor(PlacementReconciler.prototype, 'check')!
  PlacementReconciler.prototype.check = () => {}
  return { [Symbol.dispose]: () => void Object.defineProperty(PlacementReconciler.prototype, 'check', check) }
}

/** Restarts the voter `a` with a damaged record, which `write` has changed in the logs and on the learner `b`. */
async function restartDamaged(write: (world: World) => Promise<unknown>): Promise<World> {
  const world = await startGrownCluster('only-voter', 'a', 1, { tuning: { lazyFlushMs: 4000, valueCacheBytes: 0 } })
  world.add('b', { kind: 'joiner' }, [world.node('a').address])
  world.start('b')
  const group = () => world.node('a').driver!['parts'].partitions.replicas.get(toPartitionId(0))!.group
  expect.ok(await world.until(() => group().configuration.learners.length === 1, 20_000))
  // Otherwise the learner would get its vote as soon as it has caught up.
  using _ = stopReconciling()
  await world.set('a', 'counter', '1')
  await world.run(9000) // both store their states
  await write(world)
  await world.run(500)
  expect.is(group().configuration.voters.length, 1)
  world.network.cut(world.node('a').address, world.node('b').address)
  expect.is((await world.set('a', 'last', '1')).kind, 'set')
  world.crash('a', 'nothing')
  expect.is(valueOn(world, 'a', 'counter'), '1')
  expect.ok(world.node('a').disk.corrupt(recordOn(world, 'a', 'counter').key, 50))
  expect.ok(await world.until(() => valueOn(world, 'b', 'counter') === '2', 20_000))
  world.network.heal()
  world.start('a')
  return world
}

async function expectAllWrites(world: World): Promise<void> {
  await expectWritable(world, ['a', 'b'])
  expect.equal([await valueAt(world, 'a', 'counter'), await valueAt(world, 'a', 'last')], ['2', '1'])
  expect.is(world.node('a').driver?.status().integrity.lostValues, 0)
}

suite('the only voter, if an entry meets a damaged record that its learner has overwritten', ({ test }) => {
  test("takes the learner's state, and keeps the acknowledged writes that the learner lacks", async () => {
    await expectAllWrites(
      await restartDamaged((world) => transact(world, 'a', [{ op: 'add', key: Buffer.from('counter'), by: 1n }]))
    )
  })

  test('applies a set over a hole if the learner sends no snapshot', async () => {
    const world = await restartDamaged((each) => each.set('a', 'counter', '2'))
    let requestCount = 0
    world.node('b').driver!['parts'].integrity.snapshotSender.send = () => void requestCount++
    await expectAllWrites(world)
    expect.ok(requestCount > 0)
  })
})
