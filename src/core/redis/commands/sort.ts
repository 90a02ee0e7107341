/** The `SORT` command. Strings are compared byte by byte, whatever the locale. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { KEY_SIZE_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX } from '../errors.ts'
import type { Reply } from '../reply.ts'
import { HashTable } from '../types/hash-table.ts'
import { COST } from '../work-meter.ts'
import { integer, buildList, parseLenientDouble, required, word } from './arguments.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { sortedSetAt } from './sorted-set-ranges.ts'

interface Options {
  isDescending: boolean
  isAlpha: boolean
  offset: number
  count: number
  by?: ByteString
  readonly gets: ByteString[]
  destination?: ByteString
}

function parseOptions(args: Args, mayStore: boolean): Options {
  const options: Options = { isDescending: false, isAlpha: false, offset: 0, count: -1, gets: [] }
  for (let at = 1; at < args.length; at++) {
    const option = word(args[at])
    if (option === 'asc' || option === 'desc') options.isDescending = option === 'desc'
    else if (option === 'alpha') options.isAlpha = true
    else if (option === 'by') options.by = required(args[++at])
    else if (option === 'get') options.gets.push(required(args[++at]))
    else if (option === 'store' && mayStore) options.destination = required(args[++at])
    else if (option !== 'limit' || at + 2 >= args.length) throw new CommandError(SYNTAX)
    else [options.offset, options.count] = [integer(args[++at]), integer(args[++at])]
  }
  return options
}

/**
 * The keys that `SORT` may access, for the checks of permissions and hash tags. The keys that a `BY` or `GET` pattern
 * matches are not known yet, so two made-up keys stand in for them, which have only the pattern's prefix (the text
 * before `*`) in common. Both pass the checks only if the client has permission for that prefix and, in database 0, the
 * prefix contains the hash tag.
 */
function keysOf(args: Args, mayStore: boolean): Args {
  const { by = '', gets, destination } = parseOptions(args, mayStore)
  const prefixes = [by, ...gets].flatMap((pattern) => (pattern.includes('*') ? pattern.split('*', 1) : []))
  return [
    ...args.slice(0, 1),
    ...(destination === undefined ? [] : [destination]),
    ...prefixes.flatMap((prefix) => [`${prefix}*`, `${prefix}?`])
  ]
}

/** Finds what a pattern names for an element: the element itself (`#`), a string (`w_*`) or a field (`h_*->field`). */
function lookup(
  pattern: ByteString,
  elements: Args,
  { keys, host }: Context
): (element: ByteString) => ByteString | undefined {
  const [, prefix, suffix = '', field] = /^([^*]*)\*(.*?)(?:->(.+))?$/s.exec(pattern) ?? []
  // Lets the worker thread prefetch the keys. Across partitions, each would otherwise take a round trip.
  if (prefix !== undefined) host.observe?.(elements.map((element) => prefix + element + suffix))
  return (element) => {
    keys.work.spend(COST.command)
    if (prefix === undefined) return pattern === '#' ? element : undefined
    const key = prefix + element + suffix
    const type = key === '' || key.length > KEY_SIZE_BYTES_MAX ? undefined : keys.inspect(key)?.type
    if (field === undefined) return type === 'string' ? keys.getString(key) : undefined
    return type === 'hash' ? new HashTable(keys.openOrCreate(key, 'hash')).get(field) : undefined
  }
}

function sourceAt(key: ByteString, context: Context): readonly [size: number, at: (rank: number) => ByteString] {
  const type = context.keys.find(key)?.type
  if (type === 'zset') {
    const set = sortedSetAt(key, context)
    return [set.size, (rank) => set.memberAt(rank)]
  }
  const collection = context.keys.openOrCreate(key, type === 'set' ? type : 'list')
  const [tree, table] = [collection.elements, new HashTable(collection)]
  return [tree.size, (rank) => (type === 'set' ? table.at(rank)[0] : tree.valueAt(rank))]
}

const compare = <Value>(left: Value, right: Value): number => (left < right ? -1 : Number(left > right))

function numberOf(text: ByteString | undefined): number {
  const number = parseLenientDouble(text ?? '')
  if (number === undefined) throw new CommandError("ERR One or more scores can't be converted into double")
  return number
}

/**
 * Sorts elements by ascending weight: the value that the `BY` pattern looks up for each. A missing weight counts as 0
 * or, with `ALPHA`, sorts before all strings.
 */
function inOrder(elements: Args, by: ByteString, isAlpha: boolean, context: Context): ByteString[] {
  context.keys.work.spendOnSort(elements.length, 2 * COST.item)
  const weightOf = lookup(by, elements, context)
  return elements
    .map((element) => {
      const text = weightOf(element)
      return { element, weight: isAlpha ? (text === undefined ? '' : ` ${text}`) : numberOf(text) }
    })
    .sort((left, right) => compare(left.weight, right.weight) || compare(left.element, right.element))
    .map(({ element }) => element)
}

function sort(key: ByteString, options: Options, context: Context): Reply {
  const { by, isAlpha, isDescending, count, gets, destination } = options
  const [size, elementAt] = sourceAt(key, context)
  // A `BY` pattern without `*` means "do not sort", so the elements stay in their stored order. A set has no such
  // order, so its members are sorted as strings instead.
  const isWeighted = by?.includes('*') ?? true
  const sorted =
    isWeighted || context.keys.find(key)?.type === 'set'
      ? inOrder(buildList(size, elementAt), isWeighted ? (by ?? '#') : '#', isAlpha || !isWeighted, context)
      : undefined
  const offset = Math.max(0, options.offset)
  const chosen = buildList(Math.min(size - offset, count < 0 ? size : count), (at) => {
    const rank = isDescending ? size - 1 - offset - at : offset + at
    return sorted?.[rank] ?? elementAt(rank)
  })
  const columns = (gets.length === 0 ? ['#'] : gets).map((pattern) => chosen.map(lookup(pattern, chosen, context)))
  const values = chosen.flatMap((_, at) => columns.map((column) => column[at] ?? null))
  if (destination === undefined) return values
  context.keys.delete(destination)
  const items = values.map((value) => ({ key: '', value: value ?? '' }))
  context.keys.openOrCreate(destination, 'list').elements.splice(0, 0, items)
  return items.length
}

const SYNTAX_TEXT = 'key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC|DESC] [ALPHA]'

export const SORT_COMMANDS: readonly Command[] = [false, true].map((mayStore) =>
  (mayStore ? writeCommand : readCommand)(
    mayStore ? `SORT ${SYNTAX_TEXT} [STORE destination]` : `SORT_RO ${SYNTAX_TEXT}`,
    -2,
    `Returns ${mayStore ? 'or stores ' : ''}the elements of a list, set or sorted set in order`,
    (key, args, context) => sort(key, parseOptions(args, mayStore), context),
    { keys: (args) => keysOf(args, mayStore), isPoll: (args) => !args.some((arg) => word(arg) === 'store') }
  )
)
