/** The median of several measurements, and their distance from it. */
export interface Summary {
  readonly median: number
  /** The largest distance of a measurement from the median, as a share of the median: all are within `median * (1 ± spread)`. */
  readonly spread: number
}

export function summarise (numbers: readonly number[]): Summary {
  const middle = median(numbers)
  return { median: middle, spread: Math.max(0, ...numbers.map((number) => Math.abs(number - middle))) / middle }
}

/** NaN if there are no numbers. */
export function median (numbers: readonly number[]): number {
  const sorted = [...numbers].sort((a, b) => a - b)
  const middle = sorted.length / 2
  return ((sorted[Math.ceil(middle) - 1] ?? NaN) + (sorted[Math.floor(middle)] ?? NaN)) / 2
}

/** The nearest-rank quantile: a `share` of 0.99 gives the 99th percentile. `sorted` is in ascending order. */
export function quantile (sorted: ArrayLike<number>, share: number): number {
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? NaN
}
