import { TUNING, REDIS_TIMEOUT_MS_DEFAULT, TIMEOUT_MS_MAX } from '../ports/index.ts'
import { DATABASE_MAX, EXPECTED_NODE_COUNT_MAX } from '../../protocols/index.ts'
import type { Located } from './document.ts'
import type { Field, MappingReader } from './reader.ts'
import {
  bindIpSchema,
  clientAddressSchema,
  booleanSchema,
  nameSchema,
  durationMs,
  memorySchema,
  multiaddrSchema,
  originSchema,
  partitionsSchema,
  portSchema,
  REPLICAS_MAX,
  secretSchema,
  pathSchema,
  integerSchema,
  numberFromText
} from './schema.ts'
import type { ValueSchema } from './schema.ts'
import { snakeCase } from './tuning.ts'

/** How a key is read from its section, and whether a flag or an environment variable can set it too. */
interface SettingReader<Given> {
  readonly read: (section: MappingReader, key: string) => Given
  /** What the setting's flag or variable holds. Undefined if the setting can only be given in the file. */
  readonly asText: 'one' | 'list' | undefined
}

const text = <Value>(
  schema: ValueSchema<Value>,
  fromText?: (text: string) => unknown
): SettingReader<Field<Value> | undefined> => ({
  read: (section, key) => section.scalar(key, schema, fromText),
  asText: 'one'
})
const number = <Value>(schema: ValueSchema<Value>) => text(schema, numberFromText)
const boolean = text(booleanSchema)
const list = <Item>(schema: ValueSchema<Item>): SettingReader<Field<ReadonlyArray<Field<Item>>> | undefined> => ({
  read: (section, key) => section.list(key, schema),
  asText: 'list'
})
/**
 * Reads a setting that is a nested YAML structure, without validating it. `groups.ts` and `hosts.ts` validate it later.
 */
const structure: SettingReader<Located | undefined> = {
  read: (section, key) => section.located(key),
  asText: undefined
}

/**
 * Maximum of `network.drain`. This is longer than any load balancer needs to notice that a node is stopping, and short
 * enough that an operator does not forget that the node is still draining.
 */
export const DRAIN_MINUTES_MAX = 10
/**
 * Default of `network.drain`: enough for three health checks of a load balancer that checks every second, as most do.
 */
const DRAIN_SECONDS = 3
/** The highest value allowed for any per-client quota. It is more than any node can serve. */
const QUOTA_MAX = 100_000_000_000
/** `cluster.version_max` may exceed what this release knows, so that all releases can share a file. */
const CLUSTER_VERSION_SETTING_MAX = 1_000_000

/**
 * One row for each key of the configuration file, with its valid values and its default. A test compares them with
 * `docs/reference/configuration.md`. The rows of the `tuning` section are in `src/ports/tuning.ts`.
 * The parser, the environment variables and the defaults in `--help` are made from these rows. If a misspelt key is
 * equally close to two of these keys, the error message suggests the one listed first.
 *
 * `option` is the key's name in `OpenOptions`, if that is not the key's own in camelCase.
 */
export const SETTINGS = {
  'cluster.master_slaves': structure,
  'cluster.replicas': { ...number(integerSchema(1, REPLICAS_MAX)), default: 3 },
  'cluster.expect': number(integerSchema(1, EXPECTED_NODE_COUNT_MAX)),
  'cluster.name': { option: 'clusterName', ...text(nameSchema), default: 'gokeydb' },
  'cluster.nodes': {
    option: 'partitions',
    ...text(partitionsSchema, (given) => (given.toLowerCase() === 'auto' ? 'auto' : numberFromText(given))),
    /**
     * The default number of partitions. It applies only if the cluster is bootstrapped without a configuration file. A
     * file must set the number explicitly.
     */
    default: 'auto' as const
  },
  'cluster.secret': text(secretSchema),
  'cluster.secret_file': text(pathSchema),
  'cluster.fallback_secret': text(secretSchema),
  'cluster.fallback_secret_file': text(pathSchema),
  'cluster.fallback_without_secret': { ...boolean, default: false },
  'cluster.prefer_zone': text(nameSchema),
  'cluster.version_max': { option: 'clusterVersionMax', ...number(integerSchema(1, CLUSTER_VERSION_SETTING_MAX)) },
  'storage.path': { ...text(pathSchema), default: './data' },
  'storage.memory': text(memorySchema),
  'storage.hold_replicas': { ...boolean, default: true },
  'network.hosts': structure,
  'network.port': { ...number(portSchema), default: 8080 },
  'network.p2p_port': { ...number(portSchema), default: 9080 },
  'network.redis_port': number(portSchema),
  'network.redis_cluster_port': number(portSchema),
  'network.redis_database': { ...number(integerSchema(0, DATABASE_MAX)), default: 0 },
  'network.redis_timeout': { ...text(durationMs(TIMEOUT_MS_MAX / 60_000, false)), default: REDIS_TIMEOUT_MS_DEFAULT },
  'network.require_token': boolean,
  'network.access_log': boolean,
  'network.client_requests_per_second': number(integerSchema(1, QUOTA_MAX)),
  'network.client_bytes_per_second': number(integerSchema(1, QUOTA_MAX)),
  'network.client_connections_max': number(integerSchema(1, QUOTA_MAX)),
  'network.bind_ip': {
    option: 'bind',
    ...text(bindIpSchema),
    default: '127.0.0.1',
    /**
     * The default of this setting if `network.hosts` is given: all interfaces, because the nodes must then be reachable
     * from other machines.
     */
    defaultWithHosts: '0.0.0.0'
  },
  'network.listen': list(multiaddrSchema('listen')),
  'network.join': list(multiaddrSchema('join')),
  'network.mdns': boolean,
  'network.announce': list(multiaddrSchema('announce')),
  'network.client_address': text(clientAddressSchema),
  'network.redis_cluster_address': text(clientAddressSchema),
  'network.machine': text(nameSchema),
  'network.zone': text(nameSchema),
  'network.drain': { ...text(durationMs(DRAIN_MINUTES_MAX)), default: DRAIN_SECONDS * 1000 },
  'network.tls.cert': text(pathSchema),
  'network.tls.key': text(pathSchema),
  'network.tls.ca': text(pathSchema),
  'network.origins': list(originSchema)
}

export type SettingKey = keyof typeof SETTINGS

/** The valid value that was given for each key, or undefined if there is none. */
export type GivenSettings = { readonly [Key in SettingKey]: ReturnType<(typeof SETTINGS)[Key]['read']> }

export const OVERRIDABLE_KEYS: Readonly<Record<string, 'one' | 'list'>> = Object.fromEntries([
  ...Object.entries(SETTINGS).flatMap(([key, { asText }]) => (asText === undefined ? [] : [[key, asText] as const])),
  ...Object.keys(TUNING).map((name) => [`tuning.${snakeCase(name)}`, 'one'] as const)
])

/**
 * The keys whose default would lose data or let strangers in. An empty variable for one of them is an error, because it
 * usually comes from an unset one. For other keys it counts as absent.
 */
export const SAFEGUARD_KEYS: ReadonlySet<string> = new Set<SettingKey>([
  'cluster.secret',
  'cluster.secret_file',
  'storage.path',
  'network.require_token',
  'network.tls.cert',
  'network.tls.key'
])

const camelCase = (name: string): string => name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase())

/**
 * The configuration keys that `open` can set, by their names in `OpenOptions`: `redisPort`, `tls.cert`,
 * `tuning.heartbeatMs`.
 */
export const OPTION_KEYS: ReadonlyMap<string, string> = new Map([
  ...Object.entries(SETTINGS).flatMap(([key, row]) =>
    row.asText === undefined
      ? []
      : [['option' in row ? row.option : camelCase(key.replace(/^\w+\./, '')), key] as const]
  ),
  ...Object.keys(TUNING).map((name) => [`tuning.${name}`, `tuning.${snakeCase(name)}`] as const)
])
