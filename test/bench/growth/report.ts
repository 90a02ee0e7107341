import { plot } from '../plot.js'
import { writeResults } from '../results-file.js'
import { describeLaw, fitLaw } from './law.js'
import type { Law } from './law.js'
import type { Part, Row } from './part.js'

const NUMBER = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 })
const GAP = 2

/** One line of the table: the values of a row, or the headings if no row is given. */
export function tableLine(part: Part, row?: Row): string {
  const cells = Object.entries(part.measures).map(([name, { label }]) => {
    const text = row === undefined ? label : NUMBER.format(row.figures[name] as number)
    return text.padStart(Math.max(label.length, 8) + GAP)
  })
  return `${(row === undefined ? part.axis : row.size.toLocaleString('en')).padEnd(Math.max(part.axis.length, 10))}${cells.join('')}`
}

/**
 * Writes the values, fitted curves (laws) and plots of one part of the growth benchmark to files. Returns the lines to
 * print.
 */
export function report(name: string, part: Part, rows: readonly Row[]): string[] {
  const laws: Record<string, Law | undefined> = {}
  for (const measure of Object.keys(part.measures)) laws[measure] = fitLaw(pointsOf(rows, measure))
  const owed = owedOf(part, rows)
  const plots = Object.entries(part.plots).map(([plotName, axis]): [string, string] => {
    const shown = Object.entries(part.measures).filter(([, measure]) => measure.plot === plotName)
    const series = shown.map(([measure, { label }]) => ({ name: label, points: pointsOf(rows, measure) }))
    return [
      plotName,
      plot({ title: `${axis.label}, by ${part.axis}`, x: { label: part.axis, log: true }, y: axis, series })
    ]
  })
  const path = writeResults(
    `growth-${name}`,
    { title: part.title, axis: part.axis, rows, laws, owed },
    Object.fromEntries(plots)
  )
  return [
    ...Object.entries(part.measures).map(
      ([measure, { label }]) => `${label.padEnd(24)}${describeLaw(laws[measure], part.axis)}`
    ),
    ...owed.map(
      ({ size, measure, max, reached, value }) =>
        `${part.measures[measure]?.label} at ${size.toLocaleString('en')} ${part.axis}: ${NUMBER.format(value)}, owed <= ${max}: ${reached ? 'reached' : 'NOT REACHED'}`
    ),
    `written to ${path}`
  ]
}

const pointsOf = (rows: readonly Row[], measure: string): Array<{ x: number; y: number }> =>
  rows.map(({ size, figures }) => ({ x: size, y: figures[measure] as number })).filter(({ y }) => Number.isFinite(y))

interface Owed {
  readonly size: number
  readonly measure: string
  readonly max: number
  readonly value: number
  readonly reached: boolean
}

/** The performance targets for the sizes that were measured, and whether they were reached. */
function owedOf({ owed = [] }: Part, rows: readonly Row[]): Owed[] {
  return owed.flatMap(({ size, measure, max }) => {
    const value = rows.find((row) => row.size === size)?.figures[measure]
    return value === undefined ? [] : [{ size, measure, max, value, reached: value <= max }]
  })
}
