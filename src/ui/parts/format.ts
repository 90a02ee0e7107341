const integerFormat = new Intl.NumberFormat('en', { maximumFractionDigits: 0 })
const short = new Intl.NumberFormat('en', { maximumSignificantDigits: 2 })
const clock = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' })

/** Formats a number as `12,345`, or with decimals below 10: `0.25`. */
export const formatCount = (count: number): string => (count < 10 ? short : integerFormat).format(count)

/** Formats a count with its noun in the singular or plural: `1 key`, `2 keys`. */
export const pluralize = (count: number, noun: string): string =>
  `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`

export const formatMs = (ms: number): string => (ms < 1000 ? `${formatCount(ms)} ms` : `${formatCount(ms / 1000)} s`)

export function formatBytes(sizeBytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, sizeBytes)) / 10))
  return `${formatCount(sizeBytes / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`
}

/** Formats Unix time in ms as a time of day. */
export const formatTime = (atMs: number): string => clock.format(atMs)
