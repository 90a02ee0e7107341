import { mayHaveChanged } from '../errors.js'
import { ErrorReply } from '../resp/reply.js'
import type { Reply } from '../resp/reply.js'
import type { Action, Spread } from './action.js'
import type { Job } from './batch.js'

/** A job whose reply may be made of many parts, which all take memory until the last has come. */
export interface WholeJob extends Job {
  /** Counts a part of the reply. @returns the part, or an error if there is no room for it */
  keep (part: Reply): Reply
}

/** Divides a command into one job for each key. It is answered when all of them are. */
export function spreadJobs (whole: WholeJob, { isWrite }: Action, spread: Spread): WholeJob[] {
  const parts = spread.parts()
  const replies: Reply[] = parts.map(() => null)
  let missingCount = parts.length
  const keep = (part: Reply): Reply => whole.keep(part)
  return parts.map((part, at) => ({
    actions: [part], watched: undefined, order: whole.order, sinceMs: whole.sinceMs, keep,
    done: (reply) => {
      replies[at] = keep(reply)
      if (--missingCount === 0) whole.done(errorOf(replies, isWrite) ?? spread.merge(replies))
    }
  }))
}

/** An error may only say that nothing was changed if that holds for all keys. */
function errorOf (replies: readonly Reply[], isWrite: boolean): ErrorReply | undefined {
  const errors = replies.filter((reply) => reply instanceof ErrorReply)
  const [first] = errors
  if (first === undefined || !isWrite || (errors.length === replies.length && !errors.some(mayHaveChanged))) return first
  const cause = first.text.replace(/^\S+ |; nothing was changed.*$/g, '')
  return new ErrorReply(`UNKNOWN ${replies.length - errors.length} of ${replies.length} keys were written, and the others may not have been: ${cause}`)
}
