import { findBalanceViolation } from '../../sim/run/replica-groups.ts'
import { autoPartitionCount } from '../../src/core/cluster-map/index.ts'
import { databaseBucket, partitionOf } from '../../src/core/placement/index.ts'
import { each, eventually, MAIN, setKey } from '../process/processes.ts'
import type { System } from './system.ts'
import { Cluster, getPartitions } from './cluster.ts'

export interface GoKeyDb extends Required<Omit<System, 'db' | 'denoKv'>> {
  /** The warnings and errors that the nodes have logged. */
  logLines(): string[]
}

export interface Layout {
  readonly nodes: number
  /**
   * The number of partitions. It also selects the Redis clients' database: 0 with `auto`, and otherwise 1, whose keys
   * are all in one partition.
   */
  readonly partitions: number | 'auto'
  /** With `one-master`, every node holds all partitions, and the first is the master of all. */
  readonly placement: 'automatic' | 'one-master'
  /** Whether clients connect to the master of their database, or to the next node, which forwards their requests. */
  readonly via: 'master' | 'other'
  /** The path of the GoKeyDB executable to run. Default: the one in this checkout. */
  readonly main?: string
  /** Further flags for every node. */
  readonly flags?: readonly string[]
}

export const LAYOUT_DEFAULT: Layout = { nodes: 3, partitions: 4, placement: 'one-master', via: 'master' }

/** Starts nodes on loopback, and waits until replicas and masters are placed. */
export async function startGoKeyDb(directory: string, layout: Layout): Promise<GoKeyDb> {
  const { partitions, via, main = MAIN, flags = [] } = layout
  const cluster = new Cluster({ flags: ['--log-level=warn', ...flags], main }, directory)
  await cluster.configure(layout.nodes, partitions, { isAutomatic: layout.placement === 'automatic' })
  await cluster.startAll()
  const { names, pids, ports } = cluster
  const masters = await waitForMasters(cluster.at(0), layout)
  const master = names.indexOf(masters[partitionOf(databaseBucket(1), masters.length)] ?? '')
  const entryPort = ports[(master + Number(via === 'other')) % names.length]!
  const base = `http://127.0.0.1:${entryPort}`
  return {
    pids,
    url: base,
    masterPid: via === 'other' && names.length >= 3 ? pids[master] : undefined,
    http: {
      set: { base, method: 'POST', path: '/set', body: 'key={key}&value={value}' },
      get: { base, method: 'GET', path: '/get?key={key}', body: undefined }
    },
    redisPorts: [entryPort, ...ports.filter((each) => each !== entryPort)],
    redisDatabase: partitions === 'auto' ? 0 : 1,
    usesTags: false,
    main,
    logLines: () => cluster.processes.flatMap(({ err }) => err.split('\n')),
    stop: () => cluster.killAll()
  }
}

/**
 * Waits until every partition has a master and, with automatic placement, replicas and masters are balanced.
 * @returns the name of each partition's master
 */
export async function waitForMasters(
  url: string,
  { nodes, partitions: setting, placement }: Omit<Layout, 'via'>
): Promise<string[]> {
  const partitions = setting === 'auto' ? autoPartitionCount(nodes, Math.min(3, nodes)) : setting
  let masters: string[] = []
  let key = 0
  const isSettled = async (): Promise<boolean> => {
    // Keep writing, because some builds move a master only while its partition gets writes.
    await each(
      Array.from({ length: partitions }, () => `key-${key++}`),
      8,
      async (name) => void (await setKey(url, name, 'value'))
    )
    const reports = await getPartitions(url)
    masters = reports.map(({ master }) => master ?? '')
    const placed = reports.filter(
      ({ master = '', preferred, slaves }) => master === preferred && slaves.length >= Math.min(2, nodes - 1)
    )
    if (placed.length < partitions) throw new Error(`${placed.length} of ${partitions} are; is the machine overloaded?`)
    // Without this check the wait could end too early, because the first node starts as the master of all partitions.
    const sets = reports.map(({ master = '', slaves }) => [master, ...slaves])
    const names = [...new Set(sets.flat())]
    const isComplete = names.length === Math.min(nodes, 3 * partitions)
    return placement !== 'automatic' || (isComplete && findBalanceViolation(sets, names, 3) === undefined)
  }
  // The timeout is long, because a node that stalled while the cluster was starting has to run without stalls for up to
  // a minute before it becomes a master.
  await eventually('all partitions are placed', isSettled, 300_000, 100 * nodes)
  return masters
}
