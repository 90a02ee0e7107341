import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useAction, usePolled } from '../api/index.js'
import { type Bytes, keyText } from '../keys/bytes.js'
import { Cell, ValueDialog } from '../keys/collection.js'
import { type DatabaseClient, decodeReply } from '../keys/database-client.js'
import { announce, Button, Card, Confirm, ErrorNotice, formatDate, PageButtons, pluralize } from '../parts/index.js'
import type { JobCursor, QueueLayout } from './layouts.js'

interface Props {
  readonly database: DatabaseClient
  readonly layout: QueueLayout
  readonly queue: Bytes
  readonly mayChange: boolean
  readonly onChanged: () => void
}

export function FailedJobs({ database, layout, queue, mayChange, onChanged }: Props): JSX.Element {
  const [cursors, setCursors] = useState<JobCursor[]>([[]])
  const cursor = cursors.at(-1) ?? []
  // Not polled: new failures would move another job's button under the pointer.
  const { data, error, reload } = usePolled(cursor.join(), () => layout.readFailed(database, queue, cursor), Infinity)
  const [fullValue, setFullValue] = useState<Bytes>()
  const [toRemove, setToRemove] = useState<Bytes>()
  const retry = useAction()
  const list = useRef<HTMLUListElement>(null)
  useEffect(() => {
    list.current?.parentElement?.scrollIntoView({ block: 'nearest' })
  }, [data === undefined])
  const change = async (command: string, id: Bytes, done: string): Promise<void> => {
    // The list may be old, and `QUEUE.REMOVE` would also delete a job that has been retried since.
    const [failedAt] = await database.run([['ZSCORE', `${queue}failed`, id]])
    const [changedCount] = failedAt === null ? [0] : (await database.send([[command, queue, id]])).map(decodeReply)
    announce(`Job ${keyText(id)} ${changedCount === 1 ? done : 'is no longer among the failed jobs'}.`)
    reload()
    onChanged()
  }
  return (
    <Card
      title={`Failed jobs of ${keyText(layout.nameOf(queue))}`}
      class="queues-failed"
      actions={
        <Button kind="quiet" onClick={reload}>
          Refresh
        </Button>
      }
    >
      <ErrorNotice error={error ?? retry.error} />
      <ul ref={list}>
        {data?.jobs.map((job) => (
          <li key={job.id}>
            <div class="row keys-between">
              <h3>
                <bdi class="mono">{keyText(job.id)}</bdi>
              </h3>
              {mayChange && (
                <div class="row">
                  <Button kind="quiet" onClick={() => setToRemove(job.id)}>
                    Remove
                  </Button>
                  <Button
                    kind="primary"
                    isBusy={retry.isBusy}
                    onClick={() => retry.run(() => change('QUEUE.RETRY', job.id, 'is waiting again'))}
                  >
                    Retry
                  </Button>
                </div>
              )}
            </div>
            <dl>
              <dt>Failed</dt>
              <dd>
                {formatDate(job.failedAtMs)}, after {pluralize(job.attemptCount, 'attempt')}
              </dd>
              <dt>Error</dt>
              <dd>
                <Cell bytes={job.error} onShow={setFullValue} />
              </dd>
              <dt>Data</dt>
              <dd>
                <Cell bytes={job.data} onShow={setFullValue} />
              </dd>
            </dl>
          </li>
        ))}
      </ul>
      {data?.jobs.length === 0 && <p class="empty">There are no {cursors.length > 1 && 'more '}failed jobs.</p>}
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
            <bdi class="mono">{keyText(toRemove)}</bdi> and its data cannot be brought back.
          </p>
        </Confirm>
      )}
    </Card>
  )
}
