import assert from 'node:assert/strict'
import { NamespaceMachine } from '../../process/namespaces.js'
import type { NodeProcess } from '../../process/processes.js'
import { Cluster } from '../../support/cluster.js'

const NAMES = ['node1', 'node2', 'node3']

/** Three nodes with default settings, each in its own network namespace. Clients also reach an isolated node. */
export class NamespaceCluster extends Cluster {
  readonly machines: readonly NamespaceMachine[]

  private constructor(machines: readonly NamespaceMachine[]) {
    // Clients in another namespace would need a token.
    super({ environment: { GOKEYDB_INSECURE: '1' } })
    this.machines = machines
    const hosts = Object.fromEntries(NAMES.map((name, node) => [name, machines[node]!.address]))
    this.writeConfig({ cluster: { nodes: 'auto' }, network: { bind_ip: '0.0.0.0', hosts } })
  }

  static async make(): Promise<NamespaceCluster> {
    return new NamespaceCluster(await Promise.all(NAMES.map((_, node) => NamespaceMachine.make(node + 1))))
  }

  override get names(): string[] {
    return NAMES
  }

  override at(node: string | number): string {
    return `http://${this.#machineOf(node).controlAddress}:8080`
  }

  override launch(node: string | number): NodeProcess {
    return super.launch(node, { prefix: this.#machineOf(node).prefix })
  }

  #machineOf(node: string | number): NamespaceMachine {
    return this.machines[typeof node === 'number' ? node : NAMES.indexOf(node)]!
  }
}

/** Each function injects a fault into a node, and returns the function that ends it. */
export const INJECTORS = {
  'kill -9'(cluster, node) {
    const process = cluster.node(node)
    process.signal('SIGKILL')
    return async () => {
      assert.equal((await process.exited).signal, 'SIGKILL', `${NAMES[node]} has exited by itself`)
      await cluster.launch(node).listening()
    }
  },
  SIGSTOP(cluster, node) {
    cluster.node(node).signal('SIGSTOP')
    return async () => cluster.node(node).signal('SIGCONT')
  },
  'network partition'(cluster, node) {
    cluster.machines[node]!.unplug()
    return async () => cluster.machines[node]!.plugIn()
  }
} satisfies Record<string, (cluster: NamespaceCluster, node: number) => () => Promise<void>>
