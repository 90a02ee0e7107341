import { REPLY_AGE_MS_MAX, ROUND_EVERY_MS, ROUND_MS_MAX } from '../../../src/node/status/activity-survey.ts'
import { bucketOf, partitionOf } from '../../../src/core/placement/index.ts'
import type { ActivityReport } from '../../../src/ports/index.ts'
import { decodeClusterFrame } from '../../../protocols/cluster/index.ts'
import type { World } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { startGrownCluster } from '../../node/scaling-world.ts'

async function activityAt(world: World, name: string, withinMs: number): Promise<ActivityReport> {
  let report: ActivityReport | undefined
  world.node(name).driver?.survey({ sections: ['activity'] }, ({ activity: given }) => {
    report = given
  })
  expect.ok(await world.until(() => report !== undefined, withinMs), `there is a report within ${withinMs} ms`)
  return report!
}

/**
 * Counts the `activity-request` RPCs that reach a node. While the result's `isOld` is true they are dropped, as by an
 * old version that skips unknown messages.
 */
function countRpcs(world: World, name: string): { count: number; isOld: boolean } {
  const { driver } = world.node(name)
  expect.ok(driver)
  const input = driver.input.bind(driver)
  const watched = { count: 0, isOld: false }
  driver.input = (given) => {
    const isRpc =
      given.kind === 'frame' &&
      given.channel === 'cluster' &&
      decodeClusterFrame(given.payload).some(({ kind }) => kind === 'activity-request')
    if (isRpc) watched.count++
    if (!isRpc || !watched.isOld) input(given)
  }
  return watched
}

const responded = ({ nodes }: ActivityReport): string =>
  nodes.map(({ name, rates }) => (rates === undefined ? '-' : name)).join('')

suite('the activity of a cluster', ({ test }) => {
  test('is added up over all nodes, through any of them', async () => {
    const world = await startGrownCluster('activity', 'abc', 4)
    for (let tick = 0; tick < 250; tick++) {
      for (const name of 'ab')
        world.node(name).driver?.get(Buffer.from('hot'), { consistency: 'linearizable', timeoutMs: 5000 }, () => {})
      world
        .node('b')
        .driver?.write(
          { op: 'set', key: Buffer.from(`k${tick}`), value: Buffer.from('v') },
          { timeoutMs: 5000 },
          () => {}
        )
      await world.run(20)
    }
    const { total, nodes, hotKeys, hotPartitions, slowKeys } = await activityAt(world, 'c', 100)
    const tens = (rate = NaN): number => 10 * Math.round(rate / 10)
    expect.equal(
      [total, ...nodes.map(({ rates }) => rates)].map((rates) => [
        tens(rates?.readsPerSecond),
        tens(rates?.writesPerSecond)
      ]),
      [
        [100, 50],
        [50, 0],
        [50, 50],
        [0, 0]
      ]
    )
    const partition = partitionOf(bucketOf(Buffer.from('hot')), 4)
    expect.equal(
      [String(Buffer.from(hotKeys[0]?.key ?? [])), hotKeys[0]?.partition, hotPartitions[0]?.partition],
      ['hot', partition, partition]
    )
    expect.ok((total.writeMs?.p50 ?? 0) > 0 && (slowKeys[0]?.ms ?? 0) >= (total.writeMs?.p50 ?? 0))
    expect.is(nodes[2]?.rates?.writeMs, undefined)
  })

  test('costs one RPC a second however many clients poll, none while no client polls, and an unresponsive member delays one round', async () => {
    const world = await startGrownCluster('activity rounds', 'abc', 1)
    const rpcs = countRpcs(world, 'b')
    await world.run(3000)
    expect.is(rpcs.count, 0)
    for (let i = 0; i < 300; i++) world.node('a').driver?.survey({ sections: ['activity'] }, () => {})
    await world.run(100)
    expect.equal([responded(await activityAt(world, 'a', 20)), rpcs.count], ['abc', 1])
    rpcs.isOld = true
    await world.run(REPLY_AGE_MS_MAX)
    expect.is(responded(await activityAt(world, 'a', ROUND_MS_MAX + 20)), 'a-c')
    await world.run(ROUND_EVERY_MS)
    expect.is(responded(await activityAt(world, 'a', 100)), 'a-c')
    rpcs.isOld = false
    world.crash('c')
    for (let round = 0; round < 4; round++) {
      await world.run(ROUND_EVERY_MS)
      await activityAt(world, 'a', ROUND_MS_MAX + 20)
    }
    expect.is(responded(await activityAt(world, 'a', 100)), 'ab-')
  })
})
