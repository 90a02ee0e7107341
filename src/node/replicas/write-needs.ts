/** What a write needs before it can go into a log. */
import type { LoggedWrite, Operation } from '../../../protocols/kv/index.js'

/** Whether it may take more space on the disk than it frees. Other writes are let through on a full disk, because they are the way to make room. */
export function needsRoom (write: LoggedWrite): boolean {
  if (write.op !== 'transaction') return write.op === 'set'
  const { operations, idempotencyKey } = write.transaction
  return idempotencyKey !== undefined || operations.some(({ op }) => op !== 'get' && op !== 'delete')
}

const hasTime = (operation: Operation): boolean => 'expiry' in operation && operation.expiry !== 'keep'

/** Whether its entry has to carry the time, even if nothing in the partition is going to end yet. */
export function needsTime (write: LoggedWrite): boolean {
  if (write.op !== 'transaction') return write.op === 'time'
  return write.transaction.idempotencyKey !== undefined || write.transaction.operations.some(hasTime)
}
