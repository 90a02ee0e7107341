import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ObservableValue, type TokenPermissions, requestJson, useJson, useStore } from '../api/index.ts'
import { changeToken } from '../api/session.ts'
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
  formatDate,
  parseSeconds,
  TextField,
  TextNotice
} from '../parts/index.ts'
import { SecretDialog } from './secret.tsx'
import { type TokenForm, tokenRequest } from './token-request.ts'
import type { CreateProps } from './secret.tsx'

interface Token extends TokenPermissions {
  readonly scripts: boolean
  readonly createdAt: number
  readonly expiresAt: number | null
  readonly expired: boolean
}

interface Made {
  readonly name: string
  readonly token: string
}

type Switch = 'isAdmin' | 'mayRunScripts'

const LIST_MS = 5000

/** The new token whose secret is shown. It outlives the view, which is rebuilt when the first token signs the user in. */
const shownToken = new ObservableValue<Made | undefined>(undefined)

/** A cell with a label, for narrow screens, which hide the head of the table. */
const labelled = (label: string, text: string): JSX.Element => (
  <>
    <span class="admin-label">{label}: </span>
    {text}
  </>
)

export function Tokens({ own }: { readonly own: TokenPermissions }): JSX.Element {
  const { name: ownName, untilFirstToken: isFirst = false } = own
  const shown = useStore(shownToken)
  const { data, error, reload } = useJson<{ tokens: Token[] }>('/v1/tokens', LIST_MS)
  const [doing, setDoing] = useState<{ kind: 'create' } | { kind: 'revoke'; name: string }>()
  const end = (): void => {
    setDoing(undefined)
    shownToken.set(undefined)
  }
  const revoke = async (name: string): Promise<void> => {
    await requestJson('/v1/tokens', { method: 'DELETE', query: { name } })
    announce(`The token ${name} is revoked.`)
    reload()
  }
  const columns: Array<Column<Token>> = [
    {
      title: 'Name',
      cell: ({ name }) => (
        <>
          <b>{name}</b> {name === ownName && <Badge>yours</Badge>}
        </>
      )
    },
    {
      title: 'Permissions',
      cell: (token) =>
        token.admin ? (
          <Badge tone="warning">administrator</Badge>
        ) : (
          <>
            {patternsOf(token, 'write')}
            {patternsOf(token, 'read')}
            {token.scripts && <Badge>scripts</Badge>}
          </>
        )
    },
    { title: 'Databases', cell: ({ db }) => labelled('databases', db.length === 0 ? 'all' : db.join(', ')) },
    { title: 'Created', cell: ({ createdAt }) => labelled('created', formatDate(createdAt)) },
    {
      title: 'Expires',
      cell: ({ expiresAt, expired }) =>
        expired ? (
          <Badge tone="critical">expired</Badge>
        ) : (
          labelled('expires', expiresAt === null ? 'never' : formatDate(expiresAt))
        )
    },
    {
      title: 'Action',
      isNumber: true,
      cell: ({ name }) => (
        <Button
          aria-label={`Revoke ${name}`}
          onClick={() => {
            setDoing({ kind: 'revoke', name })
          }}
        >
          Revoke
        </Button>
      )
    }
  ]
  return (
    <Card
      title="Tokens"
      class="admin-tokens"
      actions={
        <Button
          onClick={() => {
            setDoing({ kind: 'create' })
          }}
        >
          New token
        </Button>
      }
    >
      <ErrorNotice error={error} />
      {data !== undefined && (
        <Table
          label="Tokens"
          columns={columns}
          rows={data.tokens}
          keyOf={({ name }) => name}
          empty="There are no tokens. Clients on other machines need one."
        />
      )}
      {doing?.kind === 'create' && (
        <NewToken
          isFirst={isFirst}
          onClose={end}
          onMade={(made) => {
            setDoing(undefined)
            shownToken.set(made)
            if (isFirst) changeToken(made.token)
            else reload()
          }}
        />
      )}
      {shown !== undefined && (
        <SecretDialog title={`The token ${shown.name}`} label="Secret" secret={shown.token} onClose={end}>
          <p class="muted">
            Clients send it as <code>Authorization: Bearer …</code>, as the Redis password, or in{' '}
            <code>GOKEYDB_TOKEN</code>.
          </p>
        </SecretDialog>
      )}
      {doing?.kind === 'revoke' && (
        <Confirm
          title={`Revoke the token ${doing.name}?`}
          action="Revoke"
          onClose={end}
          onConfirm={() => revoke(doing.name)}
        >
          <p>Clients that use it are rejected from now on, and their watches end. This cannot be undone.</p>
          {doing.name === ownName && (
            <TextNotice tone="warning">You are signed in with this token, and will need another.</TextNotice>
          )}
        </Confirm>
      )}
    </Card>
  )
}

const patternsOf = (token: Token, right: 'read' | 'write'): JSX.Element | null =>
  token[right].length === 0 ? null : (
    <div class="admin-patterns">
      <span class="muted">{right}</span>{' '}
      {token[right].map((pattern) => (
        <>
          <bdi class="mono">{pattern}</bdi>{' '}
        </>
      ))}
    </div>
  )

const LABELS = {
  name: 'Name',
  write: 'May write and read',
  read: 'May only read',
  permissions: 'The token',
  db: 'Databases'
}

function NewToken({ isFirst, onMade, onClose }: CreateProps<Made>): JSX.Element {
  const [form, setForm] = useState<TokenForm>({
    name: '',
    isAdmin: isFirst,
    read: '',
    write: '',
    mayRunScripts: false,
    databases: ''
  })
  const [expiry, setExpiry] = useState('')
  const typed = (field: Exclude<keyof TokenForm, Switch>) => ({
    value: form[field],
    onChange: (value: string) => setForm((before) => ({ ...before, [field]: value }))
  })
  const checkbox = (field: Switch, label: string): JSX.Element => (
    <label class="row">
      <input type="checkbox" checked={form[field]} onChange={() => setForm({ ...form, [field]: !form[field] })} />{' '}
      {label}
    </label>
  )
  const create = async (): Promise<void> => {
    const json = tokenRequest(form, parseSeconds(expiry))
    onMade(await requestJson<Made>('/v1/tokens', { method: 'POST', json, labels: LABELS }))
  }
  return (
    <FormDialog title="New token" action="Create" onSubmit={create} onClose={onClose}>
      {isFirst && (
        <TextNotice tone="warning">
          From the first token on, every client needs one, also on the machines of the nodes. So this one is an
          administrator's, and this tab signs in with it. Make the tokens of your applications next.
        </TextNotice>
      )}
      <TextField
        label={LABELS.name}
        hint='Letters, digits, ".", "_" and "-".'
        {...typed('name')}
        required
        pattern="[A-Za-z0-9][\w.\-]*"
      />
      {!isFirst && checkbox('isAdmin', 'Administrator: may do everything')}
      {!form.isAdmin && (
        <>
          <TextField
            label={LABELS.write}
            hint="One in each line: a key, a prefix with * at its end, or * for all keys."
            {...typed('write')}
            class="admin-secret"
            rows={3}
            placeholder="session:*"
            required={form.read.trim() === ''}
          />
          <TextField label={LABELS.read} {...typed('read')} class="admin-secret" rows={2} />
          {checkbox('mayRunScripts', 'May run Lua scripts on these keys, as job queues do')}
          <TextField label={LABELS.db} hint="Such as 0, 1. Leave it empty for all." {...typed('databases')} />
        </>
      )}
      <DurationField hint="Leave it empty for never." value={expiry} onChange={setExpiry} />
    </FormDialog>
  )
}
