import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { MultiSemaphore, Mutex, Semaphore } from 'redis-semaphore'
import { fail, finish, range, URLS } from './common.js'

const clients = URLS.map((url) => new Redis(url).on('error', fail))
const options = { acquireTimeout: 30_000, lockTimeout: 30_000 }

// Without the mutex, these reads and writes would lose increments.
await Promise.all(
  clients.map(async (redis) => {
    for (const _ of range(5)) {
      const mutex = new Mutex(redis, 'account', options)
      await mutex.acquire()
      await redis.set('balance', Number(await redis.get('balance')) + 1)
      await mutex.release()
    }
  })
)
assert.equal(await clients[0].get('balance'), '15')

const once = { ...options, acquireAttemptsLimit: 1 }
async function winnersOf(make) {
  const all = range(9).map((index) => make(clients[index % clients.length]))
  const results = await Promise.all(all.map((each) => each.tryAcquire()))
  return all.filter((_, index) => results[index])
}
const printer = (redis) => new Semaphore(redis, 'printers', 4, once)
const holders = await winnersOf(printer)
assert.equal(holders.length, 4)
await holders[0].release()
assert.equal((await winnersOf(printer)).length, 1)
assert.equal((await winnersOf((redis) => new MultiSemaphore(redis, 'cores', 7, 3, once))).length, 2)
finish('a mutex guards 15 increments; of 9 contenders, semaphores admit exactly as many as fit')
