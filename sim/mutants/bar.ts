/** Width of the bar, in characters. */
const WIDTH = 24

/**
 * A progress bar in one line: how many mutants (planted bugs) are finished, and which ones are being tried. Other
 * output is printed above it.
 */
export class Bar {
  readonly #total: number
  readonly #stream: NodeJS.WriteStream | undefined
  readonly #trying = new Map<string, number>()
  #done = 0
  #alive = 0

  /** @param stream the output for the bar. No bar is drawn if it is undefined or not a terminal. */
  constructor(total: number, stream: NodeJS.WriteStream | undefined) {
    this.#total = total
    this.#stream = stream?.isTTY === true ? stream : undefined
  }

  /** Shows how many seeds a mutant has survived so far. */
  trying(id: string, seeds: number): void {
    this.#trying.set(id, seeds)
    this.#draw()
  }

  done(id: string, isKilled: boolean, line: string): void {
    this.#trying.delete(id)
    this.#done++
    if (!isKilled) this.#alive++
    this.clear()
    process.stdout.write(`${line}\n`)
    this.#draw()
  }

  clear(): void {
    this.#stream?.write('\r\u001b[K')
  }

  #draw(): void {
    if (this.#stream === undefined) return
    const filled = Math.round((WIDTH * this.#done) / Math.max(1, this.#total))
    const trying = [...this.#trying].map(([id, seeds]) => `${id} (${seeds} seeds)`).join(', ')
    this.#stream.write(
      `\r\u001b[K[${'█'.repeat(filled)}${'·'.repeat(WIDTH - filled)}] ${this.#done}/${this.#total} mutants, ${this.#alive} not killed; ${trying}`
    )
  }
}
