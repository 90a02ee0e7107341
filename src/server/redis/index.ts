export { type RedisNode, type RedisOptions, redisOptionsDefault } from './options.js'
export { RedisServer } from './server.js'
