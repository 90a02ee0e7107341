import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Json, OverviewMember } from '../../health/index.ts'
import { live, requestJson, useStore } from '../api/index.ts'
import { stateOf } from '../cluster/nodes.tsx'
import { Badge, Button, Card, type Column, Confirm, Table, announce, pluralize, TextNotice } from '../parts/index.ts'

type Member = Json<OverviewMember>

/** The member list, with buttons to start or cancel a leave. */
export function Members(): JSX.Element {
  const { overview } = useStore(live)
  const [chosen, setChosen] = useState<Member>()
  // The dialog follows the member's live state, because the effect of Leave depends on its health at confirmation. Only
  // the action, leave or stay, is fixed when the dialog opens.
  const target = chosen && {
    ...chosen,
    ...overview?.members.find(({ name }) => name === chosen.name),
    leaving: chosen.leaving
  }
  const takers = overview?.members.filter(({ health, leaving, revoked }) => health === 'alive' && !leaving && !revoked)
  const isIrreplaceable = overview?.partitions.some(({ master, slaves }) => {
    const holders = [master, ...slaves]
    return holders.includes(target?.name ?? '') && takers?.every(({ name }) => holders.includes(name))
  })
  const end = (): void => {
    setChosen(undefined)
  }
  const change = async ({ name: member, health }: Member, to: 'leave' | 'stay'): Promise<void> => {
    await requestJson(`/v1/cluster/${to}`, { method: 'POST', query: { member } })
    announce(to === 'leave' && health !== 'alive' ? `${member} is declared lost.` : `${member} ${to}s.`)
  }
  const columns: Array<Column<Member>> = [
    {
      title: 'Node',
      cell: ({ name, self }) => (
        <>
          <b>{name}</b> {self && <Badge>this one</Badge>}
        </>
      )
    },
    { title: 'State', cell: stateOf },
    { title: 'Replicas', isNumber: true, cell: ({ replicas }) => replicas },
    {
      title: 'Action',
      isNumber: true,
      cell: (member) =>
        !member.revoked && (
          <Button
            aria-label={`Let ${member.name} ${member.leaving ? 'stay' : 'leave'}`}
            onClick={() => {
              setChosen(member)
            }}
          >
            {member.leaving ? 'Stay' : 'Leave'}
          </Button>
        )
    }
  ]
  return (
    <Card title="Members" class="admin-members">
      <Table
        label="Members"
        columns={columns}
        rows={overview?.members ?? []}
        keyOf={({ name }) => name}
        empty="Reading…"
      />
      {target?.leaving === false && (
        <Confirm
          title={`Let ${target.name} leave the cluster?`}
          action="Leave"
          onClose={end}
          onConfirm={() => change(target, 'leave')}
        >
          {target.health === 'alive' ? (
            <p>
              {target.replicas > 0 &&
                !isIrreplaceable &&
                `It hands its ${pluralize(target.replicas, 'replica')} over to other nodes first. Until then you can let it stay. `}
              A node that has left stops permanently.
            </p>
          ) : (
            <TextNotice tone="warning">
              {target.name} does not respond, so it counts as permanently lost.{' '}
              {!isIrreplaceable && 'Its replicas are rebuilt from the other members. '}
              If the configuration file places its replicas, they wait for a new node of the same name.
            </TextNotice>
          )}
          {isIrreplaceable && (
            <TextNotice tone="warning">
              No other node can take its replicas. Until you add one, its keys have one copy less.
            </TextNotice>
          )}
          {target.self && (
            <TextNotice tone="warning">
              This page comes from {target.name}. Afterwards, open it at another node.
            </TextNotice>
          )}
        </Confirm>
      )}
      {target?.leaving === true && (
        <Confirm
          title={`Let ${target.name} stay?`}
          action="Stay"
          kind="primary"
          onClose={end}
          onConfirm={() => change(target, 'stay')}
        >
          <p>It remains a member, and can get replicas again.</p>
        </Confirm>
      )}
    </Card>
  )
}
