import { isDataKey } from '../../src/core/disk-format/index.js'
import { World } from '../../sim/world/world.js'
import { expect, suite } from '../harness.js'
import { grown } from './scaling-world.js'

const KEYS = ['x', 'y', 'z']

suite('a damaged value that no other node can replace', ({ test }) => {
  for (const names of ['a', 'ab']) {
    test(`fails the requests for its key and no others, in a cluster of ${names.length}`, async () => {
      const world = new World({ seed: names, tuning: { lazyFlushMs: 10 } })
      for (const name of names) {
        if (name === 'a') world.add(name, { kind: 'lone', partitions: 1, replicas: 3 })
        else world.add(name, { kind: 'joiner' }, [world.node('a').address])
        world.start(name)
      }
      const hasCopy = (name: string): boolean => world.node(name).driver?.status().partitions.replicas === 1
      expect.ok(await world.until(() => [...names].every(hasCopy), 20_000))
      for (const key of KEYS) expect.is((await world.set('a', key, 'before')).kind, 'set')
      await world.run(1000)
      const { disk } = world.node('a')
      const [record] = disk.entries({ from: Buffer.of(0), to: Buffer.of(0xff) }).filter(({ key }) => isDataKey(key))
      expect.ok(record !== undefined && disk.corrupt(record.key))
      const kinds: string[] = []
      for (const key of KEYS) kinds.push((await world.set('a', key, 'after', 2000)).kind)
      expect.equal(kinds.sort(), ['failed', 'set', 'set'])
      await world.run(1000)
      expect.is((await world.set('a', 'another', 'value', 2000)).kind, 'set')
    })
  }
})

suite('a damaged value of which other nodes have copies', ({ test }) => {
  test('does not prevent copying the partition: a node with an undamaged disk becomes master and sends the copy', async () => {
    const world = await grown('damaged', 'abcd', 1, {
      tuning: { lazyFlushMs: 10, logRetainBytes: 1, logBytesMin: 1, replaceAfterMs: 2000 }
    })
    for (const key of KEYS) await world.set('a', key, 'value')
    for (let i = 0; i < 50; i++) await world.set('a', 'often', `value ${i}`)
    await world.run(1000)
    const rolesOf = (): Array<string | undefined> => world.running().map(({ driver }) => driver?.partitions()[0]?.role)
    const master = world.running()[rolesOf().indexOf('master')]
    const slave = world.running()[rolesOf().indexOf('slave')]
    expect.ok(master !== undefined && slave !== undefined)
    if (master === undefined || slave === undefined) return
    const [record] = master.disk
      .entries({ from: Buffer.of(0), to: Buffer.of(0xff) })
      .filter(({ key }) => isDataKey(key))
    expect.ok(record !== undefined && master.disk.corrupt(record.key))
    world.lose(slave.name)
    const keyCounts = (): Array<number | undefined> =>
      world.running().map(({ driver }) => driver?.partitions()[0]?.keyCount)
    expect.ok(
      await world.until(() => keyCounts().every((count) => count === KEYS.length + 1), 60_000),
      `${rolesOf().join()} ${keyCounts().join()}`
    )
    for (const key of KEYS) expect.is((await world.get(master.name, key)).kind, 'value')
  })
})
