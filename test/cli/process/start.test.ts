import { expect, suite } from '../../harness.js'
import { json, loneFlags, NodeProcess, temporaryDirectory } from '../../process/processes.js'

suite('a node, as a process', ({ test }) => {
  test('joins by HOST:PORT of a peer port, with an address or a name', async () => {
    const founder = new NodeProcess([...loneFlags(temporaryDirectory()), '--partitions=1'])
    const { http, multiaddr } = await founder.ready()
    const port = multiaddr.split('/')[4] ?? ''
    const joiners = ['127.0.0.1', 'localhost'].map(
      (host) => new NodeProcess([...loneFlags(temporaryDirectory()), '--join', `${host}:${port}`])
    )
    await Promise.all(joiners.map((joiner) => joiner.ready()))
    expect.is(((await json(http, '/v1/members')) as { members: unknown[] }).members.length, 3)
    await Promise.all([founder, ...joiners].map((node) => node.kill()))
  })
})
