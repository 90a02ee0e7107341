/**
 * The libp2p packages, whose loading takes most of a node's startup time. A node without peers does not load them. This
 * file must import none of our own code: the bundler would move that code into a shared chunk, and calls between chunks
 * add about 3 % to the cost of a write.
 */
export { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
export { identify } from '@libp2p/identify'
export { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
export { noise } from '@chainsafe/libp2p-noise'
export { ping } from '@libp2p/ping'
export { tcp } from '@libp2p/tcp'
export { yamux } from '@libp2p/yamux'
export { createLibp2p } from 'libp2p'
