/** Unions, intersections and differences of sorted sets. A plain set counts as one whose scores are all 1. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX } from '../errors.ts'
import { HashTable } from '../types/hash-table.ts'
import { COST } from '../work-meter.ts'
import { atLeast, parseDouble, integer, word } from './arguments.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { scoredAt, scoredReply, sortedSetAt, storeScored } from './sorted-set-ranges.ts'
import type { Scored } from './sorted-set-ranges.ts'

interface Input {
  readonly size: number
  weight: number
  at(rank: number): Scored
  scoreOf(member: ByteString): number | undefined
}

type Aggregate = (left: number, right: number) => number

interface Operands {
  readonly inputs: Input[]
  aggregate: Aggregate
  withScores: boolean
  limit: number
}

/** Turns NaN, which results from infinity times 0 or infinity minus infinity, into the score 0. */
const orZero = (score: number): number => score || 0
const sum: Aggregate = (left, right) => orZero(left + right)
const AGGREGATES = new Map<string, Aggregate>([
  ['sum', sum],
  ['min', (left, right) => (right < left ? right : left)],
  ['max', (left, right) => (right > left ? right : left)]
])

function inputAt(key: ByteString, context: Context): Input {
  if (context.keys.find(key)?.type !== 'set') {
    const set = sortedSetAt(key, context)
    return { size: set.size, weight: 1, at: (rank) => scoredAt(set, rank), scoreOf: (member) => set.scoreOf(member) }
  }
  const table = new HashTable(context.keys.openOrCreate(key, 'set'))
  return {
    size: table.size,
    weight: 1,
    at: (rank) => [table.at(rank)[0], 1],
    scoreOf: (member) => (table.get(member) === undefined ? undefined : 1)
  }
}

/**
 * The keys of a command's input sets.
 * @param args the command's arguments, starting at `numkeys`. `parseOperands` takes the same
 */
function inputKeys(name: string, args: Args): Args {
  const count = integer(args[0])
  if (count < 1) throw new CommandError(`ERR at least 1 input key is needed for '${name.toLowerCase()}' command`)
  if (count >= args.length) throw new CommandError(SYNTAX)
  return args.slice(1, 1 + count)
}

function weightOf(arg: ByteString | undefined): number {
  const weight = parseDouble(arg ?? '')
  if (weight === undefined) throw new CommandError('ERR weight value is not a float')
  return weight
}

function parseOperands(name: string, args: Args, context: Context, allowed: readonly string[]): Operands {
  const inputs = inputKeys(name, args).map((key) => inputAt(key, context))
  const operands: Operands = { inputs, aggregate: sum, withScores: false, limit: Infinity }
  for (let at = 1 + inputs.length; at < args.length; at++) {
    const option = allowed.find((each) => each === word(args[at]))
    const aggregate = AGGREGATES.get(word(args[at + 1]))
    if (option === 'withscores') operands.withScores = true
    else if (option === 'limit') operands.limit = atLeast(0, args[++at], "ERR LIMIT can't be negative") || Infinity
    else if (option === 'weights' && at + inputs.length < args.length)
      for (const input of inputs) input.weight = weightOf(args[++at])
    else if (option === 'aggregate' && aggregate !== undefined) [operands.aggregate, at] = [aggregate, at + 1]
    else throw new CommandError(SYNTAX)
  }
  return operands
}

/** Sorts the input sets by size. Redis adds scores in this order, which decides how a sum is rounded. */
const smallestFirst = (inputs: readonly Input[]): Input[] => inputs.toSorted((left, right) => left.size - right.size)

function union({ inputs, aggregate }: Operands): Scored[] {
  const scores = new Map<ByteString, number>()
  for (const input of smallestFirst(inputs))
    for (let rank = 0; rank < input.size; rank++) {
      const [member, score] = input.at(rank)
      const [known, weighted] = [scores.get(member), orZero(score * input.weight)]
      scores.set(member, known === undefined ? weighted : aggregate(known, weighted))
    }
  return [...scores]
}

function intersection({ inputs, aggregate, limit }: Operands): Scored[] {
  const [first, ...others] = smallestFirst(inputs) as [Input, ...Input[]]
  const members: Scored[] = []
  for (let rank = 0; rank < first.size && members.length < limit; rank++) {
    const [member, score] = first.at(rank)
    let total = orZero(score * first.weight)
    const isInAll = others.every((other) => {
      const found = other.scoreOf(member)
      if (found !== undefined) total = aggregate(total, found * other.weight)
      return found !== undefined
    })
    if (isInAll) members.push([member, total])
  }
  return members
}

function difference({ inputs }: Operands): Scored[] {
  const first = inputs[0]!
  const others = inputs.slice(1).filter(({ size }) => size > 0)
  const members: Scored[] = []
  for (let rank = 0; rank < first.size; rank++) {
    const scored = first.at(rank)
    if (others.every((other) => other.scoreOf(scored[0]) === undefined)) members.push(scored)
  }
  return members
}

const byScore = (left: Scored, right: Scored): number => left[1] - right[1] || (left[0] < right[0] ? -1 : 1)

/** Declares a command that combines sorted sets, and its `STORE` variant. */
function combineCommands(name: string, what: string, combine: (operands: Operands) => Scored[]): Command[] {
  const isWeighted = combine !== difference
  const options = isWeighted ? ['weights', 'aggregate'] : []
  const syntax = `numkeys key [key ...]${isWeighted ? ' [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX]' : ''}`
  const storing = `${name}STORE`
  return [
    readCommand(
      `${name} ${syntax} [WITHSCORES]`,
      -3,
      `Returns the ${what} of sorted sets`,
      (_key, args, context) => {
        const operands = parseOperands(name, args, context, [...options, 'withscores'])
        const members = combine(operands)
        context.keys.work.spendOnSort(members.length, COST.item)
        return scoredReply(members.sort(byScore), operands.withScores)
      },
      { keys: (args) => inputKeys(name, args) }
    ),
    writeCommand(
      `${storing} destination ${syntax}`,
      -4,
      `Stores the ${what} of sorted sets`,
      (key, args, context) =>
        storeScored(key, combine(parseOperands(storing, args.slice(1), context, options)), context),
      { keys: (args) => [...args.slice(0, 1), ...inputKeys(storing, args.slice(1))] }
    )
  ]
}

export const SORTED_SET_ALGEBRA_COMMANDS: readonly Command[] = [
  ...combineCommands('ZUNION', 'union', union),
  ...combineCommands('ZINTER', 'intersection', intersection),
  ...combineCommands('ZDIFF', 'difference', difference),
  readCommand(
    'ZINTERCARD numkeys key [key ...] [LIMIT limit]',
    -3,
    'Counts the members of the intersection of sorted sets',
    (_key, args, context) => intersection(parseOperands('ZINTERCARD', args, context, ['limit'])).length,
    { keys: (args) => inputKeys('ZINTERCARD', args) }
  )
]
