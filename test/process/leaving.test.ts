import { join } from 'node:path'
import { expect, suite } from '../harness.js'
import { each, eventually, getKey, json, NodeProcess, setKey, temporaryDirectory } from './processes.js'

const KEYS = Array.from({ length: 200 }, (_, i) => `key ${i}`)

suite('nodes that leave when they are stopped, in real processes', ({ test, after }) => {
  const directory = temporaryDirectory()
  const nodes = new Map<string, NodeProcess>()
  const http = new Map<string, string>()
  after(async () => {
    await Promise.all([...nodes.values()].map((node) => (node.exit === undefined ? node.kill() : Promise.resolve())))
  })

  const start = async (name: string, ...more: string[]): Promise<string> => {
    const node = new NodeProcess([
      'start',
      '--name',
      name,
      '--data',
      join(directory, name),
      '--port',
      '0',
      '--listen',
      '/ip4/127.0.0.1/tcp/0',
      ...more
    ])
    nodes.set(name, node)
    const ready = await node.listening()
    http.set(name, ready.http)
    return ready.multiaddr
  }
  const node = (name: string): NodeProcess => nodes.get(name)!
  const at = (name: string): string => http.get(name)!
  const members = async (seenBy: string): Promise<string[]> => {
    const report = (await json(at(seenBy), '/v1/members')) as {
      members: Array<{ name: string; memberId: number | null }>
    }
    return report.members
      .filter(({ memberId }) => memberId !== null)
      .map(({ name }) => name)
      .sort()
  }
  const complete = (seenBy: string): Promise<void> =>
    each(KEYS, 8, async (key) => {
      const { status, body } = await getKey(at(seenBy), key, '&timeout=20000')
      expect.equal([status, body], [200, `value of ${key}`], key)
    })

  test(
    'the fourth of four nodes transfers its data on SIGTERM, and is no longer a member',
    async () => {
      const address = await start('a', '--partitions', '4')
      for (const name of ['b', 'c']) await start(name, '--join', address, '--leave')
      await start('d', '--join', address, '--leave')
      await eventually('all four are members', async () => (await members('a')).length === 4)
      await each(KEYS, 8, async (key) => {
        expect.is((await setKey(at('a'), key, `value of ${key}`, '?timeout=20000')).status, 200)
      })
      await eventually(
        'the fourth holds replicas',
        async () => ((await json(at('d'), '/status')) as { partitions: { replicas: number } }).partitions.replicas > 0,
        60_000
      )
      node('d').signal('SIGTERM')
      expect.equal(await node('d').exited, { code: 0, signal: null }, node('d').err)
      expect.match(node('d').err, /this node has left its cluster/)
      for (const name of ['a', 'b', 'c']) {
        await eventually(`${name} lists three members`, async () => (await members(name)).join() === 'a,b,c')
        await complete(name)
      }
    },
    { limitMs: 150_000 }
  )

  test(
    'the third of three nodes is needed for three replicas, so it logs this, stops, and remains a member',
    async () => {
      node('c').signal('SIGTERM')
      expect.equal(await node('c').exited, { code: 0, signal: null }, node('c').err)
      expect.match(
        node('c').err,
        /this node stops without having left its cluster.*every partition should have 3 replicas/
      )
      expect.equal(await members('a'), ['a', 'b', 'c'])
      await complete('b')
    },
    { limitMs: 60_000 }
  )
})
