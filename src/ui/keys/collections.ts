/** The Redis commands with which the web UI reads and changes each type of collection. */
import { type Bytes, NO_BYTES } from './bytes.ts'

export type CollectionType = 'hash' | 'list' | 'set' | 'zset' | 'stream'
/** A command's name and arguments. Each string has one character for each byte. */
export type Command = ReadonlyArray<string | number>
export type Reply = null | number | Bytes | readonly Reply[]

export interface Element {
  /**
   * What identifies or orders the element: its field in a hash, index in a list, score in a sorted set, or id in a
   * stream. Empty for an element of a set.
   */
  readonly name: Bytes
  readonly value: Bytes
  /** The field-value pairs of a stream entry, used instead of `value`. */
  readonly fields?: readonly Element[]
}

/** One page of a collection's elements. `next` is the cursor of the next page, if there is one. */
export interface Elements {
  readonly elements: readonly Element[]
  readonly next?: string | undefined
}

/** A command, and how to read its reply, given the number of elements in the collection. */
export type Query = readonly [Command, (reply: Reply, length: number) => Elements]

export interface Kind {
  readonly title: string
  /** The word for one element of this collection type, as shown in the UI. */
  readonly noun: string
  /** The column headings for `Element.name` and `Element.value` in the table of elements. */
  readonly columns: readonly [name: string | undefined, value: string]
  /** The label of the input for `Element.name` in the form that adds an element. */
  readonly nameLabel?: 'Field' | 'Score'
  readonly findLabel: string
  /** The command that counts the elements. */
  readonly counter: string
  /** Whether elements are identified by index, so that an edit can shift which element a name refers to. */
  readonly isPositional?: true
  /** The names of the stored order and of its reverse, if the elements have an order. */
  readonly orders?: readonly [forward: string, reversed: string]
  readonly isReversedByDefault?: true
  /**
   * The query that reads one page of elements.
   * @param place the page's cursor, or `0` for the first page
   */
  page(key: Bytes, place: string, count: number, isReversed: boolean): Query
  find(key: Bytes, text: Bytes): Query
  /** The command that adds an element. Its reply is 0 if the element already exists. */
  add(key: Bytes, element: Element): Command
  /**
   * Returns the commands that replace the element `before` with `after`. The first is the condition that `before` is
   * still there. The collection is never empty between them, because that would delete the key and so drop its expiry.
   */
  change?(key: Bytes, before: Element, after: Element): Command[]
  /** Returns the commands that remove an element if it is unchanged. Their last reply is then 1. */
  remove(key: Bytes, element: Element): Command[]
}

/** The condition that `command` on the key has this reply. If not, the node undoes the transaction. */
export const expecting = (key: string, reply: string | number | null, ...command: string[]): Command => [
  'EXPECT',
  key,
  ...(reply === null ? ['NIL'] : ['EQ', reply]),
  ...command
]

const named = (name: Reply | string, value: Reply): Element => ({ name: String(name) as Bytes, value: value as Bytes })
const pairs = (flat: Reply): Element[] =>
  (flat as Bytes[]).flatMap((name, at, all) => (at % 2 === 0 ? named(name, all[at + 1] ?? null) : []))
const ifFound = (isFound: boolean, element: Element): Elements => ({ elements: isFound ? [element] : [] })

const scanParser =
  (elementsOf: (reply: Reply) => Element[]) =>
  (reply: Reply): Elements => {
    const [cursor, found] = reply as [string, Reply]
    return { elements: elementsOf(found), next: cursor === '0' ? undefined : cursor }
  }

/**
 * Builds a page of `count` elements from a range query that requested one more, to find out whether a next page exists.
 * @param placeOf returns the cursor of the page that begins with the given element
 */
const toPage = (elements: Element[], count: number, placeOf: (next: Element) => string | number): Elements => ({
  elements: elements.slice(0, count),
  next: elements[count] && String(placeOf(elements[count]))
})

const entries = (reply: Reply): Element[] =>
  (reply as Array<[Bytes, Reply]>).map(([name, fields]) => ({ name, value: NO_BYTES, fields: pairs(fields) }))

/** Returns the score of a sorted set element, and throws if it is invalid. */
function scoreOf({ name }: Element): string {
  if (/^[+-]?inf$/.test(name)) return name
  if (name.trim() === '' || !Number.isFinite(Number(name))) throw new Error('A score is a number, inf or -inf.')
  return String(Number(name))
}

export const KINDS: Readonly<Record<CollectionType, Kind>> = {
  hash: {
    title: 'Hash',
    noun: 'field',
    columns: ['Field', 'Value'],
    nameLabel: 'Field',
    findLabel: 'Find a field',
    counter: 'HLEN',
    page: (key, place, count) => [['HSCAN', key, place, 'COUNT', count], scanParser(pairs)],
    find: (key, field) => [['HGET', key, field], (value) => ifFound(value !== null, named(field, value))],
    add: (key, { name, value }) => ['HSETNX', key, name, value],
    change: (key, { name, value }, after) => [expecting(key, value, 'HGET', name), ['HSET', key, name, after.value]],
    remove: (key, { name, value }) => [expecting(key, value, 'HGET', name), ['HDEL', key, name]]
  },
  list: {
    title: 'List',
    noun: 'element',
    columns: ['Index', 'Value'],
    findLabel: 'Find an index',
    counter: 'LLEN',
    isPositional: true,
    orders: ['Head first', 'Tail first'],
    page: (key, place, count, isReversed) => {
      const [first, next] = [Number(place), Number(place) + count]
      const elementsOf = (values: Bytes[], length: number): Element[] =>
        isReversed
          ? values.toReversed().map((value, at) => named(length - 1 - first - at, value))
          : values.map((value, at) => named(first + at, value))
      return [
        isReversed ? ['LRANGE', key, -1 - next, -1 - first] : ['LRANGE', key, first, next],
        (values, length) => toPage(elementsOf(values as Bytes[], length), count, () => next)
      ]
    },
    find: (key, index) => [['LINDEX', key, index], (value) => ifFound(value !== null, named(index, value))],
    add: (key, { value }) => ['RPUSH', key, value],
    change: (key, { name, value }, after) => [expecting(key, value, 'LINDEX', name), ['LSET', key, name, after.value]],
    // Redis removes list elements only by value, so the element at this index is first set to a unique value.
    remove: (key, { name, value }) => {
      const mark = crypto.getRandomValues(new Uint32Array(4)).join('-')
      return [
        expecting(key, value, 'LINDEX', name),
        ['LSET', key, name, mark],
        ['LREM', key, name.startsWith('-') ? -1 : 1, mark]
      ]
    }
  },
  set: {
    title: 'Set',
    noun: 'member',
    columns: [undefined, 'Member'],
    findLabel: 'Find a member',
    counter: 'SCARD',
    page: (key, place, count) => [
      ['SSCAN', key, place, 'COUNT', count],
      scanParser((members) => (members as Bytes[]).map((member) => named('', member)))
    ],
    find: (key, member) => [['SISMEMBER', key, member], (count) => ifFound(count === 1, named('', member))],
    add: (key, { value }) => ['SADD', key, value],
    change: (key, before, { value }) => [
      expecting(key, 1, 'SISMEMBER', before.value),
      ...(value === before.value
        ? []
        : [expecting(key, 0, 'SISMEMBER', value), ['SADD', key, value], ['SREM', key, before.value]])
    ],
    remove: (key, { value }) => [['SREM', key, value]]
  },
  zset: {
    title: 'Sorted set',
    noun: 'member',
    columns: ['Score', 'Member'],
    nameLabel: 'Score',
    findLabel: 'Find a member',
    counter: 'ZCARD',
    orders: ['Lowest first', 'Highest first'],
    isReversedByDefault: true,
    page: (key, place, count, isReversed) => [
      [isReversed ? 'ZREVRANGE' : 'ZRANGE', key, place, Number(place) + count, 'WITHSCORES'],
      (flat) =>
        toPage(
          pairs(flat).map(({ name, value }) => named(value, name)),
          count,
          () => Number(place) + count
        )
    ],
    find: (key, member) => [['ZSCORE', key, member], (score) => ifFound(score !== null, named(score, member))],
    add: (key, element) => ['ZADD', key, 'NX', scoreOf(element), element.value],
    change: (key, before, after) => [
      expecting(key, before.name, 'ZSCORE', before.value),
      ...(after.value === before.value ? [] : [expecting(key, null, 'ZSCORE', after.value)]),
      ['ZADD', key, scoreOf(after), after.value],
      ...(after.value === before.value ? [] : [['ZREM', key, before.value]])
    ],
    remove: (key, { name, value }) => [expecting(key, name, 'ZSCORE', value), ['ZREM', key, value]]
  },
  stream: {
    title: 'Stream',
    noun: 'entry',
    columns: ['ID', 'Fields'],
    nameLabel: 'Field',
    findLabel: 'Find an ID',
    counter: 'XLEN',
    orders: ['Oldest first', 'Newest first'],
    isReversedByDefault: true,
    page: (key, place, count, isReversed) => [
      isReversed
        ? ['XREVRANGE', key, place === '0' ? '+' : place, '-', 'COUNT', count + 1]
        : ['XRANGE', key, place, '+', 'COUNT', count + 1],
      (reply) => toPage(entries(reply), count, ({ name }) => name)
    ],
    find: (key, id) => [['XRANGE', key, id, id, 'COUNT', 100], (reply) => ({ elements: entries(reply) })],
    add: (key, { name, value }) => ['XADD', key, '*', name, value],
    remove: (key, { name }) => [['XDEL', key, name]]
  }
}

export const KIND_TITLES = Object.entries(KINDS).map(([type, { title }]) => [type, title] as const)
