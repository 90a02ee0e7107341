import { describeKvError } from '../../base/index.js'
import type { KvErrorDetail } from '../../base/index.js'
import { keyProblem, VALUE_BYTES_MAX } from '../../ports/index.js'
import { TRANSACTION_SIZE_BYTES_MAX } from '../../../protocols/kv/index.js'
import { word } from './commands/arguments.js'
import type { Args, Command, Context } from './commands/command.js'
import { isSignIn } from './commands/connection.js'
import { unknownCommand } from './commands/missing.js'
import { actionProblem, rightsProblem } from './commands/needs.js'
import { subscriberProblem } from './commands/pubsub.js'
import { COMMANDS } from './commands/table.js'
import {
  ANSWER_LOST,
  attempt,
  CLIENT_LEFT,
  CommandError,
  errorOf,
  failureReply,
  notAtomic,
  wrongArity
} from './errors.js'
import type { Action } from './execution/action.js'
import { BURST_BYTES_MAX, GetBurst } from './execution/get-burst.js'
import type { BurstHost } from './execution/get-burst.js'
import { Lanes } from './execution/lanes.js'
import { WINDOW_KEY_COUNT } from './execution/spread.js'
import { Publisher } from './pubsub/publisher.js'
import type { PendingCommand, ReplyQueue } from './reply-queue.js'
import { KEPT_ARGUMENT_COUNT_MAX } from './resp/command-reader.js'
import type { SetRun, SkipReason } from './resp/command-reader.js'
import { copies } from './resp/copies.js'
import { ErrorReply, isList, Status } from './resp/reply.js'
import type { Reply } from './resp/reply.js'
import type { ServerState } from './server-state.js'
import type { Queued, Session } from './session.js'

const GET = COMMANDS.get('get') as Command & { readonly kind: 'keyed' }
const GET_WORD = Buffer.from('get')
const SET_WORD = Buffer.from('set')
const QUEUED = new Status('QUEUED')
const NOT_IN_TRANSACTION = 'ERR Command not allowed inside a transaction'
/** More than this cannot become one transaction. The commands are counted with what they take in memory. */
const QUEUED_BYTES_MAX = TRANSACTION_SIZE_BYTES_MAX + 256 * 1024
/** The most commands without keys in a transaction. Their replies are all made at once. */
const LOCAL_COUNT_MAX = 128

const SKIPPED: Readonly<Record<SkipReason, string>> = {
  argument_too_large: `ERR string exceeds maximum allowed size (${VALUE_BYTES_MAX} bytes)`,
  too_many_arguments: `ERR a command may have at most ${KEPT_ARGUMENT_COUNT_MAX} arguments; send fewer keys at once`,
  command_too_large: 'ERR the command is too large for this node; send fewer keys or values at once',
  over_budget: failureReply({
    code: 'overloaded',
    reason: 'it is receiving too many large commands',
    retryAfterSeconds: 1
  }).text
}

/**
 * Decides what each command of one connection does, in their order: it is answered at once, queued for `EXEC`, or
 * passed on to the store.
 */
export class Dispatcher implements Context {
  readonly session: Session
  readonly server: ServerState
  readonly #replies: ReplyQueue
  readonly #lanes: Lanes
  readonly #publisher: Publisher
  /** The command that has to run alone. `begin` is undefined once it has begun. */
  #exclusive: { readonly pending: PendingCommand; begin: (() => void) | undefined } | undefined
  /** The burst of `GET`s that is under way. */
  #burst: GetBurst<PendingCommand> | undefined
  readonly #burstHost: BurstHost<PendingCommand>

  constructor(server: ServerState, session: Session, replies: ReplyQueue) {
    this.server = server
    this.session = session
    this.#replies = replies
    this.#lanes = new Lanes(server.hotKeys, replies.budget, server.writes)
    this.#publisher = new Publisher(server, session, replies)
    this.#burstHost = {
      budget: replies.budget,
      divide: (whole, count) => replies.divide(whole, count),
      fallBack: (pending, key, database) => {
        pending.actions = [GET.action([key], database)]
        this.#lanes.add(database, pending)
      },
      ended: () => {
        this.#burst = undefined
        this.#lanes.start()
        replies.changed() // the connection has to go on even if no command has got a reply
      }
    }
  }

  /** Whether the next command has to wait for one that runs alone, or for a burst. */
  get isBlocked(): boolean {
    return (
      this.#burst !== undefined ||
      this.session.subscriptions.isConfirming ||
      (this.#exclusive !== undefined && this.#exclusive.pending.reply === undefined)
    )
  }

  /** Whether a command that runs alone is under way. An `EXEC` does not count: it is one round, like other writes. */
  get runsAlone(): boolean {
    const exclusive = this.#exclusive
    if (exclusive === undefined || exclusive.begin !== undefined) return false
    return exclusive.pending.reply === undefined && exclusive.pending.name !== 'exec'
  }

  /**
   * Begins the work that can begin. To be called after the commands that arrived together were taken, and when a
   * command has got its reply.
   */
  proceed(): void {
    this.#publisher.proceed()
    const exclusive = this.#exclusive
    if (exclusive?.pending.reply !== undefined) this.#exclusive = undefined
    else if (exclusive?.begin !== undefined && this.#replies.unansweredCount === 1) {
      const { begin } = exclusive
      exclusive.begin = undefined
      this.session.slot.inTurn(() => {
        begin()
        this.#lanes.start()
      })
    }
    this.#lanes.start()
  }

  /** Whether a run may be given to `takeGets` or `takeSets` now. */
  get takesBurst(): boolean {
    const isCounted = this.server.accessLog !== undefined || this.server.gate.limits.hasRates
    return (
      this.session.queued === undefined &&
      !isCounted &&
      !this.session.isInSubscribedMode &&
      this.#lanes.isIdle &&
      this.#replies.budget.admits(Infinity, BURST_BYTES_MAX)
    )
  }

  /** @param whole stands for all the `GET`s */
  takeGets(keys: readonly Buffer[], whole: PendingCommand): void {
    const { session } = this
    if (
      (session.admissionProblem() ?? rightsProblem(session.principal, 'read', session.database, keys)) !== undefined
    ) {
      for (const [at, pending] of this.#replies.divide(whole, keys.length).entries())
        this.take([GET_WORD, keys[at] as Buffer], pending)
      return
    }
    whole.name = GET.name
    whole.store = session.store
    this.#burst = new GetBurst(this.#burstHost, whole, this.session.database, keys)
    this.#burst.begin(this.server.node)
  }

  /** Only in database 0. @param commands one for each `SET` */
  takeSets({ keys, values }: SetRun, commands: readonly PendingCommand[]): void {
    const { session } = this
    for (const pending of commands) pending.name = 'set'
    if (
      (session.admissionProblem() ?? rightsProblem(session.principal, 'write', 0, keys)) === undefined &&
      this.#lanes.beginSets(keys, values, commands)
    )
      return
    for (const [at, pending] of commands.entries())
      this.take([SET_WORD, keys[at] as Buffer, values[at] as Buffer], pending)
  }

  /** Gives this reply to all commands that have none. */
  giveUp(reply: Reply): void {
    this.#burst?.divide()
    this.#replies.giveUp(reply)
  }

  /** @param words the command's name and arguments */
  take(words: Args, pending: PendingCommand): void {
    const { session } = this
    const { queued } = session
    const command = COMMANDS.get(word(words[0]))
    pending.name = command?.name ?? ''
    pending.isSignIn = isSignIn(pending.name, words)
    const need = command === undefined || command.kind === 'keyed' ? undefined : command.need
    const denial =
      need === 'nothing'
        ? undefined
        : (session.admissionProblem() ?? need?.(session.principal, words.slice(1), session.database))
    if (denial !== undefined) {
      const act = denial.code === 'forbidden' ? command?.act?.(words.slice(1), session.database) : undefined
      if (act !== undefined) session.audit(act, denial.code)
      return this.#deny(pending, denial)
    }
    pending.store = session.store // the client may have been admitted only now
    if (command === undefined) return this.#refuse(pending, unknownCommand(words, queued !== undefined))
    const excess = session.slot.client.hasRates ? this.#rateProblem(command, words, pending) : undefined
    if (excess !== undefined) return this.#deny(pending, excess)
    if (command.arity < 0 ? words.length < -command.arity : words.length !== command.arity)
      return this.#refuse(pending, wrongArity(command.name))
    const misplaced = session.isInSubscribedMode ? subscriberProblem(command.name) : undefined
    if (misplaced !== undefined) return this.#refuse(pending, misplaced)
    try {
      if (queued !== undefined && command.kind !== 'control' && command.kind !== 'exec')
        this.#queue(queued, command, words.slice(1), pending)
      else this.#run(command, words.slice(1), pending)
    } catch (thrown) {
      this.#fail(pending, errorOf(thrown))
    }
  }

  /**
   * Refuses a command that the reader has passed over. If that was a `WATCH`, the `EXEC` behind it must not succeed.
   */
  skip(name: string, reason: SkipReason, pending: PendingCommand): void {
    pending.name = COMMANDS.get(name.toLowerCase())?.name ?? ''
    pending.isSignIn = isSignIn(pending.name, undefined)
    const denial = this.session.admissionProblem()
    if (denial !== undefined) return this.#deny(pending, denial)
    if (pending.name === 'watch') this.session.beginWatching().hasFailed = true
    this.#refuse(pending, SKIPPED[reason])
  }

  /**
   * Only commands that reach the store are refused for it. Without a refused `MULTI` or `SELECT`, those behind it would
   * do something else.
   */
  #rateProblem({ kind }: Command, words: Args, pending: PendingCommand): KvErrorDetail | undefined {
    if (kind !== 'keyed' && kind !== 'exclusive' && kind !== 'publish') return undefined
    const { client } = this.session.slot
    const problem = client.countRequest(pending.sinceMs)
    pending.isCounted = true
    if (problem === undefined) client.countBytes(words.reduce((sum, { length }) => sum + length, 0))
    return problem
  }

  /** Refuses a command for who its client is. */
  #deny(pending: PendingCommand, detail: KvErrorDetail): void {
    if (detail.code === 'unauthorized') this.server.gate.noteRefusal(this.session.caller.address)
    if (pending.name === 'watch') this.session.beginWatching().hasFailed = true
    this.#refuse(pending, failureReply(detail).text)
  }

  /** Why an action is refused before it is tried. */
  #actionProblem(action: Action): string | undefined {
    const denial = actionProblem(this.session.principal, action, this.session.database)
    return keysProblem(action) ?? (denial && failureReply(denial).text)
  }

  #run(command: Command, args: Args, pending: PendingCommand): void {
    const { session } = this
    switch (command.kind) {
      case 'keyed': {
        const action = command.action(args, session.database)
        const problem = this.#actionProblem(action)
        if (problem !== undefined) return this.#refuse(pending, problem)
        pending.actions = [action]
        if (action.keys.length <= WINDOW_KEY_COUNT) return this.#lanes.add(action.database ?? session.database, pending)
        // Its keys enter their lanes little by little, so a later command could overtake some of them.
        this.#exclusive = {
          pending,
          begin: () => {
            this.#lanes.add(action.database ?? session.database, pending)
          }
        }
        return
      }
      case 'exec':
        return this.#exec(pending)
      case 'publish':
        return this.#publisher.add(pending, command.publication(args))
      case 'exclusive':
        return this.#runAlone(command, args, pending)
      default: {
        const run = command.kind === 'local' ? command.alone?.(args) : undefined
        if (run !== undefined) return this.#runAlone({ run }, args, pending)
        const reply = command.reply(args, this)
        pending.protocol = session.protocol // `HELLO` is answered in the protocol that it has chosen
        pending.done(reply)
      }
    }
  }

  #runAlone(command: Pick<Command & { readonly kind: 'exclusive' }, 'run'>, args: Args, pending: PendingCommand): void {
    const { session, server } = this
    const begin = (): void => {
      try {
        command.run(args, {
          session,
          server,
          store: pending.store,
          reserve: (bytes) => pending.reserve(bytes),
          done: (reply) => {
            pending.done(reply)
          }
        })
      } catch (thrown) {
        pending.done(errorOf(thrown))
      }
    }
    this.#exclusive = { pending, begin }
  }

  /**
   * As in Redis, a command with wrong options is queued, and has its error in the reply to `EXEC`. One that breaks a
   * limit aborts the transaction.
   */
  #queue(queued: Queued, command: Command, given: Args, pending: PendingCommand): void {
    if (command.name === 'watch') throw new CommandError('ERR WATCH inside MULTI is not allowed')
    if (
      command.kind !== 'keyed' &&
      command.kind !== 'publish' &&
      (command.kind !== 'local' || command.changesConnection === true || command.isCostly?.(given) === true)
    ) {
      return this.#refuse(pending, NOT_IN_TRANSACTION)
    }
    if (queued.isAborted) return pending.done(QUEUED)
    if (command.kind !== 'keyed' && ++queued.localCount > LOCAL_COUNT_MAX)
      return this.#refuse(pending, `ERR a transaction may have at most ${LOCAL_COUNT_MAX} commands without keys`)
    if (queued.sizeBytes + pending.sizeBytes > QUEUED_BYTES_MAX)
      return this.#refuse(pending, `ERR a transaction may have at most ${TRANSACTION_SIZE_BYTES_MAX} bytes`)
    const args = copies(given) // they keep no chunk of input alive
    const { session, server } = this
    if (command.kind === 'publish') queued.publications.set(queued.entries.length, command.publication(args))
    const entry =
      command.kind === 'keyed'
        ? attempt(() => command.action(args, session.database))
        : () =>
            command.kind === 'publish' ? null : attempt(() => command.reply(args, { session, server, isQueued: true }))
    const problem =
      entry instanceof ErrorReply || typeof entry === 'function'
        ? undefined
        : (this.#actionProblem(entry) ?? this.#databaseProblem(entry.database))
    if (problem !== undefined) return this.#refuse(pending, problem)
    queued.entries.push(entry instanceof ErrorReply ? () => entry : entry)
    queued.sizeBytes += pending.sizeBytes
    pending.done(QUEUED)
  }

  #databaseProblem(database: number | undefined): string | undefined {
    return database === undefined || database === this.session.database
      ? undefined
      : notAtomic('no transaction is atomic over two databases')
  }

  #exec(pending: PendingCommand): void {
    const { queued, watched, database } = this.session
    if (queued === undefined) throw new CommandError('ERR EXEC without MULTI')
    this.session.endTransaction()
    if (queued.isAborted || watched?.hasFailed === true)
      throw new CommandError('EXECABORT Transaction discarded because of previous errors.')
    const { entries, publications } = queued
    const actions = entries.filter((entry) => typeof entry !== 'function')
    const problem = actions.length === 0 ? undefined : this.#databaseProblem(watched?.database)
    if (problem !== undefined) throw new CommandError(problem)
    pending.actions = actions
    pending.watched = [...(watched?.checks.values() ?? [])]
    pending.charge(queued.sizeBytes + (watched?.sizeBytes ?? 0))
    pending.finish = (replies) => {
      let at = 0
      const all = isList(replies)
        ? entries.map((entry) => (typeof entry === 'function' ? entry() : (replies[at++] as Reply)))
        : undefined
      const isCommitted = all !== undefined || replies === ANSWER_LOST
      if (!isCommitted || publications.size === 0) return all ?? replies
      this.#publisher.publishAll(pending, publications, all ?? [], () => {
        pending.done(all ?? replies)
      })
      return undefined
    }
    const begin = (): void => {
      if (publications.size > 0 && this.session.presence.isAbandoned) pending.done(failureReply(CLIENT_LEFT))
      else if (actions.length === 0 && pending.watched?.length === 0) pending.done([])
      else this.#lanes.add(watched?.database ?? database, pending)
    }
    // Commands without keys are carried out when the others are done, and no later command may come before them.
    // Messages also follow the connection's earlier commands.
    if (queued.localCount > 0) this.#exclusive = { pending, begin: publications.size > 0 ? begin : undefined }
    if (publications.size === 0) begin()
  }

  /**
   * Refuses a command without trying it. That counts against its client's rate, and a transaction that lacks it must
   * not be carried out.
   */
  #refuse(pending: PendingCommand, text: string): void {
    const { queued, slot } = this.session
    pending.isRefused = true
    if (!pending.isCounted) slot.client.countRequest(pending.sinceMs)
    if (queued !== undefined) {
      queued.isAborted = true
      queued.entries.length = queued.sizeBytes = 0
      queued.publications.clear()
    }
    if (pending.name === 'exec') this.session.endTransaction()
    this.#fail(
      pending,
      new ErrorReply(
        pending.name === 'exec' ? `EXECABORT Transaction discarded because of: ${text.replace(/^ERR /, '')}` : text
      )
    )
  }

  /**
   * After a refused `SELECT`, clients go on in the database in which they were, and would mix their keys with another
   * application's. After a refused `AUTH`, they would go on with the rights of the connection's last user.
   */
  #fail(pending: PendingCommand, error: ErrorReply): void {
    if (pending.name === 'select') this.session.isEnding = true
    if (pending.isSignIn) this.session.signInFailed()
    if (this.session.isSurplus) {
      this.session.isEnding = true
      this.server.rejectedCount++
    }
    pending.done(error)
  }
}

function keysProblem({ keys }: Action): string | undefined {
  for (const key of keys) {
    const problem = keyProblem(key)
    if (problem !== undefined) return `ERR ${describeKvError(problem)}`
  }
  return undefined
}
