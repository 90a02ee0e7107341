/** Metrics as plain data, from which both `/metrics` and Redis' `INFO` are written. */
import type { Histogram } from '../../base/index.js'

export type Labels = Readonly<Record<string, string | number>>
export type Sample<Value = number> = readonly [labels: Labels, value: Value]

/** All series with one name. */
export type Family = { readonly name: string; readonly help: string } & (
  | { readonly type: 'counter' | 'gauge'; readonly samples: readonly Sample[] }
  /** Values are divided by `divisor`, which makes ms seconds. Only the buckets that end at `bounds` are exported. */
  | {
      readonly type: 'histogram'
      readonly samples: ReadonlyArray<Sample<Histogram>>
      readonly divisor: number
      readonly bounds: readonly number[] | undefined
    }
)

export const PREFIX = 'gokeydb_'

/** One value without labels, none if it is not known, or one for each set of labels. */
type Values = number | boolean | undefined | readonly Sample[]

const samplesOf = (values: Values): readonly Sample[] =>
  values === undefined ? [] : typeof values === 'object' ? values : [[{}, Number(values)]]

/** For the names that all of Prometheus' client libraries share, which have no prefix of ours. */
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

/** For histograms in ms. @param boundsMs some of their bounds; by default all */
export const durations = (
  name: `${string}_seconds`,
  help: string,
  samples: ReadonlyArray<Sample<Histogram>>,
  boundsMs?: readonly number[]
): Family => ({ type: 'histogram', name: PREFIX + name, help, samples, divisor: 1000, bounds: boundsMs })

/** One sample for each field, whose name is the value of `label`. */
export const by = (label: string, values: Readonly<Record<string, number>>): Sample[] =>
  Object.entries(values).map(([name, value]) => [{ [label]: name }, value])
