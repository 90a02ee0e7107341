import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { dataKey } from '../../src/disk-format/index.js'
import { bucketOf } from '../../src/placement/index.js'
import { expect, suite } from '../harness.js'
import { loneFlags } from '../upgrade/old-data.js'
import { ask, eventually, getKey, json, NodeProcess, setKey, temporaryDirectory } from './processes.js'

suite('large values in a real node', ({ test }) => {
  test('are on its disk once, and writes that replace them know their sizes, revisions, expiries and bytes', async () => {
    const directory = temporaryDirectory()
    const [one, other] = [randomBytes(4096).toString('hex'), randomBytes(4096).toString('hex')]
    let node = new NodeProcess(loneFlags(directory))
    let { http } = await node.ready()
    const batch = async (checks: readonly object[], operation: object): Promise<void> => {
      const answer = await fetch(`${http}/v1/batch`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ checks, operations: [operation] }) })
      expect.is(answer.status, 200, await answer.text())
    }
    const { revision } = JSON.parse((await setKey(http, 'a', one)).body) as { readonly revision: number }
    expect.is((await ask(http, 'POST', '/set', `key=b&value=${other}&ttl=600`)).status, 200)
    const segment = (): Buffer => readFileSync(join(directory, 'log', '0000000001.segment'))
    await eventually('the states are stored', () => [Buffer.from('a'), Buffer.from('b')].every((key) => segment().includes(dataKey(bucketOf(key), key))))
    await node.kill()
    expect.equal([one, other].map((value) => segment().toString('latin1').split(value).length - 1), [1, 1])

    node = new NodeProcess(loneFlags(directory))
    ;({ http } = await node.ready())
    await batch([{ key: 'a', revision }, { key: 'a', value: one }], { op: 'set', key: 'a', value: 'small' })
    await batch([], { op: 'persist', key: 'b' })
    const { body, headers } = await getKey(http, 'b')
    expect.equal([body, headers['x-expires-at']], [other, undefined])
    expect.equal(await json(http, '/v1/databases/0'), { db: 0, keys: 2, bytes: 'asmallb'.length + other.length })
    await node.kill()
  })
})
