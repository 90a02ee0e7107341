/**
 * Bounds the memory of composed values. A command of a few bytes, such as `APPEND` or `COPY`, can make a value of 1
 * MiB, which stays in memory until the store has answered. The budget for commands knows nothing of that.
 */
export class ComposingRoom {
  readonly #bytesMax: number
  #heldBytes = 0
  readonly #waiting: Array<{ readonly bytes: number; readonly resume: () => void }> = []

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /**
   * Takes room, which `release` has to give back. The last taker may go beyond the limit.
   * @returns false if there is none now. It is then taken later, in the order of these calls, and `resume` is called
   */
  take(bytes: number, resume: () => void): boolean {
    const isFree = this.#waiting.length === 0 && this.#heldBytes < this.#bytesMax
    if (isFree) this.#heldBytes += bytes
    else this.#waiting.push({ bytes, resume })
    return isFree
  }

  release(bytes: number): void {
    this.#heldBytes -= bytes
    while (this.#heldBytes < this.#bytesMax) {
      const next = this.#waiting.shift()
      if (next === undefined) return
      this.#heldBytes += next.bytes
      next.resume()
    }
  }
}
