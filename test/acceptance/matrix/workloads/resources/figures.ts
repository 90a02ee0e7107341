/** The memory and data of one node at a moment when there is only a steady load. */
export interface Figures {
  /** The size of the JavaScript heap and its buffers, in MiB. */
  readonly heapMib: number
  readonly residentMib: number
  /** The size of the data directory. */
  readonly diskMib: number
  readonly timers: number
  readonly descriptors: number
  /**
   * Number of peers about which the node stores something. Nodes that the test has killed permanently are not counted.
   */
  readonly peers: number
  /** Number of members in the cluster map. */
  readonly members: number
  /** The size of the whole cluster map in bytes. */
  readonly mapBytes: number
}

/**
 * For each measured figure, how much it may rise from the first half of a soak run to the second: to `before * (1 +
 * share) + more`. A rise within that counts as noise, not as a leak.
 */
const MARGINS: Readonly<Record<keyof Figures, { readonly share: number; readonly more: number }>> = {
  heapMib: { share: 0.1, more: 4 },
  residentMib: { share: 0.1, more: 16 },
  diskMib: { share: 0.1, more: 16 },
  timers: { share: 0.25, more: 8 },
  descriptors: { share: 0.1, more: 8 },
  peers: { share: 0, more: 0 },
  members: { share: 0, more: 0 },
  mapBytes: { share: 0.05, more: 64 }
}

/** The minimum number of measurements from which `risingFigures` infers a trend. */
export const SAMPLES_MIN = 4

const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? NaN

/**
 * Describes the values that rose during a run.
 * @param samples figures of one surviving node, taken after each fault of another node
 * @param ignored figures that may rise, because caches and logs are still filling
 */
export function risingFigures(samples: readonly Figures[], ignored: ReadonlyArray<keyof Figures> = []): string[] {
  if (samples.length < SAMPLES_MIN) return []
  const half = Math.floor(samples.length / 2)
  return (Object.keys(MARGINS) as Array<keyof Figures>).flatMap((name) => {
    if (ignored.includes(name)) return []
    const before = median(samples.slice(0, half).map((sample) => sample[name]))
    const after = median(samples.slice(-half).map((sample) => sample[name]))
    const { share, more } = MARGINS[name]
    return after <= before * (1 + share) + more ? [] : [`${name} rose from ${before.toFixed(1)} to ${after.toFixed(1)}`]
  })
}
