import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { FaultKind, LabReport } from '../../ports/index.ts'
import { type ApiError, live, useStore } from '../api/index.ts'
import { colourOf } from '../cluster/colours.ts'
import { Badge, Button, Card, pluralize, ErrorNotice, Select } from '../parts/index.ts'
import type { LabProps } from './use-lab.ts'
import { FAULTS, STATES } from './words.ts'

const KINDS = Object.keys(FAULTS) as FaultKind[]
const DURATIONS = [['', 'until repaired'] as const, ...[3, 10, 30].map((each) => [each, `${each} seconds`] as const)]

export function Nodes({ error, ...props }: LabProps & { readonly error: ApiError | undefined }): JSX.Element {
  const { report, isAway, send } = props
  const { node, nodes, faults, ownFaultSeconds } = report
  const [seconds, setSeconds] = useState<number>()
  const actions = (
    <>
      <label class="row muted">
        A fault lasts
        <Select
          class="lab-duration"
          options={DURATIONS}
          value={seconds ?? ''}
          onChange={(value) => setSeconds(Number(value) || undefined)}
        />
      </label>
      <Button
        isBusy={isAway || faults.every(({ endedAtMs }) => endedAtMs !== null)}
        onClick={() => {
          send({ method: 'POST', path: 'repair', done: 'All faults have ended.' })
        }}
      >
        Heal all
      </Button>
    </>
  )
  return (
    <Card title="Nodes" actions={actions}>
      <ul class="lab-nodes">
        {nodes.map((each) => (
          <Node key={each.name} {...props} {...each} seconds={seconds} />
        ))}
      </ul>
      <ErrorNotice error={error} />
      <small class="muted">
        An isolated node loses all traffic with the others, while clients still reach it. This page talks only to {node}
        , so a kill or a freeze of {node} ends by itself after {ownFaultSeconds} seconds.
      </small>
    </Card>
  )
}

/**
 * Shows one node with its fault buttons. A fault's button turns into its repair button, so the focus stays where it is.
 */
function Node({
  report,
  isAway,
  send,
  name,
  state,
  note,
  seconds
}: LabProps & LabReport['nodes'][number] & { readonly seconds: number | undefined }): JSX.Element {
  const masters = useStore(live).overview?.members.find((member) => member.name === name)?.masters ?? 0
  const dueAtMs = report.faults.find(({ node, endedAtMs }) => node === name && endedAtMs === null)?.dueAtMs ?? null
  const notes = [
    ...(dueAtMs === null || isAway ? [] : [`${Math.max(1, Math.ceil((dueAtMs - report.nowMs) / 1000))} s more`]),
    ...((state === 'running' || state === 'by_hand') && masters > 0
      ? [`master of ${pluralize(masters, 'partition')}`]
      : []),
    ...(name === report.node ? ['serves this page'] : [])
  ]
  const buttonFor = (kind: FaultKind): JSX.Element => {
    const words = FAULTS[kind]
    const isRepair = state === words.state || (state === 'stopped' && kind === 'kill')
    const isPossible = isRepair || state === 'running' || (state === 'starting' && kind === 'kill')
    const query = { kind, node: name, seconds: name === report.node && kind !== 'cut' ? undefined : seconds }
    const onClick = ({ detail: clickCount }: MouseEvent): void => {
      if (clickCount > 1) return // the first click has turned the button into its opposite
      if (isRepair)
        send({ method: 'POST', path: 'repair', query: { node: name }, done: `${name} is ${words.repaired}.` })
      else send({ method: 'POST', path: 'faults', query, done: `${name} is ${STATES[words.state].word}.` })
    }
    const label = isRepair ? words.repair : words.cause
    return (
      <Button
        kind={isRepair ? 'primary' : 'plain'}
        isBusy={isAway || !isPossible}
        aria-label={`${label} ${name}`}
        onClick={onClick}
      >
        {label}
      </Button>
    )
  }
  return (
    <li data-node={name}>
      <div class="lab-node">
        <i style={{ color: colourOf(name) }} />
        <strong>{name}</strong>
        <Badge tone={STATES[state].tone}>{STATES[state].word}</Badge>
        <small class="muted">{notes.join(' · ')}</small>
        <small class="lab-note" role="status">
          {note}
        </small>
      </div>
      <div class="lab-buttons">{KINDS.map(buttonFor)}</div>
    </li>
  )
}
