import { PARTITION_COUNT_MAX } from '../base/index.js'
import { TUNING, REDIS_TIMEOUT_MS_DEFAULT, TIMEOUT_MS_MAX } from '../ports/index.js'
import { DATABASE_MAX, EXPECTED_NODE_COUNT_MAX } from '../../protocols/index.js'
import type { Located } from './document.js'
import type { Field, MappingReader } from './reader.js'
import {
  bindIpSchema,
  clientAddressSchema,
  booleanSchema,
  nameSchema,
  durationMs,
  MEMORY_MIN_TEXT,
  memorySchema,
  multiaddrSchema,
  originSchema,
  partitionsSchema,
  portSchema,
  REPLICAS_MAX,
  SECRET_SIZE_MAX,
  secretSchema,
  textSchema,
  integerSchema
} from './schema.js'
import type { ValueSchema } from './schema.js'
import { snakeCase } from './tuning.js'

/** How a key is read from its section, and whether a flag or an environment variable can set it too. */
interface SettingReader<Given> {
  readonly read: (section: MappingReader, key: string) => Given
  /**
   * Whether the setting's command-line flag or environment variable holds a single value or a list. Undefined if the
   * setting can only be given in the configuration file.
   */
  readonly asText: 'one' | 'list' | undefined
}

const text = <Value>(schema: ValueSchema<Value>): SettingReader<Field<Value> | undefined> => ({
  read: (section, key) => section.text(key, schema),
  asText: 'one'
})
const number = <Value>(schema: ValueSchema<Value>): SettingReader<Field<Value> | undefined> => ({
  read: (section, key) => section.number(key, schema),
  asText: 'one'
})
const boolean: SettingReader<Field<boolean> | undefined> = {
  read: (section, key) => section.boolean(key, booleanSchema),
  asText: 'one'
}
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
const DRAIN_MINUTES_MAX = 10
/**
 * Default of `network.drain`: enough for three health checks of a load balancer that checks every second, as most do.
 */
const DRAIN_SECONDS = 3
/** The highest value allowed for any per-client quota. It is more than any node can serve. */
const QUOTA_MAX = 100_000_000_000
/** `cluster.version_max` may exceed what this release knows, so that all releases can share a file. */
const CLUSTER_VERSION_SETTING_MAX = 1_000_000

/**
 * One row for each key of the configuration file, with its valid values, its default, and a description for users
 * (`comment`). The rows of the `tuning` section are in `src/ports/tuning.ts`. The parser, the environment variables and
 * the defaults in `--help` are made from these rows, and a test compares the comments with those in config.yaml.
 * `{default}` stands for the row's default. If a misspelt key is equally close to two of these keys, the error message
 * suggests the one listed first.
 *
 * `usedAs` is the field of `NodeSettings` that the key determines, and `usedIn` is the main source file that reads this
 * field. A test checks both. `option` is its name in `OpenOptions`, if that is not the key's own in camelCase.
 */
export const SETTINGS = {
  'cluster.master_slaves': {
    usedIn: 'src/node/cluster/bootstrap-setup.ts',
    usedAs: 'groups',
    ...structure,
    comment: `Partition i belongs to group i mod (number of groups): \`master\` is its preferred master, \`slaves\` hold the other replicas. Up to ${REPLICAS_MAX} nodes per group. Without master_slaves the coordinator places the replicas; the nodes are then those of network.hosts, or else node1, node2, … as many as \`nodes\` says.`
  },
  'cluster.replicas': {
    usedIn: 'src/node/cluster/bootstrap-setup.ts',
    usedAs: 'replicas',
    ...number(integerSchema(1, REPLICAS_MAX)),
    default: 3,
    comment: `Replicas of each partition if master_slaves is not given: 1 to ${REPLICAS_MAX}, default {default}. With 2n + 1 replicas any n may fail. If the number is even, one replica does not vote. More replicas survive more failures, but each write waits for more disks.`
  },
  'cluster.expect': {
    usedIn: 'src/app/node-options.ts',
    usedAs: 'expectedCount',
    ...number(integerSchema(1, EXPECTED_NODE_COUNT_MAX)),
    comment: `Only for nodes without this file, as --expect or GOKEYDB_CLUSTER_EXPECT: they join the cluster that they find, or else bootstrap one once this many of them have met, 1 to ${EXPECTED_NODE_COUNT_MAX}. A file names its nodes, and the first of them bootstraps the cluster. Default: none.`
  },
  'cluster.name': {
    usedIn: 'src/app/node-options.ts',
    usedAs: 'clusterName',
    option: 'clusterName',
    ...text(nameSchema),
    default: 'gokeydb',
    comment:
      'The cluster\'s name, default {default}: 1 to 64 letters, digits, ".", "_", "-". New nodes with another cluster name are rejected. It cannot be changed once the cluster is bootstrapped.'
  },
  'cluster.nodes': {
    usedIn: 'src/node/cluster/bootstrap-setup.ts',
    usedAs: 'partitions',
    option: 'partitions',
    ...number(partitionsSchema),
    /**
     * The default number of partitions. It applies only if the cluster is bootstrapped without a configuration file. A
     * file must set the number explicitly.
     */
    default: 'auto' as const,
    comment: `Number of nodes (must be a power of 2). Despite its name, this is the number of partitions: 1 to ${PARTITION_COUNT_MAX}, each with its own master. More partitions spread the load over more nodes, but each costs a little memory. With \`auto\`, which needs network.hosts instead of master_slaves, there is one partition until there are more nodes than replicas.`
  },
  'cluster.secret': {
    usedIn: 'src/net/transport/transport.ts',
    usedAs: 'secret',
    ...text(secretSchema),
    comment: '' // described together with the next key
  },
  'cluster.secret_file': {
    usedIn: 'src/net/transport/transport.ts',
    usedAs: 'secret',
    ...text(textSchema),
    comment: `Makes the cluster private: only nodes that know the secret can connect. Give either the secret itself, 1 to ${SECRET_SIZE_MAX} characters, or a file that holds it, relative to the working directory. Default: none, so the peer ports accept any node.`
  },
  'cluster.fallback_secret': {
    usedIn: 'src/net/transport/transport.ts',
    usedAs: 'fallback',
    ...text(secretSchema),
    comment: '' // described together with the next key
  },
  'cluster.fallback_secret_file': {
    usedIn: 'src/net/transport/transport.ts',
    usedAs: 'fallback',
    ...text(textSchema),
    comment:
      'A second secret, with which this node connects to nodes that reject the first. It lets you introduce, change or remove the secret without a stop: see docs/how-to/secret-rotation.md. Default: none.'
  },
  'cluster.fallback_without_secret': {
    usedIn: 'src/net/transport/transport.ts',
    usedAs: 'fallback',
    ...boolean,
    default: false,
    comment:
      'If true, this node also connects to nodes that have no secret, so the cluster is not private. Set it only while you introduce or remove the secret, instead of a fallback secret. Default {default}.'
  },
  'cluster.prefer_zone': {
    usedIn: 'src/app/node-options.ts',
    usedAs: 'preferredZone',
    ...text(nameSchema),
    comment:
      'Keeps the masters and the coordinator in this zone, as far as it has replicas. If nodes name different zones, the one that most of them name counts. Default: none, so masters are spread over all nodes.'
  },
  'cluster.version_max': {
    usedIn: 'src/app/node-options.ts',
    usedAs: 'clusterVersionMax',
    option: 'clusterVersionMax',
    ...number(integerSchema(1, CLUSTER_VERSION_SETTING_MAX)),
    comment:
      'The cluster version does not rise above this number while this node is a member, so an upgrade can be rolled back: see docs/how-to/upgrade.md. It never lowers the cluster version. Default: none, so it rises once all members run a newer release.'
  },
  'storage.path': {
    usedIn: 'src/app/start-node.ts',
    usedAs: 'dataDirectory',
    ...text(textSchema),
    default: './data',
    comment: 'The directory for data, relative to the working directory; node1 uses path/node1. Default {default}.'
  },
  'storage.memory': {
    usedIn: 'src/app/program.ts',
    usedAs: 'memoryBytes',
    ...text(memorySchema),
    comment: `The memory that each node may use: at least ${MEMORY_MIN_TEXT}, with a unit (256MiB, 2GiB), or "unlimited". Caches, buffers and queues are sized by it; with less memory, clients wait or get 429 sooner. Default: the limit of the node's container (cgroup), or else unlimited.`
  },
  'storage.hold_replicas': {
    usedIn: 'src/app/start-node.ts',
    usedAs: 'hasNoReplicas',
    ...boolean,
    default: true,
    comment:
      'With false, the node is a member without replicas: it forwards requests to the cluster that it joins, stores nothing, has no peer port, and may vanish at any time. Default {default}.'
  },
  'network.hosts': {
    usedIn: 'src/app/node-options.ts',
    usedAs: 'nodes',
    ...structure,
    comment:
      'Places nodes on different machines: an IP address, a host name or a multiaddr for each node, for all nodes or none. On each machine, ports are counted up from `port` and `p2p_port`; a multiaddr with a port sets the libp2p port exactly. Default: all nodes run on one machine.'
  },
  'network.port': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'httpPort',
    ...number(portSchema),
    default: 8080,
    comment:
      'The HTTP port of the first node; the second has port + 1, and so on. 0 lets the system choose. Default {default}.'
  },
  'network.p2p_port': {
    usedIn: 'src/net/transport/libp2p-node.ts',
    usedAs: 'listen',
    ...number(portSchema),
    default: 9080,
    comment:
      'The libp2p port of the first node, counted up like `port`. Default {default}, or the first port of `listen`.'
  },
  'network.redis_port': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'redisPort',
    ...number(portSchema),
    comment:
      'A port that speaks only the Redis protocol, such as 6379, for the first node; counted up like `port`. 0 lets the system choose. Default: none; the HTTP port serves Redis clients in any case.'
  },
  'network.redis_database': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'redisDatabase',
    ...number(integerSchema(0, DATABASE_MAX)),
    default: 0,
    comment: `The database in which a Redis connection begins: 0 to ${DATABASE_MAX}, default {default}. With several partitions, transactions in database 0 are faster with a common hash tag. Each other database lies in one partition and needs no tags. Give all nodes the same number.`
  },
  'network.redis_timeout': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'redisTimeoutMs',
    ...text(durationMs(TIMEOUT_MS_MAX / 60_000, false)),
    default: REDIS_TIMEOUT_MS_DEFAULT,
    comment: `How long a Redis command waits for its partition to have a master, or for memory: up to ${TIMEOUT_MS_MAX / 1000}s, with a unit (5s, 500ms). Default ${REDIS_TIMEOUT_MS_DEFAULT / 1000}s. Raising it hides longer outages from clients; lowering it gives them LOADING or UNKNOWN sooner.`
  },
  'network.require_token': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'requiresToken',
    ...boolean,
    comment:
      "With true, clients on the node's own machine need a token too. Default false: only those on other machines do, and those whose requests a proxy has marked as forwarded. Set it if others can log in there, or if a tunnel, a TCP proxy or a sidecar makes remote clients look local (docs/reference/security.md)."
  },
  'network.access_log': {
    usedIn: 'src/server/http/middleware/middleware.ts',
    usedAs: 'hasAccessLog',
    ...boolean,
    comment:
      'With true, each HTTP request and Redis command is logged, with its client and outcome, but without keys and values. That costs speed. Default false. Administrative acts are logged in any case.'
  },
  'network.client_requests_per_second': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'quota',
    ...number(integerSchema(1, QUOTA_MAX)),
    comment: '' // described together with the next keys
  },
  'network.client_bytes_per_second': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'quota',
    ...number(integerSchema(1, QUOTA_MAX)),
    comment: '' // described together with the next key
  },
  'network.client_connections_max': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'quota',
    ...number(integerSchema(1, QUOTA_MAX)),
    comment:
      'What each client may use of each node, with HTTP and Redis together; beyond that it gets 429 or -BUSY. A client is a token, or else an address. Bytes count in both directions. Default: none, so a client may use all that the node has, except a reserve for the others (docs/reference/security.md).'
  },
  'network.bind_ip': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'httpHost',
    option: 'bind',
    ...text(bindIpSchema),
    /**
     * Without a secret, any host that can reach the ports can use them. So a node listens only on loopback unless
     * configured otherwise.
     */
    default: '127.0.0.1',
    /**
     * The default of this setting if `network.hosts` is given: all interfaces, because the nodes must then be reachable
     * from other machines.
     */
    defaultWithHosts: '0.0.0.0',
    comment:
      'The address that all ports listen at: 127.0.0.1 can be reached from this machine only, 0.0.0.0 stands for all addresses of the machine. Default {default}, or {defaultWithHosts} if `hosts` is given. Set cluster.secret before opening the peer port to a network.'
  },
  'network.listen': {
    usedIn: 'src/net/transport/libp2p-node.ts',
    usedAs: 'listen',
    ...list(multiaddrSchema('listen')),
    comment:
      'Addresses that libp2p listens at, instead of bind_ip and p2p_port; the ports are those of the first node. Default: /ip4/<bind_ip>/tcp/<p2p_port>.'
  },
  'network.join': {
    usedIn: 'src/app/node-options.ts',
    usedAs: 'join',
    ...list(multiaddrSchema('join')),
    comment:
      'Nodes of an existing cluster to join: HOST:PORT of their peer ports, or multiaddrs, with or without /p2p/ID. A node with this setting never bootstraps a cluster, unless it has cluster.expect. Default: none.'
  },
  'network.mdns': {
    usedIn: 'src/app/node-options.ts',
    usedAs: 'hasMdns',
    ...boolean,
    comment:
      'With true, the node also looks for nodes with its secret on the local network, and its peer port listens at 0.0.0.0 unless bind_ip or listen is given. Needs cluster.secret (docs/how-to/discovery.md). Default false.'
  },
  'network.announce': {
    usedIn: 'src/net/transport/transport.ts',
    usedAs: 'announce',
    ...list(multiaddrSchema('announce')),
    comment:
      'Addresses that the first node advertises instead of its listen addresses (for use behind NAT). For the other nodes, the ports are counted up. Default: the address in `hosts`, or else the listen addresses.'
  },
  'network.client_address': {
    usedIn: 'src/app/node-options.ts',
    usedAs: 'clientAddress',
    ...text(clientAddressSchema),
    comment:
      'The HOST:PORT at which clients reach the HTTP port of this node, if that is not where it listens, as behind a port mapping. The list of members shows it, and Redis clients in Sentinel mode are sent there. Give each node its own with --client-address or GOKEYDB_NETWORK_CLIENT_ADDRESS. Default: none. See docs/how-to/redis-failover.md.'
  },
  'network.zone': {
    usedIn: 'src/app/node-options.ts',
    usedAs: 'zone',
    ...text(nameSchema),
    comment:
      'The zone of this node, such as a rack or a data centre: a name like that of a node. The replicas of each partition are spread over the zones. If nodes in several zones share this file, give each its own with --zone or GOKEYDB_NETWORK_ZONE. Default: none. See docs/how-to/zones.md.'
  },
  'network.drain': {
    usedIn: 'src/cli/start/shutdown-controller.ts',
    usedAs: 'drainMs',
    ...text(durationMs(DRAIN_MINUTES_MAX)),
    default: DRAIN_SECONDS * 1000,
    comment: `How long a stopping node keeps serving while /readyz returns 503, so that load balancers notice in time: 0 to ${DRAIN_MINUTES_MAX}m, with a unit (3s, 500ms). Default ${DRAIN_SECONDS}s, or 0 if it runs at a terminal. For the load balancer's settings see docs/how-to/reverse-proxy.md.`
  },
  'network.tls.cert': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'tls',
    ...text(textSchema),
    comment: '' // described together with the next key
  },
  'network.tls.key': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'tls',
    ...text(textSchema),
    comment:
      'PEM files with the certificate (followed by those of its issuers) and its private key, relative to the working directory. With them, the ports for HTTP and Redis clients speak TLS, and only clients on the same machine may do without. Changed files are used within seconds. "gokeydb tls self-signed" makes a pair; see docs/how-to/tls.md. Default: none, so nothing is encrypted between clients and nodes.'
  },
  'network.tls.ca': {
    usedIn: 'src/app/client-ports.ts',
    usedAs: 'tls',
    ...text(textSchema),
    comment:
      'A PEM file with the certificate authorities whose certificates clients may present; they need not present one. Default: none.'
  },
  'network.origins': {
    usedIn: 'src/server/http/middleware/cors-guard.ts',
    usedAs: 'origins',
    ...list(originSchema),
    comment:
      'Origins of web pages that may use the nodes from a browser; "*" allows every page. Browsers may also reach the nodes by the host names in this list. Pages inside an app have an origin too, such as capacitor://localhost. Default: none; browsers are then served only if they use an IP address, localhost or a name in `hosts`.'
  }
}

export type SettingKey = keyof typeof SETTINGS

/** The valid value that was given for each key, or undefined if there is none. */
export type GivenSettings = { readonly [Key in SettingKey]: ReturnType<(typeof SETTINGS)[Key]['read']> }

/**
 * The configuration keys that an environment variable or a flag can override, and whether each takes one value or a
 * list.
 */
export const OVERRIDABLE_KEYS: Readonly<Record<string, 'one' | 'list'>> = Object.fromEntries([
  ...Object.entries(SETTINGS).flatMap(([key, { asText }]) => (asText === undefined ? [] : [[key, asText] as const])),
  ...Object.keys(TUNING).map((name) => [`tuning.${snakeCase(name)}`, 'one'] as const)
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
