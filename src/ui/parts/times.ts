import { formatDuration, parseDuration } from '../../base/duration.ts'

/** Durations and times read as on the command line: `1h5m`, `2025-06-15T15:06:40Z`. */
export { formatDuration }
export const formatDate = (atMs: number): string => new Date(atMs).toISOString().replace(/\.\d+/, '')

/** Parses a duration such as `90` or `1h30m` into seconds. Undefined for invalid text, and for 0. */
export function parseSeconds(text: string): number | undefined {
  const ms = parseDuration(text, 's')
  return ms ? ms / 1000 : undefined
}

/** Formats a duration that a user has set. Unlike `formatDuration`, it never rounds. */
export const formatInterval = (ms: number): string =>
  parseDuration(formatDuration(ms)) === ms ? formatDuration(ms) : `${Math.round(ms) / 1000}s`

/**
 * Formats text as a date if it looks like Unix time in seconds or ms, or like a stream ID, between 2014 and 2039. That
 * is a guess, so the date belongs beside the text, not in its place.
 */
export function formatIfTimestamp(text: string): string | undefined {
  const seconds = Number(/^(\d{10})(?:\d{3}-\d+|(?:\d{3})?(?:\.\d+)?)$/.exec(text)?.[1])
  return seconds >= 1.4e9 && seconds < 2.2e9 ? formatDate(1000 * seconds) : undefined
}
