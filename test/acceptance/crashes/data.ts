import { randomBytes } from 'node:crypto'
import { getKey } from '../../process/processes.js'

/** Random text. Every value is a substring of this text, so that no value can be compressed. */
const POOL = randomBytes(768 * 1024).toString('base64url')
/**
 * The distance in `POOL` between the values of successive keys. It is prime, so that no value repeats before every
 * position was used.
 */
const STRIDE = 611_953
const SAMPLES = 1000

/** The value of a key, always the same within one process. */
export function valueOf(key: number, bytes: number): string {
  const at = (key * STRIDE) % (POOL.length - bytes)
  return POOL.slice(at, at + bytes)
}

/** The complete HTTP request that sets a key. */
export function setRequest(key: number, valueBytes: number): string {
  const form = `key=key-${key}&value=${valueOf(key, valueBytes)}`
  return `POST /set HTTP/1.1\r\nHost: bench\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: ${form.length}\r\n\r\n${form}`
}

export const getRequest = (key: number): string => `GET /get?key=key-${key} HTTP/1.1\r\nHost: bench\r\n\r\n`

/** Reads some of the keys below `count`, including the last one, and throws an error if one has a wrong value. */
export async function checkSamples(base: string, count: number, valueBytes: number): Promise<void> {
  for (let sample = 1; sample <= Math.min(SAMPLES, count); sample++) {
    const key = Math.floor((sample / Math.min(SAMPLES, count)) * count) - 1
    const { status, body } = await getKey(base, `key-${key}`)
    if (status !== 200 || body !== valueOf(key, valueBytes))
      throw new Error(`key-${key} was lost: ${status} ${body.slice(0, 200)}`)
  }
}
