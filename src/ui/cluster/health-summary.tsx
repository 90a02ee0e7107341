import type { JSX } from 'preact'
import type { Health, Json, Overview } from '../../health/index.ts'
import { pluralize, StatusIcon } from '../parts/index.ts'

const HEADLINES = {
  ok: 'Healthy',
  warning: 'Serving, but something needs attention',
  critical: 'Some requests may fail'
} as const

const BAR_COUNT_MAX = 5

/** Splits a health message into plain text and `<code>` elements, one for each quoted `gokeydb` command in it. */
export const withCommands = (text: string): Array<string | JSX.Element> =>
  text.split(/"(gokeydb [^"]*)"/).map((part, index) => (index % 2 === 0 ? part : <code>{part}</code>))

/** Shows the cluster's health, any findings, and what happens next. A stale status is marked as such. */
export function HealthSummary({
  health: { status, summary, findings },
  members = [],
  isStale
}: {
  readonly health: Health
  /** The cluster's members. Each one that is receiving snapshots is shown with a progress bar. */
  readonly members?: Json<Overview>['members']
  readonly isStale: boolean
}): JSX.Element {
  const tone = isStale ? 'info' : status
  const transfers = members.flatMap(({ name, replicaTransfer }) =>
    replicaTransfer ? { name, ...replicaTransfer } : []
  )
  return (
    <section class={`cluster-verdict ${tone}`} aria-label="Health">
      <StatusIcon tone={tone} />
      <div>
        <h2>{isStale ? 'The state of the cluster is not known' : HEADLINES[status]}</h2>
        {isStale && <p class="muted">Last seen: {summary}</p>}
        {!isStale && findings.length === 0 && (
          <p class="muted sentence">{withCommands(summary.replace(/^Healthy: /, ''))}</p>
        )}
        {!isStale && findings.length > 0 && (
          <ul>
            {findings.map(({ what, next }) => (
              <li>
                <strong>{what}</strong> <span class="muted">{withCommands(next)}</span>
              </li>
            ))}
          </ul>
        )}
        {!isStale &&
          transfers.slice(0, BAR_COUNT_MAX).map(({ name, done, total }) => (
            <label key={name} class="cluster-transfer">
              <progress value={done} max={total} />
              <small class="muted">
                {name}: {done} of {pluralize(total, 'partition')}
              </small>
            </label>
          ))}
      </div>
    </section>
  )
}
