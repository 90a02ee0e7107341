/**
 * Repeatedly kills all nodes under load. The page cache survives a kill, so power failures are tested in the simulator
 * instead.
 */
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { findLost, writeKeys } from '../../support/all-keys.js'
import { Cluster, getPartitions } from '../../support/cluster.js'
import { directoryMib, trackCpuUtilization } from '../../support/usage.js'
import { valueOf } from './data.js'
import { WriteLedger } from '../../support/ledger.js'
import { VALUE_BYTES } from '../../support/requests.js'
import { median } from '../../support/statistics.js'
import { nameOf } from '../../support/steady-load.js'
import { eventually, getKey, setKey } from '../../process/processes.js'
import { startClosedLoop } from '../../support/closed-loop.js'

/**
 * The number of hot keys. These first keys get a quarter of the writes, with values of all `HOT_SIZES`, so that small
 * and large values replace each other.
 */
export const HOT_KEYS = 1000
const HOT_SIZES = [100, 100, 4095, 4096, 20_000, 65_536, 200_000]
const WRITERS = 48
/**
 * Before each crash, the load runs for a random time in this range, so that kills happen both before and after the
 * nodes have persisted their state.
 */
const LOAD_MS = { min: 200, max: 3000 } as const
/** After one in this many crashes, the nodes are killed a second time, during their startup. */
const INTERRUPTED_EVERY = 5

export interface CrashPlan {
  readonly times: number
  readonly keyCount: number
  /** The longest allowed time from the start of the processes until all are ready. */
  readonly readyMsMax: number
}

/**
 * A record of the test's writes (a ledger) that generates values of mixed sizes. Values are random throughout, so that
 * the bytes of one write cannot be mistaken for another's.
 */
class MixedSizeWriteLedger extends WriteLedger {
  override valueOf(key: number, write: number): string {
    const bytes = key < HOT_KEYS ? (HOT_SIZES[write % HOT_SIZES.length] ?? 0) : VALUE_BYTES
    return `${write}-${key}-${valueOf(write, bytes)}`.slice(0, bytes)
  }
}

/**
 * Crashes all nodes `times` times under load. After each crash, reads the hot keys and all that were written since the
 * crash before; after the last one, all keys.
 * @returns the violations found
 */
export async function crash(
  { times, keyCount, readyMsMax }: CrashPlan,
  say: (line: string) => void
): Promise<string[]> {
  const nodes = new Cluster({ flags: ['--log-level=error'] })
  await nodes.configure(3, 4)
  await nodes.startAll()
  const leadsAll = async (): Promise<boolean> =>
    (await getPartitions(nodes.at(0))).filter(({ role }) => role === 'master').length === 4
  await eventually('node1 is the master of every partition', leadsAll, 600_000, 50)
  const ledger = new MixedSizeWriteLedger(keyCount)
  const errors: string[] = []
  const readyMs: number[] = []
  const cpuPercents: number[] = []
  let total = 0
  const kill = async (): Promise<void> => {
    await nodes.killAll()
    for (const { err, exit } of nodes.processes)
      if (err !== '' || exit?.signal !== 'SIGKILL')
        errors.push(`a node ended with ${JSON.stringify(exit)} and logged: ${err.slice(-2000)}`)
  }
  await writeKeys(nodes.urls, ledger)
  say(`${keyCount} keys are written`)
  for (let time = 1; time <= times && errors.length === 0; time++) {
    const { keys, acknowledged } = await writeUntil(
      sleep(randomInt(LOAD_MS.min, LOAD_MS.max)),
      kill,
      nodes.urls,
      ledger
    )
    total += acknowledged
    if (time % INTERRUPTED_EVERY === 0) {
      for (const name of nodes.names) nodes.launch(name)
      await sleep(Math.random() * median(readyMs))
      await kill()
    }
    const begunMs = performance.now()
    const readCpuPercent = trackCpuUtilization()
    await nodes.startAll()
    readyMs.push(Math.round(performance.now() - begunMs))
    cpuPercents.push(readCpuPercent())
    for (const key of ledger.doubtfulKeys) ledger.settle(key, (await getKey(nodes.at(0), nameOf(key))).body)
    const lost = await findLost(nodes.urls, ledger, time === times ? undefined : [...keys])
    for (const line of lost) errors.push(`lost by crash ${time}: ${line}`)
    say(
      `crash ${time}: ${acknowledged} writes acknowledged, ${lost.length} lost, ready after ${readyMs.at(-1)} ms, ${directoryMib(nodes.dataDirectoryOf(0)).toFixed(0)} MiB on a node's disk`
    )
  }
  await kill()
  say(
    `${readyMs.length} crashes, ${total} writes acknowledged; ready after ${median(readyMs)} ms (median), ${Math.max(...readyMs)} ms at most`
  )
  say(`CPU utilization during a start: ${median(cpuPercents).toFixed(0)} % (median)`)
  if (total === 0) errors.push('no write was acknowledged')
  const slowCount = readyMs.filter((ms) => ms > readyMsMax).length
  if (slowCount > 0) errors.push(`${slowCount} starts took more than ${readyMsMax} ms`)
  return errors
}

/**
 * Writes through all nodes until the promise `end` resolves, and then calls `kill` while writes are still in flight.
 * @returns the keys to check, and the number of acknowledged writes
 */
async function writeUntil(
  end: Promise<void>,
  kill: () => Promise<void>,
  urls: readonly string[],
  ledger: WriteLedger
): Promise<{ keys: Set<number>; acknowledged: number }> {
  const keys = new Set(Array.from({ length: HOT_KEYS }, (_, key) => key))
  let acknowledged = 0
  const stopWriters = startClosedLoop(WRITERS, async (writer) => {
    const key = randomInt(randomInt(4) === 0 ? HOT_KEYS : ledger.keyCount)
    const write = ledger.begin(key)
    if (write === undefined) return
    keys.add(key)
    const isAcknowledged = await setKey(urls[writer % urls.length]!, nameOf(key), ledger.valueOf(key, write)).then(
      ({ status }) => status === 200,
      () => false
    )
    if (isAcknowledged) acknowledged++
    else ledger.markUnknown(key, write)
    ledger.end(key, write, isAcknowledged)
  })
  await end
  await Promise.all([stopWriters(), kill()])
  return { keys, acknowledged }
}
