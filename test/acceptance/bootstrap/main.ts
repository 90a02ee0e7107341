import { strict as assert } from 'node:assert'
import { option, parseOptions } from '../../support/options.js'
import {
  sendHttp,
  eventually,
  freePorts,
  getKey,
  NodeProcess,
  setKey,
  temporaryDirectory
} from '../../process/processes.js'
import { runChecks, type Check } from '../checks.js'

const USAGE = `npm run suite -- bootstrap [--times 20] [at-once] [lost-disk]

Real processes that start with the same --expect 3 and --join, and differ only in their ports and directories.`

const BOOTSTRAPPED = 'this node has bootstrapped a cluster'

/**
 * Runs `use`, and then kills all nodes that it has started. `use` gets a function that starts node `index`, of `count`
 * nodes, on an empty directory.
 */
async function withNodes<Result>(
  count: number,
  use: (start: (index: number) => NodeProcess) => Promise<Result>
): Promise<Result> {
  const port = await freePorts(count)
  const same = ['--expect', '3', ...Array.from({ length: count }, (_, i) => ['--join', `127.0.0.1:${port + i}`]).flat()]
  const nodes: NodeProcess[] = []
  try {
    return await use((index) => {
      const own = ['--data', temporaryDirectory(), '--port', '0', '--listen', `/ip4/127.0.0.1/tcp/${port + index}`]
      const node = new NodeProcess([...same, ...own])
      nodes.push(node)
      return node
    })
  } finally {
    await Promise.all(nodes.map((node) => node.kill()))
  }
}

const readiness = async (node: NodeProcess): Promise<string> =>
  (await sendHttp((await node.listening()).http, 'GET', '/readyz?verbose')).body

/**
 * Waits until all nodes are ready, and checks that they are in one cluster, which was bootstrapped `bootstrapCount`
 * times.
 */
async function expectOneCluster(nodes: readonly NodeProcess[], bootstrapCount: number): Promise<void> {
  await Promise.all(nodes.map((node) => node.ready()))
  const ids = await Promise.all(nodes.map(async (node) => /cluster ([0-9a-f]{32})/.exec(await readiness(node))?.[1]))
  assert.ok(ids[0] !== undefined && new Set(ids).size === 1, `the clusters are ${ids.join(', ')}`)
  assert.equal(nodes.filter(({ err }) => err.includes(BOOTSTRAPPED)).length, bootstrapCount)
}

async function atOnce(times: number): Promise<string> {
  let slowestMs = 0
  for (let time = 0; time < times; time++) {
    await withNodes(5, async (start) => {
      const nodes = [0, 1, 2, 3, 4].map(start)
      await Promise.all(nodes.map((node) => node.listening()))
      const listeningMs = performance.now()
      await expectOneCluster(nodes, 1)
      slowestMs = Math.max(slowestMs, performance.now() - listeningMs)
    })
  }
  return `${times} times; all were ready at most ${Math.round(slowestMs)} ms after the last one listened`
}

const lostDisk = (): Promise<string> =>
  withNodes(3, async (start) => {
    const [first, second] = [start(0), start(1)]
    await eventually('the first says who is missing', async () =>
      /found .*\(this node\), node-\w+; 1 missing/.test(await readiness(first))
    )
    await eventually('its log says so too', () => first.err.includes('1 missing'))
    const nodes = [first, second, start(2)]
    await expectOneCluster(nodes, 1)
    const index = nodes.findIndex(({ err }) => err.includes(BOOTSTRAPPED))
    const bootstrapMember = nodes[index]!
    assert.equal((await setKey((await bootstrapMember.ready()).http, 'first', 'kept')).status, 200)
    await bootstrapMember.kill()
    const successor = start(index)
    await expectOneCluster(nodes.with(index, successor), 0)
    assert.equal((await getKey((await successor.ready()).http, 'first')).body, 'kept')
    return 'it reads the write that it had acknowledged just before it was killed'
  })

await runChecks(USAGE, () => {
  const { times, words } = parseOptions({ times: option.number('--times', 20) }, { allowWords: true })
  const checks: Record<string, Check> = {
    'at-once': ['five identical commands at once make one cluster', () => atOnce(times)],
    'lost-disk': ['the bootstrap member, restarted without its disk, joins its cluster', lostDisk]
  }
  return { checks, names: words }
})
