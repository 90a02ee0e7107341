import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { requestJson, useJson } from '../api/index.ts'
import {
  Badge,
  Button,
  Card,
  type Column,
  Confirm,
  DurationField,
  FormDialog,
  ErrorNotice,
  Table,
  announce,
  pluralize,
  formatDate,
  parseSeconds,
  TextNotice
} from '../parts/index.ts'
import { SecretDialog } from './secret.tsx'
import type { CreateProps } from './secret.tsx'

interface Invite {
  readonly key: string
  readonly expiresAt: number
  readonly state: 'unused' | 'used' | 'cancelled'
}

interface Made {
  readonly invite: string
  readonly expiresAt: number
}

const LIST_MS = 5000
const COLUMNS: ReadonlyArray<Column<Invite>> = [
  {
    title: 'Public key',
    cell: ({ key }) => (
      <span class="mono nowrap" title={key}>
        …{key.slice(-8)}
      </span>
    )
  },
  { title: 'State', cell: ({ state }) => <Badge tone={state === 'unused' ? 'ok' : 'info'}>{state}</Badge> },
  { title: 'Expires', cell: ({ expiresAt }) => formatDate(expiresAt) }
]

export function Invites(): JSX.Element {
  const { data, error, reload } = useJson<{ required: boolean; invites: Invite[]; revoked: string[] }>(
    '/v1/invites',
    LIST_MS
  )
  const [doing, setDoing] = useState<'create' | 'cancel' | 'off' | Made>()
  const end = (): void => {
    setDoing(undefined)
  }
  const cancel = async (required: boolean): Promise<void> => {
    await requestJson('/v1/invites', { method: 'DELETE', query: { required } })
    announce(required ? 'All unused invites are cancelled.' : 'Nodes need no invite any more.')
    reload()
  }
  const unusedCount = data?.invites.filter(({ state }) => state === 'unused').length ?? 0
  const opener = (what: typeof doing, label: string, kind: 'plain' | 'quiet' = 'plain'): JSX.Element => (
    <Button kind={kind} onClick={() => setDoing(what)}>
      {label}
    </Button>
  )
  const actions = data && (
    <>
      {data.required && opener('off', 'Stop requiring invites', 'quiet')}
      {unusedCount > 0 && opener('cancel', 'Cancel unused invites')}
      {opener('create', 'New invite')}
    </>
  )
  return (
    <Card title="Invites" actions={actions}>
      <ErrorNotice error={error} />
      {data !== undefined && (
        <p class="muted">
          {data.required
            ? 'Only invited nodes are admitted.'
            : 'Nodes need no invite: any node may join that knows the cluster’s secret, if it has one.'}
        </p>
      )}
      {data !== undefined && data.invites.length > 0 && (
        <Table label="Invites" columns={COLUMNS} rows={data.invites} keyOf={({ key }) => key} />
      )}
      {data !== undefined && data.revoked.length > 0 && (
        <details>
          <summary>{pluralize(data.revoked.length, 'revoked node')}</summary>
          <ul>
            {data.revoked.map((peer) => (
              <li class="mono">{peer}</li>
            ))}
          </ul>
        </details>
      )}
      {doing === 'create' && (
        <NewInvite
          isFirst={data?.required !== true}
          onClose={end}
          onMade={(made) => {
            setDoing(made)
            reload()
          }}
        />
      )}
      {typeof doing === 'object' && (
        <SecretDialog
          title="The invite"
          label="Command for the new machine"
          secret={`gokeydb join ${doing.invite}`}
          onClose={end}
        >
          <p class="muted">
            It admits one node until {formatDate(doing.expiresAt)}. Treat it like the cluster’s secret, which is in it.
          </p>
        </SecretDialog>
      )}
      {doing === 'cancel' && (
        <Confirm
          title="Cancel all unused invites?"
          action={`Cancel ${pluralize(unusedCount, 'invite')}`}
          onClose={end}
          onConfirm={() => cancel(true)}
        >
          <p>No node can join with them afterwards. Nodes that have joined stay.</p>
        </Confirm>
      )}
      {doing === 'off' && (
        <Confirm
          title="Admit nodes without an invite?"
          action="Admit them"
          onClose={end}
          onConfirm={() => cancel(false)}
        >
          <p>
            Any node that knows the cluster’s secret may join then, or without a secret any on a member’s machine, and a
            member can do everything. Unused invites are cancelled.
          </p>
        </Confirm>
      )}
    </Card>
  )
}

function NewInvite({ isFirst, onMade, onClose }: CreateProps<Made>): JSX.Element {
  const [expiry, setExpiry] = useState('')
  const create = async (): Promise<void> => {
    onMade(await requestJson<Made>('/v1/invites', { method: 'POST', query: { ttl: parseSeconds(expiry) } }))
  }
  return (
    <FormDialog title="Invite a node" action="Create" onSubmit={create} onClose={onClose}>
      {isFirst && (
        <TextNotice tone="warning">
          <b>From this invite on, only invited nodes are admitted</b>, even if they know the secret or are in the
          configuration file. Present members stay.
        </TextNotice>
      )}
      <DurationField
        hint="Leave it empty for 10 minutes. The most is 30 days."
        dayCountMax={30}
        value={expiry}
        onChange={setExpiry}
      />
    </FormDialog>
  )
}
