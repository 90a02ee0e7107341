import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, suite } from '../../harness.ts'
import { skipWithout } from '../../platform.ts'
import {
  eventually,
  freePorts,
  getKey,
  NodeProcess,
  retryUntilOk,
  sendHttp,
  setKey,
  temporaryDirectory
} from '../../process/processes.ts'

const COUNT = 2

async function prepare(): Promise<{ directory: string; port: number; start: () => NodeProcess }> {
  const [directory, port] = [temporaryDirectory(), await freePorts(2 * COUNT)]
  const flags = [`--data=${directory}`, `--port=${port}`, `--listen=/ip4/127.0.0.1/tcp/${port + COUNT}`, '--name=a']
  return { directory, port, start: () => new NodeProcess(flags, { GOKEYDB_NODES: String(COUNT) }) }
}

const untilReady = (command: NodeProcess, count: number): Promise<void> =>
  eventually(`${count} "ready" lines`, () => command.out.match(/^ready /gm)?.length === count)

/** The names of the nodes that have logged this message. Throws if a line is not JSON. */
const nodesThatLogged = ({ err }: NodeProcess, message: string): unknown[] =>
  err
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { msg: string; node?: string })
    .flatMap(({ msg, node }) => (msg === message ? String(node) : []))
    .sort()

suite('gokeydb --nodes', ({ test }) => {
  test('runs one cluster, restarts a killed node, stops all, and leaves no orphans', async () => {
    if (skipWithout('signals')) return
    const { directory, port, start } = await prepare()
    const [first, second] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`]
    const command = start()
    await untilReady(command, COUNT)
    await retryUntilOk('a write', () => setKey(first, 'key', 'value'))
    expect.match((await sendHttp(first, 'GET', '/v1/lab')).body, /"available":false/, 'a service has no fault lab')

    process.kill(Number(readFileSync(join(directory, '2/node.pid'), 'utf8')), 'SIGKILL')
    await untilReady(command, COUNT + 1)
    await eventually('the key is read', async () => (await getKey(second, 'key')).body === 'value')

    command.signal('SIGTERM')
    expect.is((await command.exited).code, 0, command.err)
    expect.equal(nodesThatLogged(command, 'stopped'), ['a', 'a.2'])

    const again = start()
    await untilReady(again, COUNT)
    await eventually('the key is still there', async () => (await getKey(first, 'key')).body === 'value')
    await again.kill() // returns once the nodes have closed their stderr too
    expect.equal(nodesThatLogged(again, 'stopped'), ['a', 'a.2'])
    expect.ok(!existsSync(join(directory, 'identity.key')))
  })

  test('stops all nodes if the port of one is in use', async () => {
    const { port, start } = await prepare()
    await using _other = createServer().listen(port + 1, '127.0.0.1')
    const command = start()
    expect.is((await command.exited).code, 1)
    expect.match(command.err, new RegExp(`"node":"a\\.2".*${port + 1}.*--port`))
  })
})
