/** A task that waits for a permit. */
export interface QueuedTask {
  readonly work: (release: () => void) => void
  /**
   * The task's share of its queue's capacity. The weights of a queue's running tasks add up to at most 1, unless only
   * one is running.
   */
  readonly weight: number
  /** If the task has not begun by `atMs`, `expire` calls `onTimeout` instead. */
  readonly deadline?: { readonly atMs: number; onTimeout(): void }
}

/** The tasks of one client. */
interface ClientQueue {
  waiting: QueuedTask[]
  runningCount: number
  runningWeight: number
}

/**
 * Limits how many tasks are in progress together, and so their memory. The others wait, and hold no memory but their
 * request. Clients take turns for the permits, and each client's tasks begin in their order.
 */
export class FairLimiter {
  /** The clients' queues, in round-robin order. */
  readonly #queues = new Map<string, ClientQueue>()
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
   * Calls `work` as soon as a permit is free. `work` must call `release` once, when it has ended.
   * @param client names the queue in which it waits
   */
  enter(waiting: QueuedTask, client = ''): void {
    const queue = this.#queues.get(client) ?? { waiting: [], runningCount: 0, runningWeight: 0 }
    this.#queues.set(client, queue)
    queue.waiting.push(waiting)
    this.#waitingCount++
    this.#start()
  }

  /** Times out the tasks whose deadlines have passed. */
  expire(nowMs: number): void {
    const isLate = ({ deadline }: QueuedTask): boolean => deadline !== undefined && deadline.atMs <= nowMs
    const late = [...this.#queues].flatMap(([client, queue]) => {
      const found = queue.waiting.filter(isLate)
      queue.waiting = queue.waiting.filter((each) => !isLate(each))
      if (queue.runningCount + queue.waiting.length === 0) this.#queues.delete(client)
      return found
    })
    this.#waitingCount -= late.length
    for (const { deadline } of late) deadline?.onTimeout()
    this.#start()
  }

  /**
   * Starts waiting tasks while permits are free. It loops instead of recursing, because thousands of tasks may end at
   * once, as when their deadlines have passed.
   */
  #start(): void {
    if (this.#isStarting) return
    this.#isStarting = true
    while (this.#freeCount > 0 && this.#waitingCount > 0 && this.#startNext());
    this.#isStarting = false
  }

  #startNext(): boolean {
    for (const [client, queue] of this.#queues) {
      const [next] = queue.waiting
      if (next === undefined || (queue.runningCount > 0 && queue.runningWeight + next.weight > 1)) continue
      queue.waiting.shift()
      this.#waitingCount--
      this.#queues.delete(client)
      this.#queues.set(client, queue)
      this.#count(queue, 1, next.weight)
      next.work(() => {
        this.#count(queue, -1, next.weight)
        if (queue.runningCount + queue.waiting.length === 0) this.#queues.delete(client)
        this.#start()
      })
      return true
    }
    return false
  }

  #count(queue: ClientQueue, count: 1 | -1, weight: number): void {
    this.#freeCount -= count
    queue.runningCount += count
    queue.runningWeight += count * weight
  }
}
