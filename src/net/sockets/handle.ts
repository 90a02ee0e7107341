/**
 * Access to the internal handles of `net.Socket`. No other file uses them (`docs/internals/private-interfaces.md`). The
 * TCP socket that underlies a TLS socket has a handle too, but TLS owns that one, so these functions never return it.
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
 * Node.js's internal handle (`_handle`) of an open, plain TCP socket. Undefined for any subclass, such as a TLS socket,
 * and for a TCP socket that carries a TLS socket.
 */
export const plainHandleOf = (socket: SocketInternals): Handle | undefined =>
  Object.getPrototypeOf(socket) === Socket.prototype && socket[CARRIES_TLS] === undefined
    ? (socket._handle ?? undefined)
    : undefined

/**
 * The handle that delivers a socket's input, with only the method that sets its read buffer. For a TLS socket, this is
 * the TLS handle, which delivers decrypted input.
 */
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
 * Replaces a socket's `pause`, `resume` and `read` with those of `Duplex`, which read only while the stream's buffer
 * has space. Needed for sockets that use `onread` but may still have input in that buffer: with `onread`, the methods
 * of `net` start and stop reading as if the buffer were always empty. The socket's handle must not have been stopped by
 * `pause`.
 */
export function keepStreamMethods(socket: Socket): void {
  for (const name of ['pause', 'resume', 'read']) Reflect.set(socket, name, Reflect.get(Duplex.prototype, name))
}

/**
 * The unsent bytes of a socket's current write. Used to detect progress: the number changes whenever the kernel takes
 * some bytes. `writableLength` does not show that, because it falls only when a write ends, and one write may hold
 * everything that was queued. A TLS socket counts a large chunk until it is completely written, so the unsent bytes of
 * the underlying TCP socket are added.
 */
export const restOfWriteBytes = (socket: SocketInternals): number =>
  (socket._handle?.writeQueueSize ?? 0) + (socket[CARRIER]?._handle?.writeQueueSize ?? 0)
