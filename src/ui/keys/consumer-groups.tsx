import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { type Loaded, usePolled } from '../api/index.ts'
import { Button, type Column, Dialog, ErrorNotice, formatDuration, Table } from '../parts/index.ts'
import { type Bytes, keyText } from './bytes.ts'
import type { Command, Reply } from './collections.ts'
import type { DatabaseClient } from './database-client.ts'

/** Consumer groups are polled, because deliveries and acknowledgements cause no watch event. */
const POLL_MS = 2000
const ROW_COUNT_MAX = 100

/** One element of a reply of `XINFO` or `XPENDING`. Its fields have fixed positions. */
type Row = readonly Reply[]

interface Props {
  readonly database: DatabaseClient
  /** The stream's key. */
  readonly name: Bytes
}

/** Polls commands that each reply with rows. The last rows stay after an error. */
const useRows = (database: DatabaseClient, commands: readonly Command[]): Loaded<Row[][]> =>
  usePolled(JSON.stringify([database.number, commands]), () => database.run(commands) as Promise<Row[][]>, POLL_MS)

const textColumn = (title: string, at: number): Column<Row> => ({
  title,
  cell: (row) => <bdi class="mono">{keyText(row[at] as Bytes)}</bdi>
})
const numberColumn = (
  title: string,
  at: number,
  format = (count: number) => count.toLocaleString('en')
): Column<Row> => ({
  title,
  cell: (row) => (typeof row[at] === 'number' ? format(row[at]) : 'unknown'),
  isNumber: true
})

const GROUP_COLUMNS = [
  textColumn('Group', 1),
  numberColumn('Consumers', 3),
  numberColumn('Pending', 5),
  numberColumn('Lag', 11),
  textColumn('Last delivered', 7)
]
const CONSUMER_COLUMNS = [
  textColumn('Consumer', 1),
  numberColumn('Pending', 3),
  numberColumn('Idle', 5, formatDuration)
]
const PENDING_COLUMNS = [
  textColumn('ID', 0),
  textColumn('Consumer', 1),
  numberColumn('Idle', 2, formatDuration),
  numberColumn('Deliveries', 3)
]

function RowTable({ label, columns, rows }: { label: string; columns: Column<Row>[]; rows: Row[] }): JSX.Element {
  return (
    <div class="keys-elements">
      <h3>{label}</h3>
      <Table
        label={label}
        columns={columns}
        rows={rows.slice(0, ROW_COUNT_MAX)}
        keyOf={(row) => rows.indexOf(row)}
        empty="There are none."
      />
      {rows.length > ROW_COUNT_MAX && <small class="muted">Only the first {ROW_COUNT_MAX} are shown.</small>}
    </div>
  )
}

/** Lists a stream's consumer groups, if it has any. */
export function ConsumerGroups(props: Props): JSX.Element {
  const { data: [groups = []] = [], error } = useRows(props.database, [['XINFO', 'GROUPS', props.name]])
  const [opened, setOpened] = useState<Bytes>()
  const button = (row: Row): JSX.Element => (
    <div class="nowrap">
      <Button kind="quiet" onClick={() => setOpened(row[1] as Bytes)}>
        Details
      </Button>
    </div>
  )
  const columns = [...GROUP_COLUMNS, { title: 'Actions', cell: button, isNumber: true }]
  return (
    <>
      <ErrorNotice error={error} />
      {groups.length > 0 && <RowTable label="Consumer groups" columns={columns} rows={groups} />}
      {opened !== undefined && <GroupDialog {...props} group={opened} onClose={() => setOpened(undefined)} />}
    </>
  )
}

function GroupDialog({ database, name, group, onClose }: Props & { group: Bytes; onClose: () => void }): JSX.Element {
  const { data: [consumers, pending] = [], error } = useRows(database, [
    ['XINFO', 'CONSUMERS', name, group],
    ['XPENDING', name, group, '-', '+', ROW_COUNT_MAX + 1]
  ])
  return (
    <Dialog title={`Group ${keyText(group)}`} onClose={onClose}>
      <ErrorNotice error={error} />
      {consumers && <RowTable label="Consumers" columns={CONSUMER_COLUMNS} rows={consumers} />}
      {pending && <RowTable label="Pending entries" columns={PENDING_COLUMNS} rows={pending} />}
      <div class="row end">
        <Button onClick={onClose}>Close</Button>
      </div>
    </Dialog>
  )
}
