/** Converts commands on keys to actions. Their semantics are in `src/core/redis/commands`. */
import { bytesOf, OK } from '../../../core/redis/index.ts'
import type { Command as Row } from '../../../core/redis/index.ts'
import type { Words } from '../../../../protocols/kv/index.ts'
import { CommandError, wrongArity } from '../errors.ts'
import { plainAction } from '../execution/action.ts'
import type { Action, FanOut } from '../execution/action.ts'
import { EncodedReply } from '../resp/outgoing.ts'
import type { Reply } from '../resp/outgoing.ts'
import { latin1 } from '../resp/reply-writer.ts'
import type { Args, Command } from './command.ts'
import { SCRIPT_CALLS, scriptAction } from './scripts.ts'

/** Matches TTLs that are valid in both seconds and ms. */
const VALID_TTL = /^[1-9]\d{0,9}$/

/** Sums integer replies, some of which may already be encoded as RESP. */
const sum = (replies: readonly Reply[]): number =>
  replies.reduce<number>((total, each) => total + Number(each instanceof EncodedReply ? each.bytes.slice(1) : each), 0)

const deleteAction = (key: Buffer): Action => plainAction({ op: 'delete', key })
const setAction = (key: Buffer, value: Buffer): Action => plainAction({ op: 'set', key, value })
const onKey = (key: Buffer, isWrite: boolean, command: Words): Action => ({ keys: [key], isWrite, command })

/** Describes how to split a multi-key command into one action per key. Undefined if it cannot be split. */
function planFanOut(name: string, args: Args, words: Words, keyCount: number): FanOut | undefined {
  const arg = (at: number): Buffer => args[at]!
  switch (name) {
    case 'mget':
      return { part: (at) => plainAction({ op: 'get', key: arg(at) }), merge: (values) => values }
    case 'exists':
    case 'touch':
      return { part: (at) => onKey(arg(at), false, ['exists', words[at]!]), merge: sum }
    case 'del':
    case 'unlink':
      return { part: (at) => deleteAction(arg(at)), merge: sum }
    case 'mset':
      if (args.length % 2 !== 0) throw new CommandError(wrongArity(name))
      return { part: (at) => setAction(arg(2 * at), arg(2 * at + 1)), merge: () => OK }
    case 'msetex': {
      const options = words.slice(1 + 2 * keyCount)
      if (options.some((option) => /^[nx]x$/i.test(option))) return undefined
      const part = (at: number): Action =>
        onKey(arg(1 + 2 * at), true, [name, '1', ...words.slice(1 + 2 * at, 3 + 2 * at), ...options])
      return { part, merge: () => 1 }
    }
    default:
      return undefined
  }
}

/** The plain form of a `SET`, `SETEX` or `PSETEX` with a TTL and no other option. The interpreter handles the rest. */
function expiringSetAction(name: string, args: Args): Action | undefined {
  const isSet = name === 'set'
  if (isSet ? args.length !== 4 : name !== 'setex' && name !== 'psetex') return undefined
  const unit = isSet ? latin1(args[2]!).toLowerCase() : name === 'setex' ? 'ex' : 'px'
  const amount = latin1(args[isSet ? 3 : 1]!)
  if ((unit !== 'ex' && unit !== 'px') || !VALID_TTL.test(amount)) return undefined
  const expiry = { kind: 'after', ms: Number(amount) * (unit === 'ex' ? 1000 : 1) } as const
  return plainAction({ op: 'set', key: args[0]!, value: args[isSet ? 1 : 2]!, expiry })
}

function toAction(row: Row, args: Args): Action {
  const { name, isWrite } = row
  const key = args[0]!
  if (name === 'get') return plainAction({ op: 'get', key })
  if (name === 'set' && args.length === 2) return setAction(key, args[1]!)
  if ((name === 'del' || name === 'unlink') && args.length === 1) return deleteAction(key)
  const expiring = expiringSetAction(name, args)
  if (expiring !== undefined) return expiring
  const words = args.map(latin1)
  const keys = name === 'mget' ? args : row.keys(words).map(bytesOf)
  const fanOut = keys.length > 1 ? planFanOut(name, args, words, keys.length) : undefined
  return { keys, isWrite, command: [name, ...words], fanOut }
}

export const keyedCommand = (row: Row): Command => ({
  name: row.name,
  arity: row.arity,
  syntax: row.syntax,
  summary: row.summary,
  keys: row.positions,
  kind: 'keyed',
  isWrite: row.isWrite,
  row,
  action: SCRIPT_CALLS.has(row.name)
    ? (args, context) => scriptAction(row, args, context)
    : (args) => toAction(row, args)
})
