import { ANONYMOUS } from '../access/index.ts'
import { assert } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import { isError, status } from '../../core/redis/index.ts'
import type { ErrorReply, Protocol } from '../../core/redis/index.ts'
import type { StepCheck } from '../../../protocols/kv/index.ts'
import { COMMANDS } from './commands/table.ts'
import { asTryAgain, isLoading, isTransient, mayHaveChanged, NO_CAPACITY_FOR_REPLY, REPLY_TOO_LARGE } from './errors.ts'
import type { Action } from './execution/action.ts'
import type { RetryingStore } from './execution/retrying-store.ts'
import { ReplyBudget } from './execution/reply-budget.ts'
import type { ReplyOrder } from './execution/reply-budget.ts'
import type { CompositeJob } from './execution/fan-out.ts'
import { EncodedReply, replyBytes } from './resp/outgoing.ts'
import type { Reply } from './resp/outgoing.ts'
import type { ReplyWriter } from './resp/reply-writer.ts'
import { SLOW_MS } from './server-state.ts'
import type { ServerState } from './server-state.ts'
import type { Session } from './session.ts'

/** The `+QUEUED` reply to a command that is queued between `MULTI` and `EXEC`. */
export const QUEUED = status('QUEUED')
/** A placeholder reply that writes no bytes. */
export const NO_REPLY = new EncodedReply('')
const NO_ACTIONS: readonly Action[] = []

/**
 * A Redis command from when it is read until its reply is sent. If it has to be executed by the store, the dispatcher
 * also fills in the fields of `CompositeJob`.
 */
export class PendingCommand implements CompositeJob {
  readonly order: number
  readonly sinceMs: number
  /** The memory that the command takes until it has its reply. */
  sizeBytes: number
  store: RetryingStore
  name = ''
  /** How many of the client's commands this stands for: more than 1 for a burst of `GET`s. */
  count = 1
  /** Whether the command is an `AUTH`, or a `HELLO` with one. */
  isAuthCommand = false
  /** Whether the command has been counted against its client's rate. */
  isCounted = false
  /** Whether the command was rejected without being attempted. */
  isRejected = false
  /** Whether this is a blocking command, whose long wait is intended. */
  isBlocking = false
  protocol: Protocol = 2
  actions = NO_ACTIONS
  watched: readonly StepCheck[] | undefined
  foundKey: CompositeJob['foundKey']
  replies: CompositeJob['replies']
  relistCount: CompositeJob['relistCount']
  messages: CompositeJob['messages']
  hasMessages = false
  /**
   * Whether the `+QUEUED` reply to the transaction's last command was held back (`ReplyQueue.deferQueued`), and has to
   * be sent before the reply to this `EXEC`.
   */
  owesQueued = false
  /**
   * A hook that turns the store's reply into the reply for the client. To finish asynchronously, it returns undefined
   * and passes the reply to `done` later.
   */
  finish: ((reply: Reply) => Reply | undefined) | undefined
  /** The command's reply. Undefined while the command is pending. */
  reply: Reply | undefined
  /** The size in bytes of the command's reply, or of as much of it as has been assembled so far. */
  heldBytes = 0
  readonly #queue: ReplyQueue

  constructor(queue: ReplyQueue, store: RetryingStore, order: number, sinceMs: number, sizeBytes: number) {
    this.#queue = queue
    this.store = store
    this.order = order
    this.sinceMs = sinceMs
    this.sizeBytes = sizeBytes
  }

  /** Charges additional bytes to this command's memory use. */
  charge(bytes: number): void {
    this.sizeBytes += bytes
    this.#queue.count(0, bytes)
  }

  /**
   * Charges bytes of the reply to the reply budget.
   * @param isDone whether the command has already run. A completed write's reply is accepted even over budget
   * @returns the error, if the bytes do not fit
   */
  reserve(bytes: number, isDone = false): ErrorReply | undefined {
    const { budget } = this.#queue
    if (!budget.canKeep(bytes) && !(isDone && this.actions.some(({ isWrite }) => isWrite)))
      return budget.isTooLarge(this.heldBytes) ? REPLY_TOO_LARGE : NO_CAPACITY_FOR_REPLY
    budget.hold(bytes)
    this.heldBytes += bytes
    return undefined
  }

  keep(part: Reply): Reply {
    const rejection = this.reserve(replyBytes(part), true)
    return rejection === undefined || isError(part) ? part : rejection
  }

  done(given: Reply): void {
    if (this.reply !== undefined) return // a stopping node has already replied
    const { finish } = this
    this.finish = undefined
    const reply = finish === undefined ? given : finish(given)
    if (reply === undefined) return
    this.setReply(reply)
    // Drops the references to the command's arguments. They no longer count against the memory budget, but would stay
    // in memory while the reply waits behind a slow command.
    this.actions = NO_ACTIONS
    this.watched = this.replies = this.messages = undefined
  }

  /** Sets the command's reply, even if the command is still executing. */
  setReply(reply: Reply): void {
    // For an `EXEC`, only the replies of its `KEYS` and `SCAN` commands have been counted against the memory limit for
    // replies so far. Count the rest now.
    if (this.heldBytes > 0 && this.watched !== undefined) this.reserve(replyBytes(reply) - this.heldBytes, true)
    this.reply = this.heldBytes > 0 ? reply : this.keep(reply)
    this.#queue.recordReply(this)
  }
}

/** Whether the command is a write that has taken effect, may have, or still may. */
function mayHaveWritten({ name, reply, isRejected }: PendingCommand): boolean {
  if (reply === QUEUED || reply === NO_REPLY || isRejected) return false
  if (reply !== undefined && isError(reply) && isTransient(reply)) return mayHaveChanged(reply)
  const command = COMMANDS.get(name)
  return command !== undefined && (command.kind === 'exec' || ('isWrite' in command && command.isWrite))
}

export interface ReplyListener {
  /** Whether received input is still waiting to be parsed. */
  readonly isBehind: boolean
  /** Whether the socket has drained: no written replies are waiting for the client to read them. */
  readonly isDrained: boolean
  /**
   * Called when a command gets its reply, or anything else changes that may pause or resume reading from the socket.
   */
  changed(): void
}

/** The commands of one connection whose replies are not sent yet, in their order. */
export class ReplyQueue implements ReplyOrder {
  readonly budget: ReplyBudget
  /** How many of the connection's commands have no reply yet. `pendingBytes` is their total size. */
  pendingCount = 0
  pendingBytes = 0
  readonly #server: ServerState
  readonly #session: Session
  readonly #listener: ReplyListener
  readonly #commands: PendingCommand[] = []
  #nextOrder = 0
  /** When a reply was last sent, by `performance.now()`. */
  #sentMs = 0
  /**
   * The commands below this sequence number arrived before the reply to an earlier write was sent, so they may be in
   * its pipeline. Infinity until that input is parsed.
   */
  #writtenPipelineEnd = 0

  constructor(server: ServerState, session: Session, listener: ReplyListener) {
    this.#server = server
    this.#session = session
    this.#listener = listener
    this.budget = new ReplyBudget(server.replies, session.permit, server.options.timeoutMs, this)
  }

  get length(): number {
    return this.#commands.length
  }

  get nextOrder(): number {
    return this.#nextOrder
  }

  /** The oldest command that has no reply yet and satisfies `isChosen`. */
  firstPending(isChosen: (command: PendingCommand) => boolean): PendingCommand | undefined {
    return this.#commands.find((command) => command.reply === undefined && isChosen(command))
  }

  /** For how many ms the reply that has to be sent next has been awaited. */
  waitedMs(nowMs: number): number {
    return nowMs - Math.max(this.#sentMs, this.#commands[0]?.sinceMs ?? nowMs)
  }

  isNext(order: number): boolean {
    return order === this.#nextOrder - this.#commands.length && this.#listener.isDrained
  }

  changed(): void {
    this.#listener.changed()
  }

  /**
   * Appends a new pending command to the queue, and returns it.
   * @param count how many of the client's commands it stands for: more than 1 for a batch of pipelined `GET`s
   */
  open(sinceMs: number, sizeBytes: number, count = 1): PendingCommand {
    const command = new PendingCommand(this, this.#session.store, this.#nextOrder++, sinceMs, sizeBytes)
    command.protocol = this.#session.protocol
    command.count = count
    this.#commands.push(command)
    this.#server.commandCount += count
    this.count(1, sizeBytes)
    return command
  }

  /**
   * Splits `parent`, the newest entry in the reply queue, into `count` entries. It has stood for that many pipelined
   * commands that were started together. `parent` itself becomes the first entry.
   */
  divide(parent: PendingCommand, count: number): PendingCommand[] {
    assert(parent === this.#commands.at(-1), 'no command is taken behind one that may be divided')
    const shareBytes = Math.floor(parent.sizeBytes / count)
    parent.count = 1
    parent.charge(-shareBytes * (count - 1))
    return Array.from({ length: count }, (_, at) =>
      at === 0 ? parent : Object.assign(this.open(parent.sinceMs, shareBytes, 0), { name: parent.name, count: 1 })
    )
  }

  recordReply({ sizeBytes }: PendingCommand): void {
    this.count(-1, -sizeBytes)
    this.#listener.changed()
  }

  /**
   * Holds back the last unsent `QUEUED` reply until `exec` has its reply. If `exec` fails, its error also replaces that
   * `QUEUED`, because phpredis ignores errors of `EXEC` itself. Redis reports `OOM` in the same place.
   */
  deferQueued(exec: PendingCommand): void {
    const previous = this.#commands.at(-2)
    if (previous?.reply !== QUEUED) return
    previous.reply = NO_REPLY
    exec.owesQueued = true
  }

  /**
   * Dequeues the leading commands that have their replies, and adds those replies to `writer`, if given.
   * @param keepsNewest whether to leave the newest command queued even if it has its reply
   */
  take(writer: ReplyWriter | undefined, nowMs: number, keepsNewest: boolean): void {
    const { accessLog, statistics } = this.#server
    let count = 0
    let hasWritten: boolean | undefined
    if (this.#writtenPipelineEnd === Infinity && !this.#listener.isBehind) this.#writtenPipelineEnd = this.#nextOrder
    for (const command of this.#commands) {
      const { protocol, heldBytes, name, sinceMs, order } = command
      let { reply } = command
      if (reply === undefined || (keepsNewest && count === this.#commands.length - 1)) break
      count++
      // A client that sends its pipeline again after `LOADING` would repeat the writes that have taken effect.
      if (isError(reply) && isLoading(reply)) {
        hasWritten ??= this.#commands.some(mayHaveWritten)
        if (hasWritten || order < this.#writtenPipelineEnd) reply = asTryAgain(reply)
      }
      if (command.owesQueued) writer?.add(isError(reply) ? reply : QUEUED, protocol)
      writer?.add(reply, protocol)
      this.budget.hold(-heldBytes)
      if (!isError(reply)) this.#session.permit.client.countBytes(heldBytes)
      else if (reply.text.startsWith('LIMIT ')) this.#server.limitErrors.add(nowMs)
      statistics.recordCommand(command, reply, nowMs - sinceMs)
      if (accessLog !== undefined) this.#logAccess(accessLog, command, reply, nowMs - sinceMs)
      if (nowMs - sinceMs >= SLOW_MS && name !== '' && !command.isBlocking)
        this.#server.recordSlowCommand(name, nowMs - sinceMs, this.#session)
    }
    if (count === 0) return
    const sent = this.#commands.splice(0, count)
    const { isBehind } = this.#listener
    if ((isBehind || this.#commands.length > 0) && sent.some(mayHaveWritten))
      this.#writtenPipelineEnd = isBehind ? Infinity : this.#nextOrder
    this.#sentMs = nowMs
  }

  /**
   * Writes a command's access log line. For an error reply, only the code is logged, because the text may quote
   * arguments. Commands that the client's rate limits do not bound, such as anonymous or rejected ones, go through the
   * rate-limited logger, so that they cannot flood the log.
   */
  #logAccess(log: Logger, { name: command, isRejected, isCounted }: PendingCommand, reply: Reply, ms: number): void {
    const { principal, caller, permit } = this.#session
    const outcome = isError(reply) ? reply.text.split(' ', 1)[0] : 'done'
    const fields = {
      command,
      who: principal.name,
      clientAddress: caller.address,
      outcome,
      durationMs: Math.round(ms * 1000) / 1000
    }
    if (principal === ANONYMOUS || isRejected || (permit.client.hasRates && !isCounted))
      this.#server.gate.log.write('info', 'redis command', fields, `${principal.name} ${outcome}`)
    else log.info('redis command', fields)
  }

  abortPending(reply: Reply): void {
    for (const command of this.#commands) if (command.reply === undefined) command.setReply(reply)
  }

  /**
   * Adjusts the number of this connection's pending commands and their total bytes by these amounts, which may be
   * negative. The node's budgets for pending commands are adjusted too.
   */
  count(commands: number, bytes: number): void {
    this.pendingCount += commands
    this.pendingBytes += bytes
    this.#session.permit.hold(this.#server.gate.limits.requests, commands)
    this.#session.permit.hold(this.#server.commandBytes, bytes)
  }
}
