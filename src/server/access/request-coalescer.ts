import type { TimeSliceScheduler } from './time-slice.ts'

/** Returns the shared result, or throws its error. */
export type Outcome<Result> = () => Result

/** Schedules a connection's work in time slices. `ConnectionPermit` implements this interface. */
interface Turns {
  awaitSlice(resume: () => void, ifLate: 'wait'): void
  inTurn(step: () => void): void
}

interface Round {
  outcome?: Outcome<unknown>
  /** The requests that have had their turn, and wait for the outcome. */
  readonly waiting: Array<(outcome: Outcome<unknown>) => void>
}

/**
 * Computes a report, such as the member list, once for all concurrent requests, like a group commit. Each request waits
 * in the scheduler that shares CPU time between clients, and the first one to run begins the computation. Requests that
 * arrive after that share the next computation, so no result is older than its request.
 */
export class RequestCoalescer {
  readonly #slice: TimeSliceScheduler
  /** By key, the rounds whose computation has not begun yet. New requests can still join them. */
  readonly #gathering = new Map<string, Round>()

  constructor(slice: TimeSliceScheduler) {
    this.#slice = slice
  }

  /**
   * Requests a result that is computed once for all concurrent requests with the same `key`.
   * @param key the same for all requests that may get the same result
   * @param callback is called when the time-slice scheduler gives this connection a turn
   */
  request<Result>(
    turns: Turns,
    key: string,
    compute: () => Result | Promise<Result>,
    callback: (outcome: Outcome<Result>) => void
  ): void {
    const round = this.#gathering.getOrInsert(key, { waiting: [] })
    const tell = callback as (outcome: Outcome<unknown>) => void
    turns.awaitSlice(() => {
      this.#slice.run(() => {
        if (this.#gathering.get(key) === round) this.#begin(key, round, compute)
        if (round.outcome !== undefined) tell(round.outcome)
        else round.waiting.push((outcome) => turns.inTurn(() => tell(outcome)))
      })
    }, 'wait')
  }

  #begin(key: string, round: Round, compute: () => unknown): void {
    this.#gathering.delete(key)
    const end = (outcome: Outcome<unknown>): void => {
      round.outcome = outcome
      for (const tell of round.waiting) tell(outcome)
    }
    const fail = (thrown: unknown): void => {
      end(() => {
        throw thrown
      })
    }
    try {
      const result = compute()
      if (result instanceof Promise) result.then((value: unknown) => end(() => value), fail)
      else end(() => result)
    } catch (thrown) {
      fail(thrown)
    }
  }
}
