/** The median, or NaN if there are no numbers. */
export function median(numbers: readonly number[]): number {
  const sorted = [...numbers].sort((a, b) => a - b)
  const middle = sorted.length / 2
  return ((sorted[Math.ceil(middle) - 1] ?? NaN) + (sorted[Math.floor(middle)] ?? NaN)) / 2
}

/** The nearest-rank quantile: a `share` of 0.99 gives the 99th percentile. `sorted` is in ascending order. */
export function quantile(sorted: ArrayLike<number>, share: number): number {
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? NaN
}

/** The true value is within `value ± error`, with a confidence of 95 %. */
export interface Estimate {
  readonly value: number
  readonly error: number
}

export const formatPercent = ({ value, error }: Estimate): string =>
  `${(100 * value).toFixed(1)} ± ${(100 * error).toFixed(1)} %`

/** The geometric mean of positive numbers. Its error assumes a dozen or more independent ones. */
export function geometricMean(numbers: readonly number[]): Estimate {
  const logarithms = numbers.map((each) => Math.log(each))
  const mean = logarithms.reduce((sum, each) => sum + each, 0) / numbers.length
  const variance = logarithms.reduce((sum, each) => sum + (each - mean) ** 2, 0) / (numbers.length - 1)
  return { value: Math.exp(mean), error: 2 * Math.exp(mean) * Math.sqrt(variance / numbers.length) }
}

type Sample = readonly [amount: number, per: number]

/**
 * Estimates the ratio of two rates. Each rate is the sum of its samples' `amount` divided by the sum of their `per`.
 * Samples with the same index were taken together, so noise that they share cancels. The error is estimated by the
 * delta method, which needs some dozens of pairs.
 */
export function ratioOfSums(first: readonly Sample[], second: readonly Sample[]): Estimate {
  const rateOf = (samples: readonly Sample[]): { readonly rate: number; readonly influences: readonly number[] } => {
    const amounts = samples.reduce((sum, [amount]) => sum + amount, 0)
    const pers = samples.reduce((sum, [, per]) => sum + per, 0)
    return { rate: amounts / pers, influences: samples.map(([amount, per]) => amount / amounts - per / pers) }
  }
  const [a, b] = [rateOf(first), rateOf(second)]
  const squares = a.influences.reduce((sum, influence, at) => sum + (influence - (b.influences[at] ?? NaN)) ** 2, 0)
  const value = a.rate / b.rate
  return { value, error: 1.96 * value * Math.sqrt((squares * first.length) / (first.length - 1)) }
}
