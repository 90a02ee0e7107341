import { readFileSync } from 'node:fs'
import { SETTINGS } from '../../src/config/index.js'
import { snakeCase } from '../../src/config/tuning.js'
import { defaultMembershipOptions } from '../../src/core/membership/index.js'
import { TUNING } from '../../src/ports/index.js'
import { defaultGroupOptions } from '../../src/core/replication/index.js'
import { expect, suite } from '../harness.js'

interface Row {
  readonly comment: string
  readonly [column: string]: unknown
}

/**
 * The comment that config.yaml must have for a row of the settings table. `{name}` in the row's comment is replaced by
 * the value of `row[name]`.
 */
const commentOf = (row: Row): string => row.comment.replace(/\{(\w+)\}/g, (_, column: string) => String(row[column]))

const rows = new Map<string, Row>([
  ...Object.entries(SETTINGS),
  ...Object.entries(TUNING).map(([name, row]) => [`tuning.${snakeCase(name)}`, row] as const)
])

/** The description of each key in config.yaml: the comment beside it and the lines below, joined. */
function describedKeys(text: string): ReadonlyMap<string, string> {
  const described = new Map<string, string>()
  let section = ''
  let key = ''
  for (const line of text.split('\n')) {
    const bare = line.replace(/^( *)# /, '$1') // a commented-out key counts as well
    if (bare === '  tls:') continue // the only section within a section
    const [, name, inner] =
      /^([a-z]+):$|^ {2}([a-z0-9_.]+):/.exec(bare.replace(/^ {4}(?=(cert|key|ca):)/, '  tls.')) ?? []
    if (name !== undefined) section = name
    if (inner !== undefined) key = `${section}.${inner}`
    const comment =
      name === undefined && inner === undefined && bare !== line ? bare.trim() : / # (.*)$/.exec(bare)?.[1]
    if (key !== '') described.set(key, [described.get(key) ?? '', comment ?? ''].join(' ').trim())
  }
  return described
}

suite('the table of settings', ({ test }) => {
  const described = describedKeys(readFileSync('config.yaml', 'utf8'))

  test('has the keys of config.yaml', () => {
    expect.equal([...described.keys()].sort(), [...rows.keys()].sort())
  })

  test('has the keys of the reference', () => {
    const cells = readFileSync('docs/reference/configuration.md', 'utf8').match(/^\| `[^|]+/gm) ?? []
    const keys = cells.flatMap((cell) => cell.match(/[\w.]+/g) ?? [])
    expect.equal(keys.sort(), [...rows.keys()].sort())
  })

  for (const [key, row] of rows) {
    test(`describes ${key} as config.yaml does`, () => {
      expect.is(described.get(key), commentOf(row))
    })
  }

  test('has the same defaults as replication and membership', () => {
    const beneath: Readonly<Record<string, unknown>> = { ...defaultGroupOptions, ...defaultMembershipOptions }
    for (const [name, row] of Object.entries(TUNING)) expect.is(beneath[name] ?? row.default, row.default, name)
  })
})
