/** The one rule for every edit of a key: it is written only if what the user saw is still there (`../DESIGN.md`). */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { asApiError, useAbortable, useStore } from '../api/index.ts'
import { announce, Button, Notice } from '../parts/index.ts'
import type { Element } from './collections.ts'
import type { DatabaseClient, Stored } from './database-client.ts'
import type { OpenKey } from './use-keys.ts'

/** A key, and for the edit of an element also that. Each is undefined if it does not exist. */
export interface Seen {
  readonly stored: Stored | undefined
  readonly element?: Element | undefined
}

/** The part of a key that an edit replaces. A change to any other part is no conflict. */
export interface Subject {
  readonly noun: string
  /** Returns a value that differs whenever the subject does, or undefined if the subject is gone. */
  readonly identify: (seen: Seen) => string | number | undefined
  readonly readElement?: (stored: Stored, seen: Element) => Promise<Element | undefined>
  readonly show?: (stored: Stored, element: Element | undefined) => ComponentChildren
  /** Set if the user's decision also covers later changes. */
  readonly asksOnce?: true
}

export interface EditProps {
  readonly database: DatabaseClient
  readonly open: OpenKey
  /** What was shown when the edit began. */
  readonly began: Seen
  readonly refresh: () => Promise<void>
  /** Called when the edit is written or discarded. */
  readonly onEnd: (isWritten: boolean) => void
}

export interface Edit {
  /** What the user saw at first, or has accepted since. */
  readonly seen: Seen
  /** Tells the user of a conflict, and asks for a decision. Nothing may be committed while there is one. */
  readonly conflict: JSX.Element | undefined
  /** @param write must make `seen` a condition of the write itself, and resolve to whether that held */
  readonly commit: (write: (seen: Seen) => Promise<boolean>, done: string) => Promise<void>
}

/** A write is repeated if its subject is unchanged but has moved, as the element of a list does. */
const ATTEMPT_COUNT_MAX = 5

/** @param hasDraft whether the user types a value, which can also take the place of one that is gone */
export function useEdit({ open, began, refresh, onEnd }: EditProps, subject: Subject, hasDraft = false): Edit {
  const { stored } = useStore(open.state)
  const [seen, setSeen] = useState(began)
  const [changed, setChanged] = useState<Seen>()
  const [isWriting, setWriting] = useState(false)
  const [mayBeWritten, setMayBeWritten] = useState(false)
  const read = async (): Promise<Seen> => {
    const { stored } = open.state.value
    const element = seen.element ?? began.element
    return { stored, element: stored && element && (await subject.readElement?.(stored, element)) }
  }
  const differs = (now: Seen): boolean =>
    !now.stored !== !seen.stored ||
    (!(subject.asksOnce && seen !== began) && subject.identify(now) !== subject.identify(seen))
  // Tells the user before the write, but not during it: the watch may already report the user's own change.
  useAbortable(
    async (signal) => {
      const now = isWriting ? undefined : await read().catch(() => undefined) // the write does not rely on this read
      if (now !== undefined && !signal.aborted) setChanged(differs(now) ? now : undefined)
    },
    [stored, seen, isWriting]
  )
  const commit: Edit['commit'] = async (write, done) => {
    setWriting(true)
    try {
      for (let now = seen, count = 1; !(await write(now)); count++) {
        await refresh()
        if (differs((now = await read()))) return setChanged(now)
        if (count === ATTEMPT_COUNT_MAX) throw new Error('The key keeps changing, so nothing was done. Try again.')
      }
      await refresh()
      announce(done)
      onEnd(true)
    } catch (thrown) {
      if (asApiError(thrown).detail['outcome'] === 'unknown') setMayBeWritten(true)
      throw thrown
    } finally {
      setWriting(false)
    }
  }
  if (changed === undefined) return { seen, conflict: undefined, commit }
  const isGone = subject.identify(changed) === undefined
  const accept = (event: MouseEvent): void => {
    setSeen(changed)
    setChanged(undefined)
    setMayBeWritten(false)
    ;(event.target as HTMLElement).closest('form')?.querySelector<HTMLElement>('[type=submit]')?.focus()
  }
  const effect = hasDraft ? 'while you were editing it. Your edit is not saved.' : 'meanwhile, so nothing was done.'
  const conflict = (
    <>
      <Notice tone="critical">
        <p>
          {changed.stored === undefined
            ? 'The key was deleted or has expired'
            : `The ${subject.noun} was ${isGone ? 'removed' : 'changed'}`}{' '}
          {mayBeWritten ? 'meanwhile, perhaps by your own attempt.' : effect}
        </p>
        {hasDraft ? (
          <div class="row">
            <Button onClick={() => onEnd(false)}>Discard my edit</Button>
            <Button onClick={accept}>Keep my edit {isGone ? `as a new ${subject.noun}` : 'in its place'}</Button>
          </div>
        ) : (
          !isGone && <Button onClick={accept}>Continue anyway</Button>
        )}
      </Notice>
      {!isGone && changed.stored !== undefined && subject.show !== undefined && (
        <details class="keys-theirs" open={!hasDraft}>
          <summary>What is stored now</summary>
          <div class="stack">{subject.show(changed.stored, changed.element)}</div>
        </details>
      )}
    </>
  )
  return { seen, conflict, commit }
}
