import type { JSX } from 'preact'
import type { Json, Overview, OverviewMember } from '../../health/index.ts'
import { Badge, Card, type Column, formatCount, Table, type Tone } from '../parts/index.ts'
import { byName, colourOf } from './colours.ts'

type Member = Json<OverviewMember>

const STATES: Readonly<Record<Member['health'], readonly [Tone, string]>> = {
  alive: ['ok', 'alive'],
  suspect: ['warning', 'suspect'],
  dead: ['critical', 'dead'],
  left: ['warning', 'shut down'],
  unknown: ['info', 'not seen']
}
/** With more nodes than this, the table scrolls, and so lists the unhealthy ones first. */
const UNSCROLLED_COUNT_MAX = 8
/** At most this many members without replicas are listed by name. */
const NAMED_COUNT_MAX = 20

interface NodesProps {
  readonly overview: Pick<Json<Overview>, 'members' | 'withoutReplicas' | 'zones' | 'machines' | 'preferredZone'>
  readonly chosenNode: string | undefined
  /** Undefined if there is no ring to show a node's replicas on. */
  readonly onChoose: ((name: string | undefined) => void) | undefined
}

export function Nodes({ overview, chosenNode, onChoose }: NodesProps): JSX.Element {
  const { members, preferredZone } = overview
  const withoutReplicas = overview.withoutReplicas ?? []
  const zones = overview.zones ?? []
  const machines = overview.machines ?? []
  const rankOf = ({ health }: Member): number => Number(members.length > UNSCROLLED_COUNT_MAX && health === 'alive')
  const rows = members.toSorted(
    (a, b) =>
      rankOf(a) - rankOf(b) ||
      (a.group ?? 0) - (b.group ?? 0) ||
      byName(a.zone ?? '', b.zone ?? '') ||
      byName(a.machine ?? '', b.machine ?? '') ||
      byName(a.name, b.name)
  )
  const columns: Array<Column<Member>> = [
    {
      title: 'Node',
      cell: ({ name }) =>
        onChoose === undefined ? (
          name
        ) : (
          <button
            type="button"
            class="cluster-node"
            aria-pressed={name === chosenNode}
            title="Show its replicas on the ring"
            onClick={() => {
              onChoose(name === chosenNode ? undefined : name)
            }}
          >
            <i style={{ color: colourOf(name) }} />
            {name}
          </button>
        )
    },
    ...(zones.length === 0 ? [] : [{ title: 'Zone', cell: ({ zone }: Member) => zone ?? '–' }]),
    ...(machines.length > 1 ? [{ title: 'Machine', cell: ({ machine }: Member) => machine ?? '–' }] : []),
    ...(members.some(({ group }) => group !== undefined)
      ? [{ title: 'Group', cell: ({ group }: Member) => String(group ?? '–'), isNumber: true }]
      : []),
    { title: 'State', cell: stateOf },
    { title: 'Masters', cell: ({ masters }) => formatCount(masters), isNumber: true },
    { title: 'Replicas', cell: ({ replicas }) => formatCount(replicas), isNumber: true },
    { title: 'Address', cell: addressOf }
  ]
  const aliveCount = members.filter(({ health }) => health === 'alive').length
  return (
    <Card
      title="Nodes"
      class="cluster-nodes"
      actions={
        <small class="muted">
          {aliveCount} of {members.length} alive
        </small>
      }
    >
      {domainList('Zones', zones, preferredZone)}
      {domainList('Machines', machineRows(machines))}
      <Table
        label="Nodes with their state"
        columns={columns}
        rows={rows}
        keyOf={({ name, http }) => `${name} ${http}`}
      />
      {withoutReplicas.length > 0 && (
        <p class="muted">
          <small>
            Without replicas: {withoutReplicas.slice(0, NAMED_COUNT_MAX).join(', ')}
            {withoutReplicas.length > NAMED_COUNT_MAX &&
              ` and ${formatCount(withoutReplicas.length - NAMED_COUNT_MAX)} more`}
          </small>
        </p>
      )}
    </Card>
  )
}

type Reports = NonNullable<Json<Overview>['zones']>

/** One entry for all machines if they are alike, since a cluster may have hundreds. Otherwise those that are needed. */
function machineRows(machines: Reports): Reports {
  const [first] = machines
  if (first !== undefined && machines.every(({ mayFail }) => mayFail === first.mayFail))
    return [{ ...first, name: machines.length === 1 ? 'the only machine' : `each of ${machines.length} machines` }]
  return machines.flatMap(({ name, mayFail }) => (mayFail === false ? { name: `machine ${name}`, mayFail } : []))
}

function domainList(label: string, reports: Reports, preferred?: string | null): JSX.Element | null {
  return reports.length === 0 ? null : (
    <ul class="cluster-zones" aria-label={label}>
      {reports.map(({ name, mayFail }) => (
        <li key={name}>
          {name}{' '}
          {mayFail !== null && (
            <Badge tone={mayFail ? 'ok' : 'warning'}>{mayFail ? 'may fail' : 'must not fail'}</Badge>
          )}{' '}
          {name === preferred && <Badge>preferred</Badge>}
        </li>
      ))}
    </ul>
  )
}

export function stateOf({ health, revoked, leaving, replicaTransfer, relayed }: Member): JSX.Element {
  const relays = [...new Set(relayed.flatMap(({ through }) => through ?? []))]
  const [tone, word] = revoked ? (['critical', 'revoked'] as const) : STATES[health]
  return (
    <>
      <Badge tone={tone}>{word}</Badge> {leaving && <Badge>leaving</Badge>}{' '}
      {replicaTransfer && <Badge>transferring</Badge>}{' '}
      {relays.length > 0 && (
        <span title={`No direct way to ${relayed.map(({ to }) => to).join(', ')}`}>
          <Badge>relayed by {relays.join(', ')}</Badge>
        </span>
      )}
    </>
  )
}

/**
 * Renders a link to a member's web UI. The address comes from that member and is not trusted, so only an HTTP or HTTPS
 * URL is linked.
 */
function addressOf({ http, self }: Member): JSX.Element {
  const [, host] = /^https?:\/\/(.+)$/.exec(http) ?? []
  return self || host === undefined ? (
    <small class="muted">{self ? 'this node' : '–'}</small>
  ) : (
    <small>
      <a href={`${http}/`}>{host}</a>
    </small>
  )
}
