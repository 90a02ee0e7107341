import type { Socket } from 'node:net'
import { ANONYMOUS, callerOf, ConnectionPermit } from '../access/index.ts'
import { SocketReader, restOfWriteBytes } from '../../net/sockets/index.ts'
import { errorReply } from '../../core/redis/index.ts'
import { CommandOverdraft } from './command-overdraft.ts'
import { CommandDispatcher } from './dispatcher.ts'
import { TOO_MANY_CLIENTS } from './errors.ts'
import { BURST_COUNT_MAX } from './execution/get-burst.ts'
import { SET_BURST_COUNT_MAX } from './execution/set-burst.ts'
import { SubscriberOutbox } from './pubsub/outbox.ts'
import type { RedisMode } from './options.ts'
import { ReadAheadBuffer } from './read-ahead.ts'
import { ReplyQueue } from './reply-queue.ts'
import type { ReplyListener } from './reply-queue.ts'
import { CommandReader } from './resp/command-reader.ts'
import type { CommandBudget, GetRun, Input } from './resp/command-reader.ts'
import { ReplyWriter } from './resp/reply-writer.ts'
import { awaitsSwitch } from './sentinel/switch-announcer.ts'
import type { ServerState } from './server-state.ts'
import { Session } from './session.ts'

/**
 * Reading from a connection pauses once this many of its commands have unsent replies. `PIPELINE_BYTES_MAX` limits the
 * bytes of its pending commands.
 */
const PIPELINE_COUNT_MAX = 1024
const PIPELINE_BYTES_MAX = 4 * 1024 * 1024
/** A connection may hold this many bytes of commands that are arriving or queued, whatever other connections hold. */
const ALLOWANCE_BYTES = 16 * 1024
/**
 * The most command bytes that an unauthenticated connection may hold, enough for the longest `HELLO`. The next constant
 * limits its pending replies. Both limits keep such a connection from using up the budgets of other clients.
 */
const ANONYMOUS_BYTES_MAX = 2048
const OUTSIDER_COUNT_MAX = 8
/** How often a command that has to wait because a resource limit is reached checks whether it may continue, in ms. */
const RECHECK_MS = 20
/**
 * After the last reply, input is discarded for this many ms. Closing with unread input would reset the connection, and
 * the client could lose replies.
 */
const LINGER_MS = 1000
/** How long a connection is silent before the kernel probes it, in ms. */
const TCP_KEEPALIVE_DELAY_MS = 120_000
/**
 * How many times `isStalled` is called per stall timeout. It counts calls instead of measuring time, so that a pause of
 * this process does not make a client look stalled.
 */
export const STALLED_CHECK_COUNT = 8
/** A connection's next reply is overdue after this many ms: twice the target latency of writes. */
const HELD_UP_MS = 1000
/** How often each connection checks whether its next reply is overdue (`checkWait`), in ms. */
export const WAIT_CHECK_MS = 250
const STOPPED = errorReply('UNKNOWN this node stopped before it replied to the command; it may or may not take effect')

/** A shared encoder, used by one connection at a time. */
const writer = new ReplyWriter()
/**
 * The connections that have received replies in this tick of the event loop. They are flushed afterwards, so that each
 * sends all its replies in one write.
 */
let changed: Connection[] = []

function flushChanged(): void {
  const connections = changed
  changed = []
  const nowMs = performance.now()
  for (const connection of connections) connection.flush(nowMs)
}

/**
 * The point at which a stopping node closes a connection. `pause`: once all received input is processed. `command`:
 * after the current command. In either case, never within a transaction.
 */
export type EndPoint = 'pause' | 'command'

/** A client's socket: reads commands while there is capacity for them, and writes their replies in order. */
export class Connection implements ReplyListener {
  readonly #socket: Socket
  readonly #server: ServerState
  readonly #session: Session
  readonly #replies: ReplyQueue
  readonly #dispatcher: CommandDispatcher
  readonly #ahead: ReadAheadBuffer
  readonly #overdraft: CommandOverdraft
  #onGone: (() => void) | undefined
  readonly #reader = new CommandReader((sizeBytes) => this.#checkCommandBudget(sizeBytes))
  /**
   * The bytes of commands that are arriving or queued, as this connection has charged them to the server's budget.
   * Likewise, `#aheadBytes` is the input that it has read ahead, and `#unsentBytes` the replies in its socket's buffer.
   */
  #arrivingBytes = 0
  #aheadBytes = 0
  #unsentBytes = 0
  /** The bytes of commands that the overdraft covers. They are deducted from the charge to the server's budget. */
  #overdraftBytes = 0
  /** Since when the client has been sending a large command. Infinity if it is not. */
  #arrivingSinceMs = Infinity
  /**
   * The connection's progress counters at the last `isStalled` check. `#sameCount` counts consecutive checks without
   * progress.
   */
  #progress = ''
  #sameCount = 0
  /**
   * Since when the command that is being received has been waiting for memory to become available. Infinity if it is
   * not waiting.
   */
  #awaitingCapacitySinceMs = Infinity
  /** Whether command processing is paused for a time slice or for memory. `#onWaited` resumes it. */
  #isWaiting = false
  #endPoint: EndPoint | undefined
  /** Whether received input is still waiting to be processed. */
  #isBehind = false
  /**
   * Whether the last call of `checkWait` found that the connection's next reply is overdue because the store is slow.
   */
  #isHeldUp = false
  #isChanged = false
  #isPaused = false
  #isHalfClosed = false
  #isClosed = false

  /**
   * @param unread the input that was read before the protocol was known
   * @param onGone is called once the socket is closed and all its commands have ended
   */
  constructor(socket: Socket, server: ServerState, unread: Buffer, mode: RedisMode, onGone: () => void) {
    this.#onGone = onGone
    this.#socket = socket
    this.#server = server
    const caller = callerOf(socket)
    const permit = new ConnectionPermit(server.gate.limits, caller, this.#onEvicted, server.connections)
    this.#session = new Session(
      ++server.connectionCount,
      `${socket.remoteAddress}:${socket.remotePort}`,
      caller,
      permit,
      new SubscriberOutbox(socket, server.outboxes),
      server,
      mode
    )
    this.#replies = new ReplyQueue(server, this.#session, this)
    this.#dispatcher = new CommandDispatcher(server, this.#session, this.#replies)
    this.#ahead = new ReadAheadBuffer(server.readAhead)
    this.#overdraft = new CommandOverdraft(server.overdraft)
    this.#session.kill = () => {
      server.sessions.delete(this.#session)
      this.#session.presence.abandon()
      this.#end()
      this.destroy()
    }
    server.sessions.add(this.#session)
    socket.setNoDelay(true).setKeepAlive(true, TCP_KEEPALIVE_DELAY_MS).on('end', this.#onEnd).on('close', this.#onClose)
    void new SocketReader(socket, this.#onData)
    this.#onData(unread)
  }

  /** The connection's id. Later connections have higher ids. */
  get id(): number {
    return this.#session.id
  }

  /** Whether no command waits for its reply. */
  get isIdle(): boolean {
    return this.#replies.length === 0
  }

  /** Whether a blocking command such as `BLPOP` is waiting. No other command is in flight then. */
  get isBlocked(): boolean {
    return this.#session.unblock !== undefined
  }

  /** Whether the client is subscribed to `+switch-master`. */
  get awaitsSwitch(): boolean {
    return awaitsSwitch(this.#session)
  }

  /** The bytes of this connection's replies that are held in memory because the client has not read them yet. */
  get replyBytes(): number {
    return this.#replies.budget.heldBytes
  }

  get isBehind(): boolean {
    return this.#isBehind
  }

  get isDrained(): boolean {
    return this.#unsentBytes === 0
  }

  changed(): void {
    if (this.#isChanged) return
    this.#isChanged = true
    if (changed.push(this) === 1) process.nextTick(flushChanged)
  }

  flush(nowMs: number): void {
    const socket = this.#socket
    this.#isChanged = false
    const { subscriptions } = this.#session
    subscriptions.outbox.send() // no message may follow the reply to the `UNSUBSCRIBE` of its channel
    // In a transaction, holds back the newest `QUEUED` reply while input is unprocessed. The input may be an `EXEC`
    // that fails, whose error must then replace that `QUEUED` (`ReplyQueue.deferQueued`).
    const keepsNewest = this.#isWaiting && this.#session.queued !== undefined
    this.#replies.take(socket.writable ? writer : undefined, nowMs, keepsNewest)
    for (const part of writer.take()) {
      this.#server.statistics.outputBytes += part.length
      // A callback costs a `nextTick`. A short reply rarely needs one, because the kernel takes it at once.
      const isShort = part.length < socket.writableHighWaterMark
      socket.write(part, 'latin1', isShort ? undefined : this.#onWritten)
      if (isShort && socket.writableLength > 0) socket.write('', this.#onWritten)
    }
    subscriptions.onRepliesWritten()
    this.#countUnsent()
    this.#replies.budget.wake()
    this.#read(nowMs)
    if (!this.#isClosed || !this.#session.isEnding || this.#replies.length > 0) return
    this.#session.permit.release()
    this.#onGone?.()
    this.#onGone = undefined
  }

  /**
   * Stops reading commands at the next boundary of the kind `point`, and closes the connection once the commands
   * already read have their replies. The client can safely resend the others to another node. The boundary matters
   * because ioredis does not resend the rest of a pipeline or `MULTI`, and would resend an `EXEC` without its `WATCH`.
   */
  endAt(point: EndPoint): void {
    this.#endPoint = point
    this.#dispatcher.endBlocking()
    this.changed()
  }

  /** Stops reading commands, and fails all pending ones now. */
  abortPending(): void {
    this.#end()
    this.#session.presence.abandon()
    this.#dispatcher.abortPending(STOPPED)
  }

  destroy(): void {
    this.#socket.destroy()
    if (this.#isClosed) this.#end()
  }

  /**
   * Whether the client has held resources for too long: by not finishing a command, not reading its replies, or not
   * authenticating. A slow reader is not stalled. Nor is a client that reads nothing yet but keeps sending commands
   * that are accepted. It cannot do so forever, because no more are accepted once its reply budget is exhausted.
   */
  isStalled(nowMs: number): boolean {
    const progress = `${this.#replies.nextOrder} ${this.#unsentBytes} ${restOfWriteBytes(this.#socket)}`
    this.#sameCount = progress === this.#progress && !this.isDrained ? this.#sameCount + 1 : 0
    this.#progress = progress
    return (
      this.#sameCount >= STALLED_CHECK_COUNT ||
      Math.max(nowMs - this.#arrivingSinceMs, this.#session.anonymousMs(nowMs)) > this.#server.options.stalledMsMax
    )
  }

  /**
   * Checks whether the next reply is overdue because the store is slow. If so, the stall timeout of a client that is
   * sending a large command is restarted, because the delay is not the client's fault.
   */
  checkWait(nowMs: number): void {
    this.#isHeldUp = this.isDrained && this.#replies.waitedMs(nowMs) >= HELD_UP_MS
    if (!this.#isHeldUp) return
    // Record that the client's reply is overdue, except for commands that run exclusively, such as `FLUSHDB` or `KEYS`,
    // which may be slow even in a healthy cluster. Their delay counts only once the client has disconnected
    // (`#onClientLeft`).
    if (!this.#dispatcher.runsAlone) this.#session.presence.recordDelay()
    if (this.#arrivingSinceMs !== Infinity) this.#arrivingSinceMs = nowMs
    if (this.#isPaused) this.changed()
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#server.statistics.inputBytes += chunk.length
    if (this.#session.isEnding) return
    if (this.#isBehind) this.#ahead.add(chunk)
    else this.#reader.push(chunk)
    this.#read((this.#session.inputMs = performance.now()))
  }

  readonly #onEvicted = (): void => {
    this.#server.rejectedCount++
    if (this.#socket.writable && this.isDrained) this.#socket.write(`-${TOO_MANY_CLIENTS}\r\n`)
    this.destroy()
  }

  readonly #onWritten = (): void => {
    if (!this.isDrained) this.changed()
  }

  readonly #onEnd = (): void => {
    this.#isHalfClosed = true
    this.#onClientLeft()
    this.changed()
  }

  readonly #onClose = (hadError: boolean): void => {
    this.#isClosed = true
    this.#onClientLeft()
    this.#server.sessions.delete(this.#session)
    this.#replies.budget.close()
    this.#session.subscriptions.ended()
    // A client that closes its socket with unread replies causes a connection reset. Treat that as the end of its
    // input, so that the commands already received still run, as in Redis.
    if (hadError) this.#onEnd()
    else this.#end()
  }

  /**
   * Handles the client's disconnect. Commands that were already read still run, since a client need not wait for
   * replies. But once one of them fails or takes long, the remaining ones are dropped.
   */
  #onClientLeft(): void {
    this.#session.presence.hasLeft = true
    this.#dispatcher.endBlocking()
    this.checkWait(performance.now())
    if (this.#isHeldUp) this.#session.presence.recordDelay()
  }

  #end(): void {
    this.#session.isEnding = true
    this.changed()
  }

  /**
   * Whether a stopping node should close the connection now.
   * @param needsInput whether all received input is processed
   */
  #isAtEndPoint(needsInput: boolean): boolean {
    if (this.#endPoint === undefined || this.#session.isInTransaction || this.#dispatcher.isBlocked) return false
    return (
      this.#endPoint === 'command' || (needsInput && !this.#reader.isInCommand && this.#socket.readableLength === 0)
    )
  }

  readonly #onWaited = (): void => {
    this.#isWaiting = false
    if (this.#session.queued !== undefined) this.changed() // `flush` may have held back a `QUEUED`
    this.#read(performance.now())
  }

  #read(nowMs: number): void {
    const [reader, session, socket] = [this.#reader, this.#session, this.#socket]
    let needsInput = !reader.hasUnread || this.#takeCommands()
    while (needsInput && this.#ahead.heldBytes > 0) {
      reader.push(this.#ahead.take()!)
      needsInput = this.#takeCommands()
    }
    this.#isBehind = !needsInput
    this.#dispatcher.proceed()
    if ((needsInput && this.#isHalfClosed) || this.#isAtEndPoint(needsInput)) session.isEnding = true
    if (session.isEnding) this.#ahead.clear()
    this.#countArriving(nowMs)
    if (session.isEnding && this.#replies.length === 0 && socket.writable) {
      session.subscriptions.close()
      session.subscriptions.outbox.send()
      socket.end(() => {
        setTimeout(() => {
          socket.destroy()
        }, LINGER_MS).unref()
      })
    }
    const pauses = !needsInput && !session.isEnding && !this.#readsAhead
    if (pauses === this.#isPaused) return
    this.#isPaused = pauses
    if (pauses) socket.pause()
    else socket.resume()
  }

  /**
   * Whether to keep reading input into a buffer, unparsed, while commands cannot proceed. Needed if the client is not
   * reading its replies yet, and while the store is slow, because a paused socket would not report a disconnect.
   */
  get #readsAhead(): boolean {
    const { budget, nextOrder } = this.#replies
    return (
      (this.isDrained
        ? this.#isHeldUp || this.#dispatcher.runsAlone
        : budget.hasWaiting || !budget.admits(nextOrder, 0)) &&
      this.#session.principal !== ANONYMOUS &&
      this.#ahead.canGrow
    )
  }

  /**
   * Parses and dispatches commands for as long as the memory budgets and the time slice allow.
   * @returns whether the input is used up
   */
  #takeCommands(): boolean {
    const { slice } = this.#server.gate.limits
    let [needsInput, nowMs] = [false, performance.now()]
    while (!needsInput && !this.#session.isEnding && !this.#isAtEndPoint(false) && this.#mayTakeCommand) {
      if (slice.isOver) {
        this.#isWaiting = true
        this.#session.permit.awaitSlice(this.#onWaited, 'wait')
        break
      }
      needsInput = this.#dispatcher.takesBurst ? this.#takeRun(nowMs) : this.#takeCommand(nowMs)
      nowMs = slice.spend(nowMs)
    }
    return needsInput
  }

  /**
   * Parses and dispatches a series of pipelined `GET`s or `SET`s, or else a single command.
   * @returns whether the input is used up
   */
  #takeRun(nowMs: number): boolean {
    const gets = this.#reader.nextGets(BURST_COUNT_MAX)
    if (gets !== undefined) return this.#takeGets(gets, nowMs)
    const maySet = this.#replies.length === 0 && this.#session.database === 0 && this.#session.principal !== ANONYMOUS
    const sets = maySet ? this.#reader.nextSets(SET_BURST_COUNT_MAX, this.#fitsBudgets) : undefined
    if (sets === undefined) return this.#takeCommand(nowMs)
    const shareBytes = Math.ceil(sets.sizeBytes / sets.keys.length)
    this.#dispatcher.takeSets(
      sets,
      sets.keys.map(() => this.#replies.open(nowMs, shareBytes))
    )
    return true
  }

  /**
   * Passes a series of pipelined `GET`s to the dispatcher.
   * @returns whether the input is used up
   */
  #takeGets({ keys, sizeBytes }: GetRun, nowMs: number): boolean {
    if (keys.length > 0) this.#dispatcher.takeGets(keys, this.#replies.open(nowMs, sizeBytes, keys.length))
    return keys.length === 0 || !this.#reader.hasUnread
  }

  /**
   * Parses and dispatches the next command, if it is complete.
   * @returns whether the input is used up
   */
  #takeCommand(nowMs: number): boolean {
    const input = this.#reader.next()
    if (input !== undefined) this.#take(input, nowMs)
    else if (this.#isTooLargeForAnonymous(this.#reader.unfinishedBytes)) {
      // An unauthenticated client's unfinished command exceeds the size limit. Only an inline command gets here, and
      // the parser cannot skip the rest of one, so the connection is ended.
      this.#take({ kind: 'skipped', reason: 'command_too_large', name: '' }, nowMs)
      this.#session.isEnding = true
    }
    if (!this.#reader.awaitsBudget) return input === undefined || !this.#reader.hasUnread
    this.#isWaiting = true
    setTimeout(this.#onWaited, RECHECK_MS)
    return false
  }

  /**
   * Whether the connection may read its next command. Whenever this is false, some operation in progress will
   * eventually call the method `changed`, so the connection cannot stall forever.
   */
  get #mayTakeCommand(): boolean {
    const replies = this.#replies
    if (this.#isWaiting || this.#dispatcher.isBlocked) return false
    if (replies.length === 0 && this.isDrained) return true
    const { principal } = this.#session
    if (principal === ANONYMOUS && (replies.length >= OUTSIDER_COUNT_MAX || !this.isDrained)) return false
    if (
      replies.length >= PIPELINE_COUNT_MAX ||
      replies.pendingBytes >= PIPELINE_BYTES_MAX ||
      !replies.budget.admits(replies.nextOrder, 0)
    )
      return false
    return replies.pendingCount === 0 || this.#fitsBudgets(1, 1)
  }

  /**
   * Whether `count` more commands of `sizeBytes` in total fit within the node's limits on pending requests and their
   * memory. A connection's first pending command is exempt from this check.
   */
  readonly #fitsBudgets = (count: number, sizeBytes: number): boolean => {
    const { gate, options, commandBytes } = this.#server
    const { client } = this.#session.permit
    return (
      gate.limits.requests.hasCapacity(client, count, options.commandsMax) &&
      commandBytes.hasCapacity(client, sizeBytes, commandBytes.max / 2)
    )
  }

  #take(input: Input, nowMs: number): void {
    this.#awaitingCapacitySinceMs = Infinity
    const pending = this.#replies.open(nowMs, input.kind === 'command' ? input.sizeBytes : 0)
    if (input.kind === 'command') this.#dispatcher.take(input.args, pending)
    else if (input.kind === 'skipped') this.#dispatcher.skip(input.name, input.reason, pending)
    else {
      this.#session.isEnding = true
      pending.done(errorReply(`ERR Protocol error: ${input.reason}`))
    }
    if (this.#overdraft.isRequested && this.#session.transactionBytes <= ALLOWANCE_BYTES)
      this.#overdraft.onArrived(pending)
    if (this.#arrivingBytes === 0) return
    if (this.#session.transactionBytes <= ALLOWANCE_BYTES) this.#arrivingSinceMs = Infinity
    this.#countArriving(nowMs)
  }

  #isTooLargeForAnonymous(sizeBytes: number): boolean {
    return (
      sizeBytes > ANONYMOUS_BYTES_MAX &&
      this.#session.principal === ANONYMOUS &&
      this.#session.checkAdmission() !== undefined
    )
  }

  #checkCommandBudget(sizeBytes: number): ReturnType<CommandBudget> {
    if (this.#isTooLargeForAnonymous(sizeBytes)) return 'command_too_large'
    const ownBytes = sizeBytes + this.#session.transactionBytes
    if (ownBytes <= ALLOWANCE_BYTES) return undefined
    const { commandBytes } = this.#server
    const { commandsBytesMax, commandOverdraftBytes, timeoutMs } = this.#server.options
    if (ownBytes > Math.max(commandsBytesMax, commandOverdraftBytes) || this.#session.checkAdmission() !== undefined)
      return 'command_too_large'
    if (commandBytes.hasCapacity(this.#session.permit.client, ownBytes - this.#arrivingBytes)) return undefined
    this.#overdraft.request()
    if (ownBytes <= this.#overdraft.grantedBytes) return undefined
    const nowMs = performance.now()
    this.#awaitingCapacitySinceMs = Math.min(this.#awaitingCapacitySinceMs, nowMs)
    return nowMs - this.#awaitingCapacitySinceMs < timeoutMs ? 'wait' : 'over_budget'
  }

  #countArriving(nowMs: number): void {
    const bytes = this.#session.isEnding ? 0 : this.#reader.unfinishedBytes + this.#session.transactionBytes
    const overdraftBytes = this.#overdraft.isRequested ? this.#overdraft.update(bytes, this.#session.isEnding) : 0
    this.#session.permit.hold(
      this.#server.commandBytes,
      bytes - this.#arrivingBytes + this.#ahead.heldBytes - this.#aheadBytes - (overdraftBytes - this.#overdraftBytes)
    )
    this.#overdraftBytes = overdraftBytes
    this.#arrivingBytes = bytes
    this.#aheadBytes = this.#ahead.heldBytes
    this.#arrivingSinceMs = bytes <= ALLOWANCE_BYTES ? Infinity : Math.min(this.#arrivingSinceMs, nowMs)
  }

  #countUnsent(): void {
    const messageBytes = this.#session.subscriptions.outbox.bufferedBytes // pub/sub messages have their own limit
    const bytes = this.#socket.destroyed ? 0 : Math.max(0, this.#socket.writableLength - messageBytes)
    this.#replies.budget.hold(bytes - this.#unsentBytes)
    this.#unsentBytes = bytes
  }
}
