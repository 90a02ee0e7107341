/** How a command on keys is declared. `table.ts` has them all. */
import type { Prng } from '../../../base/index.js'
import type {
  ByteString,
  CollectionType,
  Program,
  ProgramMessage,
  ProgramStep,
  Words
} from '../../../../protocols/kv/index.js'
import { Interruption } from '../errors.js'
import type { Limit } from '../errors.js'
import type { Protocol, Reply } from '../reply.js'
import type { ScriptEngine } from '../scripts.js'
import type { Keyspace } from '../storage/keyspace.js'

/** The arguments, without the command's name. Their number fits the command's arity. */
export type Args = Words

/** Records which keys of a database are written. `generation` is that of the database, which a clear raises. */
export interface Journal {
  /** Begins or continues recording. @returns the present position */
  mark(database: number, generation: number): string
  /** The keys written since a mark, with repetitions. Undefined if the mark is too old, or from another node. */
  keysSince(database: number, generation: number, mark: string): Words | undefined
}

/** What programs need of the node that runs them. */
export interface Host {
  readonly random: Prng
  /** Undefined if this node cannot run scripts. */
  readonly scripts: ScriptEngine | undefined
  readonly counts?: ProgramCounts
  readonly journal?: Journal
  /** How many subscribers in the cluster a message has. @param index its index among the messages of its step */
  countReceivers?(message: ProgramMessage, index: number): number
  /**
   * Gets any exception that a step is not meant to throw, and only that step fails. It has to throw those of the source
   * and the moment again. Without it, all are thrown.
   */
  onDefect?(error: unknown): void
}

/** What a node has run since its start, for its metrics. What was undone counts too. */
export class ProgramCounts {
  /** With those that scripts call. */
  commands = 0
  scripts = 0
  readonly limitsExceeded: Record<Limit, number> = { size: 0, work: 0, time: 0, memory: 0 }
}

export interface Context {
  readonly keys: Keyspace
  readonly host: Host
  readonly program: Program
  readonly step: ProgramStep
  /** The index of the step in its program, and that of the present command in the step. */
  readonly stepIndex: number
  commandIndex: number
  /** The version of RESP in which the reply will be read: the client's, or that of a script. */
  readonly protocol: Protocol
  /** False in a transaction and in a script, where a blocking command replies as if its time had run out. */
  readonly mayBlock: boolean
  /** What the step's scripts have published. */
  readonly messages: ProgramMessage[]
  /** All commands, by name. */
  readonly commands: ReadonlyMap<string, Command>
  /** Runs another command. Its error is a reply. */
  run(words: Words, context: Context): Reply
}

/** What a blocking command waits for. */
export interface Blocking {
  readonly keys: Args
  readonly type: CollectionType
  /** Infinity for no limit. */
  readonly timeoutMs: number
}

export interface Command {
  /** In lower case. */
  readonly name: string
  /** As Redis counts: with the name, and negative for "at least". */
  readonly arity: number
  /** The arguments, as `redis-cli` shows them while one types. */
  readonly syntax: string
  readonly summary: string
  /** Whether it may change a key. It then runs at the master, and needs the right to write all its keys. */
  readonly isWrite: boolean
  /** For `COMMAND INFO`: the positions of the first and the last key, and the step between keys. -1 is the last. */
  readonly positions: readonly [first: number, last: number, step: number]
  /** All keys that it may touch, but for those of a script. This and the next two may throw a `CommandError`. */
  keys(args: Args): Args
  /** Only for a command that can block. Undefined if it does not with these arguments. */
  blocking?(args: Args): Blocking | undefined
  /** It has to find its errors before it changes anything. */
  run(args: Args, context: Context): Reply
}

/** @param wordCount with the command's name */
export const fitsArity = (arity: number, wordCount: number): boolean =>
  arity < 0 ? wordCount >= -arity : wordCount === arity

/** Where a command's keys are: at fixed positions, or as its arguments say. Default: the first argument. */
interface Options extends Pick<Command, 'blocking'> {
  readonly keys?: Command['positions'] | Command['keys']
}

const keysAt =
  ([first, last, step]: Command['positions']): Command['keys'] =>
  (args) =>
    first === 0
      ? []
      : args.slice(first - 1, last < 0 ? args.length + last + 1 : last).filter((_, at) => at % step === 0)

/** The first argument, and all arguments. */
type Run = (key: ByteString, args: Args, context: Context) => Reply

const row =
  (isWrite: boolean) =>
  /** @param usage the name, and the syntax after it */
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

export const reading = row(false)
export const writing = row(true)

/**
 * Ends a blocking command that has found nothing: it waits if it may, and otherwise gives this reply.
 * @param words with which it is tried again, if they differ from its own
 */
export function blocked({ mayBlock, step }: Context, otherwise: Reply, words = step.commands[0] as Words): Reply {
  if (mayBlock) throw new Interruption({ kind: 'blocked', words })
  return otherwise
}
