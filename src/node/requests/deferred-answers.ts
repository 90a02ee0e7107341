import type { Scheduler } from '../../ports/index.js'

/** Defers answers to clients to the end of the turn: each answer is a system call, and disk and network work should start first. */
export class DeferredAnswers {
  #answers: Array<{ readonly tell: (answer: never) => void, readonly answer: unknown }> = []

  /** Returns a callback that passes its answer to `tell` once the turn is over. */
  deferred<Answer> (tell: (answer: Answer) => void): (answer: Answer) => void {
    return (answer) => { this.#answers.push({ tell, answer }) }
  }

  /** To be called at the end of each turn. */
  deliver (scheduler: Scheduler): void {
    if (this.#answers.length === 0) return
    const answers = this.#answers
    this.#answers = []
    scheduler.whenSent(() => { for (const { tell, answer } of answers) tell(answer as never) })
  }
}
