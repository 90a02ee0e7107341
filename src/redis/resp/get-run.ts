/** Runs of plain `GET`s are the commonest pipeline. These functions parse one and encode its replies without an object for each command. */
import { KEY_BYTES_MAX } from '../../ports/index.js'
import type { NearbyValue } from '../../ports/index.js'
import type { Protocol } from './reply.js'

const [LF, CR, DOLLAR, ZERO] = [0x0a, 0x0d, 0x24, 0x30]
/** What precedes the length of the key. */
const HEAD = Buffer.from('*2\r\n$3\r\nget\r\n$')
/** The bits to set in a byte before it is compared with `HEAD`, so that letters match in either case. */
const CASE_BITS = HEAD.map((byte) => byte >= 0x61 ? 0x20 : 0)
const NULL = { 2: Buffer.from('$-1\r\n'), 3: Buffer.from('_\r\n') }

/**
 * Adds to `keys` those of the `GET`s that begin at `from`, up to `countMax`. An incomplete command at the end is left for later.
 * @returns where the last of them ends, or -1 if anything else comes first, a key outside the limits included
 */
export function scanGets (bytes: Buffer, from: number, countMax: number, keys: Buffer[]): number {
  const end = bytes.length
  let start = from
  while (keys.length < countMax) {
    let at = start
    for (let place = 0; place < HEAD.length; place++, at++) {
      if (at === end) return start
      if (((bytes[at] as number) | (CASE_BITS[place] as number)) !== HEAD[place]) return -1
    }
    let size = 0
    for (; at < end && bytes[at] !== CR; at++) {
      const digit = (bytes[at] as number) - ZERO
      size = size * 10 + digit
      if (digit < 0 || digit > 9 || size === 0 || size > KEY_BYTES_MAX) return -1
    }
    if (at + 2 > end) return start
    if (size === 0 || bytes[at + 1] !== LF) return -1
    const keyEnd = at + 2 + size
    if (keyEnd + 2 > end) return start
    if (bytes[keyEnd] !== CR || bytes[keyEnd + 1] !== LF) return -1
    keys.push(bytes.subarray(at + 2, keyEnd))
    start = keyEnd + 2
  }
  return start
}

/** The bytes of the replies to `GET`s that have found these values. Infinity if one was left out. */
export function encodedSize (values: readonly NearbyValue[], protocol: Protocol): number {
  let size = 0
  for (const found of values) {
    if (found === undefined) return Infinity
    size += found === null ? NULL[protocol].length : 1 + digitCount(found.value.length) + 2 + found.value.length + 2
  }
  return size
}

/** @param size what `encodedSize` has returned, which must be finite */
export function encodeValues (values: readonly NearbyValue[], protocol: Protocol, size: number): Buffer {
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
    for (let place = digitsEnd - 1, rest = value.length; place > at; place--, rest = Math.floor(rest / 10)) bytes[place] = ZERO + rest % 10
    bytes.set(value, digitsEnd + 2)
    at = digitsEnd + 2 + value.length + 2
    bytes[digitsEnd] = bytes[at - 2] = CR
    bytes[digitsEnd + 1] = bytes[at - 1] = LF
  }
  return bytes
}

function digitCount (number: number): number {
  let count = 1
  for (let limit = 10; number >= limit; limit *= 10) count++
  return count
}
