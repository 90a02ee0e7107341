import { COMMAND_DEFAULT, COMMAND_NAMES, commandInfo } from './index.js'
import type { CommandInfo, CommandName, Shell } from './index.js'
import { flagsOf, flagTable, helpOf } from '../start/options.js'
import type { Flag } from '../start/options.js'

/**
 * What `gokeydb completion SHELL` prints: a script that completes the commands, the flags of the typed command, and
 * their values.
 */
export const completionScript = (shell: Shell): string => ({ bash, zsh, fish })[shell]()

/** The code, in one shell's syntax, that offers each kind of completion. */
interface Offers {
  readonly files: string
  readonly directories: string
  readonly nothing: string
  words(words: readonly string[]): string
}

function offerFor({ value, choices }: Flag, offers: Offers): string {
  if (choices !== undefined) return offers.words(choices)
  return value === 'FILE' ? offers.files : value === 'DIR' ? offers.directories : offers.nothing
}

const wordsOf = (command: CommandName): readonly string[] => [
  ...(commandInfo(command).words ?? []),
  ...flagsOf(command).map(([name]) => `--${name}`)
]

const completing = (what: CommandInfo['completes']): readonly CommandName[] =>
  COMMAND_NAMES.filter((name) => commandInfo(name).completes === what)

/**
 * The part of the completion function that bash and zsh share. It expects the word at the cursor in `current`, and
 * those before it in `typed`. If a flag takes a value, the next argument is its value, even if it looks like a command.
 * Bash splits `--flag=value` into three arguments: `--flag`, `=` and `value`.
 * @param otherCommand completes the command line that begins after the first `count` words of `typed`
 */
function decision(offers: Offers, otherCommand: string): string {
  const valued = [...flagTable].filter(([, { value }]) => value !== undefined)
  return `  local word command= flag= count=0
  for word in "\${typed[@]}"; do
    count=$((count + 1))
    if [[ -n $flag ]]; then [[ $word == "=" ]] || flag=; continue; fi
    case $word in
      --) case $command in ${completing('command').join('|')}) ${otherCommand} ;; ${completing('file').join('|')}) ${offers.files} ;; esac; return ;;
      ${valued.map(([name]) => `-${name}|--${name}`).join('|')}) flag=\${word#-}; flag=\${flag#-} ;;
      ${COMMAND_NAMES.join('|')}) command=\${command:-$word} ;;
    esac
  done
  case $flag in
${valued.map(([name, flag]) => `    ${name}) ${offerFor(flag, offers)}; return ;;`).join('\n')}
  esac
  case $command in
    ${completing('file').join('|')}) if [[ $current != -* ]]; then ${offers.files}; return; fi ;;
  esac
  case $command in
${COMMAND_NAMES.map((name) => `    ${name}) ${offers.words(wordsOf(name))} ;;`).join('\n')}
    *) ${offers.words([...COMMAND_NAMES, ...wordsOf(COMMAND_DEFAULT)])} ;;
  esac`
}

function bash(): string {
  const reply = (options: string): string =>
    `while IFS= read -r word; do COMPREPLY+=("$word"); done < <(compgen ${options} -- "$current")`
  const paths = (option: string): string => `compopt -o filenames 2>/dev/null; ${reply(option)}`
  const otherCommand = `if ((count == \${#typed[@]})); then ${paths('-c')}; else ${paths('-f')}; fi`
  return `_gokeydb () {
  local current=\${COMP_WORDS[COMP_CWORD]#=} typed=("\${COMP_WORDS[@]:1:COMP_CWORD-1}")
  COMPREPLY=()
${decision({ files: paths('-f'), directories: paths('-d'), nothing: ':', words: (words) => reply(`-W '${words.join(' ')}'`) }, otherCommand)}
}
complete -F _gokeydb gokeydb
`
}

function zsh(): string {
  const otherCommand = 'shift $((count + 1)) words; CURRENT=$((CURRENT - count - 1)); _normal'
  return `_gokeydb () {
  local current=$words[CURRENT]
  local -a typed
  typed=("\${(@)words[2,CURRENT-1]}")
  if (( ! $typed[(Ie)--] )) && compset -P 1 '-*='; then typed+=("\${IPREFIX%=}"); fi
${decision({ files: '_files', directories: '_files -/', nothing: ':', words: (words) => `compadd -- ${words.join(' ')}` }, otherCommand)}
}
(( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
compdef _gokeydb gokeydb
`
}

/**
 * Fish's own `__fish_seen_subcommand_from` looks at all words, so it would take the key in `gokeydb get config` for a
 * command.
 */
const FISH_FUNCTIONS = `function __gokeydb_is
  for word in (commandline -opc)
    if contains -- $word ${COMMAND_NAMES.join(' ')}
      contains -- $word $argv
      return
    end
  end
  contains none $argv
end
function __gokeydb_other_command
  set -l typed (commandline -opc)
  set -l at (contains -i -- -- $typed); or return
  set -e typed[1..$at]
  set -l line (string escape -- $typed) (commandline -ct)
  complete -C "$line"
end
`

function fish(): string {
  const quoted = (text: string): string => `'${text.replace(/['\\]/g, '\\$&')}'`
  const offers: Offers = {
    files: '-r -F',
    directories: "-x -a '(__fish_complete_directories)'",
    nothing: '-x',
    words: (words) => `-x -a ${quoted(words.join(' '))}`
  }
  const rules = COMMAND_NAMES.flatMap((command) => {
    const { summary, words, completes } = commandInfo(command)
    const when = `-n ${quoted(`__gokeydb_is ${command}${command === COMMAND_DEFAULT ? ' none' : ''}`)}`
    return [
      `-n '__gokeydb_is none' -a ${command} -d ${quoted(summary)}`,
      ...(completes === 'file' ? [`${when} -F`] : []),
      ...(completes === 'command' ? [`${when} -a '(__gokeydb_other_command)'`] : []),
      ...(words === undefined ? [] : [`${when} -a ${quoted(words.join(' '))}`]),
      ...flagsOf(command).map(
        ([name, flag]) =>
          `${when} -l ${name}${flag.value === undefined ? '' : ` ${offerFor(flag, offers)}`} -d ${quoted(helpOf(flag, command))}`
      )
    ]
  })
  return FISH_FUNCTIONS + ['-f', ...rules].map((rule) => `complete -c gokeydb ${rule}\n`).join('')
}
