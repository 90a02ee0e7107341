/** Who a client is, and what it may do (`DESIGN.md`). HTTP and the Redis port ask the same `Gate`. */
export { type Caller, callerOf } from './caller.js'
export { Gate, type GateOptions, type Presented } from './gate.js'
export { guardedApi, transactionProblem } from './guarded-api.js'
export { ANONYMOUS, Principal, type Right } from './principal.js'
export { isOwnSecret, newSecret, signedProof, withoutSecrets } from './secrets.js'
