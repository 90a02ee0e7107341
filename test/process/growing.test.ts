import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, suite } from '../harness.js'
import {
  sendHttp,
  each,
  eventually,
  freePorts,
  getKey,
  json,
  NodeProcess,
  setKey,
  temporaryDirectory
} from './processes.js'

const KEYS = Array.from({ length: 200 }, (_, i) => `key ${i}`)
const SMALL = 'cluster:\n  nodes: 2\n  master_slaves:\n    - {master: node1, slaves: [node2]}\n'
const LARGE =
  'cluster:\n  nodes: 4\n  master_slaves:\n    - {master: node1, slaves: [node2]}\n    - {master: node3, slaves: [node4]}\n'

interface Plan {
  readonly state: string
  readonly partitions: { readonly from: number; readonly to: number; readonly now: number }
  readonly waitingFor: string
}

suite('a cluster that grows and shrinks, in real processes', ({ before, test, after }) => {
  const directory = temporaryDirectory()
  const config = join(directory, 'config.yaml')
  const nodes = new Map<string, NodeProcess>()
  const http = new Map<string, string>()
  let environment: Record<string, string> = {}
  const at = (name: string): string => http.get(name)!

  async function start(name: string): Promise<void> {
    const node = new NodeProcess([`-config=${config}`, `-node=${name}`], environment)
    nodes.set(name, node)
    http.set(name, (await node.listening()).http)
  }
  const isServing = (name: string): Promise<void> =>
    eventually(`${name} is ready`, async () => (await sendHttp(at(name), 'GET', '/readyz')).status === 200)
  async function restart(name: string): Promise<void> {
    const node = nodes.get(name)!
    node.signal('SIGTERM')
    expect.equal(await node.exited, { code: 0, signal: null }, node.err)
    await start(name)
  }
  async function becomes(partitions: number): Promise<void> {
    let plan: Plan | undefined
    await eventually(
      `the plan to ${partitions} partitions is done`,
      async () => {
        plan = (await json(at('node1'), '/v1/cluster/plan')) as Plan
        if (plan.state === 'done' && plan.partitions.now === partitions) return true
        throw new Error(JSON.stringify(plan))
      },
      60_000
    )
  }
  const complete = (through: string): Promise<void> =>
    each(KEYS, 8, async (key) => {
      const { status, body } = await getKey(at(through), key, '&timeout=20000')
      expect.equal([status, body], [200, `value of ${key}`], key)
    })

  before(async () => {
    const first = await freePorts(12)
    environment = {
      GOKEYDB_STORAGE_PATH: join(directory, 'data'),
      GOKEYDB_NETWORK_PORT: String(first),
      GOKEYDB_NETWORK_P2P_PORT: String(first + 6)
    }
    writeFileSync(config, SMALL)
    for (const name of ['node1', 'node2']) await start(name)
    for (const name of ['node1', 'node2']) await isServing(name)
    await each(KEYS, 8, async (key) => {
      expect.is((await setKey(at('node1'), key, `value of ${key}`, '?timeout=20000')).status, 200)
    })
  })
  after(async () => {
    await Promise.all([...nodes.values()].map((node) => (node.exit === undefined ? node.kill() : Promise.resolve())))
  })

  test(
    'grows through its file: when the file lists more nodes and groups, the new nodes are started and an old one is restarted',
    async () => {
      writeFileSync(config, LARGE)
      for (const name of ['node3', 'node4']) await start(name)
      await restart('node2')
      await becomes(4)
      for (const name of ['node3', 'node4']) {
        const { partitions } = (await json(at(name), '/status')) as { partitions: { replicas: number } }
        expect.is(partitions.replicas, 2, `${name} holds its share`)
        await complete(name)
      }
    },
    { limitMs: 150_000 }
  )

  test(
    'gets more partitions through a command, which shows the plan first and then follows it to its end',
    async () => {
      const address = at('node4').replace('http://', '')
      const preview = new NodeProcess(['scale', '8', address, '--dry-run'])
      expect.equal(await preview.exited, { code: 0, signal: null }, preview.err)
      expect.match(preview.out, /nothing was changed[^]*split/)
      const scale = new NodeProcess(['scale', '8', address])
      expect.equal(await scale.exited, { code: 0, signal: null }, scale.err + scale.out)
      await becomes(8)
      const shown = new NodeProcess(['config', address])
      expect.equal(await shown.exited, { code: 0, signal: null }, shown.err)
      expect.match(
        shown.out,
        /nodes: 8 +the command "gokeydb scale" through node4 [^]*master_slaves: .* the file of node2 [^]*the file of node4 said "nodes: 4"/
      )
      await complete('node2')
    },
    { limitMs: 90_000 }
  )

  test(
    'shrinks through its file, and leaves no data on nodes that are no longer in the file',
    async () => {
      writeFileSync(config, SMALL)
      await restart('node1') // node1 was last started with this same file, so the file does not count as a change
      await isServing('node1')
      expect.match(
        (await sendHttp(at('node1'), 'GET', '/readyz?verbose')).body,
        /the file says 2 partitions and the cluster has 8/
      )
      await restart('node2')
      await becomes(2)
      await eventually('the others hold nothing', async () => {
        for (const name of ['node3', 'node4'])
          if (((await json(at(name), '/status')) as { partitions: { replicas: number } }).partitions.replicas > 0)
            return false
        return true
      })
      for (const name of ['node1', 'node4']) await complete(name)
    },
    { limitMs: 150_000 }
  )
})
