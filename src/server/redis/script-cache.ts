import { createHash } from 'node:crypto'
import type { ByteString } from '../../../protocols/kv/index.js'

/** What a script takes in memory besides its text. */
const ENTRY_BYTES = 256

/** The texts of the scripts that this node's clients have sent, by their SHA-1 in hex. */
export class ScriptCache {
  readonly #texts = new Map<string, ByteString>()
  readonly #bytesMax: number
  #bytes = 0

  /** Beyond `bytesMax`, the least recently used scripts are evicted. Clients send them again after `NOSCRIPT`. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get count(): number {
    return this.#texts.size
  }

  /** @returns the script's SHA-1 in hex */
  add(text: Buffer): string {
    const sum = createHash('sha1').update(text).digest('hex')
    if (this.get(sum) !== undefined) return sum
    this.#texts.set(sum, text.toString('latin1'))
    this.#bytes += ENTRY_BYTES + text.length
    for (const [oldest, { length }] of this.#texts) {
      if (this.#bytes <= this.#bytesMax || oldest === sum) break
      this.#texts.delete(oldest)
      this.#bytes -= ENTRY_BYTES + length
    }
    return sum
  }

  get(sum: string): ByteString | undefined {
    const text = this.#texts.get(sum)
    if (text !== undefined && this.#texts.delete(sum)) this.#texts.set(sum, text)
    return text
  }

  clear(): void {
    this.#texts.clear()
    this.#bytes = 0
  }
}
