/** The metrics as sections of Redis' `INFO`. */
import type { Histogram } from '../../base/index.ts'
import { PREFIX } from './families.ts'
import type { Family, Labels } from './families.ts'
import type { Readings } from './readings.ts'
import { TOPICS } from './topics.ts'

export type InfoSection = Readonly<Record<string, string | number>>

const shown = (value: number): number => (Number.isInteger(value) ? value : Number(value.toFixed(6)))
/**
 * Replaces whitespace and separators with `_`, because clients split an `INFO` line at `:`, and its value at `,` and
 * `=`.
 */
const word = (text: string | number): string => String(text).replace(/[\s:,=]/g, '_')
const pairs = (entries: ReadonlyArray<readonly [string | number, string | number]>): string =>
  entries.map(([name, value]) => `${word(name)}=${word(value)}`).join(',')
const quantile = (histogram: Histogram, share: number, divisor: number): number =>
  shown((histogram.quantile(share) ?? 0) / divisor)

/**
 * Converts a metric to `INFO` fields, which have the metric's name without `gokeydb_`. The values of the last label
 * become a list, as in `members:alive=3,dead=0`, and those of other labels become part of the field name. A histogram
 * is summarized by its count, its sum and two quantiles.
 */
function fieldsOf(family: Family): Array<readonly [string, string | number]> {
  const name = family.name.replace(PREFIX, '')
  const nameWith = (values: ReadonlyArray<Labels[string]>): string => [name, ...values.map(word)].join('_')
  if (family.type === 'histogram') {
    const { divisor } = family
    return family.samples.map(([labels, values]) => [
      nameWith(Object.values(labels)),
      pairs([
        ['count', values.count],
        ['sum', shown(values.sum / divisor)],
        ['p50', quantile(values, 0.5, divisor)],
        ['p99', quantile(values, 0.99, divisor)]
      ])
    ])
  }
  // These are Prometheus "info" metrics, whose data is in their labels. So the labels are shown instead of the value.
  if (name === 'build_info') return family.samples.map(([labels]) => [name, pairs(Object.entries(labels))])
  if (name === 'partition_role' && family.samples.length > 0)
    return [[name, pairs(family.samples.map(([{ partition = '', role = '' }]) => [partition, role]))]]
  const fields = new Map<string, string | number>()
  for (const [labels, value] of family.samples) {
    const values = Object.values(labels)
    const last = values.pop()
    const field = nameWith(values)
    const before = fields.get(field)
    fields.set(
      field,
      last === undefined ? shown(value) : `${before === undefined ? '' : `${before},`}${pairs([[last, shown(value)]])}`
    )
  }
  return [...fields]
}

const { HTTP: _http, ...INFO_TOPICS } = TOPICS

const topic =
  (familiesOf: (readings: Readings) => Family[]) =>
  (readings: Readings): InfoSection =>
    Object.fromEntries(familiesOf(readings).flatMap(fieldsOf))

/** The `Latencystats` section, in Redis' format, but with a line per kind of store request rather than per command. */
function latencyStats({ node }: Readings): InfoSection {
  const used = node?.requests.filter(({ latencyMs }) => latencyMs.count > 0) ?? []
  return Object.fromEntries(
    used.map(({ kind, latencyMs }) => [
      `latency_percentiles_usec_${kind}`,
      pairs(
        [50, 99, 99.9].map((percent) => [`p${percent}`, (1000 * (latencyMs.quantile(percent / 100) ?? 0)).toFixed(3)])
      )
    ])
  )
}

/**
 * The `INFO` sections with metrics. Like Redis' own `Commandstats`, they are left out of a plain `INFO`, which clients
 * send each time they connect.
 */
export const INFO_SECTIONS: Readonly<Record<string, (readings: Readings) => InfoSection>> = {
  Latencystats: latencyStats,
  ...Object.fromEntries(Object.entries(INFO_TOPICS).map(([name, familiesOf]) => [name, topic(familiesOf)]))
}
