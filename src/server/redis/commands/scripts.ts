/**
 * The script commands on the client's node, which only caches the scripts' source. Scripts run on the master of their
 * keys.
 */
import { bytesOf, errorReply, OK, PROGRAM_COMMANDS } from '../../../core/redis/index.ts'
import type { Command as Row } from '../../../core/redis/index.ts'
import { CommandError, failureReply, SYNTAX, wrongArity } from '../errors.ts'
import type { Action } from '../execution/action.ts'
import { mayCall } from '../execution/script-calls.ts'
import { latin1 } from '../resp/reply-writer.ts'
import { required, subcommands, word } from './arguments.ts'
import { local } from './command.ts'
import type { Args, Command, Context, ExclusiveContext } from './command.ts'
import { killScript } from './kill.ts'
import { anyToken, mayRunScripts } from './permissions.ts'

export const SCRIPT_CALLS: ReadonlySet<string> = new Set(['eval', 'evalsha', 'eval_ro', 'evalsha_ro'])

const NO_FUNCTIONS = 'UNSUPPORTED GoKeyDB has no functions; send the script with EVAL'

/** Commands without keys, such as `TIME` and `PUBLISH`, count as writes, so that their scripts run at the master. */
const mayWrite = mayCall((name) => PROGRAM_COMMANDS.get(name)?.isWrite !== false)

/**
 * Builds the action for `EVAL`, `EVALSHA` or their `_RO` forms. Each is sent to the master as `EVALSHA` or
 * `EVALSHA_RO`, so that the script's text has to be sent only if the master lacks it. A script that cannot write is
 * sent as `EVALSHA_RO`, which needs no log entry, but keeps the permission checks of its command.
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
  const script = { sum, text, permissions: principal.scriptPermissions(database) }
  // `EVALSHA_RO` rejects a script whose shebang allows writes.
  const name = row.isWrite && (text.startsWith('#!') || mayWrite(script)) ? 'evalsha' : 'evalsha_ro'
  return { keys, isWrite: row.isWrite, command: [name, sum, ...words], script }
}

export const callsUnknownScript = ({ name }: Command, args: Args, { server, session }: Context): boolean =>
  (name === 'evalsha' || name === 'evalsha_ro') &&
  !server.scripts.has(word(args[0])) &&
  session.principal.authorizeScripts() === undefined

/** `SCRIPT LOAD`: makes a script known at every node, or rejects it if it does not compile. */
function load(args: Args, command: ExclusiveContext): void {
  if (args.length !== 2) throw new CommandError(wrongArity('script|load'))
  const { options, scripts, gate } = command.server
  const text = required(args[1])
  const replicate = (error?: string): void => {
    if (error !== undefined) return command.done(errorReply(error))
    const script = scripts.compress(text)
    command.store.changeScripts({ kind: 'load-script', script }, (response) => {
      if (response.kind === 'failed') return command.done(failureReply(response.detail))
      if (response.kind === 'local')
        gate.log.write('warn', 'a script from SCRIPT LOAD is known only at this node', { reason: response.reason })
      // Cache the script's text, unless the script was replicated and has since been flushed or evicted.
      if (response.kind === 'local' || scripts.has(script.sum)) scripts.add(text)
      command.done(script.sum)
    })
  }
  if (options.scripts === undefined) replicate()
  else options.scripts.check(latin1(text), (error) => command.session.permit.inTurn(() => replicate(error)))
}

function exists([, ...sums]: Args, command: ExclusiveContext): void {
  if (sums.length === 0) throw new CommandError(wrongArity('script|exists'))
  const { scripts, node } = command.server
  const lookUp = (): number[] => sums.map((sum) => Number(scripts.has(word(sum))))
  const found = lookUp()
  if (found.includes(0)) node.refreshScripts(() => command.done(lookUp()))
  else command.done(found)
}

function flush([, ...args]: Args, command: ExclusiveContext): void {
  if (args.length > 1) throw new CommandError(wrongArity('script|flush'))
  checkFlush(args)
  command.store.changeScripts({ kind: 'flush-scripts' }, (response) => {
    if (response.kind === 'local') command.server.scripts.clear()
    command.done(response.kind === 'failed' ? failureReply(response.detail) : OK)
  })
}

const CLUSTER_SUBCOMMANDS = new Map(Object.entries({ load, exists, flush, kill: killScript }))

function checkFlush(args: Args): typeof OK {
  if (!args.every((arg) => word(arg) === 'sync' || word(arg) === 'async')) throw new CommandError(SYNTAX)
  return OK
}

export const SCRIPT_COMMANDS: readonly Command[] = [
  {
    ...local(
      'SCRIPT LOAD script|EXISTS sha1 ...|FLUSH|KILL',
      -2,
      'Manages the scripts that the cluster knows',
      mayRunScripts,
      subcommands('script', {}, [...CLUSTER_SUBCOMMANDS.keys()])
    ),
    alone: ([subcommand]) => CLUSTER_SUBCOMMANDS.get(word(subcommand))
  },
  local('FUNCTION FLUSH|LIST', -2, 'There are no functions; use EVAL', anyToken, (args) => {
    if (!['flush', 'list'].includes(word(args[0]))) throw new CommandError(NO_FUNCTIONS)
    return word(args[0]) === 'list' ? [] : checkFlush(args.slice(1))
  })
]
