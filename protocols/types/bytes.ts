import { Buffer } from 'node:buffer'

/** A sequence of bytes that lies in several buffers. */
export interface ByteParts {
  readonly parts: readonly Uint8Array[]
  /** The total size of all parts, in bytes. */
  readonly length: number
}

/** A sequence of bytes in one buffer, or in several. */
export type Bytes = Uint8Array | ByteParts

/** Returns the bytes in one buffer. They are only copied if they span several. `Buffer.concat` is slower. */
export function concatBytes(bytes: Bytes): Uint8Array {
  if (bytes instanceof Uint8Array) return bytes
  const all = Buffer.allocUnsafe(bytes.length)
  let at = 0
  for (const part of bytes.parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}
