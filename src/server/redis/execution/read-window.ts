import type { Attempt } from './batch.js'

/** The reads of one connection that are under way are expected to bring at most this many bytes. */
const WINDOW_BYTES = 4 * 1024 * 1024
/** What a read is expected to bring until one has ended. So 16 begin at once. */
const FIRST_GUESS_BYTES = WINDOW_BYTES / 16

interface Reader {
  resume(): void
}

/**
 * Limits how many reads of one connection are under way. If a pipeline asked for hundreds of large values at once, they
 * would fill the connections between the nodes, and all would miss their deadline together. Sizes are guessed from the
 * last replies, and a few small ones open the window wide.
 */
export class ReadWindow {
  readonly #underWay = new Set<Reader>()
  readonly #waiting: Reader[] = []
  #guessBytes = FIRST_GUESS_BYTES
  #isWaking = false

  /** Whether the read may begin. If so, `ended` must follow. If not, the reader is resumed later, and asks again. */
  enters(reader: Reader): boolean {
    if (this.#isOpen) this.#underWay.add(reader)
    else this.#waiting.push(reader)
    return this.#underWay.has(reader)
  }

  /**
   * Ignores a reader that has not entered. A failure opens the window: the others must not wait for their timeouts a
   * few at a time.
   */
  ended(reader: Reader, { outcome, fetchedBytes }: Attempt): void {
    if (!this.#underWay.delete(reader)) return
    if (outcome.kind === 'failed') this.#guessBytes = 0
    else if (fetchedBytes !== undefined) this.#guessBytes = Math.max(fetchedBytes, this.#guessBytes / 2)
    if (this.#isWaking) return
    this.#isWaking = true
    while (this.#isOpen && this.#waiting.length > 0) this.#waiting.shift()?.resume()
    this.#isWaking = false
  }

  /** The connection has nothing left to do. Its next pipeline may be about other values. */
  forget(): void {
    this.#guessBytes = FIRST_GUESS_BYTES
  }

  get #isOpen(): boolean {
    return this.#underWay.size * this.#guessBytes < WINDOW_BYTES
  }
}
