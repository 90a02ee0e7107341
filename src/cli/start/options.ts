import { TIMEOUT_MS_DEFAULT } from '../../client/http/index.js'
import { OVERRIDABLE_KEYS, SETTINGS } from '../../config/index.js'
import type { SettingKey } from '../../config/index.js'
import { CHECK_TIMEOUT_MS_DEFAULT } from '../commands/check.js'
import { CLIENT_COMMANDS, COMMAND_NAMES, DATA_COMMANDS, isDataCommand } from '../commands/index.js'
import type { CommandName } from '../commands/index.js'

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const

/** The commands that take the flags of one node. `doctor` examines the node that they would start. */
const ONE_NODE: readonly CommandName[] = ['start', 'join', 'doctor']
/**
 * The commands that start nodes. `local` starts several and passes its flags on to all of them; ports are counted up.
 */
export const NODE_COMMANDS: readonly CommandName[] = [...ONE_NODE, 'local']

/** Without a file, `local` runs the smallest cluster that may lose a node, and writes its own file beside the data. */
export const LOCAL_NODE_COUNT_DEFAULT = 3
export const LOCAL_FILE = 'local.yaml'

/**
 * The defaults of `gokeydb tls self-signed`. Apple's systems refuse certificates that are valid for more than 825 days.
 */
export const SELF_SIGNED = { directory: './tls', days: 730 } as const

/** A backup or a restore is long and runs unattended, so it waits for a node to restart. */
export const BACKUP_TIMEOUT_MS_DEFAULT = 60_000
const BACKUP_TIMEOUT_HELP = `for how long a request is tried while nodes fail (${BACKUP_TIMEOUT_MS_DEFAULT / 1000}s)`

const KEY_WRITES = ['set', 'del', 'incr'] as const

/** One flag; `-name`, `-name=value`, `--name value` and `--name=value` mean the same. */
export interface Flag {
  /** The commands that take the flag. All others refuse it, and neither their help nor their completion shows it. */
  readonly commands: readonly CommandName[]
  /**
   * The placeholder for the value in the help, or undefined if the flag takes no value. Shells complete `FILE` and
   * `DIR` as paths.
   */
  readonly value?: string
  /**
   * Whether the value may be empty. For other flags that is refused, because it is usually an unset variable of a
   * script.
   */
  readonly mayBeEmpty?: true
  /** The values that shell completion offers. */
  readonly choices?: readonly string[]
  /** The key of the configuration file that the flag overrides; the environment variable is named after this key. */
  readonly key?: SettingKey
  /** The environment variable that corresponds to the flag. Only set for flags without a `key`. */
  readonly variable?: string
  /** Whether the flag may be given several times. Only set for flags without a `key`. */
  readonly repeatable?: true
  /** One sentence for `--help`. */
  readonly help: string
  /** Replaces `help` for the commands in which the flag means something else. */
  readonly helpFor?: Readonly<Partial<Record<CommandName, string>>>
}

export const FLAGS = {
  config: {
    commands: NODE_COMMANDS,
    value: 'FILE',
    help: 'the configuration file of a cluster; without it, one node starts alone or joins a cluster (--join)',
    helpFor: { local: 'runs the nodes of this configuration file' }
  },
  nodes: {
    commands: ['local'],
    value: 'COUNT',
    help: `how many nodes to run without --config (as many as before, or ${LOCAL_NODE_COUNT_DEFAULT})`
  },
  node: {
    commands: [...ONE_NODE, 'leave'],
    value: 'NAME',
    variable: 'GOKEYDB_NODE',
    help: "which of the file's nodes this is (with --config)",
    helpFor: { leave: 'the member that should leave (default: the node that this command connects to)' }
  },
  name: {
    commands: ONE_NODE,
    value: 'NAME',
    variable: 'GOKEYDB_NAME',
    help: 'this node\'s name (without --config); "node-" and the end of its peer id if left out'
  },
  data: {
    commands: [...new Set([...NODE_COMMANDS, ...CLIENT_COMMANDS])],
    value: 'DIR',
    key: 'storage.path',
    help: `where data is stored; with --config in DIR/<node> (${SETTINGS['storage.path'].default})`,
    helpFor: {
      local: `where data is stored, in DIR/<node> (${SETTINGS['storage.path'].default})`,
      ...Object.fromEntries(
        CLIENT_COMMANDS.filter((name) => name !== 'doctor').map((name) => [
          name,
          "a member's data directory, whose key makes you an administrator; or else set GOKEYDB_DATA or GOKEYDB_TOKEN"
        ])
      )
    }
  },
  memory: {
    commands: NODE_COMMANDS,
    value: 'SIZE',
    key: 'storage.memory',
    help: "the memory that a node may use, such as 256MiB (default: its container's limit)"
  },
  port: {
    commands: NODE_COMMANDS,
    value: 'PORT',
    key: 'network.port',
    help: `the HTTP port; 0 lets the system choose (${SETTINGS['network.port'].default})`
  },
  'redis-port': {
    commands: NODE_COMMANDS,
    value: 'PORT',
    key: 'network.redis_port',
    help: 'a port for Redis clients only; they can always use the HTTP port (none)'
  },
  'redis-database': {
    commands: NODE_COMMANDS,
    value: 'DB',
    key: 'network.redis_database',
    help: `the database in which a Redis connection begins (${SETTINGS['network.redis_database'].default})`
  },
  bind: {
    commands: NODE_COMMANDS,
    value: 'IP',
    key: 'network.bind_ip',
    help: `the address that the ports are bound to, 0.0.0.0 for all (${SETTINGS['network.bind_ip'].default})`
  },
  listen: {
    commands: NODE_COMMANDS,
    value: 'MULTIADDR',
    key: 'network.listen',
    help: `where libp2p listens; repeatable (/ip4/<bind>/tcp/${SETTINGS['network.p2p_port'].default})`
  },
  join: {
    commands: ['start', 'doctor'],
    value: 'MULTIADDR',
    key: 'network.join',
    help: 'a node of the cluster to join, with or without /p2p/ID; repeatable'
  },
  announce: {
    commands: ONE_NODE,
    value: 'MULTIADDR',
    key: 'network.announce',
    help: 'the address told to other nodes, if not where libp2p listens; repeatable'
  },
  partitions: {
    commands: NODE_COMMANDS,
    value: 'COUNT',
    key: 'cluster.nodes',
    help: `a power of two, for a new cluster (${SETTINGS['cluster.nodes'].default}); with --config, a change scales the cluster`,
    helpFor: {
      local: `a power of two; a change scales the cluster (as before, or ${SETTINGS['cluster.nodes'].default})`
    }
  },
  'secret-file': {
    commands: NODE_COMMANDS,
    value: 'FILE',
    key: 'cluster.secret_file',
    help: "the file with the cluster's secret; without one, any node may join"
  },
  'tls-cert': {
    commands: NODE_COMMANDS,
    value: 'FILE',
    key: 'network.tls.cert',
    help: 'the certificate (PEM) with which the ports for clients speak TLS'
  },
  'tls-key': {
    commands: NODE_COMMANDS,
    value: 'FILE',
    key: 'network.tls.key',
    help: 'the private key (PEM) of that certificate'
  },
  'tls-ca': {
    commands: NODE_COMMANDS,
    value: 'FILE',
    key: 'network.tls.ca',
    help: 'the authorities (PEM) whose certificates clients may present'
  },
  origin: {
    commands: ONE_NODE,
    value: 'ORIGIN',
    key: 'network.origins',
    help: 'lets web pages of this origin (https://shop.example) use the node; repeatable'
  },
  drain: {
    commands: ONE_NODE,
    value: 'TIME',
    key: 'network.drain',
    help: `how long a stopping node still serves while /readyz says 503 (${SETTINGS['network.drain'].default / 1000}s; at a terminal 0)`
  },
  leave: {
    commands: ONE_NODE,
    variable: 'GOKEYDB_LEAVE',
    help: 'when stopped, this node first hands over its data and leaves its cluster for good'
  },
  insecure: {
    commands: NODE_COMMANDS,
    variable: 'GOKEYDB_INSECURE',
    help: 'ANYONE who reaches the node may read, write and administer without a token'
  },
  'log-level': {
    commands: NODE_COMMANDS,
    value: 'LEVEL',
    choices: LOG_LEVELS,
    variable: 'GOKEYDB_LOG_LEVEL',
    help: 'debug, info, warn, error or silent (info)'
  },
  host: {
    commands: ['tls'],
    value: 'NAME_OR_IP',
    repeatable: true,
    help: 'a name or address by which clients reach a node; repeatable (those of this machine)'
  },
  out: { commands: ['tls'], value: 'DIR', help: `where cert.pem and key.pem are written (${SELF_SIGNED.directory})` },
  days: { commands: ['tls'], value: 'COUNT', help: `for how many days the certificate is valid (${SELF_SIGNED.days})` },
  lost: {
    commands: ['recover'],
    value: 'NAMES',
    help: 'the nodes that are lost for good, with their disks, separated by commas'
  },
  force: { commands: ['revoke'], help: 'revokes the node even if partitions have no quorum without it' },
  url: {
    commands: [...DATA_COMMANDS, 'backup', 'restore'],
    value: 'HOST:PORT',
    repeatable: true,
    help: 'a node to ask; repeatable: if one fails, the next is asked [GOKEYDB_URL, with commas]'
  },
  read: {
    commands: ['token'],
    value: 'KEYS',
    repeatable: true,
    help: 'the token may read this key, or with * at the end all keys with this prefix; repeatable'
  },
  write: {
    commands: ['token'],
    value: 'KEYS',
    repeatable: true,
    help: 'the token may write and read these keys; repeatable'
  },
  admin: { commands: ['token'], help: 'the token may do everything, also make tokens and change the cluster' },
  db: {
    commands: [...DATA_COMMANDS, 'token'],
    value: 'NUMBER',
    help: 'the database, from 0 to 65535 (0)',
    helpFor: { token: 'the token holds only in these databases, with commas between them (in all)' }
  },
  file: { commands: ['set'], value: 'FILE', help: 'takes the value from this file' },
  ttl: {
    commands: ['set', 'incr', 'lock', 'token', 'invite'],
    value: 'TIME',
    help: 'the key ends after this time, such as 30 (seconds), 500ms, 5m or 7d, or as before with "keep" (never)',
    helpFor: {
      invite: 'the invite expires after this time, at most 30d (10m)',
      token: 'the token expires after this time, such as 12h or 90d (never)',
      incr: 'if the key is new, it ends after this time, such as 30 (seconds), 5m or 2h (never)',
      lock: 'the lock ends this long after its last renewal, if this process dies (15s)'
    }
  },
  wait: {
    commands: ['lock'],
    value: 'TIME',
    help: 'gives up if another still has the lock after this time; 0 does not wait (for ever)'
  },
  'if-absent': { commands: ['set', 'incr'], help: 'only if the key does not exist' },
  'if-present': { commands: ['set', 'incr'], help: 'only if the key exists' },
  'if-revision': {
    commands: KEY_WRITES,
    value: 'NUMBER',
    help: 'only if the key is still at this revision; 0 means that it does not exist'
  },
  'if-value': { commands: KEY_WRITES, value: 'VALUE', mayBeEmpty: true, help: 'only if the key has this value' },
  fenced: {
    commands: [...KEY_WRITES, 'batch'],
    help: 'only if the "gokeydb lock" around this command still has its lock, in the same {tag} or database'
  },
  prefix: {
    commands: ['del', 'scan', 'watch'],
    value: 'PREFIX',
    repeatable: true,
    help: 'watches all keys that begin with this; repeatable',
    helpFor: {
      del: 'instead of KEY, deletes all keys that begin with this, page by page',
      scan: 'the same as the argument PREFIX'
    }
  },
  from: { commands: ['scan'], value: 'KEY', help: 'only this key and greater ones' },
  to: { commands: ['scan'], value: 'KEY', help: 'only keys that are smaller than this' },
  reverse: { commands: ['scan'], help: 'lists the greatest key first' },
  unordered: { commands: ['scan'], help: 'lists keys in any order, which is faster in database 0' },
  'keys-only': { commands: ['scan'], help: 'prints only the keys, one in each line' },
  limit: {
    commands: ['scan', 'watch'],
    value: 'COUNT',
    help: 'lists at most this many keys',
    helpFor: { watch: 'ends with the transaction that makes this many changes' }
  },
  since: {
    commands: ['watch'],
    value: 'POSITION',
    choices: ['start'],
    help: 'goes on after this position; "start" prints the present state first (from now on)'
  },
  base: {
    commands: ['backup'],
    value: 'FILE',
    repeatable: true,
    help: 'saves only the changes since this backup; repeatable, if its own bases are not beside it'
  },
  previous: { commands: ['watch'], help: 'also prints the value before each change' },
  latest: { commands: ['watch'], help: 'if the output is read too slowly, prints only the newest change of each key' },
  escaped: {
    commands: [...KEY_WRITES, 'get', 'scan', 'watch'],
    help: 'keys and values in arguments have escapes, as in tables: \\xNN for any byte, \\n, \\r, \\t and \\\\'
  },
  resume: { commands: ['backup'], help: 'keeps the partitions that an interrupted backup has left in FILE.partial' },
  replace: {
    commands: ['restore'],
    help: 'OVERWRITES or DELETES all keys of all databases; without it, the cluster must be empty'
  },
  timeout: {
    commands: [...DATA_COMMANDS, 'backup', 'restore', 'check'],
    value: 'TIME',
    help: `for how long a request is tried while nodes fail (${TIMEOUT_MS_DEFAULT / 1000}s)`,
    helpFor: {
      backup: BACKUP_TIMEOUT_HELP,
      restore: BACKUP_TIMEOUT_HELP,
      check: `the result is "unknown" if the node has not answered by then (${CHECK_TIMEOUT_MS_DEFAULT / 1000}s)`
    }
  },
  json: {
    commands: [
      'get',
      ...KEY_WRITES,
      'scan',
      'watch',
      'batch',
      'check',
      'doctor',
      'members',
      'partitions',
      'config',
      'token',
      'invite'
    ],
    help: 'prints JSON, for programs',
    helpFor: {
      get: 'prints JSON with the value, its revision and its expiry',
      scan: 'prints a line of JSON for each key',
      watch: 'prints a line of JSON for each change and each mark'
    }
  },
  'dry-run': {
    commands: ['scale'],
    help: 'shows every split, merge and move that would be needed, and changes nothing'
  },
  help: { commands: COMMAND_NAMES, help: 'shows this help' },
  version: { commands: COMMAND_NAMES.filter((name) => !isDataCommand(name)), help: 'shows the version' }
} as const satisfies Record<string, Flag>

export type FlagName = keyof typeof FLAGS

/** `FLAGS` without the literal types, so that any string can be looked up. */
export const flagTable: ReadonlyMap<string, Flag> = new Map(Object.entries(FLAGS))

/** The flags of a command, with their names. */
export const flagsOf = (command: CommandName): ReadonlyArray<readonly [string, Flag]> =>
  [...flagTable].filter(([, { commands }]) => commands.includes(command))

/** The sentence that describes a flag in one of its commands. */
export const helpOf = ({ help, helpFor }: Flag, command: CommandName): string => helpFor?.[command] ?? help

/** The environment variable of a key; for example, `GOKEYDB_STORAGE_PATH` sets `storage.path`. */
export const variableOf = (key: string): string => `GOKEYDB_${key.toUpperCase().replaceAll('.', '_')}`

export const overridableKeys: ReadonlyArray<{
  readonly key: string
  readonly variable: string
  readonly list: boolean
}> = Object.entries(OVERRIDABLE_KEYS).map(([key, form]) => ({ key, variable: variableOf(key), list: form === 'list' }))

/** A flag with a key may be repeated if that holds a list. */
export const isRepeatable = ({ key, repeatable }: Flag): boolean =>
  key === undefined ? repeatable === true : OVERRIDABLE_KEYS[key] === 'list'

/** The values of the flags on a command line, by name. Under `--` are the arguments after the first `--`. */
export type GivenFlags = ReadonlyMap<string, readonly string[]>

/** Environment variables by name; an empty one counts as absent. */
export type Environment = Readonly<Record<string, string | undefined>>
