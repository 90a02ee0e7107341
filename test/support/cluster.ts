import { fail } from 'node:assert'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { MapReport, PartitionReport } from '../../src/ports/index.ts'
import { Client } from '../client/http/test-client.ts'
import {
  eventually,
  freePorts,
  json,
  NodeProcess,
  sendHttp,
  setKey,
  temporaryDirectory,
  retryUntilOk
} from '../process/processes.ts'
import type { StartLine } from '../process/processes.ts'

/** A node's name, or its index in `Cluster.names`. */
type NodeRef = string | number

/** Settings for all processes of a cluster. */
interface ClusterOptions {
  readonly flags?: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  /** The executable, if it is not this checkout's. */
  readonly main?: string | undefined
}

/** Settings for one process. `data`, `port` and `listen` are used only if the cluster has no configuration file. */
interface LaunchOptions {
  readonly flags?: readonly string[]
  /** Environment variables for this process, in addition to those of the whole cluster. */
  readonly environment?: Readonly<Record<string, string>>
  /** The data directory, if it is not `dataDirectoryOf` the node. */
  readonly data?: string
  /** A command that runs the process elsewhere, such as in a network namespace. */
  readonly prefix?: readonly string[] | undefined
  /** The HTTP port. By default the operating system chooses a free one. */
  readonly port?: number
  readonly listen?: string
  /** The executable, if it is not that of the whole cluster. */
  readonly main?: string | undefined
}

interface ConfigOptions {
  /** Whether the coordinator places the replicas. Otherwise every node holds all partitions. */
  readonly isAutomatic?: boolean
  /** The preferred master of all partitions, unless `isAutomatic`. By default the first node. */
  readonly masterIndex?: number
  /** Further keys of the file's `cluster` section. */
  readonly cluster?: object
  readonly tuning?: object | undefined
}

/** The fields of `/status` that tests wait for. */
interface Status {
  readonly name: string
  readonly admitted: boolean
  readonly ready: boolean
  readonly coordinator: string | null
  readonly clusterVersion: { readonly current: number; readonly known: number }
  readonly failureTolerance: number
  readonly partitions: { readonly count: number; readonly replicas: number; readonly masters: number }
  readonly partitioning: { readonly advice: string | null }
}

/** One partition in the response of `/v1/partitions`. */
type Partition = PartitionReport & { readonly masterState: string }

export const getStatus = (url: string): Promise<Status> => json(url, '/status') as Promise<Status>

export const getPartitions = async (url: string): Promise<Partition[]> =>
  ((await json(url, '/v1/partitions')) as { partitions: Partition[] }).partitions

/** The keys in a node's own replicas. For a partition of which it has none, it reports the master's count. */
export const countOwnKeys = async (url: string): Promise<number> =>
  (await getPartitions(url)).reduce((sum, { role, keyCount }) => sum + (role === 'none' ? 0 : (keyCount ?? 0)), 0)

/** For each partition, the members that should hold its replicas, the preferred master first. */
export const getPlacement = async (url: string): Promise<Array<readonly string[]>> =>
  ((await json(url, '/v1/cluster/map')) as MapReport).partitions.map(({ replicas }) => replicas)

/** The samples of a node's metrics whose name and labels match, in the exposition format. */
export async function fetchSamples(url: string, pattern: RegExp): Promise<string[]> {
  const { status, body } = await sendHttp(url, 'GET', '/metrics')
  if (status !== 200) throw new Error(`${url}/metrics returns ${status}: ${body}`)
  return body.split('\n').filter((line) => !line.startsWith('#') && pattern.test(line))
}

export const sumSamples = (samples: readonly string[]): number =>
  samples.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)

export const waitUntilReady = (url: string, limitMs?: number, everyMs?: number): Promise<void> =>
  retryUntilOk(`${url} is ready`, () => sendHttp(url, 'GET', '/readyz'), limitMs, everyMs)

/** Waits until the key `probe` has been set to `x` through a node. */
export const waitUntilWritable = (url: string): Promise<void> =>
  retryUntilOk('writes succeed', () => setKey(url, 'probe', 'x', '?timeout=2000'))

export const waitUntilRedundant = (url: string): Promise<void> =>
  eventually('the cluster may lose a node', async () => (await getStatus(url)).failureTolerance > 0, 120_000, 200)

/**
 * Real nodes with their data in one temporary directory. Once a configuration file is written, nodes start from it and
 * keep their addresses across restarts. Without one, the test passes flags such as `--join`.
 */
export class Cluster {
  readonly directory: string
  readonly configPath: string
  readonly options: ClusterOptions
  readonly #processes = new Map<string, NodeProcess>()
  readonly #urls = new Map<string, string>()
  #hasConfig = false

  constructor(options: ClusterOptions = {}, directory = temporaryDirectory()) {
    this.options = options
    this.directory = directory
    this.configPath = join(directory, 'config.yaml')
  }

  /**
   * Starts nodes that each hold all partitions. Returns when the cluster accepts transactions and, with three or more
   * nodes, tolerates the loss of one.
   * @param partitions with `auto`, the cluster has default settings: it chooses its master, and ignores `masterIndex`
   * @param masterIndex the node that is the preferred master of all partitions
   * @param flags further flags for every node
   */
  static async start(
    nodeCount: number,
    partitions: number | 'auto',
    masterIndex = 0,
    flags: readonly string[] = [],
    environment: ClusterOptions['environment'] = {}
  ): Promise<Cluster> {
    const cluster = new Cluster({ flags: ['--log-level=warn', ...flags], environment })
    await cluster.configure(nodeCount, partitions, { masterIndex, isAutomatic: partitions === 'auto' })
    await cluster.startAll()
    const client = cluster.client()
    await eventually('the cluster accepts transactions', async () => {
      const { kind } = await client.transact({
        database: 1,
        checks: [{ key: 'probe', absent: true }],
        operations: [{ op: 'delete', key: 'probe' }]
      })
      return kind === 'committed'
    })
    client.close()
    if (nodeCount >= 3) await waitUntilRedundant(cluster.at(0))
    return cluster
  }

  /**
   * Writes a configuration file with free ports on loopback.
   * @param nodes the names, or a count for node1, node2, and so on
   */
  async configure(
    nodes: number | readonly string[],
    partitions: number | 'auto',
    options: ConfigOptions = {}
  ): Promise<void> {
    const { isAutomatic = false, masterIndex = 0, cluster, tuning } = options
    const names = typeof nodes === 'number' ? Array.from({ length: nodes }, (_, index) => `node${index + 1}`) : nodes
    const port = await freePorts(2 * names.length)
    const inFile = [names[masterIndex]!, ...names.toSpliced(masterIndex, 1)] // nodes get their ports in this order
    const groups = isAutomatic ? undefined : [{ master: inFile[0], slaves: inFile.slice(1) }]
    const hosts = isAutomatic ? Object.fromEntries(inFile.map((name) => [name, '127.0.0.1'])) : undefined
    for (const name of names) this.#urls.set(name, `http://127.0.0.1:${port + inFile.indexOf(name)}`)
    this.writeConfig({
      cluster: { nodes: partitions, master_slaves: groups, ...cluster },
      network: { port, p2p_port: port + names.length, bind_ip: '127.0.0.1', hosts },
      tuning
    })
  }

  /** Writes the configuration file: either this exact text, or these sections and the storage path. */
  writeConfig(config: string | object): void {
    const storage = { path: join(this.directory, 'data') }
    writeFileSync(this.configPath, typeof config === 'string' ? config : JSON.stringify({ ...config, storage }))
    this.#hasConfig = true
  }

  /** The nodes whose addresses are known from `configure` or `startNode`, including stopped ones. */
  get names(): string[] {
    return [...this.#urls.keys()]
  }

  get urls(): string[] {
    return this.names.map((name) => this.at(name))
  }

  get ports(): number[] {
    return this.urls.map((url) => Number(new URL(url).port))
  }

  /** The latest process of each node, in the order in which the nodes were first started. */
  get processes(): NodeProcess[] {
    return [...this.#processes.values()]
  }

  get pids(): number[] {
    return this.processes.map(({ child }) => child.pid!)
  }

  /** The HTTP address of a node. */
  at(node: NodeRef): string {
    return this.#urls.get(this.#nameOf(node)) ?? fail(`the address of node ${node} is unknown`)
  }

  /** The latest process of a node. */
  node(node: NodeRef): NodeProcess {
    return this.#processes.get(this.#nameOf(node)) ?? fail(`node ${node} was never started`)
  }

  dataDirectoryOf(node: NodeRef): string {
    return join(this.directory, 'data', this.#nameOf(node))
  }

  /** Starts a node with the data of its earlier runs, and does not wait for it. */
  launch(node: NodeRef, options: LaunchOptions = {}): NodeProcess {
    const { flags = [], data = this.dataDirectoryOf(node), prefix, port = 0, listen = '/ip4/127.0.0.1/tcp/0' } = options
    const { flags: common = [], main } = this.options
    const environment = { ...this.options.environment, ...options.environment }
    const name = this.#nameOf(node)
    const own = this.#hasConfig
      ? [`-config=${this.configPath}`, `-node=${name}`]
      : ['start', '--name', name, '--data', data, '--port', String(port), '--listen', listen]
    const process = new NodeProcess([...own, ...common, ...flags], environment, undefined, prefix, options.main ?? main)
    this.#processes.set(name, process)
    return process
  }

  /** Starts a node, and waits until it listens. */
  async startNode(name: string, ...flags: string[]): Promise<StartLine> {
    const line = await this.launch(name, { flags }).listening()
    this.#urls.set(name, line.http)
    return line
  }

  /** Starts nodes at the same time, and waits until they listen. */
  async startNodes(...names: string[]): Promise<void> {
    await Promise.all(names.map((name) => this.startNode(name)))
  }

  /** Starts all configured nodes, and waits until they are ready. */
  async startAll(): Promise<void> {
    await Promise.all(this.names.map((name) => this.launch(name).ready()))
  }

  /** Describes each node for the message of a failed test: whether it is running, and the end of its log. */
  describe(): string {
    return [...this.#processes]
      .map(
        ([name, { exit, err }]) =>
          `${name} ${exit ? `ended with ${JSON.stringify(exit)}` : 'runs'}\n${err.slice(-1500)}`
      )
      .join('\n')
  }

  /** The HTTP URLs of all nodes, beginning with that of the node at `index`. */
  urlsFrom(index: number): string[] {
    return this.urls.map((_, offset) => this.urls[(index + offset) % this.urls.length]!)
  }

  /** A client with timeouts long enough for a busy machine. */
  client(firstIndex = 0): Client {
    return new Client({ urls: this.urlsFrom(firstIndex), timeoutMs: 120_000 })
  }

  /** The index of the node that is the master of a partition. */
  async masterOf(partition: number): Promise<number> {
    let report: Partition | undefined
    const isConfirmed = async (): Promise<boolean> => {
      report = (await getPartitions(this.at(0)))[partition]
      return report?.masterState === 'confirmed'
    }
    await eventually(`partition ${partition} has a master`, isConfirmed, 60_000, 200)
    return this.names.indexOf(report?.master ?? '')
  }

  async kill(...nodes: NodeRef[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.node(node).kill()))
  }

  killAll(): Promise<void> {
    return this.kill(...this.#processes.keys())
  }

  /** Kills a node and deletes its data, as if its machine were lost permanently. */
  async lose(node: NodeRef): Promise<void> {
    await this.kill(node)
    rmSync(this.dataDirectoryOf(node), { recursive: true })
  }

  /** Stops a node as a process manager does. @throws {Error} unless it exits with 0 */
  async terminate(node: NodeRef): Promise<void> {
    const process = this.node(node)
    process.signal('SIGTERM')
    const { code } = await process.exited
    if (code !== 0) throw new Error(`a stopped node ended with ${code}: ${process.err.slice(-3000)}`)
  }

  /** Starts a configured node again, and waits until it is ready. */
  async revive(node: NodeRef): Promise<void> {
    await this.launch(node).ready()
  }

  /** Kills all nodes. @throws {Error} if a node has exited by itself */
  async stop(): Promise<void> {
    const crashed = this.processes.find(({ exit }) => exit !== undefined && exit.signal !== 'SIGKILL')
    await this.killAll()
    if (crashed !== undefined)
      throw new Error(`a node ended with ${JSON.stringify(crashed.exit)}: ${crashed.err.slice(-3000)}`)
  }

  #nameOf(node: NodeRef): string {
    return typeof node === 'string' ? node : (this.names[node] ?? fail(`there is no node ${node}`))
  }
}

/** Prepares up to seven nodes for a given configuration text. Free ports and the storage path are set by variables. */
export async function createClusterFromText(text: string): Promise<Cluster> {
  const [directory, port] = [temporaryDirectory(), await freePorts(14)]
  const environment = {
    GOKEYDB_STORAGE_PATH: join(directory, 'data'),
    GOKEYDB_NETWORK_PORT: String(port),
    GOKEYDB_NETWORK_P2P_PORT: String(port + 7)
  }
  const cluster = new Cluster({ environment }, directory)
  cluster.writeConfig(text)
  return cluster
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
