import type { Multiaddr, NodeName } from '../base/index.ts'
import type { ConfigKeys } from './keys.ts'
import { dialableIp, formatTcpAddress, hostAddress } from './multiaddr.ts'
import type { TcpAddress } from './multiaddr.ts'
import { SETTINGS } from './settings.ts'

/** The ports and addresses that belong to one node. For a port of 0, the operating system chooses one. */
export interface NodeEndpoints {
  readonly httpPort: number
  /** An extra port, at the HTTP port's IP address, that speaks only the Redis protocol. */
  readonly redisPort: number | undefined
  readonly redisClusterPort: number | undefined
  /** The addresses at which the node listens for libp2p. */
  readonly listen: readonly Multiaddr[]
  /** Announced to other nodes. If empty, the addresses in `listen` are announced. */
  readonly announce: readonly Multiaddr[]
}

export interface NodeAddress extends NodeEndpoints {
  readonly name: NodeName
  /** The IP address or host name, without a port, at which clients and other nodes reach the machine. */
  readonly host: string
  /** Of the HTTP port. */
  readonly bindIp: string
  readonly p2pPort: number
  /** The address that the other nodes dial, with a `/p2p/ID` suffix only if the configuration file gives one. */
  readonly multiaddr: Multiaddr
  /** The node's address from `network.hosts`; announced if `network.announce` is not given. */
  readonly addressInHosts: Multiaddr | undefined
}

/** A node's addresses, plus its machine and its parsed listen addresses, which `checkPorts` needs. */
export interface PlacedNode extends NodeAddress {
  /**
   * An identifier of the node's machine. It is equal for nodes that the configuration file places on the same machine.
   */
  readonly machine: string
  readonly listenParts: readonly TcpAddress[]
}

/**
 * Gives the nodes of each machine consecutive ports, starting at the base ports. Ports may exceed the valid range,
 * which `checkPorts` reports.
 */
export function placeNodes(names: readonly NodeName[], keys: ConfigKeys): readonly PlacedNode[] {
  const counts = new Map<string, number>()
  return names.map((name) => {
    const entry = keys.hosts?.entries.find((each) => each.name.value === name)?.address?.value
    const machine = entry?.host.toLowerCase() ?? ''
    const offset = counts.get(machine) ?? 0
    counts.set(machine, offset + 1)
    return placeNode(name, keys, { entry, machine, offset })
  })
}

function placeNode(
  name: NodeName,
  keys: ConfigKeys,
  { entry, machine, offset }: { entry: TcpAddress | undefined; machine: string; offset: number }
): PlacedNode {
  const bindIp = effectiveBindIp(keys)
  const base = baseP2pPort(keys)
  const count = (port: number): number => (port === 0 ? 0 : port + offset)
  const countIfSet = (port: number | undefined): number | undefined => (port === undefined ? undefined : count(port))
  const p2pPort = entry?.port ?? count(base)
  const move = (address: TcpAddress): TcpAddress => ({
    ...address,
    port: address.port === base ? p2pPort : count(address.port ?? base)
  })
  const listenParts = baseListen(keys).map(move)
  const reached =
    entry ?? dialable(listenParts.find(({ port }) => port === p2pPort) ?? { ...ipAddress(bindIp), port: p2pPort })
  const multiaddr = withValidPort({ ...reached, port: p2pPort })
  return {
    name,
    host: entry?.host ?? dialableIp(bindIp),
    bindIp,
    httpPort: count(httpPortOf(keys)),
    redisPort: countIfSet(keys['network.redis_port']?.value),
    redisClusterPort: countIfSet(keys['network.redis_cluster_port']?.value),
    p2pPort,
    multiaddr,
    listen: listenParts.map(withValidPort),
    announce: keys['network.announce']?.value.map(({ value }) => withValidPort(move(value))) ?? [],
    addressInHosts: entry === undefined ? undefined : withValidPort({ ...entry, port: p2pPort, peer: undefined }),
    machine,
    listenParts
  }
}

/** The libp2p listen addresses of the first node in a configuration file, or of a node that has no such file. */
export function baseListen(keys: ConfigKeys): readonly TcpAddress[] {
  // With mDNS, libp2p listens on all interfaces by default. That is safe, because mDNS requires a cluster secret.
  const isOnLan = keys['network.mdns']?.value === true && keys['network.bind_ip'] === undefined
  return (
    keys['network.listen']?.value.map(({ value }) => value) ?? [
      { ...ipAddress(isOnLan ? '0.0.0.0' : effectiveBindIp(keys)), port: baseP2pPort(keys) }
    ]
  )
}

export function effectiveBindIp(keys: ConfigKeys): string {
  const { default: byDefault, defaultWithHosts } = SETTINGS['network.bind_ip']
  return keys['network.bind_ip']?.value ?? (keys.hosts === undefined ? byDefault : defaultWithHosts)
}

/** The HTTP port of the first node, or of a node without a configuration file. */
export const httpPortOf = (keys: ConfigKeys): number => keys['network.port']?.value ?? SETTINGS['network.port'].default

/** `network.p2p_port`, or the first port of `network.listen`, or the default. */
export function baseP2pPort(keys: ConfigKeys): number {
  return (
    keys['network.p2p_port']?.value ??
    keys['network.listen']?.value[0]?.value.port ??
    SETTINGS['network.p2p_port'].default
  )
}

function ipAddress(ip: string): TcpAddress {
  return hostAddress(ip) ?? { protocol: 'ip4', host: ip, port: undefined, peer: undefined }
}

const dialable = (address: TcpAddress): TcpAddress => ({ ...address, host: dialableIp(address.host) })

/**
 * Limits the port to 65535, because a multiaddr cannot contain a larger one. `checkPorts` reports the invalid port
 * later.
 */
const withValidPort = (address: TcpAddress): Multiaddr =>
  formatTcpAddress({ ...address, port: Math.min(address.port ?? 0, 65535) })
