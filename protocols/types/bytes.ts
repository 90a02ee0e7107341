/** A sequence of bytes that lies in several buffers. */
export interface ByteParts {
  readonly parts: readonly Uint8Array[]
  /** The total size of all parts, in bytes. */
  readonly length: number
}

/** A sequence of bytes in one buffer, or in several. */
export type Bytes = Uint8Array | ByteParts

/** Returns the bytes in one buffer. They are only copied if they span several. */
export const concatBytes = (bytes: Bytes): Uint8Array =>
  bytes instanceof Uint8Array ? bytes : Buffer.concat(bytes.parts, bytes.length)
