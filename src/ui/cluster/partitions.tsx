import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Json, Overview, OverviewPartition } from '../../health/index.ts'
import { Badge, Card, type Column, Table, Select, Toggle } from '../parts/index.ts'
import { COLOURED_COUNT_MAX, Ring } from './ring.tsx'
import type { RingProps } from './ring.tsx'

const ROWS_PER_PAGE = 32
const LEGEND = [
  ['master', 'master'],
  ['slave', 'slave'],
  ['arriving', 'transferring'],
  ['down', 'unreachable'],
  ['masterless', 'no master'],
  ['changed', 'changed']
] as const

const COLUMNS: ReadonlyArray<Column<Json<OverviewPartition>>> = [
  { title: 'Partition', cell: ({ partition }) => partition },
  { title: 'Master', cell: ({ master }) => master ?? <Badge tone="critical">none</Badge> },
  {
    title: 'Slaves',
    cell: ({ slaves, arriving }) => [...slaves, ...arriving.map((name) => `${name} (being copied)`)].join(', ') || '–'
  },
  { title: 'Term', cell: ({ term }) => term ?? '–', isNumber: true }
]

/** Shows the partitions as a ring or as a table. */
export function Partitions({ overview, chosenNode }: RingProps): JSX.Element {
  const [isTable, setIsTable] = useState(false)
  return (
    <Card
      title="Partitions"
      actions={<Toggle isOn={isTable} labels={['Show as table', 'Show as ring']} onChange={setIsTable} />}
    >
      {isTable ? (
        <PartitionTable partitions={overview.partitions} />
      ) : (
        <>
          <Ring overview={overview} chosenNode={chosenNode} />
          <ul class="cluster-legend" aria-hidden="true">
            {LEGEND.map(([role, words]) => (
              <li>
                <i class={role} />
                {words}
              </li>
            ))}
          </ul>
          {overview.partitions.length > COLOURED_COUNT_MAX && (
            <p class="cluster-legend">Choose a node to see where its replicas are.</p>
          )}
        </>
      )}
    </Card>
  )
}

function PartitionTable({ partitions }: { readonly partitions: Json<Overview>['partitions'] }): JSX.Element {
  const [wanted, setWanted] = useState(0)
  const pageCount = Math.ceil(partitions.length / ROWS_PER_PAGE)
  const page = Math.min(wanted, pageCount - 1)
  const rangeOf = (page: number): string =>
    `${page * ROWS_PER_PAGE} to ${Math.min(partitions.length, (page + 1) * ROWS_PER_PAGE) - 1}`
  return (
    <>
      {pageCount > 1 && (
        <Select
          aria-label="Partitions to show"
          options={Array.from({ length: pageCount }, (_, each) => [each, `Partitions ${rangeOf(each)}`] as const)}
          value={page}
          onChange={(chosen) => setWanted(Number(chosen))}
        />
      )}
      <Table
        label="Partitions with their replicas"
        columns={COLUMNS}
        rows={partitions.slice(page * ROWS_PER_PAGE, (page + 1) * ROWS_PER_PAGE)}
        keyOf={({ id }) => id}
      />
    </>
  )
}
