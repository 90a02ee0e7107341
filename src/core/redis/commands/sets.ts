/** The Redis set commands. A set is stored as one `HashTable`, whose values are empty. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX } from '../errors.ts'
import type { Reply } from '../reply.ts'
import { HashTable } from '../types/hash-table.ts'
import { atLeast, parseBigint, count, buildList, required, word } from './arguments.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { randomArguments, randomRanks, scan } from './members.ts'

/**
 * A set of up to this many integers is returned in ascending order, as in Redis. Applications and their tests rely on
 * that.
 */
const ASCENDING_COUNT_MAX = 512
const ALL = { keys: [1, -1, 1] } as const

/** Opens the set at a key. It is empty if the key is absent. */
const setAt = (key: ByteString, { keys }: Context): HashTable => new HashTable(keys.openOrCreate(key, 'set'))
const has = (set: HashTable, member: ByteString): boolean => set.get(member) !== undefined
const membersOf = (set: HashTable): ByteString[] => buildList(set.size, (rank) => set.at(rank)[0])
const add = (set: HashTable, members: Args): number => set.setAll(new Map(members.map((member) => [member, ''])), false)

function inOrder(members: Args): Args {
  if (members.length > ASCENDING_COUNT_MAX || members.some((member) => parseBigint(member) === undefined))
    return members
  return members
    .map(BigInt)
    .sort((left, right) => (left < right ? -1 : Number(left > right)))
    .map(String)
}

const setReply = (members: Args): Reply => ({ kind: 'set', flat: inOrder(members) })

function intersection(sets: readonly HashTable[], countMax = Infinity): ByteString[] {
  const [smallest, ...others] = sets.toSorted((left, right) => left.size - right.size) as [HashTable, ...HashTable[]]
  const found: ByteString[] = []
  for (let rank = 0; rank < smallest.size && found.length < countMax; rank++) {
    const [member] = smallest.at(rank)
    if (others.every((other) => has(other, member))) found.push(member)
  }
  return found
}

const union = (sets: readonly HashTable[]): ByteString[] => [...new Set(sets.flatMap(membersOf))]

function difference([first, ...rest]: readonly HashTable[]): ByteString[] {
  const others = rest.filter(({ size }) => size > 0)
  return membersOf(first!).filter((member) => !others.some((other) => has(other, member)))
}

/** Declares a command that combines sets, and its `STORE` variant. */
function combineCommands(
  name: string,
  result: string,
  combine: (sets: readonly HashTable[]) => ByteString[]
): Command[] {
  const combined = (keys: Args, context: Context): ByteString[] => combine(keys.map((key) => setAt(key, context)))
  return [
    readCommand(
      `${name} key [key ...]`,
      -2,
      `Returns ${result}`,
      (_key, args, context) => setReply(combined(args, context)),
      ALL
    ),
    writeCommand(
      `${name}STORE destination key [key ...]`,
      -3,
      `Stores ${result}`,
      (destination, args, context) => {
        const members = combined(args.slice(1), context)
        context.keys.delete(destination)
        return add(setAt(destination, context), members)
      },
      ALL
    )
  ]
}

/** Returns the keys of `SINTERCARD`, whose first argument is their number. */
function countedKeys(args: Args): Args {
  const keyCount = atLeast(1, args[0], 'ERR numkeys should be greater than 0')
  if (keyCount >= args.length) throw new CommandError("ERR Number of keys can't be greater than number of args")
  return args.slice(1, 1 + keyCount)
}

function countCommon(_key: ByteString, args: Args, context: Context): Reply {
  const keys = countedKeys(args)
  let limit = 0
  for (let at = 1 + keys.length; at < args.length; at += 2) {
    if (word(args[at]) !== 'limit') throw new CommandError(SYNTAX)
    limit = atLeast(0, args[at + 1], "ERR LIMIT can't be negative")
  }
  return intersection(
    keys.map((key) => setAt(key, context)),
    limit || Infinity
  ).length
}

function move(from: ByteString, [, to = '', member = '']: Args, context: Context): Reply {
  if (context.keys.find(from) === undefined) return 0
  const [source, target] = [setAt(from, context), setAt(to, context)]
  if (from === to) return Number(has(source, member))
  if (!source.delete(member)) return 0
  add(target, [member])
  return 1
}

function pop(key: ByteString, args: Args, context: Context): Reply {
  if (args.length > 2) throw new CommandError(SYNTAX)
  const wanted = args.length === 2 ? count(args[1]) : 1
  const set = setAt(key, context)
  const ranks = randomRanks(set.size, wanted, context)
  const members = ranks.map((rank) => set.at(rank)[0])
  if (ranks.length === set.size) set.deleteAt(0, set.size)
  else for (const rank of ranks.sort((left, right) => right - left)) set.deleteAt(rank)
  return args.length === 2 ? setReply(members) : (members[0] ?? null)
}

function randomMembers(key: ByteString, args: Args, context: Context): Reply {
  if (args.length > 2) throw new CommandError(SYNTAX)
  const wanted = args.length === 2 ? randomArguments(args).count : 1
  const set = setAt(key, context)
  const members = randomRanks(set.size, wanted, context).map((rank) => set.at(rank)[0])
  return args.length === 1 ? (members[0] ?? null) : wanted >= set.size ? inOrder(members) : members
}

export const SET_COMMANDS: readonly Command[] = [
  writeCommand('SADD key member [member ...]', -3, 'Adds members to a set', (key, args, context) =>
    add(setAt(key, context), args.slice(1))
  ),
  writeCommand('SREM key member [member ...]', -3, 'Removes members from a set', (key, args, context) => {
    const set = setAt(key, context)
    return args.slice(1).filter((member) => set.delete(member)).length
  }),
  writeCommand('SMOVE source destination member', 4, 'Moves a member from one set to another', move, {
    keys: [1, 2, 1]
  }),
  writeCommand('SPOP key [count]', -2, 'Removes and returns members of a set by chance', pop),
  readCommand('SRANDMEMBER key [count]', -2, 'Returns members of a set by chance', randomMembers),
  readCommand('SCARD key', 2, 'Counts the members of a set', (key, _args, context) => setAt(key, context).size),
  readCommand('SISMEMBER key member', 3, 'Returns whether a set has a member', (key, [, member], context) =>
    Number(has(setAt(key, context), required(member)))
  ),
  readCommand(
    'SMISMEMBER key member [member ...]',
    -3,
    'Returns which of these members a set has',
    (key, args, context) => {
      const set = setAt(key, context)
      return args.slice(1).map((member) => Number(has(set, member)))
    }
  ),
  readCommand('SMEMBERS key', 2, 'Returns all members of a set', (key, _args, context) =>
    setReply(membersOf(setAt(key, context)))
  ),
  readCommand(
    'SSCAN key cursor [MATCH pattern] [COUNT count]',
    -3,
    'Returns the next members of a set',
    (_key, args, context) => scan('set', args, context, (found) => inOrder(found.map(([member]) => member)))
  ),
  ...combineCommands('SINTER', 'the members that are in all of the sets', intersection),
  ...combineCommands('SUNION', 'the members that are in any of the sets', union),
  ...combineCommands('SDIFF', 'the members of the first set that are in none of the others', difference),
  readCommand(
    'SINTERCARD numkeys key [key ...] [LIMIT limit]',
    -3,
    'Counts the members that are in all of the sets',
    countCommon,
    { keys: countedKeys }
  )
]
