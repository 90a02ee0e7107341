import { COMMAND_DEFAULT, COMMAND_NAMES, commandInfo } from './commands.js'
import type { CommandName, Shell } from './commands.js'
import { flagsOf, flagTable, helpOf } from './flags.js'
import type { Flag } from './flags.js'

/** What `gokeydb completion SHELL` prints: a script that completes the commands, the flags of the typed command, and their values. */
export const completionScript = (shell: Shell): string => ({ bash, zsh, fish })[shell]()

/** The code, in one shell's syntax, that offers each kind of completion. */
interface Offers {
  readonly files: string
  readonly directories: string
  readonly nothing: string
  words (words: readonly string[]): string
}

function offerFor ({ value, choices }: Flag, offers: Offers): string {
  if (choices !== undefined) return offers.words(choices)
  return value === 'FILE' ? offers.files : value === 'DIR' ? offers.directories : offers.nothing
}

const wordsOf = (command: CommandName): readonly string[] => [...commandInfo(command).words ?? [], ...flagsOf(command).map(([name]) => `--${name}`)]

/**
 * The part of the completion function that bash and zsh share. It expects the words before the cursor in `typed`. If a flag takes a value, the next
 * argument is its value, even if it looks like a command. Bash splits `--flag=value` into three arguments: `--flag`, `=` and `value`.
 */
function decision (offers: Offers): string {
  const valued = [...flagTable].filter(([, { value }]) => value !== undefined)
  return `  local word command= flag=
  for word in "\${typed[@]}"; do
    if [[ -n $flag ]]; then [[ $word == "=" ]] || flag=; continue; fi
    case $word in
      ${valued.map(([name]) => `-${name}|--${name}`).join('|')}) flag=\${word#-}; flag=\${flag#-} ;;
      ${COMMAND_NAMES.join('|')}) command=\${command:-$word} ;;
    esac
  done
  case $flag in
${valued.map(([name, flag]) => `    ${name}) ${offerFor(flag, offers)}; return ;;`).join('\n')}
  esac
  case $command in
${COMMAND_NAMES.map((name) => `    ${name}) ${offers.words(wordsOf(name))} ;;`).join('\n')}
    *) ${offers.words([...COMMAND_NAMES, ...wordsOf(COMMAND_DEFAULT)])} ;;
  esac`
}

function bash (): string {
  const reply = (options: string): string => `while IFS= read -r word; do COMPREPLY+=("$word"); done < <(compgen ${options} -- "$current")`
  const paths = (option: string): string => `compopt -o filenames 2>/dev/null; ${reply(option)}`
  return `_gokeydb () {
  local current=\${COMP_WORDS[COMP_CWORD]#=} typed=("\${COMP_WORDS[@]:1:COMP_CWORD-1}")
  COMPREPLY=()
${decision({ files: paths('-f'), directories: paths('-d'), nothing: ':', words: (words) => reply(`-W '${words.join(' ')}'`) })}
}
complete -F _gokeydb gokeydb
`
}

function zsh (): string {
  return `_gokeydb () {
  local -a typed
  typed=("\${(@)words[2,CURRENT-1]}")
  if compset -P 1 '-*='; then typed+=("\${IPREFIX%=}"); fi
${decision({ files: '_files', directories: '_files -/', nothing: ':', words: (words) => `compadd -- ${words.join(' ')}` })}
}
compdef _gokeydb gokeydb
`
}

function fish (): string {
  const quoted = (text: string): string => `'${text.replace(/['\\]/g, '\\$&')}'`
  const offers: Offers = { files: '-r -F', directories: '-x -a \'(__fish_complete_directories)\'', nothing: '-x', words: (words) => `-x -a ${quoted(words.join(' '))}` }
  const seen = (names: readonly string[]): string => `__fish_seen_subcommand_from ${names.join(' ')}`
  const rules = COMMAND_NAMES.flatMap((command) => {
    const { summary, words } = commandInfo(command)
    const when = `-n ${quoted(command === COMMAND_DEFAULT ? `not ${seen(COMMAND_NAMES.filter((other) => other !== command))}` : seen([command]))}`
    return [
      `-n ${quoted(`not ${seen(COMMAND_NAMES)}`)} -a ${command} -d ${quoted(summary)}`,
      ...(words === undefined ? [] : [`${when} -a ${quoted(words.join(' '))}`]),
      ...flagsOf(command).map(([name, flag]) => `${when} -l ${name}${flag.value === undefined ? '' : ` ${offerFor(flag, offers)}`} -d ${quoted(helpOf(flag, command))}`)
    ]
  })
  return ['-f', ...rules].map((rule) => `complete -c gokeydb ${rule}\n`).join('')
}
