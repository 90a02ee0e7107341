/** Recognizes the writes that another client can wait for (`../ORDER.md`). */
import { isPlain, wordsOf } from './action.ts'
import type { Action } from './action.ts'
import type { Job } from './batch.ts'
import { mayCall } from './script-calls.ts'

/** The commands that may add an element to a list, a sorted set or a stream. */
const WAKING_COMMANDS: ReadonlySet<string> = new Set(
  `lpush rpush lpushx rpushx linsert lmove rpoplpush blmove brpoplpush sort xadd rename renamenx copy
   zadd zincrby zrangestore zunionstore zinterstore zdiffstore geoadd geosearchstore georadius georadiusbymember
   queue.add queue.addwith queue.retry queue.fail queue.release queue.ack queue.remove queue.schedule`.split(/\s+/)
)

const scriptMayWake = mayCall((name) => WAKING_COMMANDS.has(name))

const actionMayWake = ({ isWrite, command, script }: Action): boolean =>
  isWrite && !isPlain(command) && (script === undefined ? WAKING_COMMANDS.has(command[0]!) : scriptMayWake(script))

/** Whether the job may wake a blocked command, such as `BLPOP`. Messages are ordered by `Publisher` instead. */
export const mayWake = ({ actions }: Job): boolean => actions.some(actionMayWake)

function actionMayRemove(action: Action): boolean {
  const [name, , ...rest] = wordsOf(action)
  if (name === 'xadd') return !rest.includes('~') && rest.slice(0, 2).some((word) => /^(?:maxlen|minid)$/i.test(word))
  return action.isWrite && !/^(?:[lr]pushx?|zadd|zincrby)$/.test(name!)
}

/** Whether the job may remove an element that has just been added. Approximate trimming of a stream does not count. */
export const mayRemove = ({ actions }: Job): boolean => actions.some(actionMayRemove)
