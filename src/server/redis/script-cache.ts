import { hash } from 'node:crypto'
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { orElse } from '../../base/index.ts'
import { VALUE_BYTES_MAX } from '../../ports/index.ts'
import type { LoadedScripts } from '../../ports/index.ts'
import type { MapScript } from '../../../protocols/cluster/index.ts'
import type { ByteString } from '../../../protocols/kv/index.ts'

/** What a script takes in memory besides its text. */
const ENTRY_BYTES = 256

const sumOf = (text: Buffer): string => hash('sha1', text)

/**
 * The texts of scripts, by their SHA-1 in hex: those that this node's clients have sent, and those in the cluster map.
 */
export class ScriptCache {
  readonly #texts = new Map<string, ByteString>()
  readonly #bytesMax: number
  readonly #readLoaded: () => LoadedScripts | undefined
  #bytes = 0
  /** The last result of `#readLoaded`, and its scripts by their SHA-1. */
  #loaded: LoadedScripts | undefined
  #replicated = new Map<string, MapScript>()

  /**
   * @param bytesMax beyond it, the least recently used texts are evicted
   * @param readLoaded `NodeApi.loadedScripts`
   */
  constructor(bytesMax: number, readLoaded: () => LoadedScripts | undefined) {
    this.#bytesMax = bytesMax
    this.#readLoaded = readLoaded
  }

  get count(): number {
    this.#followMap()
    return this.#texts.size + [...this.#replicated.keys()].filter((sum) => !this.#texts.has(sum)).length
  }

  /** Caches a script at this node only. @returns its SHA-1 in hex */
  add(text: Buffer): string {
    const sum = sumOf(text)
    this.#followMap()
    if (this.#touch(sum) === undefined) this.#insert(sum, text)
    return sum
  }

  has(sum: string): boolean {
    this.#followMap()
    return this.#texts.has(sum) || this.#replicated.has(sum)
  }

  get(sum: string): ByteString | undefined {
    this.#followMap()
    return this.#touch(sum) ?? this.#decompress(sum)
  }

  /** Converts a script to its form in the cluster map. */
  compress(text: Buffer): MapScript {
    const sum = sumOf(text)
    // The copy does not retain zlib's output buffer of 16 KiB.
    return this.#replicated.get(sum) ?? { sum, deflated: new Uint8Array(deflateRawSync(text)) }
  }

  /** Forgets the scripts that only this node has. */
  clear(): void {
    this.#texts.clear()
    this.#bytes = 0
  }

  #followMap(): void {
    const loaded = this.#readLoaded()
    if (loaded === this.#loaded || loaded === undefined) return
    if (loaded.scriptsFlushedEpoch !== this.#loaded?.scriptsFlushedEpoch) this.clear()
    this.#loaded = loaded
    this.#replicated = new Map(loaded.scripts?.map((script) => [script.sum, script]))
  }

  #touch(sum: string): ByteString | undefined {
    const text = this.#texts.get(sum)
    if (text !== undefined && this.#texts.delete(sum)) this.#texts.set(sum, text)
    return text
  }

  #decompress(sum: string): ByteString | undefined {
    const script = this.#replicated.get(sum)
    if (script === undefined) return undefined
    // A faulty peer may have sent other bytes. The client then sends the text after `NOSCRIPT`.
    const text = orElse(undefined, () => inflateRawSync(script.deflated, { maxOutputLength: VALUE_BYTES_MAX }))
    return text !== undefined && sumOf(text) === sum ? this.#insert(sum, text) : undefined
  }

  #insert(sum: string, bytes: Buffer): ByteString {
    const text = bytes.toString('latin1')
    this.#texts.set(sum, text)
    this.#bytes += ENTRY_BYTES + text.length
    for (const [oldest, { length }] of this.#texts) {
      if (this.#bytes <= this.#bytesMax || oldest === sum) break
      this.#texts.delete(oldest)
      this.#bytes -= ENTRY_BYTES + length
    }
    return text
  }
}
