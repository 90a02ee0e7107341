import { TIMEOUT_MS_MAX } from '../../client/http/index.js'
import type { Check, ScanRequest, WatchRequest } from '../../client/http/index.js'
import { show } from '../../config/index.js'
import { commandInfo } from '../commands/index.js'
import type { DataCommandName } from '../commands/index.js'
import { nodeUrl } from '../commands/members.js'
import { escapedText } from '../output/escapes.js'
import { Arguments } from '../parsing/arguments.js'

/** A check, and the flag that asked for it. */
export interface Condition {
  readonly flag: string
  readonly check: Check
}

/** A file's path, or `-` for stdin. */
export interface Source {
  readonly file: string
}

export interface LockAction {
  readonly name: 'lock'
  readonly key: string
  readonly ttlMs: number
  readonly waitMs: number
  readonly command: readonly [string, ...string[]]
}

export type DataAction =
  | { readonly name: 'get'; readonly key: Buffer }
  | {
      readonly name: 'set'
      readonly key: Buffer
      readonly value: Buffer | Source
      readonly ttl: number | 'keep' | undefined
      readonly conditions: readonly Condition[]
    }
  | { readonly name: 'del'; readonly key: Buffer; readonly conditions: readonly Condition[] }
  | { readonly name: 'clear'; readonly prefix: Buffer }
  | {
      readonly name: 'incr'
      readonly key: Buffer
      readonly by: bigint
      readonly ttl: number | undefined
      readonly conditions: readonly Condition[]
    }
  | { readonly name: 'scan'; readonly request: Omit<ScanRequest, 'database'> }
  | { readonly name: 'watch'; readonly request: Omit<WatchRequest, 'database'>; readonly limit: number }
  | { readonly name: 'batch'; readonly source: Source; readonly conditions: readonly Condition[] }
  | LockAction

/** A command that reads or writes data. */
export interface DataCommand {
  readonly kind: 'data'
  /** Empty for the cluster on this machine. */
  readonly urls: readonly string[]
  /** Undefined if it was not given, which means 0 unless a batch names another. */
  readonly database: number | undefined
  readonly timeoutMs: number | undefined
  readonly json: boolean
  readonly action: DataAction
}

/** What `lock` tells its command, and what `--fenced` and `--url` read. */
export const VARIABLES = {
  urls: 'GOKEYDB_URL',
  key: 'GOKEYDB_LOCK_KEY',
  token: 'GOKEYDB_LOCK_TOKEN',
  database: 'GOKEYDB_LOCK_DB'
} as const

const DATABASE_MAX = 65_535
/** A lock must outlast an election of up to 2 s between two renewals. */
const LOCK_TTL_MS_DEFAULT = 15_000
const LOCK_TTL_MS_MIN = 500
/** Well below the 24 days that a timer can wait. */
const LOCK_TTL_MS_MAX = 86_400_000
export const TIMEOUT_MS_MIN = 100

type ActionReader = (args: Arguments, words: readonly string[]) => DataAction

const READERS: Readonly<Record<DataCommandName, readonly [wordCountMax: number, ActionReader]>> = {
  get: [1, (args, [key]) => ({ name: 'get', key: keyOf(args, 'get', key) })],
  set: [2, readSet],
  del: [1, readDel],
  incr: [2, readIncr],
  scan: [1, readScan],
  watch: [Infinity, readWatch],
  batch: [1, (args, [file = '-']) => ({ name: 'batch', source: { file }, conditions: fenceOf(args) })],
  lock: [Infinity, readLock]
}

/** The result is of no use if `args` has noted a problem. */
export function readDataCommand(name: DataCommandName, args: Arguments, words: readonly string[]): DataCommand {
  const [wordCountMax, read] = READERS[name]
  for (const word of words.slice(wordCountMax)) args.refuse(word, `is one argument too many; ${usageOf(name)}`)
  const action = read(args, words)
  const timeoutMs = args.ms('timeout', TIMEOUT_MS_MIN, TIMEOUT_MS_MAX)
  return { kind: 'data', urls: urlsOf(args), database: databaseOf(args), timeoutMs, json: args.has('json'), action }
}

const usageOf = (name: DataCommandName): string => `usage: gokeydb ${commandInfo(name).usage}`

/** The nodes that `--url` or `GOKEYDB_URL` names. */
export function urlsOf(args: Arguments): string[] {
  const [source, lists] = args.has('url')
    ? ['--url', args.texts('url')]
    : [VARIABLES.urls, [args.variable(VARIABLES.urls) ?? '']]
  const addresses = lists
    .flatMap((list) => list.split(','))
    .map((address) => address.trim())
    .filter((address) => address !== '')
  if (args.has('url') && addresses.length === 0) args.refuse(source, 'names no node')
  return addresses.flatMap(
    (address) =>
      nodeUrl(address) ??
      args.refuse(source, `${show(address)} is not an HTTP address; write HOST:PORT, PORT or http://HOST:PORT`) ??
      []
  )
}

/** A fenced write must be in the database of its lock. */
function databaseOf(args: Arguments): number | undefined {
  const given = args.whole('db', 0, DATABASE_MAX)
  if (!args.has('fenced')) return given
  const ofLock = Number(args.variable(VARIABLES.database) ?? 0)
  if (given !== undefined && given !== ofLock)
    args.refuse('--fenced', `the lock is in database ${ofLock}, so it cannot protect a write in database ${given}`)
  return ofLock
}

function keyOf(args: Arguments, name: DataCommandName, word: string | undefined): Buffer {
  if (word === undefined || word === '') args.refuse(name, `needs a key; ${usageOf(name)}`)
  return args.bytes('KEY', word ?? '')
}

function fenceOf(args: Arguments): Condition[] {
  if (!args.has('fenced')) return []
  const key = args.variable(VARIABLES.key)
  const token = args.variable(VARIABLES.token) ?? ''
  if (key !== undefined && /^\d+$/.test(token)) return [{ flag: '--fenced', check: { key, revision: Number(token) } }]
  return (
    args.refuse(
      '--fenced',
      `works only in a command of "gokeydb lock", which sets ${VARIABLES.key} and ${VARIABLES.token}`
    ) ?? []
  )
}

function conditionsOf(args: Arguments, key: Buffer): Condition[] {
  const revision = args.whole('if-revision', 0)
  const own: Condition[] = [
    ...(args.has('if-absent') ? [{ flag: '--if-absent', check: { key, absent: true } } as const] : []),
    ...(args.has('if-present') ? [{ flag: '--if-present', check: { key, present: true } } as const] : []),
    ...(revision === undefined ? [] : [{ flag: '--if-revision', check: { key, revision } }]),
    ...args.allBytes('if-value').map((value) => ({ flag: '--if-value', check: { key, value } }))
  ]
  if (args.has('if-absent') && own.length > 1)
    args.refuse('--if-absent', `can never hold together with ${own[1]?.flag}`)
  return [...fenceOf(args), ...own]
}

function ttlOf(args: Arguments): number | undefined {
  const ms = args.ms('ttl', 1)
  return ms === undefined ? undefined : ms / 1000
}

function readSet(args: Arguments, [word, text]: readonly string[]): DataAction {
  const key = keyOf(args, 'set', word)
  const [file = '-'] = args.texts('file')
  if (text !== undefined && args.has('file')) args.refuse('--file', 'the value is given twice; keep one')
  const ttl = args.texts('ttl')[0] === 'keep' ? 'keep' : ttlOf(args)
  return {
    name: 'set',
    key,
    value: text === undefined ? { file } : args.bytes('VALUE', text),
    ttl,
    conditions: conditionsOf(args, key)
  }
}

function readDel(args: Arguments, [word]: readonly string[]): DataAction {
  const [prefix, ...others] = args.allBytes('prefix')
  const key = prefix ?? keyOf(args, 'del', word)
  const conditions = conditionsOf(args, key)
  if (prefix === undefined) return { name: 'del', key, conditions }
  if (word !== undefined || others.length > 0) args.refuse('--prefix', '"del" takes one key or one prefix')
  for (const { flag } of conditions)
    args.refuse(flag, 'does not work with --prefix, whose keys are not deleted in one step')
  return { name: 'clear', prefix }
}

function readIncr(args: Arguments, [word, text = '1']: readonly string[]): DataAction {
  const key = keyOf(args, 'incr', word)
  const by =
    /^[-+]?\d+$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text)
      ? BigInt(text)
      : args.refuse(text, 'is not a whole number of 64 bits')
  return { name: 'incr', key, by: by ?? 0n, ttl: ttlOf(args), conditions: conditionsOf(args, key) }
}

function readScan(args: Arguments, words: readonly string[]): DataAction {
  const [prefix = '', ...others] = [...words.slice(0, 1), ...args.texts('prefix')]
  if (others.length > 0) args.refuse('--prefix', '"scan" takes one prefix')
  const [from] = args.allBytes('from')
  const [to] = args.allBytes('to')
  if (from !== undefined && to !== undefined && to.length > 0 && Buffer.compare(from, to) > 0) {
    args.refuse(
      '--to',
      `"${escapedText(to)}" is below --from "${escapedText(from)}"; --from is the lower end, also with --reverse`
    )
  }
  if (args.has('unordered') && args.has('reverse'))
    args.refuse('--reverse', 'needs an order, so it does not work with --unordered')
  return {
    name: 'scan',
    request: {
      prefix: prefix === '' ? undefined : args.bytes('PREFIX', prefix),
      lower: from === undefined ? undefined : { key: from, isIncluded: true },
      upper: to === undefined ? undefined : { key: to, isIncluded: false },
      reverse: args.has('reverse'),
      order: args.has('unordered') ? 'any' : 'bytes',
      withValues: !args.has('keys-only'),
      limit: args.whole('limit', 1)
    }
  }
}

function readWatch(args: Arguments, words: readonly string[]): DataAction {
  const keys = words.map((word) => keyOf(args, 'watch', word))
  const prefixes = keys.length === 0 && !args.has('prefix') ? [''] : args.allBytes('prefix')
  const request = {
    keys,
    prefixes,
    since: args.texts('since')[0],
    withPrevious: args.has('previous'),
    latestOnly: args.has('latest')
  }
  return { name: 'watch', request, limit: args.whole('limit', 1) ?? Infinity }
}

function readLock(args: Arguments, words: readonly string[]): DataAction {
  const [program = '', ...rest] = args.texts('--')
  const [key = ''] = words
  if (program === '' || words.length !== rest.length + 2)
    args.refuse('lock', `needs one key, then --, then a command; ${usageOf('lock')}`)
  else keyOf(args, 'lock', key)
  const ttlMs = args.ms('ttl', LOCK_TTL_MS_MIN, LOCK_TTL_MS_MAX) ?? LOCK_TTL_MS_DEFAULT
  return { name: 'lock', key, ttlMs, waitMs: args.ms('wait', 0) ?? Infinity, command: [program, ...rest] }
}
