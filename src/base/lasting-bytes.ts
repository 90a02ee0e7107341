import { viewOf } from '../../protocols/types/index.js'

/** The size of Node's own pool. Buffers of half this size are not pooled. */
const SLAB_BYTES = 8 * 1024

let slab = Buffer.alloc(0)
let usedBytes = 0

/**
 * The same bytes, for a caller that keeps them for seconds. A small `Buffer` keeps its whole piece of Node's pool
 * alive, with all the requests and frames that have passed through it, and then only a full garbage collection frees
 * that. So small ones are copied to a pool of their own.
 */
export function lastingBytes(bytes: Uint8Array): Uint8Array {
  if (bytes.length >= SLAB_BYTES / 2) return bytes
  if (usedBytes + bytes.length > slab.length) {
    slab = Buffer.allocUnsafeSlow(SLAB_BYTES)
    usedBytes = 0
  }
  const copy = viewOf(slab.buffer, usedBytes, bytes.length)
  copy.set(bytes)
  usedBytes += bytes.length
  return copy
}
