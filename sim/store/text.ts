/**
 * Keys and values as strings with one character for each byte. Such strings can be keys of a `Map`, and sort in byte
 * order.
 */

export const textOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')

export const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1')

/** A string that identifies a key together with its database, for use in a `Map`. */
export const nameOf = (database: number, key: string): string => `${database}/${key}`

/** The longest text that `show` returns. */
const SHOWN_SIZE_MAX = 700

/**
 * A request, a response or an event as JSON with sorted fields, so that equal values have equal texts. Undefined fields
 * are left out.
 */
export function canonical(value: unknown): string {
  if (value instanceof Uint8Array) return JSON.stringify(textOf(value))
  if (typeof value === 'bigint') return String(value)
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'nothing'
  const fields = Object.entries(value)
    .filter(([, each]) => each !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
  return `{${fields.map(([name, each]) => `${name}:${canonical(each)}`).join(',')}}`
}

/** Formats a value for the message of an invariant violation: its `canonical` text, shortened if it is long. */
export function show(value: unknown): string {
  const text = canonical(value).replaceAll(/\xfe{8,}/g, ({ length }) => `…${length}`) // abbreviates runs of padding bytes
  return text.length > SHOWN_SIZE_MAX ? `${text.slice(0, SHOWN_SIZE_MAX)}…` : text
}
