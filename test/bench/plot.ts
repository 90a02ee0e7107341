/** One axis of a plot, with its unit. */
export interface Axis {
  readonly label: string
  /** Whether the axis is logarithmic. Then only values above 0 can be shown. */
  readonly log?: boolean
}

/** One line of a plot, which connects the points in their order. */
export interface Series {
  readonly name: string
  readonly points: ReadonlyArray<{ readonly x: number; readonly y: number }>
}

const WIDTH = 720
const HEIGHT = 440
/** The area with the points. Around it are title, legend, ticks and labels. */
const FRAME = { left: 76, right: WIDTH - 24, top: 72, bottom: HEIGHT - 56 } as const
const LEGEND_Y = 52
/** The average width of a character in a 12 px font. It is an estimate, because text cannot be measured here. */
const CHARACTER_WIDTH = 6.6
/** The maximum number of ticks on an axis. */
const TICKS_MAX = 8
/**
 * Okabe and Ito's colours for colour-blind readers, without the yellow that is hard to see on white. Dashes distinguish
 * lines of the same colour.
 */
const COLOURS = ['#0a84d0', '#e06c00', '#009e73', '#cc5fa0', '#4aa8d8', '#b8860b']
const DASHES = ['', '7 4', '2 4']

const STYLE = `
  text{font:12px system-ui,sans-serif;fill:#24292f} .title{font-size:15px;font-weight:600} .group{font-weight:600} .back{fill:#fff} .grid{stroke:#d8dee4} .line{fill:none;stroke-width:2}
  @media (prefers-color-scheme:dark){text{fill:#e6edf3} .back{fill:#0d1117} .grid{stroke:#30363d}}
`

/** A self-contained SVG with lines and two axes. An axis without `log` begins at 0, so that heights can be compared. */
export function plot(options: {
  readonly title: string
  readonly x: Axis
  readonly y: Axis
  readonly series: readonly Series[]
}): string {
  const { title, series } = options
  const isShown = ({ x, y }: { x: number; y: number }): boolean => canShow(options.x, x) && canShow(options.y, y)
  const lines = series.map(({ name, points }) => ({ name, points: points.filter(isShown) }))
  const all = lines.flatMap(({ points }) => points)
  const xs = scaleOf(
    options.x,
    all.map(({ x }) => x),
    FRAME.left,
    FRAME.right
  )
  const ys = scaleOf(
    options.y,
    all.map(({ y }) => y),
    FRAME.bottom,
    FRAME.top
  )
  const middle = { x: (FRAME.left + FRAME.right) / 2, y: (FRAME.top + FRAME.bottom) / 2 }
  let legendX = FRAME.left
  return [
    opening(title, HEIGHT),
    text(FRAME.left, 26, title, 'class="title"'),
    ...xs.ticks.map(
      (tick) =>
        gridLine(xs.at(tick), FRAME.top, xs.at(tick), FRAME.bottom) +
        text(xs.at(tick), FRAME.bottom + 18, number(tick), 'text-anchor="middle"')
    ),
    ...ys.ticks.map(
      (tick) =>
        gridLine(FRAME.left, ys.at(tick), FRAME.right, ys.at(tick)) +
        text(FRAME.left - 8, ys.at(tick) + 4, number(tick), 'text-anchor="end"')
    ),
    text(middle.x, HEIGHT - 14, options.x.label, 'text-anchor="middle"'),
    text(18, middle.y, options.y.label, `text-anchor="middle" transform="rotate(-90 18 ${middle.y})"`),
    ...lines.flatMap(({ name, points }, index) => {
      const colour = COLOURS[index % COLOURS.length]
      const stroke = `class="line" stroke="${colour}" stroke-dasharray="${DASHES[Math.floor(index / COLOURS.length) % DASHES.length]}"`
      const legend = `<path ${stroke} d="M${legendX} ${LEGEND_Y - 4}h20"/>${text(legendX + 26, LEGEND_Y, name)}`
      legendX += 44 + Math.ceil(name.length * CHARACTER_WIDTH)
      const path = points.map(({ x, y }) => `${round(xs.at(x))} ${round(ys.at(y))}`).join('L')
      const dots = points.map(
        ({ x, y }) =>
          `<circle cx="${round(xs.at(x))}" cy="${round(ys.at(y))}" r="3" fill="${colour}"><title>${escape(`${name}: ${number(x)}, ${number(y)}`)}</title></circle>`
      )
      return points.length === 0 ? [legend] : [legend, `<path ${stroke} d="M${path}"/>`, ...dots]
    }),
    '</svg>\n'
  ].join('\n')
}

/** Bars that are compared with each other. The longest has the full width, so each group has a scale of its own. */
export interface BarGroup {
  readonly title: string
  /** `colour` is an index, so that a name can keep its colour in all groups. `text` is shown after the bar. */
  readonly bars: ReadonlyArray<{
    readonly name: string
    readonly colour: number
    readonly value: number
    readonly text: string
  }>
}

const BAR = { margin: 16, left: 112, lengthMax: 510, height: 16, step: 22 } as const

/** A self-contained SVG with horizontal bars that begin at 0. */
export function bars(title: string, groups: readonly BarGroup[]): string {
  const parts = [text(BAR.margin, 26, title, 'class="title"')]
  let y = 26
  for (const group of groups) {
    y += 32
    parts.push(text(BAR.margin, y, group.title, 'class="group"'))
    const max = Math.max(...group.bars.map(({ value }) => value))
    for (const bar of group.bars) {
      y += BAR.step
      const length = (BAR.lengthMax * bar.value) / max
      parts.push(
        text(BAR.margin, y, bar.name),
        `<rect x="${BAR.left}" y="${y - 12}" width="${round(length)}" height="${BAR.height}" fill="${COLOURS[bar.colour]}"/>`,
        text(BAR.left + length + 6, y, bar.text)
      )
    }
  }
  return [opening(title, y + 20), ...parts, '</svg>\n'].join('\n')
}

/** The plot has its own background, so it stays readable on a page whose theme is not the system's. */
const opening = (title: string, height: number): string =>
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}" role="img" aria-label="${escape(title)}">
<style>${STYLE}</style><rect class="back" width="${WIDTH}" height="${height}"/>`

interface Scale {
  readonly ticks: readonly number[]
  /** The position of a value in pixels. */
  at(value: number): number
}

function scaleOf({ log = false }: Axis, values: readonly number[], from: number, to: number): Scale {
  const ticks = log
    ? logTicks(Math.min(...values), Math.max(...values))
    : linearTicks(Math.min(0, ...values), Math.max(0, ...values))
  const place = log ? Math.log10 : (value: number) => value
  const first = place(ticks[0] as number)
  const last = place(ticks.at(-1) as number)
  return { ticks, at: (value) => from + ((place(value) - first) / (last - first)) * (to - from) }
}

/** Ticks that cover the range from `min` to `max`. Their spacing is 1, 2 or 5 times a power of ten. */
export function linearTicks(min: number, max: number): number[] {
  if (min === max) return linearTicks(min, min + 1)
  const span = max - min
  const power = 10 ** Math.floor(Math.log10(span / TICKS_MAX))
  const step = power * ([1, 2, 5].find((factor) => span / (power * factor) <= TICKS_MAX - 1) ?? 10)
  const first = Math.floor(min / step)
  return Array.from({ length: Math.ceil(max / step) - first + 1 }, (_, i) =>
    Number(((first + i) * step).toPrecision(12))
  )
}

/**
 * Ticks at powers of ten that cover `min` to `max`. A narrow range also gets ticks at 2 and 5 times each power; a wide
 * one skips some powers.
 */
export function logTicks(min: number, max: number): number[] {
  if (!(min <= max && min > 0 && Number.isFinite(max))) return [1, 10] // no value can be shown
  const first = Math.floor(Math.log10(min))
  const last = Math.max(first + 1, Math.ceil(Math.log10(max)))
  const fine = Array.from({ length: last - first + 1 }, (_, i) =>
    [1, 2, 5].map((factor) => Number(`${factor}e${first + i}`))
  ).flat()
  const begin = fine.findLastIndex((tick) => tick <= min)
  const end = Math.max(
    fine.findIndex((tick) => tick >= max),
    begin + 1
  )
  if (end - begin < TICKS_MAX) return fine.slice(begin, end + 1)
  const every = Math.ceil((last - first) / (TICKS_MAX - 1))
  return Array.from({ length: Math.ceil((last - first) / every) + 1 }, (_, i) => Number(`1e${first + i * every}`))
}

const canShow = ({ log = false }: Axis, value: number): boolean => Number.isFinite(value) && (!log || value > 0)
const round = (pixels: number): string => pixels.toFixed(1)
const number = (value: number): string =>
  new Intl.NumberFormat('en', { maximumSignificantDigits: 3, notation: 'compact' }).format(value)
const escape = (words: string): string => words.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`)
const text = (x: number, y: number, words: string, attributes = ''): string =>
  `<text x="${round(x)}" y="${round(y)}" ${attributes}>${escape(words)}</text>`
const gridLine = (x1: number, y1: number, x2: number, y2: number): string =>
  `<path class="grid" d="M${round(x1)} ${round(y1)}L${round(x2)} ${round(y2)}"/>`
