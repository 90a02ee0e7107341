/** `LCS`: the longest common subsequence of two strings. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX } from '../errors.ts'
import type { Reply } from '../reply.ts'
import { bytesOf } from '../storage/byte-strings.ts'
import type { WorkMeter } from '../work-meter.ts'
import { integer, word } from './arguments.ts'
import { readCommand } from './command.ts'
import type { Args, Context } from './command.ts'

/**
 * The work units for each cell of the dynamic programming table. A single charge is limited, so the table may have
 * 150 million cells, or 19 MB. Redis allows 134 million by default.
 */
const CELL_COST = { allocation: 0.002, computation: 0.02 } as const

/** A common substring: its offset in each string, and its length. */
type Run = [left: number, right: number, length: number]

/** Finds the longest common subsequence, and returns its contiguous matches, last first. Ties break as in Redis. */
function findCommonRuns(left: ByteString, right: ByteString, work: WorkMeter): Run[] {
  const width = right.length
  work.spend(CELL_COST.allocation * left.length * width)
  // Only one row of the table is kept: the lengths of the longest common subsequences of the first `row` bytes of
  // `left` and each prefix of `right`. For the traceback, a cell's bit says that it took its length from the row above.
  const [lengths, bytes] = [new Uint16Array(width), bytesOf(right)]
  const fromAbove = Buffer.allocUnsafe(Math.ceil((left.length * width) / 8)).fill(0)
  for (let row = 0, cell = 0; row < left.length; row++) {
    work.spend(CELL_COST.computation * (width + 1))
    const byte = left.charCodeAt(row)
    for (let column = 0, diagonal = 0, before = 0; column < width; column++, cell++) {
      const above = lengths[column]!
      const isLonger = (before - above) >>> 31 // a branch here would often be mispredicted
      fromAbove[cell >> 3]! |= isLonger << (cell & 7)
      lengths[column] = before = byte === bytes[column] ? diagonal + 1 : before + isLonger
      diagonal = above
    }
  }
  const isFromAbove = (cell: number): boolean => ((fromAbove[cell >> 3]! >> (cell & 7)) & 1) === 1
  const runs: Run[] = []
  for (let [row, column] = [left.length, right.length]; row > 0 && column > 0;) {
    let length = 0
    while (length < row && left[row - 1 - length] === right[column - 1 - length]) length++
    if (length > 0) runs.push([(row -= length), (column -= length), length])
    else if (isFromAbove((row - 1) * width + column - 1)) row--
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
