/** The nodes that one command runs on a machine (`--nodes`). */
import { join } from 'node:path'
import type { Multiaddr, NodeName } from '../base/index.ts'
import type { NodeSettings } from './node-settings.ts'
import { dialableIp, formatTcpAddress, parseTcpAddress } from './multiaddr.ts'

/** Which of `count` siblings a node is. The first has the number 1. */
export interface Sibling {
  readonly number: number
  readonly count: number
}

/** The start of the siblings' paths, which end in their numbers. A file's own node keeps its directory, and has none. */
export const siblingPathPrefix = (single: Pick<NodeSettings, 'dataDirectory' | 'signature'>): string =>
  single.signature === undefined ? join(single.dataDirectory, '/') : `${single.dataDirectory}.`

/** Derives the settings of one sibling from those that a single node would have. The caller checks names and ports. */
export function siblingSettings(single: NodeSettings, { number, count }: Sibling): NodeSettings {
  if (single.signature !== undefined && number === 1) return single
  const shift = (port: number): number => (port === 0 ? 0 : port + number - 1)
  const shiftMultiaddr = (multiaddr: Multiaddr): Multiaddr =>
    multiaddr.replace(/(?<=\/tcp\/)\d+/, (port) => String(shift(Number(port)))) as Multiaddr
  const { name, redisPort, redisClusterPort, clientAddress, redisClusterAddress } = single
  return {
    ...single,
    ...siblingOrigin(single, count),
    name: name === undefined || number === 1 ? name : (`${name}.${number}` as NodeName),
    dataDirectory: `${siblingPathPrefix(single)}${number}`,
    httpPort: shift(single.httpPort),
    redisPort: redisPort && shift(redisPort),
    redisClusterPort: redisClusterPort && shift(redisClusterPort),
    listen: single.listen.map(shiftMultiaddr),
    announce: single.announce.map(shiftMultiaddr),
    clientAddress: clientAddress && { ...clientAddress, port: shift(clientAddress.port) },
    redisClusterAddress: redisClusterAddress && { ...redisClusterAddress, port: shift(redisClusterAddress.port) }
  }
}

/** How siblings find their cluster. Those of one machine must not bootstrap it alone if others are expected. */
function siblingOrigin(single: NodeSettings, count: number): Partial<NodeSettings> {
  if (single.signature !== undefined)
    return { signature: undefined, join: [...single.join, ...single.nodes.map(({ multiaddr }) => multiaddr)] }
  if (single.expectedCount === undefined && (single.join.length > 0 || single.hasMdns)) return {}
  const first = parseTcpAddress(single.listen[0] ?? '')
  const seeds = typeof first !== 'string' && first.port !== 0 ? [{ ...first, host: dialableIp(first.host) }] : []
  return { expectedCount: count * (single.expectedCount ?? 1), join: [...single.join, ...seeds.map(formatTcpAddress)] }
}
