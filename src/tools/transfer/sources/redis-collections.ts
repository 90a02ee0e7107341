/** Reads the hashes, lists, sets, sorted sets and streams of a Redis. */
import { VALUE_SIZE_BYTES_MAX, VALUE_TYPES } from '../../../../protocols/kv/index.ts'
import type { CollectionType, Element } from '../../../../protocols/kv/index.ts'
import { keyName } from '../../backup/index.ts'
import { ImportBatch } from '../import-batch.ts'
import { ErrorReply } from './redis-connection.ts'
import type { Command, Reply } from './redis-connection.ts'
import { parseRows, readGroups } from './redis-groups.ts'
import {
  expiryOf,
  fieldOf,
  idAfter,
  idNumber,
  isWrongType,
  MISSING,
  NO_EXPIRY,
  PIPELINE_BYTES_TARGET,
  wordOf
} from './redis-reading.ts'
import type { ReadContext, Replies } from './redis-reading.ts'
import { expectSuccess, textOf } from './redis-servers.ts'
import type { Batches } from './source.ts'

/** One command requests at most this many elements, and about this many bytes. */
const PAGE_MAX = { count: 1024, bytes: 1024 * 1024 } as const
/** The assumed size of an element if the server does not report the size of a key. */
const ELEMENT_BYTES_GUESS = 4096
const CHANGED = 'it has changed while it was read; stop its writers, and retry the import'
const RETYPED = 'its type has changed meanwhile'
const RESTARTED = 'the stream has begun again with lower ids while it was read; retry the import'
const UNWATCHED =
  'WATCH was rejected, so a large collection that changes meanwhile but keeps its length may arrive mixed; stop the writers, or give the user "+@transaction"'

interface CollectionReader {
  readonly length: string
  readAll(key: string): Command
  /** The command that reads a page. @param cursor from `parsePage`; undefined for the first page */
  page(key: string, count: number, cursor: string | undefined): Command
  /** A page's items, and the cursor of the next, if there is one. */
  parsePage(reply: Replies, count: number, cursor: string | undefined): readonly [Replies, string | undefined]
  elements(items: Replies): Element[]
}

const wordsOf = (items: Replies): string[] => items.map((item) => wordOf(item as Buffer))
const singles = (items: Replies): Element[] => wordsOf(items).map((word) => [word])
const pairs = (items: Replies): Element[] =>
  Array.from({ length: items.length / 2 }, (_, at) => wordsOf(items.slice(2 * at, 2 * at + 2)))

/** A command such as `HSCAN` misses no element that exists throughout, but repeats some, which are left out. */
const scanReader = (name: string): Pick<CollectionReader, 'page' | 'parsePage'> => ({
  page: (key, count, cursor = '0') => [name, key, cursor, 'COUNT', String(count)],
  parsePage: ([next, items]) => [items as Replies, textOf(next) === '0' ? undefined : textOf(next)]
})

const READERS: Readonly<Record<CollectionType, CollectionReader>> = {
  hash: { length: 'HLEN', readAll: (key) => ['HGETALL', key], ...scanReader('HSCAN'), elements: pairs },
  set: { length: 'SCARD', readAll: (key) => ['SMEMBERS', key], ...scanReader('SSCAN'), elements: singles },
  zset: {
    length: 'ZCARD',
    readAll: (key) => ['ZRANGE', key, '0', '-1', 'WITHSCORES'],
    ...scanReader('ZSCAN'),
    elements: pairs
  },
  list: {
    length: 'LLEN',
    readAll: (key) => ['LRANGE', key, '0', '-1'],
    page: (key, count, cursor = '0') => ['LRANGE', key, cursor, String(Number(cursor) + count - 1)],
    parsePage: (items, count, cursor = '0') => [
      items,
      items.length < count ? undefined : String(Number(cursor) + count)
    ],
    elements: singles
  },
  stream: {
    length: 'XLEN',
    readAll: (key) => ['XRANGE', key, '-', '+'],
    page: (key, count, cursor = '-') => ['XRANGE', key, cursor, '+', 'COUNT', String(count)],
    parsePage: (items, count) => [
      items,
      items.length < count ? undefined : idAfter(textOf((items.at(-1) as Replies)[0]))
    ],
    elements: (items) =>
      (items as readonly Replies[]).map(([id, fields]) => wordsOf([id as Reply, ...(fields as Replies)]))
  }
}

interface Found {
  readonly key: Buffer
  readonly type: CollectionType
  /** Set if the key is a stream whose consumer groups have already been read. They are read before its entries. */
  readonly hasGroups?: true
}

const isCollection = (type: string): type is CollectionType =>
  type !== 'string' && (VALUE_TYPES as readonly string[]).includes(type)

const lengthOf = (reply: Reply | undefined, { type }: Found): number =>
  isWrongType(reply) ? 0 : Number(expectSuccess(reply, READERS[type].length))

/** Reads keys that were found not to be strings. A small collection is read atomically, by one command. */
export async function* readCollections(keys: readonly Buffer[], reading: ReadContext): Batches {
  if (keys.length === 0) return
  const { connection, database, options } = reading
  const types = await connection.send(keys.map((key) => ['TYPE', wordOf(key)]))
  const others = new ImportBatch(options)
  const found: Found[] = []
  for (const [index, key] of keys.entries()) {
    const type = textOf(expectSuccess(types[index], 'TYPE'))
    if (type === 'none') others.vanishedCount++
    else if (type === 'string') others.reject({ database, key }, 'changed', RETYPED)
    else if (!isCollection(type))
      others.reject({ database, key }, 'type_unsupported', `GoKeyDB does not have its type, ${type}`)
    else if (others.admits({ database, key }, 0)) found.push({ key, type })
  }
  yield others
  const sizes = await connection.send(
    found.flatMap(({ key, type }) => [
      [READERS[type].length, wordOf(key)],
      ['MEMORY', 'USAGE', wordOf(key)]
    ])
  )
  const streams = found.filter(({ type }) => type === 'stream')
  const groupReplies = await connection.send(streams.map(({ key }) => ['XINFO', 'GROUPS', wordOf(key)]))
  let [small, smallBytes]: [Found[], number] = [[], 0]
  for (const [index, each] of found.entries()) {
    const [counted, usage] = [sizes[2 * index], sizes[2 * index + 1]]
    const length = lengthOf(counted, each)
    const sizeBytes = typeof usage === 'number' ? usage : length * ELEMENT_BYTES_GUESS
    const count = Math.min(PAGE_MAX.count, Math.ceil((length * PAGE_MAX.bytes) / Math.max(1, sizeBytes)))
    const groups = each.type === 'stream' ? parseRows(groupReplies.shift(), 'XINFO GROUPS') : []
    if (groups.length > 0) yield* readWithGroups(each, groups, count || PAGE_MAX.count, reading)
    else if (length > count) yield* readLarge(each, count, reading)
    else if (small.push(each) > 0 && (smallBytes += sizeBytes) >= PIPELINE_BYTES_TARGET) {
      yield await readSmall(small, reading)
      ;[small, smallBytes] = [[], 0]
    }
  }
  yield await readSmall(small, reading)
}

/** Reads a stream's consumer groups, and then its entries in pages of `count`. */
async function* readWithGroups(
  { key, type }: Found,
  groups: readonly Replies[],
  count: number,
  reading: ReadContext
): Batches {
  const { connection, database, options } = reading
  let isFirst = true
  for await (const elements of readGroups(wordOf(key), groups, connection)) {
    const batch = new ImportBatch(options)
    const chunk = { type, elements, history: undefined, isFirst, isLast: false }
    const isAdded = batch.addElements({ database, key, expiresAtMs: undefined, ...chunk })
    isFirst = false
    yield batch
    if (!isAdded) return
  }
  yield* readLarge({ key, type, hasGroups: true }, count, reading)
}

/** The commands sent after a collection's last page, to read its expiry and, for a stream, its metadata. */
const closingCommands = ({ key, type }: Found, { expiryCommand }: ReadContext): Command[] => [
  [expiryCommand, wordOf(key)],
  ...(type === 'stream' ? [['XINFO', 'STREAM', wordOf(key)]] : [])
]

async function readSmall(found: readonly Found[], reading: ReadContext): Promise<ImportBatch> {
  const batch = new ImportBatch(reading.options)
  const groups = found.map((each) => [READERS[each.type].readAll(wordOf(each.key)), ...closingCommands(each, reading)])
  const replies = await reading.connection.send(groups.flat())
  const pages = groups.map(({ length }) => replies.splice(0, length))
  const expiring = await findExpiringFields(
    found.map((each, index) => [each, pages[index]![0]]),
    reading
  )
  for (const [index, each] of found.entries()) {
    const [items, ...closing] = pages[index]!
    const page = { takenCount: 0, closing, hasExpiringFields: expiring.has(each) }
    if (isWrongType(items)) batch.reject({ database: reading.database, key: each.key }, 'changed', RETYPED)
    else addPage(each, expectSuccess(items, groups[index]![0]![0]!) as Replies, page, batch, reading)
  }
  return batch
}

/** Finds the hashes with an expiring field. One that is gone counts too, because it may just have expired. */
async function findExpiringFields(
  pages: ReadonlyArray<readonly [Found, items: Reply | undefined]>,
  { connection, mayExpireFields }: ReadContext
): Promise<ReadonlySet<Found>> {
  const hashes = pages.flatMap(([found, items]) => {
    if (!mayExpireFields || found.type !== 'hash' || !Array.isArray(items) || items.length === 0) return []
    const fields = wordsOf((items as Replies).filter((_, at) => at % 2 === 0))
    return [{ found, command: ['HTTL', wordOf(found.key), 'FIELDS', String(fields.length), ...fields] }]
  })
  const replies = await connection.send(hashes.map(({ command }) => command))
  const expires = (reply: Reply | undefined): boolean =>
    isWrongType(reply) || (expectSuccess(reply, 'HTTL') as Replies).some((seconds) => seconds !== NO_EXPIRY)
  return new Set(hashes.filter((_, index) => expires(replies[index])).map(({ found }) => found))
}

/**
 * Reads a large collection page by page, and rejects it if it changes between two pages. A cursor or a position is not
 * tied to one value of its key, so the pages could add up to a value that the key never had.
 */
async function* readLarge(found: Found, count: number, reading: ReadContext): Batches {
  const { connection, options } = reading
  const name = { database: reading.database, key: found.key }
  const [way, word] = [READERS[found.type], wordOf(found.key)]
  const [watched, counted] = await connection.send([
    ['WATCH', word],
    [way.length, word]
  ])
  const [isWatched, length] = [!(watched instanceof ErrorReply), lengthOf(counted, found)]
  const hasChanged = async (): Promise<boolean> => {
    if (isWatched) return expectSuccess((await connection.send([['MULTI'], ['EXEC']]))[1], 'EXEC') === null
    options.note(UNWATCHED)
    return lengthOf(await connection.request(way.length, word), found) !== length
  }
  let [takenCount, hasExpiringFields] = [0, false]
  let lastTaken: Element | undefined
  for (let cursor: string | undefined, isGoing = true; isGoing;) {
    const batch = new ImportBatch(options)
    const command = way.page(word, count, cursor)
    const reply = await connection.request(...command)
    const [items, next] = isWrongType(reply)
      ? []
      : way.parsePage(expectSuccess(reply, command[0] ?? '') as Replies, count, cursor)
    hasExpiringFields ||= (await findExpiringFields([[found, items]], reading)).size > 0
    const closing = next === undefined ? await connection.send(closingCommands(found, reading)) : undefined
    const page = { takenCount, lastTaken, closing, hasExpiringFields }
    isGoing = false
    if (items === undefined) batch.reject(name, 'changed', RETYPED)
    else if (closing !== undefined && cursor !== undefined && closing[0] !== MISSING && (await hasChanged()))
      batch.reject(name, 'changed', CHANGED)
    else isGoing = addPage(found, items, page, batch, reading) && next !== undefined
    const elements = way.elements(items ?? [])
    takenCount += elements.length
    lastTaken = elements.at(-1) ?? lastTaken
    batch.inside = { name: keyName(name), doneCount: takenCount, count: length }
    cursor = next
    yield batch
  }
  if (isWatched) await connection.request('UNWATCH')
}

interface Page {
  /** The number of elements in the earlier pages, and the last of them. */
  readonly takenCount: number
  readonly lastTaken?: Element | undefined
  /** The replies to `closingCommands`, only with the last page. */
  readonly closing: Replies | undefined
  /** Whether a field of the hash has an expiry, in this page or an earlier one. */
  readonly hasExpiringFields: boolean
}

/** Adds a page to the batch. @returns false if the collection cannot be imported */
function addPage(
  { key, type, hasGroups }: Found,
  items: Replies,
  { takenCount, lastTaken, closing, hasExpiringFields }: Page,
  batch: ImportBatch,
  reading: ReadContext
): boolean {
  const { database } = reading
  const [isFirst, isLast] = [takenCount === 0 && hasGroups !== true, closing !== undefined]
  const elements = READERS[type].elements(items)
  const expiresAtMs = closing && expiryOf(closing[0], reading)
  const info = closing?.[1]
  const isGone =
    type === 'stream'
      ? info instanceof ErrorReply && /^(ERR no such key|WRONGTYPE)/.test(info.text)
      : isFirst && elements.length === 0
  if (expiresAtMs === MISSING || (isLast && isGone)) {
    batch.vanishedCount++
    return false
  }
  if (elements.some((element) => element.some(({ length }) => length > VALUE_SIZE_BYTES_MAX))) {
    batch.reject({ database, key }, 'value_too_large', `an element has more than ${VALUE_SIZE_BYTES_MAX} bytes`)
    return false
  }
  const stream = info === undefined ? undefined : (expectSuccess(info, 'XINFO STREAM') as Replies)
  const history = stream && parseHistory(stream, takenCount + elements.length)
  const [newestId = '0-0'] = elements.at(-1) ?? lastTaken ?? []
  if (history !== undefined && idNumber(history[0]!) < idNumber(newestId)) {
    batch.reject({ database, key }, 'changed', RESTARTED)
    return false
  }
  if (!batch.addElements({ database, key, expiresAtMs, type, elements, history, isFirst, isLast })) return false
  if (isLast && hasExpiringFields) batch.omissions.push({ database, key, what: 'the expiry of its fields' })
  if (stream !== undefined && Number(fieldOf(stream, 'iids-tracked')) > 0)
    batch.omissions.push({ database, key, what: 'the ids by which XADD detects duplicates' })
  return true
}

/** Extracts a stream's metadata from the reply to `XINFO STREAM`. Redis before 7.0 reports only the last id. */
function parseHistory(info: Replies, entryCount: number): Element {
  const field = (name: string): Reply | undefined => fieldOf(info, name)
  // Clamps the count: `XSETID` of Redis takes counts up to 2^63, and that of GoKeyDB only safe integers.
  const addedCount = Math.min(Number.MAX_SAFE_INTEGER, Math.max(entryCount, Number(field('entries-added') ?? 0)))
  return [textOf(field('last-generated-id')), textOf(field('max-deleted-entry-id') ?? '0-0'), String(addedCount)]
}
