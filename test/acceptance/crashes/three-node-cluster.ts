import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, freePorts, json, NodeProcess, temporaryDirectory } from '../../process/processes.js'
import { directoryMib } from '../../support/usage.js'

const NAMES = ['node1', 'node2', 'node3']
/**
 * How often to check for masters, in ms. More frequent checks would take CPU time that the nodes need
 * for elections.
 */
const POLL_INTERVAL_MS = 50
const LIMIT_MS = 600_000

/**
 * Three nodes on this machine, each with a replica of every partition. node1 is the preferred master: leadership
 * returns to it.
 */
export class ThreeNodeCluster {
  readonly #directory = temporaryDirectory()
  readonly #partitions: number
  readonly #port: number
  #nodes: readonly NodeProcess[] = []

  private constructor(partitions: number, port: number) {
    this.#partitions = partitions
    this.#port = port
    writeFileSync(
      this.#config,
      `cluster:\n  nodes: ${partitions}\n  master_slaves:\n    - master: node1\n      slaves: [node2, node3]\nstorage:\n  path: ${this.#data}\nnetwork:\n  port: ${port}\n  p2p_port: ${port + 4}\n  bind_ip: 127.0.0.1\n`
    )
  }

  /** Starts three nodes, and waits until node1 is the master of every partition. */
  static async start(partitions: number): Promise<ThreeNodeCluster> {
    const nodes = new ThreeNodeCluster(partitions, await freePorts(8))
    await nodes.start()
    await eventually(
      'node1 masters every partition',
      async () => (await nodes.#mastered(nodes.base)).length === partitions,
      LIMIT_MS,
      POLL_INTERVAL_MS
    )
    return nodes
  }

  /** The HTTP address of node1. */
  get base(): string {
    return `http://127.0.0.1:${this.#port}`
  }

  /** The HTTP addresses of all nodes. */
  get urls(): string[] {
    return NAMES.map((_, at) => `http://127.0.0.1:${this.#port + at}`)
  }

  /** The processes that were started last. They log only errors. */
  get processes(): readonly NodeProcess[] {
    return this.#nodes
  }

  get #config(): string {
    return join(this.#directory, 'config.yaml')
  }

  get #data(): string {
    return join(this.#directory, 'data')
  }

  /** Starts all processes, and does not wait for them. */
  launch(): void {
    this.#nodes = NAMES.map(
      (name) => new NodeProcess([`-config=${this.#config}`, `-node=${name}`, '--log-level=error'])
    )
  }

  /** Starts all processes. Returns how long it took until every partition had a master, in ms. */
  async start(): Promise<number> {
    const begunMs = performance.now()
    this.launch()
    const bases = this.urls
    await eventually(
      'every partition has a master',
      async () => {
        const counts = await Promise.all(bases.map(masterCount))
        const isLikely = counts.reduce((sum, count) => sum + count, 0) >= this.#partitions
        return (
          isLikely &&
          new Set((await Promise.all(bases.map((base) => this.#mastered(base)))).flat()).size === this.#partitions
        )
      },
      LIMIT_MS,
      POLL_INTERVAL_MS
    )
    return performance.now() - begunMs
  }

  /** Kills all processes at the same time. */
  async kill(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.kill()))
  }

  /** Disk space of the data of one node. */
  get diskMib(): number {
    return directoryMib(join(this.#data, 'node1'))
  }

  async #mastered(base: string): Promise<number[]> {
    const { partitions } = (await json(base, '/v1/partitions')) as {
      partitions: Array<{ partition: number; role: string }>
    }
    return partitions.filter(({ role }) => role === 'master').map(({ partition }) => partition)
  }
}

/** The number of partitions for which a node reports itself as the master; 0 if it does not respond yet. */
async function masterCount(base: string): Promise<number> {
  try {
    return ((await json(base, '/status')) as { partitions: { masters: number } }).partitions.masters
  } catch {
    return 0
  }
}
