/**
 * There is no Lua. The fixed scripts of four libraries are known by the SHA-1 of their text, and have transactions of
 * the same effect.
 */
import { createHash } from 'node:crypto'
import { INTEGER_MAX, INTEGER_MIN, integerOf } from '../../../../protocols/kv/index.js'
import type { Expiry, Operation } from '../../../../protocols/kv/index.js'
import { CommandError, SYNTAX } from '../errors.js'
import type { Action, Step } from '../execution/action.js'
import { OK } from '../resp/reply.js'
import { databaseNumber, integer, positiveExpiry, required, subcommands, word } from './arguments.js'
import { keyed, local } from './command.js'
import type { Args, Command } from './command.js'
import { anyToken } from './needs.js'
import { setOperation } from './set.js'
import { inspect, msLeft, pttl } from './steps.js'

/** @param keys at least one */
type Script = (keys: Args, args: Args) => Action

/** Adds to a counter, which ends after `window` if it is new. The reply is the sum and the ms that are left. */
const count = (key: Buffer, by: bigint, window: Expiry, ...more: Operation[]): Step => ({
  operations: [{ op: 'add', key, by, expiry: window }, ...more],
  reply: ([result], clock) =>
    result?.kind !== 'add'
      ? null
      : [result.sum, result.expiresAtMs === undefined ? window.ms : msLeft(result.expiresAtMs, clock.timeMs())]
})

/**
 * Both limiters repair a counter that has no expiry. Only that rare case relies on what was read. Otherwise they simply
 * add, so that nodes do not compete for a hot counter. If it loses its expiry between the read and the write, the next
 * call repairs it.
 */
function limiter(key: Buffer, usual: Step, repair: (value: Uint8Array) => Step): Action {
  return {
    keys: [key],
    isWrite: true,
    plan: (keys) => {
      const entry = keys.peek(key)
      if (entry === undefined || entry.expiresAtMs !== undefined) return usual
      keys.get(key)
      return repair(entry.value)
    }
  }
}

const countHit: Script = (keys, [ms]) => {
  const [key, window] = [required(keys[0]), positiveExpiry(ms, 'px', 'set')]
  return limiter(key, count(key, 1n, window), () => ({
    operations: [setOperation(key, Buffer.from('1'), window)],
    reply: [1, window.ms]
  }))
}

const readHits: Script = (keys) => {
  const key = required(keys[0])
  return {
    keys: [key],
    isWrite: false,
    plan: inspect(key, (entry, clock) => [entry?.value ?? null, pttl(entry, clock.timeMs())])
  }
}

const consumePoints: Script = (keys, [points, seconds]) => {
  const [key, by, window] = [required(keys[0]), integer(points), positiveExpiry(seconds, 'ex', 'set')]
  const usual = count(key, by, window)
  return limiter(key, usual, (value) => {
    const before = integerOf(value)
    // In `EXEC`, the expiry would be set even if not.
    const canAdd = before !== undefined && before + by >= INTEGER_MIN && before + by <= INTEGER_MAX
    return canAdd ? count(key, by, window, { op: 'expire', key, expiry: window }) : usual
  })
}

/** Gives all keys the token if none exists, or else if all have it already. */
const locking =
  (kind: 'absent' | 'value'): Script =>
  (keys, [token, ms]) => {
    const [value, expiry] = [required(token), positiveExpiry(ms, 'px', 'set')]
    const checks = keys.map((key) => (kind === 'absent' ? { kind, key } : { kind, key, value }))
    return {
      keys,
      isWrite: true,
      plan: {
        operations: keys.map((key) => setOperation(key, value, expiry)),
        reply: keys.length,
        condition: { checks, otherwise: 0 }
      }
    }
  }

const release: Script = (keys, [token]) => {
  const value = required(token)
  const deletion = (key: Buffer): Operation => ({ op: 'delete', key })
  if (keys.length === 1)
    return {
      keys,
      isWrite: true,
      plan: {
        operations: keys.map(deletion),
        reply: 1,
        condition: { checks: keys.map((key) => ({ kind: 'value', key, value })), otherwise: 0 }
      }
    }
  return {
    keys,
    isWrite: true,
    plan: (reader) => {
      const held = keys.filter((key, at) => {
        const entry = reader.get(key)
        return entry !== undefined && value.equals(entry.value) && keys.findIndex((other) => other.equals(key)) === at
      })
      return { operations: held.map(deletion), reply: held.length }
    }
  }
}

/** The first argument is the database of the keys. */
const inDatabase =
  (script: Script): Script =>
  (keys, [database, ...args]) => ({ ...script(keys, args), database: databaseNumber(database) })

const SCRIPTS: ReadonlyMap<string, Script> = new Map([
  // rate-limit-redis 6.0.1
  ['895b92e1712734e1b464999be23953485475357b', countHit],
  ['6aeb97ed6086dcdeafdc6fda3999a0d0e38ec96a', readHits],
  // rate-limiter-flexible 11.6.2
  ['a1de965f42e177aa339706bd580f049065eca79a', consumePoints],
  // redlock 4.2.0
  ['e5a322e2634ef59a516e8ea150cb085afafee684', locking('absent')],
  ['ce46f80993d5dac20dd066eb301a4e37994bdbed', locking('value')],
  ['0f0f23b9048b36752b5be114f357ba083449f908', release],
  // @sesamecare-oss/redlock 1.4.0
  ['1b77b94aa78451d55dfa97e18819bfbfc596cb5b', inDatabase(locking('absent'))],
  ['820e9778d2b6733e9ed771e4be90ae73a95a6f3b', inDatabase(locking('value'))],
  ['df51f6837dcfe303d334e6abea9aeae192bab216', inDatabase(release)]
])

const KNOWN =
  'GoKeyDB runs no Lua, and knows only the scripts of rate-limit-redis 6, rate-limiter-flexible 11, redlock 4 and @sesamecare-oss/redlock 1'
const INSTEAD = 'instead of a script, use MULTI, SET key value IFEQ old, or DELIFEQ key token to release a lock'

/** The sum of a script that is known. */
function knownSum(text: Buffer | undefined): string {
  const sum = createHash('sha1').update(required(text)).digest('hex')
  if (!SCRIPTS.has(sum)) throw new CommandError(`ERR unknown script ${sum}: ${KNOWN}; ${INSTEAD}`)
  return sum
}

function evaluate(sum: string, [, keyCount, ...rest]: Args): Action {
  const number = Number(integer(keyCount))
  if (number < 0) throw new CommandError("ERR Number of keys can't be negative")
  if (number > rest.length) throw new CommandError("ERR Number of keys can't be greater than number of args")
  const script = SCRIPTS.get(sum)
  if (script === undefined) throw new CommandError('NOSCRIPT No matching script. Please use EVAL.')
  if (number === 0) throw new CommandError('ERR this script needs a key')
  return script(rest.slice(0, number), rest.slice(number))
}

/** The known scripts stay, and there are no others. */
function flush(args: Args): typeof OK {
  if (!args.every((arg) => word(arg) === 'sync' || word(arg) === 'async')) throw new CommandError(SYNTAX)
  return OK
}

export const SCRIPT_COMMANDS: readonly Command[] = [
  keyed('EVAL script numkeys [key ...] [arg ...]', -3, 'Carries out one of the known scripts', {
    isWrite: true,
    keys: [0, 0, 0],
    action: (args) => evaluate(knownSum(args[0]), args)
  }),
  keyed('EVALSHA sha1 numkeys [key ...] [arg ...]', -3, 'Carries out one of the known scripts', {
    isWrite: true,
    keys: [0, 0, 0],
    action: (args) => evaluate(word(args[0]), args)
  }),
  local(
    'SCRIPT LOAD script|EXISTS sha1 ...|FLUSH',
    -2,
    'Says which scripts are known',
    anyToken,
    subcommands('script', {
      load: [1, 1, ([text]) => knownSum(text)],
      exists: [1, Infinity, (sums) => sums.map((sum) => Number(SCRIPTS.has(word(sum))))],
      flush: [0, 1, flush]
    })
  ),
  local(
    'FUNCTION FLUSH|LIST',
    -2,
    'There are no functions',
    anyToken,
    subcommands('function', { flush: [0, 1, flush], list: [0, 3, () => []] })
  )
]
