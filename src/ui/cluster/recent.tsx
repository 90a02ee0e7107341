import type { JSX } from 'preact'
import { live, ObservableValue, useStore } from '../api/index.ts'
import { Card, formatTime, StatusIcon } from '../parts/index.ts'
import { type Change, changesBetween, isComplete } from './changes.ts'

export interface SeenChange extends Change {
  readonly id: number
  /** When the web UI noticed the change, as Unix time in ms. */
  readonly atMs: number
  /**
   * Whether the UI noticed the change late, because the tab was hidden or could not reach the node. The change then
   * happened at an unknown time before `atMs`.
   */
  readonly isLate: boolean
}

const KEPT_COUNT_MAX = 100

/** Recent changes of the cluster, newest first. They are collected whichever view is open. */
export const recent = new ObservableValue<readonly SeenChange[]>([])

/**
 * A node that has just started or woken knows less than before, which is no event. So its overviews are compared only
 * once they are complete, or this many ms after the first contact.
 */
const CATCH_UP_MS = 10_000

let last = live.value.overview
let contact: 'none' | 'catching up' | 'steady' = 'none'
let timer: ReturnType<typeof setTimeout> | undefined
let count = 0

function record(changes: readonly Change[], isLate: boolean): void {
  const seen = changes.map((change) => ({ ...change, id: count++, atMs: Date.now(), isLate }))
  if (seen.length > 0) recent.set([...seen.reverse(), ...recent.value].slice(0, KEPT_COUNT_MAX))
}

function compare(): void {
  const { overview, isAfterGap = false } = live.value
  if (last !== undefined && overview !== undefined)
    record(changesBetween(last, overview), isAfterGap || contact !== 'steady')
  clearTimeout(timer)
  last = overview
  contact = 'steady'
}

live.subscribe(() => {
  const { overview, error } = live.value
  if (error !== undefined || overview === undefined) {
    clearTimeout(timer)
    contact = 'none'
    if (overview === undefined) last = undefined
    return
  }
  if (contact === 'none') {
    if (last !== undefined)
      record([{ tone: 'warning', text: `${last.node} was away from this page`, places: [] }], true)
    contact = 'catching up'
    timer = setTimeout(compare, CATCH_UP_MS)
  }
  if (contact === 'steady' || isComplete(overview)) compare()
})

export function RecentChanges(): JSX.Element {
  const changes = useStore(recent)
  return (
    <Card title="Recent events" actions={<small class="muted">since this page was opened</small>}>
      {changes.length === 0 ? (
        <p class="empty">None so far. Failovers, splits and moves appear here as they happen.</p>
      ) : (
        <ol class="cluster-events" tabIndex={0} aria-label="Events, the newest first">
          {changes.map(({ id, tone, text, atMs, isLate }) => (
            <li key={id}>
              <StatusIcon tone={tone} />
              <span>{text}</span>
              <small class="muted">
                {isLate && 'before '}
                {formatTime(atMs)}
              </small>
            </li>
          ))}
        </ol>
      )}
    </Card>
  )
}
