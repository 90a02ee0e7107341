import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { ActiveKey, Activity, Json, Latency } from '../../health/index.ts'
import { hashFor, live, useStore } from '../api/index.ts'
import { fromJson, keyText } from '../keys/bytes.ts'
import { usePermissions } from '../keys/databases.tsx'
import { readsAll } from '../keys/permissions.ts'
import {
  Badge,
  Card,
  pluralize,
  formatCount,
  formatMs,
  ErrorNotice,
  Table,
  type Column,
  Toggle
} from '../parts/index.ts'
import { Traffic } from './traffic.tsx'
import { useActivity } from './use-activity.ts'

type Report = Json<Activity>

const SHORT_LIST_COUNT = 8

export function ActivityView(): JSX.Element {
  const activity = useActivity()
  const hasContact = useStore(live).error === undefined
  /**
   * A frozen copy of the activity report, shown while the user has paused updates, for example to use a screen reader
   * or to click a key.
   */
  const [paused, setPaused] = useState<Report>()
  const [isLong, setIsLong] = useState(false)
  const report = paused ?? (hasContact && activity.error === undefined ? activity.data : undefined)
  const pause = (isPaused: boolean): void => setPaused(isPaused ? report : undefined)
  return (
    <>
      {hasContact && <ErrorNotice error={activity.error} />}
      <Traffic {...activity} />
      {report !== undefined && (
        <>
          <div class="row end">
            <Toggle kind="plain" isOn={isLong} labels={['Longer lists', 'Shorter lists']} onChange={setIsLong} />
            <Toggle kind="plain" isOn={!!paused} labels={['Pause the lists', 'Resume the lists']} onChange={pause} />
          </div>
          <Rankings report={report} rowCount={isLong ? Infinity : SHORT_LIST_COUNT} />
          <ByNode report={report} />
        </>
      )}
    </>
  )
}

const remark = (text: string): JSX.Element => <small class="muted">{text}</small>
const idOf = ({ db, key, keyEncoding }: Json<ActiveKey>): string => `${db} ${keyEncoding} ${key}`

function keyLink({ db, key, keyEncoding }: Json<ActiveKey>): JSX.Element {
  const text = keyText(fromJson(key, keyEncoding ?? undefined))
  return (
    <span class="activity-key">
      <a class="mono" href={hashFor('keys', { db: String(db), key: text })}>
        {text}
      </a>
      {db !== 0 && <Badge>db {db}</Badge>}
    </span>
  )
}

/** A column with a bar for each row's figure, relative to the highest. */
function barColumn<Row>(
  title: string,
  rows: readonly Row[],
  figureOf: (row: Row) => number,
  format = formatCount
): Column<Row> {
  const highest = Math.max(...rows.map(figureOf)) || 1
  const cell = (row: Row): JSX.Element => (
    <span class="activity-bar">
      {format(figureOf(row))}
      <i>
        <i style={{ width: `${(100 * figureOf(row)) / highest}%` }} />
      </i>
    </span>
  )
  return { title, cell, isNumber: true }
}

function Rankings({ report, rowCount }: { readonly report: Report; readonly rowCount: number }): JSX.Element {
  const { hotKeys, slowKeys, hotPartitions, slowPartitions } = report
  const partitions = useStore(live).overview?.partitions
  const isPartitioned = partitions?.length !== 1
  const partitionColumns: ReadonlyArray<Column<{ readonly partition: number }>> = [
    { title: 'Partition', cell: ({ partition }) => partition },
    { title: 'Master', cell: ({ partition }) => partitions?.[partition]?.master ?? '–' }
  ]
  const { data: permissions } = usePermissions()
  const seesAll = permissions?.db.length === 0 && readsAll(permissions)
  const span = `last ${pluralize(report.windowSeconds, 'second')}`
  const ranking = <Row,>(
    [title, label, note = span]: readonly [string, string, string?],
    rows: readonly Row[],
    keyOf: (row: Row) => string | number,
    columns: ReadonlyArray<Column<Row>>
  ): JSX.Element => (
    <Card title={title} actions={remark(note)}>
      <Table
        label={label}
        rows={rows.slice(0, rowCount)}
        keyOf={keyOf}
        empty={seesAll || !title.endsWith('keys') ? 'No requests in this time.' : 'None that this token may see.'}
        columns={columns}
      />
    </Card>
  )
  return (
    <div class="columns">
      {ranking(['Hottest keys', 'Keys by requests', `${span}, estimated from a sample`], hotKeys, idOf, [
        { title: 'Key', cell: keyLink },
        { title: 'Partition', cell: ({ partition }) => partition, isNumber: true },
        barColumn('Per second', hotKeys, (row) => row.perSecond)
      ])}
      {ranking(
        ['Slowest keys', 'Keys by their slowest request', 'last 2 minutes'],
        slowKeys,
        (row) => idOf(row) + row.kind + row.node,
        [
          { title: 'Key', cell: keyLink },
          {
            title: 'Request',
            cell: (row) => remark(`${row.kind} on ${row.node}, ${Math.round(row.agoSeconds)} s ago`)
          },
          { title: 'Took', cell: ({ ms }) => formatMs(ms), isNumber: true }
        ]
      )}
      {isPartitioned &&
        ranking(['Hottest partitions', 'Partitions by requests'], hotPartitions, ({ partition }) => partition, [
          ...partitionColumns,
          barColumn('Per second', hotPartitions, (row) => row.perSecond)
        ])}
      {isPartitioned &&
        ranking(['Slowest partitions', 'Partitions by latency'], slowPartitions, ({ partition }) => partition, [
          ...partitionColumns,
          { title: 'Slowest', cell: ({ maxMs }) => formatMs(maxMs), isNumber: true },
          barColumn('Mean', slowPartitions, (row) => row.meanMs, formatMs)
        ])}
    </div>
  )
}

const quantiles = (latency: Json<Latency> | null | undefined): string =>
  latency === null || latency === undefined ? '–' : `${formatMs(latency.p50)} / ${formatMs(latency.p99)}`
const rate = (perSecond: number | undefined): string => (perSecond === undefined ? '–' : formatCount(perSecond))

function ByNode({ report }: { readonly report: Report }): JSX.Element {
  return (
    <Card title="By node" actions={remark('the node that the client contacted')}>
      <Table
        label="Requests by node"
        rows={report.nodes}
        keyOf={({ name }) => name}
        columns={[
          {
            title: 'Node',
            cell: ({ name, rates }) => (
              <>
                {name} {rates === null && <Badge tone="warning">no response</Badge>}
              </>
            )
          },
          { title: 'Reads/s', cell: ({ rates }) => rate(rates?.readsPerSecond), isNumber: true },
          { title: 'Writes/s', cell: ({ rates }) => rate(rates?.writesPerSecond), isNumber: true },
          { title: 'Failures/s', cell: ({ rates }) => rate(rates?.failuresPerSecond), isNumber: true },
          { title: 'Read, median / p99', cell: ({ rates }) => quantiles(rates?.readMs), isNumber: true },
          { title: 'Write, median / p99', cell: ({ rates }) => quantiles(rates?.writeMs), isNumber: true }
        ]}
      />
    </Card>
  )
}
