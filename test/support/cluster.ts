import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, freePorts, json, NodeProcess, setKey } from '../process/processes.js'
import type { System } from '../bench/contender.js'
import { residentMib } from './usage.js'

/** GoKeyDB as one of the measured systems. */
export interface GoKeyDb extends System {
  /** The HTTP addresses of all nodes. */
  readonly urls: readonly string[]
  /** The resident memory of the largest node process, in MiB. */
  memoryMib(): number
  /** The warnings and errors that the nodes have logged. */
  logLines(): string[]
}

export interface Layout {
  /**
   * The number of nodes. Each holds all partitions, and the first is the preferred master of every
   * partition.
   */
  readonly nodes: number
  readonly partitions: number
  /** The node that gets the requests: the master of all partitions, or another one that forwards them. */
  readonly via: 'master' | 'other'
  /**
   * Whether masters use leases, and so answer reads without a round of heartbeats (`tuning.clock_drift_percent_max`).
   */
  readonly leases?: boolean
  /**
   * A directory with `cert.pem` and `key.pem`, if the nodes are to speak TLS too. The system's addresses stay plain.
   */
  readonly tlsDirectory?: string
  /** The program, if it is not this checkout's. */
  readonly main?: string
  /** Further flags for every node. */
  readonly flags?: readonly string[]
}

export const LAYOUT_DEFAULT: Layout = { nodes: 3, partitions: 4, via: 'master' }

/** GoKeyDB nodes on loopback, with fsync (which cannot be turned off). */
export async function startGoKeyDb(
  directory: string,
  { nodes: nodeCount, partitions, via, leases = false, tlsDirectory, main, flags = [] }: Layout = LAYOUT_DEFAULT
): Promise<GoKeyDb> {
  const port = await freePorts(2 * nodeCount)
  const config = join(directory, 'config.yaml')
  const names = Array.from({ length: nodeCount }, (_, i) => `node${i + 1}`)
  writeFileSync(
    config,
    `cluster:\n  nodes: ${partitions}\n  master_slaves:\n    - master: node1\n      slaves: [${names.slice(1).join(', ')}]\nstorage:\n  path: ${join(directory, 'data')}\nnetwork:\n  port: ${port}\n  p2p_port: ${port + nodeCount}\n  bind_ip: 127.0.0.1\n${leases ? 'tuning:\n  clock_drift_percent_max: 20\n' : ''}`
  )
  const tls =
    tlsDirectory === undefined
      ? []
      : [`--tls-cert=${join(tlsDirectory, 'cert.pem')}`, `--tls-key=${join(tlsDirectory, 'key.pem')}`]
  const nodes = names.map(
    (name) =>
      new NodeProcess(
        [`-config=${config}`, `-node=${name}`, '--log-level=warn', ...tls, ...flags],
        {},
        undefined,
        [],
        main
      )
  )
  const urls = (await Promise.all(nodes.map((node) => node.listening()))).map(({ http }) =>
    http.replace('https:', 'http:')
  )
  const master = urls[0] as string
  const base = via === 'master' ? master : (urls[1] as string)
  await eventually('the cluster writes', async () => (await setKey(base, 'key-0', 'value')).status === 200, 60_000)
  await eventually(
    'node1 masters every partition',
    async () => {
      const held = ((await json(master, '/v1/partitions')) as { partitions: Array<{ role: string }> }).partitions
      return held.length === partitions && held.every(({ role }) => role === 'master')
    },
    60_000
  )
  const pids = nodes.map(({ child }) => child.pid as number)
  return {
    name: 'gokeydb',
    pids,
    urls,
    set: { base, method: 'POST', path: '/set', body: 'key={key}&value={value}' },
    get: { base, method: 'GET', path: '/get?key={key}', body: undefined },
    getLocal: { base, method: 'GET', path: '/get?key={key}&consistency=local', body: undefined },
    memoryMib: () => Math.max(...pids.map(residentMib)),
    logLines: () => nodes.flatMap(({ err }) => err.split('\n')),
    stop: async () => {
      await Promise.all(nodes.map((node) => node.kill()))
    }
  }
}
