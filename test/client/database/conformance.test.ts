import { connect, open } from '../../../src/index.js'
import type { ConnectOptions, Database } from '../../../src/index.js'
import { startCluster } from '../../../src/testing.js'
import { suite } from '../../harness.js'
import { eventually, json, sendHttp, temporaryDirectory } from '../../process/processes.js'
import { CASES, UNTAGGED_CASES } from './cases.js'
import { equal } from './check.js'

interface Opened {
  readonly db: Database
  readonly beside?: { close(): Promise<void> }
}

async function connectToNewNode(partitions: number | 'auto', options?: ConnectOptions): Promise<Opened> {
  const node = await open({ port: 0, partitions })
  return { db: await connect(node.url ?? '', options), beside: node }
}

function runCases(way: string, start: () => Promise<Opened>, cases: typeof CASES): void {
  suite(`a database ${way}`, ({ test, before, after }) => {
    let opened: Opened
    before(async () => {
      opened = await start()
    })
    after(async () => {
      await opened.db.close()
      await opened.beside?.close()
    })
    for (const [name, body] of Object.entries(cases)) test(name, () => body(opened.db))
  })
}

const ALL_CASES = { ...CASES, ...UNTAGGED_CASES }
runCases('in memory', async () => ({ db: await open() }), ALL_CASES)
runCases('on disk', async () => ({ db: await open({ path: temporaryDirectory() }) }), ALL_CASES)
runCases(
  'that is a member of three',
  async () => {
    const cluster = await startCluster({ nodes: 3 })
    return { db: cluster.nodes[1]!, beside: cluster }
  },
  ALL_CASES
)
runCases('that is connected to four partitions', () => connectToNewNode(4), ALL_CASES)
runCases('in memory with four partitions', async () => ({ db: await open({ partitions: 4 }) }), UNTAGGED_CASES)

/**
 * A `fetch` that sends each batch of transactions twice, as a client does whose first response was lost.
 * @param between runs after the first response
 */
const fetchTwice =
  (between: (origin: string) => Promise<void>) =>
  async (url: string, init: RequestInit): Promise<Response> => {
    const { origin, pathname } = new URL(url)
    if (pathname === '/v1/transactions') {
      await (await fetch(url, init)).text()
      await between(origin)
    }
    return fetch(url, init)
  }

runCases(
  'whose transactions are retried',
  () => connectToNewNode('auto', { fetch: fetchTwice(async () => {}) }),
  UNTAGGED_CASES
)

async function split(url: string): Promise<void> {
  await sendHttp(url, 'POST', '/v1/cluster/scale?partitions=2&confirm=true')
  await eventually(
    'the partition has split',
    async () => ((await json(url, '/v1/cluster/plan')) as { state: string }).state === 'done'
  )
}

runCases('that splits before a retry', () => connectToNewNode('auto', { fetch: fetchTwice(split) }), {
  async 'gets the result of a transaction on keys without a tag, and applies the next one once'(db) {
    const move = db.atomic().check({ key: 'closed', absent: true }).incr('from', -5).incr('to', 5)
    const moved = await move.commit()
    equal(moved.ok && moved.results, [-5, 5])
    await move.commit()
    equal(await db.getMany(['from', 'to']), ['-10', '10'])
  }
})
