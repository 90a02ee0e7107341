import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bars } from '../plot.js'
import type { BarGroup } from '../plot.js'
import type { Say } from '../session.js'
import type { Summary } from '../../support/statistics.js'

/** The names of the contenders, and how a reader knows them. */
const SYSTEMS = Object.entries({ gokeydb: 'GoKeyDB', etcd: 'etcd', redis: 'Redis Cluster' })
const PLOTS = {
  requests: 'Requests a second: more is better',
  pipelined: 'Commands a second through the Redis protocol: more is better',
  costs: 'Failover and memory: less is better'
} as const
const BEGIN = '<!-- figures -->'
const END = '<!-- /figures -->'

/** One row of the table, and one group of bars in a plot. */
export interface Figure {
  readonly title: string
  /** With its leading space, if it needs one. */
  readonly unit: string
  readonly plot: keyof typeof PLOTS
  /** By the name of the contender. A system that cannot do this work is absent. */
  readonly values: Readonly<Record<string, Summary>>
}

export interface Report {
  readonly figures: readonly Figure[]
  /** Sentences: when and where it was measured, and what and for how long. */
  readonly where: string
  readonly details: string
}

/** Writes the plots and the tables into the documents of the project in `root`. */
export function publish({ figures, where, details }: Report, root: string, say: Say): void {
  const folder = join(root, 'docs', 'benchmarks')
  mkdirSync(folder, { recursive: true })
  for (const [name, title] of Object.entries(PLOTS)) {
    const groups = figures.filter(({ plot }) => plot === name).map(groupOf)
    writeFileSync(join(folder, `${name}.svg`), bars(title, groups))
  }
  const images = Object.entries(PLOTS).map(([name, title]) => `![${title}](benchmarks/${name}.svg)`)
  const documents = {
    'docs/benchmarks.md': [tableOf(figures, true), `${where}\n${details}`, ...images],
    'README.md': [tableOf(figures, false), where]
  }
  for (const [name, paragraphs] of Object.entries(documents)) {
    const path = join(root, name)
    const text = existsSync(path) ? readFileSync(path, 'utf8') : ''
    const begin = text.indexOf(BEGIN)
    const end = text.indexOf(END, begin)
    if (begin === -1 || end === -1) {
      say(`${name} is left as it is: it lacks the lines ${BEGIN} and ${END}`)
      continue
    }
    writeFileSync(path, [text.slice(0, begin) + BEGIN, ...paragraphs, text.slice(end)].join('\n\n'))
    say(`written to ${name}`)
  }
}

/** In Markdown. */
export function tableOf(figures: readonly Figure[], showsSpread: boolean): string {
  const cell = (value: Summary | undefined, unit: string): string => {
    if (value === undefined) return '–'
    return amount(value, unit) + (showsSpread && value.spread > 0 ? ` ± ${Math.ceil(100 * value.spread)} %` : '')
  }
  return [
    ['', ...SYSTEMS.map(([, label]) => label)],
    ['---', ...SYSTEMS.map(() => '---:')],
    ...figures.map(({ title, unit, values }) => [title, ...SYSTEMS.map(([name]) => cell(values[name], unit))])
  ]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n')
}

const groupOf = ({ title, unit, values }: Figure): BarGroup => ({
  title,
  bars: SYSTEMS.flatMap(([name, label], colour) => {
    const value = values[name]
    return value === undefined ? [] : [{ name: label, colour, value: value.median, text: amount(value, unit) }]
  })
})

/** More digits would be noise. */
const amount = ({ median }: Summary, unit: string): string =>
  median.toLocaleString('en', { maximumSignificantDigits: 3 }) + unit
