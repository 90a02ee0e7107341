/** Declares commands such as `XGROUP`, whose first argument is a subcommand, and whose second is a key. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, wrongArity } from '../errors.ts'
import { status } from '../reply.ts'
import { truncateForError, word } from './arguments.ts'
import { fitsArity, readCommand } from './command.ts'
import type { Args, Command } from './command.ts'

export const subcommandSyntaxError = (name: string, subcommand: ByteString | undefined): CommandError =>
  new CommandError(
    `ERR unknown subcommand or wrong number of arguments for '${truncateForError(subcommand)}'. Try ${name} HELP.`
  )

/**
 * Combines subcommands into one command, and adds `HELP`.
 * @param rows their arities count the command's name too, and their first argument is the subcommand
 */
export function withSubcommands(name: string, summary: string, rows: readonly Command[]): Command {
  const usages = rows.map((row) => `${row.name.toUpperCase()} ${row.syntax}`)
  const lines = rows.flatMap((row, at) => [usages[at]!, `    ${row.summary}.`])
  const help = readCommand('HELP', 2, '', () => [`${name} <subcommand> [<arg> ...]`, ...lines].map(status))
  const byName = new Map([...rows, help].map((row) => [row.name, row]))
  const findRow = (args: Args): Command => {
    const row = byName.get(word(args[0]))
    if (row === undefined)
      throw new CommandError(`ERR unknown subcommand '${truncateForError(args[0])}'. Try ${name} HELP.`)
    if (!fitsArity(row.arity, args.length + 1)) throw new CommandError(wrongArity(`${word(name)}|${row.name}`))
    return row
  }
  return {
    name: word(name),
    arity: -2,
    syntax: usages.join('|'),
    summary,
    isWrite: rows.some(({ isWrite }) => isWrite),
    positions: [2, 2, 1],
    keys: (args) => (findRow(args) === help ? [] : [args[1]!]),
    run: (args, context) => findRow(args).run(args, context)
  }
}
