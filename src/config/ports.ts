import { isLoopbackHost } from '../net/sockets/loopback.ts'
import { baseP2pPort, effectiveBindIp } from './addresses.ts'
import type { PlacedNode } from './addresses.ts'
import type { ConfigKeys } from './keys.ts'
import type { Origin, Report } from './config-error.ts'

const PORT_MAX = 65535
const REDIS_PORTS = [
  { key: 'network.redis_port', field: 'redisPort', kind: 'Redis' },
  { key: 'network.redis_cluster_port', field: 'redisClusterPort', kind: 'Redis Cluster' }
] as const

export function checkPorts(nodes: readonly PlacedNode[], keys: ConfigKeys, report: Report): void {
  checkListenPort(keys, report)
  checkRange(nodes, keys, report)
  checkCollisions(nodes, keys, report)
  checkReach(nodes, keys, report)
  const chosenBySystem = nodes.find(({ p2pPort }) => p2pPort === 0)
  if (chosenBySystem !== undefined && nodes.length > 1) {
    report(p2pOrigin(keys), 'the other nodes cannot dial a libp2p port of 0; give a port number')
  }
}

/** Each node must listen at the port that the others dial. */
function checkListenPort(keys: ConfigKeys, report: Report): void {
  const { 'network.p2p_port': p2pPort, 'network.listen': listen } = keys
  if (p2pPort === undefined || listen === undefined || listen.value.length === 0) return
  if (listen.value.some(({ value }) => value.port === p2pPort.value)) return
  report(
    p2pPort.at,
    `the other nodes dial network.p2p_port (${p2pPort.value}), but no address of network.listen has that port; use that port in one of the addresses, or leave network.p2p_port out`
  )
}

function checkRange(nodes: readonly PlacedNode[], keys: ConfigKeys, report: Report): void {
  const check = (key: PortUse['key'], kind: string, at: Origin): void => {
    const portOf = (node: PlacedNode): number =>
      Math.max(...portUses(node).map((use) => (use.key === key ? use.port : 0)))
    const node = nodes.find((each) => portOf(each) > PORT_MAX)
    if (node !== undefined)
      report(
        at,
        `counting up from ${key}, "${node.name}" gets ${kind} port ${portOf(node)}; ports end at ${PORT_MAX}, so lower ${key}`
      )
  }
  check('network.port', 'HTTP', keys['network.port']?.at ?? keys.at.network)
  for (const { key, kind } of REDIS_PORTS) check(key, kind, keys[key]?.at ?? keys.at.network)
  check('network.p2p_port', 'libp2p', p2pOrigin(keys))
}

/** A port that a node opens, and the configuration key that sets its base port number. */
interface PortUse {
  readonly port: number
  readonly use: string
  readonly key: 'network.port' | 'network.p2p_port' | (typeof REDIS_PORTS)[number]['key']
}

function portUses(node: PlacedNode): readonly PortUse[] {
  const { name, httpPort, p2pPort, listenParts } = node
  const p2pPorts = new Set([p2pPort, ...listenParts.map(({ port }) => port ?? 0)])
  return [
    { port: httpPort, use: `the HTTP port of "${name}"`, key: 'network.port' },
    ...[...p2pPorts].map((port): PortUse => ({ port, use: `the libp2p port of "${name}"`, key: 'network.p2p_port' })),
    ...REDIS_PORTS.flatMap(({ key, field, kind }) =>
      node[field] === undefined ? [] : { port: node[field], use: `the ${kind} port of "${name}"`, key }
    )
  ]
}

/**
 * No port may be used twice on one machine. Reports only the first collision, since the others follow the same pattern.
 */
function checkCollisions(nodes: readonly PlacedNode[], keys: ConfigKeys, report: Report): void {
  const users = new Map<string, PortUse>()
  for (const node of nodes) {
    for (const user of portUses(node)) {
      if (user.port === 0) continue
      const place = `${node.machine} ${user.port}`
      const other = users.get(place)
      if (other === undefined) {
        users.set(place, user)
        continue
      }
      const both = [other.key, user.key]
      const redis = REDIS_PORTS.findLast(({ key }) => both.includes(key))?.key
      const [at, apart] =
        redis === undefined
          ? [p2pOrigin(keys), 'network.port and network.p2p_port']
          : [keys[redis]?.at ?? keys.at.network, `${redis} and ${both.find((key) => key !== redis)}`]
      report(
        at,
        `port ${user.port} would be both ${other.use} and ${user.use}; keep ${apart} at least ${nodes.length} apart`
      )
      return
    }
  }
}

/** A node that is dialled from other machines must not listen on loopback only. */
function checkReach(nodes: readonly PlacedNode[], keys: ConfigKeys, report: Report): void {
  const hidden = nodes.find(
    ({ host, listenParts }) => !isLoopbackHost(host) && listenParts.every((part) => isLoopbackHost(part.host))
  )
  if (hidden === undefined || keys.hosts === undefined) return
  report(
    (keys['network.listen'] ?? keys['network.bind_ip'] ?? keys.hosts).at,
    `the other nodes dial "${hidden.name}" at ${hidden.host}, but it listens at ${effectiveBindIp(keys)}, which only its own machine can reach; use bind_ip: 0.0.0.0`
  )
}

/** Where in the configuration the libp2p ports are set, for use as the location of an error. */
function p2pOrigin(keys: ConfigKeys): Origin {
  return (
    keys['network.p2p_port']?.at ??
    keys['network.listen']?.value.find(({ value }) => value.port === baseP2pPort(keys))?.at ??
    keys['network.port']?.at ??
    keys.at.network
  )
}
