/** The file with each operation's expected costs, against which new measurements are compared. */
export const RECORDED_PATH = 'test/costs/recorded.txt'

const COLUMNS = ['frames', 'messages', 'sentBytes', 'fsyncs', 'logBytes'] as const

/** The costs of one operation, summed over all nodes. */
export type Costs = Readonly<Record<(typeof COLUMNS)[number], number>>
export type CostTable = ReadonlyMap<string, Costs>

/**
 * The allowed range of a measurement, as multiples of the recorded cost. The lower bound forces improvements to be
 * recorded; otherwise they would hide a later regression.
 */
const FACTOR = { min: 0.8, max: 1.1 }
/**
 * Absolute tolerances for costs near zero. A relative bound is too tight for these: a single heartbeat or deferred disk
 * write would change them by more than 10 %.
 */
const SLACK: Costs = { frames: 0.01, messages: 0.01, sentBytes: 4, fsyncs: 0.01, logBytes: 4 }

const round = (cost: number): number => Number(cost.toPrecision(3))
const formatLine = (name: string, cells: ReadonlyArray<string | number>): string =>
  `${name.padEnd(32)}${cells.map((cell) => String(cell).padStart(11)).join('')}\n`

export const formatTable = (table: CostTable): string =>
  formatLine('per operation (default: 3 nodes)', COLUMNS) +
  [...table]
    .map(([name, costs]) =>
      formatLine(
        name,
        COLUMNS.map((column) => round(costs[column]))
      )
    )
    .join('')

export function parseTable(text: string): CostTable {
  const lines = text
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split(/ {2,}/))
  return new Map(
    lines.map(([name = '', ...cells]) => [
      name,
      Object.fromEntries(COLUMNS.map((column, index) => [column, Number(cells[index])])) as Costs
    ])
  )
}

/**
 * Returns a message for each measured cost that differs too much from the recorded one, and for each row that is in
 * only one of the two tables.
 */
export const compareCosts = (measured: CostTable, recorded: CostTable): string[] =>
  [...new Set([...measured.keys(), ...recorded.keys()])].flatMap((name) => {
    const [now, before] = [measured.get(name), recorded.get(name)]
    if (now === undefined || before === undefined) return `${name}: not ${now ? 'recorded' : 'measured'}`
    return COLUMNS.flatMap((column) => {
      const [cost, expected] = [now[column], before[column]]
      if (cost >= expected * FACTOR.min - SLACK[column] && cost <= expected * FACTOR.max + SLACK[column]) return []
      return `${name}: ${column} ${cost < expected ? 'fell' : 'ROSE'} from ${expected} to ${round(cost)}`
    })
  })
