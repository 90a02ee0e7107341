import type { KvErrorDetail } from '../../base/index.ts'
import { errorReply, fitsArity, isError, isListing, NO_ARRAY } from '../../core/redis/index.ts'
import type { Blocking, ErrorReply } from '../../core/redis/index.ts'
import { validateKey, VALUE_BYTES_MAX } from '../../ports/index.ts'
import { STEP_SIZE_BYTES_MAX } from '../../../protocols/kv/index.ts'
import type { OriginReply } from '../../../protocols/kv/index.ts'
import { TOPIC_NAME_BYTES_MAX } from '../../../protocols/pubsub/index.ts'
import { overloaded } from '../../base/index.ts'
import { runExclusive, runForScript } from './cross-bucket-commands.ts'
import { word } from './commands/arguments.ts'
import type { Args, Command, Context, ExclusiveContext } from './commands/command.ts'
import { isAuthCommand } from './commands/connection.ts'
import { unknownCommand } from './commands/missing.ts'
import { authorizeAction, authorizeKeys } from './commands/permissions.ts'
import { validateSubscriberCommand } from './commands/pubsub.ts'
import { callsUnknownScript } from './commands/scripts.ts'
import { COMMANDS, COMMANDS_OF_CLUSTER_PORT } from './commands/table.ts'
import { attempt, CLIENT_LEFT, CommandError, errorOf, failureReply, notAtomic, wrongArity } from './errors.ts'
import { actionBytes, plainAction, findCrossTagKey, wordsOf } from './execution/action.ts'
import type { Action } from './execution/action.ts'
import { firstKey, stepOf } from './execution/batch.ts'
import type { Job } from './execution/batch.ts'
import { BURST_BYTES_MAX, GetBurst } from './execution/get-burst.ts'
import type { BurstHost } from './execution/get-burst.ts'
import type { CommandStop, JobHost } from './execution/lane.ts'
import { LaneScheduler } from './execution/lane-scheduler.ts'
import { WINDOW_KEY_COUNT } from './execution/fan-out.ts'
import { Publisher, publishReply } from './pubsub/publisher.ts'
import type { CommittedMessage } from './pubsub/publisher.ts'
import { NO_REPLY, PendingCommand, QUEUED } from './reply-queue.ts'
import type { ReplyQueue } from './reply-queue.ts'
import { KEPT_ARGUMENT_COUNT_MAX } from './resp/command-reader.ts'
import type { SetRun, SkipReason } from './resp/command-reader.ts'
import { copyBuffers } from './resp/copy-buffers.ts'
import { elementsOf, programReply } from './resp/outgoing.ts'
import type { Reply } from './resp/outgoing.ts'
import { encodedText, latin1 } from './resp/reply-writer.ts'
import type { ServerState } from './server-state.ts'
import type { QueuedTransaction, Session } from './session.ts'

const SCRIPT_REPLY_TOO_LARGE = errorReply(
  'LIMIT the reply is too large for a script or transaction; use SCAN instead of KEYS, and loop over it in the client'
)
const GET_WORD = Buffer.from('get')
const SET_WORD = Buffer.from('set')
/**
 * Matches the errors for an unknown subcommand, and for a subcommand with the wrong number of arguments. Like the same
 * errors for a command, they abort a transaction.
 */
const WRONG_SUBCOMMAND = /^ERR (?:unknown subcommand '|wrong number of arguments for '\w+\|)/
const NOT_IN_TRANSACTION = 'UNSUPPORTED Command not allowed inside a transaction'
/**
 * The memory limit, in bytes, for the commands queued after `MULTI`. It is a multiple of the store's limit on an
 * encoded transaction (a program step), because a short argument takes several times as much memory in the queue as
 * when encoded.
 */
const QUEUED_BYTES_MAX = 4 * STEP_SIZE_BYTES_MAX
/** The most commands without keys in one transaction. Limited because the node builds all their replies at once. */
const LOCAL_COUNT_MAX = 128
/**
 * The most `PUBLISH` commands in a transaction, as in a script. The limit can be high because their replies are short,
 * and messages are published in time slices.
 */
const PUBLICATION_COUNT_MAX = 10_000

const SKIPPED: Readonly<Record<SkipReason, string>> = {
  argument_too_large: `LIMIT string exceeds maximum allowed size (${VALUE_BYTES_MAX} bytes)`,
  too_many_arguments: `LIMIT a command may have at most ${KEPT_ARGUMENT_COUNT_MAX} arguments; send fewer keys at once`,
  command_too_large: 'LIMIT the command is too large for this node; send fewer keys or values at once',
  over_budget: failureReply(overloaded('it is receiving too many large commands')).text
}

/**
 * Dispatches the commands of one connection, in order. Each command is either replied to at once, queued for `EXEC`, or
 * passed on to the store.
 */
export class CommandDispatcher implements Context, JobHost {
  readonly session: Session
  readonly server: ServerState
  readonly #replies: ReplyQueue
  readonly #lanes: LaneScheduler
  readonly #publisher: Publisher
  /**
   * The command, such as `FLUSHDB`, that must run while no other command of this connection does. `begin` starts it,
   * and is undefined once it has started.
   */
  #exclusive: { readonly pending: PendingCommand; begin: (() => void) | undefined } | undefined
  /** The batch of pipelined `GET`s that is in flight on the fast path, if any. */
  #burst: GetBurst<PendingCommand> | undefined
  /** Whether commands may block. False once the client has disconnected or is being disconnected. */
  #mayBlock = true
  /** When this connection last began to refresh the node's scripts, by `performance.now()`. */
  #refreshedMs = -Infinity
  readonly #burstHost: BurstHost<PendingCommand>

  constructor(server: ServerState, session: Session, replies: ReplyQueue) {
    this.server = server
    this.session = session
    this.#replies = replies
    this.#lanes = new LaneScheduler(this, replies.budget, server.writes, server.node, session.mode)
    this.#publisher = new Publisher(server, session, replies)
    this.#burstHost = {
      budget: replies.budget,
      statistics: server.statistics,
      divide: (parent, count) => replies.divide(parent, count),
      fallBack: (pending, key, database) => {
        pending.actions = [plainAction({ op: 'get', key })]
        this.#lanes.add(database, pending)
      },
      ended: () => {
        this.#burst = undefined
        this.#lanes.start()
        replies.changed() // the connection has to continue even if no command has got a reply
      }
    }
  }

  /**
   * Whether the connection's next command has to wait. That is so while a command that must run alone or a batch of
   * pipelined `GET`s is in progress, or while the reply to a `SUBSCRIBE` is not written yet.
   */
  get isBlocked(): boolean {
    return (
      this.#burst !== undefined ||
      this.session.subscriptions.isConfirming ||
      (this.#exclusive !== undefined && this.#exclusive.pending.reply === undefined)
    )
  }

  /**
   * Whether an exclusive command, one that runs alone on its connection, is in progress. `EXEC` does not count, because
   * it is as quick as any other write.
   */
  get runsAlone(): boolean {
    const exclusive = this.#exclusive
    if (exclusive === undefined || exclusive.begin !== undefined) return false
    return exclusive.pending.reply === undefined && exclusive.pending.name !== 'exec'
  }

  /**
   * Starts the commands that no longer have to wait. Must be called after dispatching the commands that arrived
   * together, and whenever a command has received its reply.
   */
  proceed(): void {
    this.#publisher.proceed()
    const exclusive = this.#exclusive
    if (exclusive?.pending.reply !== undefined) this.#exclusive = undefined
    else if (exclusive?.begin !== undefined && this.#replies.pendingCount === 1) {
      const { begin } = exclusive
      exclusive.begin = undefined
      this.session.permit.inTurn(() => {
        begin()
        this.#lanes.start()
      })
    }
    this.#lanes.proceed()
  }

  /** Whether a run of pipelined `GET`s or `SET`s may take the fast path (`takeGets`, `takeSets`) now. */
  get takesBurst(): boolean {
    const isCounted = this.server.accessLog !== undefined || this.server.gate.limits.hasRates
    return (
      this.session.queued === undefined &&
      !isCounted &&
      !this.server.monitors.isActive &&
      !this.session.isInSubscribedMode &&
      this.#lanes.isIdle &&
      this.#replies.budget.admits(Infinity, BURST_BYTES_MAX)
    )
  }

  /**
   * Executes consecutive pipelined `GET`s of these keys.
   * @param parent the one pending command that represents all the `GET`s
   */
  takeGets(keys: readonly Buffer[], parent: PendingCommand): void {
    const { session } = this
    if (
      (session.checkAdmission() ?? authorizeKeys(session.principal, 'read', session.database, keys)) !== undefined ||
      session.cluster?.servesAll(keys, false, session.inputMs) === false
    ) {
      for (const [at, pending] of this.#replies.divide(parent, keys.length).entries())
        this.take([GET_WORD, keys[at]!], pending)
      return
    }
    parent.name = 'get'
    parent.store = session.store
    this.#burst = new GetBurst(this.#burstHost, parent, this.session.database, keys)
    this.#burst.begin(this.server.node, this.#lanes.isOrdered)
  }

  /**
   * Executes consecutive pipelined `SET`s without options: all at once (`SetBurst`) if possible, otherwise one by one.
   * Only for database 0.
   * @param commands one for each `SET`
   */
  takeSets({ keys, values }: SetRun, commands: readonly PendingCommand[]): void {
    const { session } = this
    for (const pending of commands) pending.name = 'set'
    if (
      (session.checkAdmission() ?? authorizeKeys(session.principal, 'write', 0, keys)) === undefined &&
      session.cluster?.servesAll(keys, true, session.inputMs) !== false &&
      this.#lanes.beginSets(keys, values, commands)
    )
      return
    for (const [at, pending] of commands.entries()) this.take([SET_WORD, keys[at]!, values[at]!], pending)
  }

  /**
   * Makes a current or later blocking command, such as `BLPOP`, end the connection without a reply. The command has
   * changed nothing, and clients resend it after reconnecting.
   */
  endBlocking(): void {
    this.#mayBlock = false
    this.session.unblock?.()
  }

  runScriptCommand(job: Job, database: number, stop: CommandStop, done: (reply: OriginReply) => void): void {
    const { words, mark, scanCountMin } = stop
    let scope: OriginReply['scope']
    const { session, server } = this
    const { store } = job
    let bytes = 0
    // Charges the replies to the commands that a script calls to the memory budget for commands, because they stay in
    // memory until the script has finished.
    const reserve = (more: number): ErrorReply | undefined => {
      const heldBytes = job instanceof PendingCommand ? job.sizeBytes : 0
      if ((bytes += more) > STEP_SIZE_BYTES_MAX || heldBytes + more > server.commandBytes.max)
        return SCRIPT_REPLY_TOO_LARGE
      if (!server.commandBytes.hasCapacity(session.permit.client, more)) return errorReply(SKIPPED.over_budget)
      if (job instanceof PendingCommand && job.reply === undefined) job.charge(more)
      return undefined
    }
    runForScript(words, {
      session,
      server,
      store,
      database,
      reserve,
      scanCountMin,
      listed: (listed) => (scope = mark === undefined ? undefined : { ...listed, mark }),
      done: (reply) => setImmediate(done, { command: words, reply: encodedText(reply), scope })
    })
  }

  abortPending(reply: Reply): void {
    this.#burst?.divide()
    this.#replies.abortPending(reply)
  }

  take(words: Args, pending: PendingCommand): void {
    const { session } = this
    const { queued } = session
    const command = (session.cluster === undefined ? COMMANDS : COMMANDS_OF_CLUSTER_PORT).get(word(words[0]))
    pending.name = command?.name ?? ''
    pending.isAuthCommand = isAuthCommand(pending.name, words)
    if (queued !== undefined && this.#replies.length > 1) queued.isPipelined = true
    const need = command === undefined || command.kind === 'keyed' ? undefined : command.need
    const denial =
      need === 'nothing'
        ? undefined
        : (session.checkAdmission() ?? need?.(session.principal, words.slice(1), session.database))
    if (denial !== undefined) {
      const act = denial.code === 'forbidden' ? command?.act?.(words.slice(1), session.database) : undefined
      if (act !== undefined) session.audit(act, denial.code)
      return this.#deny(pending, denial)
    }
    pending.store = session.store // the client may have been admitted only now
    if (command === undefined) return this.#reject(pending, unknownCommand(words, queued !== undefined))
    const excess = session.permit.client.hasRates ? this.#checkRate(command, words, pending) : undefined
    if (excess !== undefined) return this.#deny(pending, excess)
    if (!fitsArity(command.arity, words.length)) return this.#reject(pending, wrongArity(command.name))
    const misplaced = session.isInSubscribedMode ? validateSubscriberCommand(command.name) : undefined
    if (misplaced !== undefined) return this.#reject(pending, misplaced)
    const { monitors, node } = this.server
    if (monitors.isActive) monitors.publish(command.name, words, session, node.timeMs())
    const args = words.slice(1)
    // For an unknown script, first fetch the scripts loaded through other nodes. Skip that if the command arrived
    // before the last such refresh began, so that a pipeline waits only once.
    if (callsUnknownScript(command, args, this) && session.inputMs >= this.#refreshedMs)
      this.#dispatchAfterRefresh(command, args, pending)
    else this.#dispatch(command, args, pending)
  }

  /** Holds up the connection until this node has the scripts that were loaded through other nodes. */
  #dispatchAfterRefresh(command: Command, args: Args, pending: PendingCommand): void {
    this.#refreshedMs = performance.now()
    this.#exclusive = { pending, begin: undefined }
    const resume = (): void => {
      if (pending.reply !== undefined) return // a stopping node has already replied
      this.#exclusive = undefined
      const denial = this.session.checkAdmission()
      if (denial === undefined) this.#dispatch(command, args, pending)
      else this.#deny(pending, denial)
      this.#replies.changed()
    }
    this.server.node.refreshScripts(() => this.session.permit.inTurn(resume))
  }

  #dispatch(command: Command, args: Args, pending: PendingCommand): void {
    const { queued } = this.session
    try {
      if (queued !== undefined && command.kind !== 'control' && command.kind !== 'exec')
        this.#queue(queued, command, args, pending)
      else this.#run(command, args, pending)
    } catch (thrown) {
      this.#fail(pending, errorOf(thrown))
    }
  }

  /**
   * Rejects a command that the parser has skipped, for example because it is too large. If the command was a `WATCH`,
   * the following `EXEC` must not succeed.
   */
  skip(name: string, reason: SkipReason, pending: PendingCommand): void {
    pending.name = COMMANDS.get(name.toLowerCase())?.name ?? ''
    pending.isAuthCommand = isAuthCommand(pending.name, undefined)
    const denial = this.session.checkAdmission()
    if (denial !== undefined) return this.#deny(pending, denial)
    if (pending.name === 'watch') this.session.beginWatching().hasFailed = true
    this.#reject(pending, SKIPPED[reason])
  }

  /**
   * Checks the client's rate limit. Only commands that access data or publish messages are limited: rejecting a `MULTI`
   * or `SELECT` would change the meaning of later commands.
   */
  #checkRate({ kind }: Command, words: Args, pending: PendingCommand): KvErrorDetail | undefined {
    if (kind !== 'keyed' && kind !== 'exclusive' && kind !== 'publish') return undefined
    const { client } = this.session.permit
    const error = client.countRequest(pending.sinceMs)
    pending.isCounted = true
    if (error === undefined) client.countBytes(words.reduce((sum, { length }) => sum + length, 0))
    return error
  }

  /** Rejects a command because its client is not admitted, lacks permission or exceeds its rate limit. */
  #deny(pending: PendingCommand, detail: KvErrorDetail): void {
    if (detail.code === 'unauthorized') this.server.gate.recordRejection(this.session.caller.address)
    if (pending.name === 'watch') this.session.beginWatching().hasFailed = true
    this.#reject(pending, failureReply(detail).text)
  }

  /**
   * Checks an action's keys and the client's permissions before the action runs. Returns the error text, which may be a
   * redirection, or undefined if the action may run.
   */
  #validateAction(action: Action): string | undefined {
    const { principal, database, cluster, isInTransaction, inputMs } = this.session
    const denial = authorizeAction(principal, action, database)
    const error = validateKeys(action) ?? (denial && failureReply(denial).text)
    return error ?? cluster?.redirect(action.keys, action.isWrite, isInTransaction, inputMs)
  }

  #run(command: Command, args: Args, pending: PendingCommand): void {
    const { session } = this
    switch (command.kind) {
      case 'keyed':
        return this.#runKeyed(command, args, pending)
      case 'exec':
        return this.#exec(pending)
      case 'publish':
        return this.#publisher.add(pending, command.publication(args))
      case 'exclusive':
        return this.#runAlone(command, args, pending)
      default: {
        const run = exclusiveHandlerOf(command, args)
        if (run !== undefined) return this.#runAlone({ run }, args, pending)
        const reply = command.reply(args, this)
        pending.protocol = session.protocol // the reply to `HELLO` uses the newly chosen protocol
        pending.done(reply)
      }
    }
  }

  #runKeyed(command: Command & { readonly kind: 'keyed' }, args: Args, pending: PendingCommand): void {
    const { database } = this.session
    const action = command.action(args, this)
    const error = this.#validateAction(action)
    if (error !== undefined) return this.#reject(pending, error)
    const { keys, fanOut } = action
    pending.actions = [action]
    if (action.script !== undefined) pending.finish = (reply) => this.#finishScript(pending, reply)
    const blocking = command.row.blocking?.(wordsOf(action).slice(1))
    // A blocking command runs alone on its connection. So does a command that later ones could otherwise overtake: one
    // with too many keys to queue at once, or one without keys in database 0, whose commands are ordered only per key.
    if (blocking !== undefined) this.#exclusive = { pending, begin: () => this.#block(blocking, pending) }
    else if (keys.length === 0 ? database === 0 : keys.length > WINDOW_KEY_COUNT && fanOut !== undefined)
      this.#exclusive = { pending, begin: () => this.#lanes.add(database, pending) }
    else this.#lanes.add(database, pending)
  }

  /** Delays a script's reply until the messages that the script has published are sent. See `PendingCommand.finish`. */
  #finishScript(pending: PendingCommand, reply: Reply): Reply | undefined {
    if (pending.messages === undefined) return reply
    const messages = pending.messages.map((message) => this.#publisher.admitScriptMessage(message))
    pending.keep(reply)
    this.#publisher.addCommitted(pending, messages, () => pending.done(reply))
    return undefined
  }

  #block({ keys, type, timeoutMs, group }: Blocking, pending: PendingCommand): void {
    const { session } = this
    const { database } = session
    const named = pending.actions[0]!.keys
    let instead: Reply | undefined
    const end = (reply: Reply | undefined): void => {
      session.unblock = undefined
      if (reply === undefined) session.isEnding = true
      pending.done(reply ?? NO_REPLY)
    }
    if (!this.#mayBlock) return end(undefined)
    pending.isBlocking = true
    session.unblock = (reply) => {
      instead = reply
      cancel()
    }
    const step = stepOf(database, pending)
    const request = {
      database,
      protocol: pending.protocol,
      step,
      keys,
      type,
      group,
      waitMs: timeoutMs,
      hasUntaggedKeys: database === 0 && findCrossTagKey(named) !== undefined
    }
    const cancel = pending.store.runBlocking(request, (reply) => {
      if (reply.kind === 'failed') return end(reply.detail.code === 'stopping' ? instead : failureReply(reply.detail))
      if (reply.hasOffers) this.#lanes.recordWakeUp(database, named[0])
      end(programReply(reply.replies[0]!))
    })
  }

  #runAlone(command: Pick<Command & { readonly kind: 'exclusive' }, 'run'>, args: Args, pending: PendingCommand): void {
    const context = this.#exclusiveOf(pending, (reply) => pending.done(reply))
    this.#exclusive = { pending, begin: () => runExclusive(context, () => command.run(args, context)) }
  }

  #exclusiveOf(pending: PendingCommand, done: ExclusiveContext['done']): ExclusiveContext {
    const { session, server } = this
    const { store } = pending
    return { session, server, store, database: session.database, reserve: (bytes) => pending.reserve(bytes), done }
  }

  /**
   * Queues a command for `EXEC`. As in Redis, a command with invalid options is queued anyway, and its error appears in
   * the reply to `EXEC`. A command that exceeds a limit aborts the transaction.
   */
  #queue(queued: QueuedTransaction, command: Command, given: Args, pending: PendingCommand): void {
    if (command.name === 'watch') throw new CommandError('ERR WATCH inside MULTI is not allowed')
    if (
      command.kind !== 'keyed' &&
      command.kind !== 'publish' &&
      !isListing(command.name) &&
      (command.kind !== 'local' || command.changesConnection === true || command.isCostly?.(given) === true)
    ) {
      return this.#reject(pending, NOT_IN_TRANSACTION)
    }
    if (queued.isAborted) {
      const action = command.kind === 'keyed' ? attempt(() => command.action(given, this)) : null
      return pending.done(isError(action) && WRONG_SUBCOMMAND.test(action.text) ? action : QUEUED)
    }
    if (command.kind !== 'keyed') queued.localCount++
    if (command.kind === 'publish') {
      if (queued.publications.size === PUBLICATION_COUNT_MAX)
        return this.#reject(pending, `LIMIT a transaction may publish at most ${PUBLICATION_COUNT_MAX} messages`)
    } else if (queued.localCount - queued.publications.size > LOCAL_COUNT_MAX)
      return this.#reject(pending, `LIMIT a transaction may have at most ${LOCAL_COUNT_MAX} commands without keys`)
    if (queued.sizeBytes + pending.sizeBytes > QUEUED_BYTES_MAX)
      return this.#reject(pending, 'LIMIT the transaction has too many arguments; nothing was changed, divide it')
    const args = copyBuffers(given) // copies do not retain the input chunk
    const { session, server } = this
    if (command.kind === 'publish') {
      const publication = command.publication(args)
      if (publication.channel.length > TOPIC_NAME_BYTES_MAX)
        return this.#reject(pending, `LIMIT a channel's name may have at most ${TOPIC_NAME_BYTES_MAX} bytes`)
      queued.publications.set(queued.entries.length, publication)
    }
    if (command.kind === 'exclusive' && (session.database > 0 || server.node.isSinglePartition())) {
      queued.entries.push({ keys: [], isWrite: false, command: [command.name, ...args.map(latin1)] })
      queued.sizeBytes += pending.sizeBytes
      return pending.done(QUEUED)
    }
    if (command.name === 'script' && word(args[0]) === 'load') {
      if (args.length !== 2) return this.#reject(pending, wrongArity('script|load'))
      // Cache the script now: `SCRIPT LOAD` runs only after the commit, but queueing a later `EVALSHA` needs the text.
      if (session.principal.authorizeScripts() === undefined) server.scripts.add(args[1]!)
    }
    const isDeferred = exclusiveHandlerOf(command, args) !== undefined
    if (isDeferred) queued.deferred.set(queued.entries.length, { name: command.name, args })
    const entry =
      command.kind === 'keyed'
        ? attempt(() => command.action(args, this))
        : () =>
            command.kind === 'local' && !isDeferred
              ? attempt(() => command.reply(args, { session, server, isQueued: true }))
              : null
    if (isError(entry) && WRONG_SUBCOMMAND.test(entry.text)) return this.#reject(pending, entry.text)
    const error =
      isError(entry) || typeof entry === 'function'
        ? undefined
        : (this.#validateAction(entry) ?? this.#addToStep(queued, entry))
    if (error !== undefined) return this.#reject(pending, error)
    if (isError(entry)) queued.earlyError ??= entry.text
    queued.entries.push(isError(entry) ? () => entry : entry)
    queued.sizeBytes += pending.sizeBytes
    const script = isError(entry) || typeof entry === 'function' ? undefined : entry.script
    if (script !== undefined && !queued.scripts.has(script.sum)) {
      queued.scripts.add(script.sum)
      queued.sizeBytes += script.text.length
    }
    pending.done(QUEUED)
  }

  /**
   * Checks, when a command is queued, that the transaction can still run atomically. Waiting for `EXEC` would be too
   * late, because phpredis does not raise `EXEC`'s errors.
   * @returns the error, if there is one
   */
  #addToStep(queued: QueuedTransaction, action: Action): string | undefined {
    const count = (queued.stepBytes += actionBytes(action))
    if (count > STEP_SIZE_BYTES_MAX)
      queued.abortError = failureReply({
        code: 'batch_too_large',
        what: 'bytes',
        count,
        countMax: STEP_SIZE_BYTES_MAX
      }).text
    return queued.abortError
  }

  #exec(pending: PendingCommand): void {
    const { queued, watched, database } = this.session
    if (queued === undefined) throw new CommandError('ERR EXEC without MULTI')
    this.session.endTransaction()
    if (queued.isAborted || watched?.hasFailed === true)
      throw new CommandError(queued.abortError ?? 'EXECABORT Transaction discarded because of previous errors.')
    const { earlyError } = queued
    if (earlyError !== undefined && queued.entries.some(isAcknowledgement))
      throw new CommandError(`${earlyError}; nothing was changed`)
    this.#replies.deferQueued(pending)
    pending.finish = (reply) => this.#finishExec(queued, pending, reply)
    const { entries, publications, localCount } = queued
    const actions = entries.filter((entry) => typeof entry !== 'function')
    if (actions.length > 0 && watched !== undefined && watched.database !== database)
      throw new CommandError(notAtomic('no transaction is atomic over two databases'))
    pending.actions = actions
    pending.hasMessages = publications.size > 0
    pending.watched = [...(watched?.checks.values() ?? [])]
    pending.charge(queued.sizeBytes + (watched?.sizeBytes ?? 0))
    const begin = (): void => {
      if (publications.size > 0 && this.session.presence.isAbandoned) pending.done(failureReply(CLIENT_LEFT))
      else if (watched !== undefined && watched.recoveryCount !== this.server.node.recoveryCount())
        pending.done(NO_ARRAY)
      else if (actions.length === 0 && pending.watched?.length === 0) pending.done([])
      else this.#lanes.add(watched?.database ?? database, pending)
    }
    // If the transaction has commands that run locally without a key, later commands of this connection must wait for
    // the `EXEC`, because those local commands run only after the commit. The `EXEC` itself waits for earlier commands
    // if it contains `PUBLISH`, deferred commands, or only scripts without declared keys.
    const hasNoLane = database === 0 && actions.length > 0 && firstKey(pending) === undefined
    const follows = publications.size + queued.deferred.size > 0 || hasNoLane
    if (localCount > 0 || follows) this.#exclusive = { pending, begin: follows ? begin : undefined }
    if (!follows) begin()
  }

  /**
   * Completes an `EXEC` after its commit: runs its commands without keys, and publishes all its messages in order. See
   * `PendingCommand.finish`.
   */
  #finishExec(queued: QueuedTransaction, pending: PendingCommand, reply: Reply): Reply | undefined {
    const { entries, publications, deferred, isPipelined } = queued
    // For a non-pipelined transaction, the error is returned as an array with one copy for each queued command.
    // phpredis, which does not pipeline, raises only errors inside that array. ioredis pipelines, and raises only an
    // error of `EXEC` itself.
    if (isError(reply) && isPipelined !== true && entries.length > 0) return entries.map(() => reply)
    if (pending.messages === undefined && pending.actions.length === entries.length) return reply
    const replies = elementsOf(reply)
    if (replies === undefined) return reply
    let next = 0
    const all = entries.map((entry) => (typeof entry === 'function' ? entry() : (replies[next++] as Reply)))
    const remaining = [...deferred]
    const runNext = (): void => {
      const [at, call] = remaining.shift() ?? []
      if (at === undefined || call === undefined) return pending.done(all)
      const run = exclusiveHandlerOf(COMMANDS.get(call.name)!, call.args)!
      const context = this.#exclusiveOf(pending, (found) => {
        all[at] = found
        runNext()
      })
      runExclusive(context, () => run(call.args, context))
    }
    const messages = entries.map((): CommittedMessage[] => [])
    for (const [at, publication] of publications)
      messages[at]?.push({ publication, settle: (result) => (all[at] = publishReply(result)) })
    const actionIndexes = entries.flatMap((entry, at) => (typeof entry === 'function' ? [] : at))
    for (const message of pending.messages ?? []) {
      const at = actionIndexes[message.command]!
      messages[at]?.push(this.#publisher.admitScriptMessage(message))
    }
    if (pending.messages !== undefined) pending.keep(reply)
    this.#publisher.addCommitted(pending, messages.flat(), runNext)
    return undefined
  }

  /**
   * Rejects a command without executing it. It still counts against the client's rate limit, and aborts an open
   * transaction.
   */
  #reject(pending: PendingCommand, text: string): void {
    const { queued, permit } = this.session
    pending.isRejected = true
    if (!pending.isCounted) permit.client.countRequest(pending.sinceMs)
    if (queued !== undefined) {
      queued.isAborted = true
      queued.entries.length = queued.sizeBytes = 0
      queued.publications.clear()
      queued.deferred.clear()
    }
    if (pending.name === 'exec') this.session.endTransaction()
    this.#fail(
      pending,
      errorReply(
        pending.name === 'exec' ? `EXECABORT Transaction discarded because of: ${text.replace(/^ERR /, '')}` : text
      )
    )
  }

  /**
   * Replies with an error. A failed `SELECT` also ends the connection, or the client would continue in the previous
   * database and mix its keys with another application's. A failed `AUTH` revokes the permissions of the connection's
   * last user.
   */
  #fail(pending: PendingCommand, error: ErrorReply): void {
    if (pending.name === 'select') this.session.isEnding = true
    if (pending.isAuthCommand) this.session.onAuthFailed()
    if (this.session.isOverConnectionLimit) {
      this.session.isEnding = true
      this.server.rejectedCount++
    }
    pending.done(error)
  }
}

/** The handler of a command that runs alone with these arguments. Undefined for any other command. */
const exclusiveHandlerOf = (
  command: Command,
  args: Args
): ((args: Args, context: ExclusiveContext) => void) | undefined =>
  command.kind === 'exclusive' ? command.run : command.kind === 'local' ? command.alone?.(args) : undefined

function validateKeys({ keys }: Action): string | undefined {
  for (const key of keys) {
    const error = validateKey(key)
    if (error !== undefined) return failureReply(error).text
  }
  return undefined
}

const isAcknowledgement = (entry: QueuedTransaction['entries'][number]): boolean =>
  typeof entry !== 'function' && !('op' in entry.command) && entry.command[0] === 'queue.ack'
