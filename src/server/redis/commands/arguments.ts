/** Reads arguments as Redis does, and throws its errors. */
import { DATABASE_MAX, INTEGER_MAX, INTEGER_MIN, integerOf, TIME_MS_MAX } from '../../../../protocols/kv/index.js'
import type { Expiry } from '../../../../protocols/kv/index.js'
import { CommandError, NOT_AN_INTEGER, SYNTAX, wrongArity } from '../errors.js'
import type { Reply } from '../resp/reply.js'
import type { Args, Context } from './command.js'

/** An error shows this many bytes of an argument. */
export const SHOWN_BYTES_MAX = 128

export const shown = (arg: Buffer | undefined): string => arg?.toString('utf8', 0, SHOWN_BYTES_MAX) ?? ''

/** A name or an option, in lower case. */
export const word = (arg: Buffer | undefined): string => arg?.toString('latin1', 0, SHOWN_BYTES_MAX).toLowerCase() ?? ''

/** The value of an option, which must be there. */
export function required(arg: Buffer | undefined): Buffer {
  if (arg === undefined) throw new CommandError(SYNTAX)
  return arg
}

/** A signed 64-bit integer. */
export function integer(arg: Buffer | undefined): bigint {
  const found = integerOf(required(arg))
  if (found === undefined) throw new CommandError(NOT_AN_INTEGER)
  return found
}

export function databaseNumber(arg: Buffer | undefined): number {
  const number = integer(arg)
  if (number < 0 || number > DATABASE_MAX) throw new CommandError('ERR DB index is out of range')
  return Number(number)
}

/** The four ways to say when a key ends. */
export const TIME_UNITS = {
  ex: { kind: 'after', ms: 1000n },
  px: { kind: 'after', ms: 1n },
  exat: { kind: 'at', ms: 1000n },
  pxat: { kind: 'at', ms: 1n }
} as const

export type TimeUnit = keyof typeof TIME_UNITS

export const isTimeUnit = (option: string): option is TimeUnit => Object.hasOwn(TIME_UNITS, option)

const invalidTime = (command: string): CommandError =>
  new CommandError(`ERR invalid expire time in '${command}' command`)

/**
 * A time that is not positive becomes 0, and one beyond the store's range the last in it, which is thousands of years
 * away.
 */
export function anyExpiry(arg: Buffer | undefined, unit: TimeUnit, command: string): Expiry {
  const { kind, ms: factor } = TIME_UNITS[unit]
  const ms = integer(arg) * factor
  if (ms < INTEGER_MIN || ms > INTEGER_MAX - (kind === 'after' ? BigInt(TIME_MS_MAX) : 0n)) throw invalidTime(command)
  return { kind, ms: Math.min(TIME_MS_MAX, Math.max(0, Number(ms))) }
}

export function positiveExpiry(arg: Buffer | undefined, unit: TimeUnit, command: string): Expiry {
  const expiry = anyExpiry(arg, unit, command)
  if (expiry.ms === 0) throw invalidTime(command)
  return expiry
}

/** By name: the least and the most arguments after it, and what it does with them. */
export type Subcommands = Readonly<
  Record<string, readonly [countMin: number, countMax: number, reply: (args: Args, context: Context) => Reply]>
>

/** The `reply` of a command whose first argument says what it does. */
export function subcommands(
  command: string,
  known: Subcommands,
  others: readonly string[] = []
): (args: Args, context: Context) => Reply {
  return ([first, ...args], context) => {
    const name = word(first)
    const found = Object.hasOwn(known, name) ? known[name] : undefined
    if (found === undefined)
      throw new CommandError(
        `ERR unknown subcommand '${shown(first)}'. GoKeyDB has ${command.toUpperCase()} ${[...Object.keys(known), ...others].join(', ').toUpperCase()}.`
      )
    const [countMin, countMax, reply] = found
    if (args.length < countMin || args.length > countMax) throw new CommandError(wrongArity(`${command}|${name}`))
    return reply(args, context)
  }
}
