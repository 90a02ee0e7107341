/** Sends Redis commands, and decodes their replies. */
import { checkOptions, checkValue, invalidArgument, isBytes, mustBe, parseRequestOptions } from './arguments.ts'
import type { Command, RawReply, RequestOptions } from './backend.ts'
import { bytesOf, quoteKey, textOf } from './bytes.ts'
import type { Bytes } from './bytes.ts'
import { BYTES } from './encodings.ts'
import { unchangedError } from './errors.ts'
import type { GoKeyDbError } from './errors.ts'
import type { CallOptions, CommandArgument, Reply } from './types.ts'
import { addPrefix, resultLost } from './view.ts'
import type { Scope, View } from './view.ts'

export function commandError([name, first]: Command, message: string): GoKeyDbError {
  return unchangedError(
    message.startsWith('WRONGTYPE') ? 'wrong_type' : 'operation_invalid',
    `${name}${first === undefined ? '' : ` ${quoteKey(first)}`} failed, and nothing was changed: ${message}`
  )
}

/**
 * Runs commands atomically.
 * @returns undefined if the commands have taken effect, but their replies were lost
 */
export async function runCommands(
  { handle, database }: Scope,
  request: {
    readonly commands: readonly Command[]
    readonly isReadOnly: boolean
    readonly toError?: typeof commandError | undefined
  },
  options: RequestOptions
): Promise<readonly RawReply[] | undefined> {
  const { commands, isReadOnly, toError = commandError } = request
  const response = await handle.run({ database, checks: [], commands, isReadOnly }, options)
  if (response.kind === 'committed') return response.replies
  if (response.kind === 'rolled-back') throw toError(commands[response.command]!, response.message)
  throw unchangedError('unexpected_response', 'a request without checks has a conflict')
}

const toSet = (names: string): ReadonlySet<string> => new Set(names.split(/\s+/))
/** The commands whose only key is their first argument, as far as views and transactions need to know. */
const KEY_READS = toSet(`GET GETRANGE STRLEN GETBIT BITCOUNT BITPOS BITFIELD_RO TYPE TTL PTTL EXPIRETIME PEXPIRETIME
  HGET HMGET HGETALL HKEYS HVALS HLEN HEXISTS HSTRLEN HSCAN LINDEX LLEN LPOS LRANGE SCARD SISMEMBER SMISMEMBER SMEMBERS
  SSCAN ZCARD ZCOUNT ZLEXCOUNT ZMSCORE ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE
  ZREVRANK ZSCAN ZSCORE GEODIST GEOHASH GEOPOS GEOSEARCH XLEN XPENDING XRANGE XREVRANGE`)
const KEY_WRITES = toSet(`SET SETNX SETEX PSETEX APPEND SETRANGE GETSET GETDEL GETEX INCR DECR INCRBY DECRBY INCRBYFLOAT
  SETBIT BITFIELD EXPIRE EXPIREAT PEXPIRE PEXPIREAT PERSIST PFADD HSET HSETNX HDEL HINCRBY HINCRBYFLOAT LPUSH RPUSH LPUSHX
  RPUSHX LPOP RPOP LINSERT LREM LSET LTRIM SADD SREM SPOP ZADD ZINCRBY ZREM ZPOPMIN ZPOPMAX ZREMRANGEBYLEX
  ZREMRANGEBYRANK ZREMRANGEBYSCORE GEOADD XADD XDEL XTRIM XACK XCLAIM XAUTOCLAIM`)
/** The commands whose arguments are all keys. They count as those above if they have only one. */
const [ALL_KEY_READS, ALL_KEY_WRITES] = [toSet('EXISTS PFCOUNT'), toSet('DEL UNLINK')]

function kindOf(name: string, argumentCount: number): 'read' | 'write' | 'other' {
  if (argumentCount === 0) return 'other'
  if (KEY_READS.has(name) || (argumentCount === 1 && ALL_KEY_READS.has(name))) return 'read'
  return KEY_WRITES.has(name) || (argumentCount === 1 && ALL_KEY_WRITES.has(name)) ? 'write' : 'other'
}

/** Validates a command, and gives its key the view's prefix. `other` stands for a command with unknown keys. */
export function parseCommand(
  scope: Pick<Scope, 'prefix'>,
  words: readonly CommandArgument[]
): { readonly command: Command; readonly kind: 'read' | 'write' | 'other' } {
  const given: unknown = words
  if (!Array.isArray(given) || typeof words[0] !== 'string')
    throw mustBe('command', "an array that begins with a name, such as ['PFADD', 'visitors', 'ada']", given)
  const [name, args] = [words[0].toUpperCase(), Array.from(words, encodeArgument).slice(1)]
  const kind = kindOf(name, args.length)
  if (scope.prefix === '') return { command: [words[0], ...args], kind }
  if (kind === 'other')
    throw invalidArgument(
      'command',
      `${quoteKey(name)} is not known to have a single key, so it needs a view without a prefix`
    )
  return { command: [name, addPrefix(scope, 'command[1]', args[0]), ...args.slice(1)], kind }
}

/** Implements `Database.command`. */
export async function runCommand(
  view: View<unknown, unknown>,
  words: readonly CommandArgument[],
  options: CallOptions | undefined
): Promise<Reply> {
  const { command, kind } = parseCommand(view, words)
  const checked = parseRequestOptions(checkOptions(options, ['signal', 'timeout']))
  const send = (): ReturnType<typeof runCommands> =>
    runCommands(view, { commands: [command], isReadOnly: false }, checked)
  const reply = (
    await view.handle.call(send, command[0], view.database, kind === 'other' ? undefined : command[1])
  )?.[0]
  if (reply === undefined) throw resultLost()
  return decodeReply(view, reply)
}

function encodeArgument(given: unknown, index: number): Bytes {
  if (typeof given === 'bigint') return String(given)
  if (typeof given === 'number' && !Number.isNaN(given)) return encodeDouble(given)
  if (typeof given === 'string' || isBytes(given)) return checkValue(`command[${index}]`, given)
  throw mustBe(`command[${index}]`, 'a string, a number, a bigint or a Uint8Array', given)
}

/** Binary data is no error, because the command may have removed it from the store. */
export function decodeReply(view: Pick<View<unknown, unknown>, 'encoding'>, reply: RawReply): Reply {
  if (typeof reply === 'string' || isBytes(reply))
    return view.encoding === BYTES ? bytesOf(reply) : (textOf(reply) ?? reply)
  return typeof reply === 'object' && reply !== null ? reply.map((each) => decodeReply(view, each)) : reply
}

export const encodeDouble = (value: number): string => String(value).replace('Infinity', 'inf')
export const decodeDouble = (reply: RawReply): number => Number(textOf(asBytes(reply))?.replace('inf', 'Infinity'))

export function asBytes(reply: RawReply | undefined): Bytes {
  if (typeof reply === 'string' || isBytes(reply)) return reply
  throw unchangedError('unexpected_response', 'the reply to a command is not a string')
}

export function asArray(reply: RawReply | undefined): readonly RawReply[] {
  if (Array.isArray(reply)) return reply as readonly RawReply[]
  throw unchangedError('unexpected_response', 'the reply to a command is not an array')
}

/** Decodes an array of alternating names and values. */
export const asPairs = (reply: RawReply | undefined): Array<readonly [Bytes, Bytes]> =>
  asArray(reply).flatMap((each, at, all) => (at % 2 === 0 ? [[asBytes(each), asBytes(all[at + 1])] as const] : []))
