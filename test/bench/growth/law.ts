/** One measurement: a value at a size. */
export interface Point {
  readonly x: number
  readonly y: number
}

/** How a value depends on a size: `a`, `a + b · log2 x`, `a + b · x` or `a · x^b`. */
export interface Law {
  readonly kind: 'constant' | 'log' | 'linear' | 'power'
  readonly a: number
  /** 0 for a constant. */
  readonly b: number
  /** The root mean square of the relative errors. */
  readonly error: number
}

/**
 * A law with at most this relative error counts as a perfect fit, since two runs on a shared machine differ by that
 * much anyway.
 */
const NOISE = 0.1
/** A more complex law is preferred only if its error is smaller by more than this factor. */
const NEARER = 1.5
/**
 * The minimum number of points. Any law with two parameters fits two points exactly, and comes close even with three.
 */
const POINTS_MIN = 3
/**
 * Each error is divided by the measured value, but by no less than this fraction of the largest value. This avoids a
 * division by 0.
 */
const FLOOR = 0.01

/** The simplest law that fits the points about as well as any other; undefined if there are too few points. */
export function fitLaw(points: readonly Point[]): Law | undefined {
  if (points.length < POINTS_MIN) return undefined
  const floor = Math.max(...points.map(({ y }) => Math.abs(y))) * FLOOR
  const scale = ({ y }: Point): number => Math.max(Math.abs(y), floor) || 1
  const judge = (kind: Law['kind'], a: number, b: number): Law => {
    const squares = points.map((point) => ((valueAt({ kind, a, b }, point.x) - point.y) / scale(point)) ** 2)
    return { kind, a, b, error: Math.sqrt(mean(squares)) }
  }
  const weights = points.map((point) => 1 / scale(point) ** 2)
  const laws = [judge('constant', mean(points.map(({ y }) => y)), 0)]
  for (const kind of ['log', 'linear'] as const) {
    const { a, b } = line(
      points.map(({ x, y }) => ({ x: kind === 'log' ? Math.log2(x) : x, y })),
      weights
    )
    laws.push(judge(kind, a, b))
  }
  if (points.every(({ y }) => y > 0)) {
    // a power law is a line on a log-log scale; errors there are already relative, so all weights are 1
    const { a, b } = line(
      points.map(({ x, y }) => ({ x: Math.log(x), y: Math.log(y) })),
      points.map(() => 1)
    )
    laws.push(judge('power', Math.exp(a), b))
  }
  const enough = Math.max(NOISE, NEARER * Math.min(...laws.map(({ error }) => error)))
  return laws.find(({ error }) => error <= enough)
}

/** The value of a law at a size. */
export function valueAt({ kind, a, b }: Pick<Law, 'kind' | 'a' | 'b'>, x: number): number {
  switch (kind) {
    case 'constant':
      return a
    case 'log':
      return a + b * Math.log2(x)
    case 'linear':
      return a + b * x
    case 'power':
      return a * x ** b
  }
}

/** A law as text. `size` is the name of its variable. */
export function describeLaw(law: Law | undefined, size: string): string {
  if (law === undefined) return 'too few sizes to tell'
  const [a, b] = [law.a, Math.abs(law.b)].map((value) =>
    new Intl.NumberFormat('en', { maximumSignificantDigits: 3 }).format(value)
  ) as [string, string]
  const sign = law.b < 0 ? '-' : '+'
  const formula = {
    constant: a,
    log: `${a} ${sign} ${b} · log2(${size})`,
    linear: `${a} ${sign} ${b} · ${size}`,
    power: `${a} · ${size}^${law.b.toFixed(2)}`
  }[law.kind]
  return `${law.kind}: ${formula} (±${(law.error * 100).toFixed(0)} %)`
}

/** The line with the smallest sum of weighted squared errors. */
function line(points: readonly Point[], weights: readonly number[]): { a: number; b: number } {
  const x0 = weightedMean(
    points.map(({ x }) => x),
    weights
  )
  const y0 = weightedMean(
    points.map(({ y }) => y),
    weights
  )
  const b =
    weightedMean(
      points.map(({ x, y }) => (x - x0) * (y - y0)),
      weights
    ) /
    weightedMean(
      points.map(({ x }) => (x - x0) ** 2),
      weights
    )
  return { a: y0 - b * x0, b }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0)
const mean = (numbers: readonly number[]): number => sum(numbers) / numbers.length
const weightedMean = (numbers: readonly number[], weights: readonly number[]): number =>
  sum(numbers.map((each, i) => each * (weights[i] as number))) / sum(weights)
