/** Metrics as plain data, from which both `/metrics` and Redis' `INFO` are written. */
import type { Histogram } from '../../base/index.ts'

export type Labels = Readonly<Record<string, string | number>>
export type Sample<Value = number> = readonly [labels: Labels, value: Value]

/** A Prometheus metric family: all time series that share one metric name. */
export type Family = { readonly name: string; readonly help: string } & (
  | { readonly type: 'counter' | 'gauge'; readonly samples: readonly Sample[] }
  /**
   * A histogram. Its values are divided by `divisor`, for example to convert ms to seconds. Only the buckets that end
   * at `bounds` are exported.
   */
  | {
      readonly type: 'histogram'
      readonly samples: ReadonlyArray<Sample<Histogram>>
      readonly divisor: number
      readonly bounds: readonly number[] | undefined
    }
)

export const PREFIX = 'gokeydb_'

/** One value without labels, undefined if it is unknown, or a sample for each set of labels. */
type Values = number | boolean | undefined | readonly Sample[]

const samplesOf = (values: Values): readonly Sample[] =>
  values === undefined ? [] : typeof values === 'object' ? values : [[{}, Number(values)]]

/**
 * Creates a metric without the `gokeydb_` prefix, for the standard names that all Prometheus client libraries share.
 */
export const standard = (type: 'counter' | 'gauge', name: string, help: string, values: Values): Family => ({
  type,
  name,
  help,
  samples: samplesOf(values)
})
export const counter = (name: `${string}_total`, help: string, values: Values): Family =>
  standard('counter', PREFIX + name, help, values)
export const gauge = (name: string, help: string, values: Values): Family =>
  standard('gauge', PREFIX + name, help, values)

export const histogram = (name: string, help: string, values: Histogram): Family => ({
  type: 'histogram',
  name: PREFIX + name,
  help,
  samples: [[{}, values]],
  divisor: 1,
  bounds: undefined
})

/** Creates a duration metric from histograms in ms. @param boundsMs the bucket bounds to export; by default all */
export const durations = (
  name: `${string}_seconds`,
  help: string,
  samples: ReadonlyArray<Sample<Histogram>>,
  boundsMs?: readonly number[]
): Family => ({ type: 'histogram', name: PREFIX + name, help, samples, divisor: 1000, bounds: boundsMs })

/** Converts a record to metric samples, one for each entry. The entry's key becomes the value of the label `label`. */
export const by = (label: string, values: Readonly<Record<string, number>>): Sample[] =>
  Object.entries(values).map(([name, value]) => [{ [label]: name }, value])
