import { describePhase, FIGURE_COLUMNS, formatMs, formatTime, labelOf, summarize } from '../summary/index.ts'
import type { ClientRequest, Figures, Phase, Timeline } from '../summary/index.ts'
import { escapeHtml } from './escape.ts'

/** The graph's geometry, in the units of its view box. */
const [WIDTH, LEFT, TOP, PLOT, GAP, BOTTOM] = [640, 52, 16, 64, 26, 18]
const SLICE_COUNT = 100
const SLICE_WIDTH = (WIDTH - LEFT) / SLICE_COUNT
const LATENCY_TOP = TOP + PLOT + GAP
/** The latency axis is logarithmic, from 0.1 ms to 10 s. */
const [LATENCY_EXPONENT_MIN, LATENCY_EXPONENT_MAX] = [-1, 4]
const TICK_COUNT = 5

/** What clients saw: a row for each phase, and a graph of availability and latency. */
export function summaryHtml(timeline: Timeline): string {
  const { phases, total } = summarize(timeline)
  const row = (time: string, label: string, note: string, figures: Figures): string => {
    const cells = FIGURE_COLUMNS.map(([title, cell]) => {
      const hasFailures = (title === 'rejected' || title === 'unknown') && figures[title] > 0
      return `<td${hasFailures ? ' class="failed"' : ''}>${cell(figures)}</td>`
    })
    return `<tr><td>${time}</td><th scope="row">${escapeHtml(label)}<small>${escapeHtml(note)}</small></th>${cells.join('')}</tr>`
  }
  const titles = ['time', 'phase', ...FIGURE_COLUMNS.map(([title]) => title)]
  const rows = [
    ...phases.map((phase) => row(formatTime(phase.atMs), labelOf(phase), describePhase(phase), phase)),
    row('', 'whole run', '', total)
  ]
  return `<section class="summary" aria-label="what clients saw">
<div class="phases" tabindex="0"><table><thead><tr>${titles.map((title) => `<th scope="col">${title}</th>`).join('')}</tr></thead><tbody>${rows.join('')}</tbody></table></div>
${timeline.requests.length === 0 ? '' : graphHtml(timeline, phases)}
</section>`
}

function graphHtml({ scenario: { durationUs }, requests }: Timeline, phases: readonly Phase[]): string {
  const x = (us: number): string => (LEFT + ((WIDTH - LEFT) * us) / durationUs).toFixed(1)
  const bottom = LATENCY_TOP + PLOT
  const text = (left: number | string, y: number, anchor: string, words: string): string =>
    `<text x="${left}" y="${y}" text-anchor="${anchor}">${words}</text>`
  const level = (y: number, words: string): string =>
    `<path class="grid" d="M${LEFT} ${y}H${WIDTH}"/>${text(LEFT - 5, y + 3, 'end', words)}`
  const slices = Map.groupBy(requests, ({ calledUs }) => Math.floor((SLICE_COUNT * calledUs) / durationUs))
  const parts = [
    text(
      LEFT,
      TOP - 5,
      'start',
      'availability: <tspan class="succeeded">succeeded</tspan>, <tspan class="rejected">rejected</tspan>, <tspan class="unknown">unknown</tspan>'
    ),
    text(LEFT, LATENCY_TOP - 5, 'start', 'latency: from the median to the slowest'),
    level(TOP, '100%'),
    level(TOP + PLOT, '0%'),
    ...[1, 100, 10_000].map((ms) => level(latencyY(ms), ms < 1000 ? `${ms} ms` : `${ms / 1000} s`)),
    ...[...slices].map(([index, sent]) => sliceHtml(LEFT + index * SLICE_WIDTH, sent)),
    ...phases.map(
      (phase) =>
        `<path class="step" d="M${x(1000 * phase.atMs)} ${TOP}V${TOP + PLOT}m0 ${GAP}V${bottom}"><title>${escapeHtml(labelOf(phase))}</title></path>`
    ),
    ...Array.from({ length: TICK_COUNT + 1 }, (_, tick) => {
      const us = (tick * durationUs) / TICK_COUNT
      return text(x(us), bottom + 13, tick === TICK_COUNT ? 'end' : 'middle', formatTime(us / 1000))
    })
  ]
  return `<svg viewBox="0 0 ${WIDTH} ${bottom + BOTTOM}" role="img" aria-label="availability and latency by the time at which requests were sent">${parts.join('')}</svg>`
}

function latencyY(ms: number): number {
  const share = (Math.log10(ms) - LATENCY_EXPONENT_MIN) / (LATENCY_EXPONENT_MAX - LATENCY_EXPONENT_MIN)
  return LATENCY_TOP + PLOT * (1 - Math.min(1, Math.max(0, share)))
}

/** The bars for the requests that were sent in one slice of time. */
function sliceHtml(left: number, sent: readonly ClientRequest[]): string {
  const bar = (name: string, y: number, height: number, tip: string): string =>
    `<rect class="${name}" x="${left.toFixed(1)}" y="${y.toFixed(1)}" width="${(SLICE_WIDTH - 0.6).toFixed(1)}" height="${height.toFixed(1)}"><title>${tip}</title></rect>`
  const byOutcome = Object.groupBy(sent, ({ outcome }) => outcome)
  const bars: string[] = []
  let y = TOP
  for (const outcome of ['unknown', 'rejected', 'succeeded'] as const) {
    const count = byOutcome[outcome]?.length ?? 0
    const height = (PLOT * count) / sent.length
    if (count > 0) bars.push(bar(outcome, y, height, `${count} of ${sent.length} ${outcome}`))
    y += height
  }
  const times = byOutcome.succeeded?.map(({ calledUs, endedUs }) => (endedUs - calledUs) / 1000).sort((a, b) => a - b)
  if (times !== undefined) {
    const [medianMs, slowestMs] = [times[times.length >> 1]!, times.at(-1)!]
    const tip = `median ${formatMs(medianMs)}, slowest ${formatMs(slowestMs)}`
    bars.push(bar('latency', latencyY(slowestMs) - 1, latencyY(medianMs) - latencyY(slowestMs) + 2, tip))
  }
  return bars.join('')
}
