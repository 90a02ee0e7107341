/** What a write needs before it can go into a log. */
import { definitionOf, hasExpiry } from '../../../protocols/kv/index.js'
import type { LoggedWrite } from '../../../protocols/kv/index.js'

/**
 * Whether its operations may take more space than they free. Other writes are let through on a full disk, because they
 * are the way to make room.
 */
export function needsFreeSpace(write: LoggedWrite): boolean {
  if (write.op !== 'transaction') return write.op === 'set' || write.op === 'block'
  return write.transaction.operations.some(({ op }) => definitionOf(op).needsFreeSpace)
}

export const hasIdempotencyKey = (write: LoggedWrite): boolean =>
  write.op === 'transaction' && write.transaction.idempotencyKey !== undefined

/** Whether its entry has to carry the time, even if nothing in the partition is going to end yet. */
export function needsTime(write: LoggedWrite): boolean {
  if (write.op !== 'transaction') return write.op === 'time' || write.op === 'block'
  return hasIdempotencyKey(write) || write.transaction.operations.some(hasExpiry)
}
