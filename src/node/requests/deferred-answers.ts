import type { Scheduler } from '../../ports/index.js'
import type { Answered, Asked, RequestMeter } from './request-meter.js'

/**
 * Defers responses to clients to the end of the turn: each response is a system call, and disk and network work should
 * start first.
 */
export class DeferredAnswers {
  /** The requests of the current turn are timed from here. */
  arrivedMs = 0
  readonly #meter: RequestMeter
  #answers: Array<Answered & { readonly tell: (answer: never) => void }> = []

  constructor(meter: RequestMeter) {
    this.#meter = meter
  }

  /** Wraps `tell` so that it receives the response to `asked` at the end of the turn. */
  deferred<Answer>(tell: (answer: Answer) => void, asked: Asked): (answer: Answer) => void {
    const { arrivedMs } = this
    return (answer) => {
      this.#answers.push({ tell, answer, asked, arrivedMs })
    }
  }

  /** Delivers the deferred responses. To be called at the end of each turn. */
  deliver(
    { scheduler, stopwatch }: { readonly scheduler: Scheduler; readonly stopwatch?: () => number },
    nowMs: number
  ): void {
    if (this.#answers.length === 0) return
    const answers = this.#answers
    this.#answers = []
    this.#meter.record(answers, stopwatch?.() ?? nowMs)
    scheduler.whenSent(() => {
      for (const { tell, answer } of answers) tell(answer as never)
    })
  }
}
