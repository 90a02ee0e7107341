import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, freePorts, json, NodeProcess, StopWaitingError, temporaryDirectory } from '../process/processes.js'

export interface LocalCluster {
  /** The HTTP URLs of node1, node2, and so on. */
  readonly urls: readonly [string, ...string[]]
  /** The process of `gokeydb local`. */
  readonly supervisor: NodeProcess
  readonly pidOf: (name: string) => number
  readonly stop: () => Promise<void>
}

/**
 * Runs `gokeydb local` on free ports, and returns when every node is ready and a cluster of three or more may lose one.
 * For nodes that a test kills itself there is `test/acceptance/store/cluster.ts`.
 * @param replicas if given, the coordinator places so many replicas of each partition; otherwise every node has one,
 * and node1 is the master
 */
export async function startLocal(
  nodeCount: number,
  partitions: number,
  args: readonly string[] = [],
  replicas?: number
): Promise<LocalCluster> {
  const directory = temporaryDirectory()
  const port = await freePorts(2 * nodeCount)
  const [master, ...slaves] = Array.from({ length: nodeCount }, (_, index) => `node${index + 1}`)
  const config = join(directory, 'config.yaml')
  const hosts = Object.fromEntries(
    [master, ...slaves].map((name, index) => [String(name), `/ip4/127.0.0.1/tcp/${port + nodeCount + index}`])
  )
  const network = {
    port,
    bind_ip: '127.0.0.1',
    ...(replicas === undefined ? { p2p_port: port + nodeCount } : { hosts })
  }
  const placement = replicas === undefined ? { master_slaves: [{ master, slaves }] } : { replicas }
  writeFileSync(
    config,
    JSON.stringify({
      cluster: { nodes: partitions, ...placement },
      storage: { path: join(directory, 'data') },
      network
    })
  )
  const supervisor = new NodeProcess(['local', '--config', config, ...args])
  const urls = Array.from({ length: nodeCount }, (_, index) => `http://127.0.0.1:${port + index}`) as [
    string,
    ...string[]
  ]
  for (const url of urls) {
    await eventually(
      `${url} is ready`,
      async () => {
        if (supervisor.exit !== undefined) throw new StopWaitingError(`gokeydb local has ended: ${supervisor.err}`)
        return ((await json(url, '/readyz')) as { ready?: boolean }).ready === true
      },
      110_000,
      200
    )
  }
  await eventually(
    'the cluster may lose a node',
    async () =>
      nodeCount < 3 || ((await json(urls[0], '/status')) as { failureTolerance: number }).failureTolerance > 0,
    110_000,
    200
  )
  const stop = async (): Promise<void> => {
    supervisor.signal('SIGTERM')
    await supervisor.exited
  }
  return {
    urls,
    supervisor,
    stop,
    pidOf: (name) => Number(readFileSync(join(directory, 'data', name, 'node.pid'), 'utf8'))
  }
}
