import { messageOf } from '../base/index.ts'
import { formatConfigError } from '../config/index.ts'
import { loadCredentials } from './requests/access.ts'
import { COMMANDS } from './commands/index.ts'
import { EXIT } from './data/exit-codes.ts'
import { printText } from './output/escapes.ts'
import { parseCommandLine } from './parsing/command-line.ts'
import type { CommandLine, UsageError } from './parsing/command-line.ts'
import type { Command, Context, Host } from './parsing/command.ts'
import { helpText } from './parsing/help.ts'
import { findResponsiveNode } from './requests/addresses.ts'
import { NodeClient } from './requests/node-client.ts'

export async function runCommandLine(argv: readonly string[], host: Host): Promise<number> {
  const line = parseCommandLine(argv, host.env)
  if (line.kind === 'usage-error') {
    for (const error of line.errors) printText(host.stdio.stderr, `${formatConfigError(error)}\n`)
    printText(host.stdio.stderr, 'gokeydb --help lists the commands, and gokeydb COMMAND --help the options of one\n')
    return line.exitCode
  }
  try {
    const result = await execute(line, host)
    if (typeof result === 'number') return result
    printText(host.stdio.stdout, result)
    return EXIT.done
  } catch (error) {
    printText(host.stdio.stderr, `${messageOf(error)}\n`)
    return EXIT.failed
  }
}

function execute(line: Exclude<CommandLine, UsageError>, host: Host): Promise<string | number> | string {
  if (line.kind === 'help') return helpText(line.command)
  if (line.kind === 'version') return `gokeydb ${host.version}\n`
  const command: Command<object> = COMMANDS[line.kind]
  const getCredentials: Context['getCredentials'] = (withKey = true) => loadCredentials(line.access, withKey, host)
  const connect: Context['connect'] = async (urls, name, flags) =>
    new NodeClient(await findResponsiveNode(urls), name, flags, await getCredentials())
  return command.run(line, { ...host, commands: COMMANDS, getCredentials, connect })
}
