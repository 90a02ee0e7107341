/** One SHA-256 that is being computed. It is synchronous and deterministic, so code without I/O can use it. */
export interface Hasher {
  /** Adds `bytes` to the hash, without retaining them. */
  update(bytes: Uint8Array): unknown
  /** Returns the hash. May be called only once. */
  digest(): Uint8Array
}
