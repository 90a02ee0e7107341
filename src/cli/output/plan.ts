import { countText } from '../../base/index.ts'
import { isObject } from '../../client/http/index.ts'
import type { Json } from '../../health/index.ts'
import type { PlanReport } from '../../ports/index.ts'
import { barText, formatDuration, formatSize, formatTable } from './text.ts'

/** A scaling plan in `GET /v1/cluster/plan`; fields that do not apply are null. */
export type Plan = Json<PlanReport>

/** Whether a response body has the fields that identify it as a scaling plan. */
export const isPlan = (body: unknown): body is Plan =>
  isObject(body) &&
  typeof body['state'] === 'string' &&
  isObject(body['partitions']) &&
  isObject(body['steps']) &&
  Array.isArray(body['stages']) &&
  Array.isArray(body['left'])

/** Whether the plan is still being executed or reverted. */
export const isInProgress = ({ state }: Plan): boolean => state === 'running' || state === 'cancelling'

const KINDS = ['split', 'move', 'merge'] as const
const VERB_BY_KIND = { split: 'splitting', move: 'moving', merge: 'merging' } as const
const COLUMN_NAMES = ['STEP', 'PARTITION', 'HELD BY', 'THEN BY', 'TO TRANSFER'] as const

/** Summary of what is left to do: `4 partitions become 8: 4 splits, 6 moves, 12.3 MiB to copy`. */
export function formatSummary({ partitions, left, bytes }: Plan): string {
  const counts = KINDS.flatMap((kind) => {
    const count = left.filter((step) => step.kind === kind).length
    return count === 0 ? [] : [countText(count, kind)]
  })
  return `${countText(partitions.from, 'partition')} become${partitions.from === 1 ? 's' : ''} ${partitions.to}: ${[...counts, `${formatSize(bytes.total - bytes.done)} to transfer`].join(', ')}`
}

/** Progress of a running plan: `42 %, moving, 5 of 12 steps, 1.0 MiB of 4.0 MiB`. */
export function formatProgress(plan: Plan): string {
  const { steps, bytes, stages, state } = plan
  const stage = stages.find((each) => each.state === 'running')
  const betweenStages = steps.total > 0 && steps.done === steps.total ? 'finishing' : 'preparing'
  const doing = state === 'cancelling' ? 'reverting' : stage === undefined ? betweenStages : VERB_BY_KIND[stage.kind]
  const parts = [percentOf(plan), doing, `${steps.done} of ${countText(steps.total, 'step')}`]
  if (bytes.total > 0) parts.push(`${formatSize(bytes.done)} of ${formatSize(bytes.total)}`)
  return parts.join(', ')
}

export function formatWait({ waitingFor, stages }: Plan): string {
  if (waitingFor === '') return ''
  const deadlineMs = stages.find(({ state }) => state === 'running')?.deadlineMs
  return `waiting: ${waitingFor}${typeof deadlineMs === 'number' ? `; cancelled in ${formatDuration(deadlineMs)} unless it can continue` : ''}`
}

/**
 * A one-line progress bar for a resharding plan. It is followed by what the plan is waiting for if it is stalled, and
 * otherwise by the plan's progress as text.
 */
export function progressBar(plan: Plan): string {
  const wait = formatWait(plan)
  return `${barText(shareOf(plan))} ${wait === '' ? formatProgress(plan) : `${percentOf(plan)}, ${wait}`}`
}

const percentOf = (plan: Plan): string => `${Math.floor(shareOf(plan) * 100)} %`

/**
 * Progress from 0 to 1: the mean of the fraction of steps done and the fraction of bytes copied. Either alone would be
 * misleading: splits copy nothing, and one of a hundred moves may copy most of the bytes.
 */
function shareOf({ steps, bytes }: Plan): number {
  const shares = [steps, bytes].filter(({ total }) => total > 0).map(({ done, total }) => Math.min(1, done / total))
  return shares.length === 0 ? 0 : shares.reduce((sum, share) => sum + share, 0) / shares.length
}

/** Describes a scaling plan in one sentence, whatever its state. */
export function formatHeadline(plan: Plan): string {
  const { state, reason } = plan
  const { from, to, now } = plan.partitions
  const name = from === to ? 'the plan to move replicas' : `the plan from ${from} to ${to}`
  switch (state) {
    case 'none':
      return `${stateText(now)}, and no scaling plan has ever run`
    case 'proposed':
      return formatSummary(plan)
    case 'running':
      return `${from === to ? 'moving replicas' : `scaling from ${from} to ${countText(to, 'partition')}`}: ${[formatProgress(plan), formatWait(plan)].filter(Boolean).join('; ')}`
    case 'cancelling':
      return `cancelling, back to ${countText(from, 'partition')}: ${formatProgress(plan)}${because(reason)}`
    case 'done':
      return `${stateText(now)}: ${name} is done` // omits the bytes copied, since that figure is only an estimate
    case 'cancelled':
      return `${stateText(now)}: ${name} was cancelled${because(reason)}`
  }
}

const stateText = (partitions: number): string =>
  `there ${partitions === 1 ? 'is' : 'are'} ${countText(partitions, 'partition')}`

const because = (reason: string): string => (reason === '' ? '' : `: ${reason}`)

/**
 * Renders the progress of a scaling plan: a line for each stage that had to be restarted, then a table of the remaining
 * steps. Returns an empty string if there are neither.
 */
export function stepsTable({ left, stages }: Plan): string {
  const retries = stages
    .filter((stage) => stage.retries > 0)
    .map((stage) => `${VERB_BY_KIND[stage.kind]} was restarted ${countText(stage.retries, 'time')}\n`)
    .join('')
  if (left.length === 0) return retries
  const rows = left.map(({ kind, partition, from, to, bytes }) => [
    kind,
    String(partition),
    from.join(', '),
    to.join(', '),
    bytes === 0 ? '-' : formatSize(bytes)
  ])
  return `${retries}${formatTable([COLUMN_NAMES, ...rows])}`
}
