import { escapeBytes, oneLine } from './escapes.ts'
import { COLUMNS_MAX, GAP, joinRow, widen } from './text.ts'

/** The maximum width to which a column is padded, so that one long key does not push all values off the screen. */
const WIDTH_MAX = 40
/** The minimum width of a cell with a stored value. Only such cells are truncated, so that keys can be copied whole. */
const VALUE_WIDTH_MIN = 24

/** A table cell. A string is shown as one line. A Buffer is a stored value, which is escaped and truncated to fit the line. */
export type Cell = string | Buffer

/** A table whose rows are printed in batches, as they arrive. A column is as wide as its widest cell so far. */
export class Table {
  #header: readonly string[] | undefined
  readonly #widths: number[]

  /** @param widths the minimum widths of the first columns */
  constructor(header: readonly string[], widths: readonly number[] = []) {
    this.#header = header
    this.#widths = [...widths]
  }

  /** Renders the next rows as text. The first call also renders the header. */
  text(rows: ReadonlyArray<readonly Cell[]>): string {
    const all = (this.#header === undefined ? rows : [this.#header, ...rows]).map((row) =>
      row.map((cell) => (typeof cell === 'string' ? oneLine(cell) : cell))
    )
    this.#header = undefined
    widen(this.#widths, all, WIDTH_MAX)
    const texts = all.map((row) => this.#withValuesCut(row))
    widen(this.#widths, texts, WIDTH_MAX)
    return texts.map((row) => `${joinRow(row, this.#widths)}\n`).join('')
  }

  /**
   * Formats a row's cells. Cells that hold a stored value are truncated, to share the line width that the plain text
   * cells leave free.
   */
  #withValuesCut(row: readonly Cell[]): string[] {
    const taken = row.reduce(
      (sum, cell, column) =>
        sum + GAP.length + (typeof cell === 'string' ? Math.max(cell.length, this.#widths[column] ?? 0) : 0),
      -GAP.length
    )
    const valueCount = row.filter((cell) => typeof cell !== 'string').length
    const width = Math.max(VALUE_WIDTH_MIN, Math.floor((COLUMNS_MAX - taken) / valueCount))
    return row.map((cell) => (typeof cell === 'string' ? cell : valueText(cell, width)))
  }
}

function valueText(value: Buffer, width: number): string {
  const text = escapeBytes(value)
  const end = `… (${value.length} bytes)`
  return text.length > width ? `${text.slice(0, width - end.length).toWellFormed()}${end}` : text
}
