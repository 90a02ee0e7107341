import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { databaseBucket, partitionOf } from '../../src/core/placement/index.js'
import type { PartitionReport } from '../../src/ports/index.js'
import { eventually, freePorts, json, MAIN, NodeProcess, setKey } from '../process/processes.js'
import type { System } from './system.js'

export interface GoKeyDb extends Required<System> {
  /** The warnings and errors that the nodes have logged. */
  logLines(): string[]
}

export interface Layout {
  readonly nodes: number
  readonly partitions: number
  /** With `one-master`, every node holds all partitions, and the first is the master of all. */
  readonly placement: 'automatic' | 'one-master'
  /** Whether clients connect to the master of database 1, or to the next node, which forwards their requests. */
  readonly via: 'master' | 'other'
  /** The executable, if it is not this checkout's. */
  readonly main?: string
  /** Further flags for every node. */
  readonly flags?: readonly string[]
}

export const LAYOUT_DEFAULT: Layout = { nodes: 3, partitions: 4, placement: 'one-master', via: 'master' }

/** Starts nodes on loopback, and waits until every partition has its preferred master. */
export async function startGoKeyDb(directory: string, layout: Layout): Promise<GoKeyDb> {
  const { partitions, via, main = MAIN, flags = [] } = layout
  const port = await freePorts(2 * layout.nodes)
  const names = Array.from({ length: layout.nodes }, (_, i) => `node${i + 1}`)
  const config = join(directory, 'config.yaml')
  const isAutomatic = layout.placement === 'automatic'
  const groups = isAutomatic ? undefined : [{ master: names[0], slaves: names.slice(1) }]
  const hosts = isAutomatic ? Object.fromEntries(names.map((name) => [name, '127.0.0.1'])) : undefined
  writeFileSync(
    config,
    JSON.stringify({
      cluster: { nodes: partitions, master_slaves: groups },
      storage: { path: join(directory, 'data') },
      network: { port, p2p_port: port + names.length, bind_ip: '127.0.0.1', hosts }
    })
  )
  const nodes = names.map(
    (name) =>
      new NodeProcess([`-config=${config}`, `-node=${name}`, '--log-level=warn', ...flags], {}, undefined, [], main)
  )
  await Promise.all(nodes.map((node) => node.ready()))
  const masters = await waitForMasters(`http://127.0.0.1:${port}`, partitions)
  const master = names.indexOf(masters[partitionOf(databaseBucket(1), partitions)] ?? '')
  const entryPort = port + ((master + Number(via === 'other')) % names.length)
  const base = `http://127.0.0.1:${entryPort}`
  const pids = nodes.map(({ child }) => child.pid as number)
  return {
    pids,
    url: base,
    masterPid: via === 'other' && names.length >= 3 ? pids[master] : undefined,
    http: {
      set: { base, method: 'POST', path: '/set', body: 'key={key}&value={value}' },
      get: { base, method: 'GET', path: '/get?key={key}', body: undefined }
    },
    redisPorts: [entryPort, ...names.map((_, i) => port + i).filter((each) => each !== entryPort)],
    main,
    logLines: () => nodes.flatMap(({ err }) => err.split('\n')),
    stop: async () => {
      await Promise.all(nodes.map((node) => node.kill()))
    }
  }
}

/** @returns the name of each partition's master */
async function waitForMasters(url: string, partitionCount: number): Promise<Array<string | undefined>> {
  let reports: readonly PartitionReport[] = []
  let key = 0
  const isSettled = async (): Promise<boolean> => {
    // Some builds move a master only while its partition gets writes.
    const sets = await Promise.all(Array.from({ length: partitionCount }, () => setKey(url, `key-${key++}`, 'value')))
    reports = ((await json(url, '/v1/partitions')) as { partitions: PartitionReport[] }).partitions
    return (
      sets.every(({ status }) => status === 200) &&
      reports.length === partitionCount &&
      reports.every(({ master, preferred }) => typeof master === 'string' && master === preferred)
    )
  }
  await eventually('every partition has its preferred master', isSettled, 120_000, 250)
  return reports.map(({ master }) => master)
}
