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

/** Renders the doctor's findings, grouped by area. The exit code follows the same rules as that of `gokeydb check`. */
export function renderReport(found: readonly Diagnosis[], json: boolean): Outcome {
  const checks = AREAS.flatMap((area) => found.filter((each) => each.area === area))
  const { critical, warning } = Object.groupBy(checks, ({ severity }) => severity)
  const status = critical ? 'critical' : warning ? 'warning' : 'ok'
  const counts = [
    critical && countText(critical.length, 'critical error'),
    warning && countText(warning.length, 'warning')
  ]
  const summary =
    status === 'ok' ? 'No errors or warnings were found.' : `Found ${counts.filter(Boolean).join(' and ')}.`
  const lines = checks.flatMap(({ area, severity, what, next }) => {
    const label = severity === 'ok' || severity === 'skipped' ? severity : severity.toUpperCase()
    const advice = next === '' ? [] : wrapHanging(`${' '.repeat(25)}-> `, next)
    return [...wrapHanging(`${label.padEnd(10)}${area.padEnd(15)}`, what), ...advice]
  })
  return {
    text: json ? jsonText({ status, summary, checks }) : `${lines.join('\n')}\n\n${summary}\n`,
    code: PLUGIN_EXIT[status]
  }
}

const wrapHanging = (head: string, sentence: string): string[] =>
  wrapLines(oneLine(sentence), COLUMNS_MAX - head.length).map(
    (line, at) => `${at === 0 ? head : ' '.repeat(head.length)}${line}`
  )
