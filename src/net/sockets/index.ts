/**
 * Listening and TLS for the front ends (HTTP and Redis). For them and the transport: reads with less work
 * than Node.js's streams need.
 */
export { addressBlockOf } from './address-block.js'
export { certificateProblem, certifiedName } from './certified-names.js'
export { keepStreamMethods, restOfWriteBytes } from './handle.js'
export { Incoming } from './incoming.js'
export { acceptedCount, type ListenAddress, ListenError, listen } from './listen.js'
export { isLoopbackAddress, isLoopbackHost } from './loopback.js'
export { type Destination, TlsGate, type TlsGateOptions, tlsGateOptionsDefault } from './tls-gate.js'
export type { OtherProtocol } from './other-protocol.js'
