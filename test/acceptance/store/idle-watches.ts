import { readFileSync } from 'node:fs'
import { Client } from '../../client/http/test-client.js'
import { expect } from '../../harness.js'
import { each, eventually } from '../../process/processes.js'
import { pause } from '../../waiting.js'
import { withCluster } from '../../support/cluster.js'

export interface IdleSizes {
  /** The total number of watched keys. They are distributed over `connections` multiplexed watches. */
  readonly watches: number
  readonly connections: number
  readonly partitions: number
  /** For how long CPU time is measured, without watches and with them. */
  readonly seconds: number
}

const MEMORY_MIB_MAX = 100
/**
 * The CPU use that counts as idle, in percent of one core. It cannot be 0, since each watch gets a progress event
 * (`mark`) every eight seconds.
 */
const CPU_PERCENT_MAX = 2
/** Before each measurement, the nodes get this many ms to finish compiling and collecting garbage. */
const SETTLE_MS = 10_000
/** How many watches are started, or keys written, concurrently. */
const AT_ONCE = 25
/** Linux counts CPU time in units of 10 ms (`USER_HZ`). */
const MS_PER_TICK = 10

/** User and system time of all threads: fields 14 and 15 of proc_pid_stat(5), where field 2 ends with a parenthesis. */
function cpuMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  const [user, system] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 13)
  return (Number(user) + Number(system)) * MS_PER_TICK
}

const anonymousMib = (pid: number): number =>
  Number(/RssAnon:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024

interface Cost {
  readonly mib: number
  readonly cpuPercent: number
}

const lower = (one: Cost, other: Cost): Cost => ({
  mib: Math.min(one.mib, other.mib),
  cpuPercent: Math.min(one.cpuPercent, other.cpuPercent)
})

/** Measures the CPU and memory use of each process while all clients are idle. */
async function measureIdleCosts(pids: readonly number[], seconds: number): Promise<Cost[]> {
  await pause(SETTLE_MS)
  const [startMs, before] = [performance.now(), pids.map(cpuMs)]
  await pause(seconds * 1000)
  return pids.map((pid, index) => ({
    mib: anonymousMib(pid),
    cpuPercent: (100 * (cpuMs(pid) - before[index]!)) / (performance.now() - startMs)
  }))
}

/** Starts a watch. @returns a live list of the kinds of its events */
function record(client: Client, keys: readonly string[], signal: AbortSignal): string[] {
  const kinds: string[] = []
  const read = async (): Promise<void> => {
    for await (const { kind } of client.watch({ database: 0, keys }, signal)) kinds.push(kind)
  }
  read().catch((error: unknown) => kinds.push(String(error)))
  return kinds
}

/**
 * Measures the CPU and memory cost of idle watches on three nodes. Clients connect only to the first node, but the
 * other two also keep a change history for the watches.
 */
export function measureIdleWatches({ watches, connections, partitions, seconds }: IdleSizes): Promise<string> {
  return withCluster(partitions, async (cluster) => {
    const client = new Client({ urls: cluster.urls.slice(0, 1), timeoutMs: 120_000 })
    const keysOf = (connection: number): string[] =>
      Array.from({ length: Math.ceil(watches / connections) }, (_, index) => `idle:${connection}:${index}`)
    const stops = Array.from({ length: connections }, () => new AbortController())
    try {
      const before = await measureIdleCosts(cluster.pids, seconds)
      const seen: string[][] = []
      await each([...stops.entries()], AT_ONCE, async ([connection, { signal }]) => {
        const kinds = (seen[connection] = record(client, keysOf(connection), signal))
        await eventually(`watch ${connection} has begun`, () => kinds.length > 0, 120_000, 100)
      })
      const after = await measureIdleCosts(cluster.pids, seconds)

      const markCountMin = 1 + Math.floor(SETTLE_MS / 10_000 + seconds / 10)
      expect.equal(
        seen.find((kinds) => kinds.length < markCountMin || kinds.some((kind) => kind !== 'mark')),
        undefined,
        'a watch gets a mark every ten seconds, and nothing else'
      )
      await each([...seen.keys()], AT_ONCE, async (connection) => {
        await client.transact({ database: 0, operations: [{ op: 'set', key: keysOf(connection).at(-1)!, value: '1' }] })
      })
      await eventually(
        'each watch still gets its changes',
        () => seen.every((kinds) => kinds.includes('changes')),
        60_000,
        200
      )

      // Measure without watches a second time, and use the lower result as the baseline. In the first measurement the
      // new processes may still have been JIT-compiling and holding garbage, which would mask the cost of the watches.
      for (const stop of stops) stop.abort()
      const again = await measureIdleCosts(cluster.pids, seconds)
      const pairs = before.map((cost, index) => [lower(cost, again[index]!), after[index]!] as const)
      const figures = pairs
        .map(
          ([without, withThem], index) =>
            `node${index + 1} ${without.mib.toFixed(0)} → ${withThem.mib.toFixed(0)} MiB, ${without.cpuPercent.toFixed(1)} → ${withThem.cpuPercent.toFixed(1)} % of a core`
        )
        .join('; ')
      const added = (what: keyof Cost): number =>
        pairs.reduce((sum, [without, withThem]) => sum + Math.max(0, withThem[what] - without[what]), 0)
      expect.ok(added('mib') < MEMORY_MIB_MAX && added('cpuPercent') < CPU_PERCENT_MAX, figures)
      return `${connections * keysOf(0).length} keys in ${connections} watches at node1, ${partitions} partitions: ${figures}`
    } finally {
      for (const stop of stops) stop.abort()
      client.close()
    }
  })
}
