/** A window whose rate is at most this many times that of the window before it counts as level. */
const GAIN_MAX = 1.02
/** The limit of a warm-up, in windows. V8 optimizes each node separately: three need about 20 s on two cores. */
const WINDOW_COUNT_MAX = 8

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0)

/**
 * Decides when a system is warm: once its rate in the last window of time is level with that in the window before.
 * Single steps are too noisy to compare. A system that was compiled ahead of time gets one window, to fill its caches.
 */
export class WarmUp {
  readonly stepSeconds: number
  readonly #windowStepCount: number
  readonly #rates: number[] = []
  #secondsLeft: number

  constructor(windowSeconds: number, { isCompiled }: { readonly isCompiled: boolean }) {
    this.stepSeconds = Math.min(1, windowSeconds / 2)
    this.#windowStepCount = Math.round(windowSeconds / this.stepSeconds)
    this.#secondsLeft = windowSeconds * (isCompiled ? 1 : WINDOW_COUNT_MAX)
  }

  get isOver(): boolean {
    if (this.#secondsLeft <= 0) return true
    const [rates, count] = [this.#rates, this.#windowStepCount]
    return rates.length >= 2 * count && sum(rates.slice(-count)) <= GAIN_MAX * sum(rates.slice(-2 * count, -count))
  }

  /** Records a step, which may have taken longer than `stepSeconds`. */
  add(perSecond: number, seconds: number): void {
    this.#rates.push(perSecond)
    this.#secondsLeft -= seconds
  }
}
