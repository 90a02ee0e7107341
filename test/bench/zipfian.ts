/** Returns a random number in [0, 1). */
export type Random = () => number

/** The skew that the YCSB benchmark uses: with 10,000 keys, the hottest key gets a tenth of all requests. */
export const YCSB_THETA = 0.99

/**
 * Creates a generator of random ranks from 0 to less than `count`. Rank r occurs in proportion to 1 / (r + 1)^theta.
 * The distribution is exact, and comes from a table. YCSB uses an approximation (Gray et al., "Quickly generating
 * billion-record synthetic databases", 1994) because it has many more keys.
 */
export function zipfian(count: number, theta: number, random: Random): () => number {
  const cumulative = new Float64Array(count)
  let total = 0
  for (let rank = 0; rank < count; rank++) cumulative[rank] = total += 1 / (rank + 1) ** theta
  return () => {
    const wanted = random() * total
    let low = 0
    let high = count - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((cumulative[middle] as number) > wanted) high = middle
      else low = middle + 1
    }
    return low
  }
}

/** All numbers from 0 to less than `count` in random order, which spreads hot ranks over the key space. */
export function shuffled(count: number, random: Random): number[] {
  const numbers = Array.from({ length: count }, (_, i) => i)
  for (let last = count - 1; last > 0; last--) {
    const other = Math.floor(random() * (last + 1))
    const moved = numbers[last] as number
    numbers[last] = numbers[other] as number
    numbers[other] = moved
  }
  return numbers
}
