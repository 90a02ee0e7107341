import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import type { Fault } from '../../ports/index.ts'
import { request, useAction, useStore } from '../api/index.ts'
import { colourOf } from '../cluster/colours.ts'
import { recent } from '../cluster/recent.tsx'
import { announce, Button, Card, type Column, download, formatMs, ErrorNotice, Table } from '../parts/index.ts'
import { Command } from './command.tsx'
import type { LabProps } from './use-lab.ts'
import { FAULTS, STATES } from './words.ts'

const FILE_NAME = 'lab.yaml'
/** The minimum time span of the timeline, so that the first fault's bar visibly grows. */
const SPAN_MS_MIN = 20_000
/** How much later than an event of the cluster the lab's report may reach the page. */
const LAG_MS = 200

/** Formats a duration as `1:05`. */
const minutesOf = (ms: number): string =>
  `${Math.floor(ms / 60_000)}:${String(Math.floor(ms / 1000) % 60).padStart(2, '0')}`

export function Timeline({ report: { faults, nowMs, scenarioError }, isAway, send }: LabProps): JSX.Element {
  const saving = useAction()
  const firstMs = faults[0]?.atMs ?? 0
  const endOf = ({ endedAtMs }: Fault): number => endedAtMs ?? nowMs
  const spanMs = Math.max(SPAN_MS_MIN, ...faults.map((fault) => endOf(fault) - firstMs))
  const percentOf = (ms: number): string => `${(100 * ms) / spanMs}%`
  const events = useStore(recent)
  const startedAtMs = useMemo(() => Date.now() - nowMs, [nowMs])
  // The new masters that this tab has seen between a fault and its end, or the next fault.
  const successorsOf = (fault: Fault): string => {
    const endMs = Math.min(fault.endedAtMs ?? Infinity, faults[faults.indexOf(fault) + 1]?.atMs ?? Infinity)
    const during = events.filter(({ atMs }) => atMs - startedAtMs > fault.atMs - LAG_MS && atMs - startedAtMs < endMs)
    return [...new Set(during.flatMap(({ newMaster = fault.node }) => (newMaster === fault.node ? [] : newMaster)))]
      .sort()
      .join(', ')
  }
  const columns: ReadonlyArray<Column<Fault>> = [
    { title: 'Fault', cell: ({ node, kind }) => `${node} ${STATES[FAULTS[kind].state].word}` },
    { title: 'At', isNumber: true, cell: ({ atMs }) => minutesOf(atMs - firstMs) },
    {
      title: 'Course',
      cell: (fault) => (
        <div class="lab-bar">
          <i
            style={{
              color: colourOf(fault.node),
              left: percentOf(fault.atMs - firstMs),
              width: percentOf(endOf(fault) - fault.atMs)
            }}
          />
        </div>
      )
    },
    { title: 'Took over', cell: (fault) => successorsOf(fault) || <span class="muted">none seen</span> },
    {
      title: 'Lasted',
      isNumber: true,
      cell: ({ atMs, endedAtMs }) => (endedAtMs === null ? 'ongoing' : formatMs(endedAtMs - atMs))
    },
    {
      title: 'Longest pause',
      isNumber: true,
      cell: ({ pauseMs }) => (pauseMs === null ? <span class="muted">not measured</span> : formatMs(pauseMs))
    }
  ]
  const actions = (
    <>
      <Button
        kind="quiet"
        isBusy={isAway || faults.every(({ endedAtMs }) => endedAtMs === null)}
        onClick={() => {
          send({ method: 'DELETE', path: 'faults', done: 'The timeline is cleared.' })
        }}
      >
        Clear
      </Button>
      <Button
        isBusy={isAway || saving.isBusy || scenarioError !== null}
        onClick={() => {
          saving.run(saveScenario)
        }}
      >
        Download the scenario
      </Button>
    </>
  )
  return (
    <Card title="Timeline" class="lab-timeline" actions={actions}>
      <Table
        label="Faults, the newest first"
        columns={columns}
        rows={faults.toReversed()}
        keyOf={({ node, atMs }) => `${node} ${atMs}`}
        empty="Start the check, and then kill, freeze or isolate a node."
      />
      <ErrorNotice error={saving.error} />
      {faults.length > 0 && (
        <>
          <small class="muted">
            A pause is how long a write of the check took through the other nodes, with its retries.
          </small>
          {scenarioError === null ? (
            <p>
              The simulator repeats these faults, and checks much more:{' '}
              <Command text={`npx gokeydb sim --scenario ${FILE_NAME} --seeds 10`} />
            </p>
          ) : (
            <p class="muted">There is no scenario: {scenarioError}.</p>
          )}
        </>
      )}
    </Card>
  )
}

async function saveScenario(): Promise<void> {
  download(FILE_NAME, await (await request('/v1/lab/scenario')).blob())
  announce(`The scenario is downloaded as ${FILE_NAME}.`)
}
