import { writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import { plainHandleOf } from './handle.js'

/** Longer data is left to the stream. It rarely fits into the kernel's buffer at once, and the stream's work is small beside copying it. */
const DIRECT_LENGTH_MAX = 64 * 1024

/**
 * Writes bytes or Latin-1 text. If nothing is queued before it, the data goes straight to the file descriptor, which never blocks. That saves the objects
 * and the callback that a stream has for each write. What the kernel does not take is left to the stream, which also reports errors.
 * With TLS there is no descriptor to be had (`handle.ts`), so all goes through the stream.
 * @param onWritten is only called if some of the data had to be left to the stream, once that is written or has failed
 */
export function writeDirectly (socket: Socket, data: string | Uint8Array, onWritten?: () => void): void {
  const isFree = data.length <= DIRECT_LENGTH_MAX && socket.writableLength === 0 && socket.writableCorked === 0 && socket.writable
  const writtenBytes = isFree ? writeAtOnce(plainHandleOf(socket)?.fd ?? -1, data) : 0
  if (writtenBytes < data.length) socket.write(typeof data === 'string' ? data.slice(writtenBytes) : data.subarray(writtenBytes), 'latin1', onWritten)
}

function writeAtOnce (descriptor: number, data: string | Uint8Array): number {
  try {
    return descriptor < 0 ? 0 : typeof data === 'string' ? writeSync(descriptor, data, null, 'latin1') : writeSync(descriptor, data)
  } catch {
    return 0 // the kernel's buffer is full, or the connection is broken: the stream will find the same
  }
}
