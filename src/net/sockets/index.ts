/**
 * Listening and TLS for the front ends (HTTP and Redis), and socket reads that are cheaper than Node.js streams, which
 * the transport uses too.
 */
export { addressBlockOf } from './address-block.ts'
export { certificateError, certifiedName } from './certified-names.ts'
export { keepStreamMethods, restOfWriteBytes } from './handle.ts'
export { discardInput, SocketReader } from './socket-reader.ts'
export { acceptedCount, ListenError, listen } from './listen.ts'
export { isLoopbackAddress, isLoopbackHost } from './loopback.ts'
export { type Destination, TlsGate, type TlsGateOptions, tlsGateOptionsDefault } from './tls-gate.ts'
export type { OtherProtocol } from './other-protocol.ts'
export { InProcessSocket } from './in-process-socket.ts'
