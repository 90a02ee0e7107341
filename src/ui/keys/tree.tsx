import type { JSX, Ref } from 'preact'
import { useEffect, useId, useRef, useState } from 'preact/hooks'
import { asApiError, useStore } from '../api/index.ts'
import { ErrorNotice } from '../parts/index.ts'
import { type Bytes, keyText } from './bytes.ts'
import { type Entry, type KeyTree, PAGE_ENTRY_COUNT, type Row, rowId } from './key-tree.ts'

interface TreeProps {
  /** The matches of a search have no folders to open or close. */
  readonly tree: Pick<KeyTree, 'rows' | 'turn'> & Partial<Pick<KeyTree, 'open' | 'close'>>
  readonly openKey: Bytes | undefined
  readonly empty: string
  readonly treeRef: Ref<HTMLUListElement>
  readonly linkOf: (key: Bytes) => string
  /** Called when the user opens a key. `movesFocus` is true if that was done with Enter. */
  readonly onOpenKey: (key: Bytes, movesFocus: boolean) => void
  /**
   * Called with the key prefix of the current folder: the selected row if it is a folder, otherwise the folder that
   * contains it.
   */
  readonly onFolder: (prefix: Bytes) => void
}

const LABELS = {
  previous: 'Earlier keys',
  next: `Next ${PAGE_ENTRY_COUNT}`,
  loading: 'Reading…',
  failed: 'Not read. Try again'
}
/** By how many rows each key moves. */
const KEY_STEPS: Readonly<Record<string, number>> = {
  ArrowDown: 1,
  ArrowUp: -1,
  PageDown: 10,
  PageUp: -10,
  Home: -Infinity,
  End: Infinity
}

/**
 * The key tree, following the "tree view" pattern of the ARIA Authoring Practices. The focus stays on the tree, and
 * `aria-activedescendant` names the current row. Rows do not get the focus, because a row can be deleted at any time,
 * and the focus would be lost with it.
 */
export function Tree({ tree, openKey, empty, treeRef, linkOf, onOpenKey, onFolder }: TreeProps): JSX.Element {
  const rows = useStore(tree.rows)
  const id = useId()
  const [active, setActive] = useState({ id: '', index: 0 })
  const found = rows.findIndex((row) => row.id === active.id)
  const index = found === -1 ? Math.min(active.index, rows.length - 1) : found
  // Derive the DOM id from the row, not its index, so that adding or removing other rows does not make a screen reader
  // announce the active row again.
  const elementId = (row: Row | undefined): string | undefined => row && `${id}-${btoa(row.id)}`
  const isMoved = useRef(false)
  useEffect(() => {
    if (isMoved.current) document.getElementById(elementId(rows[index]) ?? '')?.scrollIntoView({ block: 'nearest' })
  }, [active])
  // Moves to the open key once it is listed, as after a link to it.
  const openRow = rows.find((row) => row.kind === 'key' && row.entry.key === openKey)
  useEffect(() => {
    if (openRow !== undefined) moveTo(rows.indexOf(openRow))
  }, [openRow?.id])

  const moveTo = (to: number): void => {
    const row = rows[Math.max(0, Math.min(rows.length - 1, to))]
    if (row === undefined) return
    isMoved.current = true
    setActive({ id: row.id, index: rows.indexOf(row) })
    onFolder(row.kind === 'folder' ? row.entry.key : row.folder)
  }
  const use = (row: Row, movesFocus: boolean): void => {
    moveTo(rows.indexOf(row))
    if (row.kind === 'key') onOpenKey(row.entry.key, movesFocus)
    else if (row.kind === 'folder' && row.isOpen) tree.close?.(row.entry.key)
    else if (row.kind === 'folder') void tree.open?.(row.entry.key)
    else if (row.kind !== 'loading') {
      void tree.turn(row.folder, row.kind === 'failed' ? 'same' : row.kind)
      setActive({ id: '', index: rows.findIndex((other) => other.folder === row.folder) })
    }
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    const row = rows[index]
    if (row === undefined || event.ctrlKey || event.metaKey || event.altKey) return
    const wanted = actionForKey(event.key, rows, row)
    if (wanted === undefined) return
    event.preventDefault()
    if (wanted === 'use') use(row, event.key === 'Enter')
    else moveTo(wanted)
  }
  const renderRow = (row: Row, at: number): JSX.Element => (
    <li
      key={row.id}
      id={elementId(row)}
      role="treeitem"
      class={'entry' in row ? undefined : `keys-${row.kind}`}
      aria-level={row.depth + 1}
      aria-expanded={row.kind === 'folder' ? row.isOpen : undefined}
      aria-selected={row === openRow}
      data-active={at === index}
      style={{ '--depth': Math.min(row.depth, 8) }}
      onClick={(event) => {
        if (event.ctrlKey || event.metaKey || event.shiftKey) return // the browser opens the link elsewhere
        event.preventDefault()
        ;(event.target as Element).closest('ul')?.focus()
        use(row, false)
      }}
    >
      {'entry' in row ? renderEntry(row.entry, row.name, linkOf) : LABELS[row.kind]}
    </li>
  )

  const failed = rows.find((row) => row.kind === 'failed')
  return (
    <>
      {failed?.kind === 'failed' && <ErrorNotice error={asApiError(failed.error)} />}
      {rows.length === 0 && <p class="empty">{empty}</p>}
      <ul
        ref={treeRef}
        class="keys-tree"
        role="tree"
        aria-label="Keys"
        tabIndex={0}
        hidden={rows.length === 0}
        aria-activedescendant={elementId(rows[index])}
        onKeyDown={onKeyDown}
      >
        {rows.map(renderRow)}
      </ul>
    </>
  )
}

/** Maps a key press to an action: `use` to activate the row, a row index to move to, or undefined for none. */
function actionForKey(key: string, rows: readonly Row[], row: Row): 'use' | number | undefined {
  const index = rows.indexOf(row)
  const isOpen = row.kind === 'folder' && row.isOpen
  const step = KEY_STEPS[key]
  if (step !== undefined) return index + step
  if (key === 'Enter' || key === ' ') return 'use'
  if (key === 'ArrowRight') return isOpen ? index + 1 : row.kind === 'folder' ? 'use' : index
  if (key === 'ArrowLeft')
    return isOpen ? 'use' : row.depth === 0 ? index : rows.findIndex(({ id }) => id === rowId('folder', row.folder))
  if (key.length !== 1) return undefined
  const match = [...rows.slice(index + 1), ...rows].find(
    (other) => 'name' in other && keyText(other.name).toLowerCase().startsWith(key.toLowerCase())
  )
  return match && rows.indexOf(match)
}

function renderEntry(entry: Entry, name: Bytes, linkOf: TreeProps['linkOf']): JSX.Element {
  const { key, isFolder, isChanged, type, revision, expiresAt } = entry
  return (
    <>
      <svg class="icon" viewBox="0 0 20 20" aria-hidden="true">
        {isFolder ? <path d="M8 6l4 4-4 4" /> : <circle cx="10" cy="10" r="1.2" />}
      </svg>
      <a {...(isFolder ? {} : { href: linkOf(key), tabIndex: -1 })}>
        <bdi class="mono">{keyText(name)}</bdi>
      </a>
      {isChanged === true && <span key={revision} class="keys-pulse" />}
      {type !== undefined && <small class="muted">{type}</small>}
      {expiresAt !== undefined && (
        <svg class="icon" viewBox="0 0 20 20" role="img">
          <title>expires</title>
          <circle cx="10" cy="10" r="5.5" />
          <path d="M10 7.5V10l1.8 1.2" />
        </svg>
      )}
    </>
  )
}
