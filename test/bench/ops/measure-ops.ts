import { join } from 'node:path'
import { temporaryDirectory } from '../../process/processes.js'
import type { Effort, Measurement } from '../compare.js'
import type { Load } from '../contender.js'
import { VALUE_BYTES } from '../../support/wrk.js'
import { UsageError } from '../../support/options.js'
import type { Options } from '../../support/options.js'
import { LEGEND } from '../report.js'
import { writeResults } from '../results-file.js'
import { describeEffort, effortOf, measureWith } from '../session.js'
import type { Say } from '../session.js'
import { median } from '../../support/statistics.js'
import { startEtcdStore } from './etcd-store.js'
import { memoryWithKeys } from './expiry-memory.js'
import { startGoKeyDbStore } from './gokeydb-store.js'
import { measureMassExpiry } from './mass-expiry.js'
import { contenderOf } from './works.js'

const PARTS = ['set-if', 'list', 'list-first', 'watch', 'memory', 'mass-expiry']
/** GoKeyDB's rate must be at least this multiple of etcd's. */
const RATE_RATIO_MIN = 2
/** Keys that expire may take at most this multiple of the memory of keys that do not. */
const MEMORY_RATIO_MAX = 1.1
/** While all keys end together, the 99th percentile of sets may be at most this multiple of the one before. */
const P99_RATIO_MAX = 2
/** More requests would not fit into the window that `GrpcConnection` relies on. */
const CONNECTION_COUNT_MAX = 128

interface Verdict {
  readonly text: string
  readonly isReached: boolean
}

/**
 * `npm run bench -- ops`: conditional sets, listings and watches beside etcd, and what expiry costs. Returns whether
 * all targets were reached.
 */
export async function measureOps(options: Options, say: Say): Promise<boolean> {
  const effort = effortOf(options, 5, 3, 10)
  const listerCount = options.number('--listers', 1)
  const loads = [
    { workload: 'set-if', connections: options.number('--connections', 64, { max: CONNECTION_COUNT_MAX }) },
    { workload: 'list', connections: listerCount },
    { workload: 'list-first', connections: listerCount },
    { workload: 'watch', connections: options.number('--watchers', 1000) }
  ]
  const listedKeyCount = options.number('--list-keys', 10_000)
  const memory = {
    keyCount: options.number('--keys', 1_000_000),
    settleSeconds: options.number('--settle', 20),
    rounds: options.number('--memory-rounds', 3)
  }
  const endAfterSeconds = options.number('--end-after', 280)
  const named = options.words()
  const unknown = named.find((word) => !PARTS.includes(word))
  if (unknown !== undefined) throw new UsageError(`ops has the parts ${PARTS.join(', ')}, not "${unknown}"`)
  const parts = named.length > 0 ? named : PARTS
  const measurements = await compareRates(
    loads.filter(({ workload }) => parts.includes(workload)),
    listedKeyCount,
    effort,
    say
  )
  const verdicts = measurements.flatMap((own, index) =>
    index % 2 === 0 && own.workload !== 'list-first' ? [rateVerdict(own, measurements[index + 1])] : []
  )
  if (parts.includes('memory')) verdicts.push(await compareMemory(memory, say))
  if (parts.includes('mass-expiry')) verdicts.push(await compareLatency(memory.keyCount, endAfterSeconds, say))
  say('')
  for (const { text, isReached } of verdicts) say(`${text}: ${isReached ? 'reached' : 'NOT REACHED'}`)
  say(`written to ${writeResults('ops', { effort, listedKeyCount, verdicts, measurements })}`)
  return verdicts.every(({ isReached }) => isReached)
}

async function compareRates(
  loads: readonly Load[],
  listedKeyCount: number,
  effort: Effort,
  say: Say
): Promise<Measurement[]> {
  if (loads.length === 0) return []
  say(
    `three nodes each, fsync on, one database, values of ${VALUE_BYTES} bytes, asked at the master; etcd through gRPC; ${describeEffort(effort)}`
  )
  say(
    `list counts listings of ${listedKeyCount} keys with values, up to 50 of which change each second; GoKeyDB keeps such a page in memory`
  )
  say('list-first, which has no target, asks for a new range each time, so GoKeyDB reads LevelDB')
  say('watch counts events, of one writer, at watchers with a connection each')
  for (const line of LEGEND) say(line)
  const stores = [
    await startGoKeyDbStore(temporaryDirectory()),
    await startEtcdStore(join(temporaryDirectory(), 'etcd'))
  ]
  return measureWith(
    stores.map((store) => contenderOf(store, listedKeyCount)),
    effort,
    say,
    async (measure) => {
      // Listings come first: etcd keeps every revision, so it would otherwise list from a larger database than GoKeyDB.
      for (const load of loads.toSorted(
        (a, b) => Number(b.workload.startsWith('list')) - Number(a.workload.startsWith('list'))
      ))
        await measure(load)
    }
  )
}

function rateVerdict(own: Measurement, peer: Measurement | undefined): Verdict {
  const ratio = own.rate.median / (peer?.rate.median ?? NaN)
  return {
    text: `${own.workload}: ${ratio.toFixed(2)} × etcd, owed ≥ ${RATE_RATIO_MIN} ×`,
    isReached: ratio >= RATE_RATIO_MIN
  }
}

async function compareMemory(
  { keyCount, settleSeconds, rounds }: Record<'keyCount' | 'settleSeconds' | 'rounds', number>,
  say: Say
): Promise<Verdict> {
  const lasting: number[] = []
  const expiring: number[] = []
  for (let round = 1; round <= rounds; round++) {
    lasting.push(await memoryWithKeys(keyCount, false, settleSeconds))
    expiring.push(await memoryWithKeys(keyCount, true, settleSeconds))
    say(
      `memory, round ${round}: the largest node has ${lasting.at(-1)?.toFixed(0)} MiB (RssAnon) with ${keyCount} keys, and ${expiring.at(-1)?.toFixed(0)} MiB if they expire`
    )
  }
  const ratio = median(expiring) / median(lasting)
  const text = `memory with ${keyCount} keys that expire: ${median(expiring).toFixed(0)} MiB, ${ratio.toFixed(2)} × that without expiry, owed ≤ ${MEMORY_RATIO_MAX} ×`
  return { text, isReached: ratio <= MEMORY_RATIO_MAX }
}

async function compareLatency(keyCount: number, endAfterSeconds: number, say: Say): Promise<Verdict> {
  const { before, after, beforeMib, afterMib, removedCount } = await measureMassExpiry(keyCount, endAfterSeconds)
  for (const [when, { perSecond, p50Ms, p99Ms, failures }, mib] of [
    ['before', before, beforeMib],
    ['after', after, afterMib]
  ] as const) {
    say(
      `${when} ${keyCount} keys end: ${perSecond.toFixed(0)} sets a second, p50 ${p50Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms, ${failures} failed, ${mib.toFixed(0)} MiB`
    )
  }
  say(`${removedCount} ended keys were removed from the disks meanwhile`)
  const ratio = after.p99Ms / before.p99Ms
  return {
    text: `p99 of sets while ${keyCount} keys end: ${ratio.toFixed(2)} × that before, owed ≤ ${P99_RATIO_MAX} ×`,
    isReached: ratio <= P99_RATIO_MAX && after.failures === 0
  }
}
