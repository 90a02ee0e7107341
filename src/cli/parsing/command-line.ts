import { parseArgs } from 'node:util'
import { closest, didYouMean, partitionCountProblem } from '../../base/index.js'
import { isHarmless, originOf } from '../../config/index.js'
import type { ConfigProblem, KeyOverride } from '../../config/index.js'
import { readBackupCommand } from '../commands/backup.js'
import type { BackupCommand } from '../commands/backup.js'
import { CHECK_TIMEOUT_MS_DEFAULT, PLUGIN_EXIT } from '../commands/check.js'
import type { CheckCommand } from '../commands/check.js'
import {
  CLIENT_COMMANDS,
  COMMAND_DEFAULT,
  COMMAND_NAMES,
  commandInfo,
  isCommandName,
  isDataCommand,
  SHELLS
} from '../commands/index.js'
import type { CommandName, DataCommandName, Shell } from '../commands/index.js'
import { Arguments } from './arguments.js'
import { localPort } from '../asking/addresses.js'
import { readDataCommand, urlsOf } from '../data/read-command.js'
import type { DataCommand } from '../data/read-command.js'
import { flagTable, isRepeatable, overridableKeys } from '../start/options.js'
import type { Environment, FlagName, GivenFlags } from '../start/options.js'
import { readInviteAction } from '../commands/invite.js'
import type { InviteAction } from '../commands/invite.js'
import { nodeUrl } from '../commands/members.js'
import type { ScaleAction } from '../commands/scale.js'
import { listText } from '../output/text.js'
import { readTokenAction } from '../commands/token.js'
import type { TokenAction } from '../commands/token.js'
import { readTlsCommand } from '../commands/tls.js'
import type { TlsCommand } from '../commands/tls.js'

/** A value and the flag or environment variable that gave it. */
export interface GivenValue {
  readonly value: string
  readonly source: string
}

/** Options from the command line and the environment; values are still text. */
export interface Options {
  readonly config: string | undefined
  readonly node: GivenValue | undefined
  readonly name: GivenValue | undefined
  /** How many nodes `local` is to run. */
  readonly nodeCount: GivenValue | undefined
  readonly logLevel: GivenValue | undefined
  /** The value is `1` if `--leave` was given, because this flag takes no value. */
  readonly leave: GivenValue | undefined
  readonly insecure: GivenValue | undefined
  /** The text that `gokeydb join` was given. */
  readonly invite?: GivenValue
  /** Keys of the configuration file that environment variables set. */
  readonly environment: readonly KeyOverride[]
  /** Keys of the configuration file that flags set. */
  readonly flags: readonly KeyOverride[]
}

export type Command =
  | { readonly kind: 'start'; readonly options: Options }
  | { readonly kind: 'local'; readonly options: Options }
  | DataCommand
  /** `url` is the HTTP address of the node to ask. */
  | { readonly kind: 'members' | 'partitions' | 'config'; readonly url: string; readonly json: boolean }
  /** `member` is the name of the member that should leave. If it is undefined, the node at `url` itself leaves. */
  | { readonly kind: 'leave'; readonly url: string; readonly member: string | undefined }
  /** `url` is the HTTP address of the node to ask. */
  | { readonly kind: 'scale'; readonly url: string; readonly action: ScaleAction }
  /** `url` is the HTTP address of the node to ask, and `lost` contains the names of the lost nodes. */
  | { readonly kind: 'recover'; readonly url: string; readonly lost: readonly string[] }
  | { readonly kind: 'token'; readonly url: string; readonly action: TokenAction; readonly json: boolean }
  | { readonly kind: 'invite'; readonly url: string; readonly action: InviteAction; readonly json: boolean }
  /** `member` is a name or a peer id. */
  | { readonly kind: 'revoke'; readonly url: string; readonly member: string; readonly force: boolean }
  | BackupCommand
  | CheckCommand
  /** `patient` is a running node, perhaps with its data directory, or the options with which a node is started. */
  | {
      readonly kind: 'doctor'
      readonly patient:
        | { readonly address: string; readonly directory: string | undefined }
        | { readonly options: Options }
      readonly json: boolean
    }
  | { readonly kind: 'top'; readonly url: string }
  | TlsCommand
  /** The simulator parses everything after `sim` itself. */
  | { readonly kind: 'sim'; readonly args: readonly string[] }
  | { readonly kind: 'completion'; readonly shell: Shell }
  /** Without a command, the help is about the whole program. */
  | { readonly kind: 'help'; readonly command: CommandName | undefined }
  | { readonly kind: 'version' }

/**
 * What a command presents to the nodes: the value of `GOKEYDB_TOKEN`, or with `--data` or `GOKEYDB_DATA` a proof of the
 * key in that directory.
 */
export type Access = { readonly token: string } | { readonly directory: string }

/** The command line is invalid: show the problems and exit with 2. */
export interface UsageError {
  readonly kind: 'usage-error'
  readonly problems: readonly ConfigProblem[]
  /** Replaces 2, which a monitor would take for "critical". */
  readonly exitCode?: number
}

/**
 * Parses a command's flags and positional arguments (`words`), and adds errors to `problems`. It need not check for
 * flags that belong to other commands: the caller does that.
 */
type Reader = (
  given: GivenFlags,
  words: readonly string[],
  problems: ConfigProblem[],
  env: Environment
) => Command | UsageError

const READERS: Readonly<Record<Exclude<CommandName, DataCommandName>, Reader>> = {
  start: nodesReader('start'),
  local: nodesReader('local'),
  check: readCheck,
  doctor: readDoctor,
  top: readTop,
  members: (given, words, problems, env) => readReport('members', given, words, problems, env),
  partitions: (given, words, problems, env) => readReport('partitions', given, words, problems, env),
  config: (given, words, problems, env) => readReport('config', given, words, problems, env),
  scale: readScale,
  leave: readLeave,
  recover: readRecover,
  backup: backupReader('backup'),
  restore: backupReader('restore'),
  verify: backupReader('verify'),
  token: readToken,
  invite: readInvite,
  join: readJoin,
  revoke: readRevoke,
  tls: (given, words, problems) => {
    const command = readTlsCommand(given, words, problems)
    return problems.length > 0 ? usageError(problems) : command
  },
  sim: (_given, _words, problems) => usageError([...problems, problem('sim', 'comes first: gokeydb sim [options]')]),
  completion: readCompletion
}

/**
 * Parses the command line, and reads the environment variables for its options.
 * @param argv the arguments after the program's name
 */
export function parseCommandLine(
  argv: readonly string[],
  env: Environment
): (Command & { readonly access?: Access }) | UsageError {
  const command = readCommand(argv, env)
  return command.kind === 'usage-error'
    ? { ...command, problems: command.problems.map((each) => unquoted(each, argv)) }
    : command
}

/** A problem is named after the argument that has it. If that could be a secret, its position is named instead. */
function unquoted(found: ConfigProblem, argv: readonly string[]): ConfigProblem {
  const { source } = found
  const index = argv.findIndex((arg) => arg === source || arg.startsWith(`${source}=`))
  const isFlag = /^--?[a-z_-]{1,24}\d{0,5}$/.test(source)
  return index < 0 || isFlag || isHarmless(source) ? found : { ...found, source: `argument ${index + 1}` }
}

function readCommand(argv: readonly string[], env: Environment): (Command & { readonly access?: Access }) | UsageError {
  if (argv[0] === 'sim') return { kind: 'sim', args: argv.slice(1) }
  const problems: ConfigProblem[] = []
  const {
    given,
    words: [first, ...words]
  } = readTokens(argv, problems)
  const mistaken =
    first !== undefined && isCommandName(first) && isDataCommand(first) ? mistakenFlag(first, given, words) : undefined
  if (mistaken !== undefined) return usageError([mistaken])
  if (given.has('help'))
    return { kind: 'help', command: first !== undefined && isCommandName(first) ? first : undefined }
  if (given.has('version')) return { kind: 'version' }
  const command = first ?? COMMAND_DEFAULT
  // If a flag was unknown, `command` may really be that flag's value. So an unknown command is only reported if there
  // is no other problem.
  if (!isCommandName(command)) return usageError(problems.length > 0 ? problems : [unknownCommand(command)])
  if (command !== 'sim') problems.push(...foreignFlags(command, given))
  const access = CLIENT_COMMANDS.includes(command) ? readAccess(given, env, problems) : {}
  if (!isDataCommand(command)) return { ...READERS[command](given, words, problems, env), ...access }
  // The value of an unknown flag would be reported as one more mistake.
  if (problems.length > 0) return usageError(problems)
  const data = readDataCommand(command, new Arguments(given, env, problems), words)
  return problems.length > 0 ? usageError(problems) : { ...data, ...access }
}

/**
 * There is no flag for the token, because other users of the machine can see a command line. A token counts before
 * `GOKEYDB_DATA`, since it is set to have fewer rights. A node's `GOKEYDB_STORAGE_PATH` does not count: every command
 * in its container would send an administrator's proof, to any URL.
 */
function readAccess(given: GivenFlags, env: Environment, problems: ConfigProblem[]): { readonly access?: Access } {
  const [directory] = given.get('data') ?? []
  if (directory !== undefined) return { access: { directory } }
  const token = env['GOKEYDB_TOKEN']?.trim() ?? ''
  const variable = env['GOKEYDB_DATA'] ?? ''
  if (token === '') return variable === '' ? {} : { access: { directory: variable } }
  if (!/^gkdb_[\w.-]+$/.test(token))
    problems.push(problem('GOKEYDB_TOKEN', 'is not what "gokeydb token create" has printed, which begins with gkdb_'))
  return { access: { token } }
}

/**
 * In `set KEY -v` and `set KEY -h`, the flag may be meant as the value. A script would take exit code 0 for a write
 * that was done.
 */
function mistakenFlag(
  command: DataCommandName,
  given: GivenFlags,
  words: readonly string[]
): ConfigProblem | undefined {
  const hint = 'arguments that begin with a dash go after --'
  if (given.has('version'))
    return problem('--version', `belongs to "gokeydb" alone, as does -v, not to "${command}"; ${hint}`)
  return given.has('help') && words.length > 0
    ? problem('--help', `(or -h) takes no arguments: gokeydb ${command} --help; ${hint}`)
    : undefined
}

/** Reports each flag that belongs only to other commands. */
function foreignFlags(command: CommandName, given: GivenFlags): ConfigProblem[] {
  return [...flagTable]
    .filter(([name, { commands }]) => given.has(name) && !commands.includes(command))
    .map(([name, { commands }]) =>
      problem(
        `--${name}`,
        `belongs to ${listText(ownersAmong(commands).map((owner) => `"${owner}"`))}, not to "${command}"; ${adviceFor(command, name)}`
      )
    )
}

/** `doctor` only borrows the flags of `start`. */
const ownersAmong = (commands: readonly CommandName[]): readonly CommandName[] =>
  commands.includes('start') ? commands.filter((name) => name !== 'doctor') : commands

const adviceFor = (command: CommandName, foreignFlag: string): string =>
  foreignFlag === 'port' && isDataCommand(command)
    ? 'name the node to ask with --url'
    : `usage: gokeydb ${commandInfo(command).usage}`

/**
 * What to use instead of commands that people know from redis-cli and etcdctl. The most similar name would mislead:
 * `decr` is not `incr`.
 */
const INSTEAD: ReadonlyMap<string, string> = new Map([
  ['put', '"gokeydb set KEY VALUE"'],
  ['delete', '"gokeydb del KEY"'],
  ['decr', '"gokeydb incr KEY -1"'],
  ['exists', '"gokeydb get KEY", which exits with 3 if there is no such key'],
  ['ttl', '"gokeydb get KEY --json", which shows when the key ends'],
  ['keys', '"gokeydb scan PREFIX --keys-only"'],
  ...['expire', 'persist', 'mget', 'mset'].map(
    (name) => [name, '"gokeydb batch", with the operations get, set, expire and persist'] as const
  ),
  ...['ping', 'status'].map((name) => [name, '"gokeydb members"'] as const),
  ['health', '"gokeydb check"']
])

function unknownCommand(word: string): ConfigProblem {
  const instead = INSTEAD.get(word.toLowerCase())
  if (instead !== undefined) return problem(word, `unknown command; use ${instead}`)
  const names = COMMAND_NAMES.map((name) => (name === COMMAND_DEFAULT ? `${name} (the default)` : name))
  return problem(word, `unknown command; the commands are ${listText(names)}${didYouMean(word, COMMAND_NAMES)}`)
}

function readTokens(
  argv: readonly string[],
  problems: ConfigProblem[]
): { readonly given: GivenFlags; readonly words: readonly string[] } {
  const options = Object.fromEntries(
    [...flagTable].map(([name, flag]) => [
      name,
      { type: flag.value === undefined ? ('boolean' as const) : ('string' as const), multiple: true }
    ])
  )
  const { tokens } = parseArgs({
    args: normalise(argv),
    options: { ...options, help: { type: 'boolean', short: 'h' }, version: { type: 'boolean', short: 'v' } },
    strict: false,
    allowPositionals: true,
    tokens: true
  })
  const given = new Map<string, string[]>()
  const words: string[] = []
  const unknown = new Set<number>() // `-p8080` is one unknown option, not five
  for (const token of tokens) {
    if (token.kind === 'positional') words.push(argv[token.index] as string)
    if (token.kind === 'option-terminator') given.set('--', argv.slice(token.index + 1))
    if (token.kind !== 'option') continue
    const flag = flagTable.get(token.name)
    const typed = argv[token.index]?.replace(/=.*$/s, '') ?? token.rawName
    if (flag === undefined) {
      if (!unknown.has(token.index))
        problems.push(problem(typed, `unknown option${didYouMean(token.name, flagTable.keys(), '--')}`))
      unknown.add(token.index)
    } else if (flag.value === undefined) {
      if (token.value === undefined) given.set(token.name, [])
      else problems.push(problem(typed, 'takes no value'))
    } else if (
      token.value === undefined ||
      (token.value === '' && flag.mayBeEmpty !== true) ||
      (!token.inlineValue && /^-./.test(argv[token.index + 1] ?? ''))
    ) {
      problems.push(problem(typed, `needs a value: --${token.name}=${flag.value}`))
    } else {
      const values = given.get(token.name) ?? []
      if (values.length > 0 && !isRepeatable(flag)) problems.push(problem(typed, 'is given twice; keep one'))
      given.set(token.name, [...values, token.value])
    }
  }
  return { given, words }
}

/**
 * As with Go's flags, one dash before a word means the same as two. `parseArgs` would read `-config` as `-c onfig`. A
 * negative number is no flag, so it is shown to `parseArgs` without its sign.
 */
function normalise(argv: readonly string[]): string[] {
  const end = argv.indexOf('--')
  return argv.map((arg, index) =>
    end >= 0 && index > end ? arg : /^-[A-Za-z][A-Za-z]/.test(arg) ? `-${arg}` : arg.replace(/^-(?=\d)/, '')
  )
}

function nodesReader(kind: 'start' | 'local'): Reader {
  return (given, words, problems, env) => {
    if (problems.length === 0) problems.push(...words.map((word) => problem(word, `"${kind}" takes options only`)))
    if (kind === 'local' && given.has('nodes') && given.has('config'))
      problems.push(problem('--nodes', 'contradicts --config, whose file names the nodes; keep one of them'))
    return problems.length > 0 ? usageError(problems) : { kind, options: readOptions(given, env) }
  }
}

function backupReader(action: BackupCommand['action']): Reader {
  return (given, words, problems, env) => {
    const command = readBackupCommand(action, new Arguments(given, env, problems), words)
    return problems.length > 0 ? usageError(problems) : command
  }
}

function readReport(
  kind: 'members' | 'partitions' | 'config',
  given: GivenFlags,
  [address, ...extra]: readonly string[],
  problems: ConfigProblem[],
  env: Environment
): Command | UsageError {
  for (const word of extra) problems.push(problem(word, `"${kind}" takes one address`))
  const url = readUrlToLookAt(address, problems, env)
  return problems.length > 0 || url === undefined ? usageError(problems) : { kind, url, json: given.has('json') }
}

/** `check [HOST:PORT] [--json] [--timeout TIME]`. */
function readCheck(
  given: GivenFlags,
  [address, ...extra]: readonly string[],
  problems: ConfigProblem[],
  env: Environment
): Command | UsageError {
  for (const word of extra) problems.push(problem(word, '"check" takes one address'))
  const timeoutMs = new Arguments(given, env, problems).ms('timeout', 100, 600_000) ?? CHECK_TIMEOUT_MS_DEFAULT
  const url = readUrlToLookAt(address, problems, env)
  return problems.length > 0 || url === undefined
    ? { ...usageError(problems), exitCode: PLUGIN_EXIT.unknown }
    : { kind: 'check', url, json: given.has('json'), timeoutMs }
}

/** `doctor HOST:PORT [--data DIR]`, or `doctor` with the flags of `start`. */
function readDoctor(
  given: GivenFlags,
  [word, ...extra]: readonly string[],
  problems: ConfigProblem[],
  env: Environment
): Command | UsageError {
  for (const each of extra) problems.push(problem(each, '"doctor" takes one address'))
  const address = word === undefined ? undefined : readUrl(word, problems)
  const startFlags =
    word === undefined ? [] : [...given.keys()].filter((name) => !['data', 'json', '--'].includes(name))
  for (const name of problems.length > 0 ? [] : startFlags)
    problems.push(problem(`--${name}`, 'describes a node that is to start; give either such flags or an address'))
  if (problems.length > 0) return { ...usageError(problems), exitCode: PLUGIN_EXIT.unknown }
  const directory = given.get('data')?.[0] ?? (env['GOKEYDB_DATA'] || undefined)
  return {
    kind: 'doctor',
    patient: address === undefined ? { options: readOptions(given, env) } : { address, directory },
    json: given.has('json')
  }
}

/** `top [HOST:PORT]`. */
function readTop(
  _given: GivenFlags,
  [address, ...extra]: readonly string[],
  problems: ConfigProblem[],
  env: Environment
): Command | UsageError {
  for (const word of extra) problems.push(problem(word, '"top" takes one address'))
  const url = readUrlToLookAt(address, problems, env)
  return problems.length > 0 || url === undefined ? usageError(problems) : { kind: 'top', url }
}

/** `leave [HOST:PORT] [-node=NAME]`. */
function readLeave(
  given: GivenFlags,
  [address, ...extra]: readonly string[],
  problems: ConfigProblem[]
): Command | UsageError {
  for (const word of extra) problems.push(problem(word, '"leave" takes one address'))
  const url = readUrl(address, problems)
  return problems.length > 0 || url === undefined
    ? usageError(problems)
    : { kind: 'leave', url, member: given.get('node')?.[0] }
}

/** `recover [HOST:PORT] --lost NAME,NAME`. */
function readRecover(
  given: GivenFlags,
  [address, ...extra]: readonly string[],
  problems: ConfigProblem[]
): Command | UsageError {
  for (const word of extra)
    problems.push(problem(word, '"recover" takes one address; names go after --lost, separated by commas'))
  const lost = (given.get('lost')?.[0] ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '')
  if (lost.length === 0)
    problems.push(
      problem(
        '--lost',
        'must name the nodes that are lost for good, disks and all: gokeydb recover HOST:PORT --lost NAMES'
      )
    )
  const url = readUrl(address, problems)
  return problems.length > 0 || url === undefined ? usageError(problems) : { kind: 'recover', url, lost }
}

/** `token create NAME`, `token list` or `token revoke NAME`, each with `[HOST:PORT]`. */
function readToken(
  given: GivenFlags,
  words: readonly string[],
  problems: ConfigProblem[],
  env: Environment
): Command | UsageError {
  const rest = [...words]
  const action = readTokenAction(new Arguments(given, env, problems), rest)
  if (action === undefined) return usageError(problems)
  for (const word of rest.slice(1))
    problems.push(problem(word, '"token" takes one address; put quotes around a * so that the shell leaves it alone'))
  const url = readUrl(rest[0], problems)
  return problems.length > 0 || url === undefined
    ? usageError(problems)
    : { kind: 'token', url, action, json: given.has('json') }
}

/** `invite [list|cancel|off] [HOST:PORT] [--ttl TIME]`. */
function readInvite(
  given: GivenFlags,
  words: readonly string[],
  problems: ConfigProblem[],
  env: Environment
): Command | UsageError {
  const rest = [...words]
  const action = readInviteAction(new Arguments(given, env, problems), rest)
  for (const word of rest.slice(1)) problems.push(problem(word, '"invite" takes one address'))
  const url = readUrl(rest[0], problems)
  return problems.length > 0 || url === undefined
    ? usageError(problems)
    : { kind: 'invite', url, action, json: given.has('json') }
}

/** `join INVITE [flags]`. Several words are one invite that was folded. No message may quote them. */
function readJoin(
  given: GivenFlags,
  words: readonly string[],
  problems: ConfigProblem[],
  env: Environment
): Command | UsageError {
  const invite =
    words.length > 0
      ? { value: words.join(''), source: 'the invite' }
      : { value: env['GOKEYDB_INVITE'] ?? '', source: 'GOKEYDB_INVITE' }
  if (invite.value === '')
    problems.push(problem('join', 'needs what "gokeydb invite" prints on a member: gokeydb join INVITE'))
  return problems.length > 0 ? usageError(problems) : { kind: 'start', options: { ...readOptions(given, env), invite } }
}

/** `revoke NODE [HOST:PORT] [--force]`. */
function readRevoke(
  given: GivenFlags,
  [member, address, ...extra]: readonly string[],
  problems: ConfigProblem[]
): Command | UsageError {
  if (member === undefined)
    problems.push(
      problem(
        'revoke',
        'needs the name of a node: gokeydb revoke NODE; for the token of a client: gokeydb token revoke NAME'
      )
    )
  for (const word of extra) problems.push(problem(word, '"revoke" takes one node and one address'))
  const url = readUrl(address, problems)
  return problems.length > 0 || url === undefined || member === undefined
    ? usageError(problems)
    : { kind: 'revoke', url, member, force: given.has('force') }
}

/** `scale [COUNT|cancel] [HOST:PORT] [--dry-run]`. */
function readScale(given: GivenFlags, words: readonly string[], problems: ConfigProblem[]): Command | UsageError {
  const [first = ''] = words
  const isCount = /^[-+]?[0-9.]+$/.test(first) && first.split('.').length < 4 // an IPv4 address has four parts
  const isCancel = first === 'cancel'
  const [address, ...extra] = isCount || isCancel ? words.slice(1) : words
  for (const word of extra) problems.push(problem(word, '"scale" takes one address'))
  const wrong = isCount ? partitionCountProblem(Number(first)) : undefined
  if (wrong !== undefined)
    problems.push(problem(first, `the number of partitions ${wrong}; a port alone is written 127.0.0.1:PORT here`))
  if (given.has('dry-run') && !isCount)
    problems.push(problem('--dry-run', 'needs a number of partitions: gokeydb scale 8 --dry-run'))
  if (!isCount && !isCancel && closest(first, ['cancel']) !== undefined)
    problems.push(problem(first, 'neither a number of partitions nor an address; did you mean "cancel"?'))
  const url = readUrl(address, problems)
  if (problems.length > 0 || url === undefined) return usageError(problems)
  if (isCount)
    return {
      kind: 'scale',
      url,
      action: { kind: given.has('dry-run') ? 'propose' : 'begin', partitions: Number(first) }
    }
  return { kind: 'scale', url, action: { kind: isCancel ? 'cancel' : 'show' } }
}

function readUrl(address: string | undefined, problems: ConfigProblem[]): string | undefined {
  const url = nodeUrl(address)
  if (url === undefined)
    problems.push(problem(address ?? '', 'not an HTTP address; write HOST:PORT, PORT or http://HOST:PORT'))
  return url
}

/**
 * For commands that change nothing. Those that do, such as `leave`, must not find their node in a variable that was set
 * for `get`.
 */
function readUrlToLookAt(address: string | undefined, problems: ConfigProblem[], env: Environment): string | undefined {
  return readUrl(address ?? urlsOf(new Arguments(new Map(), env, problems))[0] ?? localPort(env), problems)
}

function readCompletion(_given: GivenFlags, words: readonly string[], problems: ConfigProblem[]): Command | UsageError {
  const shell = words.length === 1 ? SHELLS.find((known) => known === words[0]) : undefined
  if (shell === undefined)
    problems.push(problem('completion', `takes the name of one shell: gokeydb ${commandInfo('completion').usage}`))
  return problems.length > 0 || shell === undefined ? usageError(problems) : { kind: 'completion', shell }
}

function readOptions(given: GivenFlags, env: Environment): Options {
  const one = (name: FlagName): GivenValue | undefined => {
    const value = given.get(name)?.[0]
    if (value !== undefined) return { value, source: `--${name}` }
    if (given.has(name)) return { value: '1', source: `--${name}` }
    const variable = flagTable.get(name)?.variable
    const set = variable === undefined ? undefined : env[variable]
    return variable === undefined || set === undefined || set === '' ? undefined : { value: set, source: variable }
  }
  const environment = overridableKeys.flatMap(({ key, variable, list }): KeyOverride[] => {
    const value = env[variable]
    if (value === undefined || value.trim() === '') return []
    return [
      {
        key,
        source: variable,
        rank: 1,
        texts: list
          ? value
              .split(',')
              .map((item) => item.trim())
              .filter((item) => item !== '')
          : [value]
      }
    ]
  })
  const flags = [...given].flatMap(([name, texts]): KeyOverride[] => {
    const key = flagTable.get(name)?.key
    return key === undefined ? [] : [{ key, source: `--${name}`, rank: 2, texts }]
  })
  return {
    config: one('config')?.value,
    node: one('node'),
    name: one('name'),
    nodeCount: one('nodes'),
    logLevel: one('log-level'),
    leave: one('leave'),
    insecure: one('insecure'),
    environment,
    flags
  }
}

const problem = (source: string, message: string): ConfigProblem => ({ ...originOf(source), message })

const usageError = (problems: readonly ConfigProblem[]): UsageError => ({ kind: 'usage-error', problems })
