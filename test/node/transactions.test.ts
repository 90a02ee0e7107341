import type { Operation } from '../../protocols/kv/index.js'
import type { World } from '../../sim/world/world.js'
import { dataRange, ALL_BUCKETS } from '../../src/disk-format/index.js'
import { expect, suite } from '../harness.js'
import { ask, ends, grown } from './scaling-world.js'
import { transact, valueAt } from './store-world.js'

const bytes = (text: string): Buffer => Buffer.from(text)
const set = (key: string, value: string, ttlMs?: number): Operation => ({ op: 'set', key: bytes(key), value: bytes(value), ...ttlMs !== undefined && { expiry: { kind: 'after', ms: ttlMs } } })
const add = (key: string): Operation => ({ op: 'add', key: bytes(key), by: 1n })
const keyCounts = (world: World): number[] => world.running().map(({ driver }) => driver?.partitions().reduce((sum, { keyCount = 0 }) => sum + keyCount, 0) ?? 0)
const commitIndexes = (world: World): string => JSON.stringify(world.node('a').driver?.partitions().map(({ commitIndex }) => commitIndex))
const recordCounts = (world: World): number[] => world.running().map(({ disk }) => disk.entries(dataRange(ALL_BUCKETS)).length + disk.entries(dataRange(ALL_BUCKETS, true)).length)

suite('transactions in a cluster', ({ test }) => {
  test('are answered alike through the master, a slave and a node without a copy, and those that only read are not logged', async () => {
    const world = await grown('transactions', 'abcd', 1)
    for (const at of 'abcd') expect.is((await transact(world, at, [add('n'), set(`seen by ${at}`, 'x')], { database: 7 })).kind, 'committed')
    await world.run(500)
    const before = commitIndexes(world)
    for (const at of 'abcd') {
      expect.is(await valueAt(world, at, 'n', { database: 7 }), '4')
      expect.is(await valueAt(world, at, 'n'), 'missing')
      expect.equal(await transact(world, at, [], { database: 7, checks: [{ kind: 'absent', key: bytes('n') }] }), { kind: 'conflict', check: 0, revision: 4, ageMsMax: 0 })
    }
    expect.is(commitIndexes(world), before)
    const apart = await transact(world, 'a', [set('{x}1', ''), set('{x}2', ''), set('{y}3', '')])
    expect.equal(apart, { kind: 'failed', detail: { code: 'keys_apart', keys: ['"{x}1"', '"{y}3"'] } })
  })

  test('with an idempotency key count once, through other nodes, after all have restarted, and after a split and a merge', async () => {
    const world = await grown('idempotent', 'abc', 2)
    const again = (at: string): ReturnType<typeof transact> => transact(world, at, [add('n')], { idempotencyKey: bytes('first') })
    const first = await again('a')
    expect.equal(await again('b'), first)
    for (const name of 'abc') world.crash(name, 'nothing')
    for (const name of 'abc') world.start(name)
    await world.run(1000)
    expect.equal(await again('c'), first)
    for (const partitions of [4, 1]) {
      expect.is(await ask(world, 'a', partitions), undefined)
      await world.run(1000)
      await ends(world)
      expect.equal(await again('b'), first)
    }
    expect.is(await valueAt(world, 'a', 'n'), '1')
  })
})

suite('expiry in a cluster', ({ test }) => {
  test('a key is there until its time and gone right after it, at every node, also for plain and local reads', async () => {
    const world = await grown('expiry', 'abcd', 1)
    for (const at of 'abcd') {
      await transact(world, at, [set('session', at, 400)])
      await world.run(300)
      const found = await world.get(at, 'session')
      expect.ok(found.kind === 'value' && found.expiresAtMs !== undefined, at)
      await world.run(105)
      expect.is((await world.get(at, 'session', { consistency: 'local' })).kind, 'missing', at)
      expect.is(at < 'c' ? (await world.get(at, 'session')).kind : await valueAt(world, at, 'session'), 'missing', at)
    }
  })

  test('ended keys leave the disks, also those that a new master has to find, and then nothing more is logged', async () => {
    const world = await grown('reaped', 'abc', 2)
    for (let round = 0; round < 12; round++) await transact(world, 'b', Array.from({ length: 100 }, (_, at) => set(`{${round % 6}}${round} ${at}`, 'x', 4000)))
    await transact(world, 'b', [set('stays', 'x'), set('{stays}later', 'x', 3_600_000)])
    world.crash('a', 'nothing')
    await world.run(2000)
    world.start('a')
    expect.ok(await world.until(() => keyCounts(world).join() === '2,2,2', 6000), keyCounts(world).join())
    await world.run(10_000)
    expect.equal(recordCounts(world), [3, 3, 3])
    const before = commitIndexes(world)
    await world.run(5000)
    expect.is(commitIndexes(world), before)
  })
})
