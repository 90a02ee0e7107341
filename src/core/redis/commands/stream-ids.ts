/** Parsing and other helpers for the ids of stream entries, which clients write as `<ms>-<sequence>`. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError } from '../errors.ts'
import { encodeFixedUint, readFixedUint } from '../storage/byte-strings.ts'
import { FIRST_ID, LAST_ID } from '../types/stream.ts'
import type { StreamId } from '../types/stream.ts'
import { untilNul } from './arguments.ts'

const PART_BYTES = 8
const PART_MAX = 2n ** 64n - 1n
const ID = /^ *\+?(\d{1,63})(?:- *\+?(\d{1,63}))?$/
const INVALID = 'ERR Invalid stream ID specified as stream command argument'

const scratch = Buffer.alloc(2 * PART_BYTES)

/** Parses a stream id. @param sequence the default if the id has no sequence part */
export function parseStreamId(text: ByteString | undefined, sequence = 0n): StreamId {
  const found = ID.exec(untilNul(text ?? ''))
  if (found === null) throw new CommandError(INVALID)
  for (const [at, part] of [BigInt(found[1]!), BigInt(found[2] ?? sequence)].entries()) {
    if (part > PART_MAX) throw new CommandError(INVALID)
    scratch.writeBigUInt64BE(part, at * PART_BYTES)
  }
  return scratch.toString('latin1')
}

export function isStreamId(text: ByteString | undefined): boolean {
  const found = ID.exec(untilNul(text ?? ''))
  return found !== null && BigInt(found[1]!) <= PART_MAX && BigInt(found[2] ?? 0) <= PART_MAX
}

export function idText(id: StreamId): ByteString {
  const timeMs = readFixedUint(id, 0, PART_BYTES)
  const sequence = readFixedUint(id, PART_BYTES, PART_BYTES)
  if (Number.isSafeInteger(timeMs) && Number.isSafeInteger(sequence)) return `${timeMs}-${sequence}`
  scratch.write(id, 'latin1')
  return `${scratch.readBigUInt64BE(0)}-${scratch.readBigUInt64BE(PART_BYTES)}`
}

export const firstIdAt = (timeMs: number): StreamId => encodeFixedUint(timeMs, PART_BYTES) + FIRST_ID.slice(PART_BYTES)

export const haveSameTime = (left: StreamId, right: StreamId): boolean => left.startsWith(right.slice(0, PART_BYTES))

/** The smallest id above `id`, which must be below `LAST_ID`. */
export function nextId(id: StreamId): StreamId {
  let at = id.length - 1
  while (id[at] === '\xff') at--
  return id.slice(0, at) + String.fromCharCode(id.charCodeAt(at) + 1) + FIRST_ID.slice(at + 1)
}

/** The smallest B+tree key that sorts after a stream id, for use as a bound in `CountedBTree.rankOf`. */
export const above = (id: StreamId): ByteString => `${id}\0`

/** Parses the start or end of a range of stream ids into a search key for `CountedBTree.rankOf`. */
export function parseBound(text: ByteString, end: 'start' | 'end'): ByteString {
  const [isOpen, isEnd] = [text.startsWith('('), end === 'end']
  const id =
    text === '-' ? FIRST_ID : text === '+' ? LAST_ID : parseStreamId(text.slice(Number(isOpen)), isEnd ? PART_MAX : 0n)
  if (isOpen && id === (isEnd ? FIRST_ID : LAST_ID)) throw new CommandError(`ERR invalid ${end} ID for the interval`)
  return isOpen === isEnd ? id : above(id)
}
