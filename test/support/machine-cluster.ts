import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { exitWithoutNamespaces } from '../acceptance/checks.ts'
import { insideNamespace, ip, NamespaceMachine } from '../process/namespaces.ts'
import { NodeProcess, temporaryDirectory } from '../process/processes.ts'

const MACHINE_COUNT = 3
let madeCount = 0

/** A network namespace that runs `gokeydb --nodes`, with the default ports. */
export class NodesMachine {
  readonly network: NamespaceMachine
  readonly urls: readonly string[]
  readonly #directory = temporaryDirectory()
  readonly #flags: readonly string[]
  #command: NodeProcess | undefined

  constructor(network: NamespaceMachine, nodeCount: number, seeds: readonly string[]) {
    this.network = network
    this.urls = Array.from({ length: nodeCount }, (_, index) => `http://${network.address}:${8080 + index}`)
    this.#flags = [
      `--nodes=${nodeCount}`,
      `--expect=${seeds.length}`,
      `--bind=${network.address}`,
      `--data=${this.#directory}`,
      '--insecure',
      ...seeds.map((address) => `--join=${address}:9080`)
    ]
  }

  get command(): NodeProcess {
    return this.#command!
  }

  /** The processes of the nodes, without their supervisor. */
  get pids(): number[] {
    return this.urls.map((_, index) => Number(readFileSync(join(this.#directory, `${index + 1}/node.pid`), 'utf8')))
  }

  start(): void {
    const environment = { GOKEYDB_CLUSTER_SECRET: 'the secret of a test' }
    this.#command = new NodeProcess(this.#flags, environment, undefined, this.network.prefix)
  }

  async stop(): Promise<number | null> {
    this.command.signal('SIGTERM')
    return (await this.command.exited).code
  }

  /** A power failure: no peer is told that its connections are gone. */
  async lose(): Promise<void> {
    this.network.unplug()
    for (const pid of [this.command.child.pid!, ...this.pids]) process.kill(pid, 'SIGKILL')
    await this.command.exited
  }
}

/** Restarts this program in a new network namespace, which gets the switch. Skips the run if that is impossible. */
export function enterSwitchNamespace(file: string): void {
  const cannot = insideNamespace(file)?.cannot
  if (cannot !== undefined) exitWithoutNamespaces(cannot)
  ip('link', 'set', 'lo', 'up')
}

/** Three machines for one cluster, not started yet. Requires `enterSwitchNamespace`. */
export async function makeMachines(nodesEach: number): Promise<NodesMachine[]> {
  const networks: NamespaceMachine[] = []
  while (networks.length < MACHINE_COUNT) networks.push(await NamespaceMachine.make(++madeCount))
  // Clients that route need the addresses that the nodes advertise.
  ip('address', 'replace', '10.77.0.254/24', 'dev', 'switch')
  const seeds = networks.map(({ address }) => address)
  return networks.map((network) => new NodesMachine(network, nodesEach, seeds))
}
