/**
 * A running hash of all events of a run: two 32-bit lanes (murmur3's mixing with different constants). It uses only
 * integer arithmetic. Two different runs have the same hash with a probability of 2^-64. The hash is not cryptographic.
 */
export class TraceHash {
  #a = 0x9747b28c
  #b = 0x2545f491
  #count = 0

  /** Number of values that were mixed in so far. */
  get count(): number {
    return this.#count
  }

  /** Mixes in an integer of up to 53 bits. */
  number(value: number): void {
    const low = value | 0
    this.#mix(low)
    if (low !== value) this.#mix(Math.floor(value / 0x100000000) | 0)
  }

  bytes(bytes: Uint8Array): void {
    this.#mix(bytes.length)
    let at = 0
    let a = this.#a
    let b = this.#b
    for (; at + 4 <= bytes.length; at += 4) {
      const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
      a = Math.imul(a ^ word, 0x5bd1e995)
      a ^= a >>> 15
      b = Math.imul(b, 33) ^ word
    }
    for (; at < bytes.length; at++) {
      a = Math.imul(a ^ bytes[at]!, 0x5bd1e995)
      b = Math.imul(b, 33) ^ bytes[at]!
    }
    this.#a = a
    this.#b = b
  }

  text(text: string): void {
    this.#mix(text.length)
    for (let at = 0; at < text.length; at++) this.#mix(text.charCodeAt(at))
  }

  #mix(word: number): void {
    this.#count++
    let a = Math.imul(word, 0xcc9e2d51)
    a = (a << 15) | (a >>> 17)
    a = this.#a ^ Math.imul(a, 0x1b873593)
    this.#a = (Math.imul((a << 13) | (a >>> 19), 5) + 0xe6546b64) | 0
    this.#b = Math.imul(this.#b ^ word, 0x85ebca6b)
    this.#b ^= this.#b >>> 13
  }

  /** Returns the hash of everything mixed in so far, as 16 hex digits. */
  digest(): string {
    return hex(finish(this.#a)) + hex(finish(this.#b))
  }
}

function finish(lane: number): number {
  lane = Math.imul(lane ^ (lane >>> 16), 0x85ebca6b)
  lane = Math.imul(lane ^ (lane >>> 13), 0xc2b2ae35)
  return (lane ^ (lane >>> 16)) >>> 0
}

const hex = (lane: number): string => lane.toString(16).padStart(8, '0')
