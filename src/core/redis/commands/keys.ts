/** The Redis commands that work on keys of any type. */
import { DATABASE_MAX } from '../../../../protocols/kv/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, NO_SUCH_KEY, SYNTAX, wrongArity } from '../errors.ts'
import { OK, status } from '../reply.ts'
import type { Reply } from '../reply.ts'
import type { Entry } from '../storage/changes.ts'
import type { Keyspace } from '../storage/keyspace.ts'
import type { CountedBTree } from '../storage/counted-btree.ts'
import { integer, required, truncateForError, word } from './arguments.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { EXPIRY_COMMANDS } from './expiry.ts'
import { SORT_COMMANDS } from './sort.ts'

const SAMPLE_COUNT = 16
const ALL = { keys: [1, -1, 1] } as const
const TWO = { keys: [1, 2, 1] } as const

const countExisting = (_key: ByteString, args: Args, { keys }: Context): number =>
  args.filter((key) => keys.find(key) !== undefined).length

function deleteAll(key: ByteString, args: Args, context: Context): number {
  countExisting(key, args, context) // finds an invalid key before any is deleted
  return args.filter((each) => context.keys.delete(each)).length
}

/** Returns whether the key has the new name now. */
function rename([from = '', to = '']: Args, replaces: boolean, { keys }: Context): boolean {
  if (keys.find(from) === undefined) throw new CommandError(NO_SUCH_KEY)
  if (!replaces && keys.find(to) !== undefined) return false
  if (from !== to) keys.rename(from, to)
  return true
}

function copy(from: ByteString, args: Args, { keys, program }: Context): Reply {
  const to = required(args[1])
  let [replaces, target] = [false, program.database]
  for (let at = 2; at < args.length; at++) {
    if (word(args[at]) === 'replace') replaces = true
    else if (word(args[at]) !== 'db') throw new CommandError(SYNTAX)
    else if ((target = integer(args[++at])) < 0 || target > DATABASE_MAX)
      throw new CommandError('ERR DB index is out of range')
  }
  if (target !== program.database)
    throw new CommandError(
      "CROSSSLOT Keys in request don't hash to the same slot: no command is atomic over two databases; read the key, SELECT, and write it"
    )
  if (from === to) throw new CommandError('ERR source and destination objects are the same')
  if (keys.find(from) === undefined || (!replaces && keys.find(to) !== undefined)) return 0
  keys.copy(from, to)
  return 1
}

/** Declares a command with a subcommand and a key, such as `OBJECT`. It replies null if the key is absent. */
function inspectCommand(
  usage: string,
  summary: string,
  checkOptions: (options: Args, subcommand: string) => void,
  subcommands: Readonly<Record<string, (entry: Entry, key: ByteString, keys: Keyspace) => Reply>>
): Command {
  const [name = ''] = usage.split(' ')
  const keyOf = ([first, key, ...options]: Args): ByteString => {
    if (!Object.hasOwn(subcommands, word(first)))
      throw new CommandError(
        `ERR unknown subcommand '${truncateForError(first)}'. GoKeyDB has ${name} ${Object.keys(subcommands).join(', ').toUpperCase()}.`
      )
    const subcommand = `${name.toLowerCase()}|${word(first)}`
    if (key === undefined) throw new CommandError(wrongArity(subcommand))
    if (options.length > 0) checkOptions(options, subcommand)
    return key
  }
  const run = (first: ByteString, args: Args, { keys }: Context): Reply => {
    const key = keyOf(args)
    const entry = keys.inspect(key)
    return (entry && subcommands[word(first)]?.(entry, key, keys)) ?? null
  }
  return { ...readCommand(usage, -2, summary, run, { keys: [2, 2, 1] }), keys: (args) => [keyOf(args)] }
}

/** Estimates the bytes of the trees' items from evenly spaced samples. */
function estimatedBytes(trees: readonly CountedBTree[]): number {
  let bytes = 0
  for (const tree of trees) {
    const count = Math.min(SAMPLE_COUNT, tree.size)
    for (let at = 0; at < count; at++) {
      const rank = Math.floor((at * tree.size) / count)
      bytes += ((tree.keyAt(rank).length + tree.valueAt(rank).length) * tree.size) / count
    }
  }
  return Math.round(bytes)
}

/**
 * What `OBJECT ENCODING` reports for each type: the name of the encoding that Redis uses for large values. GoKeyDB has
 * one encoding per type, whatever the size.
 */
const ENCODINGS = {
  string: 'raw',
  hash: 'hashtable',
  list: 'quicklist',
  set: 'hashtable',
  zset: 'skiplist',
  stream: 'stream'
}

export const KEY_COMMANDS: readonly Command[] = [
  readCommand('EXISTS key [key ...]', -2, 'Counts the keys that exist', countExisting, ALL),
  readCommand('TOUCH key [key ...]', -2, 'The same as EXISTS, because no key is ever evicted', countExisting, ALL),
  writeCommand('DEL key [key ...]', -2, 'Deletes keys', deleteAll, ALL),
  writeCommand('UNLINK key [key ...]', -2, 'The same as DEL', deleteAll, ALL),
  readCommand('TYPE key', 2, 'Returns the type of a key, or "none" if it does not exist', (key, _args, { keys }) =>
    status(keys.inspect(key)?.type ?? 'none')
  ),
  writeCommand(
    'RENAME key newkey',
    3,
    'Renames a key',
    (_key, args, context) => {
      rename(args, true, context)
      return OK
    },
    TWO
  ),
  writeCommand(
    'RENAMENX key newkey',
    3,
    'Renames a key unless the new name is taken',
    (_key, args, context) => Number(rename(args, false, context)),
    TWO
  ),
  writeCommand('COPY source destination [REPLACE]', -3, 'Copies a key within its database', copy, TWO),
  inspectCommand(
    'MEMORY USAGE key',
    'Returns the bytes of a key and its value; for a collection, an estimate',
    (options) => {
      if (options.length !== 2 || word(options[0]) !== 'samples' || integer(options[1]) < 0)
        throw new CommandError(SYNTAX)
    },
    {
      usage: ({ type, content }, key, keys) =>
        key.length + (type === 'string' ? content.length : estimatedBytes(keys.openOrCreate(key, type).trees))
    }
  ),
  inspectCommand(
    'OBJECT ENCODING|REFCOUNT key',
    'Returns the name that Redis has for a large value of this type, or 1',
    (_options, subcommand) => {
      throw new CommandError(wrongArity(subcommand))
    },
    { encoding: ({ type }) => ENCODINGS[type], refcount: () => 1 }
  ),
  ...EXPIRY_COMMANDS,
  ...SORT_COMMANDS
]
