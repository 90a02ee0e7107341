import { escapedText } from './escapes.js'

/** A longer cell does not widen its column, so that one long key does not push all values off the screen. */
const WIDTH_MAX = 60

/** A table that is printed in parts. A column is as wide as its widest cell so far. */
export class Table {
  #header: readonly string[] | undefined
  readonly #widths: number[]

  /** @param widths the least widths of the first columns */
  constructor(header: readonly string[], widths: readonly number[] = []) {
    this.#header = header
    this.#widths = [...widths]
  }

  /** The lines of these rows; the first time with the header. */
  text(rows: ReadonlyArray<readonly string[]>): string {
    const all = this.#header === undefined ? rows : [this.#header, ...rows]
    this.#header = undefined
    for (const row of all)
      row.forEach((cell, column) => {
        this.#widths[column] = Math.max(this.#widths[column] ?? 0, cell.length > WIDTH_MAX ? 0 : cell.length)
      })
    return all
      .map((row) => {
        const lastColumn = row.findLastIndex((cell) => cell !== '')
        return `${row
          .slice(0, lastColumn + 1)
          .map((cell, column) => (column === lastColumn ? cell : cell.padEnd(this.#widths[column] ?? 0)))
          .join('  ')}\n`
      })
      .join('')
  }
}

/** A table shows this many characters of a value. */
const VALUE_LENGTH_MAX = 200

export function valueCell(value: Buffer | undefined): string {
  const text = value === undefined ? '' : escapedText(value)
  return text.length > VALUE_LENGTH_MAX
    ? `${text.slice(0, VALUE_LENGTH_MAX).toWellFormed()}… (${value?.length} bytes)`
    : text
}
