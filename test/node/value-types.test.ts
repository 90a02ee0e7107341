import { definitionOf, VALUE_TYPES } from '../../protocols/kv/index.js'
import type { OperationDefinition } from '../../protocols/kv/index.js'
import type { World } from '../../sim/world/world.js'
import { toRevision } from '../../src/base/index.js'
import { dataKey, decodeValueRecord } from '../../src/core/disk-format/index.js'
import { UnloadedValue } from '../../src/core/kv/index.js'
import type { StoredValue } from '../../src/core/kv/index.js'
import { ValueCache } from '../../src/core/kv/value-cache.js'
import { bucketOf } from '../../src/core/placement/index.js'
import { expect, suite } from '../harness.js'
import { ask, grown, isReady, mapOn } from './scaling-world.js'
import { transact } from './store-world.js'

const TAG = VALUE_TYPES.length
/** A value that is cached, and one that is written in two parts. */
const KEYS = [
  { key: Buffer.from('small'), value: Buffer.alloc(10) },
  { key: Buffer.from('large'), value: Buffer.alloc(100_000) }
]

/** No operation writes another type than the string, so `set` does for the time of these writes. */
async function setTagged(world: World): Promise<void> {
  const set = definitionOf('set')
  const original = { ...set }
  const evaluate: OperationDefinition<{ value: 'required' }>['evaluate'] = ({ value }, _found, key) => {
    key.put(value, undefined, TAG)
    return { kind: 'set', created: true }
  }
  Object.assign(set, { evaluate })
  try {
    for (const { key, value } of KEYS) await transact(world, 'a', [{ op: 'set', key, value, expiry: 'keep' }])
  } finally {
    Object.assign(set, original)
  }
}

function storedOn(world: World, name: string, key: Uint8Array): StoredValue | undefined {
  for (const isBack of [false, true]) {
    const storageKey = dataKey(bucketOf(key), key, isBack)
    const record = world.node(name).disk.get(storageKey)
    if (record !== undefined) return decodeValueRecord(storageKey, record)
  }
  return undefined
}

suite('the type tag of a value', ({ test }) => {
  test('is kept in the cache, and while the bytes are not loaded', () => {
    const stored = { value: Buffer.from('v'), revision: toRevision(1), typeTag: TAG }
    const cache = new ValueCache(10_000)
    cache.put('a', stored)
    expect.is(cache.get('a')?.value?.typeTag, TAG)
    expect.is(new UnloadedValue(stored, 1, () => stored).typeTag, TAG)
  })

  test('survives a snapshot, a split and a new expiry, and ends with a set', async () => {
    const types = VALUE_TYPES as string[]
    types.push('trial')
    try {
      const world = await grown('type tags', 'a', 1, { tuning: { lazyFlushMs: 10, logRetainBytes: 1, logBytesMin: 1 } })
      const isStored = (is: (stored: StoredValue | undefined) => boolean) => () =>
        world.running().every(({ name }) => KEYS.every(({ key }) => is(storedOn(world, name, key))))
      await setTagged(world)
      await world.run(2000)
      // The log has been cut by now. From it, this node would get strings.
      world.add('b', { kind: 'joiner' }, [world.node('a').address])
      world.start('b')
      await isReady(world, 'b')
      const isTagged = isStored((stored) => stored?.typeTag === TAG)
      expect.ok(await world.until(isTagged, 60_000), 'after the snapshot')

      expect.is(await ask(world, 'a', 2), undefined)
      expect.ok(await world.until(() => mapOn(world, 'a').partitions.length === 2, 60_000))
      for (const { key } of KEYS)
        await transact(world, 'b', [{ op: 'expire', key, expiry: { kind: 'after', ms: 999_000 } }])
      const isRenewed = isStored((stored) => stored?.typeTag === TAG && stored.expiresAtMs !== undefined)
      expect.ok(await world.until(isRenewed, 60_000), 'after the split and the new expiry')

      for (const { key, value } of KEYS) await transact(world, 'b', [{ op: 'set', key, value }])
      const isString = isStored((stored) => stored !== undefined && stored.typeTag === undefined)
      expect.ok(await world.until(isString, 60_000), 'after the set')
    } finally {
      types.pop()
    }
  })
})
