import { toNodeName } from '../base/index.ts'
import type { Multiaddr, NodeName, PartitionSetting } from '../base/index.ts'
import type { ReplicaGroup, Tuning } from '../ports/index.ts'
import { placeNodes } from './addresses.ts'
import type { NodeAddress } from './addresses.ts'
import { readDocument } from './document.ts'
import { checkHosts } from './hosts.ts'
import { readKeys } from './keys.ts'
import type { ConfigKeys, Fallback, SecretSource } from './keys.ts'
import { formatTcpAddress } from './multiaddr.ts'
import { checkPorts } from './ports.ts'
import { collectErrors } from './config-error.ts'
import type { ConfigError, Origin, Report } from './config-error.ts'
import type { Field, KeyOverride } from './reader.ts'
import { NODES_MAX } from './schema.ts'
import { SETTINGS } from './settings.ts'
import type { TlsPaths } from './tls.ts'

/** Settings that are the same for every node, with or without a configuration file. */
export interface CommonSettings {
  /** Replicas of each partition, if `cluster.master_slaves` does not place them. */
  readonly replicas: number
  readonly clusterName: string
  /** The machine that the node runs on. Undefined if the node is to find it. */
  readonly machine: string | undefined
  /** The zone that the node is in. `preferredZone` is the zone in which it wants the partitions' masters to run. */
  readonly zone: string | undefined
  readonly preferredZone: string | undefined
  readonly clusterVersionMax: number | undefined
  /**
   * The secret itself, or the path of a file that holds it (the file has not been read yet). Undefined if the cluster
   * has no secret.
   */
  readonly secret: Field<SecretSource> | undefined
  /**
   * How to connect to peers that reject `secret`: with a second secret, or without any secret. Defined only while the
   * cluster's secret is being introduced, changed or removed.
   */
  readonly fallback: Fallback<Field<SecretSource>> | undefined
  /** The paths of the TLS files for the client ports. Undefined if these ports do not use TLS. */
  readonly tls: TlsPaths | undefined
  /**
   * The addresses of nodes of an existing cluster that this node should join. If any are given, the node does not
   * bootstrap a new cluster, unless `cluster.expect` (`expectedCount`) is set too.
   */
  readonly join: readonly Multiaddr[]
  /** Whether the node looks for others on the local network. */
  readonly hasMdns: boolean
  /** How long a stopping node keeps serving while it reports "not ready", in ms. Undefined if not given. */
  readonly drainMs: number | undefined
  /** Web pages that may use the node from a browser, such as `https://shop.example`. `*` allows all pages. */
  readonly origins: readonly string[]
  /** The database in which a Redis connection begins, 0–65,535. */
  readonly redisDatabase: number
  /** The address at which clients reach the node. Undefined if they use the address at which it listens. */
  readonly clientAddress: { readonly host: string; readonly port: number } | undefined
  readonly redisClusterAddress: CommonSettings['clientAddress']
  /** How long a Redis command waits for a master or for capacity, in ms. */
  readonly redisTimeoutMs: number
  /** Whether clients on the node's own machine need a token too. Undefined if not given. */
  readonly requiresToken: boolean | undefined
  readonly hasAccessLog: boolean
  /** The per-client limits of a node. Undefined means no limit. */
  readonly quota: Readonly<Record<'requestsPerSecond' | 'bytesPerSecond' | 'connectionsMax', number | undefined>>
  /** The bytes of memory that the node may use, Infinity for no limit, or undefined if not given. */
  readonly memoryBytes: number | undefined
  /** `storage.path` as it was given, if that is not how it is read. */
  readonly literalPath: Field<string> | undefined
  /** Whether the node is a member without replicas. */
  readonly hasNoReplicas: boolean
  readonly tuning: Tuning
}

export interface ClusterConfig extends CommonSettings {
  readonly file: string
  /** The number of partitions: a power of two, or `auto`. Its key in the file is `cluster.nodes`, despite the name. */
  readonly partitions: PartitionSetting
  /**
   * The nodes that hold the partitions (`cluster.master_slaves`). If undefined, the cluster itself chooses `replicas`
   * nodes for each partition.
   */
  readonly groups: readonly ReplicaGroup[] | undefined
  /**
   * The base directory for data, relative to the working directory. Each node stores its data in a subdirectory named
   * after the node.
   */
  readonly storagePath: string
  /** The nodes in the configuration file, in order of appearance. The first one bootstraps the cluster. Never empty. */
  readonly nodes: readonly NodeAddress[]
}

export interface NodeNames {
  readonly names: readonly NodeName[]
  readonly at: Origin
}

export type ParseResult =
  | { readonly ok: true; readonly config: ClusterConfig; readonly named: NodeNames }
  /** `named` is defined if the nodes' names could be read. */
  | { readonly ok: false; readonly errors: readonly ConfigError[]; readonly named: NodeNames | undefined }

/**
 * Parses a configuration file, with overrides from the environment and flags. Reports all errors together, repairs
 * nothing, and touches no other file.
 */
export function parseConfig(text: string, file: string, overrides: readonly KeyOverride[] = []): ParseResult {
  const { report, errors } = collectErrors()
  const root = readDocument(text, file, report)
  if (root === undefined) return { ok: false, errors: errors(), named: undefined }
  const keys = readKeys(root, overrides, report)
  const partitions = keys['cluster.nodes']?.value
  if (!keys.partitionsGiven)
    report(keys.at.cluster, 'cluster.nodes is missing: give the number of partitions, a power of two')
  const expect = keys['cluster.expect']
  if (expect !== undefined)
    report(
      expect.at,
      'cluster.expect is for nodes that start alike, but this file names its nodes, and the first of them bootstraps the cluster; leave out one of the two'
    )
  const named = namedNodes(keys, report)
  const nodes = named === undefined ? [] : placeNodes(named.names, keys)
  if (nodes.length > NODES_MAX) report(named?.at ?? keys.at.cluster, tooManyNodes(nodes.length, keys))
  else if (keys.networkComplete) checkPorts(nodes, keys, report)
  if (errors().length > 0 || named === undefined || partitions === undefined)
    return { ok: false, errors: errors(), named }
  const config: ClusterConfig = {
    file,
    partitions,
    groups: keys.groups?.groups,
    storagePath: storagePathOf(keys),
    nodes: nodes.map(({ machine, listenParts, ...node }) => node),
    ...commonSettings(keys)
  }
  return { ok: true, config, named }
}

export function commonSettings(keys: ConfigKeys): CommonSettings {
  return {
    replicas: keys['cluster.replicas']?.value ?? SETTINGS['cluster.replicas'].default,
    clusterName: keys['cluster.name']?.value ?? SETTINGS['cluster.name'].default,
    machine: keys['network.machine']?.value,
    zone: keys['network.zone']?.value,
    preferredZone: keys['cluster.prefer_zone']?.value,
    clusterVersionMax: keys['cluster.version_max']?.value,
    secret: keys.secret,
    fallback: keys.fallback,
    tls: keys.tls,
    join: keys['network.join']?.value.map(({ value }) => formatTcpAddress(value)) ?? [],
    hasMdns: keys['network.mdns']?.value === true,
    drainMs: keys['network.drain']?.value,
    origins: keys['network.origins']?.value.map(({ value }) => value) ?? [],
    redisDatabase: keys['network.redis_database']?.value ?? SETTINGS['network.redis_database'].default,
    clientAddress: keys['network.client_address']?.value,
    redisClusterAddress: keys['network.redis_cluster_address']?.value,
    redisTimeoutMs: keys['network.redis_timeout']?.value ?? SETTINGS['network.redis_timeout'].default,
    requiresToken: keys['network.require_token']?.value,
    hasAccessLog: keys['network.access_log']?.value === true,
    quota: {
      requestsPerSecond: keys['network.client_requests_per_second']?.value,
      bytesPerSecond: keys['network.client_bytes_per_second']?.value,
      connectionsMax: keys['network.client_connections_max']?.value
    },
    memoryBytes: keys['storage.memory']?.value,
    literalPath: literalPathOf(keys),
    hasNoReplicas: keys['storage.hold_replicas']?.value === false,
    tuning: keys.tuning
  }
}

function literalPathOf({ 'storage.path': path }: ConfigKeys): Field<string> | undefined {
  return typeof path?.written === 'string' && path.written !== path.value ? { ...path, value: path.written } : undefined
}

/** The configured `storage.path`, or its default. The path is relative to the working directory. */
export const storagePathOf = (keys: ConfigKeys): string =>
  keys['storage.path']?.value ?? SETTINGS['storage.path'].default

/**
 * The names of the nodes: from `master_slaves`, else from `hosts`, else `node1`, `node2`, … as many as there are
 * partitions. Undefined if the key that determines the names is invalid or missing.
 */
function namedNodes(keys: ConfigKeys, report: Report): NodeNames | undefined {
  const { groups, hosts, 'cluster.nodes': partitions } = keys
  if (partitions?.value === 'auto' && (groups !== undefined || hosts === undefined)) {
    const need =
      groups === undefined
        ? 'network.hosts to name the nodes'
        : 'the coordinator to place the replicas, but master_slaves places them'
    report(partitions.at, `cluster.nodes is auto, which needs ${need}; otherwise give a number of partitions`)
  }
  if (groups !== undefined) {
    if (!groups.complete) return undefined
    if (hosts !== undefined) checkHosts(hosts, groups.names, report)
    return { names: groups.names, at: keys.at.groups }
  }
  if (hosts !== undefined) return { names: hosts.entries.map(({ name }) => name.value), at: hosts.at }
  if (partitions === undefined || partitions.value === 'auto') return undefined
  return {
    names: Array.from({ length: partitions.value }, (_, index) => toNodeName(`node${index + 1}`)),
    at: partitions.at
  }
}

function tooManyNodes(count: number, { groups, hosts }: ConfigKeys): string {
  const advice =
    groups === undefined && hosts === undefined
      ? ': name them in cluster.master_slaves or network.hosts to have fewer nodes than partitions'
      : ''
  return `the file describes ${count} nodes; at most ${NODES_MAX} are allowed${advice}`
}
