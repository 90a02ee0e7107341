import type { ComponentProps, JSX, RefObject } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { type TokenPermissions, hashFor, mayLeave, navigate, useJson, useLocation } from '../api/index.ts'
import { Badge, Button, Card, type Tone, pluralize, formatBytes, Cards, TextNotice, Toggle } from '../parts/index.ts'
import { type Bytes, NO_BYTES, keyText } from './bytes.ts'
import { DatabaseClient } from './database-client.ts'
import { type DatabaseSize, describeOtherDatabases, useDatabases, withPermissions } from './databases.tsx'
import { DeletePrefix } from './delete-prefix.tsx'
import { NewKey } from './edit-key.tsx'
import { Finder, type KeysLocation, parametersFor, parseLocation } from './finder.tsx'
import type { Liveness } from './live-changes.ts'
import { OpenKeyView } from './open-key.tsx'
import { type Scope, allows, scopesOf } from './permissions.ts'
import { SearchProgress, useSearch } from './search.tsx'
import { Tree } from './tree.tsx'
import { useKeys } from './use-keys.ts'

const LIVENESS: Readonly<Record<Liveness | 'paused', readonly [Tone, string]>> = {
  connecting: ['info', 'Connecting'],
  live: ['ok', 'Live'],
  flooded: ['warning', 'Busy: read every few seconds'],
  broken: ['warning', 'Reconnecting'],
  paused: ['info', 'Paused']
}
const TOTALS_MS = 5000

type Totals = { readonly keys: number; readonly bytes: number }

export const KeysView = withPermissions(Keys)

function Keys({ permissions }: { readonly permissions: TokenPermissions }): JSX.Element {
  const place = parseLocation(useLocation().parameters, permissions)
  const { db, prefix, pattern, type, isReversed, separators, key } = place
  const database = useMemo(() => new DatabaseClient(db), [db])
  const may =
    (right: 'read' | 'write', kind: Scope['kind']) =>
    (bytes: Bytes): boolean =>
      allows(permissions, right, db, { kind, bytes })
  const [isPaused, setPaused] = useState(false)
  const [doing, setDoing] = useState<'new' | 'delete'>()
  useLayoutEffect(() => {
    setDoing(undefined)
  }, [db, key]) // closes the form, also after back or forward navigation
  const isSearch = pattern !== '' || type !== undefined
  const [search, restartSearch] = useSearch(database, isSearch ? { prefix, pattern, type, isReversed } : undefined)
  const readable = {
    prefix: !isSearch && may('read', 'prefix')(prefix) ? prefix : undefined,
    key: key !== undefined && may('read', 'key')(key) ? key : undefined
  }
  const { tree, open, liveness, refresh: reread } = useKeys({ database, separators, isReversed, isPaused, ...readable })
  const shown = search ?? tree
  const [tone, livenessText] = LIVENESS[isPaused ? 'paused' : liveness]
  const { databases, reload: reloadDatabases } = useDatabases(isPaused)
  const mayCount = may('read', 'prefix')(NO_BYTES)
  const totals = useJson<Totals>(mayCount ? `/v1/databases/${db}` : undefined, isPaused ? Infinity : TOTALS_MS)
  const refresh = (): Promise<void> => {
    totals.reload()
    reloadDatabases()
    return reread()
  }
  /** Reloads the open key after a change. Does not wait for the tree, which may take a hundred scans. */
  const refreshKey = async (): Promise<void> => {
    void refresh()
    await open?.reread()
  }
  // Holds the prefix of the tree's current folder. It is a mutable object instead of component state, because it only
  // supplies a default for the forms, and so needs no re-render when it changes.
  const folder = useMemo(() => ({ prefix }), [db, prefix, separators])
  const { treeRef, headingRef, focus } = useFocus(key, doing === 'new')

  const hashOf = (to: Partial<KeysLocation>): string => hashFor('keys', parametersFor({ ...place, ...to }, permissions))
  const show = (to: Partial<KeysLocation>): void => {
    const hash = hashOf(to)
    if (!('key' in to)) return navigate(hash, { replaces: true }) // typing a prefix adds no history entry
    setDoing(undefined)
    navigate(hash)
  }
  const go = (to: Partial<KeysLocation>): void => {
    if (!('key' in to) || (to.key === key && to.db === undefined && doing !== 'new') || mayLeave()) show(to)
  }
  const close = (): void => {
    focus('tree')
    show({ key: undefined })
  }
  const saved = (key: Bytes): void => {
    focus('heading')
    show({ key })
    restartSearch()
    void refresh().then(() => tree?.reveal(key))
  }
  const openKey = (key: Bytes, movesFocus: boolean): void => {
    if (movesFocus) focus('heading')
    go({ key })
  }
  const hasPanel = doing === 'new' || key !== undefined
  return (
    <Cards class={`keys-view ${hasPanel ? 'keys-with-panel' : ''}`}>
      <Finder place={place} permissions={permissions} databases={databases} go={go} />
      <Card
        title={`Database ${db}`}
        class="keys-list"
        actions={
          (tree !== undefined || isPaused) && (
            <>
              <Badge tone={tone}>{livenessText}</Badge>
              <Toggle isOn={isPaused} labels={['Pause', 'Resume']} onChange={setPaused} />
            </>
          )
        }
      >
        {mayCount && (
          <small class="muted keys-totals">
            {totals.error !== undefined
              ? 'The number of keys is not known.'
              : totals.data && `${pluralize(totals.data.keys, 'key')}, ${formatBytes(totals.data.bytes)}`}
          </small>
        )}
        {search && <SearchProgress search={search} onRestart={restartSearch} />}
        {shown === undefined ? (
          <TextNotice>
            Your token may not list {prefix === '' ? 'all keys' : 'the keys with this prefix'} in database {db}.
          </TextNotice>
        ) : (
          <Tree
            key={`${db} ${prefix} ${pattern} ${type} ${isReversed}`}
            tree={shown}
            openKey={key}
            treeRef={treeRef}
            empty={explainEmpty(place, databases)}
            onFolder={(at) => {
              folder.prefix = at
            }}
            linkOf={(key) => hashOf({ key })}
            onOpenKey={openKey}
          />
        )}
        {scopesOf(permissions, 'write').length > 0 && (
          <div class="row keys-between">
            <Button
              onClick={() => {
                if (doing !== 'new' && mayLeave()) setDoing('new')
              }}
            >
              New key
            </Button>
            {/* Below the matches of a search, this button would seem to delete only those. */}
            {!isSearch && (
              <Button
                kind="quiet"
                onClick={() => {
                  if (doing !== 'new' || mayLeave()) setDoing('delete')
                }}
              >
                Delete by prefix
              </Button>
            )}
          </div>
        )}
      </Card>
      <Panel
        headingRef={headingRef}
        title={doing === 'new' ? 'New key' : key && <bdi class="mono">{keyText(key)}</bdi>}
        onClose={() => {
          if (mayLeave()) close()
        }}
      >
        {doing === 'new' ? (
          <NewKey
            database={database}
            prefix={folder.prefix}
            mayWrite={may('write', 'key')}
            onSaved={saved}
            onOpen={(key) => {
              openKey(key, true)
            }}
            onCancel={close}
          />
        ) : open === undefined ? (
          <TextNotice>Your token may not read this key.</TextNotice>
        ) : (
          <OpenKeyView
            key={`${db} ${key}`}
            database={database}
            open={open}
            mayWrite={may('write', 'key')(open.key)}
            refresh={refreshKey}
            onDeleted={() => {
              search?.remove(open.key)
              close()
            }}
            onEdited={() => {
              focus('heading')
            }}
          />
        )}
      </Panel>
      {doing === 'delete' && (
        <DeletePrefix
          database={database}
          prefix={folder.prefix}
          mayWrite={may('write', 'prefix')}
          onChanged={() => {
            void refresh()
          }}
          onClose={() => {
            setDoing(undefined)
          }}
        />
      )}
    </Cards>
  )
}

function explainEmpty({ db, prefix, pattern, type }: KeysLocation, databases: readonly DatabaseSize[]): string {
  if (pattern === '' && type === undefined)
    return prefix === ''
      ? `This database has no keys. ${describeOtherDatabases(databases, db)}`
      : 'No key has this prefix.'
  const hint = pattern === '' || pattern.includes('*') ? '' : ` To match a part of a key, write *${keyText(pattern)}*.`
  return `No matches${prefix === '' ? '' : ' with this prefix'}.${hint}`
}

/**
 * Returns `focus`, which moves the keyboard focus to the key tree or to the open key's heading after the next render,
 * and the refs for those two elements. On a phone, where an open key hides the tree, the focus also moves
 * automatically.
 */
function useFocus(
  key: Bytes | undefined,
  isNew: boolean
): {
  treeRef: RefObject<HTMLUListElement | null>
  headingRef: RefObject<HTMLHeadingElement | null>
  focus: (on: 'tree' | 'heading') => void
} {
  const treeRef = useRef<HTMLUListElement>(null)
  const headingRef = useRef<HTMLHeadingElement>(null)
  const [wanted, setWanted] = useState<'tree' | 'heading'>()
  useEffect(() => {
    const target = wanted === 'tree' ? treeRef.current : headingRef.current
    if (wanted === 'tree' ? key !== undefined || isNew : key === undefined || isNew) return
    if (wanted === undefined && treeRef.current?.offsetParent !== null) return
    ;(target?.hidden === false ? target : document.querySelector<HTMLElement>('.keys-finder input'))?.focus()
    setWanted(undefined)
  }, [wanted, key, isNew])
  return { treeRef, headingRef, focus: setWanted }
}

function Panel({ onClose, ...card }: ComponentProps<typeof Card> & { readonly onClose: () => void }): JSX.Element {
  if (card.title === undefined)
    return (
      <div class="card keys-panel keys-no-key">
        <p class="empty">Choose a key to read its value.</p>
      </div>
    )
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === 'Escape' && (event.target as Element).closest('dialog') === null) onClose()
  }
  const close = (
    <Button kind="quiet" onClick={onClose}>
      Close
    </Button>
  )
  return <Card {...card} class="keys-panel" actions={close} onKeyDown={onKeyDown} />
}
