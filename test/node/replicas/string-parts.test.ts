import { MIB } from '../../../src/base/index.ts'
import { expect, suite } from '../../harness.ts'
import { run } from '../program-world.ts'
import { startGrownCluster, waitUntilReady } from '../scaling-world.ts'

/** As with the largest value on a real disk, this exceeds a replica's limit on dirty bytes, but not the node's. */
const VALUE_BYTES = 800_000

suite('parts of a large string', ({ test }) => {
  test('are read and changed without reading or storing the string each time, and survive a crash', async () => {
    const tuning = { valueCacheBytes: 24 * MIB, lazyFlushMs: 2000 }
    const world = await startGrownCluster('string parts', 'a', 1, { tuning })
    await run(world, 'a', 'set', 'k', 'x'.repeat(VALUE_BYTES))
    await world.run(5000)
    const { disk } = world.node('a')
    const [get, write] = [disk.get.bind(disk), disk.write.bind(disk)]
    const counts = { reads: 0, writes: 0 }
    disk.get = (key) => {
      const record = get(key)
      if ((record?.length ?? 0) >= VALUE_BYTES) counts.reads++
      return record
    }
    disk.write = (operations, done) => {
      counts.writes += [...operations].filter((each) => each.kind === 'put' && each.value.length >= VALUE_BYTES).length
      write(operations, done)
    }
    const edit = async (round: number): Promise<void> => {
      const offset = 20_000 * round
      await run(world, 'a', 'setrange', 'k', `${offset + 1}`, 'ab')
      await run(world, 'a', 'append', 'k', '!')
      await run(world, 'a', 'expire', 'k', `${1000 + round}`)
      expect.is(await run(world, 'a', 'getrange', 'k', `${offset}`, `${offset + 3}`), 'xabx')
    }
    for (let round = 0; round < 10; round++) await edit(round)
    await world.run(5000)
    for (let round = 10; round < 20; round++) await edit(round)
    expect.ok(counts.reads === 1 && counts.writes >= 1 && counts.writes <= 3, JSON.stringify(counts))
    world.crash('a')
    world.start('a')
    await waitUntilReady(world, 'a')
    expect.is(await run(world, 'a', 'getrange', 'k', '-21', '-1'), `x${'!'.repeat(20)}`)
  })
})
