// connect-redis's tests start a redis-server through a helper that is not in its package. This one names a server that
// runs already.
const url = new URL(`redis://${process.env.REDIS_ADDRESS}`)
if (!['127.0.0.1', 'localhost'].includes(url.hostname))
  throw new Error('the tests of connect-redis only connect to localhost')

export const port = url.port
export function connect() {}
export function disconnect() {}
