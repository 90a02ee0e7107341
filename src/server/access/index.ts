/** Authentication, authorization and client limits (`DESIGN.md`). HTTP and the Redis port share one `Gate`. */
export { type Caller, callerOf } from './caller.js'
export { Client, type ClientQuota } from './client.js'
export { Gate, type GateOptions, type Presented } from './gate.js'
export { guardedApi, transactionProblem } from './guarded-api.js'
export { Limits, NO_CONNECTIONS_LEFT, Slot, SPARE_CONNECTIONS } from './limits.js'
export { ANONYMOUS, Principal, type Right, type Rights } from './principal.js'
export { QuietLog } from './quiet-log.js'
export { isOwnSecret, newSecret, signedProof, withoutSecrets } from './secrets.js'
