import { expect, suite } from '../../harness.js'
import { recover, expectWritable } from '../recovery-scenario.js'
import {
  addMember,
  crashInTurn,
  expectAllKeys,
  placedOn,
  requestScaling,
  startGrownCluster,
  waitForPlanEnd,
  writeKeys
} from '../scaling-world.js'

const tuning = { replaceAfterMs: 20_000 }
const KEY_COUNT = 20

suite('replicas of members that were replaced', ({ test }) => {
  test('are still there when the last other member is lost, although two processes kept crashing', async () => {
    const world = await startGrownCluster('two crash loops', 'abc', 2, { tuning })
    await writeKeys(world, KEY_COUNT)
    await crashInTurn(world, 'ac')
    await world.run(1000)
    world.lose('b')
    await world.run(10_000)
    expect.is(await recover(world, 'a', ['b']), undefined)
    await expectWritable(world, ['a', 'c'])
    await expectAllKeys(world, 'a', KEY_COUNT)
  })

  test('are still there if one machine is lost and one process keeps crashing', async () => {
    const world = await startGrownCluster('a loss and a crash loop', 'abc', 2, { tuning })
    await writeKeys(world, KEY_COUNT)
    world.lose('a')
    await crashInTurn(world, 'c')
    await world.run(1000)
    world.lose('b')
    await world.run(10_000)
    expect.is(await recover(world, 'c', ['a', 'b']), undefined)
    await expectWritable(world, ['c'])
    await expectAllKeys(world, 'c', KEY_COUNT)
  })

  test('get their votes back once their processes run', async () => {
    const world = await startGrownCluster('crash loops that end', 'abc', 2, { tuning })
    await writeKeys(world, KEY_COUNT)
    await crashInTurn(world, 'ac')
    expect.ok(
      await world.until(
        () =>
          placedOn(world, 'b') === 'abc' &&
          world.running().every(({ driver }) => driver?.status().failureTolerance === 1),
        120_000
      )
    )
    await expectAllKeys(world, 'c', KEY_COUNT)
  })

  test('are not all replaced at the same time, if they are older than the log', async () => {
    const world = await startGrownCluster('both too old', 'abc', 1, {
      tuning: { ...tuning, logRetainBytes: 1, logBytesMin: 1000, lazyFlushMs: 10 }
    })
    await writeKeys(world, KEY_COUNT)
    await crashInTurn(world, 'ac')
    await world.run(1000)
    for (const name of 'ac') world.crash(name, 'nothing')
    for (let i = 0; i < 50; i++) expect.is((await world.set('b', `later ${i}`, 'x'.repeat(50_000))).kind, 'set')
    for (const name of 'ac') {
      world.network.setLink(world.node('b').address, world.node(name).address, { bandwidth: 100_000 })
      world.start(name)
    }
    const installing = (): string[] =>
      [...'ac'].filter((name) => world.node(name).driver?.partitions()[0]?.role === 'installing')
    expect.ok(await world.until(() => installing().length > 0, 20_000))
    await world.run(5000)
    expect.is(installing().length, 1)
    world.lose('b')
    await world.run(10_000)
    expect.is(await recover(world, 'a', ['b']), undefined)
    await expectWritable(world, ['a', 'c'])
    await expectAllKeys(world, 'a', KEY_COUNT)
  })

  test('are not all replaced at the same time after a recovery', async () => {
    const world = await startGrownCluster('three of seven', 'abcdefg', 1, { replicas: 7 })
    for (let i = 0; i < 40; i++) expect.is((await world.set('a', `key ${i}`, 'x'.repeat(50_000))).kind, 'set')
    for (const name of 'defg') world.lose(name)
    await world.run(10_000)
    for (const from of 'abc')
      for (const to of 'abc')
        if (from !== to) world.network.setLink(world.node(from).address, world.node(to).address, { bandwidth: 200_000 })
    expect.is(await recover(world, 'a', [...'defg']), undefined)
    const keyCounts = (): number[] => [...'abc'].map((name) => world.node(name).driver?.partitions()[0]?.keyCount ?? 0)
    const replaced = new Set<string>()
    for (const endMs = world.nowMs + 60_000; world.nowMs < endMs; await world.run(100)) {
      const installing = [...'abc'].filter((name) => world.node(name).driver?.partitions()[0]?.role === 'installing')
      expect.ok(installing.length <= 1, installing.join())
      expect.equal(keyCounts(), [40, 40, 40], 'the old replicas stay until then')
      for (const name of installing) replaced.add(name)
    }
    expect.is(replaced.size, 2)
    expect.ok(world.running().every(({ driver }) => driver?.status().failureTolerance === 1))
  })

  test('delay nothing if their members never return', async () => {
    const world = await startGrownCluster('never again', 'abc', 4, { tuning })
    await writeKeys(world, KEY_COUNT)
    world.lose('a')
    await crashInTurn(world, 'c')
    world.lose('c')
    for (const partitions of [8, 2]) {
      expect.is(await requestScaling(world, 'b', partitions), undefined)
      await waitForPlanEnd(world)
    }
    for (const name of 'de') await addMember(world, name, ['b'])
    expect.ok(
      await world.until(
        () =>
          placedOn(world, 'b') === 'bde' &&
          world.running().every(({ driver }) => driver?.status().failureTolerance === 1),
        60_000
      ),
      placedOn(world, 'b')
    )
    await expectAllKeys(world, 'e', KEY_COUNT)
  })
})
