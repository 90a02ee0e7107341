import type { Figures } from './figures.js'

/** The figures of one node, some minutes into the run. */
export type Sample = Figures & { readonly minute: number }

const PANELS = [
  ['residentMib', 'Resident memory (MiB)'],
  ['heapMib', 'Heap and buffers after garbage collection (MiB)'],
  ['descriptors', 'File descriptors'],
  ['diskMib', 'Data directory (MiB)']
] as const
/** The size of a panel, and the edges of its plot area, in pixels. */
const BOX = { width: 420, height: 220, left: 50, right: 400, top: 35, bottom: 175 }

/** Round values from 0 to at least `max`. */
function chooseTicks(max: number): number[] {
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(max / 5)))
  const step = unit * ([1, 2, 5].find((factor) => 5 * factor * unit >= max) ?? 10)
  return Array.from({ length: Math.max(1, Math.ceil(max / step)) + 1 }, (_, index) => index * step)
}

const drawText = (x: number, y: number, anchor: string, text: string | number): string =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}">${text}</text>`

/** Draws memory, descriptors and disk space over time, as SVG. */
export function drawPlot(samples: readonly Sample[]): string {
  const { width, height, left, right, top, bottom } = BOX
  const minutes = chooseTicks(Math.max(...samples.map(({ minute }) => minute)))
  const xOf = (minute: number): number => Math.round(left + ((right - left) * minute) / minutes.at(-1)!)
  const panels = PANELS.flatMap(([name, title], index) => {
    const ticks = chooseTicks(Math.max(...samples.map((sample) => sample[name])))
    const yOf = (value: number): number => Math.round(bottom - ((bottom - top) * value) / ticks.at(-1)!)
    const points = samples.map((sample) => `${xOf(sample.minute)},${yOf(sample[name])}`)
    return [
      `<g transform="translate(${(index % 2) * width} ${Math.floor(index / 2) * height})">`,
      drawText(left, top - 14, 'start', title),
      ...ticks.map((tick) => `<path d="M${left} ${yOf(tick)}H${right}" stroke="#ddd"/>`),
      ...ticks.map((tick) => drawText(left - 6, yOf(tick) + 4, 'end', tick)),
      ...minutes.map((minute) => drawText(xOf(minute), bottom + 16, 'middle', minute)),
      drawText((left + right) / 2, bottom + 32, 'middle', 'minutes'),
      `<polyline points="${points.join(' ')}" fill="none" stroke="#0969da" stroke-width="2"/>`,
      '</g>'
    ]
  })
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${2 * width}" height="${2 * height}" font-family="sans-serif" font-size="12">`,
    '<title>Resource use of one node during the soak test</title>',
    '<rect width="100%" height="100%" fill="white"/>',
    ...panels,
    '</svg>\n'
  ].join('\n')
}
