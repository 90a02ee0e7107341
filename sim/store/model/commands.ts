/**
 * A reference implementation, on plain arrays, of the Redis commands that the workload `collections` sends. It is
 * written from the documentation of Redis, and shares no code with `src/core/redis`.
 */
import type { ValueType, Words } from '../../../protocols/kv/index.ts'
import type { Clock, Content, Keys, Pair, Reply } from './content.ts'
import { GROUP_COMMANDS, rankOfId, runGroupCommand } from './groups.ts'
import { RAISE, unpackScript } from './scripts.ts'

export type { Content, Keys, Reply }

export function parseReply(text: string): Reply {
  let at = 0
  const next = (): Reply => {
    const line = text.slice(at, text.indexOf('\r\n', at))
    const number = Number(line.slice(1))
    at += line.length + 2
    if (line[0] === ':') return number
    if (/^-(CONFLICT|ROLLBACK) /.test(line)) return line.split(' ', 3).join(' ')
    if (line[0] !== '$' && line[0] !== '*') return line.split(' ')[0]!
    if (number < 0) return null
    return line[0] === '*' ? Array.from({ length: number }, next) : text.slice(at, (at += number + 2) - 2)
  }
  return next()
}

class WrongTypeError extends Error {}

/** Gives a modelled Redis command access to its first key, and checks that the key holds the expected type. */
class TypedKeyAccessor {
  readonly keys: Keys
  readonly name: string
  readonly type: ValueType

  constructor(keys: Keys, name: string, type: ValueType) {
    this.keys = keys
    this.name = name
    this.type = type
  }

  get content(): Content | undefined {
    const content = this.keys.get(this.name)
    if (content !== undefined && content.type !== this.type) throw new WrongTypeError()
    return content
  }

  get pairs(): readonly Pair[] {
    return this.content?.pairs ?? []
  }

  other(name: string): TypedKeyAccessor {
    return new TypedKeyAccessor(this.keys, name, this.type)
  }

  find(name: string): string | undefined {
    return this.pairs.find((pair) => pair[0] === name)?.[1]
  }

  /** Replaces the key's elements. @returns their number */
  put(pairs: readonly Pair[], more: Partial<Content> = {}): number {
    const { type, content } = this
    const sorted = type === 'zset' ? pairs.toSorted((a, b) => Number(a[1]) - Number(b[1]) || order(a[0], b[0])) : pairs
    const isGone = pairs.length === 0 && (type !== 'stream' || content === undefined)
    this.keys.set(this.name, isGone ? undefined : { ...content, type, pairs: sorted, ...more })
    return pairs.length
  }

  /** Adds elements to the key. @returns how many are new */
  add(pairs: readonly Pair[]): number {
    const before = this.pairs
    return this.put([...new Map([...before, ...pairs])]) - before.length
  }

  remove(pairs: readonly Pair[]): readonly Pair[] {
    const gone = new Set(pairs)
    this.put(this.pairs.filter((pair) => !gone.has(pair)))
    return pairs
  }

  named(names: Words): Pair[] {
    return this.pairs.filter(([name]) => names.includes(name))
  }

  /** The elements from rank `start` to `stop`, inclusive. Negative ranks count from the end. */
  range(start: string, stop: string): Pair[] {
    const { pairs } = this
    const rank = (text: string): number => Number(text) + (Number(text) < 0 ? pairs.length : 0)
    return pairs.slice(Math.max(0, rank(start)), Math.max(0, rank(stop) + 1))
  }

  pop(isLast: boolean, count = 1): readonly Pair[] {
    return this.remove((isLast ? this.pairs.toReversed() : this.pairs).slice(0, count))
  }
}

const order = (a: string, b: string): number => Number(a > b) - Number(a < b)
const values = (pairs: readonly Pair[]): string[] => pairs.map((pair) => pair[1])
const unnamed = (words: Words): Pair[] => words.map((word) => ['', word])
const inPairs = (words: Words): Pair[] =>
  words.flatMap((word, at) => (at % 2 ? [[words[at - 1] ?? '', word] as const] : []))
const entries = (pairs: readonly Pair[]): Reply => pairs.map(([id, value]) => [id, ['f', value]])
const after = ({ pairs }: TypedKeyAccessor, id: string): Pair[] =>
  pairs.filter(([each]) => rankOfId(each) > rankOfId(id))
const listOf = (reply: Reply | undefined): string[] => (Array.isArray(reply) ? reply.map(String) : [])

/** Sorts the pairs into the order of the store's reply (`told`), for commands whose order Redis leaves unspecified. */
function ordered(pairs: readonly Pair[], told: Reply | undefined): Pair[] {
  const ranks = new Map(listOf(told).map((name, at) => [name, at]))
  return pairs.toSorted((a, b) => (ranks.get(a[0]) ?? ranks.size) - (ranks.get(b[0]) ?? ranks.size))
}

type Args = readonly [string, string, string, string, ...string[]]
/**
 * Runs one Redis command on the model.
 * @param told the store's reply, used only to settle what Redis leaves unspecified
 */
type Run = (key: TypedKeyAccessor, args: Args, told: Reply | undefined) => Reply

const size: Run = (key) => key.pairs.length
const removeNamed: Run = (key, names) => key.remove(key.named(names)).length

const popOfList =
  (isLast: boolean): Run =>
  (key, args) => {
    const popped = values(key.pop(isLast, Number(args.at(0) ?? 1)))
    return popped.length === 0 ? null : args.length > 0 ? popped : popped[0]!
  }

const popOfFirst =
  (isLast: boolean): Run =>
  (key, args) => {
    for (const name of [key.name, ...args.slice(0, -1)])
      for (const pair of key.other(name).pop(isLast)) return [name, ...(key.type === 'list' ? [pair[1]] : pair)]
    return null
  }

const move: Run = (key, [name, from, to]) => {
  const target = key.other(name)
  if (key.content === undefined) return null
  const { expiresAtMs } = target.content ?? {} // checks the target's type before the pop
  const moved = unnamed(values(key.pop(from === 'right'))) // new objects: a copied target may share them
  target.put(to === 'right' ? [...target.pairs, ...moved] : [...moved, ...target.pairs], { expiresAtMs })
  return values(moved)[0]!
}

function overwrite(key: TypedKeyAccessor, part: string, offset?: number): number {
  const [old = ''] = values(key.pairs)
  const at = offset ?? old.length
  const text = old.slice(0, at).padEnd(at, '\0') + part + old.slice(at + part.length)
  key.put(unnamed([text]))
  return text.length
}

function expire({ keys, name }: TypedKeyAccessor, expiresAtMs: number | undefined): number {
  const content = keys.get(name)
  if (content === undefined || (expiresAtMs ?? content.expiresAtMs) === undefined) return 0
  keys.set(name, { ...content, expiresAtMs })
  return 1
}

/** A value that moves to another partition expires at the same true time, but is still live when it arrives. */
function convertExpiry(content: Content, from: Clock, to: Clock): Content {
  if (content.expiresAtMs === undefined) return content
  return { ...content, expiresAtMs: Math.max(content.expiresAtMs - from.aheadMs + to.aheadMs, to.timeMs + 1) }
}

const COMMANDS: Readonly<Record<ValueType, Readonly<Record<string, Run>>>> = {
  string: {
    get: (key) => values(key.pairs)[0] ?? null,
    set: ({ keys, name }, args) => (keys.set(name, { type: 'string', pairs: unnamed(args) }), '+OK'),
    getrange: (key, [start, stop]) => (values(key.pairs)[0] ?? '').slice(Number(start), Number(stop) + 1),
    setrange: (key, [offset, part]) => overwrite(key, part, Number(offset)),
    append: (key, [part]) => overwrite(key, part),
    mget: ({ keys, name }, others) =>
      [name, ...others].map((each) => (keys.get(each)?.type === 'string' ? keys.get(each)!.pairs[0]![1] : null)),
    exists: ({ keys, name }, others) => [name, ...others].filter((each) => keys.get(each) !== undefined).length,
    mset({ keys, name }, args) {
      for (const [each, value] of inPairs([name, ...args])) keys.set(each, { type: 'string', pairs: unnamed([value]) })
      return '+OK'
    },
    keys: ({ keys }, _args, told) => keys.list(listOf(told)),
    type: ({ keys, name }) => `+${keys.get(name)?.type ?? 'none'}`,
    del({ keys, name }) {
      const count = Number(keys.get(name) !== undefined)
      keys.set(name, undefined)
      return count
    },
    rename({ keys, name }, [target]) {
      const content = keys.get(name)
      if (content === undefined) return '-ERR'
      keys.set(name, undefined)
      keys.set(target, convertExpiry(content, keys.clockOf(name), keys.clockOf(target)))
      return '+OK'
    },
    copy({ keys, name }, [target]) {
      if (name === target) return '-ERR'
      const content = keys.get(name)
      if (content !== undefined) keys.set(target, convertExpiry(content, keys.clockOf(name), keys.clockOf(target)))
      return Number(content !== undefined)
    },
    pexpire: (key, [ms]) => expire(key, key.keys.clockOf(key.name).timeMs + Number(ms)),
    persist: (key) => expire(key, undefined)
  },
  list: {
    rpush: (key, args) => key.put([...key.pairs, ...unnamed(args)]),
    lpush: (key, args) => key.put([...unnamed(args).reverse(), ...key.pairs]),
    lpop: popOfList(false),
    rpop: popOfList(true),
    blpop: popOfFirst(false),
    brpop: popOfFirst(true),
    lmove: move,
    blmove: move,
    llen: size,
    lrange: (key, [start, stop]) => values(key.range(start, stop)),
    lindex: (key, [at]) => key.pairs.at(Number(at))?.[1] ?? null,
    ltrim: (key, [start, stop]) => (key.put(key.range(start, stop)), '+OK'),
    lrem: (key, [, value]) => key.remove(key.pairs.filter((pair) => pair[1] === value)).length,
    lset: (key, [at, value]) =>
      key.pairs.at(Number(at)) === undefined ? '-ERR' : (key.put(key.pairs.with(Number(at), ['', value])), '+OK'),
    linsert(key, [, pivot, value]) {
      const at = values(key.pairs).indexOf(pivot)
      return key.content === undefined ? 0 : at < 0 ? -1 : key.put(key.pairs.toSpliced(at, 0, ['', value]))
    }
  },
  hash: {
    hset: (key, args) => key.add(inPairs(args)),
    hget: (key, [field]) => key.find(field) ?? null,
    hdel: removeNamed,
    hlen: size,
    hgetall: (key, _args, told) => ordered(key.pairs, told).flat()
  },
  set: {
    sadd: (key, members) => key.add(members.map((member) => [member, ''])),
    srem: removeNamed,
    scard: size,
    sismember: (key, members) => key.named(members).length,
    smembers: (key, _args, told) => ordered(key.pairs, told).map(([member]) => member),
    spop: (key, [count], told) => key.remove(ordered(key.pairs, told).slice(0, Number(count))).map(([member]) => member)
  },
  zset: {
    zadd: (key, args) => key.add(inPairs(args).map(([score, member]) => [member, score])),
    zrem: removeNamed,
    zcard: size,
    zscore: (key, [member]) => key.find(member) ?? null,
    zrank: (key, [member]) =>
      key.find(member) === undefined ? null : key.pairs.findIndex(([each]) => each === member),
    zrange: (key, [start, stop]) => key.range(start, stop).flat(),
    zpopmin: (key, [count]) => key.pop(false, Number(count)).flat(),
    bzpopmin: popOfFirst(false),
    zremrangebyrank: (key, [start, stop]) => key.remove(key.range(start, stop)).length
  },
  stream: {
    xadd(key, [, , value], told) {
      const { lastId = '0-0' } = key.content ?? {}
      if (typeof told !== 'string' || !/^\d+-\d+$/.test(told) || rankOfId(told) <= rankOfId(lastId))
        return `an id above ${lastId}`
      key.put([...key.pairs, [told, value]], { lastId: told })
      return told
    },
    xlen: size,
    xdel: removeNamed,
    xrange: (key) => entries(key.pairs),
    xtrim: (key, [, count]) => key.pop(false, Math.max(0, key.pairs.length - Number(count))).length,
    xread(key, [id]) {
      const found = after(key, id).slice(0, 2)
      return found.length === 0 ? null : [[key.name, entries(found)]]
    }
  }
}

const TYPES = Object.keys(COMMANDS) as ValueType[]

function runScript(keys: Keys, commands: readonly Words[], told: Reply | undefined): Reply {
  const each: ReadonlyArray<Reply | undefined> = Array.isArray(told) ? told : []
  const replies = commands.map((words, at) => runCommand(keys, words, each[at]))
  return commands.at(-1)?.[0] === RAISE ? '-ERR' : replies
}

/** Executes a Redis command on the reference model. Supports only the options that the simulated clients use. */
export function runCommand(keys: Keys, words: Words, told: Reply | undefined): Reply {
  const scripted = unpackScript(words)
  if (scripted !== undefined) return runScript(keys, scripted, told)
  const name = words[0] ?? ''
  if (GROUP_COMMANDS.includes(name)) return runGroupCommand(keys, words, told)
  const type = TYPES.find((each) => name in COMMANDS[each])
  if (type === undefined) return '-ERR'
  const [key = '', ...args] = words.slice(name === 'xread' ? -2 : 1)
  try {
    return COMMANDS[type][name]!(new TypedKeyAccessor(keys, key, type), args as unknown as Args, told)
  } catch (error) {
    if (error instanceof WrongTypeError) return '-WRONGTYPE'
    throw error
  }
}
