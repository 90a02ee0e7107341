import { connect, open } from '../../../src/index.js'
import type { Database } from '../../../src/index.js'
import { startCluster } from '../../../src/testing.js'
import { expect, suite } from '../../harness.js'
import { temporaryDirectory } from '../../process/processes.js'
import { CASES } from './cases.js'

interface Opened {
  readonly db: Database
  readonly beside?: { close(): Promise<void> }
}

const WAYS: Readonly<Record<string, () => Promise<Opened>>> = {
  'in memory': async () => ({ db: await open() }),
  'on disk': async () => ({ db: await open({ path: temporaryDirectory() }) }),
  async 'that is a member of three'() {
    const cluster = await startCluster({ nodes: 3 })
    return { db: cluster.nodes[1]!, beside: cluster }
  },
  async 'that is connected'() {
    const node = await open({ port: 0, partitions: 4 })
    return { db: await connect(node.url ?? ''), beside: node }
  }
}

for (const [way, start] of Object.entries(WAYS)) {
  suite(`a database ${way}`, ({ test, before, after }) => {
    let opened: Opened
    before(async () => {
      opened = await start()
    })
    after(async () => {
      await opened.db.close()
      await opened.beside?.close()
    })
    for (const [name, body] of Object.entries(CASES)) test(name, () => body(opened.db))
  })
}

suite('keys with different tags', ({ test }) => {
  test('work together in a transaction by default, and not with several partitions', async () => {
    const outcomes: unknown[] = []
    for (const options of [{}, { partitions: 4 }]) {
      const db = await open(options)
      const commit = db.atomic().set('{t}:b', 'y').set('{u}:b', 'y').commit()
      outcomes.push(
        await commit.then(
          ({ ok }) => ok,
          (error: unknown) => (error as { code: string }).code
        )
      )
      await db.close()
    }
    expect.equal(outcomes, [true, 'keys_apart'])
  })
})
