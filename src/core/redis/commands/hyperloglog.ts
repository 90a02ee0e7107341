/**
 * HyperLogLogs, as strings in Redis' format, so that `GET`, `SET` and imports carry them between the two servers.
 *
 * The header has `HYLL`, the encoding, three zeros, and a cached count (64 bits, little-endian, stale if the top bit is
 * set). The dense encoding has six bits for each register, lowest first. The sparse one has runs of equal registers:
 * `00llllll` and `01llllll llllllll` for zeros, and `1vvvvvll` for other values. Lengths and values are stored less one.
 */
import { INTEGER_MAX } from '../../../../protocols/kv/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError } from '../errors.ts'
import { OK } from '../reply.ts'
import type { Reply } from '../reply.ts'
import { bytesOf } from '../storage/byte-strings.ts'
import { COST } from '../work-meter.ts'
import type { WorkMeter } from '../work-meter.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'

const INDEX_BITS = 14
const REGISTER_COUNT = 2 ** INDEX_BITS
const VALUE_MAX = 64 - INDEX_BITS + 1
const HEADER = { encodingAt: 4, countAt: 8, staleAt: 15, bytes: 16 } as const
const DENSE_BYTES = HEADER.bytes + (6 * REGISTER_COUNT) / 8
/**
 * Redis' limits for the sparse HyperLogLog encoding: its size (`hll-sparse-max-bytes`), a register's value, the length
 * of a non-zero run, and the attempts to merge adjacent runs after an edit.
 */
const SPARSE = { bytesMax: 3000, valueMax: 32, runMax: 4, mergeCount: 5 } as const
const EMPTY = `${'HYLL\x01'.padEnd(HEADER.bytes, '\0')}\x7f\xff`

const fourRegistersAt = (bytes: Buffer, at: number): number =>
  bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16)
const runBytes = (first: number): number => (first >> 6 === 1 ? 2 : 1)
const runValue = (first: number): number => (first < 0x80 ? 0 : ((first >> 2) & 31) + 1)

function runLength(bytes: Buffer, at: number): number {
  const first = bytes[at]!
  return 1 + (first >= 0x80 ? first & 3 : first < 0x40 ? first : ((first & 63) << 8) + (bytes[at + 1] ?? NaN))
}

function encodeRun(value: number, length: number): number[] {
  if (length === 0) return []
  if (value > 0) return [0x80 | ((value - 1) << 2) | (length - 1)]
  return length <= 64 ? [length - 1] : [0x40 | ((length - 1) >> 8), (length - 1) & 0xff]
}

/** A mutable copy of one HyperLogLog. */
class Sketch {
  #bytes: Buffer
  readonly #work: WorkMeter

  /** @throws {CommandError} if the string is no valid HyperLogLog */
  constructor(text: ByteString | undefined, work: WorkMeter) {
    text ??= EMPTY
    const isSparse = text.startsWith('HYLL\x01') && text.length >= HEADER.bytes
    if (!isSparse && !(text.startsWith('HYLL\0') && text.length === DENSE_BYTES))
      throw new CommandError('WRONGTYPE Key is not a valid HyperLogLog string value.')
    const bytes = (this.#bytes = bytesOf(text))
    this.#work = work
    if (!isSparse) return
    let count = 0
    for (let at = HEADER.bytes; at < bytes.length; at += runBytes(bytes[at]!)) count += runLength(bytes, at)
    if (count !== REGISTER_COUNT) throw new CommandError('INVALIDOBJ Corrupted HLL object detected')
  }

  get isDense(): boolean {
    return this.#bytes[HEADER.encodingAt] === 0
  }

  /** The cardinality that a Redis server has cached in the header. Undefined if it is marked as stale. */
  get cachedCount(): bigint | undefined {
    return this.#bytes[HEADER.staleAt]! < 0x80 ? this.#bytes.readBigInt64LE(HEADER.countAt) : undefined
  }

  /** Returns the string to store, with its cached count marked as stale. */
  encode(): ByteString {
    this.#bytes[HEADER.staleAt]! |= 0x80
    return this.#bytes.toString('latin1')
  }

  /** Sets each of `registers` to the maximum of itself and this sketch's register. Returns `registers`. */
  mergeInto(registers: Uint8Array = new Uint8Array(REGISTER_COUNT)): Uint8Array {
    const bytes = this.#bytes
    this.#work.spend(COST.byte * REGISTER_COUNT)
    if (this.isDense)
      for (let at = HEADER.bytes, index = 0; at < DENSE_BYTES; at += 3) {
        let four = fourRegistersAt(bytes, at)
        for (const end = index + 4; index < end; index++, four >>= 6)
          registers[index] = Math.max(registers[index]!, four & 63)
      }
    else
      for (let at = HEADER.bytes, index = 0; at < bytes.length; at += runBytes(bytes[at]!)) {
        const value = runValue(bytes[at]!)
        for (const end = index + runLength(bytes, at); index < end; index++)
          if (value > registers[index]!) registers[index] = value
      }
    return registers
  }

  /** The number of registers that have each value. */
  histogram(): Uint32Array {
    const [bytes, counts] = [this.#bytes, new Uint32Array(64)]
    this.#work.spend(COST.byte * bytes.length)
    if (this.isDense)
      for (let at = HEADER.bytes; at < DENSE_BYTES; at += 3) {
        const four = fourRegistersAt(bytes, at)
        counts[four & 63]!++
        counts[(four >> 6) & 63]!++
        counts[(four >> 12) & 63]!++
        counts[four >> 18]!++
      }
    else
      for (let at = HEADER.bytes; at < bytes.length; at += runBytes(bytes[at]!))
        counts[runValue(bytes[at]!)]! += runLength(bytes, at)
    return counts
  }

  makeDense(): void {
    if (this.isDense) return
    const registers = this.mergeInto()
    this.#bytes = Buffer.concat([this.#bytes.subarray(0, HEADER.bytes)], DENSE_BYTES)
    this.#bytes[HEADER.encodingAt] = 0
    registers.forEach((value, index) => this.raise(index, value))
  }

  /** Sets a register, unless it has this value or a higher one. @returns whether it has changed */
  raise(index: number, value: number): boolean {
    if (!this.isDense) return this.#raiseSparse(index, value)
    const old = this.#readDense(index)
    if (old >= value) return false
    const at = HEADER.bytes + ((6 * index) >> 3)
    const flipped = (old ^ value) << ((6 * index) & 7)
    this.#bytes[at]! ^= flipped
    if (flipped > 0xff) this.#bytes[at + 1]! ^= flipped >> 8
    return true
  }

  #readDense(index: number): number {
    const at = HEADER.bytes + ((6 * index) >> 3)
    return ((this.#bytes[at]! | ((this.#bytes[at + 1] ?? 0) << 8)) >> ((6 * index) & 7)) & 63
  }

  /** `raise` for the sparse (run-length) encoding. Edits only nearby runs, so that the bytes match those of Redis. */
  #raiseSparse(index: number, value: number): boolean {
    const bytes = this.#bytes
    this.#work.spend(COST.byte * bytes.length)
    let at: number = HEADER.bytes
    let [previous, offset] = [at, index]
    for (; offset >= runLength(bytes, at); at += runBytes(bytes[at]!)) {
      offset -= runLength(bytes, at)
      previous = at
    }
    const [old, oldBytes, rest] = [runValue(bytes[at]!), runBytes(bytes[at]!), runLength(bytes, at) - offset - 1]
    if (old >= value) return false
    const runs = [...encodeRun(old, offset), ...encodeRun(value, 1), ...encodeRun(old, rest)]
    const growth = runs.length - oldBytes
    if (value > SPARSE.valueMax || (growth > 0 && bytes.length + growth > SPARSE.bytesMax)) {
      this.makeDense()
      return this.raise(index, value)
    }
    this.#splice(at, oldBytes, runs)
    this.#mergeRuns(previous)
    return true
  }

  #mergeRuns(from: number): void {
    for (let at = from, count = 0; count < SPARSE.mergeCount && at + 1 < this.#bytes.length; count++) {
      const bytes = this.#bytes
      const [value, length] = [runValue(bytes[at]!), runLength(bytes, at) + runLength(bytes, at + 1)]
      if (value > 0 && value === runValue(bytes[at + 1]!) && length <= SPARSE.runMax)
        this.#splice(at, 2, encodeRun(value, length))
      else at += runBytes(bytes[at]!)
    }
  }

  #splice(at: number, count: number, added: readonly number[]): void {
    this.#bytes = Buffer.concat([this.#bytes.subarray(0, at), Buffer.from(added), this.#bytes.subarray(at + count)])
  }
}

/** Austin Appleby's MurmurHash64A, with Redis' seed. */
function hashElement(element: ByteString): bigint {
  const multiply = (number: bigint): bigint => BigInt.asUintN(64, number * 0xc6a4a7935bd1e995n)
  const mix = (number: bigint): bigint => number ^ (number >> 47n)
  const padded = bytesOf(element.padEnd(element.length + 7, '\0'))
  let hash = 0xadc83b19n ^ multiply(BigInt(element.length))
  for (let at = 0; at < element.length; at += 8) {
    const block = padded.readBigUInt64LE(at)
    hash = multiply(hash ^ (at + 8 <= element.length ? multiply(mix(multiply(block))) : block))
  }
  return mix(multiply(mix(hash)))
}

/** Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (arXiv:1702.01284), algorithm 6. */
function estimateCount(histogram: Uint32Array): bigint {
  let sum = REGISTER_COUNT * tau(1 - histogram[VALUE_MAX]! / REGISTER_COUNT)
  for (let value = VALUE_MAX - 1; value >= 1; value--) sum = (sum + histogram[value]!) / 2
  sum += REGISTER_COUNT * sigma(histogram[0]! / REGISTER_COUNT)
  const count = Math.round(((0.5 / Math.LN2) * REGISTER_COUNT ** 2) / sum)
  return count < INTEGER_MAX ? BigInt(count) : INTEGER_MAX
}

/** The correction for the share of registers that are 0, in Ertl's estimator (arXiv:1702.01284). */
function sigma(share: number): number {
  if (share === 1) return Infinity
  let sum = share
  for (let power = share, weight = 1, last = NaN; sum !== last; weight *= 2) {
    last = sum
    sum += (power *= power) * weight
  }
  return sum
}

/** The correction for saturated registers in Ertl's estimator. `share` is the share of unsaturated registers. */
function tau(share: number): number {
  if (share === 0) return 0
  let sum = 1 - share
  for (let root = share, weight = 0.5, last = NaN; sum !== last; weight /= 2) {
    last = sum
    sum -= (1 - (root = Math.sqrt(root))) ** 2 * weight
  }
  return sum / 3
}

const sketchAt = (key: ByteString, { keys }: Context): Sketch => new Sketch(keys.getString(key), keys.work)

function addElements(key: ByteString, args: Args, context: Context): Reply {
  const { keys } = context
  const sketch = sketchAt(key, context)
  let isChanged = keys.find(key) === undefined
  for (const element of args.slice(1)) {
    keys.work.spend(1 + COST.item * element.length)
    const hash = hashElement(element)
    let value = 1
    for (let rest = Number(hash >> BigInt(INDEX_BITS)); rest % 2 === 0 && value < VALUE_MAX; rest /= 2) value++
    if (sketch.raise(Number(BigInt.asUintN(INDEX_BITS, hash)), value)) isChanged = true
  }
  if (isChanged) keys.editString(key, sketch.encode())
  return Number(isChanged)
}

/** The registers of the union of several HyperLogLogs, and whether one of those is dense. */
function unite(keys: Args, context: Context): { registers: Uint8Array; isDense: boolean } {
  const union = { registers: new Uint8Array(REGISTER_COUNT), isDense: false }
  for (const key of keys) {
    const sketch = sketchAt(key, context)
    sketch.mergeInto(union.registers)
    union.isDense ||= sketch.isDense
  }
  return union
}

/** Runs `PFCOUNT`. Unlike Redis it stores no cached count, so it is a read that any replica can serve. */
function countElements(key: ByteString, args: Args, context: Context): Reply {
  if (args.length === 1) {
    const sketch = sketchAt(key, context)
    return sketch.cachedCount ?? estimateCount(sketch.histogram())
  }
  const [{ registers }, histogram] = [unite(args, context), new Uint32Array(64)]
  for (let index = 0; index < REGISTER_COUNT; index++) histogram[registers[index]!]!++
  return estimateCount(histogram)
}

function mergeSketches(key: ByteString, args: Args, context: Context): Reply {
  const target = sketchAt(key, context)
  const { registers, isDense } = unite(args.slice(1), context)
  if (isDense) target.makeDense()
  const own = target.mergeInto()
  for (let index = 0; index < REGISTER_COUNT; index++)
    if (registers[index]! > own[index]!) target.raise(index, registers[index]!)
  context.keys.editString(key, target.encode())
  return OK
}

export const HYPERLOGLOG_COMMANDS: readonly Command[] = [
  writeCommand('PFADD key [element ...]', -2, 'Adds elements to a HyperLogLog', addElements, { isPoll: () => true }),
  readCommand('PFCOUNT key [key ...]', -2, 'Estimates the number of distinct elements', countElements, {
    keys: [1, -1, 1]
  }),
  writeCommand('PFMERGE destination [source ...]', -2, 'Adds HyperLogLogs to another one', mergeSketches, {
    keys: [1, -1, 1]
  })
]
