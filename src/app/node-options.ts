/** Derives a node's options from its settings and its state at startup. */
import { isLoopbackMultiaddr, toClusterId, urlHostOf } from '../base/index.ts'
import type { Logger, Multiaddr } from '../base/index.ts'
import type { StartSettings } from '../cli/index.ts'
import { dialableIp, isWildcard } from '../config/index.ts'
import { transportLimits } from '../net/transport/index.ts'
import type { MemoryBudgets, NodeOptions, NodeOrigin } from '../ports/index.ts'
import { descriptorsMax, machineId, machineName, randomSeed, shareDescriptors } from '../runtime/index.ts'
import { httpOptionsDefault } from '../server/http/index.ts'
import { VERSION } from '../runtime/version.ts'

/** Whether the node connects only to peers that know a secret. */
const requiresSecret = ({ secret, fallback }: StartSettings): boolean =>
  secret !== undefined && (fallback === undefined || fallback.secret !== undefined)

export const buildNodeOptions = (
  settings: StartSettings,
  own: Pick<NodeOptions, 'peer' | 'name' | 'http' | 'redisCluster' | 'tuning' | 'invite' | 'origin'>
): NodeOptions => ({
  ...own,
  clusterName: own.origin.kind === 'joiner' ? '' : settings.clusterName,
  join: settings.join,
  mdns: settings.hasMdns,
  hasSecret: requiresSecret(settings),
  isGuarded: !requiresSecret(settings) && !settings.isInsecure,
  machineId: machineId(),
  hasNoReplicas: settings.hasNoReplicas,
  machine: settings.machine ?? machineName(),
  zone: settings.zone,
  preferredZone: settings.preferredZone,
  clusterVersionMax: settings.clusterVersionMax,
  memoryBytes: settings.memoryBytes === Infinity ? undefined : settings.memoryBytes,
  version: VERSION,
  seed: randomSeed(),
  freshClusterId: toClusterId(randomSeed())
})

/**
 * A node normally stores the `cluster` section of its configuration file on disk. A node that was started with `--join`
 * or `--expect` stores this marker instead. If that node is later started without those flags, the marker keeps it from
 * bootstrapping a cluster alone.
 */
const JOINED = 'join'

/**
 * Whether the node looks for peers (`--join` or `--mdns`). If so, it must not bootstrap a cluster alone: they may only
 * be slow to respond.
 */
const discoversPeers = ({ join, hasMdns }: StartSettings): boolean => join.length > 0 || hasMdns

/**
 * Returns the text to store in the data directory as the node's cluster configuration: the configuration file's
 * `cluster` section (`signature`), or the marker `JOINED`. `before` is the text stored so far, undefined for a new
 * directory.
 */
export const configurationOf = (settings: StartSettings, before: string | undefined): string =>
  settings.signature ?? (discoversPeers(settings) || settings.expectedCount !== undefined ? JOINED : (before ?? ''))

/** How the node bootstraps or joins its cluster. `before` is its stored configuration, if any. */
export function originOf(settings: StartSettings, before: string | undefined): NodeOrigin {
  const { nodes, partitions, groups, replicas, signature } = settings
  if (settings.hasNoReplicas) return { kind: 'joiner' }
  if (signature !== undefined)
    return { kind: 'named', peers: nodes, partitions, groups, replicas, configuration: signature }
  const { expectedCount: count, invite } = settings
  if (count !== undefined && invite === undefined) return { kind: 'expecting', count, partitions, replicas }
  return discoversPeers(settings) || before === JOINED
    ? { kind: 'joiner', partitions }
    : { kind: 'lone', partitions, replicas }
}

/** The address at which clients reach the node. */
export const urlOf = ({ tls, advertisedHost }: StartSettings, port: number): string =>
  `${tls === undefined ? 'http' : 'https'}://${urlHostOf(advertisedHost)}:${port}`

/**
 * The client URL that the node announces to other members. `network.client_address` takes precedence. A node that
 * listens on all addresses has a loopback address in `url`, which is useless to others, so it announces its first
 * non-loopback address.
 */
export function announcedUrl(url: string, settings: StartSettings, multiaddrs: readonly Multiaddr[]): string {
  const { httpHost, advertisedHost, clientAddress } = settings
  if (clientAddress !== undefined && url !== '')
    return urlOf({ ...settings, advertisedHost: clientAddress.host }, clientAddress.port)
  if (!isWildcard(httpHost) || advertisedHost !== dialableIp(httpHost)) return url
  const host = multiaddrs
    .find((each) => !isLoopbackMultiaddr(each) && (httpHost.includes(':') || !each.startsWith('/ip6/')))
    ?.split('/')[2]
  return host === undefined ? url : url.replace(urlHostOf(advertisedHost), urlHostOf(host))
}

/**
 * Returns how many client and peer connections may be open at the same time: as configured, or fewer if the limit on
 * memory or on open files is too low.
 */
export function connectionLimits(budgets: MemoryBudgets | undefined, log: Logger): ReturnType<typeof shareDescriptors> {
  const descriptors = descriptorsMax()
  const limits = {
    clients: budgets?.clientConnectionsMax ?? httpOptionsDefault.connectionsMax,
    peers: transportLimits.connectionsMax
  }
  const connections = shareDescriptors(descriptors, limits)
  if (connections.clients < limits.clients) {
    log.info(
      'the limit of open files allows fewer connections than configured; raise it (ulimit -n, LimitNOFILE) to serve more clients at once',
      { openFilesMax: descriptors, ...connections }
    )
  }
  return connections
}

/** Warns if the node is open to outsiders, or if a change of its secret is not finished. */
export function warnIfOpen({ secret, fallback, isInsecure, listen }: StartSettings, log: Logger): void {
  if (isInsecure)
    log.warn(
      "--insecure is set: ANYONE who can reach this node's ports can read, write and administer everything, without a token (docs/reference/security.md)"
    )
  if (listen.length > 0 && secret !== undefined && fallback !== undefined)
    log.warn(
      fallback.secret === undefined
        ? 'cluster.fallback_without_secret is set: this node still connects to members without a secret, and admits no new node from another machine; finish the change as docs/how-to/secret-rotation.md describes'
        : 'a fallback secret is set: this node also connects to nodes that know only the fallback secret; finish the change as docs/how-to/secret-rotation.md describes'
    )
}
