import { join } from 'node:path'
import { expect, suite } from '../harness.js'
import { sendHttp, eventually, getKey, json, NodeProcess, setKey, temporaryDirectory } from './processes.js'

interface Member {
  readonly name: string
  readonly memberId: number | null
  readonly replicas: number | null
}

const KEYS = 200

/** Nodes that form a cluster with just `--join` and no configuration file, the way a new user would start them. */
class JoinedCluster {
  readonly directory = temporaryDirectory()
  readonly nodes = new Map<string, NodeProcess>()
  readonly http = new Map<string, string>()
  #seed = ''

  async start(name: string, ...more: string[]): Promise<void> {
    const join_ = this.#seed === '' ? [] : ['--join', this.#seed]
    const node = new NodeProcess([
      'start',
      '--name',
      name,
      '--data',
      join(this.directory, name),
      '--port',
      '0',
      '--listen',
      '/ip4/127.0.0.1/tcp/0',
      ...join_,
      ...more
    ])
    this.nodes.set(name, node)
    const { http, multiaddr } = await node.listening()
    this.http.set(name, http)
    this.#seed = multiaddr // the next node joins through this one, since older nodes may have left
  }

  node(name: string): NodeProcess {
    return this.nodes.get(name)!
  }

  at(name: string): string {
    return this.http.get(name)!
  }

  /** How many replicas a node serves. */
  async held(name: string): Promise<number> {
    return ((await json(this.at(name), '/status')) as { partitions: { replicas: number } }).partitions.replicas
  }

  async failureTolerance(name: string): Promise<number> {
    return ((await json(this.at(name), '/status')) as { failureTolerance: number }).failureTolerance
  }

  async members(at: string): Promise<readonly Member[]> {
    return ((await json(this.at(at), '/v1/members')) as { members: Member[] }).members
  }

  async settle(expected: Readonly<Record<string, number>>): Promise<void> {
    await eventually(
      `the replicas are at ${JSON.stringify(expected)}`,
      async () => {
        for (const [name, count] of Object.entries(expected)) if ((await this.held(name)) !== count) return false
        return true
      },
      60_000
    )
  }

  async stop(): Promise<void> {
    await Promise.all(
      [...this.nodes.values()].map((node) => (node.exit === undefined ? node.kill() : Promise.resolve()))
    )
  }
}

async function complete(cluster: JoinedCluster, at: string): Promise<void> {
  for (let i = 0; i < KEYS; i++) {
    const { status, body } = await getKey(cluster.at(at), `key ${i}`, '&timeout=20000')
    if (status !== 200 || body !== `value ${i}`) throw new Error(`key ${i} at ${at}: ${status} ${body}`)
  }
}

suite('nodes that joined by multiaddr alone, in real processes', ({ test, after }) => {
  const cluster = new JoinedCluster()
  after(() => cluster.stop())

  test(
    'three of them hold three replicas of everything, and survive the loss of the first',
    async () => {
      await cluster.start('a', '--partitions', '4')
      for (const name of ['b', 'c']) await cluster.start(name)
      await eventually(
        'writes succeed',
        async () => (await setKey(cluster.at('a'), 'probe', 'x', '?timeout=2000')).status === 200
      )
      for (let i = 0; i < KEYS; i++)
        expect.is((await setKey(cluster.at('a'), `key ${i}`, `value ${i}`, '?timeout=20000')).status, 200)
      await cluster.settle({ a: 4, b: 4, c: 4 })
      await eventually('any of them may be lost', async () => (await cluster.failureTolerance('a')) === 1)
      await cluster.node('a').kill()
      await complete(cluster, 'c')
      expect.is((await setKey(cluster.at('b'), 'after', 'the loss', '?timeout=20000')).status, 200)
      cluster.nodes.delete('a')
    },
    { limitMs: 120_000 }
  )

  test(
    'new nodes take over the replicas of one that is declared lost, and then one of them transfers its data and leaves',
    async () => {
      await cluster.start('d')
      await cluster.start('e')
      // The cluster expects the first node to return: no replica is moved until an operator declares it lost.
      const leaveCommand = new NodeProcess(['leave', cluster.at('b').replace('http://', ''), '-node=a'])
      expect.equal(await leaveCommand.exited, { code: 0, signal: null }, leaveCommand.err + leaveCommand.out)
      await eventually(
        'the new nodes hold replicas',
        async () => (await cluster.held('d')) > 0 && (await cluster.held('e')) > 0,
        60_000
      )
      const leave = new NodeProcess(['leave', cluster.at('e').replace('http://', '')])
      expect.equal(await leave.exited, { code: 0, signal: null }, leave.err + leave.out)
      expect.match(leave.out, /e has left: it no longer holds any data/)
      expect.equal(await cluster.node('e').exited, { code: 0, signal: null }, 'its process ends by itself')
      expect.is((await cluster.members('b')).find(({ name }) => name === 'e')?.memberId ?? null, null)
      await complete(cluster, 'd')
    },
    { limitMs: 120_000 }
  )

  test(
    'a node that may not leave gets the reason, and nothing changes',
    async () => {
      const leave = new NodeProcess(['leave', cluster.at('b').replace('http://', ''), '-node=c'])
      expect.is((await leave.exited).code, 1)
      expect.match(leave.err, /the cluster was not changed: .*every partition should have/)
      expect.is((await sendHttp(cluster.at('b'), 'POST', '/v1/cluster/leave?member=nobody')).status, 404)
      await complete(cluster, 'b')
    },
    { limitMs: 60_000 }
  )
})
