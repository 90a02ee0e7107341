/**
 * Runs of plain `GET`s or `SET`s are the commonest pipelines. These functions parse one, and encode the replies to
 * `GET`s, without an object for each command.
 */
import { viewOf } from '../../../base/index.js'
import type { Protocol } from '../../../core/redis/index.js'
import { KEY_BYTES_MAX } from '../../../ports/index.js'
import type { NearbyValue } from '../../../ports/index.js'

const [LF, CR, DOLLAR, ZERO] = [0x0a, 0x0d, 0x24, 0x30]
const NULL = { 2: Buffer.from('$-1\r\n'), 3: Buffer.from('_\r\n') }
/** The RESP bytes that precede the key of a `GET` and of a `SET`. */
const [GET_HEAD, SET_HEAD] = [Buffer.from('*2\r\n$3\r\nget\r\n'), Buffer.from('*3\r\n$3\r\nset\r\n')]
/** The bits to set in a byte before it is compared with a head, so that letters match in either case. */
const CASE_BITS = GET_HEAD.map((byte) => (byte >= 0x61 ? 0x20 : 0))
/**
 * A `SET` with a longer value is no part of a run. Up to this size, a command never has to wait for capacity while it
 * is read.
 */
const RUN_VALUE_BYTES_MAX = 4096
/** What is returned instead of a position if the input has something else there, or ends too early to tell. */
const [OTHER, INCOMPLETE] = [-1, -2]

/** @returns where the head ends */
function scanHead(bytes: Buffer, from: number, head: Buffer): number {
  for (let place = 0; place < head.length; place++) {
    if (from + place === bytes.length) return INCOMPLETE
    if (((bytes[from + place] as number) | (CASE_BITS[place] as number)) !== head[place]) return OTHER
  }
  return from + head.length
}

/** Takes arguments out of one chunk of input. */
class BulkScanner {
  readonly #bytes: Buffer
  readonly #memory: ArrayBufferLike
  readonly #offset: number

  constructor(bytes: Buffer) {
    this.#bytes = bytes
    this.#memory = bytes.buffer
    this.#offset = bytes.byteOffset
  }

  /**
   * Adds a bulk string of 1 to `sizeMax` bytes to `found`.
   * @returns where it ends. If `from` is no position, that is returned
   */
  scan(from: number, sizeMax: number, found: Buffer[]): number {
    const bytes = this.#bytes
    const end = bytes.length
    if (from < 0) return from
    if (from < end && bytes[from] !== DOLLAR) return OTHER
    let at = from + 1
    let size = 0
    for (; at < end && bytes[at] !== CR; at++) {
      const digit = (bytes[at] as number) - ZERO
      size = size * 10 + digit
      if (digit < 0 || digit > 9 || size === 0 || size > sizeMax) return OTHER
    }
    if (at + 2 > end) return INCOMPLETE
    if (size === 0 || bytes[at + 1] !== LF) return OTHER
    const bulkEnd = at + 2 + size
    if (bulkEnd + 2 > end) return INCOMPLETE
    if (bytes[bulkEnd] !== CR || bytes[bulkEnd + 1] !== LF) return OTHER
    found.push(viewOf(this.#memory, this.#offset + at + 2, size))
    return bulkEnd + 2
  }
}

/**
 * Adds to `keys` those of the `GET`s that begin at `from`, up to `countMax`. An incomplete command at the end is left
 * for later.
 * @returns where the last of them ends, or -1 if anything else comes first, a key outside the limits included
 */
export function scanGets(bytes: Buffer, from: number, countMax: number, keys: Buffer[]): number {
  if (scanHead(bytes, from, GET_HEAD) === OTHER) return OTHER
  const bulks = new BulkScanner(bytes)
  let start = from
  while (keys.length < countMax) {
    const end = bulks.scan(scanHead(bytes, start, GET_HEAD), KEY_BYTES_MAX, keys)
    if (end < 0) return end === OTHER ? OTHER : start
    start = end
  }
  return start
}

/**
 * The arguments of the input from `from` on, if all of it is 1 to `countMax` complete `SET`s of small values, without
 * options.
 */
export function scanSets(
  bytes: Buffer,
  from: number,
  countMax: number
): { readonly keys: Buffer[]; readonly values: Buffer[] } | undefined {
  if (scanHead(bytes, from, SET_HEAD) < 0) return undefined
  const bulks = new BulkScanner(bytes)
  const keys: Buffer[] = []
  const values: Buffer[] = []
  for (let at = from; at >= 0 && keys.length < countMax;) {
    at = bulks.scan(scanHead(bytes, at, SET_HEAD), KEY_BYTES_MAX, keys)
    at = bulks.scan(at, RUN_VALUE_BYTES_MAX, values)
    if (at === bytes.length) return { keys, values }
  }
  return undefined
}

/** The bytes of the replies to `GET`s that have found these values. Infinity if one was left out. */
export function encodedSize(values: readonly NearbyValue[], protocol: Protocol): number {
  let size = 0
  for (const found of values) {
    if (found === undefined) return Infinity
    size += found === null ? NULL[protocol].length : 1 + digitCount(found.value.length) + 2 + found.value.length + 2
  }
  return size
}

/** @param size what `encodedSize` has returned, which must be finite */
export function encodeValues(values: readonly NearbyValue[], protocol: Protocol, size: number): Buffer {
  const bytes = Buffer.allocUnsafe(size)
  let at = 0
  for (const found of values) {
    if (found === null || found === undefined) {
      bytes.set(NULL[protocol], at)
      at += NULL[protocol].length
      continue
    }
    const { value } = found
    bytes[at] = DOLLAR
    const digitsEnd = at + 1 + digitCount(value.length)
    for (let place = digitsEnd - 1, rest = value.length; place > at; place--, rest = Math.floor(rest / 10))
      bytes[place] = ZERO + (rest % 10)
    bytes.set(value, digitsEnd + 2)
    at = digitsEnd + 2 + value.length + 2
    bytes[digitsEnd] = bytes[at - 2] = CR
    bytes[digitsEnd + 1] = bytes[at - 1] = LF
  }
  return bytes
}

function digitCount(number: number): number {
  let count = 1
  for (let limit = 10; number >= limit; limit *= 10) count++
  return count
}
