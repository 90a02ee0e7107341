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
import type { ListOptions } from './types.js'
import type { Scope } from './view.js'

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
  'onLost'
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
  let [lower, upper] = [parseBound(given, 'gte', 'gt'), parseBound(given, 'lte', 'lt')]
  if (after !== undefined && reverse && (upper === undefined || compareBytes(after, upper.key) <= 0))
    upper = { key: after, isIncluded: false }
  if (after !== undefined && !reverse && (lower === undefined || compareBytes(after, lower.key) >= 0))
    lower = { key: after, isIncluded: false }
  const limit =
    given.limit === undefined || given.limit === Infinity ? Infinity : checkInteger('options.limit', given.limit, 0)
  if (given.onLost !== undefined) checkFunction('options.onLost', given.onLost)
  return handle.pages(
    {
      database,
      prefix: given.prefix === undefined ? undefined : checkPrefix('options.prefix', given.prefix),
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

function parseBound(given: ListOptions, included: 'gte' | 'lte', excluded: 'gt' | 'lt'): Bound | undefined {
  if (given[included] !== undefined && given[excluded] !== undefined)
    throw invalidArgument(`options.${included}`, `and options.${excluded} exclude each other`)
  const name = given[included] === undefined ? excluded : included
  return given[name] === undefined
    ? undefined
    : { key: checkPrefix(`options.${name}`, given[name]), isIncluded: name === included }
}
