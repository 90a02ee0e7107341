import type { Measurement } from './compare.js'
import { measureIdle } from './idle.js'
import { VALUE_BYTES } from './load.js'
import type { Options } from './options.js'
import { LEGEND } from './report.js'
import { compareWithKadDht, describeEffort, effortOf, etcdContender, gokeydbContender, keep, measureWith } from './session.js'
import type { Say } from './session.js'
import { LAYOUT_DEFAULT } from './systems.js'

/** One performance target, and what was measured. */
interface Row {
  readonly work: string
  readonly own: string
  readonly peer: string
  readonly ratio: string
  readonly owed: string
  readonly isReached: boolean
}

/** Targets in comparison with etcd. `owed` is the rate that we must reach, as a multiple of etcd's rate. */
const AGAINST_ETCD = [
  { workload: 'set', connections: 64, owed: 2 },
  { workload: 'set', connections: 256, owed: 2 },
  { workload: 'set', connections: 1, owed: 1 },
  { workload: 'get', connections: 64, owed: 2 },
  { workload: 'get-local', connections: 64, owed: 1.5 }
] as const
const OWED_AGAINST_KAD_DHT = 20
/** The number of connections for an open loop (requests at a fixed rate): enough for any rate up to half of our peak throughput. */
const CONNECTIONS_OPEN = 256

const IDLE = { partitions: 64, seconds: 30, percentMax: 2 } as const

/** `npm run bench -- owed`: measures request rates, latency and idle CPU. Returns whether all performance targets in this file were reached. */
export async function measureOwed (options: Options, say: Say): Promise<boolean> {
  const effort = effortOf(options, 5, 3, 10) // 10 s of warm-up, because V8 optimizes code for that long
  const copy = options.text('--json')
  options.end()
  const rows: Row[] = []
  say(`three nodes each, fsync on, values of ${VALUE_BYTES} bytes; ${describeEffort(effort)}`)
  for (const line of LEGEND) say(line)
  const contenders = [await gokeydbContender(LAYOUT_DEFAULT, VALUE_BYTES), await etcdContender('master', VALUE_BYTES)]
  const measurements = await measureWith(contenders, effort, say, async (measure) => {
    const sets: number[] = []
    for (const { workload, connections, owed } of AGAINST_ETCD) {
      const measured = await measure({ workload, connections })
      rows.push(rateRow(`${workload}, ${connections} connections, against etcd`, measured, owed))
      if (workload === 'set') sets.push(measured[0]?.rate.median ?? NaN)
    }
    const perSecond = Math.round(Math.max(...sets) / 2)
    rows.push(latencyRow(`p99 of set at half of own peak (${perSecond} per s), against etcd`, await measure({ workload: 'set', connections: CONNECTIONS_OPEN, perSecond })))
  })
  const fourNodes = await compareWithKadDht(['set', 'get'], VALUE_BYTES, effort, say)
  for (let at = 0; at < fourNodes.length; at += 2) {
    const pair = fourNodes.slice(at, at + 2)
    rows.push(rateRow(`${pair[0]?.workload}, ${pair[0]?.connections} in flight, four nodes, against kad-dht`, pair, OWED_AGAINST_KAD_DHT))
  }
  rows.push(await idleRow())
  say('')
  for (const line of table(rows)) say(line)
  keep('owed', { effort, rows, fourNodes }, measurements, copy, say)
  return rows.every(({ isReached }) => isReached)
}

function rateRow (work: string, [own, peer]: readonly Measurement[], owed: number): Row {
  const ratio = (own?.rate.median ?? NaN) / (peer?.rate.median ?? NaN)
  const isMeasured = own?.failures === 0
  const rate = (measurement?: Measurement): string => `${measurement?.rate.median.toFixed(0)} /s`
  return { work, own: rate(own), peer: rate(peer), ratio: `${ratio.toFixed(2)} ×`, owed: `≥ ${owed} ×`, isReached: isMeasured && ratio >= owed }
}

function latencyRow (work: string, [own, peer]: readonly Measurement[]): Row {
  const ratio = (own?.p99Ms ?? NaN) / (peer?.p99Ms ?? NaN)
  return { work, own: `${own?.p99Ms.toFixed(1)} ms`, peer: `${peer?.p99Ms.toFixed(1)} ms`, ratio: `${ratio.toFixed(2)} ×`, owed: '≤ 1 ×', isReached: own?.failures === 0 && ratio <= 1 }
}

/** The cost of three nodes that hold partitions and get no requests. */
async function idleRow (): Promise<Row> {
  const { partitions, seconds, percentMax } = IDLE
  const { cpuPercent } = await measureIdle(partitions, seconds)
  return { work: `idle CPU of three nodes, ${partitions} partitions`, own: `${cpuPercent.toFixed(1)} %`, peer: '', ratio: '', owed: `≤ ${percentMax} %`, isReached: cpuPercent <= percentMax }
}

function table (rows: readonly Row[]): string[] {
  const lines = [['work', 'gokeydb', 'peer', 'ratio', 'owed', 'reached'], ...rows.map(({ work, own, peer, ratio, owed, isReached }) => [work, own, peer, ratio, owed, isReached ? 'yes' : 'NO'])]
  const widths = [0, 1, 2, 3, 4, 5].map((column) => Math.max(...lines.map((cells) => cells[column]?.length ?? 0)))
  return lines.map((cells) => cells.map((cell, column) => column === 0 ? cell.padEnd(widths[0] ?? 0) : cell.padStart((widths[column] ?? 0) + 2)).join(''))
}
