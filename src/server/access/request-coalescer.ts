import type { TimeSliceScheduler } from './time-slice.js'

/** Returns the result of the work, or throws its error. */
export type Outcome<Result> = () => Result

/** Schedules a connection's work in time slices. `ConnectionPermit` implements this interface. */
interface Turns {
  awaitSlice(resume: () => void, ifLate: 'wait'): void
  inTurn(step: () => void): void
}

interface Round {
  outcome?: Outcome<unknown>
  /** The callbacks that wait for this round's outcome. Undefined until the work has begun. */
  waiting?: Array<(outcome: Outcome<unknown>) => void>
}

/**
 * Computes a report once for all concurrent requests, as a group commit writes once. Each request waits for its own
 * turn, and the first to be scheduled begins the work. Later requests form the next round, so no result is older than
 * its request.
 */
export class RequestCoalescer {
  readonly #slice: TimeSliceScheduler
  /** The rounds whose work has not begun. */
  readonly #gathering = new Map<string, Round>()

  constructor(slice: TimeSliceScheduler) {
    this.#slice = slice
  }

  /**
   * @param key the same for all requests that may get the same result
   * @param callback is called in a turn of this connection
   */
  request<Result>(
    turns: Turns,
    key: string,
    compute: () => Result | Promise<Result>,
    callback: (outcome: Outcome<Result>) => void
  ): void {
    const round = this.#gathering.get(key) ?? {}
    this.#gathering.set(key, round)
    const tell = callback as (outcome: Outcome<unknown>) => void
    turns.awaitSlice(() => {
      this.#slice.run(() => {
        if (round.waiting === undefined) this.#begin(key, round, compute)
        if (round.outcome !== undefined) tell(round.outcome)
        else
          round.waiting?.push((outcome) => {
            turns.inTurn(() => {
              tell(outcome)
            })
          })
      })
    }, 'wait')
  }

  #begin(key: string, round: Round, compute: () => unknown): void {
    this.#gathering.delete(key)
    const waiting: Round['waiting'] = (round.waiting = [])
    const end = (outcome: Outcome<unknown>): void => {
      round.outcome = outcome
      for (const tell of waiting) tell(outcome)
    }
    const fail = (thrown: unknown): void => {
      end(() => {
        throw thrown
      })
    }
    try {
      const result = compute()
      if (result instanceof Promise)
        result.then((value: unknown) => {
          end(() => value)
        }, fail)
      else end(() => result)
    } catch (thrown) {
      fail(thrown)
    }
  }
}
