import { DecodeError } from '../../base/index.ts'
import type { Revision } from '../../base/index.ts'
import type { StoredValue } from './types.ts'

/**
 * A stored value whose bytes are not kept in memory. They are read again at each use, so the record must not be
 * overwritten while this object is in use.
 */
export class UnloadedValue implements StoredValue {
  readonly revision: Revision
  declare readonly expiresAtMs?: number
  declare readonly typeTag?: number
  readonly sizeBytes: number
  readonly #read: () => StoredValue | undefined

  constructor(
    { revision, expiresAtMs, typeTag }: Omit<StoredValue, 'value'>,
    sizeBytes: number,
    read: () => StoredValue | undefined
  ) {
    this.revision = revision
    if (expiresAtMs !== undefined) this.expiresAtMs = expiresAtMs
    if (typeTag !== undefined) this.typeTag = typeTag
    this.sizeBytes = sizeBytes
    this.#read = read
  }

  /**
   * Loads the value by reading the record again.
   * @throws what the reader throws, and {DecodeError} if the record is gone
   */
  get value(): Uint8Array {
    const stored = this.#read()
    if (stored === undefined)
      throw new DecodeError('a record that was just read is missing: the replica state is damaged')
    return stored.value
  }
}
