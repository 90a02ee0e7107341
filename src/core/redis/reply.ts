/** Replies as values, and in RESP (https://redis.io/docs/latest/develop/reference/protocol-spec/). */
import { DecodeError } from '../../base/index.ts'
import { STEP_OUTPUT_BYTES_MAX } from '../../../protocols/kv/index.ts'
import type { ByteString } from '../../../protocols/kv/index.ts'
import { replyTooLarge } from './errors.ts'

export type Protocol = 2 | 3

/** The null array reply, which RESP2 distinguishes from the null string. */
export const NO_ARRAY = Symbol('no array')

/** An error reply. The first word of its text is the error code, such as `ERR`. */
export interface ErrorReply {
  readonly kind: 'error'
  readonly text: ByteString
}

/** A RESP reply. Numbers are integers, and strings are bulk strings. `Other` adds further element types. */
export type Reply<Other = never> =
  | Other
  | null
  | number
  | bigint
  | ByteString
  | typeof NO_ARRAY
  | ReadonlyArray<Reply<Other>>
  | ErrorReply
  /** `status` is a RESP simple string. `double` is a RESP3 double, sent as a bulk string in RESP2. */
  | { readonly kind: 'status' | 'double'; readonly text: ByteString }
  /** RESP2 encodes all three kinds as flat arrays. RESP3 encodes `pairs` as an array of two-element arrays. */
  | { readonly kind: 'map' | 'set' | 'pairs'; readonly flat: ReadonlyArray<Reply<Other>> }

export const status = (text: ByteString): Reply => ({ kind: 'status', text })
export const errorReply = (text: ByteString): ErrorReply => ({ kind: 'error', text })
export const OK = status('OK')

export const isList = (reply: unknown): reply is readonly unknown[] => Array.isArray(reply)
export const isError = (reply: unknown): reply is ErrorReply =>
  typeof reply === 'object' && reply !== null && 'kind' in reply && reply.kind === 'error'

/** Replaces line breaks by spaces, because they would end a one-line reply early. */
const oneLine = (text: ByteString): ByteString => text.replace(/[\r\n]/g, ' ')

/**
 * Encodes a reply in RESP2 or RESP3.
 * @throws {LimitError} if an array exceeds the size limit for the reply of one command or transaction
 */
export function encodeReply(reply: Reply, protocol: Protocol): ByteString {
  if (typeof reply === 'string') return `$${reply.length}\r\n${reply}\r\n`
  if (typeof reply === 'number' || typeof reply === 'bigint') return `:${reply}\r\n`
  if (reply === null) return protocol === 3 ? '_\r\n' : '$-1\r\n'
  if (reply === NO_ARRAY) return protocol === 3 ? '_\r\n' : '*-1\r\n'
  if (isList(reply)) return encodeAll(`*${reply.length}`, reply, protocol)
  switch (reply.kind) {
    case 'status':
      return `+${oneLine(reply.text)}\r\n`
    case 'error':
      return `-${oneLine(reply.text)}\r\n`
    case 'double':
      return protocol === 3 ? `,${reply.text}\r\n` : encodeReply(reply.text, protocol)
    case 'map':
      return encodeAll(protocol === 3 ? `%${reply.flat.length / 2}` : `*${reply.flat.length}`, reply.flat, protocol)
    case 'set':
      return encodeAll(`${protocol === 3 ? '~' : '*'}${reply.flat.length}`, reply.flat, protocol)
    case 'pairs':
      return encodeReply(protocol === 3 ? inPairs(reply.flat) : reply.flat, protocol)
  }
}

export const inPairs = (flat: readonly Reply[]): Reply[] =>
  Array.from({ length: flat.length / 2 }, (_, at) => flat.slice(2 * at, 2 * at + 2))

/** The inverse of `inPairs`. Several times as fast as `Array.flat`, which V8 does not optimize. */
export function flattenPairs<Item>(pairs: ReadonlyArray<readonly [Item, Item]>): Item[] {
  const flat: Item[] = []
  for (const pair of pairs) flat.push(pair[0], pair[1])
  return flat
}

/** For each length of a short string, what precedes it. Every concatenation saved is an object less to flatten. */
const BULK_HEADS = Array.from({ length: 256 }, (_, length) => ['\r\n$', length, '\r\n'].join(''))

function encodeAll(head: string, replies: readonly Reply[], protocol: Protocol): ByteString {
  let text = head
  let isLineOpen = true
  for (const each of replies) {
    const bulkHead: string | undefined = typeof each === 'string' && isLineOpen ? BULK_HEADS[each.length] : undefined
    if (bulkHead !== undefined) text = text + bulkHead + (each as ByteString)
    else {
      if (isLineOpen) text += '\r\n'
      isLineOpen = typeof each === 'string'
      text += typeof each === 'string' ? `$${each.length}\r\n${each}` : encodeReply(each, protocol)
    }
    // Check the size while encoding: a reply that repeats one element could outgrow JavaScript's longest string.
    if (text.length > STEP_OUTPUT_BYTES_MAX) throw replyTooLarge(STEP_OUTPUT_BYTES_MAX)
  }
  return isLineOpen ? `${text}\r\n` : text
}

/** Reads one reply that `encodeReply` has made. @throws {DecodeError} */
export function decodeReply(text: ByteString): Reply {
  let at = 0
  const many = (count: number): Reply[] => {
    const replies: Reply[] = []
    while (replies.length < count) replies.push(next())
    return replies
  }
  const next = (): Reply => {
    const [type, end] = [text[at], text.indexOf('\r\n', at)]
    if (end < 0) throw new DecodeError('a reply is truncated')
    const line = text.slice(at + 1, end)
    const number = Number(line)
    at = end + 2
    if (type === '+' || type === '-' || type === ',')
      return { kind: type === '+' ? 'status' : type === '-' ? 'error' : 'double', text: line }
    if (type === ':') return Number.isSafeInteger(number) ? number : BigInt(line)
    if (type === '_' || (type === '$' && number < 0)) return null
    if (type === '$') return text.slice(at, (at += number + 2) - 2)
    if (type === '*') return number < 0 ? NO_ARRAY : many(number)
    if (type === '%') return { kind: 'map', flat: many(2 * number) }
    if (type === '~') return { kind: 'set', flat: many(number) }
    throw new DecodeError(`a reply of the type "${type}"`)
  }
  return next()
}
