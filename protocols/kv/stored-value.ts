import type { Revision } from '../types/index.js'

/** A key's value, as a replica keeps it. */
export interface StoredValue {
  readonly value: Uint8Array
  /** The revision of the change that wrote it. */
  readonly revision: Revision
  /** The logged time at which the key ends, in ms since 1970. Absent if it does not end. */
  readonly expiresAtMs?: number
}
