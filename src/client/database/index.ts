export * from './public.js'
export {
  checkChoice,
  checkFlag,
  checkFunction,
  checkList,
  checkMs,
  checkNotUndefined,
  checkOptions,
  checkSignal,
  checkTimeout,
  checkWhole,
  invalidArgument,
  mustBe
} from './arguments.js'
export * from './backend.js'
export * from './bytes.js'
export { followChanges } from './changes.js'
export type { FollowedEvent } from './changes.js'
export { databaseOf } from './database.js'
export { abortError, closedError, isTemporary, messageOf, refusal } from './errors.js'
export { Handle } from './handle.js'
export { STOP_SHARE } from './lease.js'
export { LOCK_TTL_MS_DEFAULT, LOCK_TTL_MS_MAX, LOCK_TTL_MS_MIN } from './lock.js'
export { randomId } from './lock-queue.js'
export { followMessages } from './subscription.js'
export * from './time.js'
export { wrongType } from './view.js'
