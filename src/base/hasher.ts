/** One SHA-256 that is being computed. It is synchronous and deterministic, so code without I/O can use it. */
export interface Hasher {
  /** Keeps no reference to `bytes`. */
  update(bytes: Uint8Array): unknown
  /** May be called once. */
  digest(): Uint8Array
}
