/** The commands on keys as a whole. */
import type { Operation } from '../../../../protocols/kv/index.js'
import { CommandError, notAtomic, SYNTAX, wrongArity } from '../errors.js'
import { only } from '../execution/action.js'
import type { Action, Entry } from '../execution/action.js'
import { ErrorReply, OK, Status } from '../resp/reply.js'
import { databaseNumber, integer, required, shown, word } from './arguments.js'
import { keyed, reading } from './command.js'
import type { Args, Command } from './command.js'
import { setOperation } from './set.js'
import { forEachKey, inspect, sum } from './steps.js'

const NO_SUCH_KEY = new ErrorReply('ERR no such key')
const [STRING, NONE] = [new Status('string'), new Status('none')]

const counting = (keys: Args): Action =>
  forEachKey(
    keys.map((key) => ({ op: 'get', key })),
    (result) => Number(result?.kind === 'value'),
    sum
  )
const deleting = (keys: Args): Action =>
  forEachKey(
    keys.map((key) => ({ op: 'delete', key })),
    (result) => Number(result?.kind === 'delete' && result.deleted),
    sum
  )

const copyTo = (key: Buffer, { value, expiresAtMs }: Entry): Operation =>
  setOperation(key, value, expiresAtMs === undefined ? undefined : { kind: 'at', ms: expiresAtMs })

function renaming(replaces: boolean): (args: Args) => Action {
  return (args) => {
    const [from, to] = [required(args[0]), required(args[1])]
    return {
      keys: [from, to],
      isWrite: true,
      plan: (keys) => {
        const entry = keys.get(from)
        if (entry === undefined) return only(NO_SUCH_KEY)
        if (!replaces && keys.get(to) !== undefined) return only(0)
        return from.equals(to)
          ? only(OK)
          : { operations: [copyTo(to, entry), { op: 'delete', key: from }], reply: replaces ? OK : 1 }
      }
    }
  }
}

function copying(args: Args, database: number): Action {
  const [from, to] = [required(args[0]), required(args[1])]
  let [replaces, target] = [false, database]
  for (let at = 2; at < args.length; at++) {
    const option = word(args[at])
    if (option === 'replace') replaces = true
    else if (option === 'db') target = databaseNumber(args[++at])
    else throw new CommandError(SYNTAX)
  }
  if (target !== database)
    throw new CommandError(notAtomic('no command is atomic over two databases; use GET, SELECT and SET'))
  if (from.equals(to)) throw new CommandError('ERR source and destination objects are the same')
  return {
    keys: [from, to],
    isWrite: true,
    plan: (keys) => {
      const entry = keys.get(from)
      return entry === undefined || (!replaces && keys.get(to) !== undefined)
        ? only(0)
        : { operations: [copyTo(to, entry)], reply: 1 }
    }
  }
}

function memoryUsage([subcommand, key, ...options]: Args): Action {
  if (word(subcommand) !== 'usage')
    throw new CommandError(`ERR unknown subcommand '${shown(subcommand)}'. GoKeyDB has MEMORY USAGE.`)
  if (key === undefined) throw new CommandError(wrongArity('memory|usage'))
  if (options.length > 0 && (options.length !== 2 || word(options[0]) !== 'samples' || integer(options[1]) < 0))
    throw new CommandError(SYNTAX)
  return {
    keys: [key],
    isWrite: false,
    plan: inspect(key, (entry) => (entry === undefined ? null : key.length + entry.value.length))
  }
}

const ALL = [1, -1, 1] as const
const TWO = [1, 2, 1] as const

export const KEY_COMMANDS: readonly Command[] = [
  keyed('EXISTS key [key ...]', -2, 'Counts the keys that exist', { isWrite: false, keys: ALL, action: counting }),
  keyed('TOUCH key [key ...]', -2, 'The same as EXISTS, because no key is ever evicted', {
    isWrite: false,
    keys: ALL,
    action: counting
  }),
  keyed('DEL key [key ...]', -2, 'Deletes keys', { isWrite: true, keys: ALL, action: deleting }),
  keyed('UNLINK key [key ...]', -2, 'The same as DEL', { isWrite: true, keys: ALL, action: deleting }),
  reading('TYPE key', 2, 'Returns "string", or "none" if the key does not exist', (key) =>
    inspect(key, (entry) => (entry === undefined ? NONE : STRING))
  ),
  keyed('RENAME key newkey', 3, 'Renames a key', { isWrite: true, keys: TWO, action: renaming(true) }),
  keyed('RENAMENX key newkey', 3, 'Renames a key unless the new name is taken', {
    isWrite: true,
    keys: TWO,
    action: renaming(false)
  }),
  keyed('COPY source destination [REPLACE]', -3, 'Copies a key within its database', {
    isWrite: true,
    keys: TWO,
    action: copying
  }),
  keyed('MEMORY USAGE key', -2, 'Returns the bytes of a key and its value', {
    isWrite: false,
    keys: [2, 2, 1],
    action: memoryUsage
  })
]
