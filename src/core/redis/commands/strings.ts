/** The commands that read strings, or change parts of them. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX, wrongArity } from '../errors.ts'
import type { Reply } from '../reply.ts'
import { integer, required, word } from './arguments.ts'
import { ASSIGNMENT_COMMANDS, rejectDigest } from './assignments.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { COUNTER_COMMANDS } from './counters.ts'
import { isTimeUnit, positiveExpiry } from './expiry.ts'
import { SUBSEQUENCE_COMMAND } from './subsequence.ts'

/** A string's length, or 0 if the key is absent. Does not load the value. */
const lengthOf = (key: ByteString, { keys }: Context): number => keys.findAs(key, 'string')?.content.length ?? 0

/** Runs `GETEX`. As in Redis, the option may be repeated, and a wrong time is only an error if the key exists. */
function getAndExpire(key: ByteString, args: Args, { keys }: Context): Reply {
  const option = word(args[1])
  const width = isTimeUnit(option) ? 2 : 1
  for (let at = 1; at < args.length; at += width) {
    if ((width === 1 && option !== 'persist') || word(args[at]) !== option || at + width > args.length)
      throw new CommandError(SYNTAX)
  }
  const value = keys.getString(key)
  if (value !== undefined && args.length > 1)
    keys.setExpiry(
      key,
      isTimeUnit(option) ? keys.resolveExpiry(key, positiveExpiry(args.at(-1), option, 'getex')) : undefined
    )
  return value ?? null
}

/** Runs `GETRANGE`. Both positions are included, and negative ones count from the end. */
function getRange(key: ByteString, args: Args, { keys }: Context): Reply {
  const [from, to] = [integer(args[1]), integer(args[2])]
  const content = keys.contentOf(key)
  const within = (at: number): number => Math.max(0, at < 0 ? at + content.length : at)
  return to < 0 && from < 0 && from > to ? '' : content.slice(keys.work, within(from), within(to) + 1)
}

function overwrite(key: ByteString, offset: number, part: ByteString, { keys }: Context): number {
  const old = keys.contentOf(key)
  keys.checkString(key, offset + part.length)
  const content = old.overwrite(keys.work, offset, part)
  keys.changeContent(key, content)
  return content.length
}

function setRange(key: ByteString, args: Args, context: Context): Reply {
  const [offset, part] = [integer(args[1]), required(args[2])]
  if (offset < 0) throw new CommandError('ERR offset is out of range')
  return part === '' ? lengthOf(key, context) : overwrite(key, offset, part, context)
}

/** Runs `DELEX`. As in Redis, an unknown condition is only an error if the key exists. */
function deleteIf(key: ByteString, args: Args, { keys }: Context): Reply {
  if (args.length === 1) return Number(keys.delete(key))
  if (args.length !== 3) throw new CommandError(wrongArity('delex'))
  const condition = word(args[1])
  rejectDigest(condition)
  const value = keys.getString(key)
  if (value === undefined) return 0
  if (condition !== 'ifeq' && condition !== 'ifne') throw new CommandError('ERR Invalid condition. Use IFEQ or IFNE')
  return Number((value === args[2]) === (condition === 'ifeq') && keys.delete(key))
}

export const STRING_COMMANDS: readonly Command[] = [
  readCommand('GET key', 2, 'Returns the value of a key', (key, _args, { keys }) => keys.getString(key) ?? null),
  readCommand(
    'MGET key [key ...]',
    -2,
    'Returns the values of several keys',
    (_key, args, { keys }) =>
      args.map((key) => (keys.find(key)?.type === 'string' ? (keys.getString(key) ?? null) : null)),
    { keys: [1, -1, 1] }
  ),
  writeCommand('GETDEL key', 2, 'Deletes a key and returns its value', (key, _args, { keys }) => {
    const value = keys.getString(key)
    keys.delete(key)
    return value ?? null
  }),
  writeCommand(
    'GETEX key [EX seconds|PX ms|EXAT unix-seconds|PXAT unix-ms|PERSIST]',
    -2,
    'Returns the value of a key and changes its expiry',
    getAndExpire
  ),
  writeCommand('DELIFEQ key value', 3, 'Deletes a key if it has this value', (key, [, value], { keys }) =>
    Number(keys.getString(key) === value && keys.delete(key))
  ),
  writeCommand('DELEX key [IFEQ value|IFNE value]', -2, 'Deletes a key if it has this value, or another one', deleteIf),
  readCommand('STRLEN key', 2, 'Returns the length of a value', (key, _args, context) => lengthOf(key, context)),
  readCommand('GETRANGE key start end', 4, 'Returns a part of a value', getRange),
  readCommand('SUBSTR key start end', 4, 'The old name of GETRANGE', getRange),
  writeCommand('SETRANGE key offset value', 4, 'Overwrites a part of a value', setRange),
  writeCommand('APPEND key value', 3, 'Appends to a value', (key, [, part], context) =>
    overwrite(key, lengthOf(key, context), required(part), context)
  ),
  SUBSEQUENCE_COMMAND,
  ...ASSIGNMENT_COMMANDS,
  ...COUNTER_COMMANDS
]
