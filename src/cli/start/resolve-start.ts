import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Invite } from '../../../protocols/cluster/index.ts'
import { DecodeError, didYouMean, isNodeName, toNodeName, messageOf, parseBoolean } from '../../base/index.ts'
import type { NodeName } from '../../base/index.ts'
import {
  checkOwnPorts,
  collectErrors,
  INVITE_FILE,
  invitedDefaults,
  nodeSettings,
  originOf,
  parseConfig,
  parseInvite,
  readNodeOverrides,
  readSecret,
  readTls,
  show,
  siblingSettings,
  standaloneSettings,
  failureAt
} from '../../config/index.ts'
import type {
  ConfigError,
  ConfigFailure,
  Fallback,
  NodeNames,
  NodeSettings,
  Report,
  SettingKey
} from '../../config/index.ts'
import type { Credentials } from '../../net/certificates/index.ts'
import { FLAG_OF_KEY, LOG_LEVELS } from './options.ts'
import type { GivenValue, Options } from './options.ts'

/** The lowest severity that is logged. */
export type LogLevel = (typeof LOG_LEVELS)[number]

export interface StartSettings extends Omit<NodeSettings, 'secret' | 'fallback' | 'tls'> {
  readonly secret: string | undefined
  readonly fallback: Fallback<string> | undefined
  readonly tls: Credentials | undefined
  readonly logLevel: LogLevel
  /** Whether the node leaves its cluster permanently, instead of staying a member, when a signal stops it. */
  readonly leave: boolean
  /** Whether every client is an administrator, without a token. */
  readonly isInsecure: boolean
  /** The invite that the node was given now, or at an earlier start. */
  readonly invite?: Invite
}

export type StartResult =
  /** `secretFiles` are the paths from which a secret or the TLS key was read. */
  { readonly ok: true; readonly settings: StartSettings; readonly secretFiles: readonly string[] } | ConfigFailure

/** Reads a whole file as UTF-8; `path` is relative to the working directory. Throws if the file cannot be read. */
export type ReadFile = (path: string) => string

/** Maximum number of node names that one message lists; the sample configuration has six. */
const NAMES_SHOWN_MAX = 20
/**
 * With a configuration file, flags for these keys apply only to this node, exactly as given. Unlike other flags, they
 * are not merged into the file's values, because a port in the file is a base port: the first node gets it, and each
 * further node gets the next port.
 */
export const SINGLE_NODE_KEYS: readonly string[] = [
  'network.port',
  'network.redis_port',
  'network.redis_cluster_port',
  'network.listen',
  'network.announce'
]

/**
 * Merges flags, environment, file and defaults into the settings of one node. Reports all errors together. Creates no
 * files or directories.
 */
export function resolveStart(options: Options, readFile: ReadFile): StartResult {
  const sourceOf = (key: string): string | undefined =>
    [...options.flags, ...options.environment].find((given) => given.key === key)?.source
  const { nameOf = (key) => sourceOf(key) ?? FLAG_OF_KEY.get(key) ?? key } = options
  const result = resolveWithInvite({ ...options, nameOf, invite: ownInvite(options) }, readFile)
  if (!result.ok) return result
  const { settings } = result
  const reject = (key: SettingKey, message: string): StartResult => failureAt(sourceOf(key) ?? key, message)
  if (settings.hasMdns && settings.secret === undefined)
    return reject(
      'network.mdns',
      `needs a secret, so that the clusters of neighbours stay apart: give all nodes the same ${nameOf('cluster.secret')}, or ${nameOf('cluster.secret_file')}`
    )
  if (!settings.hasNoReplicas) return result
  if (settings.join.length === 0 && !settings.hasMdns)
    return reject(
      'storage.hold_replicas',
      `needs a cluster to join, because a member without replicas never bootstraps one: add ${nameOf('network.join')} or ${nameOf('network.mdns')}`
    )
  // A member without replicas only makes outgoing connections, and has no data to move when it stops.
  return { ...result, settings: { ...settings, listen: [], announce: [], leave: false } }
}

/** An invite admits one node, so siblings share a list. It is matched from the end, where the new nodes are. */
function ownInvite({ invite, nodeCount, sibling }: Options): GivenValue | undefined {
  if (invite === undefined || (nodeCount ?? sibling) === undefined) return invite
  const texts = invite.value.split(',').filter((text) => text.trim() !== '')
  const value = texts.at(sibling === undefined ? 0 : sibling.number - sibling.count - 1)
  return value === undefined ? undefined : { ...invite, value }
}

function resolveWithInvite(options: Options, readFile: ReadFile): StartResult {
  const plain = resolveOwn(options, readFile)
  const given: InviteText | undefined =
    options.invite ?? (plain.ok ? storedInvite(plain.settings.dataDirectory, readFile) : undefined)
  if (given === undefined || !plain.ok) return plain
  const invite = given.error ?? parseInvite(given.value)
  if (typeof invite === 'string') return failureAt(given.source, invite)
  const taken = [...options.environment, ...options.flags]
    .map(({ key }) => key)
    .concat(options.invite === undefined ? 'storage.path' : [])
  if (taken.includes('network.listen')) taken.push('network.p2p_port')
  const defaults = options.config === undefined ? invitedDefaults(invite).filter(({ key }) => !taken.includes(key)) : []
  const result = resolveOwn({ ...options, environment: [...options.environment, ...defaults] }, readFile)
  if (!result.ok) return result
  const { settings } = result
  // Decides whether to keep the invite's cluster secret. A configured secret overrides it, which allows rotation. If
  // only a fallback secret is configured, the secret is being removed (`docs/how-to/secret-rotation.md`): it is dropped
  // from the stored invite, and passing the same invite again does not bring it back.
  const stored = parseInvite(storedInvite(settings.dataDirectory, readFile)?.value ?? '')
  const isRemoved = settings.secret === undefined && settings.fallback !== undefined
  const isStored = typeof stored !== 'string' && stored.certificate.key === invite.certificate.key
  const kept = isRemoved ? undefined : (isStored ? stored : invite).secret
  const invited = {
    invite: { ...invite, secret: kept },
    secret: settings.secret ?? kept,
    join: [...invite.multiaddrs, ...settings.join]
  }
  return { ...result, settings: { ...settings, ...invited } }
}

type InviteText = GivenValue & { readonly error?: string }

/**
 * Reads the invite stored in a data directory, if any. The system's errors are ignored, because the node reports an
 * unreadable directory when it opens it.
 */
function storedInvite(directory: string, readFile: ReadFile): InviteText | undefined {
  const source = join(directory, INVITE_FILE)
  try {
    return { value: readFile(source), source }
  } catch (error) {
    return error instanceof DecodeError ? { value: '', source, error: error.message } : undefined
  }
}

/** Resolves the node's start settings, ignoring any invite. */
function resolveOwn(options: Options, readFile: ReadFile): StartResult {
  const { report, errors } = collectErrors(options.nameOf)
  const logLevel = readLogLevel(options.logLevel, report) ?? 'info'
  const leave = readSwitch(options.leave, report)
  const isInsecure = readSwitch(options.insecure, report)
  const single =
    options.config === undefined ? withoutFile(options, report) : withFile(options, options.config, readFile, report)
  const settings = single && options.sibling ? siblingSettings(single, options.sibling) : single
  if (settings !== undefined) {
    checkOwnPorts(settings, report)
    checkLiteralPath(settings, report)
  }
  if (isInsecure && settings?.requiresToken === true)
    report(
      originOf(options.insecure!.source),
      (nameOf) => `contradicts ${nameOf('network.require_token')}; keep one of them`
    )
  const secret = readSecret(settings?.secret, readFile, report)
  const fallback = settings?.fallback && { secret: readSecret(settings.fallback.secret, readFile, report) }
  const tls = readTls(settings?.tls, readFile, report)
  if (errors().length > 0 || settings === undefined) return { ok: false, errors: errors() }
  return {
    ok: true,
    settings: { ...settings, secret, fallback, tls, logLevel, leave, isInsecure },
    secretFiles: secretFilesOf(settings)
  }
}

/** Rejects a path such as `~/data` if it also exists literally. The node would start empty, and leave its data there. */
function checkLiteralPath({ literalPath, dataDirectory }: NodeSettings, report: Report): void {
  if (literalPath === undefined || !existsSync(literalPath.value)) return
  const literal = JSON.stringify(resolve(literalPath.value))
  report(
    literalPath.at,
    `${literalPath.at.line === undefined ? '' : 'storage.path '}is ambiguous: this node would use ${dataDirectory}, but ${literal} exists and may hold its data; move that directory to where the path is meant to lead, or delete it`
  )
}

function secretFilesOf({ secret, fallback, tls }: NodeSettings): string[] {
  const given = [secret, fallback?.secret].filter((field) => field !== undefined)
  const paths = given.flatMap(({ value, at }) =>
    value.kind === 'file' ? [value.path] : at.line === undefined ? [] : [at.source]
  )
  return tls === undefined ? paths : [...paths, tls.key.value]
}

function readLogLevel(given: GivenValue | undefined, report: Report): LogLevel | undefined {
  if (given === undefined) return undefined
  const { value, source } = given
  const level = LOG_LEVELS.find((known) => known === value.toLowerCase())
  const expected = `must be one of ${LOG_LEVELS.join(', ')}`
  if (level === undefined) report(originOf(source), `${expected}, found ${show(value)}${didYouMean(value, LOG_LEVELS)}`)
  return level
}

function readSwitch(given: GivenValue | undefined, report: Report): boolean {
  if (given === undefined) return false
  const isOn = parseBoolean(given.value)
  if (isOn === undefined) report(originOf(given.source), `must be true or false, found ${show(given.value)}`)
  return isOn === true
}

function withoutFile({ node, name, environment, flags, nameOf }: Options, report: Report): NodeSettings | undefined {
  if (node !== undefined) {
    report(
      originOf(node.source),
      `names a node of a configuration file, but none is read; add --config FILE, or call this node --name ${node.value}`
    )
  }
  const ownName = name !== undefined && isNodeName(name.value) ? toNodeName(name.value) : undefined
  if (name !== undefined && ownName === undefined)
    report(
      originOf(name.source),
      `must be 1 to 64 letters, digits, ".", "_" or "-", beginning with a letter or digit, found ${show(name.value)}`
    )
  const result = standaloneSettings(ownName, [...environment, ...flags], nameOf)
  if (result.ok) return result.settings
  reportAll(result.errors, report)
  return undefined
}

function withFile(
  { node, name, environment, flags }: Options,
  file: string,
  readFile: ReadFile,
  report: Report
): NodeSettings | undefined {
  const own = flags.filter(({ key }) => SINGLE_NODE_KEYS.includes(key))
  const overrides = readNodeOverrides(own, report)
  const text = readConfigFile(file, readFile, report)
  if (text === undefined) return undefined
  const parsed = parseConfig(text, file, [...environment, ...flags.filter((flag) => !own.includes(flag))])
  if (!parsed.ok) reportAll(parsed.errors, report)
  const known = parsed.named && node && findNode(node, parsed.named, report)
  const choices = parsed.named === undefined ? '' : `, one of ${listNames(parsed.named)}`
  if (node === undefined) report(originOf('-node'), `is missing: say which node of ${file} this is${choices}`)
  if (name !== undefined && node !== undefined && name.value !== node.value) {
    report(
      originOf(name.source),
      `is "${name.value}" but -node is "${node.value}"; with a configuration file, -node gives the name, so leave --name out`
    )
  }
  return parsed.ok && known !== undefined ? nodeSettings(parsed.config, known, overrides) : undefined
}

/** Returns the text of a configuration file. If the file cannot be read, reports the error and returns undefined. */
export function readConfigFile(file: string, readFile: ReadFile, report: Report): string | undefined {
  try {
    return readFile(file)
  } catch (error) {
    // The error message omits the value if it looks like a file's content, because that may include the cluster secret.
    if (/\n|: /.test(file)) report(originOf('--config'), 'must be the path of the file, not its content')
    else report(originOf(file), `cannot read the configuration file: ${messageOf(error)}`)
    return undefined
  }
}

const listNames = ({ names }: NodeNames): string =>
  names.slice(0, NAMES_SHOWN_MAX).join(', ') + (names.length > NAMES_SHOWN_MAX ? `, … (${names.length} in all)` : '')

function findNode({ value, source }: GivenValue, named: NodeNames, report: Report): NodeName | undefined {
  const known = named.names.find((name) => name === value)
  const advice = `the nodes are ${listNames(named)}`
  if (known === undefined)
    report(named.at, `there is no node "${value}" (${source}); ${advice}${didYouMean(value, named.names)}`)
  return known
}

function reportAll(errors: readonly ConfigError[], report: Report): void {
  for (const { message, ...at } of errors) report(at, message)
}
