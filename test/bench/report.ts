import type { Measurement } from './compare.js'
import { plot } from './plot.js'

/** Columns of the table with their widths. The first ones contain text and are left-aligned. */
const COLUMNS = [
  ['work', 18],
  ['conns', 6],
  ['system', 9],
  ['per s', 8],
  ['±', 6],
  ['p50 ms', 9],
  ['p99 ms', 9],
  ['failed', 8],
  ['CPU s/M', 9],
  ['written B', 11],
  ['disk B', 9],
  ['gokeydb', 9],
  ['  RSS MiB', 0]
] as const
const TEXT_COLUMNS = 3

export const HEADER = row(COLUMNS.map(([title]) => title))

/** Explains the columns whose headings are not clear. */
export const LEGEND = [
  '± is the round farthest from the median; a request is timed by the client; CPU seconds are for a million requests, bytes for one,',
  'of all server processes (written: to connections and files); "gokeydb" is its rate as a multiple of that system\'s'
]

/**
 * Formats the measurements of one load as table rows, one per system. The first system (GoKeyDB) is compared with each
 * of the others.
 */
export function rowsOf(measurements: readonly Measurement[]): string[] {
  const [own] = measurements
  return measurements.map((measurement) => {
    const { workload, connections, perSecond, system, rate, p50Ms, p99Ms, failures, used, residentMib } = measurement
    return row([
      perSecond === undefined ? workload : `${workload} ${perSecond}/s`,
      String(connections),
      system,
      rate.median.toFixed(0),
      `${(rate.spread * 100).toFixed(0)} %`,
      msText(p50Ms),
      msText(p99Ms),
      String(failures),
      (used.cpuSeconds * 1e6).toFixed(0),
      used.writtenBytes.toFixed(0),
      used.diskBytes.toFixed(0),
      own === undefined || own === measurement || perSecond !== undefined
        ? ''
        : `${(own.rate.median / rate.median).toFixed(2)} ×`,
      `  ${residentMib.map((mib) => mib.toFixed(0)).join(' ')}`
    ])
  })
}

/** A dash stands for a time that the load generator does not report. */
const msText = (ms: number): string => (Number.isNaN(ms) ? '–' : ms.toFixed(2))

function row(cells: readonly string[]): string {
  return cells
    .map((cell, at) => (at < TEXT_COLUMNS ? cell.padEnd(COLUMNS[at]?.[1] ?? 0) : cell.padStart(COLUMNS[at]?.[1] ?? 0)))
    .join('')
    .trimEnd()
}

/**
 * Plots p99 latency against throughput for each workload. Each system is a line, with one point per connection count
 * (open loop: per rate).
 */
export function plotsOf(measurements: readonly Measurement[]): Record<string, string> {
  const plots: Record<string, string> = {}
  for (const workload of new Set(measurements.map((measurement) => measurement.workload))) {
    const lines = new Map<string, Array<{ x: number; y: number }>>()
    const inOrder = measurements
      .filter((measurement) => measurement.workload === workload)
      .sort((a, b) => a.connections - b.connections || (a.perSecond ?? 0) - (b.perSecond ?? 0))
    for (const { system, perSecond, rate, p99Ms } of inOrder) {
      const name = perSecond === undefined ? system : `${system}, open loop`
      lines.set(name, [...(lines.get(name) ?? []), { x: rate.median, y: p99Ms }])
    }
    plots[workload] = plot({
      title: `${workload}: throughput against latency`,
      x: { label: 'requests per second' },
      y: { label: 'slowest hundredth, ms', log: true },
      series: [...lines].map(([name, points]) => ({ name, points }))
    })
  }
  return plots
}
