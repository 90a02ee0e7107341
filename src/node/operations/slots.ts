/** A task that waits for a permit. */
export interface Waiting {
  readonly work: (leave: () => void) => void
  /** The tasks of one queue that are in progress weigh at most 1 together, unless there is only one. */
  readonly weight: number
  /** If the task has not begun by `atMs`, `expire` calls `giveUp` instead. */
  readonly deadline?: { readonly atMs: number; giveUp(): void }
}

/** The tasks of one client. */
interface Line {
  waiting: Waiting[]
  runningCount: number
  runningWeight: number
}

/**
 * Limits how many tasks are in progress together, and so their memory. The others wait, and hold no memory but their
 * request. Clients take turns for the permits, and each client's tasks begin in their order.
 */
export class Slots {
  /** The clients' queues, in round-robin order. */
  readonly #lines = new Map<string, Line>()
  #freeCount: number
  #waitingCount = 0
  #isStarting = false

  constructor(runningMax: number) {
    this.#freeCount = runningMax
  }

  get waitingCount(): number {
    return this.#waitingCount
  }

  /**
   * Calls `work` as soon as a permit is free. `work` must call `leave` once, when it has ended.
   * @param client names the queue in which it waits
   */
  enter(waiting: Waiting, client = ''): void {
    const line = this.#lines.get(client) ?? { waiting: [], runningCount: 0, runningWeight: 0 }
    this.#lines.set(client, line)
    line.waiting.push(waiting)
    this.#waitingCount++
    this.#start()
  }

  /** Times out the tasks whose deadlines have passed. */
  expire(nowMs: number): void {
    const isLate = ({ deadline }: Waiting): boolean => deadline !== undefined && deadline.atMs <= nowMs
    const late = [...this.#lines].flatMap(([client, line]) => {
      const found = line.waiting.filter(isLate)
      line.waiting = line.waiting.filter((each) => !isLate(each))
      if (line.runningCount + line.waiting.length === 0) this.#lines.delete(client)
      return found
    })
    this.#waitingCount -= late.length
    for (const { deadline } of late) deadline?.giveUp()
    this.#start()
  }

  /** A loop and not a recursion, because thousands of tasks may end at once, as when their deadlines have passed. */
  #start(): void {
    if (this.#isStarting) return
    this.#isStarting = true
    while (this.#freeCount > 0 && this.#waitingCount > 0 && this.#startNext());
    this.#isStarting = false
  }

  #startNext(): boolean {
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

  #count(line: Line, count: 1 | -1, weight: number): void {
    this.#freeCount -= count
    line.runningCount += count
    line.runningWeight += count * weight
  }
}
