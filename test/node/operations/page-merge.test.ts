import { compareKeys, Prng, toBucket, toClusterId, toRevision } from '../../../src/base/index.ts'
import { WriteBuffer, valueRecordKey } from '../../../src/core/kv/index.ts'
import { isEmptySpan, sharedPrefixOf, spanAfter, spanOf } from '../../../src/node/store/operations/scans/key-spans.ts'
import { ListingCache } from '../../../src/node/store/operations/scans/listing-cache.ts'
import { countOfFullPage, PageMerge } from '../../../src/node/store/operations/scans/page-merge.ts'
import type { PageLimits, PagePart } from '../../../src/node/store/operations/scans/page-merge.ts'
import {
  decodeCursor,
  encodeCursor,
  NO_CURSOR,
  OTHER_SCAN
} from '../../../src/node/store/operations/scans/scan-cursor.ts'
import type { ScanParameters } from '../../../src/node/store/operations/scans/scan-cursor.ts'
import type { CacheScope } from '../../../src/node/store/operations/scans/cached-range.ts'
import { Timers } from '../../../src/node/timers.ts'
import type { FoundKey, KeySpan } from '../../../protocols/kv/index.ts'
import { expect, suite } from '../../harness.ts'

const hex = (key: Uint8Array): string => Buffer.from(key).toString('hex')
const has = ({ from, to }: KeySpan, key: Uint8Array): boolean =>
  Buffer.compare(key, from) >= 0 && (to === undefined || Buffer.compare(key, to) < 0)
const startsWith = (key: Uint8Array, prefix: Uint8Array): boolean => hex(key).startsWith(hex(prefix))

/** All 156 keys of up to three bytes from an alphabet of five byte values, sorted. */
const KEYS = [0, 1, 2].reduce(
  (keys: Buffer[]) => [
    Buffer.alloc(0),
    ...[0, 1, 2, 0xfe, 0xff].flatMap((byte) => keys.map((key) => Buffer.of(byte, ...key)))
  ],
  [Buffer.alloc(0)]
)
const anyKey = (random: Prng): Buffer => KEYS[random.below(KEYS.length)]!
const sometimes = <Value>(random: Prng, value: Value): Value | undefined => (random.below(3) === 0 ? value : undefined)

suite('spans of keys', ({ test }) => {
  test('hold exactly the keys that have the prefix and lie between the bounds, and these share its prefix', () => {
    const random = new Prng('spans')
    for (let round = 0; round < 800; round++) {
      const prefix = anyKey(random).subarray(0, random.below(4))
      const [lower, upper] = [0, 1].map(() =>
        sometimes(random, { key: anyKey(random), isIncluded: random.below(2) === 0 })
      )
      const span = spanOf({ prefix, lower, upper })
      const expected = KEYS.filter(
        (key) =>
          startsWith(key, prefix) &&
          (lower === undefined || Buffer.compare(key, lower.key) + Number(lower.isIncluded) > 0) &&
          (upper === undefined || Buffer.compare(upper.key, key) + Number(upper.isIncluded) > 0)
      )
      expect.is(
        KEYS.filter((key) => has(span, key))
          .map(hex)
          .join(),
        expected.map(hex).join()
      )
      if (isEmptySpan(span)) expect.is(expected.length, 0)
      else
        expect.ok(
          startsWith(sharedPrefixOf(span), prefix) && expected.every((key) => startsWith(key, sharedPrefixOf(span)))
        )
    }
  })
})

/** One sorted run of keys to merge. A key without a value stands for one that has expired. */
type Source = readonly FoundKey[]

/** Reads part of a page from a sorted run of keys, as a replica does, but stops after at most `stopAfter` keys. */
function read(source: Source, limits: PageLimits, stopAfter: number): PagePart {
  const span = spanAfter(limits.span, limits.after, limits.reverse)
  const within = source.filter(({ key }) => has(span, key))
  if (limits.reverse) within.reverse()
  const seen = within.slice(0, Math.min(stopAfter, countOfFullPage(within, limits) ?? Infinity))
  return {
    keys: seen.filter(({ value }) => value !== undefined),
    after: seen.length < within.length ? seen.at(-1)?.key : undefined
  }
}

/**
 * Merges one scan page of 1,000 keys, out of 20,000 keys that `runOf` distributes over 200 sorted runs.
 * @returns how many rounds of reads the merge needed, and how many keys were read
 */
function costOf(runOf: (index: number) => number): { rounds: number; readCount: number } {
  const sources = Array.from({ length: 200 }, (): FoundKey[] => [])
  for (let index = 0; index < 20_000; index++)
    sources[runOf(index)]?.push({
      key: Buffer.of(index >> 8, index & 0xff),
      revision: toRevision(1),
      value: Buffer.alloc(0)
    })
  const merge = new PageMerge(
    { span: spanOf({}), after: undefined, reverse: false, countMax: 1000, bytesMax: 1e9 },
    sources
  )
  const cost = { rounds: 0, readCount: 0 }
  for (let reads = merge.nextReads(); reads.length > 0; reads = merge.nextReads(), cost.rounds++) {
    for (const each of reads) {
      const part = read(each.run.source, each, Infinity)
      cost.readCount += part.keys.length
      merge.add(each.run, part)
    }
  }
  expect.is(merge.page()?.after?.join(), '3,231')
  return cost
}

suite('PageMerge', ({ test }) => {
  test('yields the pages of a plain sorted list, and a beginning of each page after every round', () => {
    const random = new Prng('merge')
    for (let round = 0; round < 250; round++) {
      const all = KEYS.slice(1)
        .filter(() => random.below(3) > 0)
        .map((key): FoundKey => ({
          key,
          revision: toRevision(1),
          ...(random.below(4) > 0 ? { value: Buffer.alloc(random.below(20)) } : {})
        }))
      const sources = Array.from({ length: 1 + random.below(12) }, (): FoundKey[] => [])
      let at = 0
      for (const found of all)
        sources[(at = random.below(1 + (round % 9)) === 0 ? random.below(sources.length) : at)]?.push(found)
      const span = spanOf({
        lower: sometimes(random, { key: anyKey(random), isIncluded: true }),
        upper: sometimes(random, { key: anyKey(random), isIncluded: true })
      })
      const reverse = random.below(2) === 0
      const expected = all
        .filter(({ key, value }) => value !== undefined && has(span, key))
        .sort((one, other) => (reverse ? -1 : 1) * compareKeys(one.key, other.key))
      let after: Uint8Array | undefined
      do {
        const limits = { span, after, reverse, countMax: 1 + random.below(40), bytesMax: random.below(400) }
        const page = expected.splice(0, countOfFullPage(expected, limits) ?? Infinity)
        const merge = new PageMerge<Source>(limits, sources)
        for (let reads = merge.nextReads(); reads.length > 0; reads = merge.nextReads()) {
          for (const each of reads.slice(0, 1 + random.below(12))) {
            expect.ok(each.countMax >= 1 && each.countMax <= limits.countMax)
            merge.add(each.run, read(each.run.source, each, 1 + random.below(10)))
          }
          const part = merge.page()
          const certain = page.filter(({ key }) => !has(spanAfter(span, part?.after, reverse), key))
          if (part?.after !== undefined)
            expect.ok(
              part.keys.length === certain.length && part.keys.every((found, index) => found === certain[index])
            )
        }
        expect.is(
          merge
            .page()
            ?.keys.map(({ key }) => hex(key))
            .join(),
          page.map(({ key }) => hex(key)).join()
        )
        after = merge.page()?.after
      } while (after !== undefined)
      expect.is(expected.length, 0)
    }
  })

  test('needs few rounds and reads, whether keys are spread evenly, lie in one run, or come run by run', () => {
    const random = new Prng('spread')
    const [even, single, clumped] = [
      costOf(() => random.below(200)),
      costOf((index) => (index < 5000 ? 7 : random.below(200))),
      costOf((index) => Math.floor(index / 100))
    ]
    expect.ok(even.rounds <= 2 && even.readCount <= 2100, JSON.stringify(even))
    expect.ok(single.rounds <= 2 && single.readCount <= 3100, JSON.stringify(single))
    expect.ok(clumped.rounds <= 7 && clumped.readCount <= 9000, JSON.stringify(clumped))
  })
})

suite('ListingCache', ({ test }) => {
  const subject: CacheScope = {
    buckets: { first: toBucket(1), last: toBucket(1) },
    database: 0,
    generations: [0],
    reverse: false,
    values: 'all'
  }
  const all = { countMax: Infinity, bytesMax: Infinity }
  const write = (writeBuffer: WriteBuffer, key: Buffer, revision: number | undefined, bucket = 1): void => {
    writeBuffer.put({
      bucket: toBucket(bucket),
      key: valueRecordKey(0, 0, key),
      text: hex(key),
      value: revision === undefined ? undefined : { revision: toRevision(revision), value: key }
    })
  }
  const keep = (cache: ListingCache, prefix: string, meanwhile = (): void => {}): void => {
    const cachedRange = cache.begin(subject, spanOf({ prefix: Buffer.from(prefix) }), 1e6)
    meanwhile()
    cache.fill(cachedRange, { keys: [], after: undefined })
  }
  const isKept = (cache: ListingCache, key: string): boolean =>
    cache.find(subject, spanOf({ prefix: Buffer.from(key) })) !== undefined

  test('has exactly the keys of its span, whatever is written while the disk is read and afterwards', () => {
    const random = new Prng('stretches')
    for (let round = 0; round < 120; round++) {
      const cache = new ListingCache(1e6, new Timers())
      const writeBuffer = new WriteBuffer(0, cache)
      const reverse = round % 2 === 1
      const model = new Map<Buffer, number | undefined>()
      const change = (count: number): void => {
        for (let left = count; left > 0; left--) {
          const [key, revision] = [KEYS[1 + random.below(KEYS.length - 1)]!, sometimes(random, left)]
          model.set(key, revision)
          write(writeBuffer, key, revision)
          write(writeBuffer, key, 9999, 2)
        }
      }
      const within = (span: KeySpan): FoundKey[] =>
        (reverse ? KEYS.toReversed() : KEYS)
          .filter((key) => has(span, key) && model.get(key) !== undefined)
          .map((key) => ({ key, revision: toRevision(model.get(key) ?? 0), value: key }))
      const shown = (keys: readonly FoundKey[]): string =>
        keys.map(({ key, revision, value = Buffer.of() }) => `${hex(key)}@${revision}=${hex(value)}`).join()
      change(150)
      const span = spanOf({ prefix: anyKey(random).subarray(0, random.below(2)) })
      const cachedRange = cache.begin({ ...subject, reverse }, span, random.below(5000))
      const [found, count] = [within(span), 1 + random.below(60)]
      change(round % 10 < 2 ? 300 : 20)
      expect.is(cache.find(cachedRange.subject, span), undefined)
      cache.fill(cachedRange, { keys: found.slice(0, count), after: found[count - 1]?.key })
      for (; random.below(6) > 0; change(10)) {
        const requested = spanAfter(span, sometimes(random, anyKey(random)), reverse)
        if (cache.find(cachedRange.subject, requested) === undefined) continue
        const { keys, end } = cache.read(cachedRange, requested, all, 0)
        expect.is(
          shown(keys),
          shown(within(requested).filter(({ key }) => end === 'span' || has(cachedRange.span, key)))
        )
      }
    }
  })

  test('keeps thousands of overlapping ranges, and gives a write to each that has its key', () => {
    const random = new Prng('many ranges')
    const cache = new ListingCache(1e8, new Timers())
    const writeBuffer = new WriteBuffer(0, cache)
    const keyAt = (number: number): Buffer => Buffer.from(String(number).padStart(5, '0'))
    const spans = Array.from({ length: 2000 }, () => {
      const from = random.below(20_000)
      return { from: keyAt(from), to: keyAt(from + 1 + random.below(random.below(50) === 0 ? 500 : 10)) }
    })
    for (const span of spans) cache.fill(cache.begin(subject, span, 1e6), { keys: [], after: undefined })
    const written = Array.from({ length: 3000 }, (_, at) => keyAt(7 * at))
    for (const key of written) write(writeBuffer, key, 1)
    for (const span of spans) {
      const { keys, end } = cache.read(cache.find(subject, span)!, span, all, 0)
      expect.equal([end, keys.map(({ key }) => hex(key))], ['span', written.filter((key) => has(span, key)).map(hex)])
    }
  })

  test('is invalidated with the write buffer, including a range that is being read', () => {
    const cache = new ListingCache(10_000, new Timers())
    const writeBuffer = new WriteBuffer(0, cache)
    keep(cache, 'a')
    keep(cache, 'c', () => {
      writeBuffer.forget()
    })
    expect.equal([isKept(cache, 'a'), isKept(cache, 'c')], [false, false])
  })

  test('drops an unused cached range if its memory is full, all after a while, and keys that are written but not read', () => {
    const timers = new Timers()
    const cache = new ListingCache(2000, timers)
    for (const prefix of 'ace')
      keep(cache, prefix, () => {
        isKept(cache, 'a')
      })
    expect.equal(
      ['a', 'c', 'e'].map((prefix) => isKept(cache, prefix)),
      [true, false, true]
    )
    for (const nowMs of [0, 60_000]) timers.run(nowMs)
    expect.is(timers.nextDeadlineMs, Infinity)
    const writeBuffer = new WriteBuffer(0, cache)
    keep(cache, 'b')
    for (let count = 1; count < 1100; count++) write(writeBuffer, Buffer.from('b1'), count)
    expect.equal([isKept(cache, 'b'), isKept(cache, 'b2')], [true, false])
  })
})

suite('the cursor of a scan', ({ test }) => {
  const cluster = toClusterId('a'.repeat(32))
  const subject: ScanParameters = {
    database: 3,
    span: spanOf({ prefix: Buffer.from('user') }),
    reverse: false,
    order: 'bytes'
  }
  const cursor = encodeCursor(cluster, subject, { bucket: toBucket(5), after: Buffer.from('user7') })

  test('is safe in a URL, and decodes to its position', () => {
    for (const after of [undefined, Buffer.of(0), Buffer.alloc(1024, 0xff)]) {
      const text = encodeCursor(cluster, subject, { bucket: toBucket(1023), after })
      expect.is(encodeURIComponent(text), text)
      expect.equal(decodeCursor(cluster, subject, text), { bucket: 1023, after })
    }
  })

  test('is rejected if it is changed or cut anywhere', () => {
    for (let at = 0; at < cursor.length; at++) {
      for (const changed of [
        cursor.slice(0, at),
        `${cursor.slice(0, at)}${cursor[at] === 'A' ? 'B' : 'A'}${cursor.slice(at + 1)}`,
        `${cursor.slice(0, at)} ${cursor.slice(at)}`
      ]) {
        expect.is(decodeCursor(cluster, subject, changed), NO_CURSOR)
      }
    }
  })

  test('is rejected in another cluster, and for another scan', () => {
    expect.is(decodeCursor(toClusterId('b'.repeat(32)), subject, cursor), 'belongs to another cluster')
    const changes: Array<Partial<ScanParameters>> = [
      { database: 4 },
      { reverse: true },
      { order: 'any' },
      { span: spanOf({ prefix: Buffer.from('usex') }) },
      { span: { from: subject.span.from, to: undefined } }
    ]
    for (const change of changes) expect.is(decodeCursor(cluster, { ...subject, ...change }, cursor), OTHER_SCAN)
  })
})
