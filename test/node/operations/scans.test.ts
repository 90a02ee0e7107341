import { describeKvError, Prng, toBucket, toRevision } from '../../../src/base/index.ts'
import type { Bucket } from '../../../src/base/index.ts'
import { ListingScheduler } from '../../../src/node/store/operations/scans/listing-scheduler.ts'
import { ClearOperation } from '../../../src/node/store/operations/clear.ts'
import { count as countKeys } from '../../../src/node/store/operations/count.ts'
import type { CallContext } from '../../../src/node/store/operations/bucket-requests.ts'
import type { ScanExecutor } from '../../../src/node/store/operations/scan-executor.ts'
import { bucketOf } from '../../../src/core/placement/index.ts'
import { DiskError } from '../../../src/ports/index.ts'
import type {
  ClearResponse,
  ClearRequest,
  CountResponse,
  ScanResponse,
  ScanRequest,
  StoreOptions
} from '../../../src/ports/index.ts'
import { Timers } from '../../../src/node/timers.ts'
import type {
  CountQuery,
  Expiry,
  LoggedWrite,
  Operation,
  QueryResult,
  StoreResult
} from '../../../protocols/kv/index.ts'
import type { World } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { fake } from '../fake-context.ts'
import { requestScaling, waitForPlanEnd, startGrownCluster, waitUntilReady, mapOn } from '../scaling-world.ts'
import { callStore, transact } from '../store-world.ts'

/** Keys are written as latin1 text, which has the order of their bytes. */
const bytes = (text: string): Buffer => Buffer.from(text, 'latin1')
const textOf = (key: Uint8Array): string => Buffer.from(key).toString('latin1')
const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${String(index).padStart(4, '0')}`)
const describeResult = (response: ScanResponse | ClearResponse | CountResponse): string =>
  response.kind === 'failed' ? `${response.detail.code}: ${describeKvError(response.detail)}` : response.kind

/** Sets each key, to itself unless there is a `value`. */
async function fill(
  world: World,
  keys: readonly string[],
  { database = 0, value, expiry }: { database?: number; value?: Uint8Array; expiry?: Expiry } = {}
): Promise<void> {
  const groups: Operation[][] = []
  for (const key of keys.map(bytes)) {
    const group = groups.at(-1) ?? []
    const operation: Operation = { op: 'set', key, value: value ?? key, ...(expiry && { expiry }) }
    if (
      value === undefined &&
      group[0] !== undefined &&
      group.length < 128 &&
      bucketOf(group[0].key, database) === bucketOf(key, database)
    )
      group.push(operation)
    else groups.push([operation])
  }
  const kinds: string[] = []
  for (const operations of groups)
    world
      .node('a')
      .driver?.store.transact(
        { database, checks: [], onFailure: 'abort', operations },
        { timeoutMs: 20_000 },
        ({ kind }) => {
          kinds.push(kind)
        }
      )
  await world.until(() => kinds.length === groups.length, 30_000)
  expect.is(kinds.filter((kind) => kind === 'committed').length, groups.length)
}

const scan = (
  world: World,
  at: string,
  request: Partial<ScanRequest>,
  options: Partial<StoreOptions> = {}
): Promise<ScanResponse> =>
  callStore(world, at, (store, callback) => {
    store.scan(
      { database: 0, reverse: false, order: 'bytes', withValues: false, limit: 100, ...request },
      { timeoutMs: 20_000, ...options },
      callback
    )
  })
const clear = (world: World, at: string, request: ClearRequest, timeoutMs = 20_000): Promise<ClearResponse> =>
  callStore(world, at, (store, callback) => {
    store.clear(request, { timeoutMs }, callback)
  })
const count = (world: World, at: string, database: number): Promise<CountResponse> =>
  callStore(world, at, (store, callback) => {
    store.count(database, { timeoutMs: 20_000 }, callback)
  })

/** The keys of all pages of a scan. Each page is requested from the next running node. */
async function pages(
  world: World,
  request: Partial<ScanRequest>,
  between = (_cursor: string): Promise<void> | void => {},
  options: Partial<StoreOptions> = {}
): Promise<string[][]> {
  const found: string[][] = []
  for (let { cursor } = request; ;) {
    const nodes = world.running()
    const page = await scan(world, nodes[found.length % nodes.length]?.name ?? '', { ...request, cursor }, options)
    expect.ok(page.kind === 'page', describeResult(page))
    found.push(page.keys.map(({ key }) => textOf(key)))
    if (page.cursor === undefined) return found
    cursor = page.cursor
    await between(cursor)
  }
}

const inPagesOf = (limit: number, keys: readonly string[]): string[][] =>
  Array.from({ length: Math.max(1, Math.ceil(keys.length / limit)) }, (_, at) =>
    keys.slice(at * limit, (at + 1) * limit)
  )

/**
 * Counts the calls that read ranges of the nodes' disks, the ranges in them, and the entries found. `onRead` is called
 * at the start of each.
 */
function watchReads(
  world: World,
  onRead = (_name: string): void => {}
): { calls: number; ranges: number; entries: number } {
  const counts = { calls: 0, ranges: 0, entries: 0 }
  for (const { disk, name } of world.running()) {
    const read = disk.readRanges.bind(disk)
    disk.readRanges = (reads, done) => {
      counts.calls++
      counts.ranges += reads.length
      onRead(name)
      read(reads, (found) => {
        if (!(found instanceof DiskError)) for (const { entries } of found) counts.entries += entries.length
        done(found)
      })
    }
  }
  return counts
}

const ODD_KEYS = [
  '\0',
  'k',
  'k\xff',
  'k\xff\xff',
  'l',
  '\xfe',
  '\xff',
  '\xff\0',
  '\xff\x01',
  '\xff\x02a',
  '\xff\xff',
  '\xff'.repeat(1024)
]
const KEYS = [...numbered('k', 150), ...numbered('k00{tag}', 80), ...ODD_KEYS].sort()
let shared: Promise<World> | undefined
/**
 * Four nodes with four partitions, so that no node has them all. Databases 0 and 1 hold `KEYS`. Database 1025, which
 * shares a bucket with database 1, holds one other key.
 */
const filledWorld = (): Promise<World> =>
  (shared ??= (async () => {
    const world = await startGrownCluster('scans', 'abcd', 4)
    for (const database of [0, 1]) await fill(world, KEYS, { database })
    await fill(world, ['other'], { database: 1025, expiry: { kind: 'after', ms: 3_600_000 } })
    return world
  })())

suite('a scan', ({ test }) => {
  test('has full pages with the keys of a sorted list, for any prefix, bounds, direction and order', async () => {
    const world = await filledWorld()
    const random = new Prng('requests')
    const someKey = (): string =>
      (random.below(4) === 0 ? ODD_KEYS[random.below(ODD_KEYS.length)] : KEYS[random.below(KEYS.length)]) ?? ''
    for (let round = 0; round < 40; round++) {
      const prefix = round < 8 ? '' : someKey().slice(0, random.below(10))
      const [lower, upper] = [0, 1].map(() =>
        round >= 8 && random.below(3) === 0 ? { text: someKey(), isIncluded: random.below(2) === 0 } : undefined
      )
      const [database, reverse, order, limit] = [
        round & 1,
        (round & 2) > 0,
        round & 4 ? ('any' as const) : ('bytes' as const),
        5 + random.below(80)
      ]
      const expected = KEYS.filter(
        (key) =>
          key.startsWith(prefix) &&
          (lower === undefined || key > lower.text || (lower.isIncluded && key === lower.text)) &&
          (upper === undefined || key < upper.text || (upper.isIncluded && key === upper.text))
      )
      if (reverse) expected.reverse()
      if (order === 'any')
        expected.sort((one, other) => bucketOf(bytes(one), database) - bucketOf(bytes(other), database))
      const [from, to] = [lower, upper].map(
        (bound) => bound && { key: bytes(bound.text), isIncluded: bound.isIncluded }
      )
      expect.equal(
        await pages(world, { database, prefix: bytes(prefix), lower: from, upper: to, reverse, order, limit }),
        inPagesOf(limit, expected),
        `round ${round}`
      )
    }
  })

  test('gives values only on request, revisions and expiry always, and sees a write that was just acknowledged', async () => {
    const world = await filledWorld()
    const written = await transact(
      world,
      'a',
      [{ op: 'set', key: bytes('x'), value: bytes('1'), expiry: { kind: 'at', ms: 2 ** 45 } }],
      { database: 7 }
    )
    expect.ok(written.kind === 'committed')
    const shown = (page: ScanResponse): unknown =>
      page.kind === 'page' &&
      page.keys.map((found) => ({ ...found, key: textOf(found.key), value: found.value && textOf(found.value) }))
    const found = { key: 'x', revision: written.revision, expiresAtMs: 2 ** 45, value: undefined }
    for (const at of 'bcd') expect.equal(shown(await scan(world, at, { database: 7 })), [found])
    expect.equal(shown(await scan(world, 'b', { database: 7, withValues: true }, { consistency: 'local' })), [
      { ...found, value: '1' }
    ])
  })

  test('reads one range for a complete hash tag, and for a database above 0', async () => {
    const world = await filledWorld()
    const reads = watchReads(world)
    expect.is((await pages(world, { prefix: bytes('k00{tag}') })).flat().length, 80)
    expect.is((await pages(world, { database: 1, limit: 1000 })).flat().length, KEYS.length)
    expect.equal([reads.calls, reads.ranges], [2, 2])
  })

  test('is rejected with the field and its value if an argument or the cursor is bad', async () => {
    const [world, other] = [await filledWorld(), await startGrownCluster('other cluster', 'a', 1)]
    await fill(other, ['k1', 'k2'])
    const [own = '', foreign = ''] = [await scan(world, 'a', { limit: 1 }), await scan(other, 'a', { limit: 1 })].map(
      (page) => (page.kind === 'page' ? page.cursor : '')
    )
    const cases: Array<[Partial<ScanRequest>, string]> = [
      [{ limit: 0 }, 'limit: 0 is not'],
      [{ limit: 10_001 }, 'limit: 10001 is not'],
      [{ database: 65_536 }, 'db: 65536 is not'],
      [{ prefix: Buffer.alloc(1025) }, 'prefix: it has 1025 bytes'],
      [{ cursor: 'nonsense' }, 'cursor: "nonsense" is not a cursor'],
      [{ cursor: foreign }, `cursor: "${foreign}" belongs to another cluster`],
      [{ cursor: own, reverse: true }, `cursor: "${own}" belongs to a scan with another`],
      [{ hasNumericCursor: true }, 'order: a numeric cursor needs'],
      [{ hasNumericCursor: true, order: 'any', cursor: String(2 ** 53) }, 'cursor: "9007199254740992" is not a cursor']
    ]
    for (const [request, message] of cases)
      expect.match(describeResult(await scan(world, 'b', request)), `bad_request: ${message}`)
    expect.match(describeResult(await count(world, 'b', -1)), 'bad_request: db: -1 is not')
    expect.match(describeResult(await clear(world, 'b', { database: 0.5 })), 'bad_request: db: 0.5 is not')
  })

  test('has each stable key once, while other keys come and go, masters fail, and partitions split, move and merge', async () => {
    const world = await startGrownCluster('restless scans', 'abcd', 2)
    const keys = numbered('k', 80)
    await fill(world, keys)
    const random = new Prng('restless')
    for (const [partitions, order] of [
      [4, 'any'],
      [1, 'bytes']
    ] as const) {
      expect.is(await requestScaling(world, 'a', partitions), undefined)
      const [victim, epochs] = ['bcd'.charAt(random.below(3)), new Set<number>()]
      let pageCount = 0
      const found = (
        await pages(world, { order, limit: 5 }, async () => {
          if (++pageCount === 6) world.crash(victim, 'everything')
          if (pageCount === 9) world.start(victim)
          if (pageCount === 9) await waitUntilReady(world, victim)
          const key = bytes(`${keys[random.below(keys.length)]}+`)
          await transact(world, 'a', [pageCount % 2 === 0 ? { op: 'set', key, value: key } : { op: 'delete', key }])
          await world.run(random.below(150))
          epochs.add(mapOn(world, 'a').epoch)
        })
      )
        .flat()
        .filter((key) => !key.endsWith('+'))
      expect.equal(order === 'any' ? found.sort() : found, keys)
      expect.ok(epochs.size > 1, 'the map has changed during the scan')
      await waitForPlanEnd(world)
    }
  })

  test('is complete if a partition splits or merges while its disk is being read, and counts are exact meanwhile', async () => {
    const world = await startGrownCluster('slow disks', 'abcd', 1)
    const keys = numbered('k', 60)
    await fill(world, keys)
    for (const { disk } of world.running()) {
      const read = disk.readRanges.bind(disk)
      disk.readRanges = (reads, done) => {
        read(reads, (found) => {
          world.events.after(30_000, () => {
            done(found)
          })
        })
      }
    }
    for (const partitions of [4, 1]) {
      expect.is(await requestScaling(world, 'a', partitions), undefined)
      for (let round = 0; round < 4 || mapOn(world, 'a').plan?.state !== 'done'; round++) {
        expect.equal((await pages(world, { limit: 25, order: round % 2 === 0 ? 'bytes' : 'any' })).flat().sort(), keys)
        const counted = await count(world, 'abcd'.charAt(round % 4), 0)
        expect.is(counted.kind === 'count' && counted.keyCount, keys.length)
      }
    }
  })

  test('does not read on in buckets that its partition has given away between two rounds', async () => {
    const world = await startGrownCluster('split between rounds', 'a', 1)
    const tag =
      numbered('{', 20)
        .map((each) => `${each}}`)
        .find((each) => bucketOf(bytes(each)) >= 512) ?? ''
    const keys = [...numbered(tag, 40), ...numbered('~', 40)]
    await fill(world, [tag])
    await clear(world, 'a', { database: 0 }) // only the partition with the tag's bucket knows its generation
    await fill(world, keys)
    await world.run(3000)
    const { disk } = world.node('a')
    const read = disk.readRanges.bind(disk)
    disk.readRanges = (reads, done) => {
      read(reads, (found) => {
        world.events.after(300_000, () => {
          done(found)
        })
      })
    }
    const responses: ScanResponse[] = []
    world
      .node('a')
      .driver?.store.scan(
        { database: 0, reverse: false, order: 'bytes', withValues: false, limit: 40 },
        { timeoutMs: 20_000 },
        (page) => {
          responses.push(page)
        }
      )
    await world.run(10)
    expect.is(await requestScaling(world, 'a', 2), undefined)
    await world.until(() => responses.length > 0, 20_000)
    const [page] = responses
    expect.equal(page?.kind === 'page' && page.keys.map(({ key }) => textOf(key)), keys.slice(0, 40))
  })

  test('hides keys that have expired, skips many in few reads, and ends a page early rather than fail', async () => {
    const world = await startGrownCluster('ended keys', 'a', 1)
    await fill(world, ['a', 'z'], { database: 1 })
    await fill(world, numbered('k', 3000), { database: 1, expiry: { kind: 'after', ms: 1000 } })
    const { disk } = world.node('a')
    const read = disk.readRanges.bind(disk)
    let [readCount, delayUs] = [0, 0]
    disk.readRanges = (reads, done) => {
      if (reads[0]?.from[4] === 2) return // the expiry index is never read, so the keys stay on the disk
      readCount++
      read(reads, (found) => {
        world.events.after(delayUs, () => {
          done(found)
        })
      })
    }
    await world.run(1100)
    await transact(world, 'a', [{ op: 'get', key: bytes('k2999') }], { database: 1 })
    expect.is(
      world
        .node('a')
        .driver?.measurements()
        .replicas()
        .reduce((sum, each) => sum + each.keyCount + each.deadKeyCount, 0),
      3002
    )
    for (const order of ['bytes', 'any'] as const) {
      ;[readCount, delayUs] = [0, 0]
      expect.equal(await pages(world, { database: 1, order, limit: 2 }), [['a', 'z']])
      expect.ok(readCount <= 9, `${readCount} reads`)
      delayUs = 60_000
      const slow = await pages(world, { database: 1, order, limit: 300 }, undefined, { timeoutMs: 400 })
      expect.equal([slow.flat(), slow.length > 1], [['a', 'z'], true])
    }
  })

  test('has pages of a few MiB if the values are large', async () => {
    const world = await startGrownCluster('large values', 'a', 2)
    const keys = numbered('k', 22)
    await fill(world, keys, { value: Buffer.alloc(1024 * 1024) })
    await world.run(3000)
    expect.equal(await pages(world, { withValues: true }), inPagesOf(4, keys))
    expect.equal(
      (await pages(world, { withValues: true, order: 'any' })).map((page) => page.length),
      [4, 4, 4, 4, 4, 2]
    )
    expect.equal(await pages(world, {}), [keys])
  })

  test('fetches large values only for the keys of its page, and leaves out one that is gone by then', async () => {
    const world = await startGrownCluster('values last', 'a', 2)
    const keys = numbered('k', 12)
    await fill(world, keys, { value: Buffer.alloc(5000, 1) })
    await world.run(3000)
    const { disk } = world.node('a')
    const [read, get] = [disk.readRanges.bind(disk), disk.get.bind(disk)]
    const fetched = new Set<string>()
    disk.get = (key) => {
      fetched.add(textOf(key.subarray(3)))
      return get(key)
    }
    disk.readRanges = (reads, done) => {
      read(reads, (found) => {
        world.events.after(200_000, () => {
          done(found)
        })
      })
    }
    const responses: ScanResponse[] = []
    world
      .node('a')
      .driver?.store.scan(
        { database: 0, reverse: false, order: 'bytes', withValues: true, limit: 3 },
        { timeoutMs: 5000 },
        (response) => {
          responses.push(response)
        }
      )
    await world.run(220) // the index has been read, and the lookups have begun
    await transact(world, 'a', [{ op: 'delete', key: bytes('k0001') }])
    await world.until(() => responses.length > 0, 5000)
    const [page] = responses
    expect.equal(
      keys.slice(3).filter((key) => fetched.has(key)),
      []
    )
    expect.equal(page?.kind === 'page' && page.keys.map(({ key, value }) => [textOf(key), value?.length]), [
      ['k0000', 5000],
      ['k0002', 5000]
    ])
  })

  test('does not stop with one key just when it has read the first large value of every bucket', async () => {
    const world = await startGrownCluster('first pass', 'a', 1)
    const keys = ['a', 'b'].flatMap((first) => numbered(`${first}{`, 32).map((key) => `${key}}`))
    for (const some of inPagesOf(6, keys)) await fill(world, some, { value: Buffer.alloc(1024 * 1024) })
    const { disk } = world.node('a')
    const read = disk.readRanges.bind(disk)
    disk.readRanges = (reads, done) => {
      read(reads, (found) => {
        world.events.after(60_000, () => {
          done(found)
        })
      })
    }
    const reads = watchReads(world)
    expect.equal((await pages(world, {})).flat(), keys)
    expect.ok(reads.calls <= 2 * 16, `${reads.calls} reads of the index and of up to 8 MiB, for 64 MiB`)
  })

  test('reads about as many records as it returns, in byte order and with a prefix in any order', async () => {
    const world = await startGrownCluster('proportional', 'a', 1)
    const keys = numbered('k', 3000)
    await fill(world, [...keys, 'few:1', 'few:2'])
    await world.run(12_000)
    const reads = watchReads(world)
    expect.equal((await pages(world, { prefix: bytes('k001'), limit: 20 })).flat(), keys.slice(10, 20))
    const few = await pages(world, { prefix: bytes('few:'), order: 'any', limit: 10_000 })
    expect.equal(few.flat().sort(), ['few:1', 'few:2'])
    expect.ok(reads.ranges < 30 && reads.entries < 40, JSON.stringify(reads))
  })

  test("does not read through a large tag of another partition in the key index's shard", async () => {
    const world = await startGrownCluster('outnumbered', 'a', 64)
    const others = numbered('z', 400)
    await fill(world, [...numbered('a{t}', 9000), ...others])
    await world.run(12_000)
    const reads = watchReads(world)
    const request = { database: 0, reverse: false, order: 'bytes', withValues: true, limit: 3 } as const
    await callStore(world, 'a', (store, callback) => store.scan(request, { timeoutMs: 5000 }, callback))
    expect.ok(reads.entries < 3 * 9000, JSON.stringify(reads))
  })

  test('that is repeated comes from memory, and shows every write, expiry and clear since', async () => {
    const world = await startGrownCluster('listings', 'abc', 1, { tuning: { valueCacheBytes: 1024 * 1024 } })
    const keys = numbered('k', 40)
    await fill(world, keys, { database: 1 })
    const request = { database: 1, prefix: bytes('k'), withValues: true }
    const listed = async (more: Partial<ScanRequest>): Promise<string[]> => {
      const page = await scan(world, 'b', { ...request, ...more })
      return page.kind === 'page'
        ? page.keys.map(({ key, value }) => `${textOf(key)}=${textOf(value ?? key)}`)
        : [describeResult(page)]
    }
    const model = new Map(keys.map((key) => [key, key]))
    const check = async (): Promise<void> => {
      const expected = [...model].sort(([one], [other]) => (one < other ? -1 : 1)).map((pair) => pair.join('='))
      expect.equal(
        [await listed({}), await listed({ reverse: true, limit: 10 })],
        [expected, expected.toReversed().slice(0, 10)]
      )
    }
    await check()
    await check()
    const [reads, random] = [watchReads(world), new Prng('listings')]
    for (let round = 0; round < 60; round++) {
      const key = `k00${random.below(50)}`
      if (random.below(3) === 0) model.delete(key)
      else model.set(key, String(round))
      await transact(
        world,
        'a',
        [
          model.has(key)
            ? { op: 'set', key: bytes(key), value: bytes(String(round)) }
            : { op: 'delete', key: bytes(key) }
        ],
        { database: 1 }
      )
      await check()
    }
    expect.ok(reads.calls < 30, `${reads.calls} reads of the disk for 120 pages`)
    await fill(world, ['kz'], { database: 1, expiry: { kind: 'after', ms: 100 } })
    await world.run(2200)
    await check()
    await clear(world, 'c', { database: 1 })
    model.clear()
    await check()
  })

  test('in any order comes from memory when it is repeated, and shows every write, whether its keys are few or many', async () => {
    const world = await startGrownCluster('walks', 'a', 2, { tuning: { valueCacheBytes: 24 * 1024 * 1024 } })
    const keys = new Set([...numbered('few', 40), ...numbered('many', 600), ...numbered('many{t}', 60)])
    await fill(world, [...keys])
    const check = async (): Promise<void> => {
      for (const [prefix, reverse, limit] of [
        ['few', false, 7],
        ['few', true, 1],
        ['many', false, 25],
        ['', true, 30]
      ] as const) {
        const expected = [...keys].filter((key) => key.startsWith(prefix)).sort()
        if (reverse) expected.reverse()
        expected.sort((one, other) => bucketOf(bytes(one)) - bucketOf(bytes(other)))
        const found = await pages(world, { prefix: bytes(prefix), order: 'any', reverse, limit })
        expect.equal(found, inPagesOf(limit, expected))
      }
    }
    await check()
    await check()
    const reads = watchReads(world)
    await check()
    expect.is(reads.calls, 0)
    for (const key of ['few0003', 'many0004', 'many{t}0005']) {
      await transact(world, 'a', [{ op: 'delete', key: bytes(key) }])
      keys.delete(key)
    }
    await fill(world, ['few0050', 'many{t}x'])
    keys.add('few0050').add('many{t}x')
    await check()
    await fill(world, ['few0001', 'many0001'], { expiry: { kind: 'after', ms: 100 } })
    await fill(world, ['few0001'])
    await world.run(2200)
    keys.delete('many0001')
    await check()
    await clear(world, 'a', { database: 0 })
    keys.clear()
    await fill(world, [...keys.add('few0002').add('many0002')])
    await check()
  })

  test('that comes from memory keeps to the bytes that one turn may return, also after waiting for other scans', async () => {
    const world = await startGrownCluster('many listings', 'a', 1, {
      tuning: { valueCacheBytes: 1024 * 1024, turnReadBytesMax: 25_000 }
    })
    await fill(world, ['k'], { database: 1, value: Buffer.alloc(10_000) })
    const { driver } = world.node('a')
    expect.ok(driver)
    const turn = driver.turn.bind(driver)
    let turnCount = 0
    driver.turn = (nowMs) => {
      turnCount++
      turn(nowMs)
    }
    // `countMax` is the most scan pages that the node may return in one iteration of its main loop. The first pass of
    // this test loop allows 8 more: the page is not cached yet, and up to 8 disk reads may end together.
    for (const countMax of [3 + 8, 3]) {
      const turns: number[] = []
      for (let at = 0; at < 60; at++) {
        driver.store.scan(
          { database: 1, reverse: false, order: 'bytes', withValues: true, limit: 100 },
          { timeoutMs: 5000 },
          ({ kind }) => {
            if (kind === 'page') turns.push(turnCount)
          }
        )
      }
      expect.ok(await world.until(() => turns.length === 60, 5000))
      const most = Math.max(...turns.map((each) => turns.filter((other) => other === each).length))
      expect.ok(most <= countMax, `${most} pages in one turn`)
    }
  })

  test('reads each key about once, in small pages and in both directions, while keys are written', async () => {
    const world = await startGrownCluster('read once', 'a', 2, { tuning: { valueCacheBytes: 24 * 1024 * 1024 } })
    const keys = numbered('k', 30).flatMap((first) => numbered('{', 20).map((tag) => `${first}${tag}}`))
    await fill(
      world,
      keys.toSorted((one, other) => one.slice(5).localeCompare(other.slice(5)))
    )
    for (const reverse of [false, true]) {
      const reads = watchReads(world)
      const found = await pages(world, { limit: 20, reverse, withValues: true }, () => fill(world, [keys[300] ?? '']))
      expect.equal(found.flat(), reverse ? keys.toReversed() : keys)
      expect.ok(reads.entries <= 1.25 * keys.length && reads.ranges <= 130, JSON.stringify(reads))
    }
  })

  test("of a queue's head never reads again where jobs were deleted", async () => {
    const world = await startGrownCluster('queues', 'a', 1, { tuning: { valueCacheBytes: 24 * 1024 * 1024 } })
    const { disk } = world.node('a')
    const read = disk.readRanges.bind(disk)
    for (const [database, prefix] of [
      [0, 'q/'],
      [0, '{q}/'],
      [1, 'q/']
    ] as const) {
      const jobs = numbered(prefix, 50)
      let headAt = 0
      disk.readRanges = (reads, done) => {
        for (const from of reads.map((each) => textOf(each.from)).filter((text) => text.includes(prefix)))
          expect.ok(headAt < 2 || from.slice(from.indexOf(prefix)) > (jobs[headAt - 1] ?? ''), `read from ${from}`)
        read(reads, done)
      }
      await fill(world, jobs.slice(0, 20), { database })
      for (; headAt < 30; headAt++) {
        const page = await scan(world, 'a', { database, prefix: bytes(prefix), limit: 2, withValues: true })
        expect.equal(page.kind === 'page' && page.keys.map(({ key }) => textOf(key)), jobs.slice(headAt, headAt + 2))
        await transact(world, 'a', [{ op: 'delete', key: bytes(jobs[headAt] ?? '') }], { database })
        await fill(world, [jobs[headAt + 20] ?? ''], { database })
      }
    }
  })

  test('leaves out a key that has expired while all nodes were down, from the first response on', async () => {
    const world = await startGrownCluster('ended while down', 'abc', 1)
    await fill(world, ['lasting'], { expiry: { kind: 'after', ms: 3_600_000 } })
    await fill(world, ['brief'], { expiry: { kind: 'after', ms: 1000 } })
    for (const name of 'abc') world.crash(name, 'nothing')
    await world.run(60_000)
    for (const name of 'abc') world.start(name)
    await world.until(() => world.node('a').isOpen, 20_000)
    expect.equal(await pages(world, {}), [['lasting']])
  })

  test('is served by another replica if a disk cannot be read', async () => {
    const world = await startGrownCluster('unreadable', 'abc', 1)
    await fill(world, ['k'])
    world.node('b').disk.failReads(new DiskError('read_failed', 'planted'))
    const page = await scan(world, 'b', {})
    expect.equal(page.kind === 'page' ? page.keys.map(({ key }) => textOf(key)) : describeResult(page), ['k'])
  })

  test('with numeric cursors has each key once through any nodes, and leaves none out if the node of a cursor is gone or has restarted', async () => {
    const world = await startGrownCluster('numbers', 'abc', 2)
    const keys = [...numbered('k', 30), ...numbered('{tag}', 30)].sort()
    await fill(world, keys)
    const request = { order: 'any', hasNumericCursor: true, limit: 7, cursor: '0' } as const
    expect.equal(
      (
        await pages(world, request, (cursor) => {
          expect.ok(Number.isSafeInteger(Number(cursor)) && cursor !== '0', cursor)
        })
      )
        .flat()
        .sort(),
      keys
    )
    const tagged = { ...request, prefix: bytes('{tag}') }
    const first = await scan(world, 'c', tagged)
    expect.ok(first.kind === 'page')
    const rest = async (): Promise<string[]> => (await pages(world, { ...tagged, cursor: first.cursor })).flat()
    expect.equal(await rest(), keys.slice(37))
    world.crash('c', 'nothing')
    expect.equal(await rest(), keys.slice(30))
    world.start('c')
    await waitUntilReady(world, 'c')
    for (let page = 0; page < 12; page++) await scan(world, 'c', { ...tagged, limit: 20 })
    expect.equal(await rest(), keys.slice(30))
  })
})

suite('a clear', ({ test }) => {
  test('removes a prefix, a database or everything, says how many keys, and counts follow', async () => {
    const world = await startGrownCluster('clears', 'abcd', 4)
    await fill(world, [...numbered('j', 40), ...numbered('k', 40)])
    await fill(world, [...numbered('j', 10), ...numbered('k', 2100)], { database: 1 })
    await fill(world, ['k'], { database: 2 })
    expect.equal(await count(world, 'b', 0), { kind: 'count', keyCount: 80, sizeBytes: 800 })
    expect.equal(await clear(world, 'b', { database: 0, prefix: bytes('k') }), { kind: 'cleared', keyCount: 40 })
    expect.equal(await clear(world, 'c', { database: 1, prefix: bytes('k') }), { kind: 'cleared', keyCount: 2100 })
    expect.equal(
      [await pages(world, {}), await pages(world, { database: 1 })],
      [[numbered('j', 40)], [numbered('j', 10)]]
    )
    expect.equal(await clear(world, 'd', { database: 0 }), { kind: 'cleared', keyCount: 40 })
    await fill(world, ['j0001', 'new', '\xff'])
    expect.equal(await pages(world, {}), [['j0001', 'new', '\xff']])
    expect.equal(
      [await count(world, 'a', 0), await count(world, 'a', 1)],
      [
        { kind: 'count', keyCount: 3, sizeBytes: 18 },
        { kind: 'count', keyCount: 10, sizeBytes: 100 }
      ]
    )
    expect.equal(await clear(world, 'a', { database: 'all' }), { kind: 'cleared', keyCount: 14 })
    for (const database of [0, 1, 2])
      expect.equal(
        [await pages(world, { database }), await count(world, 'c', database)],
        [[[]], { kind: 'count', keyCount: 0, sizeBytes: 0 }]
      )
  })

  test('counts each key once, while masters fail and partitions split and merge', async () => {
    const world = await startGrownCluster('restless clears', 'abcd', 1)
    const keys = numbered('k', 12)
    for (const partitions of [4, 1]) {
      expect.is(await requestScaling(world, 'a', partitions), undefined)
      for (let round = 0; round < 6 || mapOn(world, 'a').plan?.state !== 'done'; round++) {
        await fill(world, keys)
        const victim = round < 6 && round % 2 === 1 ? 'bcd'.charAt(round >> 1) : undefined
        if (victim !== undefined)
          world.events.after(300 * round, () => {
            world.crash(victim, 'everything')
          })
        expect.equal(await clear(world, 'a', { database: 0 }), { kind: 'cleared', keyCount: keys.length })
        expect.equal(await pages(world, { order: 'any' }), [[]])
        await world.run(50)
        if (victim === undefined) continue
        world.start(victim)
        await waitUntilReady(world, victim)
      }
    }
  })

  test('continues where a partition ends that is smaller than the map says', async () => {
    const cleared: number[] = []
    const command = (
      _bucket: Bucket,
      { buckets }: LoggedWrite & { op: 'clear' },
      _options: StoreOptions,
      done: (response: { result: StoreResult }) => void
    ): void => {
      const last = toBucket(Math.min(buckets.last, buckets.first + 99))
      for (let bucket: number = buckets.first; bucket <= last; bucket++) cleared.push(bucket)
      queueMicrotask(() => {
        done({ result: { kind: 'cleared', revision: toRevision(1), keyCount: 1, last } })
      })
    }
    const parts = {
      cluster: { map: mapOn(await filledWorld(), 'a') },
      gateway: { command },
      listings: new ListingScheduler(fake({ map: undefined }), new Timers()),
      turn: { nowMs: 0 }
    } as unknown as CallContext
    const response = await new Promise((resolve) => {
      new ClearOperation(parts, {} as ScanExecutor, { timeoutMs: 1000 }, resolve).begin({ database: 0 })
    })
    expect.equal(response, { kind: 'cleared', keyCount: 12 })
    expect.equal(
      cleared.sort((one, other) => one - other),
      Array.from({ length: 1024 }, (_, bucket) => bucket)
    )
  })

  test('never looks for the keys of a prefix with a local read, which could miss some', () => {
    const requested: string[] = []
    const page: ScanExecutor['page'] = (_request, { options }) => {
      requested.push(options?.consistency ?? 'linearizable')
    }
    const parts = { cluster: { map: {} }, turn: { nowMs: 0 } } as unknown as CallContext
    new ClearOperation(parts, { page } as ScanExecutor, { timeoutMs: 1000, consistency: 'local' }, () => {}).begin({
      database: 0,
      prefix: bytes('k')
    })
    expect.equal([...new Set(requested)], ['linearizable'])
  })

  test('that has reached only some partitions does not claim that nothing was changed', async () => {
    const world = await startGrownCluster('half cleared', 'ab', 2, { replicas: 1 })
    await fill(world, numbered('k', 40))
    world.crash('b', 'nothing')
    await world.run(3000)
    expect.match(
      describeResult(await clear(world, 'a', { database: 0 }, 2000)),
      /^write_unknown: .*at least \d+ keys were cleared, but others may be left/
    )
    expect.match(describeResult(await scan(world, 'a', {}, { timeoutMs: 2000 })), /^(no_quorum|read_timeout)/)
    expect.match(describeResult(await count(world, 'a', 0)), /^(no_quorum|read_timeout)/)
  })
})

suite('a count', ({ test }) => {
  test('continues where a partition ends that is smaller than the map says', async () => {
    const query = (
      _bucket: Bucket,
      { buckets }: CountQuery,
      _options: StoreOptions,
      done: (response: { result: QueryResult }) => void
    ): void => {
      const last = toBucket(Math.min(buckets.last, buckets.first + 99))
      queueMicrotask(() => {
        done({ result: { kind: 'count', keyCount: last - buckets.first + 1, sizeBytes: 0, last } })
      })
    }
    const parts = {
      cluster: { map: mapOn(await filledWorld(), 'a') },
      gateway: { query },
      listings: new ListingScheduler(fake({ map: undefined }), new Timers()),
      turn: { nowMs: 0 }
    } as unknown as CallContext
    expect.equal(
      await new Promise((resolve) => {
        countKeys(parts, 0, { timeoutMs: 1000 }, resolve)
      }),
      { kind: 'count', keyCount: 1024, sizeBytes: 0 }
    )
  })
})
