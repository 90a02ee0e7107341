import type { SingleBar } from 'cli-progress'
import { createProgressBar } from './progress-bar.ts'

/**
 * A one-line progress bar for the simulator: finished seeds (runs), failures, and simulated seconds per real second.
 */
export class ProgressBar {
  readonly #total: number
  readonly #unit: string
  readonly #bar: SingleBar | undefined
  readonly #begunMs = performance.now()
  #done = 0
  #failures = 0
  #virtualUs = 0

  constructor(total: number, hasBar: boolean, unit = 'seeds') {
    this.#unit = unit
    this.#total = total
    this.#bar = hasBar ? createProgressBar(unit) : undefined
  }

  seedDone(failed: boolean, virtualUs: number): void {
    this.#done++
    if (failed) this.#failures++
    this.#virtualUs += virtualUs
    this.show()
  }

  /** Clears the bar before other output. */
  clear(): void {
    this.#bar?.stop()
  }

  summary(): string {
    const seconds = this.#seconds()
    return (
      `${this.#done} seed${this.#done === 1 ? '' : 's'}, ${this.#failures} failed, ${(this.#virtualUs / 1_000_000).toFixed(1)} virtual seconds in ${seconds.toFixed(1)} s: ` +
      `${(this.#virtualUs / 1_000_000 / seconds).toFixed(0)} virtual seconds per second, ${(this.#done / seconds).toFixed(1)} seeds per second`
    )
  }

  #seconds(): number {
    return Math.max(0.001, (performance.now() - this.#begunMs) / 1000)
  }

  show(): void {
    const rate = (count: number): number => count / this.#seconds()
    const status = `${this.#failures} failed, ${rate(this.#virtualUs / 1_000_000).toFixed(0)} virtual s/s, ${rate(this.#done).toFixed(1)} ${this.#unit}/s`
    if (this.#bar?.isActive === true) this.#bar.update(this.#done, { status })
    else this.#bar?.start(this.#total, this.#done, { status })
  }
}
