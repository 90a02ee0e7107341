/** The commands on keys that Redis does not have. */
import { CommandError, SYNTAX } from '../errors.ts'
import { isError, OK } from '../reply.ts'
import { word } from './arguments.ts'
import { readCommand } from './command.ts'
import type { Command } from './command.ts'

/** What `EXPECT` can run. Each reads only the key that the client's permission was checked for, and replies one value. */
const EXPECTABLE = /^(?:hget|lindex|sismember|zscore|pexpiretime)$/

export const EXTENSION_COMMANDS: readonly Command[] = [
  readCommand(
    'REVISION key',
    2,
    'Returns the revision of a key of any type, or 0 if it does not exist',
    (key, _args, { keys }) => keys.inspect(key)?.revision ?? 0
  ),
  readCommand(
    'EXPECT key NIL|EQ reply command [argument]',
    -4,
    'Fails unless a command on the key has this reply',
    (key, args, context) => {
      const mode = word(args[1])
      const expected = mode === 'nil' ? null : args[2]
      const [name, ...rest] = args.slice(mode === 'nil' ? 2 : 3)
      if ((mode !== 'nil' && mode !== 'eq') || !EXPECTABLE.test(word(name))) throw new CommandError(SYNTAX)
      const reply = context.run([word(name), key, ...rest], context)
      if (isError(reply)) return reply
      const found = typeof reply === 'object' && reply !== null && 'text' in reply ? reply.text : reply
      if ((typeof found === 'number' ? String(found) : found) === expected) return OK
      throw new CommandError('UNEXPECTED the reply is not the expected one')
    }
  )
]
