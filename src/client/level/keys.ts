import type { Bytes } from '../database/index.js'

export const bufferOf = (bytes: Bytes | undefined): Buffer | undefined =>
  bytes === undefined ? undefined : Buffer.from(bytes)

/**
 * abstract-level has an empty key, and the store has none. So a key that consists only of zero bytes, the empty one
 * included, is stored with one more. These are the smallest keys, so the order stays, and all other keys are stored as
 * they are.
 */
const isAllZero = (key: Buffer): boolean => key.every((byte) => byte === 0)

export const storedKeyOf = (key: Buffer): Buffer => (isAllZero(key) ? Buffer.alloc(key.length + 1) : key)

export const levelKeyOf = (stored: Buffer): Buffer => (isAllZero(stored) ? stored.subarray(1) : stored)
