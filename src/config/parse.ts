import { toNodeName } from '../base/index.ts'
import type { Multiaddr, NodeName, PartitionSetting } from '../base/index.ts'
import type { ReplicaGroup } from '../ports/index.ts'
import { placeNodes } from './addresses.ts'
import type { NodeAddress } from './addresses.ts'
import { readDocument } from './document.ts'
import { checkHosts } from './hosts.ts'
import { readKeys } from './keys.ts'
import type { ConfigKeys } from './keys.ts'
import { formatTcpAddress } from './multiaddr.ts'
import { checkPorts } from './ports.ts'
import { collectErrors } from './config-error.ts'
import type { ConfigError, Origin, Report } from './config-error.ts'
import { type Field, type KeyOverride, valuesOf } from './reader.ts'
import { NODES_MAX } from './schema.ts'
import { SETTINGS } from './settings.ts'

/** Settings that are the same for every node, with or without a configuration file. */
export type CommonSettings = Readonly<ReturnType<typeof commonSettings>>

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

export function commonSettings(keys: ConfigKeys) {
  return {
    /** Replicas of each partition, if `cluster.master_slaves` does not place them. */
    replicas: keys['cluster.replicas']?.value ?? SETTINGS['cluster.replicas'].default,
    clusterName: keys['cluster.name']?.value ?? SETTINGS['cluster.name'].default,
    /** The machine that the node runs on. Undefined if the node is to find it. */
    machine: keys['network.machine']?.value,
    zone: keys['network.zone']?.value,
    /** The zone in which the node wants the partitions' masters to run. */
    preferredZone: keys['cluster.prefer_zone']?.value,
    clusterVersionMax: keys['cluster.version_max']?.value,
    /** The secret itself, or the path of a file that holds it. The file has not been read yet. */
    secret: keys.secret,
    /** Defined only while the cluster's secret is being introduced, changed or removed. */
    fallback: keys.fallback,
    /** Undefined if the client ports do not use TLS. */
    tls: keys.tls,
    /** With such addresses, the node does not bootstrap a new cluster, unless `cluster.expect` is set too. */
    join: valuesOf(keys['network.join']).map(formatTcpAddress) as readonly Multiaddr[],
    hasMdns: keys['network.mdns']?.value === true,
    /** How long a stopping node keeps serving while it reports "not ready". */
    drainMs: keys['network.drain']?.value,
    /** Web pages that may use the node from a browser, such as `https://shop.example`. `*` allows all pages. */
    origins: valuesOf(keys['network.origins']),
    /** The database in which a Redis connection begins, 0–65,535. */
    redisDatabase: keys['network.redis_database']?.value ?? SETTINGS['network.redis_database'].default,
    /** The address at which clients reach the node. Undefined if they use the address at which it listens. */
    clientAddress: keys['network.client_address']?.value,
    redisClusterAddress: keys['network.redis_cluster_address']?.value,
    /** How long a Redis command waits for a master or for capacity. */
    redisTimeoutMs: keys['network.redis_timeout']?.value ?? SETTINGS['network.redis_timeout'].default,
    /** Whether clients on the node's own machine need a token too. Undefined if not given. */
    requiresToken: keys['network.require_token']?.value,
    hasAccessLog: keys['network.access_log']?.value === true,
    /** The per-client limits of a node. Undefined means no limit. */
    quota: {
      requestsPerSecond: keys['network.client_requests_per_second']?.value,
      bytesPerSecond: keys['network.client_bytes_per_second']?.value,
      connectionsMax: keys['network.client_connections_max']?.value
    },
    /** The memory that the node may use, Infinity for no limit, or undefined if not given. */
    memoryBytes: keys['storage.memory']?.value,
    /** `storage.path` as it was given, if that is not how it is read. */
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
