/** Authentication, authorization and client limits (`DESIGN.md`). HTTP and the Redis port share one `Authenticator`. */
export { type Caller, callerOf } from './caller.js'
export { ClientUsage, type ClientQuota } from './client-usage.js'
export { Authenticator, type AuthenticatorOptions, type PresentedCredentials } from './authenticator.js'
export { guardedApi, authorizeTransaction } from './guarded-api.js'
export { ClientLimiter, NO_CONNECTIONS_LEFT, ConnectionPermit, SPARE_CONNECTIONS } from './limits.js'
export { ANONYMOUS, Principal, type Permission, type Permissions } from './principal.js'
export { RateLimitedLogger } from './rate-limited-logger.js'
export { isOwnSecret, newSecret, signProof, redactSecrets } from './secrets.js'
