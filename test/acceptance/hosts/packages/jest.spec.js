const gokeydb = require('gokeydb')
const { startCluster, TestClock } = require('gokeydb/testing')

jest.setTimeout(120_000)
afterEach(() => jest.useRealTimers())

test('a node and a client', () => require('./probe.cjs')(gokeydb))

test('the other entry points', () => {
  expect(require('gokeydb/client').Database).toBe(gokeydb.Database)
  expect(typeof require('gokeydb/level').GoKeyDbLevel).toBe('function')
})

test("errors of Node.js, which are no instances of the sandbox's Error", async () => {
  const token = () => require('node:fs').readFileSync('missing', 'utf8')
  await expect(gokeydb.connect('http://127.0.0.1:9', { token })).rejects.toThrow('ENOENT')
})

test('the test clock, with fake timers', async () => {
  jest.useFakeTimers()
  const clock = new TestClock()
  const db = await gokeydb.open({ clock })
  await db.bytes().set('code', new Uint8Array([1, 2]), { ttl: 1000 })
  expect(await db.bytes().get('code')).toEqual(new Uint8Array([1, 2]))
  await clock.advance(1000)
  expect(await db.get('code')).toBeUndefined()
  await db.close()
  await expect(db.get('code')).rejects.toThrow(gokeydb.GoKeyDbError)
})

test('a cluster', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.nodes[0].incr('visits')
  expect(await cluster.nodes[1].incr('visits')).toBe(2)
  await cluster.close()
})
