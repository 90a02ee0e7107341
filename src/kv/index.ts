/**
 * The state machine of one partition. It applies each write at most once, and tracks revisions and key counts. Values that are applied but not in the
 * database yet are kept in memory, in the `ValueOverlay`.
 */
export { ValueOverlay, type UnflushedWrite } from './overlay.js'
export { decodeSession, encodeSession } from './session-codec.js'
export { SEQUENCE_MAX, type Session } from './session.js'
export { KvState, type KvBoot } from './state.js'
export {
  SESSION_LIMITS, type AppliedCommand, type AppliedCommands, type AppliedResult, type KvWrite, type SessionLimits, type StoredValue,
  type ValueReader
} from './types.js'
