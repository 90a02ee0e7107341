import { toBucket, Prng, toBatchNumber, toRevision } from '../../../src/base/index.ts'
import { WriteBuffer, type StoredValue } from '../../../src/core/kv/index.ts'
import { ValueCache } from '../../../src/core/kv/value-cache.ts'
import { expect, suite } from '../../harness.ts'
import { key, putStored } from './harness.ts'

const value = (text: string, revision = 1): StoredValue => ({ value: key(text), revision: toRevision(revision) })

suite('cache of values', ({ test }) => {
  test('contains written values and deleted keys', () => {
    const cache = new ValueCache(10_000)
    cache.put('a', value('1', 7))
    cache.put('b', undefined)
    expect.equal(cache.get('a')?.value?.value.toString(), '1')
    expect.is(cache.get('a')?.value?.revision, 7)
    expect.ok(cache.get('b') !== undefined && cache.get('b')?.value === undefined)
    expect.is(cache.get('c'), undefined)
    cache.clear()
    expect.is(cache.get('a'), undefined)
  })

  test('copies values, so that it keeps no frame in memory and is not affected if a frame changes', () => {
    const cache = new ValueCache(10_000)
    const bytes = key('before')
    cache.put('a', { value: bytes, revision: toRevision(1) })
    bytes.write('behind')
    expect.is(cache.get('a')?.value?.value.toString(), 'before')
  })

  test('keeps large values on request, within half of its memory, and never an outdated one', () => {
    const cache = new ValueCache(100_000)
    const large = (revision: number): StoredValue => ({ value: new Uint8Array(20_000), revision: toRevision(revision) })
    const revisions = (): unknown[] => ['a', 'b', 'c'].map((text) => cache.get(text)?.value?.revision)
    cache.put('c', large(1))
    cache.put('a', large(2), true)
    cache.put('b', large(3), true)
    expect.equal(revisions(), [2, 3, undefined])
    cache.put('a', large(4))
    cache.put('c', large(5), true)
    expect.equal(revisions(), [4, undefined, 5])
    for (let i = 0; i < 1000; i++) cache.put(`key ${i}`, value('x'.repeat(100)))
    expect.ok(cache.sizeBytes <= 100_000)
    cache.put('a', { value: new Uint8Array(60_000), revision: toRevision(6) })
    cache.drop('c')
    cache.put('b', large(7), true)
    expect.equal(revisions(), [undefined, 7, undefined])
    cache.clear()
    expect.is(cache.get('b'), undefined)
  })

  test('stays within its size limit, and keeps values that are used', () => {
    const cache = new ValueCache(50_000)
    cache.put('used', value('here'))
    for (let i = 0; i < 10_000; i++) {
      cache.put(`key ${i}`, value('x'.repeat(100)))
      if (i % 20 === 0) expect.is(cache.get('used')?.value?.value.toString(), 'here')
      expect.ok(cache.sizeBytes < 51_000)
    }
    expect.is(cache.get('key 0'), undefined)
  })

  test('never returns an older value than the last one stored', () => {
    const random = new Prng('value cache')
    const cache = new ValueCache(3000)
    const newest = new Map<string, StoredValue | undefined>()
    for (let i = 0; i < 50_000; i++) {
      if (i % 2000 === 0) cache.clear() // makes the cache's index grow again
      const text = `k${random.below(i % 3 === 0 ? 200 : 30)}`
      if (random.chance(1, 2)) {
        const found = cache.get(text)
        if (found !== undefined) expect.equal(found.value?.value.toString(), newest.get(text)?.value.toString())
        continue
      }
      const next = random.chance(1, 5) ? undefined : value(`${i}`.repeat(random.chance(1, 20) ? 2000 : 1), i)
      cache.put(text, next)
      newest.set(text, next)
    }
  })

  test('stays small if the same keys are written again and again, and keeps the newest value of each, also of idle keys', () => {
    const random = new Prng('overwrites')
    const cache = new ValueCache(24 * 1024 * 1024)
    const keys = Array.from({ length: 1000 }, (_, i) => `\xffkey ${i}`)
    const newest = new Map<string, StoredValue | undefined>()
    for (let i = 1; i < 20_000; i++) {
      const text = keys[random.below(i < 10_000 ? 1000 : 500)]!
      newest.set(text, random.chance(1, 5) ? undefined : value(`${i}`.repeat(random.below(60)), i))
      cache.put(text, newest.get(text))
    }
    const cached = keys.filter((text) => cache.get(text) !== undefined)
    for (const text of cached) expect.equal(cache.get(text)?.value, newest.get(text))
    expect.ok(cached.length > 980 && cache.sizeBytes < 1024 * 1024, `${cached.length} keys in ${cache.sizeBytes} bytes`)
  })

  test('holds 100,000 small keys in its usual 24 MiB', () => {
    const cache = new ValueCache(24 * 1024 * 1024)
    const keys = Array.from({ length: 100_000 }, (_, i) => `key:${String(i).padStart(12, '0')}`)
    const stored = value('x'.repeat(100))
    for (const text of keys) cache.put(text, stored)
    expect.ok(
      keys.filter((text) => cache.get(text) !== undefined).length > 95_000,
      'a few are lost while the index grows'
    )
  })

  test('returns revisions, expiries and bytes as they were, also after they have left it', () => {
    const cache = new ValueCache(2000)
    const stored = { value: Buffer.from([0, 255, 128]), revision: toRevision(2 ** 53 - 1), expiresAtMs: 0 }
    cache.put('\xff\x00', stored)
    const found = cache.get('\xff\x00')
    for (let i = 0; i < 1000; i++) cache.put(`key ${i}`, value('other'))
    expect.equal([found?.value, cache.get('\xff\x00')], [stored, undefined])
  })

  test('tells keys apart whose hashes are equal', () => {
    const cache = new ValueCache(10_000)
    for (const [first, second] of [
      ['declinate', 'macallums'],
      ['costarring', 'liquid']
    ] as const) {
      // In each pair, the two keys have the same FNV-1a hash.
      cache.put(first, value('1'))
      expect.is(cache.get(second), undefined)
    }
  })

  test('keeps values that a write buffer releases, and forgets them if the database is replaced', () => {
    const writeBuffer = new WriteBuffer(10_000)
    putStored(writeBuffer, key('a'), value('1'), 1)
    writeBuffer.release(toBatchNumber(1))
    expect.is(writeBuffer.count, 0)
    expect.is(writeBuffer.get(toBucket(0), key('a'))?.value?.value.toString(), '1')
    putStored(writeBuffer, key('a'), value('2'), 2)
    expect.is(writeBuffer.get(toBucket(0), key('a'))?.value?.value.toString(), '2')
    writeBuffer.forget()
    expect.is(
      writeBuffer.get(toBucket(0), key('a'))?.value?.value.toString(),
      '2',
      'a value that is not flushed remains'
    )
    writeBuffer.release(toBatchNumber(2))
    writeBuffer.forget()
    expect.is(writeBuffer.get(toBucket(0), key('a')), undefined)
  })
})
