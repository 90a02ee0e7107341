/** What a user's tests do, under any runner. */
import assert from 'node:assert/strict'
import { open } from 'gokeydb'
import { startCluster, TestClock } from 'gokeydb/testing'

export const CASES = {
  async 'a key expires by the test clock'(): Promise<void> {
    const clock = new TestClock()
    await using db = await open({ clock })
    await db.set('code', '1234', { ttl: 60_000 })
    await clock.advance(59_999)
    assert.equal(await db.lock('reading', () => db.get('code')), '1234')
    await clock.advance(1)
    assert.equal(await db.get('code'), undefined)
  },

  async 'a count survives the loss of a node'(): Promise<void> {
    await using cluster = await startCluster({ nodes: 3 })
    assert.equal(await cluster.nodes[0].incr('visits'), 1)
    await cluster.kill(0)
    assert.equal(await cluster.nodes[1].incr('visits'), 2)
    await cluster.restart(0)
    assert.equal(await cluster.nodes[0].get('visits'), '2')
  }
}
