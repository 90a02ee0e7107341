import type { Timer, Timers } from '../../timers.ts'

/** The retry schedule and the id generator for the calls of one kind. */
export interface Schedule<Kept extends Call = Call> {
  readonly nextId: () => number
  /** Milliseconds between two attempts. Infinity if a call is sent only once. */
  readonly everyMs: number
  /**
   * When the first attempt of a call is made:
   * - `at-once`: when the call is opened.
   * - `deferred`: when the timers next run.
   * - `in-rounds`: all pending calls are attempted together, in rounds. Opening a call makes a round due.
   * Deadlines are only noticed in a round.
   */
  readonly startMode: 'at-once' | 'deferred' | 'in-rounds'
  /** Called before each round, even if no call is pending. */
  readonly beforeRound?: (nowMs: number) => void
  /** Selects calls to abort before their deadlines. It is checked in every turn. */
  readonly shouldAbort?: (call: Kept) => boolean
}

/** A pending RPC. */
export interface Call {
  readonly deadlineMs: number
  /** Makes one attempt to get a response. */
  attempt(id: number, nowMs: number): void
  /** Called instead of `attempt` when the call is given up without a response. By then it has been closed. */
  abort(nowMs: number): void
}

/**
 * Returns a generator of ids that count up from `first`, which should be random. Otherwise a late response to a request
 * from before a restart could match a new request.
 */
export function createIdGenerator(first: number): () => number {
  let next = first
  return () => next++
}

/** The pending calls of one kind: gives each an id, and retries it until it is closed or times out. */
export class PendingCallTable<Kept extends Call = Call> {
  readonly #schedule: Schedule<Kept>
  readonly #timer: Timer
  readonly #open = new Map<number, { readonly call: Kept; dueMs: number }>()

  constructor(name: string, timers: Timers, schedule: Schedule<NoInfer<Kept>>) {
    this.#schedule = schedule
    this.#timer = timers.add(`retry ${name}`, (nowMs) => this.#retry(nowMs))
  }

  get count(): number {
    return this.#open.size
  }

  /** In start mode `in-rounds`: makes the next round due by `atMs`. */
  expedite(atMs: number): void {
    this.#timer.startBy(atMs)
  }

  /** Registers a new outgoing RPC, and returns its id. */
  open(call: Kept, nowMs: number): number {
    const { nextId, startMode } = this.#schedule
    const id = nextId()
    const dueMs = startMode === 'at-once' ? this.#nextAttemptMs(call, nowMs) : nowMs
    this.#open.set(id, { call, dueMs })
    this.#retryBy(dueMs, nowMs)
    if (startMode === 'at-once') call.attempt(id, nowMs)
    return id
  }

  get(id: number): Kept | undefined {
    return this.#open.get(id)?.call
  }

  /** Removes a pending call, so that it is not retried. @returns the call, or undefined if it was closed already */
  close(id: number): Kept | undefined {
    const call = this.get(id)
    this.#open.delete(id)
    if (this.#open.size === 0 && this.#schedule.beforeRound === undefined) this.#timer.stop()
    return call
  }

  /** Retries the calls that are due, and aborts those whose deadlines have passed. */
  #retry(nowMs: number): void {
    const { startMode, everyMs, beforeRound, shouldAbort } = this.#schedule
    beforeRound?.(nowMs)
    for (const [id, entry] of this.#open) {
      const { call } = entry
      if (shouldAbort?.(call) === true || nowMs >= call.deadlineMs) this.close(id)?.abort(nowMs)
      else if (startMode === 'in-rounds' || nowMs >= entry.dueMs) {
        entry.dueMs = startMode === 'in-rounds' ? nowMs + everyMs : this.#nextAttemptMs(call, nowMs)
        call.attempt(id, nowMs)
      }
    }
    for (const { dueMs } of this.#open.values()) this.#retryBy(dueMs, nowMs)
  }

  #retryBy(dueMs: number, nowMs: number): void {
    this.#timer.startBy(this.#schedule.shouldAbort === undefined ? dueMs : Math.min(dueMs, nowMs), dueMs)
  }

  #nextAttemptMs({ deadlineMs }: Call, nowMs: number): number {
    return Math.min(deadlineMs, nowMs + this.#schedule.everyMs)
  }
}
