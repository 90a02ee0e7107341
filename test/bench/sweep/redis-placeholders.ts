/** The lower-case words in the rows of `redis.ts`: what each stands for, and the data that it needs. */
import { hash } from 'node:crypto'
import { VALUE_BYTES } from '../../support/requests.ts'
import { chunks, range } from '../clients/common.ts'
import { padded, randomBelow, randomText } from './inputs.ts'
import type { Inputs } from './inputs.ts'

/** What the commands of one cycle share. */
export interface Cycle {
  readonly connection: number
  /** Unique to the cycle. */
  readonly serial: number
  /** A random position, from which a page fits into the row's size. */
  readonly index: number
}

type Word = string | number
export type Command = readonly Word[]

export interface Placeholder {
  /** The word or words in one command. */
  draw(cycle: Cycle): Word | Command
  /** The commands that create the data. They run once on each system for each `id`. */
  readonly data?: { readonly id: string; commands(): Command[] }
  /** Commands that run before each round, and are not timed. */
  reset?(): Command[]
}

/** The elements in a range, and the arguments of a command that takes several. */
export const PAGE_COUNT = 10
const BATCH_COUNT = 500
const UNCACHED_COUNT = 64
const SCRIPTS = {
  trivial: 'return 1',
  // A rate limiter, with a comment that makes it as long as the scripts of applications.
  limiter: `local count = redis.call('INCR', KEYS[1])
    if count == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end
    return count -- ${'.'.repeat(2000)}`,
  reader: "return redis.call('GET', KEYS[1])"
}

const memberAt = (index: number): string => `m${padded(index)}`
/** Spreads places evenly over a square degree. */
const placeAt = (index: number): Command => [10 + ((index * 0.618_034) % 1), 50 + ((index * 0.414_214) % 1)]
const several = (count: number, draw: () => Word | Command): Placeholder => ({
  draw: () => range(count).flatMap(() => draw())
})

/** Commands that begin with `head`, and together have the words of `count` elements. */
const batches = (head: Command, count: number, wordsAt: (index: number) => Word | Command): Command[] =>
  chunks(range(count), BATCH_COUNT).map((indexes) => [...head, ...indexes.flatMap(wordsAt)])

/** Kvrocks would sync each of a pipeline's commands separately. */
const inTransactions = (commands: readonly Command[]): Command[] =>
  chunks(commands, BATCH_COUNT).flatMap((some) => [['MULTI'], ...some, ['EXEC']])

/** @param size the elements of a collection, or the bytes of a string */
export function createPlaceholders(inputs: Inputs, size: number, connectionCount: number): Record<string, Placeholder> {
  const { prefix } = inputs
  const [keyCount, cachedCount, valueBytes] = [inputs.size(35_000), inputs.size(1000), inputs.size(VALUE_BYTES)]
  const value = (): string => randomText(valueBytes)
  const key = (): string => `${prefix}key:${randomBelow(keyCount)}`
  const member = (): string => memberAt(randomBelow(size))
  const keyData = {
    id: 'keys',
    commands: () => batches(['MSET'], keyCount, (index) => [`${prefix}key:${index}`, value()])
  }

  /** One key of the row's size, which all connections use. */
  const shared = (name: string, commands: (key: string) => Command[]): Placeholder => {
    const id = `${prefix}${name}:${size}`
    return { draw: () => id, data: { id, commands: () => commands(id) } }
  }
  const collection = (name: string, command: string, wordsAt: (index: number) => Word | Command): Placeholder =>
    shared(name, (id) => batches([command, id], size, wordsAt))
  /** A key for each connection. */
  const own = (name: string, commands?: (key: string) => Command[]): Placeholder => {
    const names = range(connectionCount).map((connection) => `${prefix}${name}:${connection}`)
    const draw: Placeholder['draw'] = ({ connection }) => names[connection]!
    return commands ? { draw, data: { id: names.at(-1)!, commands: () => names.flatMap(commands) } } : { draw }
  }
  const entries = (id: string, count: number): Command[] =>
    inTransactions(range(count).map((index) => ['XADD', id, `${index + 1}-1`, 'field', value()]))
  /** Any of more keys of the row's size than a node caches. */
  const uncached = (name: string, commands: (key: string) => Command[]): Placeholder => {
    const names = range(UNCACHED_COUNT).map((index) => `${prefix}${name}:${size}:${index}`)
    return {
      draw: () => names[randomBelow(names.length)]!,
      data: { id: names[0]!, commands: () => names.flatMap(commands) }
    }
  }
  const string = (id: string): Command[] => [['SET', id, randomText(size)]]
  // Kvrocks has a type for bitmaps, which `SET` would not create. It stores only the fragments of 1 KiB with bits.
  const bitmap = (id: string): Command[] =>
    batches(['BITFIELD', id], Math.ceil(size / 1024), (index) => {
      const offset = 8 * (Math.min(size, 1024 * (index + 1)) - 1)
      return ['SET', 'u8', offset, 1 + randomBelow(255)]
    })
  const scripts = Object.entries(SCRIPTS).flatMap(([name, source]): Array<[string, Placeholder]> => {
    const sha = hash('sha1', source)
    return [
      [name, { draw: () => source }],
      [`${name}-sha`, { draw: () => sha, data: { id: sha, commands: () => [['SCRIPT', 'LOAD', source]] } }]
    ]
  })

  return {
    // Keys with small values.
    key: { draw: key, data: keyData },
    '100-keys': several(inputs.size(100), key),
    '10-pairs': several(PAGE_COUNT, () => [key(), value()]),
    // Three digits match 111 keys, as `key:123*` does.
    '111-keys*': { draw: () => `${prefix}key:${100 + randomBelow(Math.floor(keyCount / 100) - 100)}*` },
    // Too many prefixes for a round to list one twice, so none is cached.
    'new-prefix*': {
      draw: ({ serial }) =>
        `${prefix}key:${Math.floor(keyCount / 10) + ((7919 * serial) % Math.floor(0.9 * keyCount))}*`
    },
    '*suffix': { draw: () => `*y:${randomBelow(keyCount)}` },
    cached: {
      draw: () => `${prefix}cached:${randomBelow(cachedCount)}`,
      data: {
        id: 'cached',
        commands: () => range(cachedCount).map((index) => ['SET', `${prefix}cached:${index}`, value(), 'EX', 86_400])
      }
    },
    counter: { draw: () => `${prefix}counter:${randomBelow(cachedCount)}` },
    missing: { draw: ({ serial }) => `${prefix}missing:${serial}` },
    fresh: { draw: ({ serial }) => `${prefix}fresh:${serial}` },
    other: { draw: ({ serial }) => `${prefix}other:${serial}` },
    own: own('own'),
    result: own('result'),

    // Keys of the row's size. `set2` shares half of its elements with `set`, and so on.
    string: shared('string', string),
    'any-string': uncached('string', string),
    log: { draw: () => `${prefix}log`, reset: () => [['SET', `${prefix}log`, randomText(size)]] },
    bitmap: shared('bitmap', bitmap),
    bitmap2: shared('bitmap2', bitmap),
    'any-bitmap': uncached('bitmap', bitmap),
    hash: collection('hash', 'HSET', (index) => [memberAt(index), value()]),
    list: collection('list', 'RPUSH', memberAt),
    deque: collection('deque', 'RPUSH', value),
    set: collection('set', 'SADD', memberAt),
    set2: collection('set2', 'SADD', (index) => memberAt(index + (size >> 1))),
    pool: collection('pool', 'SADD', memberAt),
    zset: collection('zset', 'ZADD', (index) => [index, memberAt(index)]),
    zset2: collection('zset2', 'ZADD', (index) => [index, memberAt(index + (size >> 1))]),
    board: collection('board', 'ZADD', (index) => [index, memberAt(index)]),
    heap: collection('heap', 'ZADD', (index) => [index, memberAt(index)]),
    hll: collection('hll', 'PFADD', memberAt),
    hll2: collection('hll2', 'PFADD', (index) => memberAt(index + (size >> 1))),
    places: collection('places', 'GEOADD', (index) => [...placeAt(index), memberAt(index)]),
    stream: shared('stream', (id) => entries(id, size)),
    events: shared('events', (id) => entries(id, size)),
    // Streams with the group `group`: one with pending entries, and one of a single entry for each connection.
    pending: shared('pending', (id) => [
      ...entries(id, size),
      ['XGROUP', 'CREATE', id, 'group', 0],
      ['XREADGROUP', 'GROUP', 'group', 'worker', 'COUNT', size, 'STREAMS', id, '>']
    ]),
    inbox: own('inbox', (id) => [['DEL', id], ...entries(id, 1), ['XGROUP', 'CREATE', id, 'group', 0]]),
    queue: { draw: ({ connection }) => `queue:{${prefix}${connection}}:` },
    backlog: {
      draw: () => `queue:{${prefix}backlog${size}}:`,
      data: {
        id: `backlog${size}`,
        commands: () => batches(['QUEUE.ADD', `queue:{${prefix}backlog${size}}:`, 0, 1, 0], size, (at) => [at, '{}'])
      }
    },

    // Arguments.
    value: { draw: value },
    bytes: { draw: () => randomText(size) },
    size: { draw: () => size },
    member: { draw: ({ index }) => memberAt(index) },
    'any-member': { draw: member },
    '10-members': several(PAGE_COUNT, member),
    '10-fields': several(PAGE_COUNT, () => [member(), value()]),
    new: { draw: ({ serial }) => `n${serial}` },
    serial: { draw: ({ serial }) => serial },
    index: { draw: ({ index }) => index },
    'index+9': { draw: ({ index }) => index + PAGE_COUNT - 1 },
    '[member': { draw: ({ index }) => `[${memberAt(index)}` },
    '[member+9': { draw: ({ index }) => `[${memberAt(index + PAGE_COUNT - 1)}` },
    id: { draw: ({ index }) => `${index + 1}-1` },
    'id-before': { draw: ({ index }) => `${index}-1` },
    offset: { draw: () => randomBelow(8 * (size - 1)) },
    bit: { draw: () => randomBelow(2) },
    place: { draw: ({ index }) => placeAt(index) },
    // The circle has about a page of places.
    radius: { draw: () => [Math.ceil(50_000 * Math.sqrt(PAGE_COUNT / size)), 'm'] },
    'in-a-day': { draw: () => Math.floor(Date.now() / 1000) + 86_400 },
    'in-a-day-ms': { draw: () => Date.now() + 86_400_000 },
    ...Object.fromEntries(scripts)
  }
}
