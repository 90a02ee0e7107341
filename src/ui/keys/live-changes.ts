/** Keeps the view of the keys current: by a watch while the changes are few enough, and otherwise by polling. */
import { pause } from '../api/pause.js'
import type { Change } from './key-tree.js'
import { withOwnSignal } from './tasks.js'

/** `flooded`: more changes come than the web UI should process. `broken`: the watch has failed, and is tried again. */
export type Liveness = 'connecting' | 'live' | 'flooded' | 'broken'

/**
 * Runs one watch until it ends. `onChanges` is first called without changes, once the watch is established. `sizeBytes`
 * includes the values.
 */
export type Watch = (
  onChanges: (changes: readonly Change[], sizeBytes: number) => void,
  signal: AbortSignal
) => Promise<void>

export interface ChangeListener {
  /** Is called for each event, so it must be quick. */
  apply: (changes: readonly Change[]) => void
  /** Reads all that is shown again. It must not reject. */
  refresh: () => Promise<void>
  onLiveness: (liveness: Liveness) => void
}

export interface LiveOptions {
  /**
   * A watch sends every value, although the tree shows none. Beyond either of these limits in one second, polling is
   * cheaper for both sides.
   */
  readonly changeCountMax: number
  readonly sizeBytesMax: number
  /** The minimum pause between two polls. */
  readonly pauseMs: number
  /** How long to poll instead of watching after the limits were exceeded. */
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
    const liveness = await withOwnSignal(signal, (own) => watchOnce(watch, listener, own, options))
    if (signal.aborted) return
    listener.onLiveness(liveness)
    const endMs = performance.now() + (liveness === 'flooded' ? options.floodMs : 0)
    do {
      const beganMs = performance.now()
      await listener.refresh()
      await pause(Math.max(options.pauseMs, PAUSE_FACTOR * (performance.now() - beganMs)), signal)
    } while (performance.now() < endMs && !signal.aborted)
  }
}

async function watchOnce(
  watch: Watch,
  listener: ChangeListener,
  abort: AbortController,
  options: LiveOptions
): Promise<'flooded' | 'broken'> {
  const { signal } = abort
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
  // The error is not shown, because the following reload reports it if it persists.
  await Promise.allSettled([watch(onChanges, signal)])
  return signal.aborted ? 'flooded' : 'broken'
}
