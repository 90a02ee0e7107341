import { eventually, StopWaitingError, retryUntilOk, sendHttp } from '../process/processes.js'
import { Cluster, getStatus } from './cluster.js'

/**
 * How long to wait between two checks of the nodes, in ms. More frequent checks would take CPU time from the measured
 * load on this machine.
 */
export const CHECK_EVERY_MS = 1000

/** The maximum number of `--join` addresses that a new node gets. */
const SEEDS_MAX = 2

/**
 * Real nodes without a configuration file: the first bootstraps a cluster, the others join it by its multiaddr, and the
 * cluster places all replicas.
 */
export class JoinedCluster extends Cluster {
  /** The multiaddr of each admitted node. */
  readonly #admitted = new Map<string, string>()
  readonly #partitions: number | undefined

  /** @param partitions the number of partitions with which the first node bootstraps the cluster. Default: `auto` */
  constructor(partitions: number | undefined, environment: Readonly<Record<string, string>> = {}, logLevel = 'warn') {
    super({ environment, flags: ['--log-level', logLevel] })
    this.#partitions = partitions
  }

  /** Only the admitted nodes that are running, so that `urls` can be the targets of a load. */
  override get names(): string[] {
    return [...this.#admitted.keys()].filter((name) => this.node(name).exit === undefined)
  }

  /** The interval of checks that query all nodes. It grows with their number, to bound the checks' CPU time. */
  get surveyEveryMs(): number {
    return CHECK_EVERY_MS * Math.ceil(this.names.length / 8)
  }

  /**
   * Starts a node, and waits until the cluster has admitted it. Its `/readyz` succeeds only later, when no partition
   * lacks replicas.
   */
  async start(name: string): Promise<void> {
    const seeds = this.names.slice(0, SEEDS_MAX).flatMap((member) => ['--join', this.#admitted.get(member)!])
    const isFixed = seeds.length === 0 && this.#partitions !== undefined
    const origin = isFixed ? ['--partitions', String(this.#partitions)] : seeds
    this.#admitted.delete(name)
    const { http, multiaddr } = await this.startNode(name, ...origin)
    await eventually(`${name} is admitted`, async () => (await getStatus(http)).admitted, 60_000, CHECK_EVERY_MS)
    this.#admitted.set(name, multiaddr)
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
        const { failureTolerance } = await getStatus(this.at(names[0]!))
        if (names.length >= 3 && failureTolerance < 1) throw new Error('some are not complete yet')
        return true
      },
      limitMs,
      this.surveyEveryMs
    )
  }

  async #heldBy(name: string): Promise<number> {
    const process = this.node(name)
    if (process.exit !== undefined)
      throw new StopWaitingError(`${name} ended with ${JSON.stringify(process.exit)}: ${process.err.slice(-2000)}`)
    return (await getStatus(this.at(name))).partitions.replicas
  }

  /** Requests the removal of a member through the first running node, and retries until that is accepted. */
  requestLeave(name: string, limitMs: number): Promise<void> {
    const send = () => sendHttp(this.at(0), 'POST', `/v1/cluster/leave?member=${name}`)
    return retryUntilOk(`the removal of ${name} is accepted`, send, limitMs, CHECK_EVERY_MS)
  }

  /** Waits until the process of a leaving node has ended successfully. */
  async waitForExit(name: string, limitMs: number): Promise<void> {
    const process = this.node(name)
    await eventually(`${name} has left and ended`, () => process.exit !== undefined, limitMs, CHECK_EVERY_MS)
    if (process.exit?.code !== 0)
      throw new Error(`${name} ended with ${JSON.stringify(process.exit)}: ${process.err.slice(-2000)}`)
  }
}
