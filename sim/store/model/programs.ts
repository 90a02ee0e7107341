/**
 * The model of a program's effects and replies. The Raft log holds only the effects, so the model finds the client call
 * that produced them, runs its commands, and compares. Revisions and the bytes of collections' root nodes are copied
 * from the effects, not predicted.
 */
import { isDeepStrictEqual } from 'node:util'
import { decodeProgramOutput, typeOfTag } from '../../../protocols/kv/index.js'
import type { Effects, Patch, ProgramOutput, ProgramStep } from '../../../protocols/kv/index.js'
import type { ProgramCall } from '../clients.js'
import { show, textOf } from '../text.js'
import { parseReply, runCommand } from './commands.js'
import type { Content, Keys, Reply } from './commands.js'
import { LIST_KEYS } from './scripts.js'
import { visible } from './timelines.js'
import type { Item, Moment } from './timelines.js'

/**
 * A program (batch of Redis commands) that was committed to a Raft log, and of which at least one command or
 * transaction was executed.
 */
export interface AppliedProgram extends Moment {
  readonly bucket: number
  readonly revision: number
  readonly output: ProgramOutput
  /**
   * The client requests that may have produced this logged program (sequence of Redis commands). Only blocking commands
   * can match more than one request.
   */
  readonly calls: readonly ProgramCall[]
}

type Find = (key: string) => Item | undefined
type Written = Map<string, Content | undefined>

/**
 * What the Raft log records as the outcome of one client request. That is a whole program (sequence of Redis commands),
 * or only the request's part of it if several requests were batched into one program.
 */
export interface LoggedCall extends Pick<Effects, 'result'> {
  /**
   * Returns the key changes that the Raft log has for this Redis call. If several calls were logged as one batch, each
   * change is returned for only one of them.
   * @param written the writes that the reference model predicts for the call
   */
  takeKeys(written: Written): Effects['keys']
}

/**
 * A made-up command name that identifies a batch of Redis commands (a program) in the Raft log: its "unknown command"
 * error reply is logged, and quotes the name. Every simulated batch starts with such a command, except for blocking
 * commands.
 */
export const markOf = (name: string): string => `mark:${name}`
export const markIn = (reply = ''): string | undefined => /^-ERR unknown command '(mark:.*)'/.exec(reply)?.[1]
export const isMarked = (steps: readonly ProgramStep[]): boolean => steps.length > 1

function contentOf(stored: Item | undefined): Content | undefined {
  const item = visible(stored)
  return item && { type: 'string', pairs: [['', item.value]], ...item.content, expiresAtMs: item.expiresAtMs }
}

class HashTagMismatchError extends Error {}

/**
 * Runs the steps of a program (batch of Redis commands) on the model.
 * @param told the store's replies
 * @param isFull whether the store stopped the program early, because it had no room for more or had to list keys for
 * `KEYS`. If so, only the steps that it replied to are run
 */
export function runSteps(
  { database, steps }: ProgramCall['request'],
  find: Find,
  timeMs: number,
  told: readonly Reply[] = [],
  isFull = false
): { replies: Reply[]; written: Written } {
  const replies: Reply[] = []
  let written: Written = new Map()
  for (const { commands, isTransaction, checks, tag } of isFull ? steps.slice(0, told.length) : steps) {
    const draft = new Map(written)
    const own = (key: string): string => {
      if (database === 0 && !key.startsWith(`{${tag}}`)) throw new HashTagMismatchError()
      return key
    }
    const keys: Keys = {
      timeMs,
      get: (key) => (draft.has(own(key)) ? draft.get(key) : contentOf(find(key))),
      set: (key, content) => draft.set(own(key), content)
    }
    const given = told[replies.length]
    const each: readonly (Reply | undefined)[] = isTransaction && Array.isArray(given) ? given : [given]
    try {
      // Accepts any abort of a `WATCH` transaction, since spurious aborts are allowed. `checkWatched` finds
      // transactions that should have aborted but did not.
      const isAborted = given === null && checks.some(({ since }) => since !== undefined)
      const holds =
        !isAborted && checks.every(({ kind, key }) => (kind === 'absent') === (keys.get(textOf(key)) === undefined))
      const all = holds ? commands.map((words, at) => runCommand(keys, words, each[at])) : null
      replies.push(isTransaction ? all : (all?.[0] ?? null))
    } catch (error) {
      if (error instanceof HashTagMismatchError) break
      throw error
    }
    written = draft
  }
  return { replies, written }
}

/**
 * Runs a program on the model (`runSteps`), and compares the replies with the store's `output`. Returns the model's
 * writes, and a `violation` that describes the difference if there is one.
 */
export function compare(
  request: ProgramCall['request'],
  find: Find,
  timeMs: number,
  output: ProgramOutput
): { written: Written; violation: (() => string) | undefined } {
  const told = output.replies.map(parseReply)
  const isListing = request.steps[told.length]?.commands.some((words) => words.includes(LIST_KEYS[1])) === true
  const isFull = output.stop?.kind === 'full' || (output.stop?.kind === 'command' && isListing)
  const { replies, written } = runSteps(request, find, timeMs, told, isFull)
  const stop = replies.length === request.steps.length ? undefined : isFull ? output.stop?.kind : 'key'
  if (stop === output.stop?.kind && isDeepStrictEqual(replies, told)) return { written, violation: undefined }
  const at = request.steps.findIndex((_, each) => !isDeepStrictEqual(replies[each], told[each]))
  const violation = (): string =>
    `${show(request.steps[at]?.commands)} replies ${show(told[at])} instead of ${show(replies[at])}, with the stop ${show(output.stop)}`
  return { written, violation }
}

/** The partition's state before the changes of a program (sequence of Redis commands) are applied. */
interface Before {
  readonly find: Find
  readonly revision: number
  readonly timeMs: number
}

/**
 * Finds the client calls that could have produced a program in the Raft log, and compares the program's effects with
 * the model's.
 * @param possible the calls that the originating node had sent to this bucket and database by then
 */
export function evaluateEffects(
  { result, takeKeys }: LoggedCall,
  possible: readonly ProgramCall[],
  before: Before
): {
  output: ProgramOutput
  calls: ProgramCall[]
  items: Map<string, Item | undefined>
  violation: string | undefined
} {
  const { find, timeMs } = before
  const output = decodeProgramOutput(result.output!)
  const [first] = output.replies
  const mark = markIn(first)
  // Replay on the model each client call that could have produced this log entry's program (sequence of Redis
  // commands). A program without replies matches no call: it is a garbage collection, or a blocking command that found
  // no element.
  const tries = (first === undefined ? [] : possible)
    .filter(({ request: { steps } }) => (mark === undefined ? !isMarked(steps) : steps[0]?.commands[0]?.[0] === mark))
    .map((call) => ({ call, ...compare(call.request, find, timeMs, output) }))
  const fitting = tries.filter((each) => each.violation === undefined)
  const written: Written = (fitting[0] ?? tries.at(-1))?.written ?? new Map()
  const violation =
    first !== undefined && fitting.length === 0
      ? (tries.at(-1)?.violation?.() ?? `no client has sent what replies ${show(output.replies)}`)
      : undefined
  const { items, violation: mismatch } = matchEffects({ keys: takeKeys(written), result }, written, before)
  return { output, calls: fitting.map(({ call }) => call), items, violation: violation ?? mismatch }
}

/**
 * Applies the key changes (effects) that were logged for a batch of Redis commands, and returns the keys' new state.
 * `violation` says how those changes differ from the writes that the model predicted (`written`).
 */
export function matchEffects(
  { keys, result }: Pick<Effects, 'keys' | 'result'>,
  written: Written,
  { find, revision }: Before
): { items: Map<string, Item | undefined>; violation: string | undefined } {
  let violation: string | undefined
  const items = new Map<string, Item | undefined>()
  for (const { key: bytes, patch, typeTag, expiresAtMs, keepsRevision } of keys) {
    const key = textOf(bytes)
    const before = find(key)
    const content = written.has(key) ? written.get(key) : contentOf(before)
    const value = patch && applyPatch(before?.value ?? '', patch)
    const describe = (type: string, ends?: number, text?: string): string =>
      show([type, ends, type === 'string' && text])
    const logged = patch && describe(typeOfTag(typeTag), expiresAtMs, value)
    const due = content && describe(content.type, content.expiresAtMs, content.pairs[0]?.[1])
    if (logged !== due) violation ??= `${key} becomes ${logged} instead of ${due}`
    if (keepsRevision && !isDeepStrictEqual(content?.pairs, contentOf(before)?.pairs))
      violation ??= `${key} changes, but keeps its revision`
    const kept = keepsRevision ? before?.revision : undefined
    items.set(
      key,
      value === undefined
        ? undefined
        : { value, revision: kept ?? result.revision, expiresAtMs, isExpired: false, ...(content && { content }) }
    )
  }
  for (const [key, content] of written)
    if (!items.has(key) && !isDeepStrictEqual(content, contentOf(find(key))))
      violation ??= `the change of ${key} is lost`
  const least = revision + Number(keys.some(({ keepsRevision }) => !keepsRevision))
  if (result.revision < least || result.revision > revision + 1)
    violation ??= `the revision ${result.revision} follows ${revision}`
  return { items, violation }
}

function applyPatch(old: string, { keptStart, keptEnd, bytes, overwrites }: Patch): string {
  const after = Buffer.from(old.slice(0, keptStart) + textOf(bytes) + old.slice(old.length - keptEnd), 'latin1')
  const list = Buffer.from(overwrites ?? [])
  for (let at = 0; at < list.length; at += 3) after.writeUInt8(list.readUInt8(at + 2), list.readUInt16BE(at))
  return textOf(after)
}
