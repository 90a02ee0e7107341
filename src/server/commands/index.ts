/** Transactions of Redis commands for clients that do not use the Redis port: those of HTTP, and `open`. */
export { buildCommandRequest, type CommandRequest } from './request.ts'
export { decodeCommandResponse, type CommandResult } from './response.ts'
