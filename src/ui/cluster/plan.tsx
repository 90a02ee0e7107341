import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Json, Overview } from '../../health/index.ts'
import type { PlanReport, PlanStep } from '../../ports/index.ts'
import { request, useJson } from '../api/index.ts'
import {
  announce,
  Badge,
  Button,
  Card,
  type Column,
  Confirm,
  pluralize,
  formatBytes,
  formatDuration,
  Notice,
  ErrorNotice,
  Table,
  Toggle
} from '../parts/index.ts'

const POLL_MS = 500
const STEP_COUNT_MAX = 3
const STAGES = { split: 'Split', move: 'Move', merge: 'Merge' } as const
const STAGE_TONES = { waiting: 'info', running: 'warning', done: 'ok' } as const

export type NamedStep = PlanStep & { readonly at: number; readonly name: string }

/** Names the remaining steps. Each says of how many its partition is one, because splits and merges renumber them. */
export function nameSteps({ left, partitions }: Json<PlanReport>): NamedStep[] {
  let count = partitions.now
  return left.map((step, at) => {
    const name = `${STAGES[step.kind]} partition ${step.partition} of ${count}`
    count += { split: 1, move: 0, merge: -1 }[step.kind]
    return { ...step, at, name }
  })
}

const COLUMNS: ReadonlyArray<Column<NamedStep>> = [
  { title: 'Next steps', cell: ({ name }) => name },
  { title: 'Then held by', cell: ({ to }) => to.join(', ') },
  { title: 'To transfer', cell: ({ bytes }) => (bytes === 0 ? '–' : formatBytes(bytes)), isNumber: true }
]

/** Shows a scaling plan in progress. Its state comes from the live overview; only its progress is polled. */
export function RunningPlan({ state, from, to, automatic }: NonNullable<Json<Overview>['plan']>): JSX.Element {
  const { data, error } = useJson<Json<PlanReport>>('/v1/cluster/plan', POLL_MS)
  const [isConfirming, setIsConfirming] = useState(false)
  const title =
    state === 'cancelling'
      ? `Going back to ${pluralize(from, 'partition')}`
      : from === to
        ? 'Moving replicas'
        : `Scaling from ${from} to ${pluralize(to, 'partition')}`
  const cancel = async (): Promise<void> => {
    await request('/v1/cluster/cancel', { method: 'POST' })
    announce('The plan is being reverted.')
  }
  return (
    <Card
      title={title}
      class="cluster-plan"
      actions={
        state === 'running' && (
          <Button
            onClick={() => {
              setIsConfirming(true)
            }}
          >
            Cancel the plan
          </Button>
        )
      }
    >
      {data === undefined ? <progress aria-label="Progress of the plan" /> : <Progress plan={data} />}
      <ErrorNotice error={error} />
      {isConfirming && (
        <Confirm
          title="Cancel the plan?"
          action="Cancel and revert"
          onConfirm={cancel}
          onClose={() => {
            setIsConfirming(false)
          }}
        >
          <p>
            The steps that are done are reverted, until the cluster has {pluralize(from, 'partition')} as before. Keys
            can be read and written all the while.
            {automatic === true && ' The cluster then no longer splits by itself.'}
          </p>
        </Confirm>
      )}
    </Card>
  )
}

function Progress({ plan }: { readonly plan: Json<PlanReport> }): JSX.Element {
  const { steps, bytes, stages, left, waitingFor, reason } = plan
  // The overall progress is the mean of the progress in steps and in bytes, as in `gokeydb scale`. Neither is enough
  // alone: a split is a step that copies no bytes, and one move may copy most of the bytes.
  const shares = [steps, bytes].filter(({ total }) => total > 0).map(({ done, total }) => Math.min(1, done / total))
  const share = shares.reduce((sum, each) => sum + each / shares.length, 0)
  const deadlineMs = stages.find(({ state }) => state === 'running')?.deadlineMs ?? undefined
  const [isExpanded, setIsExpanded] = useState(false)
  const next = nameSteps(plan).slice(0, isExpanded ? Infinity : STEP_COUNT_MAX)
  return (
    <>
      <progress aria-label="Progress of the plan" value={share} />
      <div class="card-head">
        <p>
          <strong>{Math.floor(share * 100)} %</strong>{' '}
          <span class="muted">
            {steps.done} of {pluralize(steps.total, 'step')}
            {bytes.total > 0 && `, ${formatBytes(bytes.done)} of ${formatBytes(bytes.total)}`}
          </span>
        </p>
        <p class="row">
          {stages.map(({ kind, state }) => (
            <Badge tone={STAGE_TONES[state]}>
              {STAGES[kind]}: {state}
            </Badge>
          ))}
        </p>
      </div>
      {reason !== '' && <p class="muted">Cancelled: {reason}.</p>}
      {waitingFor !== '' && (
        <Notice tone="warning">
          Waiting: {waitingFor}.
          {deadlineMs !== undefined &&
            ` The plan is cancelled in ${formatDuration(deadlineMs)} unless it can continue.`}
        </Notice>
      )}
      {next.length > 0 && <Table label="Next steps of the plan" columns={COLUMNS} rows={next} keyOf={({ at }) => at} />}
      {left.length > STEP_COUNT_MAX && (
        <Toggle
          isOn={isExpanded}
          labels={[`Show all ${pluralize(left.length, 'remaining step')}`, 'Show only the next steps']}
          onChange={setIsExpanded}
        />
      )}
    </>
  )
}
