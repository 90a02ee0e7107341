import type { JSX } from 'preact'
import type { CheckReport, ViolationKind } from '../../ports/index.ts'
import { Badge, Button, Card, pluralize, formatCount, Notice, StatusIcon } from '../parts/index.ts'
import type { LabProps } from './use-lab.ts'

interface GuaranteeRow {
  readonly kind: ViolationKind
  readonly title: string
  /** The name of the counter that is shown as evidence for this guarantee. It counts the checks that have passed. */
  readonly evidence: 'foundAgain' | 'reads' | 'stayedAbsent'
  readonly what: string
  /** The counter of the writes that have to be read back to decide it. */
  readonly writes?: 'acknowledged' | 'rejected'
}

const GUARANTEES: readonly GuaranteeRow[] = [
  {
    kind: 'lost',
    title: 'No acknowledged write is lost',
    evidence: 'foundAgain',
    what: 'found again',
    writes: 'acknowledged'
  },
  { kind: 'stale', title: 'No read is stale', evidence: 'reads', what: 'checked' },
  {
    kind: 'phantom',
    title: 'A rejected write never appears',
    evidence: 'stayedAbsent',
    what: 'still absent',
    writes: 'rejected'
  }
]
const OUTCOMES = [
  ['acknowledged', 'Writes acknowledged'],
  ['rejected', 'Rejected, unchanged'],
  ['unknown', 'Outcome unknown']
] as const
const BUTTON_LABELS = {
  stopped: 'Start the check',
  running: 'Stop the check',
  finishing: 'Reading the last writes…',
  cleaning: 'Waiting to delete its keys…'
}

export function Guarantees({ report: { check }, isAway, send }: LabProps): JSX.Element {
  const state = check?.state ?? 'stopped'
  const toggle = (): void => {
    send(
      state === 'stopped'
        ? { method: 'POST', path: 'check', done: 'The check has started.' }
        : { method: 'DELETE', path: 'check', done: 'The check is ending.' }
    )
  }
  const button = (
    <Button
      kind={state === 'stopped' ? 'primary' : 'plain'}
      isBusy={isAway || state === 'finishing' || state === 'cleaning'}
      onClick={toggle}
    >
      {BUTTON_LABELS[state]}
    </Button>
  )
  return (
    <Card title="Guarantees" actions={button}>
      <dl class="lab-counts">
        {OUTCOMES.map(([field, title]) => (
          <div>
            <dt>{title}</dt>
            <dd data-count={field}>{check === null ? '–' : formatCount(check[field])}</dd>
          </div>
        ))}
      </dl>
      <ul class="lab-promises">{GUARANTEES.map((row) => renderGuarantee(row, check))}</ul>
      {check !== null && check.examples.length > 0 && (
        <Notice tone="critical">
          <div>
            <p>
              <strong>A guarantee was violated</strong>, unless another client has changed the keys of the check.
            </p>
            <ul class="lab-examples">
              {check.examples.map((example) => (
                <li>{example}</li>
              ))}
            </ul>
          </div>
        </Notice>
      )}
      <small class="muted">
        {state === 'running' ? 'It is writing' : 'The check writes'} 40 keys a second through all nodes, under{' '}
        <code>{check?.prefix ?? 'gokeydb-lab:'}</code>, reads each one back and deletes it. It stops 30 seconds after
        you leave this view.
        {check !== null &&
          check.unverified > 0 &&
          ` ${pluralize(check.unverified, 'write')} could not be read back in time.`}
      </small>
    </Card>
  )
}

/** Shows one guarantee. It holds only once it was tested, and is undecided if writes could not be read back. */
function renderGuarantee(row: GuaranteeRow, check: CheckReport | null): JSX.Element {
  const { kind, title, evidence, what, writes } = row
  const [brokenCount, testedCount] = [check?.violations[kind] ?? 0, check?.[evidence] ?? 0]
  const isUndecided = writes !== undefined && check !== null && check.unverified > 0 && check[writes] > testedCount
  const tone = brokenCount > 0 ? 'critical' : isUndecided ? 'warning' : testedCount > 0 ? 'ok' : 'info'
  const broken = `broken ${pluralize(brokenCount, 'time')}`
  const word = { critical: broken, warning: 'undecided', ok: 'holds', info: 'not tested yet' }[tone]
  const isDeferred = kind === 'phantom' && check?.state === 'running' && check.rejected > 0
  return (
    <li>
      <StatusIcon tone={tone} />
      <div>
        {title}{' '}
        <small class="muted">
          {testedCount > 0 ? `${formatCount(testedCount)} ${what}` : isDeferred ? 'read back after the repair' : ''}
        </small>
      </div>
      <Badge tone={tone}>{word}</Badge>
    </li>
  )
}
