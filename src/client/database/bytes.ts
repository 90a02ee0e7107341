import { shorten } from '../../base/words.ts'

/** A key or value, as sent to or received from a node. A string means its UTF-8 bytes; this avoids a copy. */
export type Bytes = Uint8Array | string

const encoder = new TextEncoder()
// A strict UTF-8 decoder. The default one would drop a byte order mark, and replace invalid bytes.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

export const bytesOf = (bytes: Bytes): Uint8Array => (typeof bytes === 'string' ? encoder.encode(bytes) : bytes)

/** Decodes UTF-8. Undefined if the bytes are not valid UTF-8. */
export function textOf(bytes: Bytes): string | undefined {
  try {
    return typeof bytes === 'string' ? bytes : decoder.decode(bytes)
  } catch {
    return undefined
  }
}

/** Decodes UTF-8, and replaces invalid bytes. */
export const lossyTextOf = (bytes: Bytes): string => textOf(bytes) ?? new TextDecoder().decode(bytesOf(bytes))

/** Bytes are converted in chunks, because a function call takes a limited number of arguments. */
const CHUNK_BYTES = 8192

/** Decodes bytes as Latin-1: one character per byte. */
export function latin1Of(bytes: Uint8Array): string {
  let text = ''
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES)
    text += String.fromCharCode.apply(undefined, bytes.subarray(at, at + CHUNK_BYTES) as unknown as number[])
  return text
}

export const joinBytes = (start: Bytes, end: Bytes): Bytes =>
  typeof start === 'string' && typeof end === 'string'
    ? start + end
    : new Uint8Array([...bytesOf(start), ...bytesOf(end)])

export const isLongerThan = (bytes: Bytes, sizeBytesMax: number): boolean =>
  bytes.length > sizeBytesMax || (3 * bytes.length > sizeBytesMax && bytesOf(bytes).length > sizeBytesMax)

/** A string that identifies a key uniquely. Binary keys begin with a lone surrogate, which no valid text has. */
export const identityOf = (key: Bytes): string => textOf(key) ?? `\ud800${bytesOf(key).join()}`

export const quoteKey = (key: Bytes): string => JSON.stringify(shorten(lossyTextOf(key), 60))

/** Compares keys in the store's byte order, which for strings may differ from that of `<`. */
export function compareBytes(one: Bytes, other: Bytes): number {
  const [a, b] = [bytesOf(one), bytesOf(other)]
  const at = a.findIndex((byte, index) => byte !== b[index])
  return at === -1 ? a.length - b.length : a[at]! - (b[at] ?? -1)
}
