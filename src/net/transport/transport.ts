import '../../runtime/polyfill.js'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { Listener } from '@libp2p/interface'
import type { Multiaddr as Libp2pMultiaddr } from '@multiformats/multiaddr'
import type { TransportInput } from '../../ports/index.js'
import { parseMultiaddr, addressesToAnnounce } from './addresses.js'
import { TransportError } from './errors.js'
import { createNode } from './libp2p-node.js'
import { NodeTransport } from './node-transport.js'
import type { Libp2pTransport } from './node-transport.js'
import { transportLimits } from './options.js'
import type { TransportOptions } from './options.js'
import { derivePrologue } from './secret.js'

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
  const announced = (options.announce ?? []).length > 0
  const self = peerIdFromPrivateKey(options.privateKey).toString()
  const limits = { ...transportLimits, ...options.limits }
  const node = await createNode({
    privateKey: options.privateKey,
    listen: options.listen,
    announce: options.announce ?? [],
    prologues: {
      own: await derivePrologue(options.secret),
      fallback: options.fallback && (await derivePrologue(options.fallback.secret))
    },
    limits,
    cable: options.cable,
    announceFilter: (verified) => (announced ? verified : listeningAt(listeners, self))
  })
  node.addEventListener('transport:listening', ({ detail }) => {
    listeners.add(detail)
  })
  node.addEventListener('transport:close', ({ detail }) => {
    listeners.delete(detail)
  })
  const transport = new NodeTransport(node, limits, options, onInput)
  await transport.start()
  for (const [peer, addresses] of options.knownPeers ?? []) transport.setAddresses(peer, addresses)
  options.logger.info('listening for other nodes', {
    cluster: options.clusterName,
    peer: self,
    multiaddrs: transport.multiaddrs(),
    secret: options.secret !== undefined
  })
  return transport
}

/**
 * The addresses to announce, taken directly from the listeners. libp2p's own list is not used, because it omits public
 * addresses that AutoNAT (libp2p's reachability check) has not verified.
 */
const listeningAt = (listeners: ReadonlySet<Listener>, self: string): Libp2pMultiaddr[] =>
  addressesToAnnounce([...listeners].flatMap((listener) => listener.getAddrs())).map((address) =>
    address.encapsulate(`/p2p/${self}`)
  )
