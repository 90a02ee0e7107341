import assert from 'node:assert/strict'
import rateLimit from '@fastify/rate-limit'
import Fastify from 'fastify'
import { Redis } from 'ioredis'
import { ascending, fail, finish, range, until, URLS } from './common.js'

const servers = await Promise.all(
  URLS.map(async (url) => {
    const server = Fastify()
    await server.register(rateLimit, { redis: new Redis(url).on('error', fail), max: 20, timeWindow: 600_000 })
    server.get('/', async () => 'hello')
    server.get('/brief', { config: { rateLimit: { max: 1, timeWindow: 200 } } }, async () => 'hello')
    return server
  })
)

const responses = await Promise.all(range(20).flatMap(() => servers.map((server) => server.inject('/'))))
const [allowed, rejected] = [200, 429].map((status) => responses.filter(({ statusCode }) => statusCode === status))
assert.deepEqual(ascending(allowed.map(({ headers }) => Number(headers['x-ratelimit-remaining']))), range(20))
assert.equal(rejected.length, 40)
for (const { headers } of rejected) assert.ok(headers['retry-after'] > 500 && headers['retry-after'] <= 600)

for (const status of [429, 200])
  await until(`a brief limit returns ${status}`, async () => (await servers[0].inject('/brief')).statusCode === status)
finish('three servers allow 20 of 60 requests together, and a window ends')
