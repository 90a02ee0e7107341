/** Markdown tables of medians. Every ratio is the first system's figure divided by that of another. */
import { median } from '../support/statistics.ts'
import type { Row, Sample } from './runner.ts'

type Metric = keyof Sample

export const MISSING = '–'

const formatNumber = (value: number): string => value.toLocaleString('en-US', { maximumSignificantDigits: 3 })
const valuesOf = (samples: readonly Sample[], metric: Metric): number[] => samples.flatMap((each) => each[metric] ?? [])

/**
 * The ratio of `first` to `other` in this metric, for each repetition (round) of the benchmark. The machine's speed
 * drifts, so only samples of the same round are comparable.
 */
export const pairRatios = (first: readonly Sample[], other: readonly Sample[], metric: Metric): number[] =>
  first.map((each, round) => (each[metric] ?? NaN) / (other[round]?.[metric] ?? NaN)).filter(Number.isFinite)

export function formatTable(headings: readonly string[], rows: readonly string[][], textColumnCount: number): string {
  const alignments = headings.map((_, column) => (column < textColumnCount ? '---' : '---:'))
  return [headings, alignments, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

function formatMedian(samples: readonly Sample[], metric: Metric, unit: string): string {
  const values = valuesOf(samples, metric)
  return values.length === 0 ? MISSING : formatNumber(median(values)) + unit
}

function formatRatio({ samples }: Row, system: number, metric: Metric): string {
  const ratios = pairRatios(samples[0] ?? [], samples[system] ?? [], metric)
  return ratios.length === 0 ? MISSING : `${median(ratios).toFixed(2)}×`
}

/** Formats the ratio of two systems' rates. It is omitted for a fault workload, whose figure is a duration. */
const formatRateRatio = (row: Row, system: number): string =>
  row.workload.isFault ? MISSING : formatRatio(row, system, 'perSecond')

export const formatRate = (row: Row, samples: readonly Sample[]): string =>
  row.workload.isFault && samples.length > 0
    ? `${formatNumber(median(samples.map(({ perSecond }) => 1000 / perSecond)))} ms`
    : formatMedian(samples, 'perSecond', '/s')

/** Formats the spread of a benchmark's repeated measurements: the largest deviation from their median, as `± N %`. */
function formatSpread({ workload }: Row, samples: readonly Sample[]): string {
  const values = samples.map(({ perSecond }) => (workload.isFault ? 1 / perSecond : perSecond))
  return `± ${Math.round(100 * Math.max(...values.map((value) => Math.abs(value / median(values) - 1))))} %`
}

/** Formats the benchmark's summary table: only the rates, with a column for each system. */
export function formatSummary(titles: readonly string[], rows: readonly Row[]): string {
  const [first, ...others] = titles
  const lines = rows.map((row) => [
    row.workload.title,
    ...row.samples.map((samples) => formatRate(row, samples)),
    ...others.map((_, other) => formatRateRatio(row, other + 1))
  ])
  return formatTable(['', ...titles, ...others.map((title) => `${first} ÷ ${title}`)], lines, 1)
}

/**
 * Formats the benchmark's detailed tables: all measurements, with a line for each workload and system, and then the
 * ratios between systems.
 */
export function formatDetails(titles: readonly string[], rows: readonly Row[]): string {
  const lines = rows.flatMap((row) => {
    const measured = [...row.samples.entries()].filter(([, samples]) => samples.length > 0)
    const figures = measured.map(([system, samples], line) => [
      line === 0 ? row.workload.title : '',
      titles[system] ?? '',
      formatRate(row, samples),
      formatSpread(row, samples),
      formatMedian(samples, 'p99Ms', ' ms'),
      formatMedian(samples, 'serverCpuUs', ' µs'),
      formatMedian(samples, 'clientCpuUs', ' µs'),
      formatMedian(samples, 'residentMib', ' MiB')
    ])
    const ratios = measured
      .filter(([system]) => system > 0 && formatRateRatio(row, system) !== MISSING)
      .map(([system]) => [
        '',
        `*${titles[0]} ÷ ${titles[system]}*`,
        formatRateRatio(row, system),
        '',
        ...(['p99Ms', 'serverCpuUs', 'clientCpuUs', 'residentMib'] as const).map((metric) =>
          formatRatio(row, system, metric)
        )
      ])
    return [...figures, ...ratios]
  })
  return formatTable(['', 'system', 'rate', 'spread', 'p99', "servers' CPU", "client's CPU", 'memory'], lines, 2)
}
