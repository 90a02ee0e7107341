/** Reads ranges of keys. */
import {
  checkBoolean,
  checkChoice,
  checkFunction,
  checkInteger,
  checkOptions,
  checkPrefix,
  invalidArgument,
  parseRequestOptions,
  mustBe
} from './arguments.ts'
import type { Bound, RequestOptions, StoredEntry } from './backend.ts'
import { compareBytes, bytesOf } from './bytes.ts'
import type { Bytes } from './bytes.ts'
import { GoKeyDbError } from './errors.ts'
import { andThen, type MaybePromise } from './maybe-promise.ts'
import type { Entry, ListOptions, EntryPage, PageOptions } from './types.ts'
import { addPrefix, reportInvalid, tryDecode, tryKey } from './view.ts'
import type { Scope, View } from './view.ts'

const RANGE = [
  'signal',
  'timeout',
  'consistency',
  'prefix',
  'gt',
  'gte',
  'lt',
  'lte',
  'reverse',
  'limit',
  'onLost',
  'onInvalid'
] as const
const LIST = [...RANGE, 'order'] as const
const PAGE = [...RANGE, 'cursor'] as const
const PAGE_LIMIT_MAX = 10_000

interface Listing<Item> {
  readonly withValues: boolean
  /** Returns undefined for an entry that is skipped, and does not count towards the limit. */
  readonly decode: (stored: StoredEntry) => MaybePromise<Item | undefined>
  /** A key at which an earlier page ended. */
  readonly after?: Bytes | undefined
  /** Whether the caller runs within `BackendHandle.call`. */
  readonly isInCall?: boolean
}

/** The decoded entries of a range. With values, collections are skipped. */
export async function* readRange<Item>(
  view: Scope,
  options: ListOptions | undefined,
  { withValues, decode, after, isInCall = false }: Listing<Item>
): AsyncGenerator<Item, void> {
  const { handle, database } = view
  const given = checkOptions(options, LIST)
  const reverse = checkBoolean('options.reverse', given.reverse)
  let [lower, upper] = [parseBound(view, given, 'gte', 'gt'), parseBound(view, given, 'lte', 'lt')]
  if (after !== undefined && reverse && (upper === undefined || compareBytes(after, upper.key) <= 0))
    upper = { key: after, isIncluded: false }
  if (after !== undefined && !reverse && (lower === undefined || compareBytes(after, lower.key) >= 0))
    lower = { key: after, isIncluded: false }
  let left =
    given.limit === undefined || given.limit === Infinity ? Infinity : checkInteger('options.limit', given.limit, 0)
  for (const name of ['onLost', 'onInvalid'] as const)
    if (given[name] !== undefined) checkFunction(`options.${name}`, given[name])
  const pages = handle.pages(
    {
      database,
      prefix:
        addPrefix(view, 'options.prefix', given.prefix === undefined ? '' : given.prefix, checkPrefix) || undefined,
      lower,
      upper,
      reverse,
      order: checkChoice('options.order', given.order, ['bytes', 'any']) ?? 'bytes',
      withValues,
      limit: Infinity
    },
    parseRequestOptions(given),
    { onLost: given.onLost, firstKeyCount: left, isInCall }
  )
  // A node rejects swapped bounds, and over HTTP an empty upper bound means unbounded.
  const isEmpty = upper !== undefined && (upper.key.length === 0 || compareBytes(lower?.key ?? '', upper.key) > 0)
  if (isEmpty || left === 0) return
  for await (const page of pages)
    for (const stored of page) {
      const decoded = withValues && stored.type !== undefined ? undefined : decode(stored)
      const item = decoded instanceof Promise ? await decoded : decoded
      if (item === undefined) continue
      yield item
      if (--left === 0) return
    }
}

/** Implements `Database.page`. A page's cursor is its last key, in hexadecimal. */
export async function readPage<Value, Key>(
  view: View<Value, Key>,
  options: PageOptions | undefined
): Promise<EntryPage<Value, Key>> {
  const { cursor, limit = 100, ...range } = checkOptions(options, PAGE)
  checkInteger('options.limit', limit, 1, PAGE_LIMIT_MAX)
  if (cursor !== undefined && (typeof cursor !== 'string' || !/^(?:[0-9a-f]{2}){1,1024}$/.test(cursor)))
    throw mustBe('options.cursor', 'the cursor of the page before, unchanged', cursor)
  const after = cursor === undefined ? undefined : Uint8Array.fromHex(cursor)
  const listing = { withValues: true, decode: (stored: StoredEntry) => stored, after, isInCall: true }
  // One more key shows whether another page follows.
  const found = await Array.fromAsync(readRange(view, { ...range, limit: limit + 1 }, listing))
  const entries: Array<Entry<Value, Key>> = []
  for (const stored of found.slice(0, limit)) {
    const entry = await decodeListed(view, stored, range)
    if (entry !== undefined) entries.push(entry)
  }
  return { entries, cursor: found.length > limit ? bytesOf(found[limit - 1]!.key).toHex() : undefined }
}

/** Counts the stored keys with a prefix, without fetching them. The timeout holds for each page. */
export async function countKeys(view: Scope, prefix: Bytes, options: RequestOptions): Promise<number> {
  const { handle, database } = view
  const request = { database, prefix, reverse: false, order: 'any', withValues: false, countsOnly: true } as const
  let count = 0
  let cursor: string | undefined
  do {
    const next = { ...request, limit: PAGE_LIMIT_MAX, cursor }
    const page = await handle.request(options, 'unchanged', () => handle.backend.scan(next, options))
    count += page.keyCount ?? page.entries.length
    cursor = page.cursor
  } while (cursor !== undefined)
  return count
}

/** Decodes a listed key. Without `onInvalid`, one that is not the text that the view needs is an error. */
export function decodeListedKey<Key>(
  view: View<unknown, Key>,
  stored: Bytes,
  { onInvalid }: ListOptions = {}
): Key | undefined {
  const [key, error] = tryKey(view, stored)
  if (error === undefined) return key
  if (onInvalid === undefined) throw error
  onInvalid(error, key as Bytes)
  return undefined
}

/** Decodes a listed entry. @returns undefined after reporting a value that the view cannot decode */
export function decodeListed<Value, Key>(
  view: View<Value, Key>,
  { key: stored, value = '', revision, expiresAtMs: expiresAt }: StoredEntry,
  { onInvalid = reportInvalid }: ListOptions = {}
): MaybePromise<Entry<Value, Key> | undefined> {
  const [key, keyError] = tryKey(view, stored)
  return andThen(keyError ?? tryDecode(view, value, stored), (decoded) => {
    if (!(decoded instanceof GoKeyDbError)) return { key, value: decoded.value, revision, expiresAt }
    onInvalid(decoded, key as Bytes)
    return undefined
  })
}

function parseBound(
  view: Scope,
  given: ListOptions,
  included: 'gte' | 'lte',
  excluded: 'gt' | 'lt'
): Bound | undefined {
  if (given[included] !== undefined && given[excluded] !== undefined)
    throw invalidArgument(`options.${included}`, `and options.${excluded} exclude each other`)
  const name = given[included] === undefined ? excluded : included
  return given[name] === undefined
    ? undefined
    : { key: addPrefix(view, `options.${name}`, given[name], checkPrefix), isIncluded: name === included }
}
