import { rmSync, writeFileSync } from 'node:fs'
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
import type { HttpResponse } from './processes.js'

const outcomeOf = ({ body }: HttpResponse): string => (JSON.parse(body) as { error: { outcome: string } }).error.outcome

/** A cluster of three nodes that each hold a replica of every partition. It uses its own ports. */
class ThreeNodeCluster {
  readonly directory = temporaryDirectory()
  readonly nodes = new Map<string, NodeProcess>()
  readonly http = new Map<string, string>()
  readonly names = ['a', 'b', 'c']
  #config = ''

  async configure(more = ''): Promise<void> {
    const port = await freePorts(8)
    this.#config = join(this.directory, 'config.yaml')
    writeFileSync(
      this.#config,
      `cluster:\n  nodes: 2\n${more}  master_slaves:\n    - master: a\n      slaves: [b, c]\nstorage:\n  path: ${join(this.directory, 'data')}\nnetwork:\n  port: ${port}\n  p2p_port: ${port + 4}\n  bind_ip: 127.0.0.1\n`
    )
  }

  async start(...names: string[]): Promise<void> {
    for (const name of names) this.nodes.set(name, new NodeProcess([`-config=${this.#config}`, `-node=${name}`]))
    for (const name of names) this.http.set(name, (await this.node(name).listening()).http)
  }

  node(name: string): NodeProcess {
    return this.nodes.get(name)!
  }

  at(name: string): string {
    return this.http.get(name)!
  }

  async writable(through: string): Promise<void> {
    await eventually(
      'writes succeed',
      async () => (await setKey(this.at(through), 'probe', 'x', '?timeout=2000')).status === 200
    )
  }

  async stop(): Promise<void> {
    await Promise.all(
      [...this.nodes.values()].map((node) => (node.exit === undefined ? node.kill() : Promise.resolve()))
    )
  }
}

suite('bootstrap, in real processes', ({ test, after }) => {
  const cluster = new ThreeNodeCluster()
  const again = new ThreeNodeCluster()
  after(async () => {
    await Promise.all([cluster.stop(), again.stop()])
  })

  test('is repeated after an interrupted attempt, even if one of the disks was replaced', async () => {
    await again.configure()
    await again.start('a', 'b')
    await eventually('b has accepted the cluster of a', async () =>
      (await sendHttp(again.at('b'), 'GET', '/readyz?verbose')).body.includes('accepted cluster')
    )
    await again.node('a').kill()
    rmSync(join(again.directory, 'data', 'a'), { recursive: true })
    await again.start('a', 'c')
    await again.writable('b')
  })

  test('a single node of three accepts connections but bootstraps no cluster; it bootstraps one together with a majority of the others', async () => {
    await cluster.configure()
    await cluster.start('a')
    expect.is((await sendHttp(cluster.at('a'), 'GET', '/readyz')).status, 503)
    const early = await setKey(cluster.at('a'), 'k', 'v', '?timeout=300')
    expect.is(early.status, 503)
    expect.ok(early.headers['retry-after'] !== undefined)
    expect.is(outcomeOf(early), 'unchanged')
    await cluster.start('b', 'c')
    await cluster.writable('c')
    expect.is((await sendHttp(cluster.at('b'), 'GET', '/readyz')).status, 200)
  })

  test(
    'a minority returns 503 with Retry-After and changes nothing; it continues once there is a majority',
    async () => {
      expect.is((await setKey(cluster.at('a'), 'kept', 'before')).status, 200)
      await Promise.all([cluster.node('b').kill(), cluster.node('c').kill()])
      // The master steps down within two election timeouts. Until then the result of a write may be unknown.
      await eventually('writes are rejected', async () => {
        const response = await setKey(cluster.at('a'), 'refused', 'x', '?timeout=400')
        return (
          response.status === 503 &&
          response.headers['retry-after'] !== undefined &&
          outcomeOf(response) === 'unchanged'
        )
      })
      expect.is((await getKey(cluster.at('a'), 'kept', '&timeout=400')).status, 503)
      const local = await getKey(cluster.at('a'), 'kept', '&consistency=local')
      expect.is(local.body, 'before')
      expect.ok(Number(local.headers['x-max-age-ms']) > 0)
      await cluster.start('b', 'c')
      await cluster.writable('b')
      expect.is((await getKey(cluster.at('c'), 'kept')).body, 'before')
    },
    { limitMs: 60_000 }
  )

  test(
    'a node whose directory was deleted never returns with its old identity; it reports that and still responds',
    async () => {
      await cluster.node('a').kill()
      rmSync(join(cluster.directory, 'data', 'a'), { recursive: true })
      await cluster.start('a')
      await eventually('it says why it is not admitted', async () => {
        const response = await sendHttp(cluster.at('a'), 'GET', '/readyz?verbose')
        return response.status === 503 && /bound to another peer id/.test(response.body)
      })
      expect.is((await getKey(cluster.at('a'), 'kept')).body, 'before')
      expect.is((await setKey(cluster.at('a'), 'kept', 'after')).status, 200)
      expect.is((await getKey(cluster.at('b'), 'kept')).body, 'after')
      const status = (await json(cluster.at('a'), '/status')) as { admitted: boolean; partitions: { replicas: number } }
      expect.is(status.admitted, false)
      expect.is(status.partitions.replicas, 0)
    },
    { limitMs: 60_000 }
  )
})

suite('a slave that was down', ({ test, after }) => {
  const cluster = new ThreeNodeCluster()
  after(() => cluster.stop())

  test(
    'gets the log that it missed, and can serve every key',
    async () => {
      await cluster.configure()
      await cluster.start('a', 'b', 'c')
      await cluster.writable('a')
      await cluster.node('c').kill()
      const value = 'x'.repeat(50_000)
      const keys = Array.from({ length: 400 }, (_, i) => `big-${i}`)
      // 20 MB in two partitions: more than the 4 MiB of log that a replica normally keeps. It keeps more only if a
      // slave needs the entries.
      await each(keys, 16, async (key) => {
        const response = await setKey(cluster.at('a'), key, `${key} ${value}`)
        expect.is(response.status, 200, response.body)
      })
      await cluster.start('c')
      await eventually('it has caught up', async () => {
        const [mine, theirs] = await Promise.all(
          ['c', 'a'].map(
            async (name) =>
              (
                (await json(cluster.at(name), '/v1/partitions')) as {
                  partitions: Array<{ appliedIndex: number; keyCount: number; role: string }>
                }
              ).partitions
          )
        )
        return (
          mine !== undefined &&
          theirs !== undefined &&
          mine.every(
            (partition, i) =>
              partition.role === 'slave' &&
              partition.appliedIndex === theirs[i]?.appliedIndex &&
              partition.keyCount === theirs[i]?.keyCount
          )
        )
      })
      expect.not.match(cluster.node('c').err, /installing a snapshot","partition":[01],/)
      await each(keys, 16, async (key) => {
        const response = await getKey(cluster.at('c'), key, '&consistency=local')
        expect.is(response.body.slice(0, 20), `${key} ${value}`.slice(0, 20))
      })
    },
    { limitMs: 120_000 }
  )
})

suite('cluster.secret', ({ test, after }) => {
  const cluster = new ThreeNodeCluster()
  const nonMembers: NodeProcess[] = []
  after(async () => {
    await cluster.stop()
    for (const nonMember of nonMembers) if (nonMember.exit === undefined) await nonMember.kill()
  })

  test(
    'a node without the secret cannot connect, and logs the reason; a node with the secret joins',
    async () => {
      await cluster.configure('  secret: open sesame and more\n')
      await cluster.start('a', 'b', 'c')
      await cluster.writable('a')
      const { multiaddr } = await cluster.node('a').listening()
      const nonMember = new NodeProcess([
        '--data',
        join(cluster.directory, 'stranger'),
        '--port',
        '0',
        '--listen',
        '/ip4/127.0.0.1/tcp/0',
        '--join',
        multiaddr
      ])
      nonMembers.push(nonMember)
      const { http } = await nonMember.listening()
      await eventually('the node without the secret logs the reason', () =>
        /secret/.test(
          nonMember.err
            .split('\n')
            .filter((line) => line.includes('cannot be reached') && line.includes('"level":"warn"'))
            .join('\n')
        )
      )
      expect.match((await sendHttp(http, 'GET', '/readyz?verbose')).body, /secret/)
      expect.is((await getKey(http, 'probe', '&timeout=300')).status, 503)

      const secretFile = join(cluster.directory, 'secret')
      writeFileSync(secretFile, 'open sesame and more\n')
      const friend = new NodeProcess([
        '--data',
        join(cluster.directory, 'friend'),
        '--port',
        '0',
        '--listen',
        '/ip4/127.0.0.1/tcp/0',
        '--join',
        multiaddr,
        '--secret-file',
        secretFile
      ])
      nonMembers.push(friend)
      const ready = await friend.listening()
      await eventually(
        'the node with the secret responds',
        async () => (await getKey(ready.http, 'probe')).body === 'x'
      )
    },
    { limitMs: 60_000 }
  )
})
