import { COMMAND_DEFAULT, COMMAND_NAMES, commandInfo, isDataCommand } from '../commands/index.js'
import type { CommandName } from '../commands/index.js'
import { EXIT_TEXT, LOCK_EXIT_TEXT } from '../data/exit-codes.js'
import { flagsOf, helpOf, NODE_COMMANDS, overridableKeys, variableOf } from '../start/options.js'
import type { Flag } from '../start/options.js'
import { nodeUrl } from '../commands/members.js'
import { alignedText } from '../output/text.js'

const EXIT_CODES =
  'Exit codes: 0 stopped, 1 failed while running, 2 bad usage or configuration (nothing was started or created).\n'
const DEFAULT_NODES = `Without --url, it asks the nodes that ./config.yaml has on this machine's loopback address, or else ${nodeUrl(undefined) ?? ''}.\n`

/** What `gokeydb COMMAND --help` prints. Without a command, it lists all commands, and describes the default one. */
export function helpText(command?: CommandName): string {
  if (command !== undefined) return commandHelp(command)
  return [
    'gokeydb: a replicated key-value store whose nodes find each other\n',
    alignedText(COMMAND_NAMES.map(commandInfo).map(({ usage, summary }) => [`  gokeydb ${usage}`, summary])),
    '"gokeydb COMMAND --help" describes a command and its flags. Flags take one dash or two.\n',
    commandHelp(COMMAND_DEFAULT)
  ].join('\n')
}

function commandHelp(command: CommandName): string {
  const { usage, summary, details } = commandInfo(command)
  // For the other commands, no variable stands for a key of the file.
  const startsNodes = NODE_COMMANDS.includes(command)
  const flags = flagsOf(command).map(([name, flag]) => [
    `  --${name}${flag.value === undefined ? '' : ` ${flag.value}`}`,
    `${helpOf(flag, command)}${startsNodes ? variableNote(flag) : ''}`
  ])
  return [
    `gokeydb ${usage}: ${summary}\n`,
    ...(details === undefined ? [] : [`${details}\n`]),
    ...(usage.includes('HOST:PORT') && !startsNodes
      ? [`HOST:PORT is the HTTP address of a running node (${nodeUrl(undefined) ?? ''}).\n`]
      : []),
    `Flags${startsNodes || isDataCommand(command) ? ' (default)' : ''}:\n${alignedText(flags)}`,
    ...(command === 'backup' || command === 'restore' ? [DEFAULT_NODES] : []),
    ...(command === 'start' ? [otherVariables()] : []),
    ...(startsNodes && command !== 'doctor' ? [EXIT_CODES] : []),
    ...(isDataCommand(command) ? [DEFAULT_NODES, command === 'lock' ? LOCK_EXIT_TEXT : EXIT_TEXT] : [])
  ].join('\n')
}

function otherVariables(): string {
  const flagged = new Set<string | undefined>(flagsOf('start').map(([, { key }]) => key))
  const others = overridableKeys
    .filter(({ key }) => !flagged.has(key))
    .map(({ key, variable }) => [`  ${variable}`, `${key} of the file`])
  return `Environment variables for keys without a flag; config.yaml describes the keys:\n${alignedText(others)}`
}

function variableNote({ key, variable }: Flag): string {
  const name = key === undefined ? variable : variableOf(key)
  return name === undefined ? '' : ` [${name}]`
}
