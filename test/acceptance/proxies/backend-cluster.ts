import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sendHttp, eventually, freePorts, NodeProcess, setKey, temporaryDirectory } from '../../process/processes.js'

const READY_MS_MAX = 60_000

/**
 * Nodes of one configuration file on the loopback address, each with a replica of every partition. They start and stop
 * as under a service manager.
 */
export class BackendCluster {
  readonly ports: readonly number[]
  readonly #config: string
  readonly #flags: readonly string[]
  readonly #running = new Map<number, NodeProcess>()

  private constructor(firstPort: number, count: number, flags: readonly string[]) {
    this.#flags = flags
    const directory = temporaryDirectory()
    this.ports = Array.from({ length: count }, (_, i) => firstPort + i)
    this.#config = join(directory, 'config.yaml')
    const [master, ...slaves] = this.ports.map((port) => this.#nameOf(port))
    writeFileSync(
      this.#config,
      `cluster:
  nodes: 4
  master_slaves:
    - master: ${master}
      slaves: [${slaves.join(', ')}]
storage:
  path: ${join(directory, 'data')}
network:
  port: ${firstPort}
  p2p_port: ${firstPort + count}
  drain: 3s
`
    )
  }

  /** @param flags for every node */
  static async start(count: number, flags: readonly string[] = []): Promise<BackendCluster> {
    const nodes = new BackendCluster(await freePorts(2 * count), count, flags)
    for (const port of nodes.ports) nodes.#start(port)
    for (const port of nodes.ports) await nodes.#ready(port)
    await eventually(
      'the cluster writes',
      async () => (await setKey(urlOf(nodes.ports[0]!), 'first', 'value')).status === 200
    )
    return nodes
  }

  /** Makes a token that may write every key, and waits until all nodes know it. */
  async token(): Promise<string> {
    const command = new NodeProcess(['token', 'create', 'load', '--write', '*', `127.0.0.1:${this.ports[0]}`])
    if ((await command.exited).code !== 0) throw new Error(command.err)
    const token = command.out.trim()
    for (const port of this.ports) {
      await eventually(
        'the token is known',
        async () =>
          (await sendHttp(urlOf(port), 'GET', '/status', undefined, { authorization: `Bearer ${token}` })).status ===
          200
      )
    }
    return token
  }

  #nameOf(port: number): string {
    return `node${this.ports.indexOf(port) + 1}`
  }

  #start(port: number): void {
    // `NodeProcess` sets GOKEYDB_NETWORK_DRAIN to 0 by default. An empty value counts as unset, so `drain` in the file
    // applies.
    this.#running.set(
      port,
      new NodeProcess([`-config=${this.#config}`, `-node=${this.#nameOf(port)}`, '--log-level=warn', ...this.#flags], {
        GOKEYDB_NETWORK_DRAIN: ''
      })
    )
  }

  async #ready(port: number): Promise<void> {
    await this.#running.get(port)?.listening()
    await eventually(
      `${this.#nameOf(port)} is ready`,
      async () => (await sendHttp(urlOf(port), 'GET', '/readyz')).status === 200,
      READY_MS_MAX
    )
  }

  /** Stops a node with SIGTERM, starts it again, and waits until it is ready. */
  async restart(port: number): Promise<void> {
    const node = this.#running.get(port)
    node?.signal('SIGTERM')
    const exit = await node?.exited
    if (exit?.code !== 0)
      throw new Error(`${this.#nameOf(port)} ended with ${JSON.stringify(exit)}: ${node?.err ?? ''}`)
    this.#start(port)
    await this.#ready(port)
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#running.values()].map((node) => node.kill()))
  }
}

const urlOf = (port: number): string => `http://127.0.0.1:${port}`
