import { oneLine } from './escapes.ts'

export { formatDuration } from '../../base/index.ts'

const SIZE_UNITS = ['KiB', 'MiB', 'GiB', 'TiB'] as const

/** A size with its unit, such as `1.5 MiB`. */
export function formatSize(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`
  const power = Math.min(SIZE_UNITS.length, Math.floor(Math.log2(bytes) / 10))
  return `${(bytes / 1024 ** power).toFixed(1)} ${SIZE_UNITS[power - 1]}`
}

const BAR_WIDTH = 24

/** A progress bar. @param share the completed fraction, from 0 to 1 */
export const barText = (share: number): string => '█'.repeat(Math.floor(share * BAR_WIDTH)).padEnd(BAR_WIDTH, '░')

/** The width of the help and of tables. */
export const COLUMNS_MAX = 100

/** The separator between two columns. */
export const GAP = '  '

/** Raises the columns' `widths` to fit the rows' texts of up to `widthMax` characters, and returns them. */
export function widen(widths: number[], rows: ReadonlyArray<readonly unknown[]>, widthMax = Infinity): number[] {
  for (const row of rows)
    for (const [column, cell] of row.entries())
      if (typeof cell === 'string' && cell.length <= widthMax)
        widths[column] = Math.max(widths[column] ?? 0, cell.length)
  return widths
}

/** Pads a row's cells to their columns' widths, up to the last cell that is not empty. */
export function joinRow(row: readonly string[], widths: readonly number[]): string {
  const last = row.findLastIndex((cell) => cell !== '')
  const padded = row.map((cell, column) => (column === last ? cell : cell.padEnd(widths[column] ?? 0)))
  return padded.slice(0, last + 1).join(GAP)
}

/** Rows of cells as lines with aligned columns. Each cell is shown as one line. */
export function alignColumns(given: ReadonlyArray<readonly string[]>): string {
  const rows = given.map((row) => row.map(oneLine))
  const widths = widen([], rows)
  return rows.map((row) => `${joinRow(row, widths).trimEnd()}\n`).join('')
}

/** A text in lines of at most `columns` characters, broken at spaces and after commas where that is possible. */
export function wrapLines(text: string, columns: number): string[] {
  const width = Math.max(1, columns)
  const lines: string[] = []
  let rest = text
  while (rest.length > width) {
    const end = Math.max(rest.lastIndexOf(' ', width), rest.lastIndexOf(',', width - 1) + 1) || width
    lines.push(rest.slice(0, end))
    rest = rest.slice(end).trimStart()
  }
  return [...lines, rest]
}

/** Like `alignColumns`, within `COLUMNS_MAX`: the widest columns are narrowed, and their cells wrap. */
export function formatTable(given: ReadonlyArray<readonly string[]>): string {
  const rows = given.map((row) => row.map(oneLine))
  const widths = widen([], rows)
  while (widths.reduce((sum, width) => sum + width + GAP.length, -GAP.length) > COLUMNS_MAX) {
    const widest = Math.max(...widths)
    widths[widths.indexOf(widest)] = widest - 1
  }
  return alignColumns(
    rows.flatMap((row) => {
      const cells = row.map((cell, column) => wrapLines(cell, widths[column] ?? 0))
      const length = Math.max(...cells.map((lines) => lines.length))
      return Array.from({ length }, (_, line) => cells.map((lines) => lines[line] ?? ''))
    })
  )
}

/** What a table shows for a value that no node has reported. */
export const UNKNOWN = 'unknown'

/** What a command prints with `--json`. */
export const jsonText = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`

export const quoteForShell = (path: string): string =>
  /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`

/** A Unix time in ms, in ISO 8601 to the second. */
export const timeText = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, '')
