/** The commands that give keys whole values. */
import { integerOf } from '../../../../protocols/kv/index.js'
import type { Expiry, Operation } from '../../../../protocols/kv/index.js'
import { CommandError, SYNTAX, wrongArity } from '../errors.js'
import { only } from '../execution/action.js'
import type { Action, Step } from '../execution/action.js'
import { OK } from '../resp/reply.js'
import type { Reply } from '../resp/reply.js'
import { latin1 } from '../resp/reply-writer.js'
import { isTimeUnit, positiveExpiry, required, word } from './arguments.js'
import type { TimeUnit } from './arguments.js'
import { keyed, writing } from './command.js'
import type { Args, Command } from './command.js'
import { firstValue } from './steps.js'

/** The conditions that compare a key's value with an argument. */
const COMPARISONS = ['ifeq', 'ifne'] as const
const PRESENCES = ['nx', 'xx'] as const
/** Redis reads the number of keys as a 32-bit integer. */
const KEY_COUNT_MAX = 2 ** 31 - 1

type Condition = (typeof COMPARISONS | typeof PRESENCES)[number]

interface SetOptions {
  condition: Condition | undefined
  expected: Buffer | undefined
  expiry: Expiry | 'keep' | undefined
  wantsOld: boolean
}

const isOneOf = <Word extends string>(words: readonly Word[], option: string): option is Word =>
  (words as readonly string[]).includes(option)

/** Redis' digest is XXH3, which Node.js does not have. */
export function refuseDigest(option: string): void {
  if (option === 'ifdeq' || option === 'ifdne')
    throw new CommandError(
      `ERR GoKeyDB has no digests of values, which ${option.toUpperCase()} needs; compare the value itself with IFEQ or IFNE`
    )
}

/**
 * An option may be repeated, but not be combined with another of its kind.
 * @param from where the options begin in `args`
 */
function parseOptions(args: Args, from: number, command: 'set' | 'msetex'): SetOptions {
  const options: SetOptions = { condition: undefined, expected: undefined, expiry: undefined, wantsOld: false }
  const isSet = command === 'set'
  let time: TimeUnit | 'keepttl' | undefined
  let amount: Buffer | undefined
  for (let at = from; at < args.length; at++) {
    const option = word(args[at])
    const compares = isSet && isOneOf(COMPARISONS, option)
    if (isSet && option === 'get') options.wantsOld = true
    else if ((compares || isOneOf(PRESENCES, option)) && (options.condition ?? option) === option) {
      options.condition = option
      if (compares) options.expected = required(args[++at])
    } else if ((option === 'keepttl' || isTimeUnit(option)) && (time ?? option) === option) {
      time = option
      if (option !== 'keepttl') amount = required(args[++at])
    } else {
      if (isSet) refuseDigest(option)
      throw new CommandError(SYNTAX)
    }
  }
  options.expiry = time === 'keepttl' ? 'keep' : time && positiveExpiry(amount, time, command)
  return options
}

export const setOperation = (key: Uint8Array, value: Uint8Array, expiry?: Expiry | 'keep'): Operation =>
  expiry === undefined ? { op: 'set', key, value } : { op: 'set', key, value, expiry }

function set(key: Buffer, args: Args): Action['plan'] {
  const value = args[1] as Buffer
  if (args.length === 2) return { operations: [{ op: 'set', key, value }], reply: OK }
  const { condition, expected, expiry, wantsOld } = parseOptions(args, 2, 'set')
  const operation = setOperation(key, value, expiry)
  const step: Step = wantsOld
    ? { operations: [{ op: 'get', key }, operation], reply: firstValue }
    : { operations: [operation], reply: OK }
  if (condition === undefined) return step
  if (condition !== 'ifne' && (!wantsOld || condition === 'xx')) {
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
  // The store has no check for IFNE, and a failed check does not tell the value, which GET needs.
  return (keys) => {
    const old = keys.get(key)?.value ?? null
    const isEqual = old !== null && expected?.equals(old) === true
    const holds = condition === 'nx' ? old === null : isEqual === (condition === 'ifeq')
    return holds ? { operations: [operation], reply: wantsOld ? old : OK } : only(wantsOld ? old : null)
  }
}

/** One operation for each key, with its last value. */
function pairsOf(args: Args, command: string, expiry?: Expiry | 'keep'): Operation[] {
  if (args.length % 2 !== 0) throw new CommandError(wrongArity(command))
  const operations = new Map<string, Operation>()
  for (let at = 0; at < args.length; at += 2)
    operations.set(latin1(args[at] as Buffer), setOperation(args[at] as Buffer, args[at + 1] as Buffer, expiry))
  return [...operations.values()]
}

const setting = (operations: readonly Operation[], reply: Reply): Action => ({
  keys: operations.map(({ key }) => key),
  isWrite: true,
  plan: { operations, reply }
})

const setMany = (operations: readonly Operation[], reply: Reply): Action => ({
  ...setting(operations, reply),
  spread: { part: (at) => setting(operations.slice(at, at + 1), reply), merge: () => reply, isOnlyForDatabase0: true }
})

/** Sets all keys or none. */
function setManyIf(kind: 'absent' | 'present', operations: readonly Operation[]): Action {
  const keys = operations.map(({ key }) => key)
  return {
    keys,
    isWrite: true,
    plan: { operations, reply: 1, condition: { checks: keys.map((key) => ({ kind, key })), otherwise: 0 } }
  }
}

function setManyWithOptions(args: Args): Action {
  const keyCount = Number(integerOf(required(args[0])) ?? 0)
  if (keyCount < 1 || keyCount > KEY_COUNT_MAX) throw new CommandError('ERR invalid numkeys value')
  const end = 1 + 2 * keyCount
  if (end > args.length) throw new CommandError('ERR wrong number of key-value pairs')
  const { condition, expiry } = parseOptions(args, end, 'msetex')
  const operations = pairsOf(args.slice(1, end), 'msetex', expiry)
  return condition === undefined
    ? setMany(operations, 1)
    : setManyIf(condition === 'nx' ? 'absent' : 'present', operations)
}

export const SET_COMMANDS: readonly Command[] = [
  writing(
    'SET key value [NX|XX|IFEQ value|IFNE value] [GET] [EX seconds|PX ms|EXAT unix-seconds|PXAT unix-ms|KEEPTTL]',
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
    { isWrite: true, keys: [1, -1, 2], action: (args) => setMany(pairsOf(args, 'mset'), OK) }
  ),
  keyed('MSETNX key value [key value ...]', -3, 'Sets several keys if none of them exists', {
    isWrite: true,
    keys: [1, -1, 2],
    action: (args) => setManyIf('absent', pairsOf(args, 'msetnx'))
  }),
  keyed(
    'MSETEX numkeys key value [key value ...] [NX|XX] [EX seconds|PX ms|EXAT unix-seconds|PXAT unix-ms|KEEPTTL]',
    -4,
    'Sets several keys with one expiry; in database 0 atomically only if they share a {tag}',
    // As in Redis, no positions: they depend on numkeys.
    { isWrite: true, keys: [0, 0, 0], action: setManyWithOptions }
  )
]
