/** The keys of `npm run bench -- bulk`. They are the same in every run and for every system. */
import { createCipheriv, createHash } from 'node:crypto'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../process/processes.js'
import { VALUE_BYTES } from '../../support/wrk.js'

export const PREFIX = 'key:'
export const DIGIT_COUNT = 8
const CHUNK_KEY_COUNT = 10_000

/** The keys' order is that of their numbers. */
export const keyOf = (number: number): string => PREFIX + String(number).padStart(DIGIT_COUNT, '0')

export interface Pair {
  readonly key: string
  readonly value: Buffer
}

/** The number and the hash of keys with their values, in the order in which they were added. */
export class Digest {
  readonly #hash = createHash('sha1')
  #count = 0

  add({ key, value }: Pair): void {
    this.#hash.update(key).update(value)
    this.#count++
  }

  get text(): string {
    return `${this.#count} keys with the hash ${this.#hash.copy().digest('hex')}`
  }
}

const FORMATS = {
  ndjson: ({ key, value }: Pair) => `{"key":"${key}","value":"${value.toString('base64')}","encoding":"base64"}\n`,
  resp: ({ key, value }: Pair) =>
    `*3\r\n$3\r\nSET\r\n$${key.length}\r\n${key}\r\n$${value.length}\r\n${value.toString('latin1')}\r\n`
}

export class Input {
  readonly keyCount: number
  /** The `Digest` of all keys. */
  readonly digest: string
  readonly #values: Buffer
  readonly #files = new Map<string, string>()

  constructor(keyCount: number) {
    this.keyCount = keyCount
    // A cipher is a fast source of bytes that repeat from run to run, and that no system can compress.
    const zeros = Buffer.alloc(16)
    this.#values = createCipheriv('aes-128-ctr', zeros, zeros).update(Buffer.alloc(keyCount * VALUE_BYTES))
    const digest = new Digest()
    for (let number = 0; number < keyCount; number++) digest.add(this.pair(number))
    this.digest = digest.text
  }

  pair(number: number): Pair {
    return { key: keyOf(number), value: this.#values.subarray(number * VALUE_BYTES, (number + 1) * VALUE_BYTES) }
  }

  /** Up to `count` keys, from the one with the number `first` on. */
  pairs(first: number, count: number): Pair[] {
    return Array.from({ length: Math.min(count, this.keyCount - first) }, (_, at) => this.pair(first + at))
  }

  /** The path of a file with all keys. The first call writes it. */
  file(format: keyof typeof FORMATS): string {
    const known = this.#files.get(format)
    if (known !== undefined) return known
    const path = join(temporaryDirectory(), `keys.${format}`)
    for (let first = 0; first < this.keyCount; first += CHUNK_KEY_COUNT)
      appendFileSync(path, this.pairs(first, CHUNK_KEY_COUNT).map(FORMATS[format]).join(''), 'latin1')
    this.#files.set(format, path)
    return path
  }
}
