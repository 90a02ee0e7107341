import type { PartitionSetting } from '../../../src/base/index.js'
import type { PartitioningReport } from '../../../src/ports/index.js'
import { namedOrigin } from '../../../sim/world/identities.js'
import { World } from '../../../sim/world/world.js'
import { expect, suite } from '../../harness.js'
import { addMember, mapOn, planAt, requestScaling, waitForPlanEnd, waitUntilReady } from '../scaling-world.js'

/**
 * Starts a one-node cluster with `partitions: auto`. The replication factor is 1, so that two members are enough for an
 * automatic partition split.
 */
async function startAuto(seed: string, splitAfterMs?: number): Promise<World> {
  const world = new World({ seed, tuning: splitAfterMs === undefined ? {} : { splitAfterMs } })
  world.add('a', { kind: 'lone', partitions: 'auto', replicas: 1 })
  world.start('a')
  await waitUntilReady(world, 'a')
  return world
}

const reportAt = (world: World, name: string): PartitioningReport | undefined =>
  world.node(name).driver?.status().partitioning

async function waitForCount(world: World, count: number): Promise<void> {
  expect.ok(
    await world.until(() => world.node('a').driver?.partitions().length === count, 30_000),
    `${count} partitions`
  )
  await waitForPlanEnd(world)
}

async function restart(world: World, name: string): Promise<void> {
  world.crash(name, 'nothing')
  world.start(name)
  await waitUntilReady(world, name)
}

suite('a cluster with partitions: auto', ({ test }) => {
  test('tells a new member when it will get data, and then why it gets none', async () => {
    const world = await startAuto('advice')
    expect.equal(reportAt(world, 'a'), {
      auto: true,
      untaggedTransactions: false,
      pendingSplit: undefined,
      advice: undefined
    })
    await addMember(world, 'b', ['a'])
    await world.run(70_000)
    const { pendingSplit, advice = '' } = reportAt(world, 'b')!
    expect.is(pendingSplit?.partitions, 16)
    expect.ok(Math.abs((pendingSplit?.inMs ?? 0) - 230_000) < 5000, `${pendingSplit?.inMs}`)
    expect.match(
      advice,
      /^b will get data in about 4 minutes, when the cluster splits into 16 partitions; .*gokeydb scale 1/
    )

    world.node('b').driver?.recordUntagged({ timeoutMs: 1000 }, () => {})
    await world.run(300_000)
    expect.is(mapOn(world, 'a').plan, undefined)
    expect.match(reportAt(world, 'a')?.advice ?? '', /^b will get no data: .*"gokeydb scale 16"/)
    expect.match((await planAt(world, 'b', 16)).warning, /are slower .* unavailable.* pipelines keep only part/)
    expect.is((await requestScaling(world, 'b', 16))?.code, 'change_rejected')
    world.node('b').driver?.scale(2, { timeoutMs: 1000, isConfirmed: true }, () => {})
    await waitForCount(world, 2)
  })

  test('keeps one partition after "scale 1", and splits after "scale auto"', async () => {
    const world = await startAuto('off and on', 3000)
    expect.is(await requestScaling(world, 'a', 1), undefined)
    await addMember(world, 'b', ['a'])
    await world.run(10_000)
    expect.equal([mapOn(world, 'a').plan, reportAt(world, 'b')?.auto], [undefined, false])
    expect.is(await requestScaling(world, 'b', 'auto'), undefined)
    await waitForCount(world, 16)
  })

  test('follows the number that a joining node is started with, but not at a restart after "scale auto"', async () => {
    const world = await startAuto('flag')
    world.add('b', { kind: 'joiner', partitions: 2 }, [world.node('a').address])
    world.start('b')
    await waitForCount(world, 2)
    expect.is(reportAt(world, 'a')?.auto, false)
    expect.is(await requestScaling(world, 'a', 'auto'), undefined)
    await restart(world, 'b')
    await world.run(15_000)
    expect.is(reportAt(world, 'a')?.auto, true)
  })

  test('can be turned on and off by editing a file', async () => {
    const world = new World({ seed: 'file' })
    const node = world.add('a', namedOrigin(['a'], { partitions: 1 }))
    world.start('a')
    await waitUntilReady(world, 'a')
    for (const partitions of ['auto', 1] satisfies PartitionSetting[]) {
      node.origin = namedOrigin(['a'], { partitions })
      await restart(world, 'a')
      expect.ok(
        await world.until(() => reportAt(world, 'a')?.auto === (partitions === 'auto'), 10_000),
        `${partitions}`
      )
    }
  })

  test('begins with 16 partitions if it expects more members than replicas', async () => {
    const world = new World({ seed: 'expect' })
    const origin = { kind: 'expecting', count: 2, partitions: 'auto', replicas: 1 } as const
    const { address } = world.add('a', origin)
    world.add('b', origin, [address])
    for (const name of 'ab') world.start(name)
    await waitUntilReady(world, 'a', 60_000)
    expect.equal([mapOn(world, 'a').initialPartitionCount, reportAt(world, 'a')?.auto], [16, true])
  })
})
