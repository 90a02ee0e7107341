const assert = require('node:assert/strict')
const { once } = require('node:events')
const { mkdtempSync } = require('node:fs')
const { createConnection } = require('node:net')

/** More work than a script may do on the event loop, so it runs in the thread for long commands. */
const LONG_SCRIPT = 'local n = 0 for i = 1, 1e8 do n = n + 1 end return n'

/** Uses everything that a node loads on demand: LevelDB, libp2p, Lua, the other workers, the web UI and the metrics. */
module.exports = async function probe({ open, connect }) {
  const db = await open({ path: mkdtempSync(`${process.env.DATA}-`), port: 0, redisPort: 0, listen: '127.0.0.1:0' })
  try {
    const socket = createConnection(new URL(db.redisUrl).port, '127.0.0.1')
    socket.write(`EVAL "${LONG_SCRIPT}" 1 key\r\n`)
    const [reply] = await once(socket, 'data')
    socket.destroy()
    assert.equal(String(reply), ':100000000\r\n')
    for (const path of ['page.js', 'metrics']) assert.equal((await fetch(`${db.url}/${path}`)).status, 200, path)
    await db.json().set('key', { list: [1] })
    const client = await connect(db.url)
    assert.deepEqual(await client.json().get('key'), { list: [1] })
    assert.equal((await client.backup(`${mkdtempSync(`${process.env.DATA}-`)}/backup`)).keyCount, 1)
    await client.close()
    return 'works'
  } finally {
    await db.close()
  }
}
