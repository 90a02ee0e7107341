import { COMMAND_NAMES } from '../../../src/cli/commands/index.ts'
import { Database } from '../../../src/client.ts'
import { routes } from '../../../src/server/http/routes/index.ts'
import { COMMANDS_OF_CLUSTER_PORT } from '../../../src/server/redis/commands/table.ts'
import { expect, suite } from '../../harness.ts'
import { resp } from '../clients/sockets.ts'
import { TIMED_CLI_COMMANDS, UNTIMED_CLI_COMMANDS } from './bulk.ts'
import { TIMED_ROUTES, UNTIMED_ROUTES } from './http.ts'
import { Inputs } from './inputs.ts'
import { TIMED_METHODS, UNTIMED_METHODS } from './library.ts'
import type { Untimed } from './part.ts'
import { TIMED_COMMANDS, UNTIMED_COMMANDS } from './redis.ts'
import { formatFigures, formatGroup } from './report.ts'
import type { Group } from './report.ts'

/** Each name needs either a row or a reason, and neither may outlive its name. */
function expectCovered(names: Iterable<string>, timed: readonly string[], reasons: Untimed): void {
  const [all, rows] = [new Set(names), new Set(timed)]
  const untimed = new Set(Object.values(reasons).flatMap((text) => text.split(', ')))
  expect.equal(
    {
      withoutRowOrReason: [...all.difference(rows).difference(untimed)],
      withBoth: [...rows.intersection(untimed)],
      unknown: [...rows.union(untimed).difference(all)]
    },
    { withoutRowOrReason: [], withBoth: [], unknown: [] }
  )
}

suite('the sweep has a row, or a reason why not,', ({ test }) => {
  test('for each Redis command', () => expectCovered(COMMANDS_OF_CLUSTER_PORT.keys(), TIMED_COMMANDS, UNTIMED_COMMANDS))

  test('for each HTTP route', () => {
    const endpoints = routes.map(({ endpoint }) => endpoint)
    expectCovered(endpoints, TIMED_ROUTES, UNTIMED_ROUTES)
  })

  test('for each method of the library', () =>
    expectCovered(Object.getOwnPropertyNames(Database.prototype), TIMED_METHODS, UNTIMED_METHODS))

  test('for each command of the command line', () =>
    expectCovered(COMMAND_NAMES, TIMED_CLI_COMMANDS, UNTIMED_CLI_COMMANDS))
})

suite("the sweep's reader of RESP", ({ test }) => {
  /** @returns how many bytes had arrived at the end of each reply */
  function readBytewise(text: string, allowsNothing = false): number[] {
    const ends: number[] = []
    let count = 0
    const read = resp({ allowsNothing })(() => ends.push(count))
    while (count < text.length) read(Buffer.from(text[count++]!))
    return ends
  }

  test('finds the end of each reply, however its bytes arrive', () => {
    const replies = ['+OK\r\n', ':-12\r\n', '$4\r\n-\r\n*\r\n', '$0\r\n\r\n', '*3\r\n*0\r\n$-1\r\n*1\r\n$1\r\na\r\n']
    const ends = replies.map((_, at) => replies.slice(0, at + 1).join('').length)
    expect.equal(readBytewise(replies.join('')), ends)
    let count = 0
    resp({ allowsNothing: false })(() => count++)(Buffer.from(replies.join('')))
    expect.is(count, replies.length)
  })

  test('rejects errors, also in an array, and empty replies unless they are allowed', () => {
    for (const text of ['-ERR no\r\n', '*2\r\n:1\r\n-ERR no\r\n']) expect.throws(() => readBytewise(text, true))
    for (const text of ['$-1\r\n', '*-1\r\n', '*0\r\n']) {
      expect.throws(() => readBytewise(text), /nothing/)
      expect.equal(readBytewise(text, true), [text.length])
    }
  })
})

suite("the sweep's report", ({ test }) => {
  const rowOf = (title: string, rates: ReadonlyArray<readonly number[]>, more = {}): Group['rows'][number] => ({
    workload: { family: 'f', title, prepare: () => undefined, ...more },
    samples: rates.map((rounds) => rounds.map((perSecond) => ({ count: 1, perSecond })))
  })
  const rows = [
    rowOf('count', [[40, 40, 40], [], []], { figure: 'count' }),
    rowOf('list', [[10, 10, 10], [], [10, 10, 10]], { figure: 'listing' }),
    rowOf('fast', [[2, 4, 60], [1, 2, 3], []]),
    rowOf('slow', [[1, 1, 1], [4, 4, 4], []])
  ]
  const group = { title: 'g', systems: ['ours', 'a', 'b'], rows }

  test('lists the worst ratio first, with a dash for what a peer lacks', () => {
    expect.equal(formatGroup(group).split('\n').slice(4), [
      '| f | slow | 1/s | 4/s | – | 0.25× | – |',
      '| f | list | 10/s | – | 10/s | – | 1× |',
      '| f | fast | 4/s | 2/s | – | 2× | – |',
      '| f | count | 40/s | – | – | – | – |'
    ])
  })

  test('summarizes the rows that each peer has', () => {
    expect.equal(formatFigures([group]).split('\n').slice(4), [
      '| g | ÷ a: median of 2 rows | 1.13× |',
      '|  | ÷ a: worst row, slow | 0.25× |',
      '|  | ÷ b: median of 1 row | 1× |',
      '|  | ÷ b: worst row, list | 1× |',
      '|  | `count` ÷ listing the same keys, in time | 0.25× |'
    ])
  })
})

suite("the sweep's seed", ({ test }) => {
  test('keeps the nominal sizes if it is 0, and otherwise changes them and the keys', () => {
    const [plain, ...seeded] = [0, 1, 2].map((seed) => new Inputs(seed, 1))
    expect.equal([plain!.size(100_000), plain!.prefix], [100_000, ''])
    expect.is(new Set(seeded.flatMap((inputs) => [inputs.size(100_000), inputs.prefix])).size, 4)
    for (const inputs of seeded) expect.ok(Math.abs(Math.log2(inputs.size(100_000) / 100_000)) <= 0.5)
  })
})
