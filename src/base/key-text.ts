/**
 * A list of character codes for each length of a short key. Making the string from it takes half as long as the call
 * into C++ for a longer key.
 */
const CODES = Array.from({ length: 33 }, (_, length) => Array.from({ length }, () => 0))

/** A key's bytes as a string, one character per byte, for use as the key of a Map. */
export function keyText(key: Uint8Array): string {
  if (key.length >= CODES.length)
    return (Buffer.isBuffer(key) ? key : Buffer.from(key.buffer, key.byteOffset, key.byteLength)).toString('latin1')
  const codes = CODES[key.length] as number[]
  for (let at = 0; at < codes.length; at++) codes[at] = key[at] as number
  return String.fromCharCode.apply(undefined, codes)
}

/**
 * 30 bits of FNV-1a, with its high bits mixed into the low ones. Large hashes and sets are stored in its order, so it
 * must not change. Texts that collide on purpose make those slower, and evict each other from a cache.
 */
export function textHash(text: string): number {
  let hash = 0x811c9dc5 | 0
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  return (hash ^ (hash >>> 13)) >>> 2
}
