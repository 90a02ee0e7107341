import type { JSX } from 'preact'
import type { Health } from '../../overview/index.js'
import { StatusIcon } from '../parts/index.js'

const HEADLINES = {
  ok: 'All is well',
  warning: 'Serving, but something needs attention',
  critical: 'Some requests may fail'
} as const

/** The node puts commands between quotes. */
const withCommands = (text: string): Array<string | JSX.Element> =>
  text.split(/"(gokeydb [^"]*)"/).map((part, index) => (index % 2 === 0 ? part : <code>{part}</code>))

/**
 * Whether all is well, and if not, what is wrong and what happens next. A stale verdict does not pass for a current
 * one.
 */
export function Verdict({
  health: { status, summary, findings },
  isStale
}: {
  readonly health: Health
  readonly isStale: boolean
}): JSX.Element {
  const tone = isStale ? 'info' : status
  return (
    <section class={`cluster-verdict ${tone}`} aria-label="Health">
      <StatusIcon tone={tone} />
      <div>
        <h2>{isStale ? 'The state of the cluster is not known' : HEADLINES[status]}</h2>
        {isStale && <p class="muted">Last seen: {summary}</p>}
        {!isStale && findings.length === 0 && <p class="muted sentence">{summary.replace(/^All is well: /, '')}</p>}
        {!isStale && findings.length > 0 && (
          <ul>
            {findings.map(({ what, next }) => (
              <li>
                <strong>{what}</strong> <span class="muted">{withCommands(next)}</span>
              </li>
            ))}
          </ul>
        )}
      </div>
    </section>
  )
}
