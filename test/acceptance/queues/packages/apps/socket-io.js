// A chat with a server at each node.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createAdapter } from '@socket.io/redis-streams-adapter'
import { Redis } from 'ioredis'
import { Server } from 'socket.io'
import { io } from 'socket.io-client'
import { fail, finish, range, until, URLS } from './common.js'

const sites = await Promise.all(
  URLS.map(async (url) => {
    const http = createServer().listen(0, '127.0.0.1')
    await once(http, 'listening')
    const adapter = createAdapter(new Redis(url).on('error', fail))
    const server = new Server(http, { adapter, connectionStateRecovery: {} })
    const address = `http://127.0.0.1:${http.address().port}`
    const browser = io(address, { forceNew: true, transports: ['websocket'], reconnection: false })
    const site = { server, browser, received: [], greeters: new Set() }
    browser.on('news', (text) => site.received.push(text)).on('hello', (from) => site.greeters.add(from))
    await once(browser, 'connect')
    return site
  })
)
const [first, , last] = sites

// The adapter does not say when it has begun to read.
await until('all servers hear each other', async () => {
  for (const [from, { server }] of sites.entries()) server.emit('hello', from)
  const counts = await Promise.all(sites.map(({ server }) => server.sockets.adapter.serverCount()))
  return sites.every(({ greeters }, at) => greeters.size === sites.length && counts[at] === sites.length)
})

for (const [from, { server }] of sites.entries()) {
  const texts = range(30).map((number) => `${number} from ${from}`)
  for (const text of texts) server.emit('news', text)
  await until('all have the messages', () => sites.every(({ received }) => received.length >= texts.length))
  for (const { received } of sites) assert.deepEqual(received.splice(0), texts)
}
const sockets = await first.server.fetchSockets()
assert.deepEqual(sockets.map(({ id }) => id).sort(), sites.map(({ browser }) => browser.id).sort())

// What a browser misses while it is away is read from the stream when it returns.
const redis = new Redis(URLS[0])
last.browser.io.engine.close()
await until('its session is stored', async () => (await redis.keys('sio:session:*')).length === 1)
first.server.emit('news', 'missed')
await until('the others have the message', () => sites[1].received.length === 1)
await once(last.browser.connect(), 'connect')
assert.ok(last.browser.recovered)
await until('it has caught up', () => last.received.length > 0)
assert.equal(last.received[0], 'missed')
finish('90 messages in order at three servers; a browser that was away gets what it missed')
