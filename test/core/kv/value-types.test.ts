import { toRevision } from '../../../src/base/index.js'
import { UnloadedValue } from '../../../src/core/kv/index.js'
import { ValueCache } from '../../../src/core/kv/value-cache.js'
import { expect, suite } from '../../harness.js'

const TAG = 2

suite('the type tag of a value', ({ test }) => {
  test('is kept in the cache, and while the bytes are not loaded', () => {
    const stored = { value: Buffer.from('v'), revision: toRevision(1), typeTag: TAG }
    const cache = new ValueCache(10_000)
    cache.put('a', stored)
    expect.is(cache.get('a')?.value?.typeTag, TAG)
    expect.is(new UnloadedValue(stored, 1, () => stored).typeTag, TAG)
  })
})
