import { countText } from '../../src/base/index.ts'
import type { Scenario } from '../scenario/index.ts'
import { combineSeeds, formatSummary, wrap } from '../summary/index.ts'
import type { JobResult } from './jobs.ts'

/** What clients saw in the runs of one scenario file. */
export function formatScenarioResults(scenario: Scenario, results: readonly JobResult[]): string {
  const summary = combineSeeds(results.flatMap((result) => result.summary ?? []))
  const { succeeded, rejected, unknown } = summary.total.worst
  const seeds = results.length === 1 ? `seed ${results[0]!.seed}` : countText(results.length, 'seed')
  const notes = [
    ...(results.some(({ lostKeyCount }) => lostKeyCount > 0) ? ['Acknowledged writes were lost.'] : []),
    ...(scenario.isProduction ? [] : ['"defaults: bare": failures are noticed sooner than in production.']),
    ...(scenario.isProduction && !scenario.circuitRelay ? ['Unlike in production, members do not relay.'] : []),
    ...(succeeded + rejected + unknown > 0 ? [] : ['No set, delete or get was sent; "clients: 50/s" would send some.'])
  ]
  return [
    ...wrap(`${scenario.name}, ${seeds}: what clients saw`),
    ...formatSummary(summary, results.length),
    ...notes,
    '\n'
  ].join('\n')
}

/** The same as one line of JSON, with each run's own figures too. */
export const scenarioResultsJson = ({ name }: Scenario, results: readonly JobResult[]): string =>
  `${JSON.stringify({
    scenario: name,
    passed: results.every(({ violations }) => violations.length === 0),
    ...combineSeeds(results.flatMap(({ summary }) => summary ?? [])),
    runs: results.map(({ seed, violations, lostKeyCount, traceHash, summary }) => ({
      seed,
      violations,
      lostKeyCount,
      traceHash,
      ...summary
    }))
  })}\n`
