/** Replies as Lua values, and back (https://redis.io/docs/latest/develop/programmability/lua-api/). */
import { double, errorReply, inPairs, isList, NO_ARRAY, status } from '../core/redis/index.ts'
import type { Protocol, Reply } from '../core/redis/index.ts'
import { INTEGER_MIN } from '../../protocols/kv/index.ts'
import type { ByteString } from '../../protocols/kv/index.ts'
import { TYPE } from './c-api.ts'
import type { LuaStack } from './stack.ts'

/** Maximum nesting depth of Lua tables in a reply. It stops the recursion on a table that contains itself. */
const DEPTH_MAX = 200
/** The cost of encoding one element of a reply, in µs. */
const ENCODING_WORK = 0.2
/** The cost in µs per byte of removing line breaks from a text. */
const LINE_BYTE_WORK = 0.05

export function pushList(lua: LuaStack, replies: readonly Reply[], protocol: Protocol): void {
  lua.reserve(1)
  lua.pushTable(replies.length)
  for (let at = 0; at < replies.length; at++) {
    pushReply(lua, replies[at] as Reply, protocol)
    lua.setElement(at + 1)
  }
}

/**
 * Converts the reply of a Redis command to a Lua value, and pushes it.
 * @param protocol the version of RESP that the script has chosen
 */
export function pushReply(lua: LuaStack, reply: Reply, protocol: Protocol): unknown {
  if (typeof reply === 'string' || typeof reply === 'number') return lua.push(reply)
  if (typeof reply === 'bigint') return lua.push(Number(reply))
  if (reply === null || reply === NO_ARRAY) return lua.push(protocol === 2 ? false : undefined)
  if (isList(reply)) return pushList(lua, reply, protocol)
  if ('text' in reply) {
    if (reply.kind !== 'double') return lua.pushRecord(reply.kind === 'error' ? 'err' : 'ok', reply.text)
    return protocol === 2
      ? lua.push(reply.text)
      : lua.pushRecord('double', Number(reply.text.replace('inf', 'Infinity')))
  }
  const { kind, flat } = reply
  if (protocol === 2) return pushList(lua, flat, protocol)
  if (kind === 'pairs') return pushList(lua, inPairs(flat), protocol)
  lua.reserve(3)
  lua.pushTable()
  lua.push(kind)
  lua.pushTable()
  for (let at = 0; at < flat.length;) {
    pushReply(lua, flat[at++] as Reply, protocol)
    if (kind === 'map') pushReply(lua, flat[at++] as Reply, protocol)
    else lua.push(true)
    lua.setField()
  }
  return lua.setField()
}

/** Converts the Lua value at an absolute stack index to a reply. */
export function replyAt(lua: LuaStack, index: number, protocol: Protocol, depth = 0): Reply {
  lua.machine.spend(ENCODING_WORK)
  switch (lua.type(index)) {
    case TYPE.string:
      return lua.string(index)
    case TYPE.number:
      return toInteger(lua.number(index))
    case TYPE.boolean:
      return lua.isTrue(index) ? 1 : protocol === 2 ? null : 0
    case TYPE.table:
      if (depth === DEPTH_MAX) return errorReply('ERR reached lua stack limit')
      lua.reserve(3)
      return tableReply(lua, index, (inner) => replyAt(lua, inner, protocol, depth + 1))
    default:
      return null
  }
}

/** Converts a double to an integer as x86 does: an out-of-range value becomes the lowest integer. */
export function toInteger(number: number): number | bigint {
  const integer = Math.trunc(number) + 0
  return Number.isSafeInteger(integer) ? integer : Math.abs(integer) < 2 ** 63 ? BigInt(integer) : INTEGER_MIN
}

export function textField(lua: LuaStack, table: number, name: string): ByteString | undefined {
  const text = lua.pushField(table, name) === TYPE.string ? lua.string(-1) : undefined
  lua.pop()
  return text
}

/**
 * To be called for a text that becomes a single-line reply, such as an error or a status. Its line breaks are removed
 * later, so this charges the script for that work. Returns `text` unchanged.
 */
export function asLine(lua: LuaStack, text: ByteString): ByteString {
  lua.machine.spend(LINE_BYTE_WORK * text.length)
  return text
}

function tableReply(lua: LuaStack, table: number, inner: (index: number) => Reply): Reply {
  const top = lua.top
  const special = specialReply(lua, table, inner)
  lua.pop(lua.top - top)
  if (special !== undefined) return special
  const replies: Reply[] = []
  for (; lua.pushElement(table, replies.length + 1) !== TYPE.nil; lua.pop()) replies.push(inner(top + 1))
  lua.pop()
  return replies
}

/**
 * Converts a Lua table with a special field, such as `err` or `ok`, to a Redis reply. Returns undefined for a plain
 * array. Does not pop the values that it pushes onto the Lua stack.
 */
function specialReply(lua: LuaStack, table: number, inner: (index: number) => Reply): Reply | undefined {
  const error = textField(lua, table, 'err')
  if (error !== undefined) return errorReply(asLine(lua, error))
  const text = textField(lua, table, 'ok')
  if (text !== undefined) return status(asLine(lua, text))
  if (lua.pushField(table, 'double') === TYPE.number) return double(lua.number(-1))
  if (lua.pushField(table, 'big_number') === TYPE.string) return asLine(lua, lua.string(-1)).replace(/[\r\n]/g, ' ')
  if (lua.pushField(table, 'verbatim_string') === TYPE.table) return textField(lua, lua.top, 'string')
  for (const kind of ['map', 'set'] as const) {
    if (lua.pushField(table, kind) !== TYPE.table) continue
    const flat: Reply[] = []
    lua.forEach(lua.top, (key, value) => {
      flat.push(inner(key))
      if (kind === 'map') flat.push(inner(value))
    })
    return { kind, flat }
  }
  return undefined
}
