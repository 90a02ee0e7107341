/**
 * The script commands on the client's node, which only caches the scripts' source. Scripts run on the master of their
 * keys.
 */
import { bytesOf, errorReply, OK } from '../../../core/redis/index.js'
import type { Command as Row } from '../../../core/redis/index.js'
import { CommandError, failureReply, SYNTAX } from '../errors.js'
import type { Action } from '../execution/action.js'
import { latin1 } from '../resp/reply-writer.js'
import { required, subcommands, word } from './arguments.js'
import { local } from './command.js'
import type { Args, Command, Context, ExclusiveContext } from './command.js'
import { anyToken, mayRunScripts } from './permissions.js'

export const SCRIPT_CALLS: ReadonlySet<string> = new Set(['eval', 'evalsha', 'eval_ro', 'evalsha_ro'])

const NO_FUNCTIONS = 'UNSUPPORTED GoKeyDB has no functions; send the script with EVAL'
const NOT_BUSY = errorReply('NOTBUSY No scripts in execution right now.')

/**
 * Builds the action for `EVAL`, `EVALSHA` or their `_RO` forms. Each is sent to the master as `EVALSHA` or
 * `EVALSHA_RO`, so that the script's text has to be sent only if the master lacks it.
 */
export function scriptAction(row: Row, [first, ...args]: Args, { server, session }: Context): Action {
  const { principal, database } = session
  const denial = principal.authorizeScripts()
  if (denial !== undefined) throw new CommandError(failureReply(denial).text)
  const words = args.map(latin1)
  const keys = row.keys(['', ...words]).map(bytesOf)
  const sum = row.name.startsWith('evalsha') ? word(first) : server.scripts.add(required(first))
  const text = server.scripts.get(sum)
  if (text === undefined) throw new CommandError('NOSCRIPT No matching script. Please use EVAL.')
  return {
    keys,
    isWrite: row.isWrite,
    command: [row.isWrite ? 'evalsha' : 'evalsha_ro', sum, ...words],
    script: { sum, text, permissions: principal.scriptPermissions(database) }
  }
}

/** `SCRIPT LOAD` outside a transaction: caches the script, or rejects it if it does not compile. */
function load([, given]: Args, command: ExclusiveContext): void {
  const { options, scripts } = command.server
  const text = required(given)
  const checked = (error?: string): void => {
    command.done(error === undefined ? scripts.add(text) : errorReply(error))
  }
  if (options.scripts === undefined) checked()
  else options.scripts.check(latin1(text), checked)
}

function checkFlush(args: Args): typeof OK {
  if (!args.every((arg) => word(arg) === 'sync' || word(arg) === 'async')) throw new CommandError(SYNTAX)
  return OK
}

export const SCRIPT_COMMANDS: readonly Command[] = [
  {
    ...local(
      'SCRIPT LOAD script|EXISTS sha1 ...|FLUSH|KILL',
      -2,
      'Manages the scripts that this node knows',
      mayRunScripts,
      subcommands('script', {
        load: [1, 1, ([text], { server }) => server.scripts.add(required(text))],
        exists: [
          1,
          Infinity,
          (sums, { server }) => sums.map((sum) => Number(server.scripts.get(word(sum)) !== undefined))
        ],
        flush: [
          0,
          1,
          (args, { server }) => {
            checkFlush(args)
            server.scripts.clear()
            return OK
          }
        ],
        // There is never a script to kill: one that runs too long is aborted automatically.
        kill: [0, 0, () => NOT_BUSY]
      })
    ),
    alone: (args) => (args.length === 2 && word(args[0]) === 'load' ? load : undefined)
  },
  local('FUNCTION FLUSH|LIST', -2, 'There are no functions; use EVAL', anyToken, (args) => {
    if (!['flush', 'list'].includes(word(args[0]))) throw new CommandError(NO_FUNCTIONS)
    return word(args[0]) === 'list' ? [] : checkFlush(args.slice(1))
  })
]
