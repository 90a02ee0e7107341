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
  let hash = 0x811c9dc5 | 0
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  return (hash ^ (hash >>> 13)) >>> 2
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
