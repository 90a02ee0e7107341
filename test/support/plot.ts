/** Line charts for the documentation, as SVG. */

export interface Series {
  /** Is written at the end of the line. */
  readonly label?: string
  readonly points: ReadonlyArray<readonly [x: number, y: number]>
}

export interface Panel {
  readonly title: string
  readonly xTitle: string
  /** Default: round values from 0. */
  readonly xTicks?: readonly number[]
  readonly series: readonly Series[]
}

/** The size of a panel, and the edges of its plot area, in pixels. */
const BOX = { width: 420, height: 220, left: 50, right: 400, top: 35, bottom: 175 }
/** The width that labels add to a panel, in pixels. */
const LABEL_WIDTH = 150
const COLOURS = ['#0969da', '#bc4c00', '#57606a']

/** Round values from 0 to at least `max`. */
function chooseTicks(max: number): number[] {
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(max / 5)))
  const step = unit * ([1, 2, 5].find((factor) => 5 * factor * unit >= max) ?? 10)
  return Array.from({ length: Math.max(1, Math.ceil(max / step)) + 1 }, (_, index) => index * step)
}

const drawText = (x: number, y: number, anchor: string, text: string | number, colour = 'black'): string =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}" fill="${colour}">${text}</text>`

function drawPanel({ title, xTitle, xTicks: given, series }: Panel): string[] {
  const { left, right, top, bottom } = BOX
  const all = series.flatMap(({ points }) => points)
  const xTicks = given ?? chooseTicks(Math.max(...all.map(([x]) => x)))
  const yTicks = chooseTicks(Math.max(...all.map(([, y]) => y)))
  const xOf = (x: number): number =>
    Math.round(left + ((right - left) * (x - xTicks[0]!)) / (xTicks.at(-1)! - xTicks[0]!))
  const yOf = (y: number): number => Math.round(bottom - ((bottom - top) * y) / yTicks.at(-1)!)
  return [
    drawText(left, top - 14, 'start', title),
    ...yTicks.map((tick) => `<path d="M${left} ${yOf(tick)}H${right}" stroke="#ddd"/>`),
    ...yTicks.map((tick) => drawText(left - 6, yOf(tick) + 4, 'end', tick)),
    ...xTicks.map((tick) => drawText(xOf(tick), bottom + 16, 'middle', tick)),
    drawText((left + right) / 2, bottom + 32, 'middle', xTitle),
    ...series.flatMap(({ label, points }, at) => [
      `<polyline points="${points.map(([x, y]) => `${xOf(x)},${yOf(y)}`).join(' ')}" fill="none" stroke="${COLOURS[at]}" stroke-width="2"/>`,
      ...(label === undefined ? [] : [drawText(right + 6, yOf(points.at(-1)![1]) + 4, 'start', label, COLOURS[at])])
    ])
  ]
}

/** Draws the panels in rows of two. */
export function drawPlot(title: string, panels: readonly Panel[]): string {
  const hasLabels = panels.some(({ series }) => series.some(({ label }) => label !== undefined))
  const [width, { height }] = [BOX.width + (hasLabels ? LABEL_WIDTH : 0), BOX]
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${Math.min(2, panels.length) * width}" height="${Math.ceil(panels.length / 2) * height}" font-family="sans-serif" font-size="12">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" fill="white"/>',
    ...panels.flatMap((panel, at) => [
      `<g transform="translate(${(at % 2) * width} ${Math.floor(at / 2) * height})">`,
      ...drawPanel(panel),
      '</g>'
    ]),
    '</svg>\n'
  ].join('\n')
}
