import { Cluster } from '../../support/cluster.js'
import { addressOf, MACHINES, NETWORKS, PEER_PORT, TRANSLATED } from '../matrix/network-lab.js'
import type { NetworkLab } from '../matrix/network-lab.js'

export const PARTITIONS = 4
const HTTP_PORT = 8080
/** The URL at which a program reaches the node on its own machine. */
export const HTTP = `http://127.0.0.1:${HTTP_PORT}`

/**
 * A cluster with a node on each of the five machines of a test network (`NetworkLab`). Each node has all data, so any two
 * nodes can be lost.
 */
export class NetworkTestCluster extends Cluster {
  readonly #lab: NetworkLab

  constructor(lab: NetworkLab) {
    // Turn authentication off: this test is about networks, not tokens, and its clients run in other namespaces.
    const environment = {
      GOKEYDB_INSECURE: '1',
      GOKEYDB_CLUSTER_REPLICAS: String(MACHINES.length),
      GOKEYDB_CLUSTER_NODES: String(PARTITIONS)
    }
    super({ environment })
    this.#lab = lab
  }

  async start(): Promise<void> {
    const [first = 0, ...others] = MACHINES
    this.run(first)
    await this.node(nameOf(first)).listening()
    for (const machine of others) this.run(machine)
    for (const machine of others) await this.node(nameOf(machine)).listening()
  }

  /** Starts a machine's node, with the data from earlier runs if there are any. */
  run(machine: number): void {
    const seeds = MACHINES.slice(0, 2)
      .filter((other) => other < machine)
      .flatMap((other) => NETWORKS.map((network) => `--join=${told(other, network)}`))
    const announced = machine === TRANSLATED ? NETWORKS.map((network) => `--announce=${told(machine, network)}`) : []
    this.launch(nameOf(machine), {
      flags: [...seeds, ...announced],
      port: HTTP_PORT,
      listen: `/ip4/0.0.0.0/tcp/${PEER_PORT}`,
      prefix: this.#lab.prefixOf(machine)
    })
  }

  /** Kills the process and starts a new one. */
  async restart(machine: number): Promise<void> {
    await this.node(nameOf(machine)).kill()
    this.run(machine)
  }

  /** The log of a node's current process, one JSON object on each line. */
  logOf(machine: number): string {
    return this.node(nameOf(machine)).err
  }
}

export const nameOf = (machine: number): string => `n${machine}`

const told = (machine: number, network: (typeof NETWORKS)[number]): string =>
  `/ip4/${addressOf(machine, network)}/tcp/${PEER_PORT}`
