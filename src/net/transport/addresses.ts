import { networkInterfaces } from 'node:os'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr as Libp2pMultiaddr } from '@multiformats/multiaddr'
import { isLoopbackMultiaddr, orElse, withoutPeer } from '../../base/index.ts'
import type { Multiaddr, PeerId } from '../../base/index.ts'
import { MULTIADDR_COUNT_MAX, MULTIADDR_SIZE_BYTES_MAX } from '../../../protocols/index.ts'

/** Longer texts are not accepted as addresses. */
const MULTIADDR_CHARS_MAX = 512

export const parseMultiaddr = (text: string): Libp2pMultiaddr | undefined =>
  text.length > MULTIADDR_CHARS_MAX ? undefined : orElse(undefined, () => multiaddr(text))

/** The peer in an address's last `/p2p/…`, or undefined if the address names no peer. */
export const peerOfMultiaddr = (address: Libp2pMultiaddr): string | undefined =>
  address.getComponents().findLast(({ name }) => name === 'p2p')?.value

/** The relay in `…/p2p/RELAY/p2p-circuit/…`, or undefined if the address is a direct one. */
export const relayOfMultiaddr = (address: Libp2pMultiaddr): PeerId | undefined =>
  /\/p2p\/([^/]+)\/p2p-circuit/.exec(address.toString())?.[1] as PeerId | undefined

export const bareText = (address: Libp2pMultiaddr): string => withoutPeer(toMultiaddr(address))

/** Converts libp2p's multiaddr object to this project's `Multiaddr`, which is a string. */
export const toMultiaddr = (address: Libp2pMultiaddr): Multiaddr => address.toString() as Multiaddr

/** The addresses of one peer, each with its `/p2p/…`. Invalid addresses and addresses of other peers are left out. */
export function addressesOfPeer(peer: string, texts: readonly string[], countMax: number): Libp2pMultiaddr[] {
  const addresses = new Map<string, Libp2pMultiaddr>()
  for (const text of texts) {
    if (addresses.size >= countMax) break
    const parsed = parseMultiaddr(text)
    if (parsed === undefined || parsed.getComponents().length === 0) continue
    const named = peerOfMultiaddr(parsed)
    if (named !== undefined && named !== peer) continue
    const address = named === undefined ? parseMultiaddr(`${text}/p2p/${peer}`) : parsed
    if (address !== undefined) addresses.set(address.toString(), address)
  }
  return [...addresses.values()]
}

/** Whether an address is known to lead to another machine. Names are not resolved. */
export function isOnAnotherMachine(address: Libp2pMultiaddr): boolean {
  const [host] = address.getComponents()
  if (host === undefined || !/^ip[46]$/.test(host.name) || isLoopbackMultiaddr(address.toString())) return false
  return !Object.values(networkInterfaces()).some((own) => own?.some(({ address: ip }) => ip === host.value) === true)
}

/**
 * Addresses that other machines can seldom reach: those of Docker and Kubernetes networks in 172.16.0.0/12, and
 * link-local ones, which can only be dialled together with an interface name.
 */
const isRarelyReachable = (text: string): boolean =>
  /^\/ip4\/(172\.(1[6-9]|2\d|3[01])|169\.254)\.|^\/ip6\/fe80:/.test(text)

/**
 * This node's own addresses: at most as many as other nodes accept, the most useful ones first. Loopback
 * comes first, because users are shown only the first address, and a loopback address lets other nodes on the same
 * machine join. Other nodes are told only some of them (`addressesToTell`).
 */
export function addressesToAnnounce(addresses: readonly Libp2pMultiaddr[]): Libp2pMultiaddr[] {
  const rank = (address: Libp2pMultiaddr): number =>
    isLoopbackMultiaddr(address.toString()) ? 0 : isRarelyReachable(address.toString()) ? 2 : 1
  return addresses
    .filter((address) => bareText(address).length <= MULTIADDR_SIZE_BYTES_MAX)
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, MULTIADDR_COUNT_MAX)
}
