import type { Axis } from '../plot.js'

/** One of the values that are measured at each size. */
export interface Measure {
  /** The heading of its column, with the unit. */
  readonly label: string
  /**
   * The name of the plot that shows this measure, along with other measures of the same unit. If undefined, the measure
   * is not plotted.
   */
  readonly plot?: string
}

/** The values at one size. */
export interface Row<Name extends string = string> {
  readonly size: number
  readonly figures: Readonly<Record<Name, number>>
}

export interface GrowthOptions {
  /** How long each load or idle period is measured, in seconds. */
  readonly seconds: number
  /**
   * How long to wait before measuring an idle period, in seconds. V8 collects the garbage from startup about a minute
   * after a process goes idle.
   */
  readonly settleSeconds: number
}

/**
 * One part of the growth benchmark: it increases one quantity (the size), such as the number of nodes, and measures the
 * cost at each size.
 */
export interface Part<Name extends string = string> {
  /** Describes the cluster and the load that are measured. */
  readonly title: string
  /** The growing quantity, as the label of an axis. */
  readonly axis: string
  readonly sizes: readonly number[]
  /** Larger sizes are measured only with `--max`. */
  readonly sizeMaxDefault?: number
  readonly measures: Readonly<Record<Name, Measure>>
  /** The vertical axis of each plot. */
  readonly plots: Readonly<Record<string, Axis>>
  /** Performance targets: the maximum value of a measure at a size. */
  readonly owed?: ReadonlyArray<{ readonly size: number; readonly measure: Name; readonly max: number }>
  /** Measures the values, size by size. */
  measure(sizes: readonly number[], options: GrowthOptions): AsyncGenerator<Row<Name>>
}
