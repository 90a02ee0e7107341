import { INTEGER_MIN } from '../../../../protocols/kv/index.js'
import type { OperationResult } from '../../../../protocols/kv/index.js'
import { CommandError } from '../errors.js'
import { only } from '../execution/action.js'
import type { Action, Step } from '../execution/action.js'
import { ErrorReply } from '../resp/reply.js'
import type { Reply } from '../resp/reply.js'
import { integer, required } from './arguments.js'
import { writing } from './command.js'
import type { Args, Command } from './command.js'
import { addDecimals, parseDecimal } from '../../../core/programs/commands/decimal.js'
import { replace } from './steps.js'

const NOT_A_FLOAT = new ErrorReply('ERR value is not a valid float')
const NOT_FINITE = new ErrorReply('ERR increment would produce NaN or Infinity')

const firstSum = ([result]: readonly OperationResult[]): Reply => (result?.kind === 'add' ? result.sum : null)
const add = (key: Buffer, by: bigint): Step => ({ operations: [{ op: 'add', key, by }], reply: firstSum })

function subtract(key: Buffer, args: Args): Step {
  const by = integer(args[1])
  if (by === INTEGER_MIN) throw new CommandError('ERR decrement would overflow')
  return add(key, -by)
}

function addFraction(key: Buffer, args: Args): Action['plan'] {
  const by = parseDecimal(required(args[1]).toString('latin1'))
  if (by === undefined) throw new CommandError(NOT_A_FLOAT.text)
  return (keys) => {
    const old = parseDecimal(Buffer.from(keys.get(key)?.value ?? '0').toString('latin1'))
    if (old === undefined) return only(NOT_A_FLOAT)
    const sum = addDecimals(old, by)
    return sum === undefined ? only(NOT_FINITE) : replace(key, Buffer.from(sum), sum)
  }
}

export const COUNTER_COMMANDS: readonly Command[] = [
  writing('INCR key', 2, 'Adds 1 to an integer', (key) => add(key, 1n)),
  writing('DECR key', 2, 'Subtracts 1 from an integer', (key) => add(key, -1n)),
  writing('INCRBY key increment', 3, 'Adds to an integer', (key, args) => add(key, integer(args[1]))),
  writing('DECRBY key decrement', 3, 'Subtracts from an integer', subtract),
  writing('INCRBYFLOAT key increment', 3, 'Adds to a decimal number', addFraction)
]
