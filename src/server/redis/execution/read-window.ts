import { Semaphore } from '../../../base/index.js'
import type { Waiter } from '../../../base/index.js'
import type { Attempt } from './batch.js'

/** The reads of one connection that are under way are expected to bring at most this many bytes. */
const WINDOW_BYTES = 4 * 1024 * 1024
/** What a read is expected to bring until one has ended. So 16 begin at once. */
const FIRST_GUESS_BYTES = WINDOW_BYTES / 16

/**
 * Limits how many reads of one connection are under way. If a pipeline asked for hundreds of large values at once, they
 * would fill the connections between the nodes, and all would miss their deadline together. Sizes are guessed from the
 * last replies, and a few small ones open the window wide. Writes that return stored data, such as pops, count as
 * reads.
 */
export class ReadWindow {
  readonly #underWay = new Set<Waiter>()
  #guessBytes = FIRST_GUESS_BYTES
  readonly #window = new Semaphore(() => this.#underWay.size * this.#guessBytes < WINDOW_BYTES)

  /** Whether the read may begin. If so, `ended` must follow. If not, the reader is resumed later, and asks again. */
  enters(reader: Waiter): boolean {
    if (this.#window.fits(0)) this.#underWay.add(reader)
    else this.#window.acquire(0, reader)
    return this.#underWay.has(reader)
  }

  /**
   * Ignores a reader that has not entered. A failure opens the window: the others must not wait for their timeouts a
   * few at a time.
   */
  ended(reader: Waiter, { outcome, fetchedBytes }: Attempt): void {
    if (!this.#underWay.delete(reader)) return
    if (outcome.kind === 'failed') this.#guessBytes = 0
    else if (fetchedBytes !== undefined) this.#guessBytes = Math.max(fetchedBytes, this.#guessBytes / 2)
    this.#window.wake()
  }

  /** The connection has nothing left to do. Its next pipeline may be about other values. */
  forget(): void {
    this.#guessBytes = FIRST_GUESS_BYTES
  }
}
