import type { JSX } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { asApiError, useStore } from '../api/index.ts'
import {
  Button,
  type Column,
  ErrorNotice,
  formatIfTimestamp,
  PageButtons,
  Table,
  Select,
  Dialog
} from '../parts/index.ts'
import { type Bytes, keyText, NO_BYTES, parseKey, slice } from './bytes.ts'
import type { Element, Elements, Kind, Reply } from './collections.ts'
import { ConsumerGroups } from './consumer-groups.tsx'
import type { DatabaseClient, Stored } from './database-client.ts'
import { ValueView } from './value.tsx'
import { createReader } from './reader.ts'
import type { Reader } from './reader.ts'

const PAGE_ELEMENT_COUNT = 50
/** The most characters, and the most fields of a stream entry, that a table cell shows. */
const CELL_MAX = { characters: 160, fields: 100 } as const

/** @param hasLines whether line breaks are shown as such, and not escaped */
export function shortText(bytes: Bytes, hasLines = false): string {
  // Formats only as many bytes as the cell can show: a character has at most 4.
  const escaped = keyText(slice(bytes, 0, 4 * (CELL_MAX.characters + 1)))
  const text = hasLines ? escaped.replaceAll(/(?:\\x0d)?\\x0a/g, '\n') : escaped
  return text.length > CELL_MAX.characters ? `${text.slice(0, CELL_MAX.characters)}…` : text
}

interface Props {
  readonly database: DatabaseClient
  readonly name: Bytes
  readonly kind: Kind
  /**
   * The key as last read from the cluster. Each read creates a new object, which makes this component reload the
   * collection's elements.
   */
  readonly stored: Stored
  readonly mayWrite: boolean
  /** The buttons that act on the key, not on an element. */
  readonly actions: JSX.Element
  /** Set while a form takes its place. It keeps its page meanwhile. */
  readonly isHidden: boolean
  /** Begins to edit or remove an element, or to add one. */
  readonly onBegin: (what: 'element' | 'remove', element?: Element) => void
}

/**
 * Which elements the user wants to see: a page, given by the cursors of all pages up to and including it, or else a
 * single element that the user has searched for.
 */
interface Wanted {
  readonly places: readonly string[]
  readonly isReversed: boolean
  readonly found?: Bytes
}

/** A loaded page of a collection's elements. */
type Loaded = Elements & { readonly wanted: Wanted; readonly count: number }

const firstPage = (isReversed: boolean): Wanted => ({ places: ['0'], isReversed })

async function load({ database, name, kind }: Props, wanted: Wanted): Promise<Loaded> {
  const place = wanted.places.at(-1) ?? '0'
  for (let size = PAGE_ELEMENT_COUNT; ; size = Math.floor(size / 4)) {
    const [command, elementsOf] =
      wanted.found === undefined ? kind.page(name, place, size, wanted.isReversed) : kind.find(name, wanted.found)
    try {
      const [count, reply] = (await database.run([[kind.counter, name], command])) as [number, Reply]
      return { ...elementsOf(reply, count), wanted, count }
    } catch (thrown) {
      // Retries with a smaller page, because large elements can exceed the reply size limit.
      if (asApiError(thrown).code !== 'bad_request' || size < 4) throw thrown
    }
  }
}

/**
 * Loads the wanted elements, and reloads them whenever the key is read again. The previous elements stay visible during
 * a reload and after an error.
 */
function useElements(props: Props, wanted: Wanted): Reader<Loaded>['state']['value'] {
  const latest = useRef({ props, wanted })
  latest.current = { props, wanted }
  const { state, reread } = useMemo(() => createReader(() => load(latest.current.props, latest.current.wanted)), [])
  useEffect(() => {
    void reread()
  }, [props.stored, wanted])
  return useStore(state)
}

/** Shows one page of a collection. Only that page is read, so the collection may have any size. */
export function CollectionView(props: Props): JSX.Element | null {
  const { database, name, kind, mayWrite, isHidden, actions, onBegin } = props
  const [wanted, setWanted] = useState(firstPage(kind.isReversedByDefault === true))
  const { stored: loaded, error } = useElements(props, wanted)
  const [fullValue, setFullValue] = useState<Bytes>()
  if (isHidden) return null
  const [nameTitle, valueTitle] = kind.columns
  const cell = (bytes: Bytes): JSX.Element => <Cell bytes={bytes} onShow={setFullValue} />
  const columns: Array<Column<Element>> = [
    ...(nameTitle === undefined ? [] : [{ title: nameTitle, cell: (element: Element) => cell(element.name) }]),
    {
      title: valueTitle,
      cell: ({ value, fields }) => (fields === undefined ? cell(value) : <Fields fields={fields} cell={cell} />)
    }
  ]
  const buttons = (element: Element): JSX.Element => (
    <div class="nowrap">
      {kind.change !== undefined && (
        <Button kind="quiet" onClick={() => onBegin('element', element)}>
          Edit
        </Button>
      )}
      <Button kind="quiet" onClick={() => onBegin('remove', element)}>
        Remove
      </Button>
    </div>
  )
  if (mayWrite) columns.push({ title: 'Actions', cell: buttons, isNumber: true })
  return (
    <>
      <div class="row keys-between">
        <div class="row">
          <Find
            label={kind.findLabel}
            found={wanted.found}
            onFind={(found) =>
              setWanted(found === '' ? firstPage(wanted.isReversed) : { ...wanted, places: [], found })
            }
          />
          {kind.orders !== undefined && wanted.found === undefined && (
            <Select
              aria-label="Element order"
              options={[...kind.orders.entries()]}
              value={Number(wanted.isReversed)}
              onChange={(order) => setWanted(firstPage(order === '1'))}
            />
          )}
        </div>
        {mayWrite && (
          <div class="row keys-actions">
            {actions}
            <Button kind="primary" onClick={() => onBegin('element')}>
              Add
            </Button>
          </div>
        )}
      </div>
      <ErrorNotice error={error} />
      {loaded !== undefined && (
        <div class="keys-elements">
          <Table
            label="Elements"
            columns={columns}
            rows={loaded.elements}
            keyOf={(element) => loaded.elements.indexOf(element)}
            empty={loaded.wanted.found === undefined ? 'There is nothing here.' : `There is no such ${kind.noun}.`}
          />
          <Pager {...loaded} onTurn={setWanted} />
        </div>
      )}
      {props.stored.type === 'stream' && <ConsumerGroups database={database} name={name} />}
      {fullValue !== undefined && <ValueDialog value={fullValue} onClose={() => setFullValue(undefined)} />}
    </>
  )
}

export function ValueDialog({ value, onClose }: { readonly value: Bytes; readonly onClose: () => void }): JSX.Element {
  return (
    <Dialog title="The complete value" onClose={onClose}>
      <ValueView value={value} label="Value" />
      <div class="row end">
        <Button onClick={onClose}>Close</Button>
      </div>
    </Dialog>
  )
}

/** The beginning of a value, and a button that calls `onShow` if there is more. */
export function Cell({
  bytes,
  hasLines,
  onShow
}: {
  readonly bytes: Bytes
  readonly hasLines?: boolean
  readonly onShow: (bytes: Bytes) => void
}): JSX.Element {
  if (bytes === '') return <i class="muted">empty</i>
  const text = shortText(bytes, hasLines)
  const date = formatIfTimestamp(text)
  return (
    <>
      <bdi class="mono">{text}</bdi>
      {date !== undefined && (
        <>
          {' '}
          <small class="muted nowrap">{date}</small>
        </>
      )}
      {text.length > CELL_MAX.characters && (
        <Button kind="quiet" onClick={() => onShow(bytes)}>
          Show all
        </Button>
      )}
    </>
  )
}

function Fields({ fields, cell }: { fields: readonly Element[]; cell: (bytes: Bytes) => JSX.Element }): JSX.Element {
  return (
    <>
      {fields.slice(0, CELL_MAX.fields).map(({ name, value }) => (
        <div>
          <span class="muted">{cell(name)}:</span> {cell(value)}
        </div>
      ))}
      {fields.length > CELL_MAX.fields && <i class="muted">and {fields.length - CELL_MAX.fields} more</i>}
    </>
  )
}

interface FindProps {
  readonly label: string
  readonly found: Bytes | undefined
  readonly onFind: (bytes: Bytes) => void
}

function Find({ label, found = NO_BYTES, onFind }: FindProps): JSX.Element {
  const [text, setText] = useState(() => keyText(found))
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault()
        onFind(parseKey(text))
      }}
    >
      <input
        type="search"
        class="mono"
        aria-label={label}
        placeholder={label}
        value={text}
        onInput={({ currentTarget: { value } }) => {
          setText(value)
          if (value === '') onFind(NO_BYTES)
        }}
      />
    </form>
  )
}

function Pager({ wanted, elements, count, next, onTurn }: Loaded & { onTurn: (to: Wanted) => void }): JSX.Element {
  const { places } = wanted
  return (
    <div class="row keys-between">
      <small class="muted" role="status">
        {places.length > 1 && `Page ${places.length}: `}
        {elements.length} of {count.toLocaleString('en')}
      </small>
      <PageButtons cursors={places} next={next} onTurn={(turned) => onTurn({ ...wanted, places: turned })} />
    </div>
  )
}
