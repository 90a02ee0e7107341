import type { Operation } from '../../../protocols/kv/index.js'
import type { TransactionResponse } from '../../../src/ports/index.js'
import type { World } from '../../../sim/world/world.js'
import { expect, suite } from '../../harness.js'
import { requestScaling, startGrownCluster, waitForPlanEnd } from '../scaling-world.js'
import { transact, valueAt } from '../store-world.js'

const add = (key: string): Operation => ({ op: 'add', key: Buffer.from(key), by: 1n })
const KEYS_APART: TransactionResponse = { kind: 'failed', detail: { code: 'keys_apart', keys: ['"a"', '"b"'] } }

const countBoth = (world: World, at: string, idempotencyKey?: string): Promise<TransactionResponse> =>
  transact(
    world,
    at,
    [add('a'), add('b')],
    idempotencyKey === undefined ? {} : { idempotencyKey: Buffer.from(idempotencyKey) }
  )
const counts = async (world: World): Promise<string[]> => [
  await valueAt(world, 'a', 'a'),
  await valueAt(world, 'a', 'b')
]

async function scale(world: World, partitions: number): Promise<void> {
  expect.is(await requestScaling(world, 'a', partitions, { isConfirmed: true }), undefined)
  await world.run(500)
  await waitForPlanEnd(world)
}

suite('a transaction on keys without a common tag', ({ test }) => {
  test('that is retried after a split gets its first result, and a new one is rejected until a merge', async () => {
    const world = await startGrownCluster('untagged', 'ab', 1)
    await world.run(2000)
    const first = await countBoth(world, 'a', 'first')
    expect.is(first.kind, 'committed')
    await scale(world, 4)
    expect.equal(await countBoth(world, 'b', 'first'), first)
    expect.equal(await countBoth(world, 'b', 'second'), KEYS_APART)
    expect.equal(await countBoth(world, 'b'), KEYS_APART)
    expect.equal(await counts(world), ['1', '1'])
    await scale(world, 1)
    expect.is((await countBoth(world, 'b', 'second')).kind, 'committed')
    expect.equal(await counts(world), ['2', '2'])
  })
})
