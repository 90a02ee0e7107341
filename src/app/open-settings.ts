/** Converts the options of `open` into a node's settings, by the rows of `SETTINGS`. */
import { basename } from 'node:path'
import { resolveStart, START_FLAGS } from '../cli/index.ts'
import { checkBoolean, checkOptions, invalidArgument, mustBe, unchangedError } from '../client/database/index.ts'
import { isLoopbackMultiaddr, MIB, parseBoolean } from '../base/index.ts'
import {
  cleanText,
  formatTcpAddress,
  INVITE_FILE,
  OPTION_KEYS,
  OVERRIDABLE_KEYS,
  parsePeerAddress,
  readTextFile,
  redact
} from '../config/index.ts'
import type { ConfigError, KeyOverride } from '../config/index.ts'
import { HOST_OPTIONS } from '../embedded/index.ts'
import { fitToContainer } from '../runtime/index.ts'
import type { NodeSettings } from './start-node.ts'

/**
 * The default memory of an embedded node, which shares its process and so uses less than a standalone one. With this,
 * caches are about a quarter of their full size.
 */
const MEMORY_DEFAULT = fitToContainer(512 * MIB)

/** The options of `open` that correspond to flags of `gokeydb start`, but to no key of the configuration file. */
const FLAG_OPTIONS = ['name', 'logLevel', 'insecure', 'leaveOnClose']
/** All option names, with dotted paths for nested ones. */
export const OPTION_NAMES = [...OPTION_KEYS.keys(), ...FLAG_OPTIONS, ...HOST_OPTIONS]

type Given = Readonly<Record<string, unknown>>

/**
 * Validates the options of `open`, and converts them to a node's settings.
 * @throws {GoKeyDbError} `invalid_argument`, with all errors that the configuration's own checks find
 */
export function openSettings(options: Given): NodeSettings {
  const given = flattenOptions(options)
  const has = (name: string): boolean => [given.get(name) ?? []].flat().length > 0
  const isOn = (name: string, value = given.get(name)): boolean =>
    checkBoolean(`options.${name}`, typeof value === 'string' ? (parseBoolean(cleanText(value)) ?? value) : value)
  const hasMdns = isOn('mdns')
  const peerOption = ['join', 'listen', 'p2pPort'].find(has) ?? (hasMdns ? 'mdns' : undefined)
  if (peerOption !== undefined && !has('path') && given.get('holdReplicas') !== false)
    throw invalidArgument(
      `options.${peerOption}`,
      'needs options.path: a member that forgets its votes and writes at a restart would endanger the data of the others; with options.holdReplicas false it has none'
    )
  if (peerOption === undefined && has('announce'))
    throw invalidArgument('options.announce', 'needs options.listen: this node has no port for other nodes')
  if (peerOption === undefined && Number(given.get('expect')) > 1)
    throw invalidArgument('options.expect', 'needs options.join or options.listen: this node could meet no other')
  if (options['tls'] !== undefined && !(has('tls.cert') && has('tls.key')))
    throw invalidArgument('options.tls', 'needs both cert and key, the paths of PEM files')

  const defaults = { port: 0, p2pPort: has('listen') ? undefined : 0, memory: MEMORY_DEFAULT }
  const values = new Map(given)
  for (const [name, value] of Object.entries(defaults)) if (!has(name)) values.set(name, value)
  if (!has('listen') && !has('p2pPort') && !has('bind') && !hasMdns) values.set('listen', listenFor(given.get('join')))
  const text = (name: string): { value: string; source: string } | undefined => {
    const value = given.get(name)
    if (value !== undefined && typeof value !== 'string') throw mustBe(`options.${name}`, 'a string', value)
    return value === undefined ? undefined : { value: cleanText(value), source: `options.${name}` }
  }
  const isInsecure = isOn('insecure')
  const leavesOnClose = isOn('leaveOnClose')
  const resolved = resolveStart(
    {
      config: undefined,
      node: undefined,
      nodeCount: undefined,
      leave: leavesOnClose ? { value: '1', source: 'options.leaveOnClose' } : undefined,
      name: text('name'),
      logLevel: text('logLevel'),
      insecure: isInsecure ? { value: '1', source: 'options.insecure' } : undefined,
      environment: [],
      nameOf: optionOf,
      flags: [...OPTION_KEYS].flatMap(([name, key]) => toOverrides(name, key, values.get(name)))
    },
    (path) => {
      if (!has('path') && basename(path) === INVITE_FILE) throw new Error('a store in memory has no directory')
      return readTextFile(path)
    }
  )
  if (!resolved.ok) throw unchangedError('invalid_argument', resolved.errors.map(sentenceOf).join('\n'))
  const { settings } = resolved
  return {
    ...settings,
    isInMemory: !has('path'),
    hasNoHttpPort: !has('port'),
    listen: peerOption === undefined ? [] : settings.listen
  }
}

const sentenceOf = ({ source, message }: ConfigError): string => redact(`${source} ${message}`)

/** Validates the option names, and flattens nested options into a map by their dotted names (see `OPTION_NAMES`). */
function flattenOptions(options: Given, prefix = ''): Map<string, unknown> {
  const names = OPTION_NAMES.flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length).split('.', 1) : []))
  const checked = checkOptions(options, [...new Set(names)], `options.${prefix}`.slice(0, -1))
  return new Map(
    Object.entries(checked).flatMap(([name, value]): Array<[string, unknown]> => {
      if (value === undefined) return []
      return OPTION_NAMES.includes(prefix + name)
        ? [[prefix + name, value]]
        : [...flattenOptions(value as Given, `${name}.`)]
    })
  )
}

function toOverrides(name: string, key: string, value: unknown): KeyOverride[] {
  const source = `options.${name}`
  const items: unknown[] =
    Array.isArray(value) && OVERRIDABLE_KEYS[key] === 'list' ? [...(value as unknown[])] : [value]
  if (value === undefined || items.length === 0) return []
  const texts = items.map((item) => {
    // In the library, a bare number means ms, also if it comes as text from the application's environment.
    const count = typeof item === 'string' ? cleanText(item) : typeof item === 'number' ? String(item) : ''
    if ((name === 'drain' || name === 'redisTimeout') && /^-?[\d.]+$/.test(count)) return `${count}ms`
    if (typeof item === 'string') return name === 'listen' || name === 'announce' ? multiaddrOf(item) : item
    if (typeof item === 'number' && name === 'listen')
      throw mustBe(source, `HOST:PORT, such as "127.0.0.1:${item}", or a multiaddr`, item)
    if (typeof item === 'number' && name === 'memory')
      return item === Infinity ? 'unlimited' : `${Math.floor(item / MIB)}MiB`
    if (typeof item === 'number' || typeof item === 'boolean') return item
    throw mustBe(source, 'a string, a number or a boolean, as its documentation says', item)
  })
  // Numbers and booleans are passed on as they are, not as strings, so that a setting that expects a string rejects
  // them.
  return [{ key, source, texts: texts as string[], rank: 2 }]
}

/** A text that is neither `HOST:PORT` nor a multiaddr stays as it is, and is reported later. */
function multiaddrOf(text: string): string {
  const parsed = parsePeerAddress(cleanText(text))
  return typeof parsed === 'string' ? text : formatTcpAddress(parsed)
}

/**
 * The default listen address: all interfaces if `join` names another machine, which must be able to reach this node.
 * Otherwise undefined, and the node listens at `bind`.
 */
function listenFor(join: unknown): string | undefined {
  const remote = [join]
    .flat()
    .flatMap((each) => (typeof each === 'string' ? multiaddrOf(each) : []))
    .find((each) => !isLoopbackMultiaddr(each) && !/^\/dns.?\/localhost\//.test(each))
  return remote === undefined ? undefined : /^\/(ip|dns)6\//.test(remote) ? '/ip6/::/tcp/0' : '/ip4/0.0.0.0/tcp/0'
}

const OPTION_OF_KEY = new Map([...OPTION_KEYS].map(([name, key]) => [key, name]))
export const optionOf = (key: string): string => `options.${OPTION_OF_KEY.get(key)}`

const OPTION_OF_FLAG = new Map(
  Object.entries(START_FLAGS).map(([flag, row]) => [
    `--${flag}`,
    'key' in row ? OPTION_OF_KEY.get(row.key) : FLAG_OPTIONS.find((name) => name === flag)
  ])
)

/** The advice of a starting node, such as its readiness checks, is text for operators. This names the options in it. */
export const withOptionNames = (message: string): string =>
  message.replace(/(?<![\w./-])(?:--[a-z-]+|[a-z]+(?:\.\w+)+)/g, (word) => {
    const name = OPTION_OF_KEY.get(word) ?? OPTION_OF_FLAG.get(word)
    return name === undefined ? word : `options.${name}`
  })
