export { type RedisNode, type RedisMode, type RedisOptions, redisOptionsDefault } from './options.js'
export { RedisServer } from './server.js'
