/** The figures of `npm run bench -- bulk`: their file, their table and their plots. */
import { plot } from '../plot.js'
import type { Series } from '../plot.js'
import { readResults, writeResults } from '../results-file.js'

export const SYSTEMS = ['gokeydb', 'baseline', 'etcd'] as const
export type SystemName = (typeof SYSTEMS)[number]

interface Row {
  readonly title: string
  readonly unit: string
  /** How many times as fast as the baseline GoKeyDB must be. */
  readonly owed?: number
}

export const ROWS = {
  load: { title: 'load', unit: 's', owed: 4 },
  backup: { title: 'backup', unit: 's', owed: 2 },
  restore: { title: 'restore', unit: 's', owed: 4 },
  page: { title: 'a first page of 100 in order', unit: 'ms', owed: 2 },
  scan: { title: 'all keys in order', unit: 's', owed: 8 },
  delete: { title: 'delete a prefix', unit: 's', owed: 3 },
  expiry: { title: 'removal of expired keys beside ten writes a second', unit: 'a second', owed: 10 },
  queue: { title: "a queue's job after many, against one after 1,000", unit: '×' },
  p99: { title: 'p99 of 500 sets a second beside an import, against its usual value', unit: '×' }
} as const satisfies Record<string, Row>
export type RowName = keyof typeof ROWS
export const ROW_NAMES = Object.keys(ROWS) as RowName[]

/** The rows whose time grows with the number of keys. */
const PLOTTED: readonly RowName[] = ['load', 'backup', 'restore', 'scan']

export interface Measured {
  /** In the row's unit. */
  readonly value: number
  /** Details for the reader. */
  readonly note?: string
  /** Of all servers together. */
  readonly cpuSeconds?: number
  /** Each server's largest resident memory without mapped files. */
  readonly peakMib?: readonly number[]
}

export type Works = Partial<Record<RowName, () => Promise<Measured>>>

export interface Figure extends Measured {
  readonly system: SystemName
  readonly row: RowName
  readonly keyCount: number
  readonly date: string
}

export const numberText = (value: number): string =>
  value.toLocaleString('en', value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 })

export function lineOf({ system, row, keyCount, value, note, cpuSeconds, peakMib }: Figure): string {
  return [
    `${system}, ${numberText(keyCount)} keys, ${row}: ${numberText(value)} ${ROWS[row].unit}`,
    note,
    cpuSeconds === undefined ? undefined : `servers' processor time ${numberText(cpuSeconds)} s`,
    peakMib === undefined ? undefined : `peak memory ${peakMib.map(Math.round).join(', ')} MiB`
  ]
    .filter((part) => part !== undefined)
    .join('; ')
}

/** The figures of this run and of earlier ones. A new figure replaces that of the same system, row and size. */
export class Results {
  #figures: readonly Figure[]

  constructor(keepsEarlier: boolean) {
    this.#figures = keepsEarlier ? ((readResults('bulk') ?? []) as Figure[]) : []
  }

  /** Writes the file and the plots at once, so that an interrupted run loses nothing. @returns the file's path */
  add(figure: Figure): string {
    const replaced = this.#find(figure.system, figure.row, figure.keyCount)
    this.#figures = [...this.#figures.filter((each) => each !== replaced), figure].sort(
      (a, b) => a.keyCount - b.keyCount
    )
    return writeResults('bulk', this.#figures, this.#plots())
  }

  #find(system: SystemName, row: RowName, keyCount: number): Figure | undefined {
    return this.#figures.find((each) => each.system === system && each.row === row && each.keyCount === keyCount)
  }

  /** A table in Markdown. */
  table(keyCount: number): string[] {
    const rows = ROW_NAMES.flatMap((row) => {
      const { title, unit, owed }: Row = ROWS[row]
      const values = SYSTEMS.map((system) => this.#find(system, row, keyCount)?.value)
      if (values.every((value) => value === undefined)) return []
      const [own = NaN, baseline = NaN] = values
      const gain = row === 'expiry' ? own / baseline : baseline / own
      const verdict = `${numberText(gain)} × (owed ${owed} ×${gain >= (owed ?? 0) ? '' : ', NOT REACHED'})`
      const cells = values.map((value) => (value === undefined ? '–' : `${numberText(value)} ${unit}`))
      return [[title, ...cells, owed === undefined || Number.isNaN(gain) ? '–' : verdict]]
    })
    const head = [`${numberText(keyCount)} keys`, ...SYSTEMS, 'against the baseline']
    return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`)
  }

  /** For each row that GoKeyDB has at several sizes, the time for a key at each. */
  growth(): string[] {
    return PLOTTED.flatMap((row) => {
      const { points } = this.#series('gokeydb', row, ({ value, keyCount }) => (1e6 * value) / keyCount)
      const sizes = points.map(({ x, y }) => `${numberText(y)} at ${numberText(x)}`)
      return sizes.length < 2 ? [] : `${row}, µs for a key: ${sizes.join('; ')}`
    })
  }

  #series(system: SystemName, row: RowName, y: (figure: Figure) => number): Series {
    const figures = this.#figures.filter((each) => each.system === system && each.row === row)
    return {
      name: system === 'gokeydb' ? row : `${system} ${row}`,
      points: figures.map((figure) => ({ x: figure.keyCount, y: y(figure) }))
    }
  }

  #plots(): Record<string, string> {
    const x = { label: 'keys', log: true }
    const seconds = ({ value }: Figure): number => value
    return {
      time: plot({
        title: 'Time for all keys',
        x,
        y: { label: 'seconds', log: true },
        series: [
          ...PLOTTED.map((row) => this.#series('gokeydb', row, seconds)),
          ...(['load', 'scan'] as const).map((row) => this.#series('etcd', row, seconds))
        ].filter(({ points }) => points.length > 0)
      }),
      memory: plot({
        title: 'Peak memory of the largest node',
        x,
        y: { label: 'MiB resident, without mapped files' },
        series: PLOTTED.map((row) => this.#series('gokeydb', row, ({ peakMib = [] }) => Math.max(...peakMib)))
      })
    }
  }
}
