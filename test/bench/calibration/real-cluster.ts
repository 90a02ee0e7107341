import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PROBES_EVERY_MS } from '../../../sim/failure-table/scenario-text.ts'
import { keyIn } from '../../../sim/run/ages.ts'
import { PROBE_TIMEOUT_US } from '../../../sim/run/probes.ts'
import { findOutages } from '../../../sim/summary/index.ts'
import type { ClientRequest } from '../../../sim/summary/index.ts'
import type { NamespaceMachine } from '../../process/namespaces.ts'
import { eventually, getKey, NodeProcess, setKey, temporaryDirectory } from '../../process/processes.ts'
import { getPartitions, getPlacement, waitUntilRedundant } from '../../support/cluster.ts'
import { pause } from '../../waiting.ts'

export interface ClusterSection {
  readonly nodes: number
  readonly master_slaves: ReadonlyArray<{ readonly master: string; readonly slaves: readonly string[] }>
}

const HTTP_PORT = 8080
/** The probes run for this long before a fault, and after the cluster has recovered. */
const QUIET_MS = 500
const RECOVERY_MS_MAX = 120_000
/** The probes come from another namespace, and would need a token. */
const ENVIRONMENT = { GOKEYDB_INSECURE: '1', GOKEYDB_NETWORK_BIND_IP: '0.0.0.0' }

const nowUs = (): number => 1000 * performance.now()

/** One real node. Clients reach it by a link that no fault affects. */
export class RealNode {
  readonly machine: NamespaceMachine
  readonly url: string
  process!: NodeProcess
  readonly #args: readonly string[]

  constructor(name: string, machine: NamespaceMachine, configPath: string) {
    this.machine = machine
    this.url = `http://${machine.controlAddress}:${HTTP_PORT}`
    this.#args = [`-config=${configPath}`, `-node=${name}`]
  }

  async start(): Promise<void> {
    this.process = new NodeProcess(this.#args, ENVIRONMENT, undefined, this.machine.prefix)
    await this.process.ready()
  }
}

/** Real processes, each on a machine of its own, under the probes that the simulator's table uses. */
export class RealCluster {
  readonly configPath: string
  readonly nodes: readonly RealNode[]
  readonly #partitions: number

  constructor(cluster: ClusterSection, machines: readonly NamespaceMachine[]) {
    const directory = temporaryDirectory()
    const names = cluster.master_slaves.flatMap(({ master, slaves }) => [master, ...slaves])
    const hosts = Object.fromEntries(names.map((name, index) => [name, machines[index]!.address]))
    this.configPath = join(directory, 'config.yaml')
    this.nodes = names.map((name, index) => new RealNode(name, machines[index]!, this.configPath))
    this.#partitions = cluster.nodes
    const config = { cluster, network: { port: HTTP_PORT, hosts }, storage: { path: directory } }
    writeFileSync(this.configPath, JSON.stringify(config))
  }

  /** Waits until each partition has its preferred master, so that every fault meets the same cluster. */
  async settle(): Promise<void> {
    const { url } = this.nodes[0]!
    await waitUntilRedundant(url)
    const placement = await getPlacement(url)
    const isPlaced = async (node: RealNode): Promise<boolean> =>
      (await getPartitions(node.url)).every(({ master }, partition) => master === placement[partition]![0])
    const arePlaced = async (): Promise<boolean> => (await Promise.all(this.nodes.map(isPlaced))).every(Boolean)
    await eventually('the preferred masters lead', arePlaced, RECOVERY_MS_MAX, 200)
  }

  /**
   * The longest write outage of any partition, in ms.
   * @param inject causes the fault, and calls `onStep` right after each of its steps
   */
  async measure(inject: (onStep: () => void) => void | Promise<void>): Promise<number> {
    const writes: Array<{ -readonly [Key in keyof ClientRequest]: ClientRequest[Key] }> = []
    const inFlight = new Set<string>()
    const once = (probe: string, send: () => Promise<unknown>): void => {
      if (inFlight.has(probe)) return
      inFlight.add(probe)
      void send()
        .catch(() => undefined) // the node is down
        .then(() => inFlight.delete(probe))
    }
    const query = `timeout=${PROBE_TIMEOUT_US / 1000}`
    const round = (): void => {
      const calledUs = nowUs()
      for (const [index, { url }] of this.nodes.entries())
        for (let partition = 0; partition < this.#partitions; partition++) {
          const key = keyIn(partition, this.#partitions, `node${index + 1}`)
          once(`get ${key}`, () => getKey(url, key, `&${query}`))
          once(`set ${key}`, async () => {
            const at = writes.length
            writes.push({ isWrite: true, partition, through: url, calledUs, endedUs: Infinity, outcome: 'unknown' })
            const { status } = await setKey(url, key, 'probe', `?${query}`)
            if (status === 200) Object.assign(writes[at]!, { endedUs: nowUs(), outcome: 'succeeded' })
          })
        }
    }
    const timer = setInterval(round, PROBES_EVERY_MS)
    try {
      await pause(QUIET_MS + PROBES_EVERY_MS / 2) // between two rounds, so that no probe is in flight
      const faultUs = nowUs()
      await inject(round)
      const injectedUs = nowUs()
      const served = (): ClientRequest[] =>
        writes.filter(({ calledUs, outcome }) => calledUs > injectedUs && outcome === 'succeeded')
      const hasRecovered = (): boolean => new Set(served().map(({ partition }) => partition)).size === this.#partitions
      await eventually('all partitions take writes', hasRecovered, RECOVERY_MS_MAX)
      await pause(QUIET_MS)
      const outages = findOutages(writes, nowUs()).filter(({ toUs }) => toUs > faultUs)
      return Math.max(...outages.map(({ fromUs, toUs }) => toUs - fromUs)) / 1000
    } finally {
      clearInterval(timer)
    }
  }
}
