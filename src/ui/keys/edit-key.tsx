/** The forms that create a key, and change its value, its expiry and its existence. */
import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { mayLeave, useAction, useClusterTime, useUnsaved } from '../api/index.ts'
import {
  Button,
  DurationField,
  FormDialog,
  formatDate,
  formatDuration,
  formatInterval,
  Notice,
  ErrorNotice,
  announce,
  parseSeconds,
  TextField,
  SelectField
} from '../parts/index.ts'
import { type Bytes, KEY_BYTES_MAX, NO_BYTES, keyText, parseKey } from './bytes.ts'
import { type CollectionType, type Command, expecting, KINDS, KIND_TITLES } from './collections.ts'
import type { DatabaseClient } from './database-client.ts'
import { type EditProps, type Seen, type Subject, useEdit } from './edit.tsx'
import { ValueEditor, contentOf, readContent } from './value-editor.tsx'
import { ValueView } from './value.tsx'
import type { Format } from './values.ts'

const expiring = (key: Bytes, seconds: number): Command => ['PEXPIRE', key, Math.ceil(1000 * seconds)]

interface FormProps {
  readonly value: Bytes
  readonly format: Format
  /** The fields above the value editor, and those below it. */
  readonly children?: ComponentChildren
  readonly foot?: ComponentChildren
  readonly conflict?: JSX.Element | undefined
  readonly onSave: (value: Bytes) => Promise<void>
  readonly onCancel: () => void
}

export function ValueForm({ value, format, children, foot, conflict, onSave, onCancel }: FormProps): JSX.Element {
  const [content, setContent] = useState(() => contentOf(value, format))
  const [hasOtherInput, setHasOtherInput] = useState(false)
  const read = useMemo(() => readContent(content), [content])
  const { isBusy, error, run } = useAction()
  const form = useRef<HTMLFormElement>(null)
  useLayoutEffect(() => {
    form.current?.querySelector<HTMLElement>('.field > :is(input, textarea)')?.focus()
  }, [])
  useUnsaved(read.value !== value || hasOtherInput)
  const submit = (event: Event): void => {
    event.preventDefault()
    const { value, error } = read
    if (value === undefined || error !== undefined) form.current?.querySelector('textarea')?.focus()
    else if (conflict === undefined) run(() => onSave(value))
  }
  return (
    <form
      ref={form}
      class="stack keys-form"
      onSubmit={submit}
      onInput={({ target }) => setHasOtherInput(hasOtherInput || (target as HTMLInputElement).type === 'text')}
      onKeyDown={(event) => {
        if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) form.current?.requestSubmit()
      }}
    >
      {conflict}
      {children}
      <ValueEditor content={content} read={read} onChange={setContent} />
      {foot}
      <ErrorNotice error={error} />
      <div class="row end">
        <Button
          onClick={() => {
            if (mayLeave()) onCancel()
          }}
        >
          Cancel
        </Button>
        <Button kind="primary" type="submit" isBusy={isBusy || conflict !== undefined}>
          Save
        </Button>
      </div>
    </form>
  )
}

interface BytesProps {
  readonly label: string
  /** The field's content: bytes as text, with the `\xNN` escapes of `keyText`. */
  readonly text: string
  readonly onChange: (text: string) => void
}

export function BytesField({ label, text, onChange }: BytesProps): JSX.Element {
  const hint = label === 'Score' ? undefined : 'Write \\xNN for a byte that you cannot type.'
  return <TextField label={label} hint={hint} class="mono" required value={text} onChange={onChange} />
}

const EXPIRY: Subject = {
  noun: 'expiry',
  identify: ({ stored }) => stored && (stored.expiresAt ?? -1),
  show: ({ expiresAt }) => (
    <p>{expiresAt === undefined ? 'It never expires.' : `It expires at ${formatDate(expiresAt)}.`}</p>
  )
}

export function EditValue(props: EditProps & { readonly format: Format }): JSX.Element {
  const { database, open, began, format, onEnd } = props
  const [expiry, setExpiry] = useState('')
  const seconds = parseSeconds(expiry)
  const subject: Subject = {
    noun: 'key',
    identify: ({ stored }) => stored && `${stored.revision} ${seconds && stored.expiresAt}`,
    show: (stored) => (
      <>
        {stored.type === undefined ? (
          <ValueView value={stored.value} label="Stored value" />
        ) : (
          <p>It is a {KINDS[stored.type].title.toLowerCase()} now.</p>
        )}
        {EXPIRY.show?.(stored, undefined)}
      </>
    )
  }
  const { conflict, commit } = useEdit(props, subject, true)
  const hint = `Leave it empty ${open.state.value.stored?.expiresAt === undefined ? 'for never' : 'to keep the present expiry'}.`
  return (
    <ValueForm
      value={began.stored!.value}
      format={format}
      foot={<DurationField hint={hint} value={expiry} onChange={setExpiry} />}
      conflict={conflict}
      onSave={(value) =>
        commit(({ stored }) => database.set(open.key, stored, value, seconds), `Saved ${keyText(open.key)}.`)
      }
      onCancel={() => onEnd(false)}
    />
  )
}

export function EditExpiry(props: EditProps): JSX.Element {
  const {
    database,
    open: { key },
    began,
    onEnd
  } = props
  const { conflict, commit } = useEdit(props, EXPIRY)
  const [nowMs] = useState(useClusterTime())
  const expiresAt = began.stored?.expiresAt
  const present = expiresAt === undefined ? '' : formatDuration(Math.max(1000, expiresAt - nowMs))
  const [typed, setTyped] = useState<string>()
  useUnsaved(typed !== undefined)
  const text = typed ?? present
  const seconds = parseSeconds(text)
  const write = async (seen: Seen): Promise<boolean> => {
    const change = seconds === undefined ? ['PERSIST', key] : expiring(key, seconds)
    return (await database.write([expecting(key, EXPIRY.identify(seen)!, 'PEXPIRETIME'), change])).replies !== undefined
  }
  const done = `${keyText(key)} ${seconds === undefined ? 'does not expire' : `expires in ${formatInterval(1000 * seconds)}`}.`
  return (
    <FormDialog
      title="When shall this key expire?"
      action={typed === undefined ? 'Keep the expiry' : text.trim() === '' ? 'Never expire' : 'Set the expiry'}
      conflict={conflict}
      onClose={() => onEnd(false)}
      // The time that is shown at first is rounded, and so is not written back.
      onSubmit={async () => (typed === undefined ? onEnd(false) : commit(write, done))}
    >
      <DurationField hint="Leave it empty for never." value={text} onChange={setTyped} />
    </FormDialog>
  )
}

export function DeleteKey(props: EditProps): JSX.Element {
  const {
    database,
    open: { key },
    began,
    onEnd
  } = props
  // Asks once, because a key that changes constantly could otherwise never be deleted.
  const { conflict, commit } = useEdit(props, {
    noun: 'key',
    identify: ({ stored }) => stored?.revision,
    asksOnce: true
  })
  const write = ({ stored }: Seen): Promise<boolean> =>
    database.delete(key, stored?.revision === began.stored?.revision ? stored?.revision : undefined)
  return (
    <FormDialog
      title="Delete this key?"
      action="Delete"
      kind="danger"
      conflict={conflict}
      onClose={() => onEnd(false)}
      onSubmit={() => commit(write, `Deleted ${keyText(key)}.`)}
    >
      <p>
        <bdi class="mono">{keyText(key)}</bdi> and its value cannot be brought back.
      </p>
    </FormDialog>
  )
}

interface NewProps {
  readonly database: DatabaseClient
  /** The initial text of the new key's name. */
  readonly prefix: Bytes
  readonly mayWrite: (key: Bytes) => boolean
  readonly onSaved: (key: Bytes) => void
  readonly onOpen: (key: Bytes) => void
  readonly onCancel: () => void
}

export function NewKey({ database, prefix, mayWrite, onSaved, onOpen, onCancel }: NewProps): JSX.Element {
  const [text, setText] = useState(keyText(prefix))
  const [rejected, setRejected] = useState<{ key: Bytes; why: string; exists?: boolean }>()
  const [type, setType] = useState<CollectionType | 'string'>('string')
  const [name, setName] = useState('')
  const [expiry, setExpiry] = useState('')
  const key = parseKey(text)
  const kind = type === 'string' ? undefined : KINDS[type]
  const create = async (value: Bytes, seconds = parseSeconds(expiry)): Promise<boolean> => {
    if (kind === undefined) return database.set(key, undefined, value, seconds)
    const commands = [kind.add(key, { name: parseKey(name), value }), ...(seconds ? [expiring(key, seconds)] : [])]
    return (await database.write(commands, { key, exists: false })).replies !== undefined
  }
  const save = async (value: Bytes): Promise<void> => {
    if (key.length > KEY_BYTES_MAX)
      return setRejected({ key, why: `This key has ${key.length} bytes, and a key can have at most ${KEY_BYTES_MAX}.` })
    if (!mayWrite(key)) return setRejected({ key, why: 'Your token may not write this key.' })
    if (!(await create(value)))
      return setRejected({ key, why: 'This key exists already, and was left as it is.', exists: true })
    announce(`Saved ${keyText(key)}.`)
    onSaved(key)
  }
  return (
    <ValueForm
      value={NO_BYTES}
      format="text"
      foot={<DurationField hint="Leave it empty for never." value={expiry} onChange={setExpiry} />}
      onSave={save}
      onCancel={onCancel}
    >
      <BytesField label="Key" text={text} onChange={setText} />
      <SelectField
        label="Type"
        hint={kind && `It begins with one ${kind.noun}.`}
        options={[['string', 'Plain value'], ...KIND_TITLES]}
        value={type}
        onChange={(chosen) => setType(chosen as typeof type)}
      />
      {kind?.nameLabel !== undefined && <BytesField label={kind.nameLabel} text={name} onChange={setName} />}
      {rejected?.key === key && (
        <Notice tone="critical">
          <p>{rejected.why}</p>
          {rejected.exists === true && (
            <Button
              onClick={() => {
                onOpen(key)
              }}
            >
              Open it
            </Button>
          )}
        </Notice>
      )}
    </ValueForm>
  )
}
