import type { World } from '../../../sim/world/world.ts'
import type { ActivityReport, Rates, TransactionMeasurement } from '../../../src/ports/index.ts'
import { expect, suite } from '../../harness.ts'
import {
  awaitLock,
  awaitNoLocks,
  awaitReplies,
  execute,
  K0,
  K1,
  K2,
  keyIn,
  masterFor,
  send,
  startPartitioned
} from '../two-phase-world.ts'

const measure = (world: World): TransactionMeasurement => world.node('a').driver!.measurements().crossPartition

async function ratesAt(world: World, name: string): Promise<Rates['crossPartition']> {
  let report: ActivityReport | undefined
  world.node(name).driver!.survey({ sections: ['activity'] }, ({ activity: given }) => (report = given))
  expect.ok(await world.until(() => report !== undefined, 2000))
  return report?.total.crossPartition
}

suite('the metrics of transactions across partitions', ({ test }) => {
  test("count batches by outcome, and none of the protocol's requests as a client's", async () => {
    const world = await startPartitioned('a')
    const driver = world.node('a').driver!
    const before = driver.status().requests
    await execute(world, 'a', 'mset', K1, '1', K2, '2')
    await awaitNoLocks(world)
    expect.equal(driver.status().requests, { ...before, succeeded: before.succeeded + 1 })
    expect.is(measure(world).passes, 1)
    expect.is(await execute(world, 'a', 'eval', `return redis.call('incr', '${K2}')`, '2', K0, K1), 3)
    const { transactions, batches, batchesLockingAll, pendingCommits } = measure(world)
    expect.equal([transactions, batches, batchesLockingAll, pendingCommits], [2, { committed: 2, aborted: 1 }, 1, 4])
  })

  test('show a lock, and the waits of the reads, writes and programs behind it', async () => {
    const world = await startPartitioned('a', { tuning: { inlineWorkMax: 100 } })
    world.node('a').longProgramMs = 3000
    const long = send(world, 'a', ['del', K2, ...Array<string>(2000).fill(K1)])
    await world.run(500)
    await awaitLock(world, K1)
    const calls = [send(world, 'a', ['incr', K1]), send(world, 'a', ['strlen', K1])]
    send(world, 'a', ['incr', K2], { timeoutMs: 500 })
    expect.is(await execute(world, 'a', 'incr', keyIn(1, 'unlocked')), 1)
    await world.run(1000)
    const held = measure(world)
    expect.equal([held.lockedPartitions, held.waiting, held.lockWaits], [2, 1, 1])
    expect.ok(held.lockAgeMsMax > 1000 && held.lockAgeMsMax < 2000, `${held.lockAgeMsMax}`)
    expect.is(world.node('a').driver!.counts().inFlight['coordinatedRequests'], 1)
    await world.set('a', K2, 'x')
    await awaitReplies(world, long, ...calls)
    await awaitNoLocks(world)
    const { lockWaits, lockWaitMs, lockedPartitions, lockAgeMsMax, waiting, pendingCommits } = measure(world)
    expect.equal([lockWaits, lockedPartitions, lockAgeMsMax, waiting, pendingCommits], [4, 0, 0, 0, 0])
    expect.is(Math.round(lockWaitMs / 1000), 2.5 + 2.5 + 0.5 + 1.5)
  })

  test("are in another node's activity report from the first transaction on", async () => {
    const world = await startPartitioned('ab')
    const other = masterFor(world, K0).name === 'a' ? 'b' : 'a'
    expect.is(await ratesAt(world, other), undefined)
    await execute(world, other, 'mset', K1, '1', K2, '2')
    await world.run(1000)
    const rate = (await ratesAt(world, other))?.transactionsPerSecond ?? 0
    expect.ok(rate >= 1 / 4 && rate <= 1 / 3, `${rate}`)
    await world.run(4000)
    expect.equal(await ratesAt(world, other), {
      transactionsPerSecond: 0,
      lockWaitsPerSecond: 0,
      lockWaitMeanMs: undefined
    })
  })
})
