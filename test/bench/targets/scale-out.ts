/**
 * How capacity grows with the nodes. All nodes share this machine, so a rate says nothing. Capacity is the operations
 * per second of the busiest node's processor time: the rate that one core for each node would allow.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bucketOf, partitionOf } from '../../../src/core/placement/index.ts'
import { SLOT_COUNT } from '../../../src/server/redis/cluster/slot-map.ts'
import { installCondaPrograms } from '../../acceptance/fetched.ts'
import type { RunOptions } from '../../acceptance/matrix/options.ts'
import { eventually, freePorts, MAIN, temporaryDirectory } from '../../process/processes.ts'
import { Cluster } from '../../support/cluster.ts'
import { waitForMasters } from '../../support/gokeydb-system.ts'
import { makeMachines } from '../../support/machine-cluster.ts'
import { drawPlot } from '../../support/plot.ts'
import { run } from '../../support/programs.ts'
import { keyCountOf, requestOf, VALUE_BYTES } from '../../support/requests.ts'
import { launchRedis, REDIS_FSYNC } from '../../support/servers.ts'
import { median } from '../../support/statistics.ts'
import { cpuSeconds } from '../../support/usage.ts'
import { prepareWrkRequests } from '../../support/wrk.ts'
import { range, timeOperations } from '../clients/common.ts'
import { libraryLoad } from '../clients/libraries.ts'
import type { Load } from '../runner.ts'

const VALKEY = 'valkey-server=9.1.0'
const REPLICA_COUNT = 3
const CONNECTIONS_PER_NODE = 32
const ROUND = { count: 3, seconds: 3 }
/** Seconds for each node. The first load has to warm up all the code, and a later one only its own path. */
const WARM_UP_SECONDS = { first: 10, later: 2.5 }
const KEYS = range(keyCountOf(VALUE_BYTES))

type Operation = 'set' | 'get'

interface Target {
  readonly urls: readonly string[]
  readonly pids: readonly number[]
  /** For each partition, the index of its master. */
  readonly masters: readonly number[]
  readonly firstClusterPort: number
  stop(): Promise<unknown>
}

/** One wrk for each node that gets keys. Together they have `connections` for each node of the cluster. */
function httpLoad({ urls, masters }: Target, operation: Operation, connections: number, isRouted = false): Load {
  const masterOf = (key: number): number => masters[partitionOf(bucketOf(Buffer.from(`key-${key}`)), masters.length)]!
  const generators = urls.flatMap((base, node) => {
    const template =
      operation === 'set'
        ? ({ base, method: 'POST', path: '/set', body: 'key={key}&value={value}' } as const)
        : ({ base, method: 'GET', path: '/get?key={key}', body: undefined } as const)
    const keys = KEYS.filter((key) => !isRouted || masterOf(key) === node)
    const requests = keys.map((key) => requestOf(template, key, VALUE_BYTES))
    return keys.length === 0 ? [] : prepareWrkRequests(base, requests)
  })
  const share = Math.floor((connections * urls.length) / generators.length)
  return {
    async run({ seconds }) {
      const results = await Promise.all(generators.map((runWrk) => runWrk({ connections: share, seconds })))
      const count = results.reduce((sum, result) => sum + result.count, 0)
      return { count, perSecond: count / seconds }
    }
  }
}

const connectLoad = ({ urls }: Target, operation: Operation): Promise<Load> =>
  libraryLoad({ main: MAIN, url: urls[0]! }, operation, CONNECTIONS_PER_NODE * urls.length)

/**
 * valkey-benchmark rejects a cluster with a single master, so it then connects to that master as an ordinary client.
 * With `--cluster`, it uses `-r` keys in each slot. Both modes get the same number of keys.
 */
async function valkeyLoad({ urls, masters, firstClusterPort }: Target, operation: Operation): Promise<Load> {
  const program = join(await installCondaPrograms([VALKEY]), 'valkey-benchmark')
  const keys = new Set(masters).size > 1 ? '--cluster -r 1' : `-r ${SLOT_COUNT}`
  const args = `-p ${firstClusterPort + masters[0]!} ${keys} -t ${operation} -d ${VALUE_BYTES} -q`
  const connections = CONNECTIONS_PER_NODE * urls.length
  return {
    run: ({ count }) => timeOperations(count, () => run(program, `${args} -c ${connections} -n ${count}`.split(' ')))
  }
}

/** `ratioMin` is the target for twelve nodes. Each load of gets follows the sets that write its keys. */
type Row = readonly [title: string, ratioMin: number, prepare: (target: Target) => Load | Promise<Load>]

const VALKEY_ROWS: readonly Row[] = [
  ['`valkey-benchmark --cluster`: sets', 3, (target) => valkeyLoad(target, 'set')],
  ['`valkey-benchmark --cluster`: gets', 3, (target) => valkeyLoad(target, 'get')]
]
const ROUTED_ROWS: readonly Row[] = [
  ['HTTP at the master: sets', 3, (target) => httpLoad(target, 'set', CONNECTIONS_PER_NODE, true)],
  ['`connect`: sets', 3, (target) => connectLoad(target, 'set')],
  ['`connect`: gets', 3, (target) => connectLoad(target, 'get')],
  ...VALKEY_ROWS
]
const ROWS: readonly Row[] = [
  ...ROUTED_ROWS,
  ['HTTP at any node, 32 connections each: sets', 1, (target) => httpLoad(target, 'set', CONNECTIONS_PER_NODE)],
  ['HTTP at any node, 256 connections each: sets', 1.5, (target) => httpLoad(target, 'set', 256)],
  ['HTTP at any node, 256 connections each: gets', 1.5, (target) => httpLoad(target, 'get', 256)]
]

/** The servers on one side of a comparison. */
interface Side extends Pick<Target, 'pids' | 'stop'> {
  prepare(row: Row): Load | Promise<Load>
}

const sideOf = (target: Target): Side => ({ ...target, prepare: ([, , prepare]) => prepare(target) })

/** Clusters of three nodes that share nothing but the machine, so they scale perfectly. Each has its own clients. */
async function startSeparateClusters(nodes: number): Promise<Side> {
  const sides: Side[] = []
  while (sides.length < Math.floor(nodes / REPLICA_COUNT)) sides.push(await startGoKeyDb(REPLICA_COUNT))
  return {
    pids: sides.flatMap(({ pids }) => pids),
    stop: () => Promise.all(sides.map((side) => side.stop())),
    async prepare(row) {
      const loads = await Promise.all(sides.map(async (side) => side.prepare(row)))
      return {
        async run({ seconds, count }) {
          const runs = await Promise.all(
            loads.map((load) => load.run({ seconds, count: Math.ceil(count / loads.length) }))
          )
          const sum = (field: 'count' | 'perSecond'): number => runs.reduce((total, each) => total + each[field], 0)
          return { count: sum('count'), perSecond: sum('perSecond') }
        },
        close: async () => void (await Promise.all(loads.map(async (load) => load.close?.())))
      }
    }
  }
}

interface Comparison {
  readonly small: number
  readonly large: number
  readonly ratio: number
}

/** Warms up a load, and returns a function that measures the capacity under it for one round. */
async function warmUp(load: Load, { pids }: Side, secondsPerNode: number): Promise<() => Promise<number>> {
  let count = 20_000
  const runRound = async (): Promise<number> => {
    const before = pids.map((pid) => cpuSeconds([pid]))
    const result = await load.run({ seconds: ROUND.seconds, count })
    count = Math.ceil(result.perSecond * ROUND.seconds)
    return result.count / Math.max(...pids.map((pid, node) => cpuSeconds([pid]) - before[node]!))
  }
  const warmMs = performance.now() + 1000 * pids.length * secondsPerNode
  do await runRound()
  while (performance.now() < warmMs)
  return runRound
}

/**
 * For each row, the medians over the rounds. Both clusters keep running and take the load in turn, because the speed of
 * a shared machine changes severalfold within minutes.
 */
async function compare(
  rows: readonly Row[],
  start: (nodes: number) => Promise<Side>,
  nodes: number,
  warmUpSeconds: typeof WARM_UP_SECONDS
): Promise<Comparison[]> {
  const [small, large] = [await start(REPLICA_COUNT), await start(nodes)]
  const comparisons: Comparison[] = []
  for (const row of rows) {
    console.error(`${comparisons.length + 1} of ${rows.length}: ${row[0]}`)
    const seconds = warmUpSeconds[comparisons.length === 0 ? 'first' : 'later']
    const loads = [await small.prepare(row), await large.prepare(row)] as const
    const [runSmall, runLarge] = [await warmUp(loads[0], small, seconds), await warmUp(loads[1], large, seconds)]
    const pairs: Array<readonly [number, number]> = []
    while (pairs.length < ROUND.count) pairs.push([await runSmall(), await runLarge()])
    comparisons.push({
      small: median(pairs.map(([capacity]) => capacity)),
      large: median(pairs.map(([, capacity]) => capacity)),
      ratio: median(pairs.map(([first, second]) => second / first))
    })
    for (const load of loads) await load.close?.()
  }
  await Promise.all([small.stop(), large.stop()])
  return comparisons
}

async function startGoKeyDb(nodes: number): Promise<Side> {
  const firstClusterPort = await freePorts(nodes)
  const environment = { GOKEYDB_NETWORK_REDIS_CLUSTER_PORT: String(firstClusterPort) }
  const cluster = new Cluster({ flags: ['--log-level=warn'], environment })
  await cluster.configure(nodes, 'auto', { isAutomatic: true })
  await cluster.startAll()
  const names = await waitForMasters(cluster.at(0), { nodes, partitions: 'auto', placement: 'automatic' })
  const masters = names.map((name) => cluster.names.indexOf(name))
  return sideOf({ urls: cluster.urls, pids: cluster.pids, masters, firstClusterPort, stop: () => cluster.stop() })
}

/** Three machines, each with one command that runs a third of the nodes. */
async function startMachines(nodes: number): Promise<Side> {
  const machines = await makeMachines(Math.floor(nodes / REPLICA_COUNT))
  const urls = machines.flatMap((machine) => machine.urls)
  for (const machine of machines) machine.start()
  const isReady = ({ command, urls: own }: (typeof machines)[number]): boolean =>
    command.out.match(/^ready /gm)?.length === own.length
  await eventually('all nodes are ready', () => machines.every(isReady), 180_000)
  await waitForMasters(urls[0]!, { nodes: urls.length, partitions: 'auto', placement: 'automatic' })
  const pids = machines.flatMap((machine) => machine.pids)
  const stop = (): Promise<unknown> => Promise.all(machines.map((machine) => machine.stop()))
  return sideOf({ urls, pids, masters: [], firstClusterPort: 0, stop })
}

/** Valkey Cluster with two asynchronous replicas for each master. Every node syncs every write. */
async function startValkey(nodes: number): Promise<Side> {
  const programs = await installCondaPrograms([VALKEY])
  const port = await freePorts(2 * nodes)
  const servers = await Promise.all(
    range(nodes).map((node) => {
      const settings = [...REDIS_FSYNC, 'cluster-enabled yes', `cluster-port ${port + nodes + node}`]
      return launchRedis(temporaryDirectory(), port + node, settings, [], join(programs, 'valkey-server'))
    })
  )
  const call = async (node: number, command: string): Promise<string> =>
    (await run(join(programs, 'valkey-cli'), `-p ${port + node} ${command}`.split(' '))).out.trim()
  const masters = range(Math.floor(nodes / REPLICA_COUNT))
  const firstSlot = (master: number): number => Math.floor((SLOT_COUNT * master) / masters.length)
  for (const node of masters) await call(node, `cluster addslotsrange ${firstSlot(node)} ${firstSlot(node + 1) - 1}`)
  for (const node of range(nodes).slice(1))
    await call(0, `cluster meet 127.0.0.1 ${port + node} ${port + nodes + node}`)
  for (const node of range(nodes).slice(masters.length)) {
    const id = await call(node % masters.length, 'cluster myid')
    await eventually(
      'it knows its master',
      async () => (await call(node, `cluster replicate ${id}`)) === 'OK',
      60_000,
      300
    )
  }
  for (const node of range(nodes)) {
    const isReady = async (): Promise<boolean> =>
      (await call(node, 'cluster info')).includes('cluster_state:ok') &&
      !(await call(node, 'info replication')).includes('master_link_status:down')
    await eventually('the cluster is ready', isReady, 60_000, 300)
  }
  return sideOf({
    urls: range(nodes).map((node) => `redis://127.0.0.1:${port + node}`),
    pids: servers.map(({ pid }) => pid),
    masters,
    firstClusterPort: port,
    stop: () => Promise.all(servers.map((server) => server.stop()))
  })
}

/** Compares `--nodes` with three. Another size than twelve has one target: that routed clients lose no capacity. */
export async function measureScaleOut({ nodes = 12, only }: RunOptions): Promise<string> {
  const rows = (nodes === 12 ? ROWS : ROUTED_ROWS).filter(([title]) => title.includes(only))
  const valkeyRows = rows.filter((row) => nodes === 12 && VALKEY_ROWS.includes(row))
  const ours = await compare(rows, startGoKeyDb, nodes, WARM_UP_SECONDS)
  const theirs = valkeyRows.length > 0 ? await compare(valkeyRows, startValkey, nodes, { first: 0, later: 0 }) : []
  const missed: string[] = []
  const lines = rows.map((row, at) => {
    const [title, ratioMin] = row
    const { small, large, ratio } = ours[at]!
    const target = nodes === 12 ? ratioMin : 1
    if (ratio < target) missed.push(title)
    const valkey = theirs[valkeyRows.indexOf(row)]?.ratio.toFixed(2) ?? ''
    return `| ${[title, Math.round(small), Math.round(large), ratio.toFixed(2), target, valkey].join(' | ')} |`
  })
  const head = `| clients | 3 nodes | ${nodes} nodes | ratio | target | ratio of Valkey Cluster |\n|${' --- |'.repeat(6)}`
  const table = `\n${head}\n${lines.join('\n')}`
  if (missed.length > 0) throw new Error(`below the target: ${missed.join('; ')}${table}`)
  return table
}

const CORES_RATIO_MIN = 2.5

/** Compares `gokeydb --nodes 4` on three machines with one node on each. `--minutes` limits each warm-up. */
export async function measureCores({ nodes = 12, only, minutes }: RunOptions): Promise<string> {
  const rows = ROUTED_ROWS.filter(([title]) => title.startsWith('`connect`') && title.includes(only))
  const seconds = minutes === undefined ? undefined : (60 * minutes) / nodes
  const warmUpSeconds = seconds === undefined ? WARM_UP_SECONDS : { first: seconds, later: seconds }
  const comparisons = await compare(rows, startMachines, nodes, warmUpSeconds)
  const lines = comparisons.map(
    ({ small, large, ratio }, at) =>
      `| ${[rows[at]![0], Math.round(small), Math.round(large), ratio.toFixed(2)].join(' | ')} |`
  )
  const table = `\n| clients | 3 nodes | ${nodes} nodes | ratio |\n|${' --- |'.repeat(4)}\n${lines.join('\n')}`
  if (comparisons.some(({ ratio }) => ratio < CORES_RATIO_MIN)) throw new Error(`below the target${table}`)
  return table
}

const PLOT_FILE = 'docs/reference/scale-out.svg'
const PLOT_NODE_COUNTS = [4, 6, 9, 12]
const PLOT_ROWS: readonly Row[] = [
  ['connect: sets', 0, (target) => connectLoad(target, 'set')],
  ['connect: gets', 0, (target) => connectLoad(target, 'get')],
  ['HTTP at any node: sets', 0, (target) => httpLoad(target, 'set', CONNECTIONS_PER_NODE)]
]

/** Compares several sizes with three nodes, and draws the README's plot. */
export async function plotScaleOut(): Promise<string> {
  const columns: Comparison[][] = []
  for (const nodes of PLOT_NODE_COUNTS) columns.push(await compare(PLOT_ROWS, startGoKeyDb, nodes, WARM_UP_SECONDS))
  const xTicks = [REPLICA_COUNT, ...PLOT_NODE_COUNTS]
  const series = PLOT_ROWS.map(([label], row) => ({
    label,
    points: xTicks.map((nodes, at) => [nodes, columns[at - 1]?.[row]!.ratio ?? 1] as const)
  }))
  const title = 'Capacity, relative to three nodes'
  writeFileSync(PLOT_FILE, drawPlot(title, [{ title, xTitle: 'nodes', xTicks, series }]))
  const lines = series.map(({ label, points }) => `${label}: ${points.map(([, ratio]) => ratio.toFixed(2)).join(', ')}`)
  return `\n${PLOT_FILE} has the ratios for ${xTicks.join(', ')} nodes\n${lines.join('\n')}`
}

/**
 * The best ratios that this machine can show for routed clients. They are below the ratio of the nodes, because a node
 * that shares its core and caches with more processes needs more processor time for the same work.
 */
export async function measureScaleOutLimit({ nodes = 12, only }: RunOptions): Promise<string> {
  const rows = ROUTED_ROWS.filter(([title]) => title.includes(only))
  const comparisons = await compare(rows, startSeparateClusters, nodes, WARM_UP_SECONDS)
  const lines = comparisons.map(({ ratio }, at) => `| ${rows[at]![0]} | ${ratio.toFixed(2)} |`)
  return `\n| clients | ratio |\n| --- | --- |\n${lines.join('\n')}`
}
