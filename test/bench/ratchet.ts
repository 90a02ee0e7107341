/** The performance regression check: decides whether the working tree is slower than the baseline commit. */
import { geometricMean, median } from '../support/statistics.ts'
import type { Estimate } from '../support/statistics.ts'
import { formatTable, pairRatios } from './report.ts'
import type { Row, Sample } from './runner.ts'

/**
 * The commit that the working tree is compared with. Advance it only after a speedup, so that small regressions
 * accumulate until they are detected.
 */
export const BASELINE_COMMIT = '1f148599a'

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

const meanRatio = (rows: readonly Row[], metric: keyof Sample): Estimate =>
  geometricMean(rows.flatMap(({ samples: [current = [], baseline = []] }) => pairRatios(current, baseline, metric)))

const formatRatio = ({ value, error }: Estimate): string =>
  Number.isNaN(value) ? '–' : `${value.toFixed(2)} ± ${error.toFixed(2)}`

/** A table of mean ratios to the baseline. Their confidence intervals show how large a loss the noise may hide. */
export function formatMeans(rows: readonly Row[]): string {
  const cellsOf = (some: readonly Row[]): string[] =>
    TOLERANCES.map(({ metric }) => formatRatio(meanRatio(some, metric)))
  return formatTable(
    ['mean ratio, 95 % confidence', ...TOLERANCES.map(({ name }) => name)],
    [...rows.map((row) => [row.workload.title, ...cellsOf([row])]), ['all workloads', ...cellsOf(rows)]],
    1
  )
}

/**
 * Describes each regression in the mean of all rounds of all workloads. That mean shows a general loss which is too
 * small for the sign test of any one workload.
 */
export const findMeanLosses = (rows: readonly Row[]): string[] =>
  TOLERANCES.flatMap(({ metric, name, isLoss }) => {
    const mean = meanRatio(rows, metric)
    const isSignificant = Math.abs(mean.value - 1) > mean.error
    return isLoss(mean.value) && isSignificant
      ? `all workloads: the ${name} is ${formatRatio(mean)} of the baseline's`
      : []
  })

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
