import { copyBuffers } from './resp/copy-buffers.js'

/** What each chunk is assumed to take in memory besides its bytes. */
const CHUNK_OVERHEAD_BYTES = 256

/** The bytes that all connections have read ahead. */
export interface ReadAheadBudget {
  readonly bytesMax: number
  heldBytes: number
}

/**
 * Input of one connection that is kept unparsed, because there is no capacity for the replies. Synchronous clients,
 * such as redis-py, write a whole pipeline before they read. If their socket were paused then, both sides would wait
 * for each other. Commands are often far smaller than their replies.
 */
export class ReadAheadBuffer {
  heldBytes = 0
  readonly #budget: ReadAheadBudget
  readonly #chunks: Buffer[] = []

  constructor(budget: ReadAheadBudget) {
    this.#budget = budget
  }

  get canGrow(): boolean {
    return this.#budget.heldBytes < this.#budget.bytesMax
  }

  add(chunk: Buffer): void {
    this.#chunks.push(...copyBuffers([chunk]))
    this.#hold(chunk.length + CHUNK_OVERHEAD_BYTES)
  }

  /** Removes the oldest chunk. */
  take(): Buffer | undefined {
    const chunk = this.#chunks.shift()
    if (chunk !== undefined) this.#hold(-chunk.length - CHUNK_OVERHEAD_BYTES)
    return chunk
  }

  clear(): void {
    this.#chunks.length = 0
    this.#hold(-this.heldBytes)
  }

  #hold(bytes: number): void {
    this.heldBytes += bytes
    this.#budget.heldBytes += bytes
  }
}
