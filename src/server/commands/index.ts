/** Transactions of Redis commands for clients that do not use the Redis port: those of HTTP, and `open`. */
export { buildCommandRequest, type CommandRequest, type CommandTransaction } from './request.js'
export { decodeCommandResponse, type CommandResult } from './response.js'
