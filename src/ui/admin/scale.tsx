import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Json, Overview } from '../../health/index.ts'
import type { PlanReport } from '../../ports/index.ts'
import { live, requestJson, useAction, useJson, useStore } from '../api/index.ts'
import { withCommands } from '../cluster/health-summary.tsx'
import { type NamedStep, nameSteps, RunningPlan } from '../cluster/plan.tsx'
import {
  Button,
  Card,
  type Column,
  Confirm,
  Notice,
  ErrorNotice,
  Table,
  announce,
  pluralize,
  formatBytes,
  formatCount,
  SelectField,
  TextNotice
} from '../parts/index.ts'

const PARTITION_COUNTS = Array.from({ length: 11 }, (_, power) => 2 ** power)
const SHOWN_STEP_COUNT_MAX = 100
const KINDS = ['split', 'move', 'merge'] as const

const COLUMNS: ReadonlyArray<Column<NamedStep>> = [
  { title: 'Step', cell: ({ name }) => name },
  { title: 'Held by', cell: ({ from }) => from.join(', ') },
  { title: 'Then by', cell: ({ from, to }) => (from.join() === to.join() ? 'the same' : to.join(', ')) },
  { title: 'To transfer', cell: ({ bytes }) => (bytes === 0 ? '–' : formatBytes(bytes)), isNumber: true }
]

/** Changes the number of partitions: a dry run, then the plan's execution. */
export function Scale(): JSX.Element {
  const { overview } = useStore(live)
  const plan = overview?.plan ?? undefined
  const isRunning = plan?.state === 'running' || plan?.state === 'cancelling'
  const [wasRunning, setWasRunning] = useState(false)
  useEffect(() => {
    if (isRunning) setWasRunning(true)
  }, [isRunning])
  if (isRunning) return <RunningPlan {...plan} />
  return (
    <Card title="Scale">
      {wasRunning && <LastPlan key={overview?.epoch} />}
      {overview !== undefined && <AutoSetting {...overview} />}
      {overview === undefined ? (
        <p class="empty">Reading…</p>
      ) : (
        <ScaleForm
          key={overview.partitions.length}
          now={overview.partitions.length}
          onStarted={() => {
            setWasRunning(true)
          }}
        />
      )}
    </Card>
  )
}

function LastPlan(): JSX.Element | null {
  const { data: plan } = useJson<Json<PlanReport>>('/v1/cluster/plan', 2000)
  if (plan?.state !== 'done' && plan?.state !== 'cancelled') return null
  return (
    <div role="status">
      <TextNotice tone={plan.state === 'done' ? 'ok' : 'warning'}>
        {plan.state === 'done' ? 'The plan is done.' : `The plan was cancelled: ${plan.reason}.`}
      </TextNotice>
    </div>
  )
}

/** Says whether the cluster splits by itself, and turns that on or off. Neither changes the present partitions. */
function AutoSetting({ autoPartitions, placementAdvice, partitions }: Json<Overview>): JSX.Element {
  const { isBusy, error, run } = useAction()
  const toggle = async (): Promise<void> => {
    const query = { partitions: autoPartitions ? partitions.length : 'auto' }
    await requestJson('/v1/cluster/scale', { method: 'POST', query })
    announce(autoPartitions ? 'The number of partitions is fixed.' : 'The cluster chooses the number of partitions.')
  }
  return (
    <>
      <div class="card-head">
        <p class="muted">
          {autoPartitions
            ? 'The cluster chooses the number of partitions, until you choose one.'
            : 'The number of partitions is fixed.'}
          {autoPartitions &&
            partitions.length === 1 &&
            ' It keeps one while many transactions have keys without a common hash tag.'}
        </p>
        <Button
          isBusy={isBusy}
          onClick={() => {
            run(toggle)
          }}
        >
          {autoPartitions ? `Keep ${pluralize(partitions.length, 'partition')}` : 'Split automatically'}
        </Button>
      </div>
      {placementAdvice && <TextNotice>{withCommands(placementAdvice.replace(/^the /, 'The '))}.</TextNotice>}
      <ErrorNotice error={error} />
    </>
  )
}

function ScaleForm({ now, onStarted }: { readonly now: number; readonly onStarted: () => void }): JSX.Element {
  const [partitions, setPartitions] = useState(PARTITION_COUNTS.find((count) => count > now) ?? now / 2)
  const [tried, setTried] = useState<Json<PlanReport>>()
  const [isConfirming, setIsConfirming] = useState(false)
  const { isBusy, error, run } = useAction()
  const dryRun = (event: Event): void => {
    event.preventDefault()
    run(async () => {
      setTried(await requestJson<Json<PlanReport>>('/v1/cluster/plan', { query: { partitions } }))
    })
  }
  const start = async (): Promise<void> => {
    await requestJson('/v1/cluster/scale', { method: 'POST', query: { partitions } })
    announce(`Scaling to ${pluralize(partitions, 'partition')}.`)
    setTried(undefined)
    onStarted()
  }
  const proposed = tried?.partitions.to === partitions ? tried : undefined
  return (
    <>
      <p class="muted">The cluster has {pluralize(now, 'partition')}, and stays in service while that changes.</p>
      <form class="row admin-scale-form" onSubmit={dryRun}>
        <SelectField
          label="Partitions"
          options={PARTITION_COUNTS.map((count) => [
            count,
            `${formatCount(count)}${count === now ? ' (now)' : ''}`,
            count === now
          ])}
          value={partitions}
          onChange={(count) => setPartitions(Number(count))}
        />
        <Button type="submit" isBusy={isBusy}>
          Dry run
        </Button>
      </form>
      <div role="status">{proposed !== undefined && <Summary {...proposed} />}</div>
      {proposed !== undefined && <Steps steps={nameSteps(proposed)} />}
      <ErrorNotice error={error} />
      {proposed !== undefined && (
        <div class="row end">
          <Button
            kind="primary"
            isBusy={isBusy}
            onClick={() => {
              if (proposed.warning) setIsConfirming(true)
              else run(start)
            }}
          >
            Scale to {pluralize(partitions, 'partition')}
          </Button>
        </div>
      )}
      {isConfirming && (
        <Confirm
          title="Slow down transactions without a hash tag?"
          action={`Scale to ${pluralize(partitions, 'partition')}`}
          onConfirm={start}
          onClose={() => {
            setIsConfirming(false)
          }}
        >
          <p class="sentence">{proposed?.warning}.</p>
        </Confirm>
      )}
    </>
  )
}

function Summary({ steps, bytes, left, waitingFor, warning }: Json<PlanReport>): JSX.Element {
  const byKind = Object.groupBy(left, ({ kind }) => kind)
  const kinds = KINDS.flatMap((kind) => (byKind[kind] ? pluralize(byKind[kind].length, kind) : []))
  return (
    <Notice tone={waitingFor === '' && !warning ? 'info' : 'warning'}>
      <p>
        It would take <b>{pluralize(steps.total, 'step')}</b> ({kinds.join(', ')}), and transfer{' '}
        <b>{bytes.total === 0 ? 'no data' : `about ${formatBytes(bytes.total)}`}</b>.
      </p>
      {waitingFor !== '' && <p>The plan would have to wait: {waitingFor}.</p>}
      {warning && <p class="sentence">{warning}.</p>}
    </Notice>
  )
}

function Steps({ steps }: { readonly steps: readonly NamedStep[] }): JSX.Element {
  const shown = steps.slice(0, SHOWN_STEP_COUNT_MAX)
  return (
    <div class="admin-steps">
      <Table label="Steps of the dry run" columns={COLUMNS} rows={shown} keyOf={({ at }) => at} />
      {steps.length > shown.length && (
        <small class="muted">and {pluralize(steps.length - shown.length, 'more step')}</small>
      )}
    </div>
  )
}
