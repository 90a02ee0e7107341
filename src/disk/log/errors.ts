import { DecodeError } from '../../base/index.ts'
import { DiskError } from '../../ports/index.ts'

/** Stands for a damaged value: it is too short to be a record. */
export const UNREADABLE = new Uint8Array(0)

export function decodeOrCorrupt<Value>(decode: () => Value): Value {
  try {
    return decode()
  } catch (error) {
    throw error instanceof DecodeError ? new DiskError('corrupt', error.message, { cause: error }) : error
  }
}

/** Runs `work`. If it throws a `DiskError`, returns that error instead. Other errors are rethrown. */
export function attempt<Value>(work: () => Value): Value | DiskError {
  try {
    return work()
  } catch (error) {
    if (error instanceof DiskError) return error
    throw error
  }
}
