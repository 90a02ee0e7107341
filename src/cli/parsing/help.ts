import { Command as Commander, Option } from 'commander'
import { COMMANDS } from '../commands/index.js'
import type { CommandName } from '../commands/index.js'
import { alignColumns, COLUMNS_MAX } from '../output/text.js'
import { COMMAND_DEFAULT, flagsOf } from './command.js'
import type { CommandInfo } from './command.js'
import { variableOf } from '../start/options.js'

/** What `gokeydb COMMAND --help` prints. Without a command, it lists all commands, and describes the default one. */
export function helpText(command?: CommandName): string {
  if (command !== undefined) return commandHelp(COMMANDS[command])
  return [
    'gokeydb: a replicated key-value store whose nodes find each other\n',
    alignColumns(Object.entries(COMMANDS).map(([name, { summary }]) => [`  gokeydb ${name}`, summary])),
    '"gokeydb COMMAND --help" describes a command and its flags. Flags take one dash or two.\n',
    commandHelp(COMMANDS[COMMAND_DEFAULT])
  ].join('\n')
}

function commandHelp(command: CommandInfo): string {
  const { usage, summary, details, notes } = command
  const page = new Commander('gokeydb')
    .usage(usage)
    .description([summary, ...(details === undefined ? [] : [details])].join('\n\n'))
    .helpOption(false)
    .configureHelp({ helpWidth: COLUMNS_MAX, optionTerm: ({ flags }) => flags.replace(/[<>]/g, '') })
  for (const [name, flag] of flagsOf(command)) {
    const variable = flag.key === undefined ? flag.variable : variableOf(flag.key)
    const term = flag.value === undefined ? `--${name}` : `--${name} <${flag.value}>`
    const help = variable === undefined ? flag.help : `${flag.help} [${variable}]`
    page.addOption(new Option(term, help).helpGroup('Flags (default) [variable]:'))
  }
  const below = notes === undefined ? '' : `\n${page.createHelp().boxWrap(notes, COLUMNS_MAX)}\n`
  return `${page.helpInformation()}${below}`
}
