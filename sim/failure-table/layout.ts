import { messageOf, toNodeName } from '../../src/base/index.ts'
import { describeReadError, formatConfigError, parseConfig, readTextFile } from '../../src/config/index.ts'
import { autoPartitionCount } from '../../src/core/cluster-map/index.ts'
import { buildNodeTuning } from '../../src/ports/index.ts'
import type { MapReport, NodeTuning } from '../../src/ports/index.ts'
import type { NodeZones } from '../scenario/index.ts'

/** A user's cluster, as far as it decides what a failure costs. */
export interface Layout {
  /** The file or the URL that it comes from. */
  readonly source: string
  readonly nodes: ReadonlyArray<{ readonly name: string } & Partial<NodeZones>>
  readonly partitions: number
  /** Undefined if the coordinator places `replicas` replicas of each partition. */
  readonly groups: ReadonlyArray<readonly string[]> | undefined
  readonly replicas: number
  /** Undefined for the defaults. */
  readonly tuning?: NodeTuning | undefined
  readonly rttUs?: number | undefined
}

/** A cluster cannot be read or simulated. The message says why. */
export class LayoutError extends Error {}

const FETCH_TIMEOUT_MS = 5000
const DAY_MS = 86_400_000
const LONG_TIMES = ['deadRememberedMs', 'replaceAfterMs', 'splitAfterMs', 'planStallMsMax', 'scrubIntervalMs'] as const

/** @throws {LayoutError} */
export function readLayout(file: string): Layout {
  let text: string
  try {
    text = readTextFile(file)
  } catch (error) {
    throw new LayoutError(`${file}: cannot be read${describeReadError(error, 'give the path of a configuration file')}`)
  }
  const parsed = parseConfig(text, file)
  if (!parsed.ok) throw new LayoutError(parsed.errors.map(formatConfigError).join('\n'))
  const { nodes, partitions, groups, replicas, tuning, preferredZone } = parsed.config
  const machines = machinesOf(nodes.map(({ name, host }) => ({ name, machine: host.toLowerCase() })))
  return {
    source: file,
    nodes: nodes.map(({ name }, index) => ({ name, preferredZone, machine: machines[index] })),
    partitions: partitions === 'auto' ? autoPartitionCount(nodes.length, replicas) : partitions,
    groups: groups?.map(({ master, slaves }) => [master, ...slaves]),
    replicas,
    tuning: capLongTimes(buildNodeTuning(tuning))
  }
}

/** A file may give weeks where a scenario takes at most a day. No failure of the table lasts that long. */
function capLongTimes(tuning: NodeTuning): NodeTuning {
  return { ...tuning, ...Object.fromEntries(LONG_TIMES.map((name) => [name, Math.min(tuning[name], DAY_MS)])) }
}

/**
 * Reads the cluster map of a running node. The map has no tuning.
 * @param address `PORT`, `HOST:PORT` or a URL
 * @throws {LayoutError}
 */
export async function fetchLayout(address: string, token: string | undefined): Promise<Layout> {
  const base = /^\d+$/.test(address) ? `127.0.0.1:${address}` : address
  const url = URL.parse(base.includes('://') ? base : `http://${base}`)
  if (url === null || !['http:', 'https:'].includes(url.protocol))
    throw new LayoutError('--url: not an HTTP address; write HOST:PORT, PORT or http://HOST:PORT')
  const source = url.origin
  const response = await fetch(`${source}/v1/cluster/map`, {
    headers: token ? { authorization: `Bearer ${token}` } : {},
    redirect: 'error',
    signal: AbortSignal.timeout(FETCH_TIMEOUT_MS)
  }).catch((error: unknown) => {
    throw new LayoutError(`${source} does not respond: ${messageOf((error as Error).cause ?? error)}`)
  })
  if (response.status === 401 || response.status === 403)
    throw new LayoutError(`${source} needs a token that may read; set GOKEYDB_TOKEN`)
  try {
    return layoutOfMap(source, (await response.json()) as MapReport)
  } catch {
    throw new LayoutError(`${source} returned status ${response.status}, and no cluster map; is it a GoKeyDB node?`)
  }
}

/** Throws if the response is no map. Names become those of files; the other values are validated in a scenario. */
function layoutOfMap(source: string, { members, partitions, replicas }: MapReport): Layout {
  const machines = machinesOf(members)
  const placement = partitions.map((partition) => [...partition.replicas])
  // Partition i belongs to group i modulo the number of groups.
  const period = placement.findIndex((_, last) =>
    placement.every((group, i) => group.join() === placement[i % (last + 1)]?.join())
  )
  return {
    source,
    nodes: members.map(({ name, zone, preferredZone }, index) => ({
      name: toNodeName(name),
      zone: zone ? toNodeName(zone) : undefined,
      machine: machines[index],
      preferredZone: preferredZone ? toNodeName(preferredZone) : undefined
    })),
    partitions: 2 ** Math.floor(Math.log2(partitions.length)), // it may be in the middle of a plan
    groups: replicas ? undefined : placement.slice(0, period + 1),
    replicas: replicas ?? 0
  }
}

/**
 * Names each node's machine after the first node on it, since an address is no valid name. Nodes that are all on one
 * machine are a trial of a cluster that would not be, so they get none.
 */
function machinesOf(
  nodes: ReadonlyArray<{ readonly name: string; readonly machine?: string }>
): Array<string | undefined> {
  const firsts = nodes.map(({ machine }) =>
    machine ? nodes.find((other) => other.machine === machine)?.name : undefined
  )
  return new Set(firsts).size > 1 ? firsts : []
}

/** Gives each node a zone, in the order of the nodes. A shared file cannot do that. @throws {LayoutError} */
export function withZones(layout: Layout, zones: readonly string[]): Layout {
  const { nodes } = layout
  if (zones.length !== nodes.length)
    throw new LayoutError(`--in-zones: give one zone for each of ${nodes.map(({ name }) => name).join(', ')}`)
  return { ...layout, nodes: nodes.map((node, index) => ({ ...node, zone: zones[index] })) }
}
