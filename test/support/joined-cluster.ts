import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, json, NodeProcess, StopWaitingError, temporaryDirectory } from '../process/processes.js'

/**
 * How long to wait between two checks of the nodes, in ms. More frequent checks would take CPU time from the measured
 * load on this machine.
 */
export const CHECK_EVERY_MS = 1000

interface JoinedNode {
  readonly process: NodeProcess
  readonly http: string
  readonly multiaddr: string
}

/** The maximum number of `--join` addresses that a new node gets. */
const SEEDS_MAX = 2

/**
 * Real nodes without a configuration file: the first bootstraps a cluster, the others join it by its multiaddr, and the
 * cluster places all replicas.
 */
export class JoinedCluster {
  readonly #directory = temporaryDirectory()
  readonly #nodes = new Map<string, JoinedNode>()
  readonly #partitions: number
  readonly #environment: Readonly<Record<string, string>>
  readonly #logLevel: 'warn' | 'info'

  /** @param partitions the number of partitions with which the first node bootstraps the cluster */
  constructor(
    partitions: number,
    environment: Readonly<Record<string, string>> = {},
    logLevel: 'warn' | 'info' = 'warn'
  ) {
    this.#partitions = partitions
    this.#environment = environment
    this.#logLevel = logLevel
  }

  /** Names of the running nodes. */
  get names(): readonly string[] {
    return [...this.#nodes].filter(([, { process }]) => process.exit === undefined).map(([name]) => name)
  }

  /** HTTP addresses of the running nodes. */
  get urls(): readonly string[] {
    return this.names.map((name) => this.at(name))
  }

  /** The running processes. */
  get processes(): readonly NodeProcess[] {
    return this.names.map((name) => this.#node(name).process)
  }

  at(name: string): string {
    return this.#node(name).http
  }

  /**
   * Starts a node, and waits until the cluster has admitted it. Its `/readyz` succeeds only later, when no partition
   * lacks replicas.
   */
  async start(name: string): Promise<void> {
    const seeds = this.names.slice(0, SEEDS_MAX).flatMap((member) => ['--join', this.#node(member).multiaddr])
    const origin = seeds.length === 0 ? ['--partitions', String(this.#partitions)] : seeds
    const process = new NodeProcess(
      [
        'start',
        '--name',
        name,
        '--data',
        join(this.#directory, name),
        '--port',
        '0',
        '--listen',
        '/ip4/127.0.0.1/tcp/0',
        '--log-level',
        this.#logLevel,
        ...origin
      ],
      this.#environment
    )
    const { http, multiaddr } = await process.listening()
    await eventually(
      `${name} is admitted`,
      async () => ((await json(http, '/status')) as { admitted: boolean }).admitted,
      60_000,
      CHECK_EVERY_MS
    )
    this.#nodes.set(name, { process, http, multiaddr })
  }

  /** Kills a node and deletes its data, as if its machine were lost permanently. */
  async lose(name: string): Promise<void> {
    await this.#node(name).process.kill()
    rmSync(join(this.#directory, name), { recursive: true, force: true })
  }

  processOf(name: string): NodeProcess {
    return this.#node(name).process
  }

  /**
   * Waits until every partition has three replicas, or one on each node if there are fewer nodes, and the replicas are
   * spread evenly over the nodes. With at least three nodes, the cluster must also tolerate the failure of one.
   */
  async settle(partitions: number, limitMs: number): Promise<void> {
    const { names } = this
    const replicaCount = partitions * Math.min(3, names.length)
    await eventually(
      `${replicaCount} replicas are spread over ${names.length} nodes`,
      async () => {
        const held = await Promise.all(names.map((name) => this.#heldBy(name)))
        const isEven = held.every(
          (count) =>
            count === Math.floor(replicaCount / names.length) || count === Math.ceil(replicaCount / names.length)
        )
        if (!isEven || held.reduce((sum, count) => sum + count, 0) !== replicaCount)
          throw new Error(`they hold ${held.join(', ')}`)
        const { failureTolerance } = (await json(this.at(names[0]!), '/status')) as { failureTolerance: number }
        if (names.length >= 3 && failureTolerance < 1) throw new Error('some are not complete yet')
        return true
      },
      limitMs,
      CHECK_EVERY_MS
    )
  }

  async #heldBy(name: string): Promise<number> {
    const { process, http } = this.#node(name)
    if (process.exit !== undefined)
      throw new StopWaitingError(`${name} ended with ${JSON.stringify(process.exit)}: ${process.err.slice(-2000)}`)
    return ((await json(http, '/status')) as { partitions: { replicas: number } }).partitions.replicas
  }

  /** Waits until the process of a leaving node has ended successfully. */
  async waitForExit(name: string, limitMs: number): Promise<void> {
    const { process } = this.#node(name)
    await eventually(`${name} has left and ended`, () => process.exit !== undefined, limitMs, CHECK_EVERY_MS)
    if (process.exit?.code !== 0)
      throw new Error(`${name} ended with ${JSON.stringify(process.exit)}: ${process.err.slice(-2000)}`)
  }

  async stop(): Promise<void> {
    await Promise.all(
      [...this.#nodes.values()].map(({ process }) => (process.exit === undefined ? process.kill() : Promise.resolve()))
    )
  }

  #node(name: string): JoinedNode {
    const found = this.#nodes.get(name)
    if (found === undefined) throw new Error(`no node ${name} was started`)
    return found
  }
}
