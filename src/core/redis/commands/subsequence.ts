/** `LCS`: the longest common subsequence of two strings. */
import type { ByteString } from '../../../../protocols/kv/index.js'
import { CommandError, SYNTAX } from '../errors.js'
import type { Reply } from '../reply.js'
import type { WorkMeter } from '../work-meter.js'
import { integer, word } from './arguments.js'
import { readCommand } from './command.js'
import type { Args, Context } from './command.js'

/**
 * The work units (a measure of CPU time) charged for each cell of the `LCS` dynamic programming table. A command's work
 * is limited, so this limits the table to about 20 MB.
 */
const CELL_COST = 0.03

/** A common substring: its offset in each string, and its length. */
type Run = [left: number, right: number, length: number]

/** Finds the longest common subsequence, and returns its contiguous matches, last first. Ties break as in Redis. */
function findCommonRuns(left: ByteString, right: ByteString, work: WorkMeter): Run[] {
  const width = right.length + 1
  work.spend(CELL_COST * (left.length + 1) * width)
  // The dynamic programming table: the length of the longest common subsequence of the first `row` bytes of `left` and
  // the first `column` bytes of `right`.
  const lengths = new Uint16Array((left.length + 1) * width)
  const lengthAt = (row: number, column: number): number => lengths[row * width + column]!
  for (let row = 0; row < left.length; row++)
    for (let column = 0; column < right.length; column++)
      lengths[(row + 1) * width + column + 1] =
        left.charCodeAt(row) === right.charCodeAt(column)
          ? lengthAt(row, column) + 1
          : Math.max(lengthAt(row, column + 1), lengthAt(row + 1, column))
  const runs: Run[] = []
  for (let [row, column] = [left.length, right.length]; row > 0 && column > 0;) {
    let length = 0
    while (length < row && left[row - 1 - length] === right[column - 1 - length]) length++
    if (length > 0) runs.push([(row -= length), (column -= length), length])
    else if (lengthAt(row - 1, column) > lengthAt(row, column - 1)) row--
    else column--
  }
  return runs
}

function subsequence(_key: ByteString, args: Args, { keys }: Context): Reply {
  const [left = '', right = ''] = args.slice(0, 2).map((key) => {
    if ((keys.find(key)?.type ?? 'string') !== 'string')
      throw new CommandError('ERR The specified keys must contain string values')
    return keys.getString(key)
  })
  const options = new Set<string>()
  let lengthMin = 0
  for (let at = 2; at < args.length; at++) {
    const option = word(args[at])
    if (option === 'minmatchlen') lengthMin = integer(args[++at])
    else if (option === 'len' || option === 'idx' || option === 'withmatchlen') options.add(option)
    else throw new CommandError(SYNTAX)
  }
  if (options.has('len') && options.has('idx'))
    throw new CommandError('ERR If you want both the length and indexes, please just use IDX.')
  const runs = findCommonRuns(left, right, keys.work)
  const text = runs.reduce((later, [start, , length]) => left.slice(start, start + length) + later, '')
  if (!options.has('idx')) return options.has('len') ? text.length : text
  const matches = runs
    .filter(([, , length]) => length >= lengthMin)
    .map(([first, second, length]) => [
      [first, first + length - 1],
      [second, second + length - 1],
      ...(options.has('withmatchlen') ? [length] : [])
    ])
  return { kind: 'map', flat: ['matches', matches, 'len', text.length] }
}

export const SUBSEQUENCE_COMMAND = readCommand(
  'LCS key1 key2 [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]',
  -3,
  'Returns the longest common subsequence of two values',
  subsequence,
  { keys: [1, 2, 1] }
)
