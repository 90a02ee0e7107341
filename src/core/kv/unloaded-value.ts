import { DecodeError } from '../../base/index.ts'
import type { Revision, TextSlicer } from '../../base/index.ts'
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
  /** Reads only a part, and throws what `value` would. Given for a string that the disk stores in pages. */
  readonly slice: TextSlicer | undefined
  readonly #read: () => StoredValue | undefined

  constructor(
    { revision, expiresAtMs, typeTag }: Omit<StoredValue, 'value'>,
    sizeBytes: number,
    read: () => StoredValue | undefined,
    slice?: TextSlicer
  ) {
    this.revision = revision
    if (expiresAtMs !== undefined) this.expiresAtMs = expiresAtMs
    if (typeTag !== undefined) this.typeTag = typeTag
    this.sizeBytes = sizeBytes
    this.slice = slice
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

/** Whether parts of the value can be read and changed on the disk. */
export const isPaged = (stored: StoredValue | undefined): stored is UnloadedValue & { readonly slice: TextSlicer } =>
  stored instanceof UnloadedValue && stored.slice !== undefined
