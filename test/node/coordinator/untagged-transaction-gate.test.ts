import type { GateOutcome } from '../../../src/node/context/untagged-gate.js'
import type { VirtualNode, World } from '../../../sim/world/world.js'
import { expect, suite } from '../../harness.js'
import { mapOn, requestScaling, startGrownCluster } from '../scaling-world.js'

/**
 * Makes `count` concurrent requests to a node to allow transactions on keys without a common hash tag.
 * @returns the distinct outcomes or error codes, joined by commas
 */
async function open(world: World, node: VirtualNode, timeoutMs = 10_000, count = 1): Promise<string> {
  const outcomes: GateOutcome[] = []
  for (let call = 0; call < count; call++) node.driver?.recordUntagged({ timeoutMs }, (given) => outcomes.push(given))
  expect.ok(await world.until(() => outcomes.length === count, timeoutMs + 100), 'every call has a response')
  return [...new Set(outcomes.map((outcome) => (typeof outcome === 'string' ? outcome : outcome.code)))].join()
}

suite('the gate for untagged transactions', ({ test }) => {
  test('opens for many callers with one change of the map, also at a member without replicas', async () => {
    const world = await startGrownCluster('gate', 'abc', 1)
    const app = world.startWithoutReplicas('app')
    expect.ok(await world.until(() => app.driver?.readiness().ready === true, 10_000))
    await world.run(3000)
    expect.ok(app.driver?.isSinglePartition())
    const { epoch } = mapOn(world, 'a')
    expect.is(await open(world, app, 1000, 200), 'open')
    expect.is(await open(world, world.node('c'), 100), 'open')
    await world.run(1000)
    expect.equal([mapOn(world, 'b').epoch, mapOn(world, 'b').hasUntaggedTransactions], [epoch + 1, true])
  })

  test('fails without a coordinator, and opens once another one is elected', async () => {
    const world = await startGrownCluster('gate failover', 'abc', 1)
    await world.run(3000)
    world.crash('a')
    world.crash('b')
    expect.is(await open(world, world.node('c'), 3000), 'not_ready')
    world.events.after(5_000_000, () => world.start('b'))
    expect.is(await open(world, world.node('c'), 20_000), 'open')
  })

  test('stays closed once a plan to more partitions has begun', async () => {
    const world = await startGrownCluster('gate plan', 'a', 1)
    world.node('a').driver?.scale(2, { timeoutMs: 1000 }, () => {})
    expect.is(await open(world, world.node('a')), 'partitioned')
    expect.is(await requestScaling(world, 'a', 2), undefined)
    expect.is(mapOn(world, 'a').hasUntaggedTransactions, undefined)
  })
})
