/** Limits the bytes that all requests of one server hold at the same time. */
export class ByteBudget {
  readonly sizeBytesMax: number
  #heldBytes = 0

  constructor (sizeBytesMax: number) {
    this.sizeBytesMax = sizeBytesMax
  }

  /** Reserves `sizeBytes` bytes until `release` is called. Returns false, and reserves nothing, if the limit would be exceeded. */
  reserve (sizeBytes: number): boolean {
    if (this.#heldBytes + sizeBytes > this.sizeBytesMax) return false
    this.#heldBytes += sizeBytes
    return true
  }

  release (sizeBytes: number): void {
    this.#heldBytes -= sizeBytes
  }
}
