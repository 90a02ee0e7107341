import { MessageChannel } from 'node:worker_threads'

/** Shorter buffers are left to the garbage collector, because a call costs a few µs. */
const FREED_BYTES_MIN = 16 * 1024

/**
 * Memory that is transferred to a closed port has no owner any more. Node.js 20 lacks `ArrayBuffer.prototype.transfer`,
 * which could do the same.
 */
const { port1: closedPort } = new MessageChannel()
closedPort.close()

/**
 * Frees the memory of large buffers at once. They and all views of them are empty afterwards. A buffer that is only a
 * part of its memory is skipped. node:crypto returns each result in a new buffer, and V8 collects its whole heap for
 * every 64 MiB of those, even if they are garbage already.
 */
export function freeBuffers(buffers: readonly Uint8Array[]): void {
  let freed: ArrayBuffer[] | undefined
  for (const bytes of buffers) {
    if (bytes.length >= FREED_BYTES_MIN && bytes.length === bytes.buffer.byteLength)
      (freed ??= []).push(bytes.buffer as ArrayBuffer)
  }
  try {
    if (freed !== undefined) closedPort.postMessage(undefined, freed)
  } catch {
    // Node.js may mark a buffer as not transferable, and the garbage collector then frees it as usual
  }
}

/**
 * A copy in memory of its own. One from Node's pool would keep 8 KiB alive for as long as it is used, for example by a
 * log entry.
 */
export function copyOf(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length)
  copy.set(bytes)
  return copy
}
