import type { CombinedPhase, CombinedSummary } from './combine.ts'
import type { Figures, Phase } from './summarize.ts'

const COLUMNS_MAX = 100
const TIME_WIDTH = 7
const LABEL_WIDTH = 32
const INDENT = ' '.repeat(TIME_WIDTH + 2)

/** A latency or an outage, with two or three digits. */
export function formatMs(ms: number | null): string {
  if (ms === null) return '-'
  if (ms < 9.95) return `${ms.toFixed(1)} ms`
  return ms < 999.5 ? `${ms.toFixed(0)} ms` : `${(ms / 1000).toFixed(1)} s`
}

/** A time of a scenario, as its file would have it. */
export const formatTime = (ms: number): string => `${Number((ms / 1000).toFixed(ms < 100_000 ? 3 : 1))}s`

export const FIGURE_COLUMNS: ReadonlyArray<readonly [title: string, cell: (figures: Figures) => string]> = [
  ['succeeded', ({ succeeded }) => String(succeeded)],
  ['rejected', ({ rejected }) => String(rejected)],
  ['unknown', ({ unknown }) => String(unknown)],
  ['median', ({ medianMs }) => formatMs(medianMs)],
  ['slowest', ({ slowestMs }) => formatMs(slowestMs)],
  ['outage', ({ outageMs }) => formatMs(outageMs)]
]

export const labelOf = ({ step, nodes }: Pick<Phase, 'step' | 'nodes'>): string =>
  nodes.length === 0 ? step : `${step} (${nodes.join(', ')})`

/** Who became master, and where requests failed. Empty if neither happened. */
export const describePhase = ({ newMasters, failedAt }: Pick<Phase, 'newMasters' | 'failedAt'>): string =>
  [
    ...(newMasters.length === 0 ? [] : [`new master: ${newMasters.join(', ')}`]),
    ...(failedAt.length === 0 ? [] : [`requests failed at ${failedAt.join(', ')}`])
  ].join('; ')

/** Breaks a text at spaces, so that it fits into a terminal after `indent` columns. */
export function wrap(text: string, indent = 0): string[] {
  const width = COLUMNS_MAX - indent
  return text.match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S{1,${width}}`, 'g')) ?? []
}

/** The lines of a table with a row for each phase, or with two if there are several seeds. */
export function formatSummary({ phases, total }: CombinedSummary, seedCount: number): string[] {
  const row = (time: string, label: string, cells: readonly string[] = []): string =>
    `${time.padStart(TIME_WIDTH)}  ${label.padEnd(LABEL_WIDTH)}${cells.map((cell, i) => cell.padStart(i < 2 ? 10 : 9)).join('')}`.trimEnd()
  const cellsOf = (figures: Figures): string[] => FIGURE_COLUMNS.map(([, cell]) => cell(figures))
  const rows = (time: string, label: string, { median, worst }: Pick<CombinedPhase, 'median' | 'worst'>): string[] => {
    if (seedCount === 1 && label.length <= LABEL_WIDTH) return [row(time, label, cellsOf(median))]
    const heading = wrap(label, INDENT.length).map((line, i) => row(i === 0 ? time : '', line))
    if (seedCount === 1) return [...heading, row('', '', cellsOf(median))]
    return [...heading, row('', '  median', cellsOf(median)), row('', '  worst', cellsOf(worst))]
  }
  return [
    row(
      'time',
      'phase',
      FIGURE_COLUMNS.map(([title]) => title)
    ),
    ...phases.flatMap((phase) => [
      ...rows(formatTime(phase.atMs), labelOf(phase), phase),
      ...wrap(describePhase(phase), INDENT.length + 2).map((line) => `${INDENT}  ${line}`)
    ]),
    ...(phases.length > 1 ? rows('', 'whole run', total) : [])
  ]
}
