/** Reads ranges of keys. */
import {
  checkBoolean,
  checkChoice,
  checkFunction,
  checkInteger,
  checkOptions,
  checkPrefix,
  invalidArgument,
  parseRequestOptions
} from './arguments.js'
import type { Bound, StoredEntry } from './backend.js'
import { compareBytes } from './bytes.js'
import type { Bytes } from './bytes.js'
import { GoKeyDbError } from './errors.js'
import type { Entry, ListOptions } from './types.js'
import { addPrefix, tryDecode, tryKey } from './view.js'
import type { Scope, View } from './view.js'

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
export const PAGE = [...RANGE, 'cursor'] as const
export const PAGE_LIMIT_MAX = 10_000

/** @param after a key at which an earlier page ended */
export function readPages(
  view: Scope,
  options: ListOptions | undefined,
  withValues: boolean,
  after?: Bytes
): AsyncGenerator<readonly StoredEntry[], void> {
  const { handle, database } = view
  const given = checkOptions(options, LIST)
  const reverse = checkBoolean('options.reverse', given.reverse)
  let [lower, upper] = [parseBound(view, given, 'gte', 'gt'), parseBound(view, given, 'lte', 'lt')]
  if (after !== undefined && reverse && (upper === undefined || compareBytes(after, upper.key) <= 0))
    upper = { key: after, isIncluded: false }
  if (after !== undefined && !reverse && (lower === undefined || compareBytes(after, lower.key) >= 0))
    lower = { key: after, isIncluded: false }
  const limit =
    given.limit === undefined || given.limit === Infinity ? Infinity : checkInteger('options.limit', given.limit, 0)
  for (const name of ['onLost', 'onInvalid'] as const)
    if (given[name] !== undefined) checkFunction(`options.${name}`, given[name])
  return handle.pages(
    {
      database,
      prefix:
        addPrefix(view, 'options.prefix', given.prefix === undefined ? '' : given.prefix, checkPrefix) || undefined,
      lower,
      upper,
      reverse,
      order: checkChoice('options.order', given.order, ['bytes', 'any']) ?? 'bytes',
      withValues,
      skipsCollections: withValues,
      // An empty range gets limit 0, because a node rejects swapped bounds, and over HTTP an empty upper bound means
      // unbounded.
      limit:
        upper !== undefined && (upper.key.length === 0 || compareBytes(lower?.key ?? '', upper.key) > 0) ? 0 : limit
    },
    parseRequestOptions(given),
    given.onLost
  )
}

/** Decodes a listed entry. @returns undefined after reporting a value that the view cannot decode */
export async function decodeListed<Value, Key>(
  view: View<Value, Key>,
  { key: stored, value = '', revision, expiresAtMs: expiresAt }: StoredEntry,
  // oxlint-disable-next-line no-console -- a skipped value must not be silent
  { onInvalid = (error) => console.error('gokeydb: a listing has skipped a value:', error) }: ListOptions = {}
): Promise<Entry<Value, Key> | undefined> {
  const [key, keyError] = tryKey(view, stored)
  const decoded = keyError ?? (await tryDecode(view, value, stored))
  if (!(decoded instanceof GoKeyDbError)) return { key, value: decoded.value, revision, expiresAt }
  onInvalid(decoded, key as Bytes)
  return undefined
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
