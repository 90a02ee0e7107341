/** The sweep's tables. A ratio is GoKeyDB's rate divided by a peer's, so that below 1 is slower. */
import { countText } from '../../../src/base/index.ts'
import { median } from '../../support/statistics.ts'
import { formatRate, formatTable, MISSING, pairRatios } from '../report.ts'
import type { Row } from '../runner.ts'
import type { SweepWorkload } from './part.ts'

/** The rows of one part, under the same conditions. */
export interface Group {
  readonly title: string
  /** The titles of the systems, GoKeyDB's first. */
  readonly systems: readonly string[]
  readonly rows: Array<Row & { readonly workload: SweepWorkload }>
}

const formatRatio = (ratio: number): string => (Number.isNaN(ratio) ? MISSING : `${Number(ratio.toPrecision(3))}×`)

/** The median of the rounds' ratios, or NaN if the peer lacks the feature. */
const ratioOf = ({ samples }: Row, peer: number): number =>
  median(pairRatios(samples[0] ?? [], samples[peer] ?? [], 'perSecond'))

const ratiosOf = (row: Row): number[] => row.samples.slice(1).map((_, peer) => ratioOf(row, peer + 1))

/** Rows are ordered by the first peer that has their feature. */
const rankOf = (row: Row): number => ratiosOf(row).find((ratio) => !Number.isNaN(ratio)) ?? Number.MAX_VALUE

const cellsOf = (row: Group['rows'][number]): string[] => [
  row.workload.family,
  row.workload.title,
  ...row.samples.map((samples) => formatRate(row, samples)),
  ...ratiosOf(row).map(formatRatio)
]

export const formatRow = (row: Group['rows'][number]): string => `| ${cellsOf(row).join(' | ')} |`

/** A group's rows, the worst ratio first. */
export function formatGroup({ title, systems, rows }: Group): string {
  const headings = ['family', '', ...systems, ...systems.slice(1).map((peer) => `÷ ${peer}`)]
  return `### ${title}\n\n${formatTable(headings, rows.toSorted((a, b) => rankOf(a) - rankOf(b)).map(cellsOf), 2)}`
}

function figuresOf({ systems, rows }: Group): string[][] {
  const figures = systems.slice(1).flatMap((name, index) => {
    const peer = index + 1
    const shared = rows.filter((row) => !Number.isNaN(ratioOf(row, peer)))
    const [worst] = shared.toSorted((a, b) => ratioOf(a, peer) - ratioOf(b, peer))
    if (worst === undefined) return []
    const line = (what: string, ratio: number): string[] => [`÷ ${name}: ${what}`, formatRatio(ratio)]
    const named = shared.filter(({ workload: { figure } }) => ['set', 'fill', 'restore'].includes(figure ?? ''))
    const namedLines = named.map((row) => line(row.workload.title, ratioOf(row, peer)))
    if (named.length === shared.length) return namedLines
    return [
      line(`median of ${countText(shared.length, 'row')}`, median(shared.map((row) => ratioOf(row, peer)))),
      line(`worst row, ${worst.workload.title}`, ratioOf(worst, peer)),
      ...namedLines
    ]
  })
  const [count, listing] = ['count', 'listing'].map((figure) => rows.find((row) => row.workload.figure === figure))
  if (count === undefined || listing === undefined) return figures
  const ratio = median(pairRatios(listing.samples[0] ?? [], count.samples[0] ?? [], 'perSecond'))
  return [...figures, ['`count` ÷ listing the same keys, in time', formatRatio(ratio)]]
}

/** For each group and peer: the median and the worst ratio, and the rows that have targets of their own. */
export function formatFigures(groups: readonly Group[]): string {
  const lines = groups.flatMap((group) => figuresOf(group).map((cells, at) => [at === 0 ? group.title : '', ...cells]))
  return `### Summary\n\n${formatTable(['', '', 'ratio'], lines, 2)}`
}
