import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useAction, usePolled } from '../api/index.ts'
import { type Bytes, keyText } from '../keys/bytes.ts'
import { Cell, ValueDialog } from '../keys/collection.tsx'
import { expecting } from '../keys/collections.ts'
import type { DatabaseClient } from '../keys/database-client.ts'
import { announce, Button, Card, Confirm, ErrorNotice, formatDate, PageButtons, pluralize } from '../parts/index.ts'
import type { JobCursor, JobState, ListedJob, QueueLayout } from './layouts.ts'

const TIME_TITLES = { waiting: 'Due', delayed: 'Due', active: 'Lease ends', failed: 'Failed' } as const

export const titleOf = (state: JobState): string => state[0]!.toUpperCase() + state.slice(1)

interface Props {
  readonly database: DatabaseClient
  readonly layout: QueueLayout
  readonly queue: Bytes
  readonly state: JobState
  readonly mayChange: boolean
  readonly onChanged: () => void
}

export function Jobs({ database, layout, queue, state, mayChange, onChanged }: Props): JSX.Element {
  const [cursors, setCursors] = useState<JobCursor[]>([[]])
  const cursor = cursors.at(-1) ?? []
  // Not polled: new failures would move another job's button under the pointer.
  const { data, error, reload } = usePolled(
    cursor.join(),
    () => layout.readJobs(database, queue, cursor, state),
    Infinity
  )
  const [fullValue, setFullValue] = useState<Bytes>()
  const [toRemove, setToRemove] = useState<ListedJob>()
  const retry = useAction()
  const list = useRef<HTMLUListElement>(null)
  useEffect(() => {
    list.current?.parentElement?.scrollIntoView({ block: 'nearest' })
  }, [data === undefined])
  const change = async (command: string, { uid, id, atMs }: ListedJob, done: string): Promise<void> => {
    // The list may be old, and `QUEUE.REMOVE` would also delete a job that has been retried since.
    const { replies } = await database.write([expecting(`${queue}failed`, atMs, 'ZSCORE', uid), [command, queue, uid]])
    announce(
      `Job ${keyText(id)} ${replies?.[1] === 1 ? done : 'was retried or removed meanwhile, so nothing was done'}.`
    )
    reload()
    onChanged()
  }
  return (
    <Card
      title={`${titleOf(state)} jobs of ${keyText(layout.nameOf(queue))}`}
      class="queues-jobs"
      actions={
        <Button kind="quiet" onClick={reload}>
          Refresh
        </Button>
      }
    >
      <ErrorNotice error={error ?? retry.error} />
      <ul ref={list}>
        {data?.jobs.map((job) => (
          <li key={job.uid}>
            <div class="row keys-between">
              <h3>
                <bdi class="mono">{keyText(job.id)}</bdi>
              </h3>
              {mayChange && (
                <div class="row">
                  <Button kind="quiet" onClick={() => setToRemove(job)}>
                    Remove
                  </Button>
                  <Button
                    kind="primary"
                    isBusy={retry.isBusy}
                    onClick={() => retry.run(() => change('QUEUE.RETRY', job, 'is waiting again'))}
                  >
                    Retry
                  </Button>
                </div>
              )}
            </div>
            <dl>
              <dt>{TIME_TITLES[state]}</dt>
              <dd>
                {formatDate(job.atMs)}
                {job.attemptCount > 0 && `, after ${pluralize(job.attemptCount, 'attempt')}`}
              </dd>
              {Object.entries({ Group: job.group, Error: job.error, Data: job.data }).map(
                ([title, bytes]) =>
                  bytes !== null && (
                    <>
                      <dt>{title}</dt>
                      <dd>
                        <Cell bytes={bytes} hasLines={title === 'Error'} onShow={setFullValue} />
                      </dd>
                    </>
                  )
              )}
            </dl>
          </li>
        ))}
      </ul>
      {data?.jobs.length === 0 && (
        <p class="empty">
          There are no {cursors.length > 1 && 'more '}
          {state} jobs.
        </p>
      )}
      <PageButtons cursors={cursors} next={data?.next} onTurn={setCursors} />
      {fullValue !== undefined && <ValueDialog value={fullValue} onClose={() => setFullValue(undefined)} />}
      {toRemove !== undefined && (
        <Confirm
          title="Remove this job?"
          action="Remove"
          onClose={() => setToRemove(undefined)}
          onConfirm={() => change('QUEUE.REMOVE', toRemove, 'was removed')}
        >
          <p>
            <bdi class="mono">{keyText(toRemove.id)}</bdi> and its data cannot be brought back.
          </p>
        </Confirm>
      )}
    </Card>
  )
}
