import { DecodeError } from '../../base/index.ts'
import { DiskError } from '../../ports/index.ts'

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
