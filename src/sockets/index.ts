/** What the front ends for HTTP and Redis have in common: they listen, and read and write with less work than Node.js's streams need. */
export { Incoming } from './incoming.js'
export { type ListenAddress, ListenError, listen } from './listen.js'
export { restOfWriteBytes, writeDirectly } from './write-directly.js'
export type { OtherProtocol } from './other-protocol.js'
