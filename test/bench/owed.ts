import { writeFileSync } from 'node:fs'
import type { Effort, Measurement } from './compare.js'
import type { Load } from './contender.js'
import { measureIdle } from './idle.js'
import { VALUE_BYTES } from '../support/wrk.js'
import { UsageError } from '../support/options.js'
import type { Options } from '../support/options.js'
import { LEGEND } from './report.js'
import {
  compareWithKadDht,
  describeEffort,
  effortOf,
  etcdContender,
  gokeydbContender,
  keep,
  measureWith
} from './session.js'
import type { Say } from './session.js'
import { LAYOUT_DEFAULT } from '../support/cluster.js'
import type { Layout } from '../support/cluster.js'

/** One performance target, and what was measured. */
interface Row {
  readonly work: string
  readonly own: string
  readonly peer: string
  readonly ratio: string
  readonly owed: string
  readonly isReached: boolean
}

/** How both clusters are started and asked. Targets with the same setup share their clusters. */
interface Setup {
  readonly via: Layout['via']
  readonly valueBytes: number
}

/** Measures a load on GoKeyDB and etcd, in this order. A load that was measured before is not run again. */
type Measure = (load: Load) => Promise<readonly Measurement[]>

interface Target {
  readonly setup: Setup
  rows(measure: Measure): Promise<Row[]>
}

const SMALL: Setup = { via: 'master', valueBytes: VALUE_BYTES }
const FORWARDED: Setup = { ...SMALL, via: 'other' }
const LARGE: Setup = { ...SMALL, valueBytes: 64 * 1024 }
const sets = (connections: number): Load => ({ workload: 'set', connections })

/** Targets in comparison with etcd, by their names on the command line. */
const AGAINST_ETCD: Readonly<Record<string, Target>> = {
  set: rateTarget(SMALL, sets(64), 2.5),
  memory: { setup: SMALL, rows: async (measure) => [memoryRow(await measure(sets(64)), 1.2)] },
  'set-256': rateTarget(SMALL, sets(256), 2),
  'set-1': rateTarget(SMALL, sets(1), 1.2),
  get: rateTarget(SMALL, { workload: 'get', connections: 64 }, 2),
  'get-local': rateTarget(SMALL, { workload: 'get-local', connections: 64 }, 1.5),
  p99: { setup: SMALL, rows: async (measure) => [await latencyRow(measure)] },
  'set-other': rateTarget(FORWARDED, sets(64), 2),
  'set-large': {
    setup: LARGE,
    rows: async (measure) => [
      ...(await rateTarget(LARGE, sets(16), 1.5).rows(measure)),
      diskRow(LARGE, await measure(sets(16)), 1.6)
    ]
  }
}
const NAMES = [...Object.keys(AGAINST_ETCD), 'kad-dht', 'idle']
const OWED_AGAINST_KAD_DHT = 20
/**
 * The number of connections for an open loop (requests at a fixed rate): enough for any rate up to half of our peak
 * throughput.
 */
const CONNECTIONS_OPEN = 256

const IDLE = { partitions: 64, seconds: 30, percentMax: 2 } as const

/**
 * `npm run bench -- owed`: measures the performance targets that are named, or else all. Returns whether they were
 * reached.
 */
export async function measureOwed(options: Options, say: Say): Promise<boolean> {
  const effort = effortOf(options, 9, 2, 25) // on two cores, V8 is busy optimizing three nodes for some 20 s
  const copy = options.text('--json')
  const main = options.text('--main')
  const named = options.words()
  const unknown = named.find((name) => !NAMES.includes(name))
  if (unknown !== undefined) throw new UsageError(`there is no target "${unknown}", only ${NAMES.join(', ')}`)
  const names = NAMES.filter((name) => named.length === 0 || named.includes(name))
  if (main !== undefined && !names.every((name) => name in AGAINST_ETCD))
    throw new UsageError('--main is only for the targets against etcd: name some')
  say(`three nodes each, fsync on, random values; ${describeEffort(effort)}`)
  for (const line of LEGEND) say(line)
  const { rows, bySetup } = await measureAgainstEtcd(
    names.flatMap((name) => AGAINST_ETCD[name] ?? []),
    main,
    effort,
    say
  )
  const fourNodes = names.includes('kad-dht') ? await compareWithKadDht(['set', 'get'], VALUE_BYTES, effort, say) : []
  for (let at = 0; at < fourNodes.length; at += 2) {
    const pair = fourNodes.slice(at, at + 2)
    rows.push(
      rateRow(
        `${pair[0]?.workload}, ${pair[0]?.connections} in flight, four nodes, against kad-dht`,
        pair,
        OWED_AGAINST_KAD_DHT
      )
    )
  }
  if (names.includes('idle')) rows.push(await idleRow())
  say('')
  for (const line of table(rows)) say(line)
  const results = { effort, rows, fourNodes, forwarded: bySetup.get(FORWARDED), large: bySetup.get(LARGE) }
  const measurements = bySetup.get(SMALL) ?? []
  // Only a complete run replaces the results in the repository.
  if (named.length === 0) keep('owed', results, measurements, copy, say)
  else if (copy !== undefined)
    writeFileSync(copy, JSON.stringify({ results: { ...results, measurements } }, undefined, 2))
  return rows.every(({ isReached }) => isReached)
}

async function measureAgainstEtcd(
  targets: readonly Target[],
  main: string | undefined,
  effort: Effort,
  say: Say
): Promise<{ rows: Row[]; bySetup: Map<Setup, Measurement[]> }> {
  const rows: Row[] = []
  const bySetup = new Map<Setup, Measurement[]>()
  for (const setup of new Set(targets.map((target) => target.setup))) {
    const { via, valueBytes } = setup
    say(`values of ${describeSetup(setup)}`)
    const contenders = [
      await gokeydbContender({ ...LAYOUT_DEFAULT, via, ...(main === undefined ? {} : { main }) }, valueBytes),
      await etcdContender(via, valueBytes)
    ]
    bySetup.set(
      setup,
      await measureWith(contenders, effort, say, async (measure) => {
        const known = new Map<string, Measurement[]>()
        const measureOnce: Measure = async (load) => {
          const measured = known.get(JSON.stringify(load)) ?? (await measure(load))
          known.set(JSON.stringify(load), measured)
          return measured
        }
        for (const target of targets) if (target.setup === setup) rows.push(...(await target.rows(measureOnce)))
      })
    )
  }
  return { rows, bySetup }
}

const describeSetup = ({ via, valueBytes }: Setup): string =>
  `${valueBytes} B through ${via === 'master' ? 'the master' : 'another node'}`

/** @param owed the rate that we must reach, as a multiple of etcd's */
function rateTarget(setup: Setup, load: Load, owed: number): Target {
  return {
    setup,
    rows: async (measure) => [
      rateRow(
        `${load.workload} ${describeSetup(setup)}, ${load.connections} connections, against etcd`,
        await measure(load),
        owed
      )
    ]
  }
}

function rateRow(work: string, [own, peer]: readonly Measurement[], owed: number): Row {
  const ratio = (own?.rate.median ?? NaN) / (peer?.rate.median ?? NaN)
  const isMeasured = own?.failures === 0
  const rate = (measurement?: Measurement): string =>
    `${measurement?.rate.median.toFixed(0)} /s · ${(1e6 * (measurement?.used.cpuSeconds ?? NaN)).toFixed(0)} µs CPU`
  return {
    work,
    own: rate(own),
    peer: rate(peer),
    ratio: `${ratio.toFixed(2)} ×`,
    owed: `≥ ${owed} ×`,
    isReached: isMeasured && ratio >= owed
  }
}

function memoryRow(pair: readonly Measurement[], ratioMax: number): Row {
  const [own = NaN, peer = NaN] = pair.map(({ proportionalMib }) => Math.max(...proportionalMib))
  const ratio = own / peer
  return {
    work: 'memory of the largest node under sets (PSS), against etcd',
    own: `${own.toFixed(0)} MiB`,
    peer: `${peer.toFixed(0)} MiB`,
    ratio: `${ratio.toFixed(2)} ×`,
    owed: `≤ ${ratioMax} ×`,
    isReached: pair[0]?.failures === 0 && ratio <= ratioMax
  }
}

function diskRow({ valueBytes }: Setup, pair: readonly Measurement[], perByteMax: number): Row {
  const [own = NaN, peer = NaN] = pair.map(
    ({ used, deviceBytes }) =>
      (Number.isNaN(deviceBytes) ? used.diskBytes : deviceBytes) / LAYOUT_DEFAULT.nodes / valueBytes
  )
  // Less than half a byte per byte means that the file system does not count writes, as with tmpfs.
  const isMeasured = pair[0]?.failures === 0 && own > 0.5
  return {
    work: `bytes that a node writes to disk per byte of a value of ${valueBytes} B`,
    own: own.toFixed(2),
    peer: peer.toFixed(2),
    ratio: '',
    owed: `≤ ${perByteMax}`,
    isReached: isMeasured && own <= perByteMax
  }
}

async function latencyRow(measure: Measure): Promise<Row> {
  const peaks = [await measure(sets(64)), await measure(sets(256))].map(([own]) => own?.rate.median ?? NaN)
  const perSecond = Math.round(Math.max(...peaks) / 2)
  const [own, peer] = await measure({ ...sets(CONNECTIONS_OPEN), perSecond })
  const work = `p99 of set at half of own peak (${perSecond} per s), against etcd`
  const ratio = (own?.p99Ms ?? NaN) / (peer?.p99Ms ?? NaN)
  return {
    work,
    own: `${own?.p99Ms.toFixed(1)} ms`,
    peer: `${peer?.p99Ms.toFixed(1)} ms`,
    ratio: `${ratio.toFixed(2)} ×`,
    owed: '≤ 1 ×',
    isReached: own?.failures === 0 && ratio <= 1
  }
}

/** The cost of three nodes that hold partitions and get no requests. */
async function idleRow(): Promise<Row> {
  const { partitions, seconds, percentMax } = IDLE
  const { cpuPercent } = await measureIdle(partitions, seconds)
  return {
    work: `idle CPU of three nodes, ${partitions} partitions`,
    own: `${cpuPercent.toFixed(1)} %`,
    peer: '',
    ratio: '',
    owed: `≤ ${percentMax} %`,
    isReached: cpuPercent <= percentMax
  }
}

function table(rows: readonly Row[]): string[] {
  const lines = [
    ['work', 'gokeydb', 'peer', 'ratio', 'owed', 'reached'],
    ...rows.map(({ work, own, peer, ratio, owed, isReached }) => [
      work,
      own,
      peer,
      ratio,
      owed,
      isReached ? 'yes' : 'NO'
    ])
  ]
  const widths = [0, 1, 2, 3, 4, 5].map((column) => Math.max(...lines.map((cells) => cells[column]?.length ?? 0)))
  return lines.map((cells) =>
    cells
      .map((cell, column) => (column === 0 ? cell.padEnd(widths[0] ?? 0) : cell.padStart((widths[column] ?? 0) + 2)))
      .join('')
  )
}
