/** The commands that read, count, copy or remove a range of a sorted set. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX } from '../errors.ts'
import type { Reply } from '../reply.ts'
import { SortedSet } from '../types/sorted-set.ts'
import { integer, buildList, parseLenientDouble, ranks, required, word } from './arguments.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { double } from './double.ts'

export type Scored = readonly [member: ByteString, score: number]

type Order = 'rank' | 'score' | 'lex'
/** A parsed range, as a function that returns its ranks in a set: `from` inclusive, `to` exclusive. */
type Range = (set: SortedSet) => readonly [from: number, to: number]
/** One end of a range, as a function that counts the set's members before it. */
type Bound = (set: SortedSet) => number

/** Opens the sorted set at a key. An absent key gives an empty set, and is created only if that set is changed. */
export const sortedSetAt = (key: ByteString, { keys }: Context): SortedSet =>
  new SortedSet(keys.openOrCreate(key, 'zset'))

export const scoredAt = (set: SortedSet, rank: number): Scored => [set.memberAt(rank), set.scoreAt(rank)]

export function scoredReply(members: readonly Scored[], withScores: boolean): Reply {
  if (!withScores) return members.map(([member]) => member)
  const flat: Reply[] = []
  for (const [member, score] of members) flat.push(member, double(score))
  return { kind: 'pairs', flat }
}

/** Stores the members as a sorted set, replacing a key of any type. @returns the number of members */
export function storeScored(key: ByteString, members: readonly Scored[], context: Context): number {
  context.keys.delete(key)
  sortedSetAt(key, context).setAll(new Map(members))
  return members.length
}

function scoreBound(arg: ByteString, isUpper: boolean): Bound {
  const isOpen = arg.startsWith('(')
  const score = parseLenientDouble(arg.slice(Number(isOpen)))
  if (score === undefined) throw new CommandError('ERR min or max is not a float')
  return (set) => set.rankOfScore(score, isOpen !== isUpper)
}

function lexBound(arg: ByteString, isUpper: boolean): Bound {
  if (arg === '-' || arg === '+') return (set) => (arg === '-' ? 0 : set.size)
  const isOpen = arg.startsWith('(')
  if (!isOpen && !arg.startsWith('[')) throw new CommandError('ERR min or max not valid string range item')
  const first = arg.slice(1) + (isOpen === isUpper ? '' : '\0')
  return (set) => {
    let low = 0
    for (let high = set.size; low < high;) {
      const middle = Math.floor((low + high) / 2)
      if (set.memberAt(middle) < first) low = middle + 1
      else high = middle
    }
    return low
  }
}

/**
 * Parses a range by rank, score or member.
 * @param args the key and the two bounds, in the direction in which members are returned
 */
function parseRange(order: Order, [, first = '', last = '']: Args, isReverse = false): Range {
  if (order === 'rank') {
    const [start, stop] = [integer(first), integer(last)]
    return ({ size }) => {
      const [from, to] = ranks(start, stop, size)
      return isReverse ? [size - to, size - from] : [from, to]
    }
  }
  const bound = order === 'score' ? scoreBound : lexBound
  const [lower, upper] = [bound(isReverse ? last : first, false), bound(isReverse ? first : last, true)]
  return (set) => {
    const from = lower(set)
    return [from, Math.max(from, upper(set))]
  }
}

/**
 * The variant of a range command: the options that its name implies, such as the reverse order of `ZREVRANGE`. The
 * command's arguments supply the other options.
 */
interface Form {
  readonly order?: Order
  readonly isReverse?: boolean
  readonly isStored?: boolean
}

interface Selection {
  readonly withScores: boolean
  map<Element>(elementAt: (set: SortedSet, rank: number) => Element): Element[]
}

function select(args: Args, context: Context, form: Form): Selection {
  let { order, isReverse } = form
  let [withScores, offset, limit] = [false, 0, -1]
  for (let at = 3; at < args.length; at++) {
    const option = word(args[at])
    if (option === 'withscores' && form.isStored !== true) withScores = true
    else if (option === 'limit' && at + 2 < args.length) [offset, limit] = [integer(args[++at]), integer(args[++at])]
    else if (option === 'rev' && isReverse === undefined) isReverse = true
    else if (option === 'byscore' && order === undefined) order = 'score'
    else if (option === 'bylex' && order === undefined) order = 'lex'
    else throw new CommandError(SYNTAX)
  }
  order ??= 'rank'
  if (order === 'rank' && limit !== -1)
    throw new CommandError(`${SYNTAX}, LIMIT is only supported in combination with either BYSCORE or BYLEX`)
  if (order === 'lex' && withScores)
    throw new CommandError(`${SYNTAX}, WITHSCORES not supported in combination with BYLEX`)
  if (order === 'rank') offset = 0
  const range = parseRange(order, args, isReverse)
  const set = sortedSetAt(required(args[0]), context)
  const [from, to] = range(set)
  const length = offset < 0 ? 0 : Math.min(to - from - offset, limit < 0 ? Infinity : limit)
  const rankAt = (at: number): number => (isReverse === true ? to - 1 - offset - at : from + offset + at)
  return { withScores, map: (elementAt) => buildList(length, (at) => elementAt(set, rankAt(at))) }
}

const rangeCommand = (usage: string, what: string, form: Form): Command =>
  readCommand(usage, -4, `Returns the members ${what}`, (_key, args, context) => {
    const selection = select(args, context, form)
    return selection.withScores
      ? scoredReply(selection.map(scoredAt), true)
      : selection.map((set, rank) => set.memberAt(rank))
  })

const countCommand = (name: string, what: string, order: Order): Command =>
  readCommand(`${name} key min max`, 4, `Counts the members ${what}`, (key, args, context) => {
    const [from, to] = parseRange(order, args)(sortedSetAt(key, context))
    return to - from
  })

const removeRangeCommand = (usage: string, what: string, order: Order): Command =>
  writeCommand(usage, 4, `Removes the members ${what}`, (key, args, context) => {
    const range = parseRange(order, args)
    const set = sortedSetAt(key, context)
    const [from, to] = range(set)
    set.deleteAt(from, to - from)
    return to - from
  })

const [BY_RANK, BY_SCORE, BY_LEX] = ['between two ranks', 'between two scores', 'between two strings']
const LIMIT = '[LIMIT offset count]'

export const SORTED_SET_RANGE_COMMANDS: readonly Command[] = [
  rangeCommand(`ZRANGE key start stop [BYSCORE|BYLEX] [REV] ${LIMIT} [WITHSCORES]`, 'in a range', {}),
  rangeCommand('ZREVRANGE key start stop [WITHSCORES]', `${BY_RANK}, highest first`, {
    order: 'rank',
    isReverse: true
  }),
  rangeCommand(`ZRANGEBYSCORE key min max [WITHSCORES] ${LIMIT}`, BY_SCORE, { order: 'score', isReverse: false }),
  rangeCommand(`ZREVRANGEBYSCORE key max min [WITHSCORES] ${LIMIT}`, `${BY_SCORE}, highest first`, {
    order: 'score',
    isReverse: true
  }),
  rangeCommand(`ZRANGEBYLEX key min max ${LIMIT}`, BY_LEX, { order: 'lex', isReverse: false }),
  rangeCommand(`ZREVRANGEBYLEX key max min ${LIMIT}`, `${BY_LEX}, highest first`, { order: 'lex', isReverse: true }),
  writeCommand(
    `ZRANGESTORE destination source start stop [BYSCORE|BYLEX] [REV] ${LIMIT}`,
    -5,
    'Stores the members in a range under another key',
    (key, args, context) => storeScored(key, select(args.slice(1), context, { isStored: true }).map(scoredAt), context),
    { keys: [1, 2, 1] }
  ),
  countCommand('ZCOUNT', BY_SCORE, 'score'),
  countCommand('ZLEXCOUNT', BY_LEX, 'lex'),
  removeRangeCommand('ZREMRANGEBYRANK key start stop', BY_RANK, 'rank'),
  removeRangeCommand('ZREMRANGEBYSCORE key min max', BY_SCORE, 'score'),
  removeRangeCommand('ZREMRANGEBYLEX key min max', BY_LEX, 'lex')
]
