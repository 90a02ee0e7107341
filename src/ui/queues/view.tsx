import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { type TokenPermissions, hashFor, useLocation, usePolled } from '../api/index.ts'
import { type Bytes, NO_BYTES, keyText, parseKey } from '../keys/bytes.ts'
import { DatabaseClient } from '../keys/database-client.ts'
import {
  DatabasePicker,
  databaseOf,
  describeOtherDatabases,
  useDatabases,
  withPermissions
} from '../keys/databases.tsx'
import { allows, scopesOf } from '../keys/permissions.ts'
import {
  Badge,
  Card,
  type Column,
  ErrorNotice,
  formatCount,
  PageButtons,
  Table,
  TextField,
  useDebouncedInput,
  Cards
} from '../parts/index.ts'
import { PAGE_QUEUE_COUNT, findQueues, intersectPrefixes } from './discovery.ts'
import { Jobs, titleOf } from './jobs.tsx'
import { BULLMQ, JOB_STATES, type JobCounts, type JobState, libraryLayout, type QueueLayout } from './layouts.ts'
import { Schedules } from './schedules.tsx'

/** Queues are polled, because a delayed job becomes due without any write. */
const POLL_MS = 3000

interface QueueRow {
  readonly queue: Bytes
  readonly counts: JobCounts
}

export const QueuesView = withPermissions(Queues)

function Queues({ permissions }: { readonly permissions: TokenPermissions }): JSX.Element {
  const { parameters } = useLocation()
  const db = databaseOf(parameters, permissions)
  const database = useMemo(() => new DatabaseClient(db), [db])
  const { databases } = useDatabases()
  const state = JOB_STATES.find((each) => each === parameters.get('state')) ?? 'failed'
  const prefix = parameters.get('prefix') ?? ''
  const library = useMemo(() => libraryLayout(parseKey(prefix)), [prefix])
  const hashWith = (changes: Record<string, string>): string =>
    hashFor('queues', { db: String(db), ...(prefix !== '' && { prefix }), ...changes })
  const prefixInput = useDebouncedInput(prefix, String, (text) => (location.hash = hashWith({ prefix: text })))
  const shared = { database, permissions, state, hashWith, opened: parseKey(parameters.get('queue') ?? '') }
  const empty = allows(permissions, 'read', db, { kind: 'prefix', bytes: library.root })
    ? `No queue of db.queue() has jobs in this database. ${describeOtherDatabases(databases, db)}`
    : 'No queue that your token may read has jobs in this database.'
  const choose = (chosen: number): void => {
    location.hash = hashWith({ db: String(chosen) })
  }
  return (
    <Cards>
      <DatabasePicker db={db} permissions={permissions} databases={databases} onChoose={choose} />
      <TextField label="Prefix of a view" placeholder="tenant:7:" {...prefixInput} />
      <QueueList key={`library ${db} ${prefix}`} {...shared} layout={library} title="Queues" empty={empty} />
      <QueueList key={`bull ${db}`} {...shared} layout={BULLMQ} title="BullMQ queues" />
    </Cards>
  )
}

interface ListProps {
  readonly database: DatabaseClient
  readonly permissions: TokenPermissions
  readonly layout: QueueLayout
  readonly title: string
  /** The queue and the state whose jobs are shown. */
  readonly opened: Bytes
  readonly state: JobState
  /** The address of this view with other parameters. */
  readonly hashWith: (changes: Record<string, string>) => string
  /** The text for an empty list. Without it, an empty list is hidden. */
  readonly empty?: string
}

function QueueList({ database, permissions, layout, title, opened, state, hashWith, empty }: ListProps): JSX.Element {
  const db = database.number
  const readable = scopesOf(permissions, 'read').filter(
    (scope) => scope.kind === 'prefix' && allows(permissions, 'read', db, scope)
  )
  const prefixes = intersectPrefixes(
    layout.root,
    readable.map(({ bytes }) => bytes)
  )
  const [starts, setStarts] = useState([NO_BYTES])
  const start = starts.at(-1) ?? NO_BYTES
  // An empty queue has no keys. It stays listed, so that a queue whose workers keep up does not come and go.
  const seen = useMemo(() => new Set<Bytes>(), [start])
  const load = async (signal: AbortSignal): Promise<{ rows: QueueRow[]; next: Bytes | undefined }> => {
    const { queues, next } = await findQueues(database.scan, { layout, prefixes, start }, signal)
    if (seen.size > PAGE_QUEUE_COUNT) seen.clear()
    for (const queue of queues) seen.add(queue)
    const rows: QueueRow[] = []
    for (const queue of [...seen].sort()) {
      signal.throwIfAborted()
      const counts = await layout.count(database, queue)
      if (counts !== undefined) rows.push({ queue, counts })
    }
    return { rows, next }
  }
  const { data, error, reload } = usePolled(start, load, POLL_MS)
  const { rows = [], next } = data ?? {}
  const link = ({ queue }: QueueRow): JSX.Element => (
    <a href={hashWith({ queue: keyText(queue) })} aria-current={queue === opened}>
      <bdi class="mono">{keyText(layout.nameOf(queue))}</bdi>
    </a>
  )
  const columns: Array<Column<QueueRow>> = [
    { title: 'Queue', cell: link },
    ...JOB_STATES.map((each, at) => ({
      title: titleOf(each),
      cell({ queue, counts }: QueueRow) {
        const text = formatCount(counts[at]!)
        if (counts[at] === 0 || !layout.states.includes(each)) return text
        const href = hashWith({ queue: keyText(queue), state: each })
        return (
          <a href={href} aria-label={`${text} ${each} jobs`}>
            {each === 'failed' ? <Badge tone="critical">{text}</Badge> : text}
          </a>
        )
      },
      isNumber: true
    }))
  ]
  const isPaged = starts.length > 1 || next !== undefined
  return (
    <>
      {(empty !== undefined || rows.length > 0 || isPaged || error !== undefined) && (
        <Card
          title={title}
          class="queues-list"
          actions={rows.length > 0 && <small class="muted">Choose a queue or a count to see the jobs.</small>}
        >
          <ErrorNotice error={error} />
          {data && (
            <Table
              label={title}
              columns={columns}
              rows={rows}
              keyOf={({ queue }) => queue}
              empty={isPaged || empty === undefined ? 'None on this page.' : empty}
            />
          )}
          <PageButtons cursors={starts} next={next} onTurn={setStarts} />
        </Card>
      )}
      {layout !== BULLMQ && opened.startsWith(layout.root) && (
        <Schedules key={opened} database={database} queue={opened} />
      )}
      {opened.startsWith(layout.root) && layout.states.includes(state) && (
        <Jobs
          key={state + opened}
          state={state}
          database={database}
          layout={layout}
          queue={opened}
          mayChange={
            layout !== BULLMQ &&
            state === 'failed' &&
            allows(permissions, 'write', db, { kind: 'prefix', bytes: opened })
          }
          onChanged={reload}
        />
      )}
    </>
  )
}
