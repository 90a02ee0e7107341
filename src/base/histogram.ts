/**
 * Counts values in fixed ranges. `counts[i]` is the number of values up to `bounds[i]` and above the bound before; the
 * last count has the rest.
 */
export class Histogram {
  readonly bounds: readonly number[]
  readonly counts: number[]
  sum = 0

  /** @param bounds the buckets' upper bounds, ascending */
  constructor(bounds: readonly number[]) {
    this.bounds = bounds
    this.counts = Array.from({ length: bounds.length + 1 }, () => 0)
  }

  get count(): number {
    return this.counts.reduce((total, count) => total + count, 0)
  }

  /** The position in `counts` to which a value belongs. */
  bucketIndexOf(value: number): number {
    let low = 0
    let high = this.bounds.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (value <= this.bounds[middle]!) high = middle
      else low = middle + 1
    }
    return low
  }

  /**
   * Counts `value`, `times` times.
   * @param bucketIndex the result of `bucketIndexOf(value)`, if the caller already has it
   */
  add(value: number, times = 1, bucketIndex = this.bucketIndexOf(value)): void {
    this.counts[bucketIndex] = this.counts[bucketIndex]! + times
    this.sum += value * times
  }

  /** Adds the counts of a histogram with the same bounds. `sum` stays as it is. */
  addCounts(counts: readonly number[]): void {
    for (const [bucketIndex, count] of counts.entries()) this.counts[bucketIndex] = this.counts[bucketIndex]! + count
  }

  /**
   * Estimates a quantile by interpolating within its bucket, like Prometheus' `histogram_quantile`. Undefined if there
   * are no values.
   * @param share the quantile, above 0, up to 1
   */
  quantile(share: number): number | undefined {
    let rest = share * this.count
    for (const [bucketIndex, count] of this.counts.entries()) {
      const low = this.bounds[bucketIndex - 1] ?? 0
      if (count > 0 && rest <= count) return low + (((this.bounds[bucketIndex] ?? low) - low) * rest) / count
      rest -= count
    }
    return undefined
  }
}
