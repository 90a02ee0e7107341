/** The commands that give keys whole values. */
import type { Expiry, Operation } from '../../../../protocols/kv/index.js'
import { CommandError, SYNTAX, wrongArity } from '../errors.js'
import { only } from '../execution/action.js'
import type { Action, Step } from '../execution/action.js'
import { OK } from '../resp/reply.js'
import { latin1 } from '../resp/reply-writer.js'
import { isTimeUnit, positiveExpiry, required, word } from './arguments.js'
import type { TimeUnit } from './arguments.js'
import { keyed, writing } from './command.js'
import type { Args, Command } from './command.js'
import { firstValue } from './steps.js'

interface SetOptions {
  condition: 'nx' | 'xx' | 'ifeq' | undefined
  expected: Buffer | undefined
  time: TimeUnit | 'keepttl' | undefined
  amount: Buffer | undefined
  wantsOld: boolean
}

/** An option may be repeated, but not be combined with another of its kind. */
function parseOptions(args: Args): SetOptions {
  const options: SetOptions = {
    condition: undefined,
    expected: undefined,
    time: undefined,
    amount: undefined,
    wantsOld: false
  }
  for (let at = 2; at < args.length; at++) {
    const option = word(args[at])
    if (option === 'get') options.wantsOld = true
    else if ((option === 'nx' || option === 'xx' || option === 'ifeq') && (options.condition ?? option) === option) {
      options.condition = option
      if (option === 'ifeq') options.expected = required(args[++at])
    } else if ((option === 'keepttl' || isTimeUnit(option)) && (options.time ?? option) === option) {
      options.time = option
      if (option !== 'keepttl') options.amount = required(args[++at])
    } else throw new CommandError(SYNTAX)
  }
  return options
}

export const setOperation = (key: Uint8Array, value: Uint8Array, expiry?: Expiry | 'keep'): Operation =>
  expiry === undefined ? { op: 'set', key, value } : { op: 'set', key, value, expiry }

function set(key: Buffer, args: Args): Action['plan'] {
  const value = args[1] as Buffer
  if (args.length === 2) return { operations: [{ op: 'set', key, value }], reply: OK }
  const { condition, expected, time, amount, wantsOld } = parseOptions(args)
  const operation = setOperation(key, value, time === 'keepttl' ? 'keep' : time && positiveExpiry(amount, time, 'set'))
  const step: Step = wantsOld
    ? { operations: [{ op: 'get', key }, operation], reply: firstValue }
    : { operations: [operation], reply: OK }
  if (condition === undefined) return step
  if (!wantsOld || condition === 'xx') {
    return {
      ...step,
      condition: {
        checks: [
          expected === undefined
            ? { kind: condition === 'nx' ? 'absent' : 'present', key }
            : { kind: 'value', key, value: expected }
        ],
        otherwise: null
      }
    }
  }
  // A failed check does not tell the value, which this reply needs.
  return (keys) => {
    const old = keys.get(key)?.value ?? null
    const holds = expected === undefined ? old === null : old !== null && expected.equals(old)
    return holds ? { operations: [operation], reply: old } : only(old)
  }
}

/** One operation for each key, with its last value. */
function pairsOf(args: Args, command: string): Operation[] {
  if (args.length % 2 !== 0) throw new CommandError(wrongArity(command))
  const operations = new Map<string, Operation>()
  for (let at = 0; at < args.length; at += 2)
    operations.set(latin1(args[at] as Buffer), setOperation(args[at] as Buffer, args[at + 1] as Buffer))
  return [...operations.values()]
}

const setting = (operations: readonly Operation[]): Action => ({
  keys: operations.map(({ key }) => key),
  isWrite: true,
  plan: { operations, reply: OK }
})

function setMany(args: Args): Action {
  const operations = pairsOf(args, 'mset')
  return {
    ...setting(operations),
    spread: { part: (at) => setting(operations.slice(at, at + 1)), merge: () => OK, isOnlyForDatabase0: true }
  }
}

function setManyIfAbsent(args: Args): Action {
  const operations = pairsOf(args, 'msetnx')
  const keys = operations.map(({ key }) => key)
  return {
    keys,
    isWrite: true,
    plan: { operations, reply: 1, condition: { checks: keys.map((key) => ({ kind: 'absent', key })), otherwise: 0 } }
  }
}

export const SET_COMMANDS: readonly Command[] = [
  writing(
    'SET key value [NX|XX|IFEQ value] [GET] [EX seconds|PX ms|EXAT unix-seconds|PXAT unix-ms|KEEPTTL]',
    -3,
    'Sets a key',
    set
  ),
  writing('SETNX key value', 3, 'Sets a key that does not exist', (key, [, value]) => ({
    operations: [setOperation(key, required(value))],
    reply: 1,
    condition: { checks: [{ kind: 'absent', key }], otherwise: 0 }
  })),
  writing('SETEX key seconds value', 4, 'Sets a key that ends after some seconds', (key, [, seconds, value]) => ({
    operations: [setOperation(key, required(value), positiveExpiry(seconds, 'ex', 'setex'))],
    reply: OK
  })),
  writing('PSETEX key ms value', 4, 'Sets a key that ends after some milliseconds', (key, [, ms, value]) => ({
    operations: [setOperation(key, required(value), positiveExpiry(ms, 'px', 'psetex'))],
    reply: OK
  })),
  writing('GETSET key value', 3, 'Sets a key and returns its old value', (key, [, value]) => ({
    operations: [{ op: 'get', key }, setOperation(key, required(value))],
    reply: firstValue
  })),
  keyed(
    'MSET key value [key value ...]',
    -3,
    'Sets several keys; in database 0 atomically only if they share a {tag}',
    { isWrite: true, keys: [1, -1, 2], action: setMany }
  ),
  keyed('MSETNX key value [key value ...]', -3, 'Sets several keys if none of them exists', {
    isWrite: true,
    keys: [1, -1, 2],
    action: setManyIfAbsent
  })
]
