import type { Multiaddr, PeerId } from '../../protocols/types/index.js'

/** Removes `/p2p/ID` from a libp2p address, so that a dial accepts whichever peer answers there. */
export const withoutPeer = (multiaddr: Multiaddr): Multiaddr => multiaddr.split('/p2p/')[0] as Multiaddr

/** Appends `/p2p/ID`, so that a dial accepts only this peer. An address that already names a peer stays as it is. */
export const withPeer = (multiaddr: Multiaddr, peer: PeerId): Multiaddr =>
  (multiaddr.includes('/p2p/') ? multiaddr : `${multiaddr}/p2p/${peer}`) as Multiaddr
