import { resolve } from 'node:path'
import { cleanText, OVERRIDABLE_KEYS, SAFEGUARD_KEYS, SETTINGS, variableOf } from '../../config/index.ts'
import type { KeyOverride, SettingNamer, Sibling } from '../../config/index.ts'
import { TUNING } from '../../ports/index.ts'
import type { ArgumentReader } from '../parsing/argument-reader.ts'
import type { Flags } from '../parsing/flag.ts'
import { isServiceVariable } from '../parsing/variables.ts'

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const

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
  /** The number of nodes that the command is to run. */
  readonly nodeCount: GivenValue | undefined
  /** Which of them this process is. Its supervisor says so in `GOKEYDB_SIBLING`, such as `2/4`. */
  readonly sibling?: Sibling
  readonly logLevel: GivenValue | undefined
  /** The setting given by the flag `--leave`. The flag takes no value, so it is recorded as `1`. */
  readonly leave: GivenValue | undefined
  readonly insecure: GivenValue | undefined
  /** The text that `gokeydb join` was given. */
  readonly invite?: GivenValue | undefined
  readonly environment: readonly KeyOverride[]
  /** Keys of the configuration file that flags set. */
  readonly flags: readonly KeyOverride[]
  /** How errors name the settings. Default: by the flag or variable that gave them, or else by their flags. */
  readonly nameOf?: SettingNamer
}

/** The command-line flags for starting one node. The commands `join`, `local` and `doctor` reuse some of them. */
export const START_FLAGS = {
  config: {
    value: 'FILE',
    help: 'the configuration file of a cluster; without it, one node starts alone or joins a cluster (--join)'
  },
  node: { value: 'NAME', variable: 'GOKEYDB_NODE', help: "which of the file's nodes this is (with --config)" },
  name: {
    value: 'NAME',
    variable: 'GOKEYDB_NAME',
    help: 'this node\'s name (without --config); "node-" and the end of its peer id if left out'
  },
  nodes: {
    value: 'COUNT',
    variable: 'GOKEYDB_NODES',
    help: 'runs that many nodes, or with auto one for each core; ports are counted up, and --expect counts machines'
  },
  data: {
    value: 'DIR',
    key: 'storage.path',
    help: `where data is stored; with --config in DIR/<node> (${SETTINGS['storage.path'].default})`
  },
  memory: {
    value: 'SIZE',
    key: 'storage.memory',
    help: "the memory that a node may use, such as 256MiB (default: its container's limit)"
  },
  'no-replicas': {
    key: 'storage.hold_replicas',
    sets: 'false',
    help: 'this node only passes requests on; it stores nothing, and may vanish at any time'
  },
  port: {
    value: 'PORT',
    key: 'network.port',
    help: `the HTTP port; 0 lets the system choose (${SETTINGS['network.port'].default})`
  },
  'redis-port': {
    value: 'PORT',
    key: 'network.redis_port',
    help: 'a port for Redis clients only; they can always use the HTTP port (none)'
  },
  'redis-cluster-port': {
    value: 'PORT',
    key: 'network.redis_cluster_port',
    help: 'a port for Redis Cluster clients, which send each key to its master (none)'
  },
  'redis-database': {
    value: 'DB',
    key: 'network.redis_database',
    help: `the database in which a Redis connection begins (${SETTINGS['network.redis_database'].default})`
  },
  'redis-timeout': {
    value: 'TIME',
    key: 'network.redis_timeout',
    help: `how long a Redis command waits for a master (${SETTINGS['network.redis_timeout'].default / 1000}s)`
  },
  'command-ms-max': {
    value: 'MS',
    key: 'tuning.command_ms_max',
    help: `how long a Redis command, MULTI or script may run (${TUNING.commandMsMax.default})`
  },
  bind: {
    value: 'IP',
    key: 'network.bind_ip',
    help: `the address that the ports are bound to, 0.0.0.0 for all (${SETTINGS['network.bind_ip'].default})`
  },
  listen: {
    value: 'MULTIADDR',
    key: 'network.listen',
    help: `where libp2p listens; repeatable (/ip4/<bind>/tcp/${SETTINGS['network.p2p_port'].default})`
  },
  join: {
    value: 'HOST:PORT',
    key: 'network.join',
    help: 'the peer port of a node to join, or its multiaddr; a name means all its addresses; repeatable'
  },
  mdns: {
    key: 'network.mdns',
    sets: 'true',
    help: 'finds the nodes with the same secret on the local network; only with --expect may it found a cluster'
  },
  expect: {
    value: 'COUNT',
    key: 'cluster.expect',
    help: 'for nodes that start alike: join the cluster that is found, or found one once COUNT nodes have met'
  },
  announce: {
    value: 'MULTIADDR',
    key: 'network.announce',
    help: 'the address told to other nodes, if not where libp2p listens; repeatable'
  },
  'client-address': {
    value: 'HOST:PORT',
    key: 'network.client_address',
    help: 'the address told to clients, if not where the HTTP port listens'
  },
  'redis-cluster-address': {
    value: 'HOST:PORT',
    key: 'network.redis_cluster_address',
    help: 'the address told to Redis Cluster clients, if not where their port listens'
  },
  machine: {
    value: 'NAME',
    key: 'network.machine',
    help: "this node's machine; replicas are spread over the machines (detected)"
  },
  zone: {
    value: 'NAME',
    key: 'network.zone',
    help: "this node's rack or data centre; replicas are spread over the zones (none)"
  },
  'prefer-zone': {
    value: 'NAME',
    key: 'cluster.prefer_zone',
    help: 'keeps the masters in this zone, as far as it has replicas (none)'
  },
  'cluster-version-max': {
    value: 'NUMBER',
    key: 'cluster.version_max',
    help: 'holds the cluster version, so that an upgrade can be rolled back (none)'
  },
  partitions: {
    value: 'COUNT',
    key: 'cluster.nodes',
    help: `a power of two or auto, for a new cluster (${SETTINGS['cluster.nodes'].default}); with --config, a change scales the cluster`
  },
  'secret-file': {
    value: 'FILE',
    key: 'cluster.secret_file',
    help: "the file with the cluster's secret; without one, nodes of other machines need an invite"
  },
  'tls-cert': {
    value: 'FILE',
    key: 'network.tls.cert',
    help: 'the certificate (PEM) with which the ports for clients speak TLS'
  },
  'tls-key': { value: 'FILE', key: 'network.tls.key', help: 'the private key (PEM) of that certificate' },
  'tls-ca': {
    value: 'FILE',
    key: 'network.tls.ca',
    help: 'the authorities (PEM) whose certificates clients may present'
  },
  origin: {
    value: 'ORIGIN',
    key: 'network.origins',
    help: 'lets web pages of this origin (https://shop.example) use the node; repeatable'
  },
  drain: {
    value: 'TIME',
    key: 'network.drain',
    help: `how long a stopping node still serves while /readyz says 503 (${SETTINGS['network.drain'].default / 1000}s; at a terminal 0)`
  },
  leave: {
    variable: 'GOKEYDB_LEAVE',
    help: 'when stopped, this node first transfers its data and leaves; with this flag, a restart joins again'
  },
  insecure: {
    variable: 'GOKEYDB_INSECURE',
    help: 'ANYONE who reaches the node may read, write, administer and join, without a token or a secret'
  },
  'log-level': {
    value: 'LEVEL',
    choices: LOG_LEVELS,
    variable: 'GOKEYDB_LOG_LEVEL',
    help: 'debug, info, warn, error or silent (info)'
  }
} as const satisfies Flags

/** The flags that set a configuration key, by that key. */
export const FLAG_OF_KEY: ReadonlyMap<string, string> = new Map(
  Object.entries(START_FLAGS).flatMap(([name, row]) => ('key' in row ? [[row.key, `--${name}`]] : []))
)

export const START_EXIT_TEXT =
  'Exit codes: 0 stopped, 1 failed while running, 2 bad usage or configuration (nothing was started or created).'

export const startFlagsWithout = (...names: ReadonlyArray<keyof typeof START_FLAGS>): Flags =>
  Object.fromEntries(Object.entries(START_FLAGS).filter(([name]) => !names.some((each) => each === name)))

/** Reads the start options from the command-line flags (`START_FLAGS`) and the environment. */
export function readOptions(args: ArgumentReader): Options {
  const table: Flags = START_FLAGS
  const one = (name: string): GivenValue | undefined => {
    const value = args.texts(name)[0]
    if (value !== undefined) return { value: name === 'config' ? value : cleanText(value), source: `--${name}` }
    if (args.has(name)) return { value: '1', source: `--${name}` }
    const variable = table[name]?.variable
    const set = variable === undefined ? undefined : args.variable(variable)
    return variable === undefined || set === undefined ? undefined : { value: set, source: variable }
  }
  const environment = Object.entries(OVERRIDABLE_KEYS).flatMap(([key, form]): KeyOverride[] => {
    const variable = variableOf(key)
    const value = args.env[variable]
    if (value === undefined || isServiceVariable(args.env, variable)) return []
    const text = cleanText(value)
    if (text === '' && !SAFEGUARD_KEYS.has(key)) return []
    const texts = form === 'list' ? text.split(',').flatMap((item) => cleanText(item) || []) : [value]
    return [{ key, source: variable, rank: 1, texts }]
  })
  const flags = args.flagNames.flatMap((name): KeyOverride[] => {
    const { key, sets } = table[name] ?? {}
    return key === undefined
      ? []
      : [{ key, source: `--${name}`, rank: 2, texts: sets === undefined ? args.texts(name) : [sets] }]
  })
  // The variable looks like the one of `--data`, but is for the commands that contact a node.
  const clientData = args.variable('GOKEYDB_DATA')
  const hasPath = args.has('config') || [...environment, ...flags].some(({ key }) => key === 'storage.path')
  if (
    args.command === 'start' &&
    !hasPath &&
    clientData !== undefined &&
    resolve(clientData) !== resolve(SETTINGS['storage.path'].default)
  )
    args.reject('GOKEYDB_DATA', 'does not say where a node stores its data; give --data or GOKEYDB_STORAGE_PATH')
  const [, number, count] = /^(\d+)\/(\d+)$/.exec(args.variable('GOKEYDB_SIBLING') ?? '') ?? []
  return {
    ...(number !== undefined && { sibling: { number: Number(number), count: Number(count) } }),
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
