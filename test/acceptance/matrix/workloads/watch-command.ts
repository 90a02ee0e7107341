import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { expect } from '../../../harness.js'
import { eventually, NodeProcess } from '../../../process/processes.js'
import { pause } from '../../../waiting.js'
import { urlFlags, withCluster } from '../../../support/cluster.js'
import type { Cluster } from '../../../support/cluster.js'
import { startClosedLoop } from '../../../support/closed-loop.js'

const WRITER_COUNT = 4
const KEY_COUNT = 50
/** The watcher gets at least this many changes between two interruptions. */
const CHANGES_BETWEEN = 40
const WRITER_PAUSE_MS = 10

/**
 * Starts a TCP proxy in front of each node. The proxies show which node the watcher is connected to, and let the test
 * cut that connection.
 */
async function startRelays(
  urls: readonly string[]
): Promise<{ urls: string[]; open: Map<Socket, number>; close: () => void }> {
  const open = new Map<Socket, number>()
  const servers = urls.map((url, index) =>
    createServer((outer) => {
      const inner = connect(Number(new URL(url).port), '127.0.0.1')
      // The watcher's other connections only carry updates of its stream.
      outer.on('data', (chunk) => {
        if (chunk.includes('GET /v1/watches')) open.set(outer, index)
      })
      for (const [from, to] of [
        [outer, inner],
        [inner, outer]
      ] as const) {
        from.pipe(to)
        from
          .on('error', () => {})
          .on('close', () => {
            open.delete(outer)
            to.destroy()
          })
      }
    }).listen(0, '127.0.0.1')
  )
  await eventually('the relays listen', () => servers.every(({ listening }) => listening))
  return {
    urls: servers.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`),
    open,
    close: () => {
      for (const server of servers) server.close()
    }
  }
}

/**
 * Sets and deletes keys in all partitions until it is stopped.
 * @returns a function that stops it, and gives all changes that it has made
 */
function startWriters(cluster: Cluster): () => Promise<string[]> {
  const made: string[] = []
  const clients = Array.from({ length: WRITER_COUNT }, (_, writer) => cluster.client(writer))
  const stop = startClosedLoop(WRITER_COUNT, async (writer, count) => {
    const key = `feed:${writer}:${Math.floor(count / 3) % KEY_COUNT}`
    const value = count % 3 === 2 ? undefined : String(count)
    const { revision } = await clients[writer]!.transact({
      database: 0,
      operations: [value === undefined ? { op: 'delete', key } : { op: 'set', key, value }]
    })
    made.push(`${key} ${revision} ${value ?? 'delete'}`)
    await pause(WRITER_PAUSE_MS)
  })
  return async () => {
    await stop()
    return made
  }
}

/** Groups changes by key, keeping the order of each key's changes. */
const byKey = (changes: readonly string[]): string[] =>
  changes.toSorted((a, b) => a.split(' ')[0]!.localeCompare(b.split(' ')[0]!))

/**
 * `gokeydb watch` loses its connection repeatedly while keys change: alternately the connection is cut or its node is
 * killed.
 */
export function watchThroughInterruptions(interruptions: number): Promise<string> {
  return withCluster(4, async (cluster) => {
    const relays = await startRelays(cluster.urls)
    const watcher = new NodeProcess(['watch', '--prefix=feed:', '--json', ...urlFlags(relays.urls)])
    const lines = (): Array<{ kind: string; key?: string; revision: number; value?: string }> =>
      watcher.out
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as never)
    const seen = (): string[] =>
      lines().flatMap(({ kind, key, revision, value }) =>
        key === undefined ? [] : [`${key} ${revision} ${value ?? kind}`]
      )
    await eventually('the watch has begun', () => lines().length > 0)
    const stopWriters = startWriters(cluster)
    try {
      for (let round = 0; round < interruptions; round++) {
        const count = seen().length + CHANGES_BETWEEN
        await eventually(
          `the watcher goes on after ${round} interruptions`,
          () => seen().length >= count && relays.open.size === 1,
          60_000,
          200
        )
        const [[socket, node]] = [...relays.open] as [[Socket, number]]
        if (round % 2 === 0) socket.resetAndDestroy()
        else await cluster.kill(node).then(() => cluster.revive(node))
      }
      const made = await stopWriters()
      await cluster
        .client()
        .transact({ database: 0, operations: [{ op: 'set', key: 'feed:end', value: 'end' }] })
        .then(({ revision }) => made.push(`feed:end ${revision} end`))
      // Ignore a timeout: the comparison below gives a better error message.
      await eventually('the watcher has all changes', () => seen().length >= made.length, 60_000, 200).catch(() => {})
      expect.equal(lines().filter(({ kind }) => kind === 'reset').length, 0, 'the watcher was told "reset"')
      expect.equal(byKey(seen()), byKey(made), watcher.err)
      const toldCount = watcher.err.split('\n').filter((line) => line.includes('the watch continues')).length
      expect.ok(toldCount >= interruptions, `the watcher noticed only ${toldCount} interruptions`)
      return `${made.length} changes, each once and in order; ${Math.ceil(interruptions / 2)} connections cut, ${Math.floor(interruptions / 2)} nodes killed`
    } finally {
      await stopWriters().catch(() => {})
      await watcher.kill()
      relays.close()
    }
  })
}
