/** The commands that read values, or change parts of them. */
import { VALUE_BYTES_MAX } from '../../../ports/index.js'
import type { Operation } from '../../../../protocols/kv/index.js'
import { attempt, CommandError, SYNTAX, wrongArity } from '../errors.js'
import { only } from '../execution/action.js'
import type { Action, Step } from '../execution/action.js'
import { ErrorReply } from '../resp/reply.js'
import { integer, isTimeUnit, positiveExpiry, required, word } from './arguments.js'
import { keyed, reading, writing } from './command.js'
import type { Args, Command } from './command.js'
import { refuseDigest } from './set.js'
import { entryOf, firstValue, forEachKey, inspect, replace } from './steps.js'

const EMPTY = Buffer.alloc(0)
const TOO_LONG = new ErrorReply(`ERR string exceeds maximum allowed size (${VALUE_BYTES_MAX} bytes)`)
const INVALID_CONDITION = new ErrorReply('ERR Invalid condition. Use IFEQ or IFNE')

/** As in Redis, the option may be repeated, and a wrong time is only an error if the key exists. */
function getAndExpire(key: Buffer, args: Args): Step {
  const option = word(args[1])
  const width = isTimeUnit(option) ? 2 : 1
  for (let at = 1; at < args.length; at += width) {
    if ((width === 1 && option !== 'persist') || word(args[at]) !== option || at + width > args.length)
      throw new CommandError(SYNTAX)
  }
  const operations: Operation[] = [{ op: 'get', key }]
  if (option === 'persist') operations.push({ op: 'persist', key })
  else if (isTimeUnit(option)) {
    const expiry = attempt(() => positiveExpiry(args.at(-1), option, 'getex'))
    if (expiry instanceof ErrorReply) return inspect(key, (entry) => (entry === undefined ? null : expiry))
    operations.push({ op: 'expire', key, expiry })
  }
  return { operations, reply: firstValue }
}

/** Negative positions count from the end, and both are included. */
function getRange(key: Buffer, args: Args): Step {
  const [from, to] = [integer(args[1]), integer(args[2])]
  return inspect(key, (entry) => {
    if (entry === undefined || (from < 0 && to < 0 && from > to)) return EMPTY
    const [start, end] = [from, to].map((at) => Math.max(0, Number(at) + (at < 0 ? entry.value.length : 0))) as [
      number,
      number
    ]
    return Buffer.from(entry.value.subarray(start, end + 1)) // a copy, so that a short reply keeps no large value alive
  })
}

function setRange(key: Buffer, args: Args): Action['plan'] {
  const [offset, part] = [Number(integer(args[1])), required(args[2])]
  if (offset < 0) throw new CommandError('ERR offset is out of range')
  if (part.length === 0) return inspect(key, (entry) => entry?.value.length ?? 0)
  if (offset + part.length > VALUE_BYTES_MAX) throw new CommandError(TOO_LONG.text)
  return (keys) => {
    const old = keys.get(key)?.value ?? EMPTY
    const value = Buffer.concat([old], Math.max(old.length, offset + part.length))
    value.set(part, offset)
    return replace(key, value, value.length)
  }
}

function append(key: Buffer, args: Args): Action['plan'] {
  const part = required(args[1])
  return (keys) => {
    const old = keys.get(key)?.value ?? EMPTY
    return old.length + part.length > VALUE_BYTES_MAX
      ? only(TOO_LONG)
      : replace(key, Buffer.concat([old, part]), old.length + part.length)
  }
}

const deleteUnder = (check: NonNullable<Step['condition']>['checks'][number]): Step => ({
  operations: [{ op: 'delete', key: check.key }],
  reply: 1,
  condition: { checks: [check], otherwise: 0 }
})

/** As in Redis, an unknown condition is only an error if the key exists. */
function deleteIf(key: Buffer, args: Args): Action['plan'] {
  if (args.length === 1) return deleteUnder({ kind: 'present', key })
  if (args.length !== 3) throw new CommandError(wrongArity('delex'))
  const [condition, value] = [word(args[1]), required(args[2])]
  if (condition === 'ifeq') return deleteUnder({ kind: 'value', key, value })
  refuseDigest(condition)
  if (condition !== 'ifne') return inspect(key, (entry) => (entry === undefined ? 0 : INVALID_CONDITION))
  return (keys) => {
    const entry = keys.get(key)
    return entry === undefined || value.equals(entry.value)
      ? only(0)
      : { operations: [{ op: 'delete', key }], reply: 1 }
  }
}

export const STRING_COMMANDS: readonly Command[] = [
  reading('GET key', 2, 'Returns the value of a key', (key) => ({
    operations: [{ op: 'get', key }],
    reply: firstValue
  })),
  keyed('MGET key [key ...]', -2, 'Returns the values of several keys', {
    isWrite: false,
    keys: [1, -1, 1],
    action: (keys) =>
      forEachKey(
        keys.map((key) => ({ op: 'get', key })),
        (result) => entryOf(result)?.value ?? null,
        (values) => values
      )
  }),
  writing('GETDEL key', 2, 'Deletes a key and returns its value', (key) => ({
    operations: [
      { op: 'get', key },
      { op: 'delete', key }
    ],
    reply: firstValue
  })),
  writing(
    'GETEX key [EX seconds|PX ms|EXAT unix-seconds|PXAT unix-ms|PERSIST]',
    -2,
    'Returns the value of a key and changes its expiry',
    getAndExpire
  ),
  writing('DELIFEQ key value', 3, 'Deletes a key if it has this value', (key, [, value]) =>
    deleteUnder({ kind: 'value', key, value: required(value) })
  ),
  writing('DELEX key [IFEQ value|IFNE value]', -2, 'Deletes a key if it has this value, or another one', deleteIf),
  reading('STRLEN key', 2, 'Returns the length of a value', (key) => inspect(key, (entry) => entry?.value.length ?? 0)),
  reading('GETRANGE key start end', 4, 'Returns a part of a value', getRange),
  reading('SUBSTR key start end', 4, 'The old name of GETRANGE', getRange),
  keyed('SETRANGE key offset value', 4, 'Overwrites a part of a value', {
    isWrite: true,
    keys: [1, 1, 1],
    action: (args) => ({
      keys: args.slice(0, 1),
      isWrite: true,
      plan: setRange(required(args[0]), args),
      paddingBytes: Number(integer(args[1]))
    })
  }),
  writing('APPEND key value', 3, 'Appends to a value', append)
]
