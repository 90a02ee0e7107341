/** Types and helpers for declaring Redis commands on keys. `table.ts` lists the commands. */
import type { Prng } from '../../../base/index.ts'
import type {
  AwaitedGroup,
  ByteString,
  CollectionType,
  Program,
  ProgramMessage,
  ProgramStep,
  Words
} from '../../../../protocols/kv/index.ts'
import { StepInterruption } from '../errors.ts'
import type { Limit } from '../errors.ts'
import type { Protocol, Reply } from '../reply.ts'
import type { ScriptEngine } from '../scripts.ts'
import type { Keyspace } from '../storage/keyspace.ts'

/**
 * A command's arguments, without the command's name. Their number has already been checked against the command's arity.
 */
export type Args = Words

/** Records which keys of a database are written. The methods' `generation` parameter is the database's generation. */
export interface Journal {
  /**
   * Returns the current position in this journal of written keys, to be passed to `keysSince` later. Starts recording
   * the database's written keys if that has not begun yet.
   */
  mark(database: number, generation: number): string
  /**
   * The keys written since a position returned by `mark()`, with duplicates. Undefined if that position is too old, or
   * from another node.
   */
  keysSince(database: number, generation: number, mark: string): Words | undefined
}

/** The services that a node provides to the programs that it runs. */
export interface Host {
  readonly random: Prng
  /** The engine that runs Lua scripts. Undefined if this node cannot run scripts. */
  readonly scripts: ScriptEngine | undefined
  readonly counts?: ProgramCounters
  readonly journal?: Journal
  /** Absent where commands may use all that this release knows. */
  readonly clusterVersion?: (() => number) | undefined
  /**
   * The number of subscribers in the whole cluster for a Pub/Sub message that a script publishes.
   * @param index the message's position among those published by its step
   */
  countReceivers?(message: ProgramMessage, index: number): number
  /**
   * Receives any unexpected exception (a bug) of a step, that is, of one command or `MULTI`, so that only that step
   * fails. It must rethrow the exceptions that come from reading a record (`Source`) or the time (`ProgramClock`). If
   * this method is absent, all exceptions propagate.
   */
  onDefect?(error: unknown): void
  /** Gets the words and the reply of each command, so that a worker thread can predict which keys will be read. */
  readonly observe?: ((values: Reply) => void) | undefined
}

/** Counters of program execution since the node started, for metrics. They include undone work. */
export class ProgramCounters {
  /** The number of commands executed, including those that scripts call. */
  commands = 0
  scripts = 0
  /** The number of programs that were started in the worker thread. */
  longRuns = 0
  /** The number of steps that have changed something, and accessed keys without a common hash tag. */
  untaggedWrites = 0
  readonly limitsExceeded: Record<Limit, number> = { size: 0, work: 0, time: 0, memory: 0 }

  add({ commands, scripts, untaggedWrites, limitsExceeded }: Omit<ProgramCounters, 'add'>): void {
    this.commands += commands
    this.scripts += scripts
    this.untaggedWrites += untaggedWrites
    for (const limit in limitsExceeded) this.limitsExceeded[limit as Limit] += limitsExceeded[limit as Limit]
  }
}

export interface Context {
  readonly keys: Keyspace
  readonly host: Host
  readonly program: Program
  readonly step: ProgramStep
  /**
   * The index of the current step in `program`, the list of steps being run. The next field is the index of the current
   * command in that step.
   */
  readonly stepIndex: number
  commandIndex: number
  /** The version of RESP in which the reply will be read: the client's, or that of a script. */
  readonly protocol: Protocol
  /** Whether a blocking command may wait. In a transaction or script, it replies as if it had timed out. */
  readonly mayBlock: boolean
  /**
   * Whether the step's changes go into the Raft log. If not, a write command is interrupted before its first change.
   */
  readonly isLogged: boolean
  /** The Pub/Sub messages that scripts have published so far in the current command or `MULTI` transaction. */
  readonly messages: ProgramMessage[]
  readonly commands: ReadonlyMap<string, Command>
  /**
   * Runs a nested Redis command, such as one that a script calls. An error is returned as an error reply, not thrown.
   */
  run(words: Words, context: Context): Reply
}

export interface Blocking {
  readonly keys: Args
  readonly type: CollectionType
  /** How long the command may block. Infinity for no limit. */
  readonly timeoutMs: number
  readonly group?: AwaitedGroup
}

export interface Command {
  /** The command's name in lower case. */
  readonly name: string
  /** The number of words, including the name, as in Redis. A negative arity means "at least". */
  readonly arity: number
  /** The arguments, as `redis-cli` shows them while one types. */
  readonly syntax: string
  readonly summary: string
  /** Whether the command may change a key. It then runs at the master, and needs write permission for all its keys. */
  readonly isWrite: boolean
  /**
   * Whether a write command with these arguments often changes nothing, as a poll does. It then first runs as a read (a
   * probe), and goes to the log only if it would change something.
   */
  isPoll?(args: Args): boolean
  /**
   * For `COMMAND INFO`: the positions of the first and the last key, and the distance between keys. Position -1 stands
   * for the last argument.
   */
  readonly positions: readonly [first: number, last: number, step: number]
  /**
   * All keys that the command may access, except those of a script. This method, `blocking` and `run` may throw a
   * `CommandError`.
   */
  keys(args: Args): Args
  /**
   * Returns what the command waits for if it blocks, or undefined if it does not block with these arguments. Only
   * blocking commands have this method.
   */
  blocking?(args: Args): Blocking | undefined
  /** Executes the command. It must detect all errors before it changes anything. */
  run(args: Args, context: Context): Reply
}

/** @param wordCount the number of words, including the command's name */
export const fitsArity = (arity: number, wordCount: number): boolean =>
  arity < 0 ? wordCount >= -arity : wordCount === arity

/**
 * Optional parts of a command's declaration. `keys` gives the fixed positions of its keys, or a function that finds
 * them. Default: the first argument.
 */
interface Options extends Pick<Command, 'blocking' | 'isPoll'> {
  readonly keys?: Command['positions'] | Command['keys']
}

const keysAt =
  ([first, last, step]: Command['positions']): Command['keys'] =>
  (args) => {
    const keys = first === 0 ? [] : args.slice(first - 1, last < 0 ? args.length + last + 1 : last)
    return step === 1 ? keys : keys.filter((_, at) => at % step === 0)
  }

/** A command's handler. `key` is the first argument, and `args` has all of them. */
type Run = (key: ByteString, args: Args, context: Context) => Reply

const row =
  (isWrite: boolean) =>
  /** @param usage the command's name followed by its argument syntax, such as `GET key` */
  (usage: string, arity: number, summary: string, run: Run, { keys = [1, 1, 1], ...rest }: Options = {}): Command => {
    const [name = '', ...syntax] = usage.split(' ')
    return {
      name: name.toLowerCase(),
      arity,
      syntax: syntax.join(' '),
      summary,
      isWrite,
      positions: typeof keys === 'function' ? [0, 0, 0] : keys,
      keys: typeof keys === 'function' ? keys : keysAt(keys),
      run: (args, context) => run(args[0] ?? '', args, context),
      ...rest
    }
  }

export const readCommand = row(false)
export const writeCommand = row(true)

/**
 * For a blocking command that has found nothing: throws a `StepInterruption` to make it wait, or returns `otherwise` if
 * it may not block.
 * @param words the command to retry with, if it differs from the original
 */
export function blockOrReply({ mayBlock, step }: Context, otherwise: Reply, words = step.commands[0]!): Reply {
  if (mayBlock) throw new StepInterruption({ kind: 'blocked', words })
  return otherwise
}

/** One instance, because capturing a stack trace takes longer than most commands. */
const NEEDS_LOG = new StepInterruption({ kind: 'full' })

/**
 * Call before changing data. If the command is being tried as a read, interrupts it so that it is resent as a write.
 */
export function beginWrite({ isLogged }: Context): void {
  if (!isLogged) throw NEEDS_LOG
}
