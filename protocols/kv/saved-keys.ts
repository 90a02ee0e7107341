/**
 * Keys as a backup has them. A replica encodes them, and they reach the file unchanged, so this layout is also that of
 * `docs/how-to/backup.md`, and must not change without a new version of the file format. Numbers are big-endian, with
 * their bytes in parentheses.
 *
 *     kind(1) ‖ bucket(2) ‖ database(2) ‖ key size(2) ‖ value size(3) ‖ expiry(6, only for kind 1) ‖ key ‖ value
 */
import { BUCKET_COUNT, DecodeError } from '../types/index.js'
import { KEY_SIZE_BYTES_MAX, TIME_MS_MAX, VALUE_SIZE_BYTES_MAX } from './limits.js'

const KIND = { lasting: 0, expiring: 1, deleted: 2 } as const
const HEAD_BYTES = 10
const EXPIRY_BYTES = 6

export interface SavedKey {
  readonly bucket: number
  readonly database: number
  readonly key: Uint8Array
  /** Undefined for a deleted key in an incremental backup, and for a lost value in a page of an export. */
  readonly value: Uint8Array | undefined
  /** In ms since 1970. Undefined if the key does not end. */
  readonly expiresAtMs: number | undefined
}

export const savedKeyBytes = ({ key, value, expiresAtMs }: SavedKey): number =>
  HEAD_BYTES + (expiresAtMs === undefined ? 0 : EXPIRY_BYTES) + key.length + (value?.length ?? 0)

/** The order of keys in a backup: by bucket, database and bytes. It does not depend on the number of partitions. */
export const compareSavedKeys = (left: SavedKey, right: SavedKey): number =>
  left.bucket - right.bucket || left.database - right.database || Buffer.compare(left.key, right.key)

export function encodeSavedKeys(keys: readonly SavedKey[]): Buffer {
  const bytes = Buffer.allocUnsafe(keys.reduce((sum, saved) => sum + savedKeyBytes(saved), 0))
  let at = 0
  for (const { bucket, database, key, value, expiresAtMs } of keys) {
    bytes[at] = value === undefined ? KIND.deleted : expiresAtMs === undefined ? KIND.lasting : KIND.expiring
    bytes.writeUInt16BE(bucket, at + 1)
    bytes.writeUInt16BE(database, at + 3)
    bytes.writeUInt16BE(key.length, at + 5)
    at = bytes.writeUIntBE(value?.length ?? 0, at + 7, 3)
    if (expiresAtMs !== undefined) at = bytes.writeUIntBE(expiresAtMs, at, EXPIRY_BYTES)
    bytes.set(key, at)
    if (value !== undefined) bytes.set(value, at + key.length)
    at += key.length + (value?.length ?? 0)
  }
  return bytes
}

/** Keys and values are views of the input. @throws {DecodeError} */
export function decodeSavedKeys(input: Uint8Array): SavedKey[] {
  const bytes = Buffer.from(input.buffer, input.byteOffset, input.length)
  const keys: SavedKey[] = []
  for (let at = 0; at < bytes.length;) {
    const kind = bytes[at] as number
    const keyAt = at + HEAD_BYTES + (kind === KIND.expiring ? EXPIRY_BYTES : 0)
    if (keyAt > bytes.length) throw new DecodeError(`key ${keys.length + 1} is cut off`)
    const bucket = bytes.readUInt16BE(at + 1)
    const valueAt = keyAt + bytes.readUInt16BE(at + 5)
    const end = valueAt + bytes.readUIntBE(at + 7, 3)
    const expiresAtMs = kind === KIND.expiring ? bytes.readUIntBE(at + HEAD_BYTES, EXPIRY_BYTES) : undefined
    if (end > bytes.length) throw new DecodeError(`key ${keys.length + 1} is cut off`)
    const isSized =
      valueAt > keyAt &&
      valueAt - keyAt <= KEY_SIZE_BYTES_MAX &&
      end - valueAt <= (kind === KIND.deleted ? 0 : VALUE_SIZE_BYTES_MAX)
    if (!isSized || kind > KIND.deleted || bucket >= BUCKET_COUNT || (expiresAtMs ?? 0) > TIME_MS_MAX)
      throw new DecodeError(`key ${keys.length + 1} is beyond the limits of the store`)
    keys.push({
      bucket,
      database: bytes.readUInt16BE(at + 3),
      key: bytes.subarray(keyAt, valueAt),
      value: kind === KIND.deleted ? undefined : bytes.subarray(valueAt, end),
      expiresAtMs
    })
    at = end
  }
  return keys
}
