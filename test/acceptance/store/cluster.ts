import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Client } from '../../client/http/test-client.js'
import { eventually, freePorts, json, NodeProcess, temporaryDirectory } from '../../process/processes.js'

const CHECK_EVERY_MS = 200

/**
 * Real nodes from one configuration file, each with a replica of every partition from the start. A node keeps its
 * address when it is started again.
 */
export class Cluster {
  readonly urls: readonly string[]
  readonly #config: string
  readonly #flags: readonly string[]
  readonly #nodes: NodeProcess[]

  private constructor(config: string, urls: readonly string[], flags: readonly string[]) {
    this.#config = config
    this.#flags = flags
    this.urls = urls
    this.#nodes = urls.map((_, index) => this.#spawn(index))
  }

  /**
   * Returns when the cluster accepts transactions and tolerates the loss of a node.
   * @param masterIndex the node that is the preferred master of all partitions
   * @param flags further flags for every node
   */
  static async start(
    nodeCount: number,
    partitions: number,
    masterIndex = 0,
    flags: readonly string[] = []
  ): Promise<Cluster> {
    const directory = temporaryDirectory()
    const port = await freePorts(2 * nodeCount)
    const names = Array.from({ length: nodeCount }, (_, index) => `node${index + 1}`)
    const inFile = [names[masterIndex], ...names.toSpliced(masterIndex, 1)] // nodes get their ports in this order
    const groups = [{ master: inFile[0], slaves: inFile.slice(1) }]
    const config = join(directory, 'config.yaml')
    const network = { port, p2p_port: port + nodeCount, bind_ip: '127.0.0.1' }
    writeFileSync(
      config,
      JSON.stringify({
        cluster: { nodes: partitions, master_slaves: groups },
        storage: { path: join(directory, 'data') },
        network
      })
    )
    const cluster = new Cluster(
      config,
      names.map((name) => `http://127.0.0.1:${port + inFile.indexOf(name)}`),
      flags
    )
    await Promise.all(cluster.#nodes.map((node) => node.ready()))
    const client = cluster.client()
    await eventually(
      'the cluster takes transactions',
      async () => {
        return (
          (
            await client.transact({
              database: 1,
              checks: [{ key: 'probe', absent: true }],
              operations: [{ op: 'delete', key: 'probe' }]
            })
          ).kind === 'committed'
        )
      },
      60_000,
      CHECK_EVERY_MS
    )
    client.close()
    await eventually(
      'the cluster may lose a node',
      async () => {
        return ((await json(cluster.urls[0]!, '/status')) as { failureTolerance: number }).failureTolerance > 0
      },
      120_000,
      CHECK_EVERY_MS
    )
    return cluster
  }

  /** The process ids of the nodes. */
  get pids(): number[] {
    return this.#nodes.map(({ child }) => child.pid!)
  }

  /** For a failed test: whether each node runs, and the end of its log. */
  describe(): string {
    return this.#nodes
      .map(
        ({ exit, err }, index) =>
          `node${index + 1} ${exit === undefined ? 'runs' : `ended with ${JSON.stringify(exit)}`}\n${err.slice(-1500)}`
      )
      .join('\n')
  }

  /** All addresses, beginning with that of one node. */
  urlsFrom(index: number): string[] {
    return this.urls.map((_, offset) => this.urls[(index + offset) % this.urls.length]!)
  }

  /** A client with timeouts long enough for a busy machine. */
  client(firstIndex = 0): Client {
    return new Client({ urls: this.urlsFrom(firstIndex), timeoutMs: 120_000 })
  }

  /** The index of the node that is the master of a partition. */
  async masterOf(partition: number): Promise<number> {
    let master: string | null | undefined
    await eventually(
      `partition ${partition} has a master`,
      async () => {
        const { partitions } = (await json(this.urls[0]!, '/v1/partitions')) as {
          partitions: Array<{ master: string | null; masterState: string }>
        }
        master = partitions[partition]?.master
        return partitions[partition]?.masterState === 'confirmed'
      },
      60_000,
      CHECK_EVERY_MS
    )
    return Number(master?.slice('node'.length)) - 1
  }

  async kill(index: number): Promise<void> {
    await this.#nodes[index]?.kill()
  }

  /** Stops a node as a process manager does, and waits until it has exited. */
  async terminate(index: number): Promise<void> {
    const node = this.#nodes[index]!
    node.signal('SIGTERM')
    const { code } = await node.exited
    if (code !== 0) throw new Error(`a stopped node ended with ${code}: ${node.err.slice(-3000)}`)
  }

  /** Starts a killed or stopped node again, and waits until it is ready. */
  async revive(index: number): Promise<void> {
    const node = (this.#nodes[index] = this.#spawn(index))
    await node.ready()
  }

  /** @throws {Error} if a node has exited by itself */
  async stop(): Promise<void> {
    const crashed = this.#nodes.find(({ exit }) => exit !== undefined && exit.signal !== 'SIGKILL')
    await Promise.all(this.#nodes.map((node) => node.kill()))
    if (crashed !== undefined)
      throw new Error(`a node ended with ${JSON.stringify(crashed.exit)}: ${crashed.err.slice(-3000)}`)
  }

  #spawn(index: number): NodeProcess {
    return new NodeProcess([`-config=${this.#config}`, `-node=node${index + 1}`, '--log-level=warn', ...this.#flags])
  }
}

/** Runs `use` with three new nodes. */
export async function withCluster<Result>(
  partitions: number,
  use: (cluster: Cluster) => Promise<Result>
): Promise<Result> {
  const cluster = await Cluster.start(3, partitions)
  try {
    return await use(cluster)
  } finally {
    await cluster.stop()
  }
}

export const urlFlags = (urls: readonly string[]): string[] => urls.map((url) => `--url=${url}`)
