import { UsageError } from '../../support/options.js'
import type { Options } from '../../support/options.js'
import { keys } from './keys.js'
import { members } from './members.js'
import { nodes } from './nodes.js'
import type { Part, Row } from './part.js'
import { partitions } from './partitions.js'
import { report, tableLine } from './report.js'
import { values } from './values.js'

const PARTS: Readonly<Record<string, Part>> = { partitions, nodes, members, keys, values }
const SECONDS_DEFAULT = 5
const SETTLE_SECONDS_DEFAULT = 75

/**
 * `npm run bench -- growth [partitions] [nodes] [members] [keys] [values] [--max N] [--seconds N] [--settle N]`:
 * measures how costs grow with the number of partitions, nodes, members or keys, or with the size of values. It prints
 * tables and the formulas that fit them best, and writes files to `bench-results`. If no part (such as `keys`) is
 * named, it measures all five, which takes most of an hour.
 * @param say gets the output for the user, line by line
 */
export async function measureGrowth(options: Options, say: (line: string) => void): Promise<void> {
  const sizeMax = options.number('--max', 0) // 0: the default of each part
  const seconds = options.number('--seconds', SECONDS_DEFAULT)
  const settleSeconds = options.number('--settle', SETTLE_SECONDS_DEFAULT)
  const words = options.words()
  const unknown = words.find((word) => PARTS[word] === undefined)
  if (unknown !== undefined)
    throw new UsageError(`what grows is one of ${Object.keys(PARTS).join(', ')}, not ${unknown}`)
  for (const [name, part] of Object.entries(PARTS)) {
    if (words.length > 0 && !words.includes(name)) continue
    say(`${name}: ${part.title}`)
    say(tableLine(part))
    const rows: Row[] = []
    for await (const row of part.measure(
      part.sizes.filter((size) => size <= (sizeMax || (part.sizeMaxDefault ?? Infinity))),
      { seconds, settleSeconds }
    )) {
      rows.push(row)
      say(tableLine(part, row))
    }
    for (const line of [...report(name, part, rows), '']) say(line)
  }
}
