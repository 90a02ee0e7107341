import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, suite } from '../../harness.js'
import { temporaryDirectory } from '../../process/processes.js'
import { publish } from './page.js'
import type { Report } from './page.js'

const reportOf = (median: number): Report => ({
  figures: [{ title: 'Sets', unit: '/s', plot: 'requests', values: { gokeydb: { median, spread: 0.05 } } }],
  where: 'Here.',
  details: 'Briefly.'
})

suite('the figures in the documents', ({ test }) => {
  test('replace the earlier ones and nothing else, and a document without markers is left alone', () => {
    const root = temporaryDirectory()
    const read = (name: string): string => readFileSync(join(root, name), 'utf8')
    mkdirSync(join(root, 'docs'))
    writeFileSync(join(root, 'docs/benchmarks.md'), 'before\n<!-- figures -->\n<!-- /figures -->\nafter\n')
    writeFileSync(join(root, 'README.md'), 'no markers\n')
    const said: string[] = []
    for (const median of [777, 12_345]) publish(reportOf(median), root, (line) => said.push(line))

    const page = read('docs/benchmarks.md')
    expect.match(
      page,
      /^before\n<!-- figures -->\n.*\| Sets \| 12,300\/s ± 5 % \| – \| – \|.*<!-- \/figures -->\nafter\n$/s
    )
    expect.not.match(page, /777/)
    expect.equal(readdirSync(join(root, 'docs/benchmarks')).sort(), ['costs.svg', 'pipelined.svg', 'requests.svg'])
    expect.match(read('docs/benchmarks/requests.svg'), /12,300\/s/)
    expect.is(read('README.md'), 'no markers\n')
    expect.match(said.at(-1) ?? '', /^README.md is left as it is/)
  })
})
