import { keyText, MIB } from '../../base/index.ts'
import {
  isExtendedStep,
  isSameExpiry,
  STEP_OUTPUT_BYTES_MAX,
  STEP_SIZE_BYTES_MAX,
  wordsBytes
} from '../../../protocols/kv/index.ts'
import type {
  ByteString,
  Program,
  ProgramMessage,
  ProgramOutput,
  ProgramStep,
  ProgramStop,
  StepCheck,
  Words
} from '../../../protocols/kv/index.ts'
import type { FreeSpace } from '../../../protocols/replication/index.ts'
import { withAlternative } from './commands/alternatives.ts'
import { truncateForError } from './commands/arguments.ts'
import { beginWrite, fitsArity } from './commands/command.ts'
import type { Context, Host } from './commands/command.ts'
import { isListing, runAtOrigin } from './commands/origin-commands.ts'
import { PROGRAM_COMMANDS } from './commands/table.ts'
import {
  CommandError,
  StepInterruption,
  LimitError,
  needsRollback,
  replyTooLarge,
  RollbackError,
  WorkLimitError,
  wrongArity
} from './errors.ts'
import { encodeReply, errorReply, isError, NO_ARRAY } from './reply.ts'
import type { Reply } from './reply.ts'
import type { Keyspace, StepCost } from './storage/keyspace.ts'
import { COST } from './work-meter.ts'

/**
 * A program begins no further step once its writes and replies take this many bytes, or once it has spent this many
 * work units. A record counts once, however many steps write it.
 */
export const PROGRAM_BUDGET = { bytes: 256 * 1024, work: 30_000 } as const
/**
 * If a program goes into the Raft log, the reply to a read-only step may have at most this many bytes. If the reply is
 * longer, the program ends before that step, unless the step is its first.
 */
export const LOGGED_READ_BYTES_MAX = 16 * 1024
/**
 * While disk space is `short`, a step that removes something may still grow the data by this many bytes. That lets job
 * queues drain: a worker that takes a job also writes its lock, and later its result.
 */
const DRAINING_GROWTH_BYTES_MAX = 64 * 1024
/**
 * Maximum total size of the records that one step changes. A patch of a few bytes, such as a new expiry, makes every
 * replica hold its whole record in memory, so the size of the effects does not bound that.
 */
const WRITTEN_BYTES_MAX = 40 * MIB

/**
 * The memory that a changed key or tree record takes until it is stored: about 1.3 KiB on each replica, and more on the
 * master.
 */
const RECORD_MEMORY_BYTES = 1536

const tooManyRecords = (memoryBytesMax: number): LimitError =>
  new LimitError(
    `the command, transaction or script changes more than ${Math.floor(memoryBytesMax / RECORD_MEMORY_BYTES)} keys or parts of collections, which take ${Math.round(memoryBytesMax / MIB)} MiB of memory`,
    'divide it, or raise the memory limit of the nodes',
    'work'
  )

const DEFECT =
  'INTERNAL the command has met a bug in GoKeyDB; nothing was changed; please report it, with the log of the node that ran it'

/** The circumstances that restrict what a program may do, such as the free disk space. */
export interface Conditions {
  /** Whether the program's changes go into the Raft log. If not, it stops before a step that changes anything. */
  readonly isLogged: boolean
  readonly freeSpace: FreeSpace
  /**
   * If true, a blocking command such as `BLPOP` must stop instead of popping an element. Such a command may pop only in
   * response to an offer, and the master has no open offer for it now. This prevents a pop for a client that
   * disconnected before the element was pushed.
   */
  readonly needsOffer?: boolean
  /**
   * Whether a blocked command, such as `BLPOP`, waits to pop from this key. `isOwn` is true if the current program has
   * written the key, and false if an earlier one has. See `Keyspace.removesFromWritten`.
   */
  readonly isAwaited?: ((key: ByteString, isOwn: boolean) => boolean) | undefined
  /** The work units that each step may spend. Default: `STEP_WORK_MAX`. */
  readonly stepWorkMax?: number | undefined
  /**
   * If true, a step that exceeds `stepWorkMax` throws a `WorkLimitError`, so that the caller can rerun the program in
   * the worker thread. Otherwise the step gets an error reply.
   */
  readonly hasWorker?: boolean | undefined
  /** The memory that the changes of one step may take. Default: no limit, as `stepWorkMax` allows only a few. */
  readonly memoryBytesMax?: number | undefined
}

/** Whether any command of these steps may change a key. */
export const hasWrites = (steps: readonly ProgramStep[]): boolean =>
  steps.some(({ commands }) => commands.some(([name = '']) => PROGRAM_COMMANDS.get(name)?.isWrite === true))

function isPollOrRead(words: Words): boolean {
  const command = PROGRAM_COMMANDS.get(words[0] ?? '')
  return command?.isWrite !== true || command.isPoll?.(words.slice(1)) === true
}

/** Whether every write command in these steps often changes nothing, and so is first tried as a read (`isPoll`). */
export const onlyPolls = (steps: readonly ProgramStep[]): boolean =>
  steps.every(({ commands }) => commands.every(isPollOrRead))

/**
 * The keys of a command, in the order of its arguments. There are none if it is unknown or malformed, because it then
 * fails before it touches any.
 */
export function keysOfCommand([name = '', ...args]: Words): Words {
  const command = PROGRAM_COMMANDS.get(name)
  try {
    return command !== undefined && fitsArity(command.arity, args.length + 1) ? command.keys(args) : []
  } catch (error) {
    if (error instanceof CommandError) return []
    throw error
  }
}

/** The keys that these steps check or name in their commands, in that order for each step. */
export const keysOfSteps = (steps: readonly ProgramStep[]): Words =>
  steps.flatMap(({ checks, commands }) => [
    ...checks.map(({ key }) => keyText(key)),
    ...commands.flatMap(keysOfCommand)
  ])

/**
 * Runs a program. Call `keys.beginProgram` first; the changes are buffered in `keys`. The program stops early if, for
 * example, it uses up `PROGRAM_BUDGET`, lacks a script, or has to block. The output's `stop` then gives the reason, and
 * `replies` covers only the completed steps. After any exception, the caller must undo the program's changes.
 * @returns `disk-full` if the first step needs more disk space than is free
 * @throws {WorkLimitError} if a step exceeds its work limit and `conditions.hasWorker` is set
 * @throws any error from reading the stored data or the clock
 */
export function runProgram(
  program: Program,
  keys: Keyspace,
  host: Host,
  conditions: Conditions
): ProgramOutput | 'disk-full' {
  const replies: ByteString[] = []
  const messages: ProgramMessage[] = []
  const output = (stop?: ProgramStop): ProgramOutput => ({ replies, messages, stop })
  for (const { sum, text } of program.scripts) {
    if (text !== undefined) host.scripts?.add(sum, text)
    else if (host.scripts?.has(sum) === false) return output({ kind: 'scripts' })
  }
  const { work } = keys
  const { memoryBytesMax = Infinity } = conditions
  if (program.collectCount !== undefined && conditions.isLogged) {
    keys.collectGarbage(program.collectCount)
    keys.keepStep()
  }
  /**
   * Whether a step is read-only, and follows other steps in a program that goes into the Raft log. If its reply is too
   * long to log, or it is too much work, the batch stops before this step. The sending node then retries the step as a
   * read that is not logged, and may split it.
   */
  const isLoggedRead = (step: ProgramStep): boolean => conditions.isLogged && replies.length > 0 && !hasWrites([step])
  const spentBefore = work.spent
  let bytes = 0
  for (const step of program.steps) {
    if (bytes >= PROGRAM_BUDGET.bytes || work.spent - spentBefore >= PROGRAM_BUDGET.work)
      return output({ kind: 'full' })
    // Stop before a step for another bucket, which this partition may not own. The sending node mixes buckets in one
    // program if it still believes that the cluster has a single partition.
    if (!keys.isComplete && step.tag !== undefined && keys.bucketOf(step.tag) !== program.bucket)
      return output({ kind: 'full' })
    const { protocol } = program
    const mayBlock = program.ticket !== undefined && !step.isTransaction
    const context: Context = {
      keys,
      host,
      program,
      step,
      stepIndex: replies.length,
      commandIndex: 0,
      protocol,
      mayBlock,
      isLogged: conditions.isLogged,
      messages: [],
      commands: PROGRAM_COMMANDS,
      run: runCommand
    }
    keys.beginStep(step.tag)
    work.beginStep(conditions.stepWorkMax)
    try {
      const reply = encodeReply(runStep(context), protocol)
      const isLongRead = reply.length > LOGGED_READ_BYTES_MAX && isLoggedRead(step)
      if (isLongRead || reply.length > (program.replyBytesMax ?? Infinity)) throw new StepInterruption({ kind: 'full' })
      const cost = keys.stepCost
      const { writtenBytes } = cost
      if (writtenBytes > 0) beginWrite(context)
      if (cost.recordCount * RECORD_MEMORY_BYTES > memoryBytesMax) throw tooManyRecords(memoryBytesMax)
      if (conditions.needsOffer === true && writtenBytes > 0) throw new StepInterruption({ kind: 'offer' })
      // As in Redis, blocked commands get a pushed element before a later command can remove it. So stop before a step
      // that would remove such an element.
      if (conditions.isAwaited !== undefined && keys.removesFromWritten(conditions.isAwaited))
        throw new StepInterruption({ kind: 'full' })
      if (!fits(cost, conditions.freeSpace)) {
        keys.undoStep()
        return replies.length === 0 ? 'disk-full' : output({ kind: 'full' })
      }
      bytes += writtenBytes - keys.rewrittenBytes + checkedOutputBytes(reply, context, writtenBytes, conditions)
      keys.keepStep()
      if (keys.isStepUntagged && writtenBytes > 0 && host.counts !== undefined) host.counts.untaggedWrites++
      replies.push(reply)
      for (const message of context.messages) messages.push(message)
    } catch (error) {
      keys.undoStep()
      if (error instanceof StepInterruption) return output(error.stop)
      const isTooLarge = error instanceof LimitError && (error.limit === 'size' || error.limit === 'work')
      if (isTooLarge && isLoggedRead(step)) return output({ kind: 'full' })
      if (error instanceof WorkLimitError && conditions.hasWorker === true) throw error
      replies.push(encodeReply(errorReply(failureText(error, step, host)), protocol))
    } finally {
      work.endStep()
    }
  }
  return output()
}

/**
 * Turns an exception from a command or `MULTI` into the text of an error reply, even if the cause is a bug. A bug must
 * not crash the master: the command would be retried at the next master, and crash that one too.
 */
function failureText(error: unknown, step: ProgramStep, host: Host): ByteString {
  if (error instanceof RollbackError) return error.message
  if (error instanceof LimitError) {
    if (host.counts !== undefined) host.counts.limitsExceeded[error.limit]++
    return withAlternative(error, step).message
  }
  if (host.onDefect === undefined) throw error
  host.onDefect(error)
  return DEFECT
}

/**
 * Whether there is enough free disk space for a step. A step that only removes data is always allowed, although a
 * B+tree may need a few bytes more afterwards.
 */
const fits = ({ grownBytes, hasAdded, hasRemoved }: StepCost, freeSpace: FreeSpace): boolean =>
  freeSpace === 'ample' ||
  !hasAdded ||
  grownBytes <= (hasRemoved && freeSpace === 'short' ? DRAINING_GROWTH_BYTES_MAX : 0)

/**
 * Returns the size in bytes of the reply to a step, plus the pub/sub messages that the step has published.
 * @throws {LimitError} if this output or the step's changes are too large
 */
function checkedOutputBytes(
  reply: ByteString,
  { keys, messages }: Context,
  writtenBytes: number,
  { isLogged }: Conditions
): number {
  const bytes = messages.reduce((sum, { channel, payload }) => sum + wordsBytes([channel, payload]), reply.length)
  if (bytes > STEP_OUTPUT_BYTES_MAX) throw replyTooLarge(STEP_OUTPUT_BYTES_MAX)
  if (writtenBytes > WRITTEN_BYTES_MAX)
    throw new LimitError(
      `the command, transaction or script rewrites more than ${WRITTEN_BYTES_MAX / MIB} MiB of stored values`,
      'divide it'
    )
  if (isLogged && writtenBytes > STEP_SIZE_BYTES_MAX && keys.loggedStepBytes > STEP_SIZE_BYTES_MAX)
    throw new LimitError(
      `the command, transaction or script changes more than ${Math.floor(STEP_SIZE_BYTES_MAX / MIB)} MiB`,
      'divide it'
    )
  return bytes
}

function runStep(context: Context): Reply {
  const { commands, isTransaction, checks, rollsBack } = context.step
  if (isExtendedStep(context.step)) {
    const conflict = findConflict(checks, context.keys)
    if (conflict !== undefined) return conflict
  } else if (!checks.every((check) => holds(check, context.keys))) return NO_ARRAY
  if (!isTransaction) return runCommand(commands[0]!, context)
  // A job's completion and its writes belong together, whatever the client has asked for.
  const isAllOrNothing = rollsBack === true || commands.some((words) => words[0] === 'queue.ack')
  return commands.map((words, index) => {
    context.commandIndex = index
    const reply = isListing(words[0]) ? runAtOrigin(words, context) : runCommand(words, context)
    if (isAllOrNothing && isError(reply)) throw new RollbackError(reply.text, index)
    if (isError(reply) && needsRollback(reply.text) && words[0]?.startsWith('eval') !== true)
      throw new RollbackError(reply.text)
    return reply
  })
}

/** Evaluates all checks, so that one pass of the transaction coordinator reveals all their keys. */
function findConflict(checks: readonly StepCheck[], keys: Keyspace): Reply | undefined {
  const index = checks.map((check) => holds(check, keys)).indexOf(false)
  if (index < 0) return undefined
  return errorReply(`CONFLICT ${index} ${keys.find(keyText(checks[index]!.key))?.revision ?? 0}`)
}

function holds(check: StepCheck, keys: Keyspace): boolean {
  const key = keyText(check.key)
  const entry = keys.find(key)
  if (check.since !== undefined && keys.mayHaveChanged(key, check.since)) return false
  if (check.kind !== 'revision') return check.kind === (entry === undefined ? 'absent' : 'present')
  return (
    entry?.revision === check.revision &&
    isSameExpiry(entry.expiresAtMs, check.expiresAtMs, keys.clockOf(key).slewEndMs)
  )
}

function runCommand(words: Words, context: Context): Reply {
  const name = words[0] ?? ''
  const command = PROGRAM_COMMANDS.get(name)
  if (command === undefined) return errorReply(`ERR unknown command '${truncateForError(name)}'`)
  if (!fitsArity(command.arity, words.length)) return errorReply(wrongArity(name))
  context.keys.work.spend(COST.command + COST.item * words.length)
  const { counts, observe } = context.host
  if (counts !== undefined) counts[name.startsWith('eval') ? 'scripts' : 'commands']++
  observe?.(words)
  let reply: Reply
  try {
    reply = command.run(words.slice(1), context)
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    context.keys.work.spend(COST.error)
    reply = errorReply(error.message)
  }
  context.keys.endCommand()
  observe?.(reply)
  return reply
}
