/** Limits how many pieces of work are in progress together, and so their memory. The others wait in order, and hold no memory but their request. */
export class Slots {
  readonly #waitingMax: number
  readonly #waiting: Array<(leave: () => void) => void> = []
  #freeCount: number
  #isStarting = false

  constructor ({ runningMax, waitingMax }: { readonly runningMax: number, readonly waitingMax: number }) {
    this.#freeCount = runningMax
    this.#waitingMax = waitingMax
  }

  /**
   * Calls `work` as soon as a slot is free. It has to call `leave` once, when it has ended.
   * @returns false if too much work is waiting. `work` is then never called
   */
  enter (work: (leave: () => void) => void): boolean {
    if (this.#waiting.length >= this.#waitingMax) return false
    this.#waiting.push(work)
    this.#start()
    return true
  }

  readonly #leave = (): void => {
    this.#freeCount++
    this.#start()
  }

  /** A loop and not a recursion, because thousands of pieces may end at once, as when their deadlines have passed. */
  #start (): void {
    if (this.#isStarting) return
    this.#isStarting = true
    while (this.#freeCount > 0 && this.#waiting.length > 0) {
      this.#freeCount--
      this.#waiting.shift()?.(this.#leave)
    }
    this.#isStarting = false
  }
}
