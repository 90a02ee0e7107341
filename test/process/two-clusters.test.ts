import { join } from 'node:path'
import { expect, suite } from '../harness.js'
import { sendHttp, eventually, freePorts, NodeProcess, temporaryDirectory } from './processes.js'

suite('a bootstrap member that is started again without its disk, in real processes', ({ test, after }) => {
  const directory = temporaryDirectory()
  const nodes: NodeProcess[] = []
  after(async () => {
    for (const node of nodes) await node.kill()
  })

  test('is reported by check, the log and the metrics of all nodes of both clusters', async () => {
    const first = await freePorts(6)
    const start = (name: string, data: string, at: number, ...more: string[]): NodeProcess => {
      const node = new NodeProcess(['--name', name, '--data', join(directory, data), ...more], {
        GOKEYDB_NETWORK_PORT: String(first + at),
        GOKEYDB_NETWORK_P2P_PORT: String(first + 3 + at)
      })
      nodes.push(node)
      return node
    }
    const bootstrapMember = start('a', 'a', 0)
    await bootstrapMember.ready()
    const old = ['b', 'c'].map((name, at) => start(name, name, at + 1, '--join', `127.0.0.1:${first + 3}`))
    for (const node of old) await node.ready()
    await bootstrapMember.kill()
    const again = start('a', 'empty', 0)

    for (const node of [again, ...old]) {
      const { http } = await node.listening()
      await eventually('the log warns', () => node.err.includes('there are two clusters with this name'), 60_000)
      expect.match((await sendHttp(http, 'GET', '/metrics')).body, /^gokeydb_other_clusters 1$/m)
      const check = new NodeProcess(['check', http], {})
      expect.is((await check.exited).code, 2)
      expect.match(
        check.out,
        node === again
          ? /^CRITICAL: There are 2 clusters .* this one has 1 member \(a\), another has 3 members \(among them [bc] at /
          : new RegExp(`this one has 3 members \\(a, b and c\\), another has 1 member \\(a at \\S+/${first + 3}\\)`)
      )
    }
  })
})
