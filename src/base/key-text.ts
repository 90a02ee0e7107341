/**
 * Reusable arrays of character codes, one for each length of a short key. Building the string from such an array takes
 * half as long as the call into C++ that longer keys use.
 */
const CODES = Array.from({ length: 33 }, (_, length) => Array.from({ length }, () => 0))

/** A key's bytes as a string, one character per byte, for use as the key of a Map. */
export function keyText(key: Uint8Array): string {
  if (key.length >= CODES.length)
    return (Buffer.isBuffer(key) ? key : Buffer.from(key.buffer, key.byteOffset, key.byteLength)).toString('latin1')
  const codes = CODES[key.length]!
  for (let at = 0; at < codes.length; at++) codes[at] = key[at]!
  return String.fromCharCode.apply(undefined, codes)
}

/**
 * Hashes a text to 30 bits: FNV-1a, with its high bits mixed into the low ones. Large Redis hashes and sets are stored
 * in the order of this hash, so it must not change. Deliberate collisions make those collections slower, and evict each
 * other from a cache.
 */
export function textHash(text: string): number {
  return finishHash(fnv(text))
}

const fnvStep = (state: number, code: number): number => Math.imul(state ^ code, 0x01000193)

function fnv(text: string): number {
  let state = 0x811c9dc5 | 0
  for (let at = 0; at < text.length; at++) state = fnvStep(state, text.charCodeAt(at))
  return state
}

function finishHash(state: number): number {
  const hash = Math.imul(state ^ (state >>> 16), 0x85ebca6b)
  return (hash ^ (hash >>> 13)) >>> 2
}

/**
 * Appends a few lowercase letters and digits to `text`, such that its `textHash` is in one of 2,048 equal ranges. That
 * takes as many tries on average, of about 2 ns each.
 * @param range is taken modulo 2,048
 */
export function steerHash(text: string, range: number): string {
  for (let round = 0; ; round++) {
    const stem = text + round.toString(36)
    for (let first = 0x61, state = fnv(stem); first <= 0x7a; first++)
      for (let second = 0x61, before = fnvStep(state, first); second <= 0x7a; second++)
        if (finishHash(fnvStep(before, second)) >>> 19 === (range & 0x7ff))
          return stem + String.fromCharCode(first, second)
  }
}

/** Byte order. For short keys this loop is faster than `Buffer.compare`, which calls into C++. */
export function compareKeys(one: Uint8Array, other: Uint8Array): number {
  const length = Math.min(one.length, other.length)
  for (let at = 0; at < length; at++) {
    const difference = one[at]! - other[at]!
    if (difference !== 0) return difference
  }
  return one.length - other.length
}
