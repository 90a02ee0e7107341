import type { Holder } from '../../ports/index.js'

interface Waiting {
  readonly work: (leave: () => void) => void
  readonly weight: number
}

/** The work of one client. */
interface Line {
  readonly waiting: Waiting[]
  runningCount: number
  runningWeight: number
}

/**
 * Limits how many pieces of work are in progress together, and so their memory. The others wait, and hold no memory but their request. Clients take
 * turns for the slots, and each client's pieces begin in their order.
 */
export class Slots {
  /** In the order of their next turns. */
  readonly #lines = new Map<Holder | undefined, Line>()
  #freeCount: number
  #waitingCount = 0
  #isStarting = false

  constructor (runningMax: number) {
    this.#freeCount = runningMax
  }

  get waitingCount (): number {
    return this.#waitingCount
  }

  /**
   * Calls `work` as soon as a slot is free. It has to call `leave` once, when it has ended.
   * @param weight a client's pieces in progress weigh at most 1 together, unless there is only one
   */
  enter (work: (leave: () => void) => void, client?: Holder, weight = 0): void {
    const line = this.#lines.get(client) ?? { waiting: [], runningCount: 0, runningWeight: 0 }
    this.#lines.set(client, line)
    line.waiting.push({ work, weight })
    this.#waitingCount++
    this.#start()
  }

  /** A loop and not a recursion, because thousands of pieces may end at once, as when their deadlines have passed. */
  #start (): void {
    if (this.#isStarting) return
    this.#isStarting = true
    while (this.#freeCount > 0 && this.#waitingCount > 0 && this.#startNext());
    this.#isStarting = false
  }

  #startNext (): boolean {
    for (const [client, line] of this.#lines) {
      const [next] = line.waiting
      if (next === undefined || (line.runningCount > 0 && line.runningWeight + next.weight > 1)) continue
      line.waiting.shift()
      this.#waitingCount--
      this.#lines.delete(client)
      this.#lines.set(client, line)
      this.#count(line, 1, next.weight)
      next.work(() => {
        this.#count(line, -1, next.weight)
        if (line.runningCount + line.waiting.length === 0) this.#lines.delete(client)
        this.#start()
      })
      return true
    }
    return false
  }

  #count (line: Line, count: 1 | -1, weight: number): void {
    this.#freeCount -= count
    line.runningCount += count
    line.runningWeight += count * weight
  }
}
