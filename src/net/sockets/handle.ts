/**
 * The only file that reaches beneath a socket's stream (`docs/internals/private-interfaces.md`). The TCP socket beneath
 * a TLS socket has a handle too, but it belongs to TLS, and is never given out.
 */
import { Socket } from 'node:net'
import { Duplex } from 'node:stream'

/** The internal handle of a `net.Socket`. Any field may be missing in another version of Node.js. */
interface Handle {
  readonly writeQueueSize?: number
  readonly useUserBuffer?: (buffer: Buffer) => void
}

const CARRIES_TLS = Symbol('carries TLS')
const CARRIER = Symbol('carrier')

interface SocketInternals extends Socket {
  readonly _handle?: Handle | null
  [CARRIES_TLS]?: true
  [CARRIER]?: SocketInternals
}

/**
 * The handle of an open TCP socket. Undefined for any subclass, such as a TLS socket, and for the TCP socket beneath
 * one.
 */
export const plainHandleOf = (socket: SocketInternals): Handle | undefined =>
  Object.getPrototypeOf(socket) === Socket.prototype && socket[CARRIES_TLS] === undefined
    ? (socket._handle ?? undefined)
    : undefined

/** The part of a handle that delivers a socket's input. A TLS socket's delivers it decrypted. */
export const inputHandleOf = (socket: SocketInternals): Pick<Handle, 'useUserBuffer'> | undefined =>
  socket[CARRIER] === undefined ? plainHandleOf(socket) : (socket._handle ?? undefined)

/** Marks a TCP socket as carrying TLS, so that `plainHandleOf` no longer returns its handle. */
export function reserveForTls(carrier: SocketInternals): void {
  carrier[CARRIES_TLS] = true
}

/** Remembers the TCP socket that underlies a TLS socket, so that this module's helpers can find it. */
export function setCarrier(secure: SocketInternals, carrier: Socket): void {
  secure[CARRIER] = carrier
}

/**
 * Replaces a socket's `pause`, `resume` and `read` with those of `Duplex`, which read only while the stream has space.
 * For sockets with `onread` whose stream may still hold input: the methods of `net` would start and stop the handle as
 * if it never did. The handle must not have been stopped by `pause`.
 */
export function keepStreamMethods(socket: Socket): void {
  for (const name of ['pause', 'resume', 'read']) Reflect.set(socket, name, Reflect.get(Duplex.prototype, name))
}

/**
 * The unsent bytes of the write in progress, as a sign of progress: the number changes whenever the kernel takes some.
 * `writableLength` falls only when a write ends, and one write may hold everything that was queued. TLS counts a large
 * chunk until it is completely written, so the TCP socket's unsent bytes are added.
 */
export const restOfWriteBytes = (socket: SocketInternals): number =>
  (socket._handle?.writeQueueSize ?? 0) + (socket[CARRIER]?._handle?.writeQueueSize ?? 0)
