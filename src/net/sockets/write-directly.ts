import { writeSync, writevSync } from 'node:fs'
import type { Socket } from 'node:net'
import { plainHandleOf } from './handle.js'

/**
 * Longer data is left to the stream. It rarely fits into the kernel's buffer at once, and the stream's work is small
 * beside copying it.
 */
const DIRECT_LENGTH_MAX = 64 * 1024

/**
 * Writes bytes or Latin-1 text. If nothing is queued before it, the data goes straight to the file descriptor, which
 * never blocks. That saves the objects and the callback that a stream has for each write. What the kernel does not take
 * is left to the stream, which also reports errors. With TLS there is no descriptor to be had (`handle.ts`), so all
 * goes through the stream.
 * @param onWritten is only called if some of the data had to be left to the stream, once that is written or has failed
 */
export function writeDirectly(socket: Socket, data: string | Uint8Array, onWritten?: () => void): void {
  const writtenBytes = data.length <= DIRECT_LENGTH_MAX ? writeAtOnce(socket, data) : 0
  if (writtenBytes < data.length)
    socket.write(typeof data === 'string' ? data.slice(writtenBytes) : data.subarray(writtenBytes), 'latin1', onWritten)
}

/**
 * Like `writeDirectly`, with one system call for several buffers of any length.
 * @returns false if the stream still needs some of them
 */
export function writeAllDirectly(socket: Socket, buffers: Uint8Array[]): boolean {
  let writtenBytes = writeAtOnce(socket, buffers.length === 1 ? (buffers[0] as Uint8Array) : buffers)
  for (const buffer of buffers) {
    if (writtenBytes < buffer.length) socket.write(buffer.subarray(Math.max(0, writtenBytes)))
    writtenBytes -= buffer.length
  }
  return writtenBytes === 0
}

/** @returns how many bytes the kernel has taken */
function writeAtOnce(socket: Socket, data: string | Uint8Array | Uint8Array[]): number {
  const isFree = socket.writableLength === 0 && socket.writableCorked === 0 && socket.writable
  const descriptor = isFree ? (plainHandleOf(socket)?.fd ?? -1) : -1
  if (descriptor < 0) return 0
  try {
    if (typeof data === 'string') return writeSync(descriptor, data, null, 'latin1')
    return Array.isArray(data) ? writevSync(descriptor, data) : writeSync(descriptor, data)
  } catch {
    return 0 // the kernel's buffer is full, or the connection is broken: the stream will find the same
  }
}
