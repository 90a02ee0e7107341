import { randomBytes } from 'node:crypto'

/** Random text. Every value is a substring of this text, so that no value can be compressed. */
const POOL = randomBytes(768 * 1024).toString('base64url')
/**
 * The distance in `POOL` between the values of successive keys. It is prime, so that no value repeats before every
 * position was used.
 */
const STRIDE = 611_953

/**
 * Returns the test value, `bytes` long, for key number `key`. The same arguments give the same value within one
 * process.
 */
export function valueOf(key: number, bytes: number): string {
  const at = (key * STRIDE) % (POOL.length - bytes)
  return POOL.slice(at, at + bytes)
}
