/** Limits the bytes that all requests of one server hold at the same time. */
export class ByteBudget {
  readonly sizeBytesMax: number
  #heldBytes = 0

  constructor (sizeBytesMax: number) {
    this.sizeBytesMax = sizeBytesMax
  }

  get heldBytes (): number {
    return this.#heldBytes
  }

  /** Reserves `sizeBytes` bytes until `release` is called. Returns false, and reserves nothing, if the limit would be exceeded. */
  reserve (sizeBytes: number): boolean {
    if (this.#heldBytes + sizeBytes > this.sizeBytesMax) return false
    this.#heldBytes += sizeBytes
    return true
  }

  /** Like `reserve`, but more than the limit is granted while nothing else is held. Otherwise no retry could ever succeed. */
  reserveOrTakeAll (sizeBytes: number): boolean {
    if (this.#heldBytes > 0) return this.reserve(sizeBytes)
    this.#heldBytes = sizeBytes
    return true
  }

  release (sizeBytes: number): void {
    this.#heldBytes -= sizeBytes
  }
}
