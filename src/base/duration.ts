/** The names of each unit, and its length in ms. */
const UNITS = [
  [/^(?:w|weeks?)$/, 604_800_000],
  [/^(?:d|days?)$/, 86_400_000],
  [/^(?:h|hrs?|hours?)$/, 3_600_000],
  [/^(?:m|mins?|minutes?)$/, 60_000],
  [/^(?:s|secs?|seconds?)$/, 1000],
  [/^(?:ms|msecs?|milliseconds?)$/, 1],
  [/^(?:[uµμ]s|microseconds?)$/, 0.001]
] as const
const PART = /(\d+(?:\.\d*)?|\.\d+)\s*(\p{L}*)\s*/guy

/**
 * Parses a duration such as `500ms`, `1.5h` or `1h 30min`, with its units from the largest to the smallest.
 *
 * @param bareUnit the unit of a number that has none. If undefined, only 0 may have none.
 * @returns ms, not rounded (`20us` is 0.02), or undefined if the text is not a duration
 */
export function parseDuration(text: string, bareUnit?: 'ms' | 's'): number | undefined {
  const trimmed = text.trim()
  let totalMs = 0
  let previousUnitMs = Infinity
  let end = 0
  for (const [part, count, name = ''] of trimmed.matchAll(PART)) {
    const isOnlyPart = part === trimmed
    // `1M` is a month in many other programs. In `1H30M` it can only be minutes.
    if (isOnlyPart && name === 'M') return undefined
    const unit = isOnlyPart && name === '' ? (bareUnit ?? (Number(count) === 0 ? 'ms' : '')) : name.toLowerCase()
    const unitMs = UNITS.find(([names]) => names.test(unit))?.[1]
    if (unitMs === undefined || unitMs >= previousUnitMs) return undefined
    totalMs += Number(count) * unitMs
    previousUnitMs = unitMs
    end += part.length
  }
  if (end === 0 || end < trimmed.length || totalMs === Infinity) return undefined
  // Removes the error of binary fractions: 1.1 * 3_600_000 is 3960000.0000000005.
  return Number.isInteger(totalMs) ? totalMs : Number(totalMs.toPrecision(15))
}

/** A duration in its two largest units: `1h5m`. */
export function formatDuration(ms: number): string {
  const seconds = Math.floor(ms / 1000)
  if (seconds < 60) return `${seconds}s`
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m${seconds % 60}s`
  const hours = Math.floor(seconds / 3600)
  return hours < 24 ? `${hours}h${Math.floor(seconds / 60) % 60}m` : `${Math.floor(hours / 24)}d${hours % 24}h`
}
