import type { Prng } from '../../base/index.js'

/** Milliseconds between two attempts to reach the coordinator (the master of the system partition) with a question. */
const ASK_EVERY_MS = 300
/**
 * Maximum number of unanswered questions in one `OpenQuestions`. This is plenty, because operators ask one question at
 * a time.
 */
export const WAITING_MAX = 64

/**
 * Tries once to get a question answered. The answer must be passed to `OpenQuestions.settle`. If `isOverdue`, this call
 * must settle the question.
 */
export type Attempt<Question> = (id: number, question: Question, isOverdue: boolean, nowMs: number) => void

interface Asked<Question, Answer> {
  readonly question: Question
  readonly deadlineMs: number
  readonly answer: (found: Answer | undefined) => void
}

/** Questions to the coordinator, each of which is repeated until it is settled. */
export class OpenQuestions<Question, Answer> {
  readonly #attempt: Attempt<Question>
  readonly #beforeAttempts: ((nowMs: number) => void) | undefined
  readonly #asked = new Map<number, Asked<Question, Answer>>()
  /**
   * Starts at a random number. Otherwise a late answer to a question asked before a restart could match the id of a new
   * question.
   */
  #nextId: number
  #askAtMs = Infinity

  /** @param beforeAttempts is called at the start of each round of attempts, even if no question is open */
  constructor(random: Prng, attempt: Attempt<Question>, beforeAttempts?: (nowMs: number) => void) {
    this.#attempt = attempt
    this.#beforeAttempts = beforeAttempts
    this.#nextId = random.uint32()
  }

  get count(): number {
    return this.#asked.size
  }

  get nextDeadlineMs(): number {
    return this.#asked.size > 0 ? this.#askAtMs : Infinity
  }

  /** When the next round of attempts is due, whether or not a question is open. */
  get nextRoundMs(): number {
    return this.#askAtMs
  }

  /** Makes the next round of attempts due now. */
  hurry(nowMs: number): void {
    this.#askAtMs = Math.min(this.#askAtMs, nowMs)
  }

  isOpen(id: number): boolean {
    return this.#asked.has(id)
  }

  /** @param answer is called once, with undefined if too many questions wait or no answer arrives in time */
  ask(question: Question, timeoutMs: number, nowMs: number, answer: (found: Answer | undefined) => void): void {
    if (this.#asked.size >= WAITING_MAX) return answer(undefined)
    this.#asked.set(this.#nextId++, { question, deadlineMs: nowMs + timeoutMs, answer })
    this.#askAtMs = nowMs
  }

  /** Answers a question, unless it is settled already. */
  settle(id: number, found: Answer | undefined): void {
    const asked = this.#asked.get(id)
    this.#asked.delete(id)
    asked?.answer(found)
  }

  tick(nowMs: number): void {
    if (nowMs < this.#askAtMs) return
    this.#askAtMs = nowMs + ASK_EVERY_MS
    this.#beforeAttempts?.(nowMs)
    for (const [id, { question, deadlineMs }] of this.#asked) this.#attempt(id, question, nowMs >= deadlineMs, nowMs)
  }
}
