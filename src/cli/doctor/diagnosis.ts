import { countText } from '../../base/index.ts'
import type { Severity } from '../../health/index.ts'
import { PLUGIN_EXIT } from '../commands/check.ts'
import type { Outcome } from '../output/closed-output.ts'
import { oneLine } from '../output/escapes.ts'
import { COLUMNS_MAX, jsonText, wrapLines } from '../output/text.ts'

export const AREAS = ['configuration', 'ports', 'disk', 'clock', 'reachability', 'versions', 'cluster'] as const
export type Area = (typeof AREAS)[number]

/** The result of one check. `skipped` means that the check could not run, which is not a failure. */
export interface Diagnosis {
  readonly area: Area
  /** A stable, machine-readable identifier. */
  readonly code: string
  readonly severity: Severity | 'skipped'
  readonly what: string
  /** The recommended action. Empty if the check passed. */
  readonly next: string
}

type Maker = (code: string, what: string, next?: string) => Diagnosis

export function createDiagnosisFactories(area: Area): Readonly<Record<Diagnosis['severity'], Maker>> {
  const maker =
    (severity: Diagnosis['severity']): Maker =>
    (code, what, next = '') => ({ area, code, severity, what, next })
  return { ok: maker('ok'), skipped: maker('skipped'), warning: maker('warning'), critical: maker('critical') }
}

/** Runs checks to their end, one after another. */
export async function collect(...checks: Array<AsyncIterable<Diagnosis> | Iterable<Diagnosis>>): Promise<Diagnosis[]> {
  const found: Diagnosis[] = []
  for (const check of checks) for await (const each of check) found.push(each)
  return found
}

/** Renders the doctor's findings, grouped by area. The exit code follows the same rules as that of `gokeydb check`. */
export function renderReport(found: readonly Diagnosis[], json: boolean): Outcome {
  const checks = AREAS.flatMap((area) => found.filter((each) => each.area === area))
  const [critical = 0, warnings = 0] = ['critical', 'warning'].map(
    (wanted) => checks.filter(({ severity }) => severity === wanted).length
  )
  const status = critical > 0 ? 'critical' : warnings > 0 ? 'warning' : 'ok'
  const counts = [
    ...(critical > 0 ? [countText(critical, 'critical error')] : []),
    ...(warnings > 0 ? [countText(warnings, 'warning')] : [])
  ]
  const summary = status === 'ok' ? 'No errors or warnings were found.' : `Found ${counts.join(' and ')}.`
  const lines = checks.flatMap(({ area, severity, what, next }) => [
    ...wrapHanging(
      `${(severity === 'ok' || severity === 'skipped' ? severity : severity.toUpperCase()).padEnd(10)}${area.padEnd(15)}`,
      what
    ),
    ...(next === '' ? [] : wrapHanging(`${' '.repeat(25)}-> `, next))
  ])
  return {
    text: json ? jsonText({ status, summary, checks }) : `${lines.join('\n')}\n\n${summary}\n`,
    code: PLUGIN_EXIT[status]
  }
}

const wrapHanging = (head: string, sentence: string): string[] =>
  wrapLines(oneLine(sentence), COLUMNS_MAX - head.length).map(
    (line, at) => `${at === 0 ? head : ' '.repeat(head.length)}${line}`
  )
