import { join } from 'node:path'
import { expect, suite } from '../harness.js'
import { sendHttp, each, eventually, getKey, NodeProcess, setKey, temporaryDirectory } from './processes.js'

const NAMES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7', 'n8']

interface Seen {
  readonly name: string
  readonly health: string
  readonly generation: number
  readonly http: string
}

/**
 * Eight nodes without a configuration file: the first bootstraps the cluster, and the others join it. Every start uses
 * other ports.
 */
class EightNodeCluster {
  readonly directory = temporaryDirectory()
  readonly nodes = new Map<string, NodeProcess>()
  readonly http = new Map<string, string>()
  #joinAt: string | undefined

  async start(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const join_ = this.#joinAt === undefined ? [] : ['--join', this.#joinAt]
      this.nodes.set(
        name,
        new NodeProcess([
          'start',
          '--name',
          name,
          '--data',
          join(this.directory, name),
          '--port',
          '0',
          '--listen',
          '/ip4/127.0.0.1/tcp/0',
          '--partitions',
          '4',
          ...join_
        ])
      )
    }
    for (const name of names) {
      const { http, multiaddr } = await this.node(name).listening(60_000)
      this.http.set(name, http)
      this.#joinAt ??= multiaddr
    }
  }

  node(name: string): NodeProcess {
    return this.nodes.get(name)!
  }

  at(name: string): string {
    return this.http.get(name)!
  }

  /** Whether all nodes see all eight alive at their current ports. If not, throws an error with what one node sees. */
  async isConverged(): Promise<boolean> {
    const expected = NAMES.map((name) => `${name} alive ${this.at(name)}`)
    for (const name of NAMES) {
      const { members } = JSON.parse((await sendHttp(this.at(name), 'GET', '/v1/members')).body) as { members: Seen[] }
      const seen = members.map((member) => `${member.name} ${member.health} ${member.http}`).sort()
      if (JSON.stringify(seen) !== JSON.stringify(expected)) throw new Error(`${name} sees ${seen.join(', ')}`)
    }
    return true
  }

  async stop(): Promise<void> {
    await Promise.all(
      [...this.nodes.values()].map((node) => (node.exit === undefined ? node.kill() : Promise.resolve()))
    )
  }
}

suite('eight nodes whose addresses change, in real processes', ({ test, after }) => {
  const cluster = new EightNodeCluster()
  after(() => cluster.stop())

  test(
    'find each other through one address',
    async () => {
      await cluster.start(['n1'])
      await cluster.start(NAMES.slice(1))
      await eventually('all nodes see each other', () => cluster.isConverged(), 60_000)
      await eventually('a write succeeds', async () => (await setKey(cluster.at('n8'), 'kept', 'value')).status === 200)
    },
    { limitMs: 110_000 }
  )

  test(
    'reconnect after all were restarted on other ports one after another, although the address that they joined through no longer exists',
    async () => {
      for (const name of NAMES) {
        await cluster.node(name).kill()
        await cluster.start([name])
      }
      await eventually('all nodes see each other at their new ports', () => cluster.isConverged(), 60_000)
      await each(NAMES, 8, async (name) => {
        expect.is((await getKey(cluster.at(name), 'kept')).body, 'value')
      })
    },
    { limitMs: 110_000 }
  )

  test(
    'reconnect after half of them were restarted on other ports at the same time',
    async () => {
      const half = NAMES.filter((_, i) => i % 2 === 0) // includes the node that bootstrapped the cluster
      await Promise.all(half.map((name) => cluster.node(name).kill()))
      await cluster.start(half)
      await eventually('all nodes see each other at their new ports', () => cluster.isConverged(), 60_000)
      await each(NAMES, 8, async (name) => {
        expect.is((await getKey(cluster.at(name), 'kept')).body, 'value')
      })
      await eventually('a write succeeds', async () => (await setKey(cluster.at('n2'), 'kept', 'other')).status === 200)
    },
    { limitMs: 110_000 }
  )
})
