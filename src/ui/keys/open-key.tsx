import type { JSX, ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useClusterTime, useStore } from '../api/index.ts'
import { Badge, Button, download, formatBytes, formatDate, formatDuration, ErrorNotice } from '../parts/index.ts'
import { type Bytes, toArray } from './bytes.ts'
import { CollectionView } from './collection.tsx'
import { type Element, KINDS } from './collections.ts'
import type { DatabaseClient, Stored } from './database-client.ts'
import { EditElement, RemoveElement } from './edit-element.tsx'
import { DeleteKey, EditExpiry, EditValue } from './edit-key.tsx'
import type { OpenKey } from './use-keys.ts'
import { ValueView } from './value.tsx'
import type { Format } from './values.ts'

interface Props {
  readonly database: DatabaseClient
  readonly open: OpenKey
  readonly mayWrite: boolean
  readonly refresh: () => Promise<void>
  readonly onDeleted: () => void
  /** Called after an edit, when the form that had the focus is gone. */
  readonly onEdited: () => void
}

const EDITORS = { value: EditValue, element: EditElement, remove: RemoveElement, expiry: EditExpiry, delete: DeleteKey }

interface Doing {
  readonly what: keyof typeof EDITORS
  readonly began: { readonly stored: Stored; readonly element: Element | undefined }
  readonly format: Format
}

/** Displays a key with buttons to change it. An editor stays open whatever becomes of the key. */
export function OpenKeyView({ database, open, mayWrite, refresh, onDeleted, onEdited }: Props): JSX.Element {
  const { isRead, stored, error } = useStore(open.state)
  const [doing, setDoing] = useState<Doing>()
  const begin = (what: Doing['what'], element?: Element, format: Format = 'text'): void =>
    setDoing(stored && { what, began: { stored, element }, format })
  const isForm = doing?.what === 'value' || doing?.what === 'element'
  const onEnd = (isWritten: boolean): void => {
    setDoing(undefined)
    if (isWritten && doing?.what === 'delete') onDeleted()
    else if (isForm || (isWritten && doing?.what === 'remove')) onEdited()
  }
  const keyActions = (
    <>
      <Button onClick={() => begin('expiry')}>Expiry</Button>
      <Button onClick={() => begin('delete')}>Delete</Button>
    </>
  )
  const actions = (value: Bytes, format: Format): JSX.Element => (
    <div class="row keys-actions">
      <Button kind="quiet" onClick={() => downloadValue(open.key, value)}>
        Download
      </Button>
      {mayWrite && keyActions}
      {mayWrite && (
        <Button kind="primary" onClick={() => begin('value', undefined, format)}>
          Edit
        </Button>
      )}
    </div>
  )
  const Editor = EDITORS[doing?.what ?? 'value']
  return (
    <>
      <ErrorNotice error={error} />
      {stored !== undefined && <Facts stored={stored} open={open} mayWrite={mayWrite} />}
      {stored?.type !== undefined ? (
        <CollectionView
          key={stored.type}
          database={database}
          name={open.key}
          kind={KINDS[stored.type]}
          stored={stored}
          mayWrite={mayWrite}
          isHidden={isForm}
          actions={keyActions}
          onBegin={begin}
        />
      ) : isForm ? undefined : stored !== undefined ? (
        <ValueView value={stored.value} label="Value" actions={(format) => actions(stored.value, format)} />
      ) : (
        (isRead || error === undefined) && (
          <p class="empty" role="status">
            {isRead ? 'There is no such key. It may have been deleted, or have expired.' : 'Reading…'}
          </p>
        )
      )}
      {doing !== undefined && (
        <Editor {...{ ...doing, database, open, refresh, onEnd }} kind={KINDS[doing.began.stored.type ?? 'hash']} />
      )}
    </>
  )
}

function Facts({ stored, open, mayWrite }: Pick<Props, 'open' | 'mayWrite'> & { stored: Stored }): JSX.Element {
  const { value, type, revision, expiresAt } = stored
  const fact = (title: string, content: ComponentChildren): JSX.Element => (
    <div>
      <dt>{title}</dt>
      <dd>{content}</dd>
    </div>
  )
  return (
    <dl class="keys-facts">
      {type === undefined ? fact('Size', formatBytes(value.length)) : fact('Type', KINDS[type].title)}
      {fact('Revision', revision)}
      {fact('Expires', expiresAt === undefined ? 'never' : <Countdown atMs={expiresAt} onEnd={open.reread} />)}
      {!mayWrite && fact('Your token', <Badge>may only read</Badge>)}
    </dl>
  )
}

/**
 * Shows the time left until a key expires at `atMs`. From then on it calls `onEnd` every second, so that the caller can
 * find out whether the key has expired or its expiry was extended.
 */
function Countdown({ atMs, onEnd }: { readonly atMs: number; readonly onEnd: () => Promise<void> }): JSX.Element {
  const nowMs = useClusterTime()
  useEffect(() => {
    if (nowMs >= atMs) void onEnd()
  }, [nowMs])
  return (
    <>
      <span role="timer">in {formatDuration(Math.max(0, atMs - nowMs))}</span>{' '}
      <small class="muted">{formatDate(atMs)}</small>
    </>
  )
}

function downloadValue(key: Bytes, value: Bytes): void {
  const name = key.replace(/[^\w.-]+/g, '_').slice(-100)
  download(name.replace(/^\.+/, '_'), new Blob([toArray(value)], { type: 'application/octet-stream' }))
}
