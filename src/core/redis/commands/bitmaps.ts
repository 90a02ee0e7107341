/** The commands that treat a string as an array of bits. Bit 0 is the highest bit of the first byte. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX } from '../errors.ts'
import type { Reply } from '../reply.ts'
import { bytesOf } from '../storage/byte-strings.ts'
import { COST } from '../work-meter.ts'
import { bigint, integer, word } from './arguments.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'

/** Redis' maximum bit offset. Writes fail with `LIMIT` at far lower offsets, because a value's size is limited. */
const OFFSET_MAX = 2 ** 32 - 1
const BAD_OFFSET = 'ERR bit offset is not an integer or out of range'
const BAD_TYPE = 'ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.'
/** `BITCOUNT` and `BITPOS` read a range in parts of this many bytes. */
const PART_BYTES = 16 * 1024
/** Scratch memory for one such part. */
const PART_WORDS = new Int32Array(PART_BYTES / 4)
const PART = Buffer.from(PART_WORDS.buffer)
/** For the bits 0 and 1: the pattern of a byte that has it, and a part that lacks it, which is quicker to compare. */
const SEARCHES = [
  { hasBit: /[^\xff]/, without: '\xff'.repeat(PART_BYTES) },
  { hasBit: /[^\0]/, without: '\0'.repeat(PART_BYTES) }
] as const

/** One `GET`, `SET` or `INCRBY` of `BITFIELD`. `offset` and `width` are in bits. */
interface FieldOperation {
  readonly verb: string
  readonly offset: number
  readonly width: number
  readonly isSigned: boolean
  readonly operand: bigint
  readonly overflow: string
}

/** @param width if given, `#n` means the offset of the n-th field of this many bits */
function parseOffset(arg: ByteString, width?: number): number {
  const offset =
    width !== undefined && arg.startsWith('#') ? width * integer(arg.slice(1), BAD_OFFSET) : integer(arg, BAD_OFFSET)
  if (offset < 0 || offset > OFFSET_MAX) throw new CommandError(BAD_OFFSET)
  return offset
}

function getBit(key: ByteString, args: Args, { keys }: Context): number {
  const offset = parseOffset(args[1]!)
  const at = offset >>> 3
  return (
    (keys
      .contentOf(key)
      .slice(keys.work, at, at + 1)
      .charCodeAt(0) >>
      (7 - (offset & 7))) &
    1
  )
}

function setBit(key: ByteString, args: Args, context: Context): Reply {
  const [offset, bit] = [parseOffset(args[1]!), args[2]]
  if (bit !== '0' && bit !== '1') throw new CommandError('ERR bit is not an integer or out of range')
  const operation = { verb: 'set', offset, width: 1, isSigned: false, operand: BigInt(bit), overflow: 'wrap' }
  return Number(runFieldOperations(key, [operation], context)[0])
}

function parseFieldOperations(args: Args): FieldOperation[] {
  const operations: FieldOperation[] = []
  let overflow = 'wrap'
  for (let at = 1; at < args.length;) {
    const verb = word(args[at++])
    const count = verb === 'overflow' ? 1 : verb === 'get' ? 2 : verb === 'set' || verb === 'incrby' ? 3 : Infinity
    if (at + count > args.length) throw new CommandError(SYNTAX)
    const [type = '', offset = '', operand = '0'] = args.slice(at, (at += count))
    if (verb === 'overflow') {
      overflow = word(type)
      if (!['wrap', 'sat', 'fail'].includes(overflow)) throw new CommandError('ERR Invalid OVERFLOW type specified')
      continue
    }
    const [isSigned, width] = [type.startsWith('i'), Number(type.slice(1))]
    if (!/^[iu][1-9]\d?$/.test(type) || width > (isSigned ? 64 : 63)) throw new CommandError(BAD_TYPE)
    operations.push({ verb, offset: parseOffset(offset, width), width, isSigned, operand: bigint(operand), overflow })
  }
  return operations
}

const wrap = (number: bigint, { isSigned, width }: FieldOperation): bigint =>
  isSigned ? BigInt.asIntN(width, number) : BigInt.asUintN(width, number)

/** The value that a `SET` or `INCRBY` stores, or null if `OVERFLOW FAIL` rejects it. */
function computeField(old: bigint, operation: FieldOperation): bigint | null {
  const { verb, width, isSigned, operand, overflow } = operation
  // Redis casts the operand of an unsigned SET, so a negative one saturates at the maximum.
  const exact = verb === 'incrby' ? old + operand : isSigned ? operand : BigInt.asUintN(64, operand)
  const wrapped = wrap(exact, operation)
  if (wrapped === exact || overflow === 'wrap') return wrapped
  if (overflow === 'fail') return null
  const max = (1n << BigInt(width - Number(isSigned))) - 1n
  return exact > max ? max : isSigned ? -max - 1n : 0n
}

/**
 * Runs the operations of `BITFIELD`, and returns their replies. A `SET` or `INCRBY` beyond the string's end extends the
 * string, even if `OVERFLOW FAIL` rejects it. The key is written only if its value changes.
 */
function runFieldOperations(key: ByteString, operations: readonly FieldOperation[], { keys }: Context): Reply[] {
  const before = keys.contentOf(key)
  keys.work.spend(COST.command * operations.length)
  let content = before
  const replies = operations.map((operation) => {
    const { verb, offset, width } = operation
    const [start, end] = [offset >>> 3, Math.ceil((offset + width) / 8)]
    const shift = BigInt(8 * end - offset - width)
    const text = content.slice(keys.work, start, end)
    let bits = 0n
    for (let at = 0; at < end - start; at++) bits = (bits << 8n) | BigInt(text.charCodeAt(at) || 0)
    const old = wrap(bits >> shift, operation)
    if (verb === 'get') return old
    const stored = computeField(old, operation)
    if ((stored ?? old) !== old || end > content.length) {
      keys.checkString(key, end)
      bits ^= BigInt.asUintN(width, old ^ (stored ?? old)) << shift
      let part = ''
      for (; part.length < end - start; bits >>= 8n) part = String.fromCharCode(Number(bits & 0xffn)) + part
      content = content.overwrite(keys.work, start, part)
    }
    return verb === 'set' && stored !== null ? old : stored
  })
  if (content !== before) keys.changeContent(key, content)
  return replies
}

function readFields(key: ByteString, args: Args, context: Context): Reply {
  const operations = parseFieldOperations(args)
  if (operations.some(({ verb }) => verb !== 'get'))
    throw new CommandError('ERR BITFIELD_RO only supports the GET subcommand')
  return runFieldOperations(key, operations, context)
}

/**
 * Resolves `[start [end [BYTE|BIT]]]`. Indexes before the string's start become 0.
 * @returns the offsets of the first and the last bit. The range is empty if the first is greater
 */
function parseRange([start = '0', end = '-1', unit = 'byte', ...rest]: Args, length: number): [number, number] {
  if (rest.length > 0) throw new CommandError(SYNTAX)
  const from = integer(start)
  if (word(unit) !== 'byte' && word(unit) !== 'bit') throw new CommandError(SYNTAX)
  const unitBits = word(unit) === 'bit' ? 1 : 8
  const size = (8 * length) / unitBits
  const resolve = (index: number): number => Math.max(0, index < 0 ? index + size : index)
  return [unitBits * resolve(from), unitBits * Math.min(size, resolve(integer(end)) + 1) - 1]
}

/** A mask of the bits in byte `at` whose offsets in the string are from `first` to `last`, inclusive. */
const maskAt = (at: number, first: number, last: number): number =>
  (at === first >> 3 ? 0xff >> (first & 7) : 0xff) & (at === last >> 3 ? 0xff80 >> (last & 7) : 0xff)

/** The number of bits that are 1 in a 32-bit integer (Warren, "Hacker's Delight", section 5-1). */
function countOnes(bits: number): number {
  const pairs = (bits - ((bits >>> 1) & 0x55555555)) | 0
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333)
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24
}

/** Runs `BITCOUNT`. As in Redis 7.0, a wrong range is only an error if the key exists. */
function countBits(key: ByteString, args: Args, { keys }: Context): number {
  const content = keys.findAs(key, 'string')?.content
  if (content === undefined) return 0
  if (args.length === 2 || args.length > 4) throw new CommandError(SYNTAX)
  const [start, end] = [bigint(args[1] ?? '0'), bigint(args[2] ?? '-1')]
  if (end < start && start < 0) return 0
  const [first, last] = parseRange(args.slice(1), content.length)
  if (first > last) return 0
  let count = 0
  for (let at = first >> 3; at <= last >> 3; at += PART_BYTES) {
    const length = PART.write(content.slice(keys.work, at, Math.min(at + PART_BYTES, (last >> 3) + 1)), 'latin1')
    PART[0]! &= maskAt(at, first, last)
    PART[length - 1]! &= maskAt(at + length - 1, first, last)
    for (let index = 0; index < length >> 2; index++) count += countOnes(PART_WORDS[index]!)
    for (let byte = length & ~3; byte < length; byte++) count += countOnes(PART[byte]!)
  }
  return count
}

function findBit(key: ByteString, args: Args, { keys }: Context): number {
  const bit = integer(args[1])
  if (bit !== 0 && bit !== 1) throw new CommandError('ERR The bit argument must be 1 or 0.')
  const content = keys.findAs(key, 'string')?.content
  if (content === undefined) return bit === 0 ? 0 : -1
  const [first, last] = parseRange(args.slice(2), content.length)
  if (first > last) return -1
  for (let at = first >> 3; at <= last >> 3;) {
    const part = content.slice(keys.work, at, Math.min(at + PART_BYTES, (last >> 3) + 1))
    const index = part === SEARCHES[bit].without ? -1 : part.search(SEARCHES[bit].hasBit)
    const matches = index < 0 ? 0 : (part.charCodeAt(index) ^ (bit === 0 ? 0xff : 0)) & maskAt(at + index, first, last)
    if (matches !== 0) return 8 * (at + index) + Math.clz32(matches << 24)
    at += index < 0 ? part.length : index + 1
  }
  // Without an explicit end, the string counts as followed by zeros.
  return bit === 0 && args.length < 4 ? last + 1 : -1
}

/** Combines `bytes` into `result` with a `BITOP` operator. For `not`, first fill `result` with 0xff: it uses XOR. */
function combineInto(result: Buffer, bytes: Buffer, operator: string): void {
  if (operator === 'and') for (let at = 0; at < bytes.length; at++) result[at]! &= bytes[at]!
  else if (operator === 'or') for (let at = 0; at < bytes.length; at++) result[at]! |= bytes[at]!
  else for (let at = 0; at < bytes.length; at++) result[at]! ^= bytes[at]!
}

/** Runs `BITOP`. Shorter strings count as padded with zeros. */
function combineBitmaps(name: ByteString, [, target = '', ...sources]: Args, { keys }: Context): number {
  const operator = word(name)
  if (!['and', 'or', 'xor', 'not'].includes(operator)) throw new CommandError(SYNTAX)
  if (operator === 'not' && sources.length > 1)
    throw new CommandError('ERR BITOP NOT must be called with a single source key.')
  const texts = sources.map((key) => keys.getString(key) ?? '').sort((left, right) => right.length - left.length)
  const result = operator === 'not' ? Buffer.alloc(texts[0]!.length, 0xff) : bytesOf(texts.shift()!)
  for (const text of texts) combineInto(result, bytesOf(text), operator)
  if (operator === 'and') result.fill(0, (texts.at(-1) ?? result).length)
  if (result.length === 0) keys.delete(target)
  else keys.setString(target, result.toString('latin1'), undefined)
  return result.length
}

export const BITMAP_COMMANDS: readonly Command[] = [
  readCommand('GETBIT key offset', 3, 'Returns one bit of a value', getBit),
  writeCommand('SETBIT key offset 0|1', 4, 'Sets one bit of a value, and returns the old bit', setBit),
  readCommand('BITCOUNT key [start end [BYTE|BIT]]', -2, 'Counts the bits that are 1', countBits),
  readCommand('BITPOS key 0|1 [start [end [BYTE|BIT]]]', -3, 'Finds the first bit that is 0, or 1', findBit),
  writeCommand('BITOP AND|OR|XOR|NOT destination key [key ...]', -4, 'Combines values bit by bit', combineBitmaps, {
    keys: [2, -1, 1]
  }),
  writeCommand(
    'BITFIELD key [GET type offset|SET type offset value|INCRBY type offset increment|OVERFLOW WRAP|SAT|FAIL ...]',
    -2,
    'Reads and changes integers of any width in a value',
    (key, args, context) => runFieldOperations(key, parseFieldOperations(args), context)
  ),
  readCommand('BITFIELD_RO key [GET type offset ...]', -2, 'Reads integers of any width in a value', readFields)
]
