import type { Socket } from 'node:net'
import { viewOf } from '../../base/index.ts'
import { inputHandleOf, keepStreamMethods, plainHandleOf } from './handle.ts'

/**
 * The most that is read from a socket at a time. A client that has to wait keeps up to this much input in memory, and
 * libuv reads a socket up to 32 times in one pass of the event loop.
 */
const READ_BYTES = 64 * 1024

type OnData = (bytes: Buffer) => void

/** The buffer into which all sockets are read, one after another. */
let shared: Buffer | undefined
/**
 * Size of a slab, a buffer that holds many small requests. Larger slabs need fewer allocations, but a request that
 * waits for a long time keeps its whole slab in memory.
 */
const SLAB_BYTES = 16 * 1024
let slab = Buffer.alloc(0)
let slabMemory = slab.buffer
let slabUsed = 0

function copyInput(buffer: Buffer, size: number): Buffer {
  if (size > SLAB_BYTES / 4) {
    const copy = Buffer.allocUnsafeSlow(size) // `Buffer.copyBytesFrom` would copy twice
    buffer.copy(copy, 0, 0, size)
    return copy
  }
  if (slabUsed + size > slab.length) {
    slab = Buffer.allocUnsafeSlow(SLAB_BYTES)
    slabMemory = slab.buffer
    slabUsed = 0
  }
  const copy = viewOf(slabMemory, slabUsed, size)
  buffer.copy(copy, 0, 0, size)
  slabUsed += size
  return copy
}

/**
 * Reads an accepted socket without 'data' events. For each such event, `net` allocates a 64 KiB buffer and then shrinks
 * it, which accounts for a tenth of the cost of a small request. The socket option `onread` avoids that, but a server
 * cannot set this option for the sockets that it accepts. So this class sets the socket's internal fields directly. If
 * Node.js lacks those fields, it falls back to 'data' events.
 */
export class SocketReader {
  readonly #socket: Socket
  readonly #take: OnData
  /** Whether the input is read into a buffer that other sockets use too. */
  readonly isShared: boolean
  /**
   * Whether input may be buffered in the socket's stream, which then delivers it by 'data' events. That is so if the
   * socket cannot use the shared buffer, and for TLS sockets: these pass on all TLS records of one read, even if they
   * are paused after the first.
   */
  readonly usesStream: boolean
  #isReleased = false

  /** @param take is called with the received bytes, which it can keep: later reads do not overwrite them */
  constructor(socket: Socket, take: OnData) {
    this.#socket = socket
    this.#take = take
    this.isShared = useSharedBuffer(socket, this.#onread)
    this.usesStream = !this.isShared || plainHandleOf(socket) === undefined
    if (this.isShared && this.usesStream) keepStreamMethods(socket)
    if (this.usesStream) socket.on('data', take)
  }

  /** Stops passing input to the callback. From now on, the socket can be read as an ordinary stream again. */
  release(): void {
    this.#isReleased = true
    if (this.usesStream) this.#socket.off('data', this.#take)
  }

  /** Returns whether the socket should continue reading. */
  readonly #onread = (size: number, buffer: Buffer): boolean => {
    const bytes = copyInput(buffer, size)
    const socket = this.#socket
    if (this.#isReleased || (this.usesStream && (socket.readableFlowing !== true || socket.readableLength > 0)))
      return socket.push(bytes)
    this.#take(bytes)
    return true
  }
}

/**
 * Drops all further input of a socket without allocating a buffer for it, and calls `onInput` after each read. Does
 * nothing if the socket cannot use the shared buffer.
 */
export function discardInput(socket: Socket, onInput: () => void): void {
  useSharedBuffer(socket, () => {
    onInput()
    return true
  })
}

/**
 * Sets the same fields as the option `onread: { buffer, callback }` of `net.Socket`.
 * @returns false if that is not possible
 */
function useSharedBuffer(socket: Socket, onread: (size: number, buffer: Buffer) => boolean): boolean {
  const handle = inputHandleOf(socket)
  if (typeof handle?.useUserBuffer !== 'function') return false
  fields ??= ['kBuffer', 'kBufferCb'].map((name) =>
    Object.getOwnPropertySymbols(socket).find(({ description }) => description === name)
  )
  const buffer = fields[0]
  const callback = fields[1]
  if (buffer === undefined || callback === undefined) return false
  shared ??= Buffer.allocUnsafeSlow(READ_BYTES)
  Reflect.set(socket, buffer, shared)
  Reflect.set(socket, callback, onread)
  handle.useUserBuffer(shared)
  return true
}

/**
 * The socket fields in which `net` keeps `onread`. Looked up once rather than per socket, since some clients open a
 * connection for each request.
 */
let fields: ReadonlyArray<symbol | undefined> | undefined
