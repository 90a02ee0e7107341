import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX } from '../errors.ts'
import type { Reply } from '../reply.ts'
import { decodeScore } from '../types/sorted-set.ts'
import type { SortedSet } from '../types/sorted-set.ts'
import { count, parseDouble, buildList, required, word } from './arguments.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { double, formatDouble } from './double.ts'
import { randomArguments, randomRanks, scan } from './members.ts'
import { SORTED_SET_ALGEBRA_COMMANDS } from './sorted-set-algebra.ts'
import { scoredAt, scoredReply, SORTED_SET_RANGE_COMMANDS, sortedSetAt } from './sorted-set-ranges.ts'
import type { Scored } from './sorted-set-ranges.ts'
import { blockingPop, multiPopCommands } from './pops.ts'
import type { Poppable } from './pops.ts'

const SORTED_SETS: Poppable = {
  type: 'zset',
  ends: ['min', 'max'],
  pop(key, isLast, wanted, context) {
    const set = sortedSetAt(key, context)
    return set.size > 0 ? pop(set, isLast, wanted).map(pairReply) : undefined
  }
}
const ADD_OPTIONS = new Set(['nx', 'xx', 'gt', 'lt', 'ch', 'incr'])

const scoreReply = (score: number | undefined): Reply => (score === undefined ? null : double(score))
const pairReply = ([member, score]: Scored): Reply[] => [member, double(score)]

function additions(args: Args): { readonly options: ReadonlySet<string>; readonly members: Scored[] } {
  const options = new Set<string>()
  let first = 0
  while (ADD_OPTIONS.has(word(args[first]))) options.add(word(args[first++]))
  const length = (args.length - first) / 2
  if (length === 0 || !Number.isInteger(length)) throw new CommandError(SYNTAX)
  if (options.has('nx') && options.has('xx'))
    throw new CommandError('ERR XX and NX options at the same time are not compatible')
  if (Number(options.has('nx')) + Number(options.has('gt')) + Number(options.has('lt')) > 1)
    throw new CommandError('ERR GT, LT, and/or NX options at the same time are not compatible')
  if (options.has('incr') && length > 1)
    throw new CommandError('ERR INCR option supports a single increment-element pair')
  const members = buildList(length, (at): Scored => {
    const score = parseDouble(required(args[first + 2 * at]))
    if (score === undefined) throw new CommandError('ERR value is not a valid float')
    return [required(args[first + 2 * at + 1]), score]
  })
  return { options, members }
}

/** Runs `ZADD`. @param args the arguments after the key */
export function addMembers(key: ByteString, args: Args, context: Context): Reply {
  const { options, members } = additions(args)
  const set = sortedSetAt(key, context)
  const scores = new Map<ByteString, number>()
  let counted = 0
  for (const [member, given] of members) {
    const old = scores.get(member) ?? set.scoreOf(member)
    if (options.has(old === undefined ? 'xx' : 'nx')) continue
    const score = old !== undefined && options.has('incr') ? old + given : given
    if (Number.isNaN(score)) throw new CommandError('ERR resulting score is not a number (NaN)')
    if (old !== undefined && ((options.has('gt') && score <= old) || (options.has('lt') && score >= old))) continue
    if (old === undefined || (options.has('ch') && score !== old)) counted++
    scores.set(member, score)
  }
  set.setAll(scores)
  return options.has('incr') ? scoreReply([...scores.values()][0]) : counted
}

function pop(set: SortedSet, isLast: boolean, wanted: number): Scored[] {
  const { size } = set
  const members = buildList(Math.min(wanted, size), (at) => scoredAt(set, isLast ? size - 1 - at : at))
  set.deleteAt(isLast ? size - members.length : 0, members.length)
  return members
}

/** Declares a command that pops from one end, and its blocking variant. */
function definePop(name: string, isLast: boolean): Command[] {
  const score = `the ${isLast ? 'highest' : 'lowest'} score`
  return [
    writeCommand(`${name} key [count]`, -2, `Removes and returns the members with ${score}s`, (key, args, context) => {
      if (args.length > 2) throw new CommandError(SYNTAX)
      const wanted = args.length === 2 ? count(args[1]) : undefined
      const members = pop(sortedSetAt(key, context), isLast, wanted ?? 1)
      return wanted === undefined ? members.flatMap(pairReply) : scoredReply(members, true)
    }),
    blockingPop(
      `B${name}`,
      `Removes and returns the member with ${score} of one of the sorted sets`,
      SORTED_SETS,
      isLast
    )
  ]
}

const rankCommand = (name: string, isReverse: boolean): Command =>
  readCommand(
    `${name} key member`,
    3,
    `Returns the rank of a member, counted from the ${isReverse ? 'highest' : 'lowest'} score`,
    (key, [, member = ''], context) => {
      const set = sortedSetAt(key, context)
      const score = set.scoreOf(member)
      if (score === undefined) return null
      const rank = set.rankOf(score, member)
      return isReverse ? set.size - 1 - rank : rank
    }
  )

function randomMembers(key: ByteString, args: Args, context: Context): Reply {
  const wanted = args.length > 1 ? randomArguments(args, 'withscores') : undefined
  const set = sortedSetAt(key, context)
  const members = randomRanks(set.size, wanted?.count ?? 1, context).map((rank) => scoredAt(set, rank))
  return wanted === undefined ? (members[0]?.[0] ?? null) : scoredReply(members, wanted.hasOption)
}

export const SORTED_SET_COMMANDS: readonly Command[] = [
  writeCommand(
    'ZADD key [NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]',
    -4,
    'Adds members to a sorted set, or changes their scores',
    (key, args, context) => addMembers(key, args.slice(1), context)
  ),
  writeCommand('ZINCRBY key increment member', 4, 'Adds a number to the score of a member', (key, args, context) =>
    addMembers(key, ['incr', ...args.slice(1)], context)
  ),
  writeCommand('ZREM key member [member ...]', -3, 'Removes members', (key, args, context) => {
    const set = sortedSetAt(key, context)
    return args.slice(1).filter((member) => set.delete(member)).length
  }),
  readCommand('ZCARD key', 2, 'Returns the number of members', (key, _args, context) => sortedSetAt(key, context).size),
  readCommand('ZSCORE key member', 3, 'Returns the score of a member', (key, args, context) =>
    scoreReply(sortedSetAt(key, context).scoreOf(required(args[1])))
  ),
  readCommand('ZMSCORE key member [member ...]', -3, 'Returns the scores of members', (key, args, context) => {
    const set = sortedSetAt(key, context)
    return args.slice(1).map((member) => scoreReply(set.scoreOf(member)))
  }),
  rankCommand('ZRANK', false),
  rankCommand('ZREVRANK', true),
  ...definePop('ZPOPMIN', false),
  ...definePop('ZPOPMAX', true),
  ...multiPopCommands('ZMPOP', 'Removes and returns members of the first sorted set that has any', SORTED_SETS),
  readCommand('ZRANDMEMBER key [count [WITHSCORES]]', -2, 'Returns members of a sorted set by chance', randomMembers),
  readCommand(
    'ZSCAN key cursor [MATCH pattern] [COUNT count]',
    -3,
    'Returns the next members of a sorted set with their scores',
    (_key, args, context) =>
      scan('zset', args, context, (found) =>
        found.flatMap(([member, score]) => [member, formatDouble(decodeScore(score))])
      )
  ),
  ...SORTED_SET_RANGE_COMMANDS,
  ...SORTED_SET_ALGEBRA_COMMANDS
]
