import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, json, NodeProcess, StopWaitingError } from '../process/processes.js'
import { Cluster, waitUntilRedundant } from './cluster.js'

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
 * For nodes that a test kills itself there is `Cluster`.
 * @param replicas if given, the coordinator places so many replicas of each partition; otherwise every node has one,
 * and node1 is the master
 */
export async function startLocal(
  nodeCount: number,
  partitions: number,
  args: readonly string[] = [],
  replicas?: number
): Promise<LocalCluster> {
  const cluster = new Cluster()
  await cluster.configure(nodeCount, partitions, { isAutomatic: replicas !== undefined, cluster: { replicas } })
  const supervisor = new NodeProcess(['local', '--config', cluster.configPath, ...args])
  const urls = cluster.urls as [string, ...string[]]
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
  if (nodeCount >= 3) await waitUntilRedundant(urls[0])
  const stop = async (): Promise<void> => {
    supervisor.signal('SIGTERM')
    await supervisor.exited
  }
  return {
    urls,
    supervisor,
    stop,
    pidOf: (name) => Number(readFileSync(join(cluster.dataDirectoryOf(name), 'node.pid'), 'utf8'))
  }
}
