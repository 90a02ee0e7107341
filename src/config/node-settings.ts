import { join as joinPath, resolve } from 'node:path'
import { assert } from '../base/index.ts'
import type { Multiaddr, NodeName, PartitionSetting } from '../base/index.ts'
import type { ReplicaGroup } from '../ports/index.ts'
import { baseListen, effectiveBindIp, httpPortOf, type NodeEndpoints } from './addresses.ts'
import type { Located } from './document.ts'
import { readKeys } from './keys.ts'
import { dialableIp, formatTcpAddress, parseTcpAddress } from './multiaddr.ts'
import { commonSettings, storagePathOf } from './parse.ts'
import type { ClusterConfig, CommonSettings } from './parse.ts'
import { collectErrors, originOf } from './config-error.ts'
import type { ConfigFailure, Report, SettingNamer } from './config-error.ts'
import type { KeyOverride } from './reader.ts'
import { SETTINGS } from './settings.ts'
import { clusterSignature } from './signature.ts'

/** The settings of one node, merged from file, environment, flags and defaults. */
export interface NodeSettings extends CommonSettings, NodeEndpoints {
  /**
   * If undefined, the node keeps its stored name, or is named after the last characters of its peer id
   * (`src/app/data-directory.ts`).
   */
  readonly name: NodeName | undefined
  /** The node's data directory, as an absolute path. */
  readonly dataDirectory: string
  readonly httpHost: string
  /** The host at which other nodes reach this node's HTTP port: never a wildcard. */
  readonly advertisedHost: string
  /** All nodes of the file, including this one, in the file's order. Empty if there is no file. */
  readonly nodes: ReadonlyArray<{ readonly name: NodeName; readonly multiaddr: Multiaddr }>
  readonly partitions: PartitionSetting
  readonly groups: readonly ReplicaGroup[] | undefined
  /** The file's `cluster` section as canonical text (`clusterSignature`), or undefined if there is no file. */
  readonly signature: string | undefined
  /**
   * How many identically configured nodes bootstrap a cluster together (`cluster.expect`). Unset if the node has a
   * configuration file.
   */
  readonly expectedCount?: number
}

/**
 * Command-line flags that override the configuration file for one node. Their values are used exactly as given. A port
 * in the file, in contrast, is a base port: the first node gets it, and each further node gets the next port.
 */
export type NodeOverrides = { readonly [Name in keyof NodeEndpoints]?: NodeEndpoints[Name] | undefined }

const NO_FILE: Located = { kind: 'scalar', at: originOf('the environment and flags'), value: null }

/** Checks a node's own ports, `--listen` and `--announce`. */
export function readNodeOverrides(flags: readonly KeyOverride[], report: Report): NodeOverrides {
  const keys = readKeys(NO_FILE, flags, report)
  return {
    httpPort: keys['network.port']?.value,
    redisPort: keys['network.redis_port']?.value,
    redisClusterPort: keys['network.redis_cluster_port']?.value,
    listen: keys['network.listen']?.value.map(({ value }) => formatTcpAddress(value)),
    announce: keys['network.announce']?.value.map(({ value }) => formatTcpAddress(value))
  }
}

/** The settings of one of the nodes that a configuration file lists. `name` must be one of the file's nodes. */
export function nodeSettings(config: ClusterConfig, name: NodeName, overrides: NodeOverrides): NodeSettings {
  const node = config.nodes.find((each) => each.name === name)
  assert(node !== undefined, `"${name}" is a node of the file`)
  const { file, storagePath, nodes, ...common } = config
  const hosted = node.addressInHosts === undefined || overrides.listen !== undefined ? [] : [node.addressInHosts]
  return {
    ...common,
    name,
    dataDirectory: resolve(joinPath(storagePath, name)),
    httpHost: node.bindIp,
    httpPort: overrides.httpPort ?? node.httpPort,
    redisPort: overrides.redisPort ?? node.redisPort,
    redisClusterPort: overrides.redisClusterPort ?? node.redisClusterPort,
    advertisedHost: node.host,
    listen: overrides.listen ?? node.listen,
    announce: overrides.announce ?? (node.announce.length > 0 ? node.announce : hosted),
    nodes: nodes.map((each) => ({ name: each.name, multiaddr: each.multiaddr })),
    signature: clusterSignature(config)
  }
}

/** The settings of a node without a file: from the environment, flags and defaults. */
export function standaloneSettings(
  name: NodeName | undefined,
  overrides: readonly KeyOverride[],
  nameOf?: SettingNamer
): { readonly ok: true; readonly settings: NodeSettings } | ConfigFailure {
  const { report, errors } = collectErrors(nameOf)
  const keys = readKeys(NO_FILE, overrides, report)
  if (errors().length > 0) return { ok: false, errors: errors() }
  const bindIp = effectiveBindIp(keys)
  const expected = keys['cluster.expect']
  const settings: NodeSettings = {
    ...commonSettings(keys),
    name,
    dataDirectory: resolve(storagePathOf(keys)),
    httpHost: bindIp,
    httpPort: httpPortOf(keys),
    redisPort: keys['network.redis_port']?.value,
    redisClusterPort: keys['network.redis_cluster_port']?.value,
    advertisedHost: dialableIp(bindIp),
    listen: baseListen(keys).map(formatTcpAddress),
    announce: keys['network.announce']?.value.map(({ value }) => formatTcpAddress(value)) ?? [],
    nodes: [],
    partitions: keys['cluster.nodes']?.value ?? SETTINGS['cluster.nodes'].default,
    groups: undefined,
    signature: undefined,
    ...(expected === undefined ? {} : { expectedCount: expected.value })
  }
  return { ok: true, settings }
}

export function checkOwnPorts({ httpPort, redisPort, redisClusterPort, listen }: NodeSettings, report: Report): void {
  if (redisClusterPort !== undefined && redisClusterPort !== 0 && [httpPort, redisPort].includes(redisClusterPort))
    report(originOf(`Redis Cluster port ${redisClusterPort}`), 'serves other clients already; choose a port of its own')
  if (redisPort === httpPort && redisPort !== 0) {
    report(
      originOf(`Redis port ${redisPort}`),
      "is this node's HTTP port too, which already serves Redis clients; leave the Redis port out, or change it"
    )
  }
  const seen = new Set<string>()
  for (const text of listen) {
    const parsed = parseTcpAddress(text)
    if (typeof parsed === 'string' || parsed.port === 0) continue
    for (const [kind, port] of Object.entries({ HTTP: httpPort, Redis: redisPort, 'Redis Cluster': redisClusterPort }))
      if (parsed.port === port)
        report(originOf(text), `this node's ${kind} port is ${port} too; change one of the two ports`)
    if (seen.has(text)) report(originOf(text), 'this node would listen at this address twice; list it only once')
    seen.add(text)
  }
}
