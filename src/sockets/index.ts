/** What the front ends for HTTP and Redis have in common: they listen, speak TLS, and read and write with less work than Node.js's streams need. */
export { certificateProblem, certifiedName } from './certified-names.js'
export { keepFromHttpParser, restOfWriteBytes } from './handle.js'
export { Incoming } from './incoming.js'
export { type ListenAddress, ListenError, listen } from './listen.js'
export { isLoopbackAddress, isLoopbackHost } from './loopback.js'
export { type Destination, TlsGate, type TlsGateOptions, tlsGateOptionsDefault } from './tls-gate.js'
export { writeDirectly } from './write-directly.js'
export type { OtherProtocol } from './other-protocol.js'
