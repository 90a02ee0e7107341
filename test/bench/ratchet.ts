/** The performance regression check: decides whether the working tree is slower than the baseline commit. */
import { median } from '../support/statistics.js'
import { pairRatios } from './report.js'
import type { Row } from './runner.js'

/**
 * The commit that the working tree is compared with. Advance it only after a speedup, so that small regressions
 * accumulate until they are detected.
 */
export const BASELINE_COMMIT = 'e8b7e449'

/**
 * For each metric, the ratio of the working tree to the baseline beyond which a benchmark round counts as a regression
 * (a loss). The p99 is the noisiest, so it has the widest tolerance.
 */
const TOLERANCES = [
  { metric: 'perSecond', name: 'rate', isLoss: (ratio: number) => ratio < 0.95 },
  { metric: 'serverCpuUs', name: 'CPU time', isLoss: (ratio: number) => ratio > 1.05 },
  { metric: 'p99Ms', name: 'p99', isLoss: (ratio: number) => ratio > 1.25 }
] as const

/**
 * The significance level of the sign test for regressions. At this level, a build counts as slower than the baseline if
 * it is worse in 12 of 15 benchmark rounds, or in 6 of 6.
 */
const SIGNIFICANCE = 0.02

/**
 * A one-sided sign test: the probability of losing at least `lostCount` of `roundCount` benchmark rounds by chance, if
 * winning and losing are equally likely.
 */
function signTest(lostCount: number, roundCount: number): number {
  let [sum, term] = [0, 0.5 ** roundCount]
  for (let heads = roundCount; heads >= lostCount; heads--) {
    sum += term
    term *= heads / (roundCount - heads + 1)
  }
  return sum
}

/**
 * Describes each statistically significant regression of the first system against the second (the baseline), and each
 * workload with too few rounds to tell.
 */
export const findLosses = (rows: readonly Row[]): string[] =>
  rows.flatMap(({ workload: { title }, samples: [current = [], baseline = []] }) => {
    const roundCount = Math.min(current.length, baseline.length)
    if (signTest(roundCount, roundCount) > SIGNIFICANCE) return `${title}: too few rounds for a verdict; raise --rounds`
    return TOLERANCES.flatMap(({ metric, name, isLoss }) => {
      const ratios = pairRatios(current, baseline, metric)
      const lostCount = ratios.filter(isLoss).length
      if (signTest(lostCount, ratios.length) > SIGNIFICANCE) return []
      return `${title}: the ${name} is ${median(ratios).toFixed(2)}× the baseline's, and worse in ${lostCount} of ${ratios.length} rounds`
    })
  })
