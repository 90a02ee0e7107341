import type { JSX } from 'preact'
import type { Json, Rates } from '../../health/index.ts'
import { formatList } from '../../health/words.ts'
import { live, useStore } from '../api/index.ts'
import { formatCount, formatMs, Figures } from '../parts/index.ts'
import { type ActivityWithHistory, POLL_MS, type Sample } from './use-activity.ts'

interface Figure {
  readonly title: string
  /** Extracts the figure's value. Undefined if there was no request to measure. */
  readonly valueOf: (rates: Json<Rates>) => number | undefined
  readonly format: (value: number) => string
  readonly remarkOf?: (rates: Json<Rates>) => string | undefined
}

const latency = (title: string, field: 'readMs' | 'writeMs'): Figure => ({
  title,
  valueOf: (rates) => rates[field]?.p50,
  format: formatMs,
  remarkOf: ({ [field]: quantiles }) => (quantiles === null ? undefined : `p99 ${formatMs(quantiles.p99)}`)
})

const FIGURES: readonly Figure[] = [
  { title: 'Reads per second', valueOf: (rates) => rates.readsPerSecond, format: formatCount },
  { title: 'Writes per second', valueOf: (rates) => rates.writesPerSecond, format: formatCount },
  latency('Median read', 'readMs'),
  latency('Median write', 'writeMs'),
  { title: 'Failures per second', valueOf: (rates) => rates.failuresPerSecond, format: formatCount }
]

const CROSS_PARTITION_FIGURES: readonly Figure[] = [
  {
    title: 'Cross-partition transactions/s',
    valueOf: (rates) => rates.crossPartition?.transactionsPerSecond,
    format: formatCount
  },
  { title: 'Lock waits per second', valueOf: (rates) => rates.crossPartition?.lockWaitsPerSecond, format: formatCount },
  { title: 'Mean lock wait', valueOf: (rates) => rates.crossPartition?.lockWaitMeanMs ?? undefined, format: formatMs }
]

/** The cluster's request rates and latencies, each with a chart. */
export function Traffic({ data, error, samples }: ActivityWithHistory): JSX.Element {
  const hasContact = useStore(live).error === undefined
  const rates = hasContact && error === undefined ? data?.total : undefined
  const missing = rates && data?.nodes.flatMap(({ name, rates }) => (rates === null ? name : []))
  const measure = (figure: Figure) => {
    const value = rates && figure.valueOf(rates)
    return {
      title: figure.title,
      value: value === undefined ? undefined : figure.format(value),
      remark: rates && figure.remarkOf?.(rates),
      chart: <Curve samples={samples} figure={figure} />
    }
  }
  const renderRow = (label: string, row: readonly Figure[]): JSX.Element => (
    <Figures label={label} figures={row.map(measure)} />
  )
  return (
    <>
      {renderRow('Requests of clients', FIGURES)}
      {!!missing?.length && <small class="muted">These figures lack the clients of {formatList(missing)}.</small>}
      {data?.total.crossPartition && renderRow('Transactions across partitions', CROSS_PARTITION_FIGURES)}
    </>
  )
}

const WIDTH = 200
const HEIGHT = 40
/** The chart has a gap where two samples are more than this many ms apart. */
const GAP_MS = 4 * POLL_MS

/** A line chart scaled from zero to the highest value, with the present at the right edge. */
function Curve({ samples, figure }: { readonly samples: readonly Sample[]; readonly figure: Figure }): JSX.Element {
  const endMs = samples.at(-1)?.atMs ?? 0
  const spanMs = Math.max(POLL_MS, endMs - (samples[0]?.atMs ?? 0))
  const highest = Math.max(0, ...samples.map(({ rates }) => figure.valueOf(rates) ?? 0))
  const runs: Array<Array<readonly [x: string, y: string]>> = []
  let lastMs = -Infinity
  for (const { atMs, rates } of samples) {
    const value = figure.valueOf(rates)
    if (value === undefined) continue
    if (atMs - lastMs > GAP_MS) runs.push([])
    const x = WIDTH * (1 - (endMs - atMs) / spanMs)
    const y = HEIGHT - 2 - ((HEIGHT - 8) * value) / (highest || 1)
    runs.at(-1)?.push([x.toFixed(1), y.toFixed(1)])
    lastMs = atMs
  }
  const label = `In the last ${formatMs(spanMs)} at most ${figure.format(highest)}`
  return (
    <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" role="img" aria-label={label}>
      <title>{label}</title>
      <path class="area" d={runs.map((run) => `M${run[0]?.[0]},${HEIGHT}L${run.join(' ')}V${HEIGHT}Z`).join('')} />
      <path class="line" d={runs.map((run) => `M${run.join(' ')}`).join('')} />
    </svg>
  )
}
