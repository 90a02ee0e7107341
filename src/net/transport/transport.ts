import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { Connection, Listener } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { addressesToTell, toPeerId, withPeer } from '../../base/index.ts'
import type { Multiaddr } from '../../base/index.ts'
import type { TransportInput } from '../../ports/index.ts'
import { addressesToAnnounce, parseMultiaddr, toMultiaddr } from './addresses.ts'
import { TransportError } from './errors.ts'
import { createNode } from './libp2p-node.ts'
import { NodeTransport } from './node-transport.ts'
import type { Libp2pTransport } from './node-transport.ts'
import { transportLimits } from './options.ts'
import type { TransportOptions } from './options.ts'
import { derivePrologue } from './secret.ts'

/**
 * Creates a transport and starts to listen. `onInput` gets events such as a received frame, one after another, from
 * libp2p's event handlers. It is called for the first time after the returned promise has settled.
 * @throws {TransportError} if an address is not a multiaddr, or this node cannot listen on it
 */
export async function createTransport(
  options: TransportOptions,
  onInput: (input: TransportInput) => void
): Promise<Libp2pTransport> {
  for (const address of [...options.listen, ...(options.announce ?? [])]) {
    if (parseMultiaddr(address) === undefined) {
      throw new TransportError('address_invalid', `${address} is not a multiaddr; write it like /ip4/0.0.0.0/tcp/9080`)
    }
  }
  const listeners = new Set<Listener>()
  const announced = (options.announce ?? []).map((each) => multiaddr(each))
  const self = toPeerId(peerIdFromPrivateKey(options.privateKey).toString())
  // Collect the addresses here instead of taking libp2p's list, which omits public addresses that AutoNAT (libp2p's
  // reachability check) has not verified.
  const ownAddresses = (): Multiaddr[] =>
    addressesToAnnounce(announced.length > 0 ? announced : [...listeners].flatMap((each) => each.getAddrs())).map(
      (address) => withPeer(toMultiaddr(address), self)
    )
  const limits = { ...transportLimits, ...options.limits }
  const node = await createNode({
    privateKey: options.privateKey,
    listen: options.listen,
    prologues: {
      own: await derivePrologue(options.secret),
      fallback: options.fallback && (await derivePrologue(options.fallback.secret))
    },
    limits,
    isolator: options.isolator,
    announceFilter: () => addressesToTell(ownAddresses()).map((each) => multiaddr(withPeer(each, self))),
    mayDial: (address): boolean => transport.mayDial(address),
    memberConnection: (peer): Connection | undefined => transport.memberConnection(peer)
  })
  node.addEventListener('transport:listening', ({ detail }) => {
    listeners.add(detail)
  })
  node.addEventListener('transport:close', ({ detail }) => {
    listeners.delete(detail)
  })
  const transport = new NodeTransport(node, limits, options, ownAddresses, onInput)
  await transport.start()
  options.logger.info('listening for other nodes', {
    cluster: options.clusterName,
    peer: self,
    multiaddrs: transport.multiaddrs(),
    secret: options.secret !== undefined
  })
  return transport
}
