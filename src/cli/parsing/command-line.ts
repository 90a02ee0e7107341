import { Command as Commander, Option } from 'commander'
import { didYouMean, listText } from '../../base/index.ts'
import { isSafeToQuote, OVERRIDABLE_KEYS, errorAt } from '../../config/index.ts'
import type { ConfigError } from '../../config/index.ts'
import { readAccess } from '../requests/access.ts'
import type { Access } from '../requests/access.ts'
import { COMMAND_NAMES, COMMANDS, isCommandName } from '../commands/index.ts'
import type { CommandName } from '../commands/index.ts'
import { ArgumentReader } from './argument-reader.ts'
import type { Environment, SplitLine } from './argument-reader.ts'
import { allFlags, COMMAND_DEFAULT } from './command.ts'
import type { Command } from './command.ts'

/** The exit code if the command line is invalid. */
const BAD_USAGE = 2

type Parsed<Name extends CommandName> = { readonly kind: Name } & ReturnType<(typeof COMMANDS)[Name]['parse']>

/** A parsed command: its name in `kind`, and the fields that the command's `parse` returned. */
export type Invocation = { [Name in CommandName]: Parsed<Name> }[CommandName] & { readonly access?: Access }

/** The command line is invalid: show the errors and exit. */
export interface UsageError {
  readonly kind: 'usage-error'
  readonly errors: readonly ConfigError[]
  readonly exitCode: number
}

export type CommandLine =
  | Invocation
  | UsageError
  /** A request for help. If `command` is undefined, it is for the whole program. */
  | { readonly kind: 'help'; readonly command: CommandName | undefined }
  | { readonly kind: 'version' }

/**
 * Parses the command line, and reads the environment variables for its options. It has no effects.
 * @param argv the arguments after the program's name
 */
export function parseCommandLine(argv: readonly string[], env: Environment): CommandLine {
  const line = readCommand(argv, env)
  return line.kind === 'usage-error' ? { ...line, errors: line.errors.map((each) => redactSource(each, argv)) } : line
}

/** Replaces the argument that an error quotes with its position ("argument 3") if the argument could be a secret. */
function redactSource(found: ConfigError, argv: readonly string[]): ConfigError {
  const { source } = found
  const index = argv.findIndex((arg) => arg === source || arg.startsWith(`${source}=`))
  const isFlagName = /^--?(p2p)?[a-z_-]{1,24}\d{0,5}$/.test(source)
  return index < 0 || isFlagName || isSafeToQuote(source) ? found : { ...found, source: `argument ${index + 1}` }
}

function readCommand(argv: readonly string[], env: Environment): CommandLine {
  const [head = '', ...tail] = argv
  if (isCommandName(head) && COMMANDS[head].arguments === 'unparsed')
    return invoke(head, { given: new Map(), words: tail, afterDashes: [] }, env)
  const { errors, spellings, ...split } = splitLine(argv)
  const [name = COMMAND_DEFAULT, ...words] = split.words
  const line = { ...split, words }
  const mistaken = isCommandName(name) && COMMANDS[name].arguments === 'data' ? mistakenFlag(name, line) : undefined
  if (mistaken !== undefined) return usageError([mistaken])
  if (line.given.has('help')) return { kind: 'help', command: split.words.slice(0, 1).find(isCommandName) }
  if (line.given.has('version')) return { kind: 'version' }
  // Flag errors take precedence over an unknown command: after an unknown flag, `name` or any later word may really be
  // that flag's value.
  if (!isCommandName(name)) return usageError(errors.length > 0 ? errors : [unknownCommand(name)])
  if (COMMANDS[name].arguments === 'unparsed')
    return usageError([...errors, errorAt(name, `comes first: gokeydb ${COMMANDS[name].usage}`)])
  for (const [flag, values] of line.given) errors.push(...validateFlags(name, flag, values, spellings))
  return errors.length > 0 ? usageError(errors, name) : invoke(name, line, env)
}

function invoke(kind: CommandName, line: SplitLine, env: Environment): Invocation | UsageError {
  const command: Command<object> = COMMANDS[kind]
  const args = new ArgumentReader(kind, command, line, env)
  const access = 'url' in command.flags ? readAccess(args) : undefined
  const invocation = { kind, ...command.parse(args), ...(access === undefined ? {} : { access }) } as Invocation
  return args.errors.length > 0 ? usageError(args.errors, kind) : invocation
}

/** Maps each flag's name to the spelling of its last occurrence on the command line. */
type Spellings = ReadonlyMap<string, string>

/**
 * Splits the command line with the commander library, which gets the flags of all commands, since flags may precede the
 * command's name. Commander's error messages are not used: they stop at the first mistake, and quote arguments that may
 * be secrets.
 */
function splitLine(
  argv: readonly string[]
): SplitLine & { readonly spellings: Spellings; readonly errors: ConfigError[] } {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length
  const [before, afterDashes] = [argv.slice(0, end), argv.slice(end + 1)]
  const spellings = new Map(before.filter(isFlag).map((arg) => [nameOf(arg), arg.replace(/=.*$/s, '')]))
  const flags = allFlags(COMMANDS)
  const given = new Map<string, string[]>()
  const errors: ConfigError[] = []
  const reject = (name: string, message: string): void => {
    errors.push(errorAt(spellings.get(name) ?? `--${name}`, message))
  }
  const parser = new Commander()
  for (const [name, { value }] of flags) {
    // Declares each flag's value as optional; otherwise commander would consume the next flag as the value.
    parser.addOption(new Option(value === undefined ? `--${name}` : `--${name} [value]`))
    parser.on(`option:${name}`, (text: string | null | undefined) => {
      given.set(name, value === undefined ? [] : [...(given.get(name) ?? []), text ?? MISSING])
    })
  }
  const { operands, unknown } = parser.parseOptions(before.map(withTwoDashes))
  for (const name of unknown.filter(isFlag).map(nameOf))
    reject(name, flags.has(name) ? 'takes no value' : `unknown option${suggestFlag(name, flags.keys())}`)
  const words = [...operands, ...unknown.filter((arg) => !isFlag(arg)), ...afterDashes]
  return { given, words, afterDashes, spellings, errors }
}

/** The file and the library have a setting for the peer port, but its flag takes a multiaddr. */
const suggestFlag = (name: string, known: Iterable<string>): string =>
  /^p2p[-_]port$/.test(name) ? '; use --listen /ip4/127.0.0.1/tcp/PORT' : didYouMean(name, known, '--')

/** The sentinel for a flag without a value. No argument can contain NUL. */
const MISSING = '\0'
const SHORT_FLAGS: ReadonlyMap<string, string> = new Map([
  ['-h', '--help'],
  ['-v', '--version']
])

/** Whether an argument is a flag. A negative number is not. */
const isFlag = (arg: string): boolean => /^-\D/.test(arg)

/**
 * Normalises a flag to two dashes: as with Go's flags, one dash before a word means the same. Commander would read
 * `-config` as `-c onfig`.
 */
const withTwoDashes = (arg: string): string => SHORT_FLAGS.get(arg) ?? arg.replace(/^-(?=[A-Za-z])/, '--')

const nameOf = (flag: string): string => flag.replace(/^--?|=.*$/gs, '')

function validateFlags(
  command: CommandName,
  name: string,
  values: readonly string[],
  spellings: Spellings
): ConfigError[] {
  const flag = COMMANDS[command].flags[name]
  if (flag === undefined) return [foreignFlag(command, name)]
  const typed = spellings.get(name) ?? `--${name}`
  if (values.includes(MISSING) || (values.includes('') && flag.mayBeEmpty !== true))
    return [errorAt(typed, `needs a value: --${name}=${flag.value}`)]
  const isRepeatable = flag.key === undefined ? flag.repeatable === true : OVERRIDABLE_KEYS[flag.key] === 'list'
  return values.length > 1 && !isRepeatable ? [errorAt(typed, 'is given twice; keep one')] : []
}

function foreignFlag(command: CommandName, name: string): ConfigError {
  const having = COMMAND_NAMES.filter((each) => name in COMMANDS[each].flags)
  // The commands that accept this flag. `doctor` is omitted if it only inherits the flag from `start`.
  const owners = having.filter((each) => each !== 'doctor' || !having.includes('start')).map((each) => `"${each}"`)
  const { flags, usage } = COMMANDS[command]
  const advice = name === 'port' && 'url' in flags ? 'name the node to contact with --url' : `usage: gokeydb ${usage}`
  return errorAt(`--${name}`, `belongs to ${listText(owners)}, not to "${command}"; ${advice}`)
}

/**
 * Rejects `set KEY -v` and `set KEY -h`, where the flag may be meant as the value. Printing the version or help would
 * exit with 0, which a script would take for a successful write.
 */
function mistakenFlag(command: CommandName, { given, words }: SplitLine): ConfigError | undefined {
  const hint = 'arguments that begin with a dash go after --'
  if (given.has('version'))
    return errorAt('--version', `belongs to "gokeydb" alone, as does -v, not to "${command}"; ${hint}`)
  return given.has('help') && words.length > 0
    ? errorAt('--help', `(or -h) takes no arguments: gokeydb ${command} --help; ${hint}`)
    : undefined
}

/**
 * What to use instead of commands that people know from redis-cli and etcdctl. The most similar name would mislead:
 * `decr` is not `incr`.
 */
const INSTEAD: ReadonlyMap<string, string> = new Map([
  ['put', '"gokeydb set KEY VALUE"'],
  ['delete', '"gokeydb del KEY"'],
  ['decr', '"gokeydb incr KEY -1"'],
  ['exists', '"gokeydb get KEY", which exits with 3 if there is no such key'],
  ['ttl', '"gokeydb get KEY --json", which shows when the key expires'],
  ['keys', '"gokeydb scan PREFIX --keys-only"'],
  ...['expire', 'persist', 'mget', 'mset'].map(
    (name) => [name, '"gokeydb batch", with the operations get, set, expire and persist'] as const
  ),
  ...['ping', 'status'].map((name) => [name, '"gokeydb members"'] as const),
  ['health', '"gokeydb check"'],
  ['ls', '"gokeydb scan PREFIX" for keys, or "gokeydb members" for nodes'],
  ['version', '"gokeydb --version"'],
  ['help', '"gokeydb --help"']
])

function unknownCommand(word: string): ConfigError {
  const instead = INSTEAD.get(word.toLowerCase())
  if (instead !== undefined) return errorAt(word, `unknown command; use ${instead}`)
  return errorAt(word, `unknown command${didYouMean(word, COMMAND_NAMES)}`)
}

const usageError = (errors: readonly ConfigError[], command: CommandName = COMMAND_DEFAULT): UsageError => ({
  kind: 'usage-error',
  errors,
  exitCode: COMMANDS[command].usageExitCode ?? BAD_USAGE
})
