/** Keeps the view of the keys current: by a watch while the changes are few enough, and otherwise by polling. */
import { sleep } from '../../client/database/time.ts'
import type { Change } from './key-tree.ts'

/**
 * The state of the watch that keeps the displayed keys current. `flooded`: changes arrive faster than the web UI should
 * process them. `broken`: the watch has failed, and is being retried.
 */
export type Liveness = 'connecting' | 'live' | 'flooded' | 'broken'

/**
 * A function that watches keys for changes, and resolves when the watch ends. It calls `onChanges` with an empty list
 * once the watch is established, and then with each event's changes and their size, including the values.
 */
export type Watch = (
  onChanges: (changes: readonly Change[], sizeBytes: number) => void,
  signal: AbortSignal
) => Promise<void>

export interface ChangeListener {
  /** Applies the changes of one watch event. It is called for each event, so it must be quick. */
  apply: (changes: readonly Change[]) => void
  /** Reloads everything that is displayed. The promise must not reject. */
  refresh: () => Promise<void>
  onLiveness: (liveness: Liveness) => void
}

export interface LiveOptions {
  /**
   * The most changes per second for which a watch is used; the next field limits their bytes. Beyond either limit,
   * polling is cheaper for both sides, because a watch sends every value although the tree shows none.
   */
  readonly changeCountMax: number
  readonly sizeBytesMax: number
  /** The minimum pause between two polls. */
  readonly pauseMs: number
  /**
   * How long to poll instead of watching, in ms, after a watch has reported more changes or bytes per second than the
   * limits allow.
   */
  readonly floodMs: number
}

const DEFAULTS: LiveOptions = { changeCountMax: 2000, sizeBytesMax: 8 * 1024 * 1024, pauseMs: 2000, floodMs: 15_000 }
/**
 * The pause after a poll is this many times as long as the poll, so that an open tab keeps a slow cluster busy for only
 * a fifth of the time.
 */
const PAUSE_FACTOR = 4

/**
 * Keeps `listener` up to date until `signal` is aborted. The view is reloaded after each new watch starts, so no change
 * is missed, and no resume position is needed.
 */
export async function followChanges(
  watch: Watch,
  listener: ChangeListener,
  signal: AbortSignal,
  options = DEFAULTS
): Promise<void> {
  listener.onLiveness('connecting')
  while (!signal.aborted) {
    const liveness = await watchOnce(watch, listener, signal, options)
    if (signal.aborted) return
    listener.onLiveness(liveness)
    const endMs = performance.now() + (liveness === 'flooded' ? options.floodMs : 0)
    do {
      const beganMs = performance.now()
      await listener.refresh()
      await sleep(Math.max(options.pauseMs, PAUSE_FACTOR * (performance.now() - beganMs)), signal)
    } while (performance.now() < endMs && !signal.aborted)
  }
}

async function watchOnce(
  watch: Watch,
  listener: ChangeListener,
  outer: AbortSignal,
  options: LiveOptions
): Promise<'flooded' | 'broken'> {
  const abort = new AbortController()
  const signal = AbortSignal.any([outer, abort.signal])
  let second: { readonly endMs: number; changeCount: number; sizeBytes: number } | undefined
  const onChanges = (changes: readonly Change[], sizeBytes: number): void => {
    if (signal.aborted) return
    if (second === undefined) listener.onLiveness('live')
    if (second === undefined || changes.some(({ kind }) => kind === 'cleared')) void listener.refresh()
    if (second === undefined || performance.now() > second.endMs)
      second = { endMs: performance.now() + 1000, changeCount: 0, sizeBytes: 0 }
    second.changeCount += changes.length
    second.sizeBytes += sizeBytes
    if (second.changeCount > options.changeCountMax || second.sizeBytes > options.sizeBytesMax) abort.abort()
    else listener.apply(changes)
  }
  // An error of the watch is not shown. The keys are reloaded next, and that reload reports the error if it persists.
  await Promise.allSettled([watch(onChanges, signal)])
  if (signal.aborted) return 'flooded'
  abort.abort() // closes a stream whose reader has failed
  return 'broken'
}
