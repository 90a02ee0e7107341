import type { Semaphore } from '../../../base/index.ts'

/** Larger requests are left to node:http. Every route that is parsed here allows a body of this size. */
const REQUEST_BYTES_MAX = 256 * 1024
/**
 * The fast HTTP parser hands a request to node:http if it takes longer than this many ms to arrive. node:http can
 * reject a request by its headers alone, and has timeouts.
 */
const ARRIVAL_MS_MAX = 50

/** Collects a request that takes several reads, in one buffer of its announced size. */
export class LargeRequestBuffer {
  readonly #budget: Semaphore
  readonly #bytes: Buffer
  readonly #timer: NodeJS.Timeout
  #immediate: NodeJS.Immediate | undefined
  #length = 0

  static fits(budget: Semaphore, sizeBytes: number): boolean {
    return sizeBytes <= REQUEST_BYTES_MAX && budget.fits(sizeBytes)
  }

  /**
   * Allocates the buffer for a request of `sizeBytes`, and charges it to `budget`. The caller must call `end` to
   * release it.
   * @param onSlow called if `end` is not called within `ARRIVAL_MS_MAX`
   */
  constructor(budget: Semaphore, sizeBytes: number, onSlow: () => void) {
    this.#budget = budget
    budget.take(sizeBytes)
    this.#bytes = Buffer.allocUnsafeSlow(sizeBytes)
    // `setImmediate` lets pending input be read before `onSlow`, so that a busy process does not make the client look
    // slow.
    this.#timer = setTimeout(() => {
      this.#immediate = setImmediate(onSlow)
    }, ARRIVAL_MS_MAX)
  }

  get isComplete(): boolean {
    return this.#length === this.#bytes.length
  }

  /** @returns all input so far, including any bytes beyond the end of the request */
  add(chunk: Buffer): Buffer {
    const copiedBytes = chunk.copy(this.#bytes, this.#length)
    this.#length += copiedBytes
    return copiedBytes === chunk.length
      ? this.#bytes.subarray(0, this.#length)
      : Buffer.concat([this.#bytes, chunk.subarray(copiedBytes)])
  }

  end(): void {
    clearTimeout(this.#timer)
    clearImmediate(this.#immediate)
    this.#budget.release(this.#bytes.length)
  }
}
