/** Parses command arguments as Redis does, and throws the same errors as Redis. */
import { INTEGER_MAX, INTEGER_MIN, STEP_OUTPUT_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, NOT_AN_INTEGER, replyTooLarge, SYNTAX, wrongArity } from '../errors.ts'
import type { Args } from './command.ts'

/** An integer as Redis accepts it: no plus sign, no spaces, no leading zeros, no "-0". */
const INTEGER = /^(?:0|-?[1-9]\d{0,18})$/
const FLOAT = /^[+-]?(?:(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|(inf|infinity))$/i
const FLOAT_BYTES_MAX = 512
/** The minimum encoded size of one element of an array reply, in bytes. */
const ELEMENT_BYTES_MIN = 6

export const word = (arg: ByteString | undefined): string =>
  arg === undefined || arg.length > 32 ? '' : arg.toLowerCase()

export const truncateForError = (arg: ByteString | undefined): ByteString => arg?.slice(0, 128) ?? ''

/** Returns a mandatory argument, such as an option's value. Throws a syntax error if the argument is missing. */
export function required(arg: ByteString | undefined): ByteString {
  if (arg === undefined) throw new CommandError(SYNTAX)
  return arg
}

/** Parses a signed 64-bit integer. Returns undefined if the text is not one. */
export function parseBigint(text: ByteString): bigint | undefined {
  const found = INTEGER.test(text) ? BigInt(text) : undefined
  return found === undefined || found < INTEGER_MIN || found > INTEGER_MAX ? undefined : found
}

/** Parses a signed 64-bit integer argument, such as an index or a count. Beyond 2^53 it is rounded. */
export function integer(arg: ByteString | undefined, error = NOT_AN_INTEGER): number {
  const text = required(arg)
  if (text.length < 19 ? !INTEGER.test(text) : parseBigint(text) === undefined) throw new CommandError(error)
  return Number(text)
}

/** Parses a signed 64-bit integer argument without rounding. Throws `error` if it is invalid. */
export function bigint(arg: ByteString | undefined, error = NOT_AN_INTEGER): bigint {
  const found = parseBigint(required(arg))
  if (found === undefined) throw new CommandError(error)
  return found
}

/** Parses alternating names and values. For a duplicate name, the last value wins. */
export function parsePairs(args: Args, command: string): Map<ByteString, ByteString> {
  if (args.length % 2 !== 0) throw new CommandError(wrongArity(command))
  const pairs = new Map<ByteString, ByteString>()
  for (let at = 0; at < args.length; at += 2) pairs.set(args[at]!, args[at + 1]!)
  return pairs
}

/** Parses an integer argument. Throws `error` if it is invalid or below `min`. */
export function atLeast(min: number, arg: ByteString | undefined, error: string): number {
  const number = integer(arg, error)
  if (number < min) throw new CommandError(error)
  return number
}

/** Parses a non-negative count. */
export const count = (arg: ByteString | undefined): number =>
  atLeast(0, arg, 'ERR value is out of range, must be positive')

/**
 * Parses a decimal number or infinity, or returns undefined for any other text. A number beyond the range of a double
 * is rounded.
 */
function parseAnyFloat(text: ByteString): number | undefined {
  const found = text.length > FLOAT_BYTES_MAX ? null : FLOAT.exec(text)
  return found === null ? undefined : Number(found[1] === undefined ? text : text.replace(found[1], 'Infinity'))
}

/** Parses a decimal number within the range of a double, or infinity. Returns undefined for any other text. */
export function parseDouble(text: ByteString): number | undefined {
  const number = parseAnyFloat(text)
  const isRounded = (number === 0 || number === Infinity || number === -Infinity) && /^[^e]*[1-9]/i.test(text)
  return isRounded ? undefined : number
}

/** Truncates at the first NUL, because Redis parses some numbers as C strings. */
export const untilNul = (text: ByteString): ByteString => text.split('\0', 1)[0]!

/**
 * Parses a float leniently, as Redis does with the C library: it may have leading spaces, exceed a double's range, or
 * be empty (0).
 */
export const parseLenientDouble = (text: ByteString): number | undefined =>
  parseAnyFloat((untilNul(text) || '0').replace(/^[ \t-\r]+/, ''))

/** Parses a blocking command's timeout in seconds, and returns it in ms. 0 becomes Infinity. */
export function timeoutMs(arg: ByteString | undefined): number {
  const seconds = parseDouble(required(arg))
  if (seconds === undefined) throw new CommandError('ERR timeout is not a float or out of range')
  if (seconds < 0) throw new CommandError('ERR timeout is negative')
  if (seconds * 1000 > Number(INTEGER_MAX)) throw new CommandError('ERR timeout is out of range')
  return seconds === 0 ? Infinity : Math.ceil(seconds * 1000)
}

/**
 * Resolves an inclusive index range. Negative indexes count from the end.
 * @returns the ranks from `from` (included) to `to` (excluded). They are equal if there are none
 */
export function ranks(start: number, stop: number, size: number): readonly [from: number, to: number] {
  const from = Math.min(size, start < 0 ? Math.max(0, start + size) : start)
  return [from, Math.max(from, Math.min(size, (stop < 0 ? stop + size : stop) + 1))]
}

/**
 * Builds the `length` elements of an array reply.
 * @throws {LimitError} before building any, if that many elements cannot fit into the size limit of a reply
 */
export function buildList<Element>(length: number, elementAt: (at: number) => Element): Element[] {
  if (length * ELEMENT_BYTES_MIN > STEP_OUTPUT_BYTES_MAX) throw replyTooLarge(STEP_OUTPUT_BYTES_MAX)
  const elements: Element[] = []
  for (let at = 0; at < length; at++) elements.push(elementAt(at))
  return elements
}
