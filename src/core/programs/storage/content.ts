import { keyText } from '../../../base/index.js'
import type { ByteString, Patch } from '../../../../protocols/kv/index.js'
import { COST } from '../work.js'
import type { Work } from '../work.js'
import { bytesOf } from './byte-strings.js'

/** A patch that keeps fewer bytes is not worth the read that it costs each replica. */
const KEPT_BYTES_MIN = 48
const NO_BYTES = new Uint8Array(0)

/** The bytes of a record, which never change. Stored ones are read when they are first used. */
export class Content {
  readonly length: number
  #text: ByteString | undefined
  readonly #read: (() => Uint8Array) | undefined

  constructor(length: number, text: ByteString | undefined, read?: () => Uint8Array) {
    this.length = length
    this.#text = text
    this.#read = read
  }

  static of(text: ByteString): Content {
    return new Content(text.length, text)
  }

  /**
   * Each use counts as work, because its bytes are then compared or copied.
   * @param usedBytes how many of them the caller compares at most. Reading them from the disk counts in full
   * @throws what reading throws, and {LimitError}
   */
  text(work: Work, usedBytes = this.length): ByteString {
    work.spend(COST.byte * (this.#text === undefined ? this.length : Math.min(this.length, usedBytes)))
    return (this.#text ??= keyText((this.#read as () => Uint8Array)()))
  }

  /** How to make these bytes, which are not stored ones, of `before`. Only bytes that were read are relied on. */
  patchFrom(before: Content | undefined): Patch {
    if (before === this) return { keptStart: this.length, keptEnd: 0, bytes: NO_BYTES }
    const text = this.#text as ByteString
    const old = (before === undefined ? undefined : before.#text) ?? ''
    const shorter = Math.min(old.length, text.length)
    if (shorter >= KEPT_BYTES_MIN) {
      const keptStart = longest(shorter, (from, to) => old.slice(from, to) === text.slice(from, to))
      const keptEnd = longest(
        shorter - keptStart,
        (from, to) => old.slice(old.length - to, old.length - from) === text.slice(text.length - to, text.length - from)
      )
      if (keptStart + keptEnd >= KEPT_BYTES_MIN)
        return { keptStart, keptEnd, bytes: bytesOf(text.slice(keptStart, text.length - keptEnd)) }
    }
    return { keptStart: 0, keptEnd: 0, bytes: bytesOf(text) }
  }
}

/** The length of the run that two strings share. Comparing halves is quicker than comparing character by character. */
function longest(lengthMax: number, isEqual: (from: number, to: number) => boolean): number {
  let low = 0
  for (let high = lengthMax; low < high;) {
    const middle = (low + high + 1) >>> 1
    if (isEqual(low, middle)) low = middle
    else high = middle - 1
  }
  return low
}
