import { sortedNames } from './summarize.ts'
import type { Figures, Phase, Summary } from './summarize.ts'

/** Each figure is taken by itself, so those of one row may come from different seeds. */
interface MedianAndWorst {
  readonly median: Figures
  readonly worst: Figures
}

/** A phase in several runs. Its lists have the nodes of all runs, and its time is the median. */
export interface CombinedPhase extends Omit<Phase, keyof Figures>, MedianAndWorst {}

export interface CombinedSummary {
  readonly phases: readonly CombinedPhase[]
  readonly total: MedianAndWorst
}

/** Of two middle numbers, the greater one. @param numbers at least one */
export const median = (numbers: readonly number[]): number => numbers.toSorted((a, b) => a - b)[numbers.length >> 1]!

/** @param summaries those of at least one run of the same scenario */
export function combineSeeds(summaries: readonly Summary[]): CombinedSummary {
  const byId = Map.groupBy(
    summaries.flatMap(({ phases }) => phases),
    ({ id }) => id
  )
  const phases = [...byId].map(([id, runs]): CombinedPhase => ({
    id,
    atMs: median(runs.map(({ atMs }) => atMs)),
    step: runs[0]!.step,
    nodes: sortedNames(runs.flatMap(({ nodes }) => nodes)),
    newMasters: sortedNames(runs.flatMap(({ newMasters }) => newMasters)),
    failedAt: sortedNames(runs.flatMap(({ failedAt }) => failedAt)),
    ...combineFigures(runs)
  }))
  return { phases: phases.sort((a, b) => a.atMs - b.atMs), total: combineFigures(summaries.map(({ total }) => total)) }
}

function combineFigures(runs: readonly Figures[]): MedianAndWorst {
  const combine = (choose: (numbers: number[], name: keyof Figures) => number): Figures => {
    const of = (name: keyof Figures): number | null => {
      const numbers = runs.flatMap((figures) => figures[name] ?? [])
      return numbers.length === 0 ? null : choose(numbers, name)
    }
    return {
      succeeded: of('succeeded') ?? 0,
      rejected: of('rejected') ?? 0,
      unknown: of('unknown') ?? 0,
      medianMs: of('medianMs'),
      slowestMs: of('slowestMs'),
      outageMs: of('outageMs'),
      readOutageMs: of('readOutageMs')
    }
  }
  return {
    median: combine(median),
    worst: combine((numbers, name) => numbers.sort((a, b) => a - b).at(name === 'succeeded' ? 0 : -1)!)
  }
}
