import type { Operation, OperationResult } from '../../../../protocols/kv/index.js'
import { CommandError } from '../errors.js'
import { only } from '../execution/action.js'
import type { Action, Step } from '../execution/action.js'
import { endOf } from '../execution/draft.js'
import { anyExpiry, shown, word } from './arguments.js'
import type { TimeUnit } from './arguments.js'
import { reading, writing } from './command.js'
import type { Args, Command } from './command.js'
import { inspect, pttl } from './steps.js'

/** When each option lets the expiry change from `old` to `wanted`. A key without an expiry ends at Infinity. */
const OPTIONS: Readonly<Record<string, (old: number, wanted: number) => boolean>> = {
  nx: (old) => old === Infinity,
  xx: (old) => old !== Infinity,
  gt: (old, wanted) => wanted > old,
  lt: (old, wanted) => wanted < old
}

function parseOptions(args: Args): string[] {
  const unknown = args.find((arg) => !Object.hasOwn(OPTIONS, word(arg)))
  if (unknown !== undefined) throw new CommandError(`ERR Unsupported option ${shown(unknown)}`)
  const options = new Set(args.map(word))
  if (options.has('nx') && options.size > 1)
    throw new CommandError('ERR NX and XX, GT or LT options at the same time are not compatible')
  if (options.has('gt') && options.has('lt'))
    throw new CommandError('ERR GT and LT options at the same time are not compatible')
  return [...options]
}

const wasFound = ([result]: readonly OperationResult[]): number =>
  Number(result?.kind === 'expiry' || (result?.kind === 'delete' && result.deleted))

function expire(name: string, unit: TimeUnit, amount: string): Command {
  return writing(`${name} key ${amount} [NX|XX|GT|LT]`, -3, 'Sets when a key ends', (key, args): Action['plan'] => {
    const options = args.length > 2 ? parseOptions(args.slice(2)) : []
    const expiry = anyExpiry(args[1], unit, name.toLowerCase())
    const operations: Operation[] = [expiry.ms === 0 ? { op: 'delete', key } : { op: 'expire', key, expiry }]
    if (options.length === 0) return { operations, reply: wasFound }
    return (keys) => {
      const entry = keys.get(key)
      const holds =
        entry !== undefined &&
        options.every((option) => OPTIONS[option]?.(entry.expiresAtMs ?? Infinity, endOf(expiry, keys.timeMs)))
      return holds ? { operations, reply: 1 } : only(0)
    }
  })
}

const inUnit = (ms: number, unitMs: number): number => (ms < 0 ? ms : Math.round(ms / unitMs))
const timeLeft =
  (unitMs: number) =>
  (key: Buffer): Step =>
    inspect(key, (entry, clock) => inUnit(pttl(entry, clock.timeMs()), unitMs))
const endTime =
  (unitMs: number) =>
  (key: Buffer): Step => ({ ...inspect(key, (entry) => inUnit(pttl(entry, 0), unitMs)), showsEnd: true })

export const EXPIRY_COMMANDS: readonly Command[] = [
  expire('EXPIRE', 'ex', 'seconds'),
  expire('PEXPIRE', 'px', 'ms'),
  expire('EXPIREAT', 'exat', 'unix-seconds'),
  expire('PEXPIREAT', 'pxat', 'unix-ms'),
  reading('TTL key', 2, 'Returns the seconds until a key ends', timeLeft(1000)),
  reading('PTTL key', 2, 'Returns the milliseconds until a key ends', timeLeft(1)),
  reading('EXPIRETIME key', 2, 'Returns when a key ends, in seconds since 1970', endTime(1000)),
  reading('PEXPIRETIME key', 2, 'Returns when a key ends, in milliseconds since 1970', endTime(1)),
  writing('PERSIST key', 2, 'Removes the expiry of a key', (key) => ({
    operations: [{ op: 'persist', key }],
    reply: ([result]) => Number(result?.kind === 'expiry' && result.hadExpiry)
  }))
]
