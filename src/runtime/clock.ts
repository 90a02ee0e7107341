import { uptime } from 'node:os'
import { performance } from 'node:perf_hooks'

/** The system's clocks, each in ms since an arbitrary start. */
const systemClocks = {
  /** Never goes back, but stands still while the machine is suspended. */
  monotonicMs: () => performance.now(),
  /** Continues while the machine is suspended, but can be set by users and time servers. */
  wallMs: () => Date.now(),
  /** Continues while the machine is suspended, and cannot be set. It is too slow to read for every timestamp. */
  uptimeMs: () => uptime() * 1000
}

type ClockSources = typeof systemClocks

/**
 * If the difference between two clocks changes by more than this many ms, one of them has jumped. Smaller changes occur
 * because the clocks are read one after the other.
 */
const CLOCK_JUMP_MS = 100
/**
 * Used instead of `CLOCK_JUMP_MS` if `uptime()` returns integer seconds, as it does on macOS, and on Linux if
 * /proc/uptime is hidden.
 */
const COARSE_CLOCK_JUMP_MS = 1000

/**
 * Returns a monotonic clock in ms that includes the time for which the machine was suspended. After a suspension, a
 * node therefore knows how old its data is and how long its peers have been silent. A jump of the wall clock only shows
 * that the machine may have been suspended; the duration is read from the uptime.
 */
export function createClock({ monotonicMs, wallMs, uptimeMs }: ClockSources = systemClocks): () => number {
  const startUptimeMs = uptimeMs()
  const uptimeOffsetMs = startUptimeMs - monotonicMs()
  let wallOffsetMs = wallMs() - monotonicMs()
  let suspendedMs = 0
  return () => {
    const nowMs = monotonicMs()
    const jumpMs = wallMs() - nowMs - wallOffsetMs
    if (Math.abs(jumpMs) > CLOCK_JUMP_MS) {
      wallOffsetMs += jumpMs
      const newUptimeMs = uptimeMs()
      const missedMs = newUptimeMs - nowMs - uptimeOffsetMs
      const isCoarse = startUptimeMs % 1000 === 0 && newUptimeMs % 1000 === 0
      if (missedMs > suspendedMs + (isCoarse ? COARSE_CLOCK_JUMP_MS : CLOCK_JUMP_MS)) suspendedMs = missedMs
    }
    return nowMs + suspendedMs
  }
}

/**
 * Creates a `WallClock`, which gives the wall clock's offset from the monotonic clock `nowMs`. The system's reading is
 * rounded down to integer ms, so half a ms is added.
 */
export const createWallClock = (nowMs: () => number) => ({ offsetMs: (): number => Date.now() + 0.5 - nowMs() })

/**
 * Caches an expensive clock that every request reads: calls `readMs` at most once per wall-clock ms, so the result is
 * at most 1 ms old. A wall clock change or a suspension refreshes it at once.
 */
export function oncePerMs(readMs: () => number, { wallMs }: Pick<ClockSources, 'wallMs'> = systemClocks): () => number {
  let readAtMs = NaN
  let value = NaN
  return () => {
    const atMs = wallMs()
    if (atMs !== readAtMs) value = readMs()
    readAtMs = atMs
    return value
  }
}
