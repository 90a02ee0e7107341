/** The forms that add, edit and remove one element of a collection. */
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { FormDialog } from '../parts/index.ts'
import { type Bytes, keyText, NO_BYTES, parseKey } from './bytes.ts'
import { shortText } from './collection.tsx'
import { type Element, type Kind, KINDS } from './collections.ts'
import { type EditProps, type Seen, type Subject, useEdit } from './edit.tsx'
import { BytesField, ValueForm } from './edit-key.tsx'
import { ValueView } from './value.tsx'
import { detectFormats } from './values.ts'

type Props = EditProps & { readonly kind: Kind }

function useElementSubject({ database, open: { key }, began: { element: first }, kind }: Props): Subject {
  // A list's element is followed to another index only if no other has its value, neither at first nor later.
  const locate = async ({ value }: Element): Promise<Bytes | undefined> => {
    const [indexes] = (await database.run([['LPOS', key, value, 'COUNT', 2]]).catch(() => [[]])) as [number[]]
    return indexes.length === 1 ? (String(indexes[0]) as Bytes) : undefined
  }
  const firstIndex = useMemo(() => (kind.isPositional && first ? locate(first) : undefined), [])
  const isOfKind = ({ stored }: Seen): boolean => stored?.type !== undefined && KINDS[stored.type] === kind
  return {
    noun: first === undefined ? kind.title.toLowerCase() : kind.noun,
    identify: (seen) =>
      first === undefined
        ? (isOfKind(seen) && kind.title) || undefined
        : seen.element && `${kind.isPositional ? '' : seen.element.name} ${seen.element.value}`,
    async readElement(stored, seen) {
      if (!isOfKind({ stored })) return undefined
      const movedTo = seen === first && (await firstIndex) === seen.name ? await locate(seen) : undefined
      const [command, parse] = kind.find(key, movedTo ?? (kind.noun === 'member' ? seen.value : seen.name))
      return parse((await database.run([command]))[0] ?? null, 0).elements[0]
    },
    show: (_stored, element) =>
      element && (
        <>
          {kind.nameLabel === 'Score' && <p>Score {element.name}</p>}
          <ValueView value={element.value} label="Stored value" />
        </>
      )
  }
}

/** Edits the element of `began`, or adds one if there is none. */
export function EditElement(props: Props): JSX.Element {
  const { database, open, began, kind, onEnd } = props
  const { noun, nameLabel } = kind
  const { name, value } = began.element ?? { name: NO_BYTES, value: NO_BYTES }
  const isNew = began.element === undefined
  const { conflict, commit } = useEdit(props, useElementSubject(props), true)
  const [text, setText] = useState(() => keyText(name))
  const write = async ({ stored, element }: Seen, after: Element): Promise<boolean> => {
    const commands = element === undefined ? [kind.add(open.key, after)] : kind.change!(open.key, element, after)
    const result = await database.write(commands, { key: open.key, exists: stored !== undefined })
    // The first command of a change expects the old element, and a later one that its new name is free.
    const isTaken = result.replies === undefined ? result.unexpected > 0 : !element && result.replies[0] === 0
    if (isTaken) throw new Error(`This ${noun} exists already, and was left as it is.`)
    return result.replies !== undefined
  }
  const hasInput = nameLabel !== undefined && (isNew || nameLabel === 'Score')
  return (
    <ValueForm
      value={value}
      format={detectFormats(value)[0]}
      conflict={conflict}
      onSave={(value) =>
        commit((seen) => write(seen, { name: parseKey(text), value }), `${isNew ? 'Added' : 'Saved'} the ${noun}.`)
      }
      onCancel={() => onEnd(false)}
    >
      <h3>
        {isNew ? 'New' : 'Edit the'} {noun} {!hasInput && <bdi class="mono">{shortText(name)}</bdi>}
      </h3>
      {hasInput && <BytesField label={nameLabel} text={text} onChange={setText} />}
    </ValueForm>
  )
}

export function RemoveElement(props: Props): JSX.Element {
  const { database, open, kind, onEnd } = props
  const { seen, conflict, commit } = useEdit(props, useElementSubject(props))
  const remove = async ({ element }: Seen): Promise<boolean> => {
    const { replies } = await database.write(kind.remove(open.key, element!), { key: open.key, exists: true })
    return replies?.at(-1) === 1
  }
  const { name, value } = seen.element!
  return (
    <FormDialog
      title={`Remove this ${kind.noun}?`}
      action="Remove"
      kind="danger"
      conflict={conflict}
      onClose={() => onEnd(false)}
      onSubmit={() => commit(remove, `Removed the ${kind.noun}.`)}
    >
      <p>
        <bdi class="mono">{shortText(kind.nameLabel === 'Field' ? name : value)}</bdi> cannot be brought back.
      </p>
    </FormDialog>
  )
}
