import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, suite } from '../harness.js'
import { temporaryDirectory } from '../process/processes.js'
import { linearTicks, logTicks, plot } from './plot.js'
import { writeResults } from './results-file.js'

suite('the ticks of an axis', ({ test }) => {
  for (const [min, max, ticks] of [
    [0, 1, [0, 0.2, 0.4, 0.6, 0.8, 1]],
    [0, 14_770, [0, 5000, 10_000, 15_000]],
    [0, 0, [0, 0.2, 0.4, 0.6, 0.8, 1]],
    [-3, 4, [-3, -2, -1, 0, 1, 2, 3, 4]],
    [0, 0.29, [0, 0.05, 0.1, 0.15, 0.2, 0.25, 0.3]]
  ] as const) {
    test(`linear, from ${min} to ${max}`, () => {
      expect.equal(linearTicks(min, max), ticks)
    })
  }

  for (const [min, max, ticks] of [
    [1, 64, [1, 2, 5, 10, 20, 50, 100]],
    [1, 1024, [1, 10, 100, 1000, 10_000]],
    [3, 3, [2, 5]],
    [10, 10, [10, 20]],
    [0.02, 0.3, [0.02, 0.05, 0.1, 0.2, 0.5]],
    [1, 1e10, [1, 100, 10_000, 1e6, 1e8, 1e10]],
    [1, 1e9, [1, 100, 10_000, 1e6, 1e8, 1e10]],
    [Infinity, -Infinity, [1, 10]]
  ] as const) {
    test(`logarithmic, from ${min} to ${max}`, () => {
      expect.equal(logTicks(min, max), ticks)
    })
  }
})

suite('a plot', ({ test }) => {
  const points = [
    { x: 1, y: 0 },
    { x: 10, y: 50 },
    { x: 100, y: 100 }
  ]
  const dots = (svg: string): string[] =>
    [...svg.matchAll(/<circle cx="(\S+)" cy="(\S+)"/g)].map((found) => `${found[1]} ${found[2]}`)

  test('shows equal ratios as equal distances on a logarithmic axis, and equal differences on a linear one', () => {
    expect.equal(
      dots(plot({ title: 't', x: { label: 'x', log: true }, y: { label: 'y' }, series: [{ name: 'a', points }] })),
      ['76.0 384.0', '386.0 228.0', '696.0 72.0']
    )
  })

  test('leaves out values that it cannot show', () => {
    const svg = plot({
      title: 't',
      x: { label: 'x' },
      y: { label: 'y', log: true },
      series: [
        { name: 'a', points: [...points, { x: NaN, y: 1 }] },
        { name: 'none', points: [] }
      ]
    })
    expect.is(dots(svg).length, 2)
    expect.not.match(svg, /NaN|Infinity|undefined/)
  })

  test('escapes names', () => {
    const svg = plot({
      title: '"<b>" & co',
      x: { label: '<x>' },
      y: { label: 'y' },
      series: [{ name: '</svg>', points }]
    })
    expect.not.match(svg, /<b>|<x>|& /)
    expect.is(svg.split('</svg>').length, 2)
  })
})

suite('a results file', ({ test }) => {
  test('contains the measured values and the machine, with its plots beside it', () => {
    const directory = join(temporaryDirectory(), 'new')
    const path = writeResults('growth', [1, 2], { keys: '<svg/>' }, directory)
    expect.equal(readdirSync(directory).sort(), ['growth-keys.svg', 'growth.json'])
    const { name, date, machine, results } = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>
    expect.equal([name, results], ['growth', [1, 2]])
    expect.ok(Date.parse(date as string) > 0)
    expect.equal(Object.keys(machine as object), ['cpu', 'cores', 'memoryMib', 'kernel', 'node'])
  })
})
