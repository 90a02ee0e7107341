import type { JSX } from 'preact'
import type { Json, OverviewMember } from '../../overview/index.js'
import { Badge, Card, type Column, formatCount, Table, type Tone } from '../parts/index.js'
import { byName, colourOf } from './colours.js'

type Member = Json<OverviewMember>

const STATES: Readonly<Record<Member['health'], readonly [Tone, string]>> = {
  alive: ['ok', 'alive'],
  suspect: ['warning', 'suspect'],
  dead: ['critical', 'dead'],
  left: ['warning', 'shut down'],
  unknown: ['info', 'not seen']
}
/** A longer table scrolls, so it begins with the nodes that are in trouble. */
const UNSCROLLED_COUNT_MAX = 8
/** Of the members without copies, this many are named. */
const NAMED_COUNT_MAX = 20

interface NodesProps {
  readonly members: readonly Member[]
  readonly withoutCopies: readonly string[]
  readonly chosenNode: string | undefined
  readonly onChoose: (name: string | undefined) => void
}

export function Nodes({ members, withoutCopies, chosenNode, onChoose }: NodesProps): JSX.Element {
  const rankOf = ({ health }: Member): number => Number(members.length > UNSCROLLED_COUNT_MAX && health === 'alive')
  const rows = members.toSorted((a, b) => rankOf(a) - rankOf(b) || byName(a.name, b.name))
  const columns: Array<Column<Member>> = [
    {
      title: 'Node',
      cell: ({ name }) => (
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
      <Table
        label="Nodes with their state"
        columns={columns}
        rows={rows}
        keyOf={({ name, http }) => `${name} ${http}`}
      />
      {withoutCopies.length > 0 && (
        <p class="muted">
          <small>
            Without copies: {withoutCopies.slice(0, NAMED_COUNT_MAX).join(', ')}
            {withoutCopies.length > NAMED_COUNT_MAX &&
              ` and ${formatCount(withoutCopies.length - NAMED_COUNT_MAX)} more`}
          </small>
        </p>
      )}
    </Card>
  )
}

function stateOf({ health, revoked, leaving, relayed }: Member): JSX.Element {
  const relays = [...new Set(relayed.flatMap(({ through }) => through ?? []))]
  const [tone, word] = revoked ? (['critical', 'revoked'] as const) : STATES[health]
  return (
    <>
      <Badge tone={tone}>{word}</Badge> {leaving && <Badge>leaving</Badge>}{' '}
      {relays.length > 0 && (
        <span title={`No direct way to ${relayed.map(({ to }) => to).join(', ')}`}>
          <Badge>relayed by {relays.join(', ')}</Badge>
        </span>
      )}
    </>
  )
}

/** A member announces its own address, so only a web address becomes a link. */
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
