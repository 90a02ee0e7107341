import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { sendHttp, eventually, json, NodeProcess, StopWaitingError } from '../../process/processes.js'
import { Cluster } from '../../support/cluster.js'

/** The timeout for each recovery step, in ms. Long enough to resync a gigabyte. */
const LIMIT_MS = 120_000
const POLL_MS = 200
/** Recovery counts as failed if a node exits more often than this. */
const EXITS_MAX = 3
const REMEDY = 'move the data directory away'

/**
 * Why a node's process exited by itself. `remedy`: with an error that advises starting it as a new node. `error`: with
 * any other error. `crash`: by a signal.
 */
export type Exit = 'remedy' | 'error' | 'crash'

/** One node, across restarts of its process. */
export class RestartableNode {
  readonly name: string
  readonly url: string
  readonly directory: string
  readonly #cluster: Cluster
  process: NodeProcess

  constructor(cluster: Cluster, name: string) {
    this.name = name
    this.url = cluster.at(name)
    this.directory = cluster.dataDirectoryOf(name)
    this.#cluster = cluster
    this.process = this.start()
  }

  start(): NodeProcess {
    return (this.process = this.#cluster.launch(this.name))
  }

  async stop(): Promise<void> {
    this.process.signal('SIGTERM')
    await eventually(`${this.name} stops`, () => this.process.exit !== undefined, LIMIT_MS)
  }

  /**
   * Counters since the process started: corrupt records found and repaired, bits corrected in tables, and snapshots
   * received.
   */
  async counts(): Promise<{
    found: number
    repaired: number
    snapshotsReceived: number
    corrected: number
    scrubbedBytes: number
  }> {
    const { body } = await sendHttp(this.url, 'GET', '/metrics')
    const sum = (series: string): number => {
      const lines = body.split('\n').filter((line) => line.startsWith(`gokeydb_${series}`))
      if (lines.length === 0) throw new StopWaitingError(`/metrics has no ${series}`)
      return lines.reduce((total, line) => total + Number(line.split(' ').at(-1)), 0)
    }
    return {
      found: sum('damage_found_total'),
      repaired: sum('damage_repaired_total'),
      corrected: this.process.err.split('had a wrong bit, which is corrected').length - 1,
      snapshotsReceived: sum('snapshots_total{outcome="received"'),
      scrubbedBytes: sum('scrub_read_bytes_total')
    }
  }

  /** The bytes that the kernel has received on the open connections between this process and other nodes. */
  peerBytes(): number {
    return execFileSync('ss', ['-tinpHO', 'state', 'established', `sport != :${new URL(this.url).port}`], {
      encoding: 'utf8'
    })
      .split('\n')
      .filter((line) => line.includes(`pid=${this.process.child.pid},`))
      .reduce((sum, line) => sum + Number(/bytes_received:(\d+)/.exec(line)?.[1] ?? 0), 0)
  }
}

/** Three nodes with a replica of every partition each. node1 is the preferred master. */
export class DamageTestCluster {
  readonly members: readonly [RestartableNode, RestartableNode, RestartableNode]

  private constructor(nodes: Cluster) {
    const member = (at: number): RestartableNode => new RestartableNode(nodes, `node${at + 1}`)
    this.members = [member(0), member(1), member(2)]
  }

  /**
   * Runs `use` on a new cluster, and removes that afterwards.
   * @param tuning the `tuning` section of the configuration file
   */
  static async with<Result>(
    partitions: number,
    use: (cluster: DamageTestCluster) => Promise<Result>,
    tuning?: object
  ): Promise<Result> {
    const nodes = new Cluster()
    await nodes.configure(3, partitions, { tuning })
    const cluster = new DamageTestCluster(nodes)
    try {
      await cluster.waitUntilHealthy()
      return await use(cluster)
    } finally {
      await nodes.killAll()
      rmSync(nodes.directory, { recursive: true })
    }
  }

  others(member: RestartableNode): [RestartableNode, RestartableNode] {
    return this.members.filter((each) => each !== member) as [RestartableNode, RestartableNode]
  }

  /** Runs a command of `gokeydb` against a node. */
  async command(
    through: RestartableNode,
    ...args: string[]
  ): Promise<{ code: number | null; out: string; err: string }> {
    const command = new NodeProcess([...args, '--url', through.url])
    const timer = setTimeout(() => command.signal('SIGKILL'), LIMIT_MS)
    const { code } = await command.exited
    clearTimeout(timer)
    return { code, out: command.out, err: command.err }
  }

  /**
   * Waits until every node reports the status for which `gokeydb check` prints "Healthy", or until `unless` holds.
   */
  async waitUntilHealthy(unless = (): boolean => false): Promise<void> {
    const isHealthy = async (): Promise<boolean> => {
      if (unless()) return true
      for (const { name, url, process } of this.members) {
        if (process.exit !== undefined) throw new StopWaitingError(`${name} has ended: ${process.err.slice(-1500)}`)
        const health = (await json(url, '/v1/health')) as { summary?: string }
        if (!/^Healthy.*any 1 node may fail/.test(health.summary ?? ''))
          throw new Error(`${name}: ${JSON.stringify(health)}`)
      }
      return true
    }
    await eventually('the cluster is healthy', isHealthy, LIMIT_MS, POLL_MS)
  }

  /**
   * Scrubs until the cluster is healthy. If the damaged node exits meanwhile, it is restarted as by a service manager,
   * on an empty directory if its error message advises that.
   * @returns the reason for each exit
   */
  async heal(damaged: RestartableNode): Promise<Exit[]> {
    const exits: Exit[] = []
    const hasEnded = (): boolean => damaged.process.exit !== undefined
    const [through] = this.others(damaged)
    for (;;) {
      await this.waitUntilHealthy(hasEnded)
      if (!hasEnded()) {
        const { code, out, err } = await this.command(through, 'scrub')
        const health = code === 0 ? undefined : await json(damaged.url, '/v1/health').catch(() => undefined)
        // The node is running, but reports that it must be replaced.
        if (JSON.stringify(health ?? '').includes('records_damaged')) {
          exits.push('remedy')
          await this.replace(damaged)
          continue
        }
        await this.waitUntilHealthy(hasEnded)
        if (!hasEnded() && code !== 0) throw new Error(`scrub ended with ${code}: ${out}${err}`)
      }
      const { exit, err } = damaged.process
      if (exit === undefined) return exits
      exits.push(exit.signal !== null ? 'crash' : err.includes(REMEDY) ? 'remedy' : 'error')
      if (exits.length > EXITS_MAX) throw new Error(`${damaged.name} keeps ending (${exits.join(', ')})`)
      if (exits.at(-1) === 'remedy') await this.replace(damaged)
      else damaged.start()
    }
  }

  /**
   * Restarts a node on an empty directory. It runs `gokeydb leave` only to skip the five minutes for which the cluster
   * would wait for the old node.
   */
  async replace(member: RestartableNode): Promise<void> {
    await member.process.kill()
    rmSync(member.directory, { recursive: true })
    const leave = async (): Promise<boolean> => {
      const { code, out, err } = await this.command(this.others(member)[0], 'leave', `-node=${member.name}`)
      if (code !== 0) throw new Error(out + err)
      return true
    }
    await eventually(`${member.name} is declared lost`, leave, LIMIT_MS, 1000)
    member.start()
  }

  /** The newest warnings and errors of each node. */
  get recentWarnings(): string {
    return this.members
      .flatMap(({ name, process }) =>
        process.err
          .split('\n')
          .filter((line) => line !== '' && !line.includes('"level":"info"'))
          .slice(-8)
          .map((line) => `    ${name}: ${line.slice(0, 600)}`)
      )
      .join('\n')
  }
}
