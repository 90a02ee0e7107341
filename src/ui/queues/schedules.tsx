import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { usePolled } from '../api/index.ts'
import { type Bytes, keyText } from '../keys/bytes.ts'
import type { DatabaseClient } from '../keys/database-client.ts'
import { Card, type Column, ErrorNotice, formatDate, formatInterval, PageButtons, Table } from '../parts/index.ts'

/** A row of `QUEUE.SCHEDULES`. */
type Row = [
  id: Bytes,
  timing: Bytes,
  timezone: Bytes,
  missed: Bytes,
  _: number,
  _: number,
  _: Bytes,
  nextAt: number | null
]

const POLL_MS = 3000
const COLUMNS: Array<Column<Row>> = [
  { title: 'Schedule', cell: ([id]) => <bdi class="mono">{keyText(id)}</bdi> },
  {
    title: 'When',
    cell: ([, timing, timezone]) =>
      /^\d+$/.test(timing) ? `every ${formatInterval(Number(timing))}` : `${timing} (${timezone || 'UTC'})`
  },
  { title: 'Missed occurrences', cell: (row) => row[3] },
  { title: 'Next', cell: (row) => (row[7] === null ? 'never' : formatDate(row[7])) }
]

/** The schedules of a queue of the library, if it has any. */
export function Schedules({
  database,
  queue
}: {
  readonly database: DatabaseClient
  readonly queue: Bytes
}): JSX.Element | null {
  const [cursors, setCursors] = useState([0])
  const cursor = cursors.at(-1) ?? 0
  const read = async (): Promise<[next: number, rows: Row[]]> =>
    (await database.run([['QUEUE.SCHEDULES', queue, cursor]]))[0] as [number, Row[]]
  const { data: [next, rows] = [0, []], error } = usePolled(String(cursor), read, POLL_MS)
  if (rows.length === 0 && cursor === 0 && error === undefined) return null
  return (
    <Card title="Schedules">
      <ErrorNotice error={error} />
      <Table label="Schedules" columns={COLUMNS} rows={rows} keyOf={([id]) => id} empty="None on this page." />
      <PageButtons cursors={cursors} next={next || undefined} onTurn={setCursors} />
    </Card>
  )
}
