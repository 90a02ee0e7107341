import { writeSync } from 'node:fs'
import type { Socket } from 'node:net'

/** Longer text is left to the stream. It rarely fits into the kernel's buffer at once, and the stream's work is small beside copying it. */
const DIRECT_LENGTH_MAX = 64 * 1024

/** The fields in which `net` keeps a socket's file descriptor, which is negative on Windows, and the rest of the write that is under way. */
interface WithHandle {
  readonly _handle?: { readonly fd?: number, readonly writeQueueSize?: number } | null
}

/**
 * Writes Latin-1 text. If nothing is queued before it, the text goes straight to the file descriptor, which never blocks. That saves the objects and the
 * callback that a stream has for each write. What the kernel does not take is left to the stream, which also reports errors.
 * @param socket a plain TCP socket. With TLS, the text would bypass the encryption
 * @param onWritten is only called if some of the text had to be left to the stream, once that is written or has failed
 */
export function writeText (socket: Socket, text: string, onWritten?: () => void): void {
  const isFree = text.length <= DIRECT_LENGTH_MAX && socket.writableLength === 0 && socket.writableCorked === 0 && socket.writable
  const writtenBytes = isFree ? writeAtOnce((socket as WithHandle)._handle?.fd ?? -1, text) : 0
  if (writtenBytes < text.length) socket.write(writtenBytes === 0 ? text : text.slice(writtenBytes), 'latin1', onWritten)
}

/** The bytes of the write under way that the kernel has not taken. `writableLength` falls only at its end, and one write may have all that was queued. */
export const restOfWriteBytes = (socket: Socket): number => (socket as WithHandle)._handle?.writeQueueSize ?? 0

function writeAtOnce (descriptor: number, text: string): number {
  try {
    return descriptor < 0 ? 0 : writeSync(descriptor, text, null, 'latin1')
  } catch {
    return 0 // the kernel's buffer is full, or the connection is broken: the stream will find the same
  }
}
