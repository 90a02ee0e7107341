import { countText } from '../base/index.ts'
import type { Finding, Health, SurveyedMember } from '../ports/index.ts'
import { formatRoughDuration } from './words.ts'
import { warning } from './finding.ts'

/** Two points may fail, and the next may take a minute. `docs/monitoring/alerts.yml` has the same limit. */
export const isBackupOverdue = ({ ageMs, everyMs }: NonNullable<SurveyedMember['backup']>): boolean =>
  ageMs > 3 * everyMs + 60_000

/** @param verdicts whether the backup is overdue, by each member with its record. A replica may lag, so all must agree */
export function* backupFindings(verdicts: readonly boolean[]): Iterable<Finding> {
  if (verdicts.length === 0 || verdicts.includes(false)) return
  const next =
    'See that the backup runs (docs/how-to/backup.md). If it was ended on purpose, run "gokeydb del gokeydb:backup --db 65535".'
  yield warning('backup_overdue', { what: 'The continuous backup is overdue.', next })
}

/** Adds the age of the newest point to a single response. In the overview, each change of it would be an event. */
export function withBackupAge(health: Health, members: readonly SurveyedMember[]): Health {
  const seconds = Math.floor(Math.min(...members.map(({ backup }) => backup?.ageMs ?? Infinity)) / 1000)
  if (seconds === Infinity) return health
  const age = seconds < 120 ? countText(seconds, 'second') : formatRoughDuration(seconds)
  return { ...health, summary: `${health.summary} The newest backup point is ${age} old.` }
}
