/** The types and helpers with which Redis commands are declared. `table.ts` lists all commands. */
import type { BucketRange } from '../../../base/index.ts'
import type { Command as Row, ErrorReply } from '../../../core/redis/index.ts'
import type { Publication } from '../../../ports/index.ts'
import type { ListingScope } from '../../../../protocols/kv/index.ts'
import type { Action } from '../execution/action.ts'
import type { RetryingStore } from '../execution/retrying-store.ts'
import type { Reply } from '../resp/outgoing.ts'
import type { ServerState } from '../server-state.ts'
import type { Session } from '../session.ts'
import type { PermissionCheck } from './permissions.ts'

/** The arguments, without the command's name. Their number fits the command's arity. */
export type Args = readonly Buffer[]

export interface Context {
  readonly session: Session
  readonly server: ServerState
  /**
   * Whether the command was queued in a `MULTI` transaction, which has just been committed. The connection may have
   * processed further commands since.
   */
  readonly isQueued?: true
}

/**
 * The context of a command that executes exclusively: after all earlier commands of its connection, and before all
 * later ones.
 */
export interface ExclusiveContext extends Context {
  readonly store: RetryingStore
  /**
   * The database that was selected when the command was sent. A command that a script calls may run after a later
   * `SELECT`.
   */
  readonly database: number
  /**
   * Charges bytes of a reply that is still being assembled to the reply budget.
   * @returns an error if they do not fit
   */
  reserve(bytes: number): ErrorReply | undefined
  /**
   * Receives the pattern and key range that a successful `SCAN` or `KEYS` has covered, before `done` is called. Set
   * only if the command runs for a script or transaction, which must detect whether the listing has become stale.
   */
  readonly listed?: ((scope: Omit<ListingScope, 'mark'>) => void) | undefined
  /** Raises the `COUNT` of a `SCAN` that runs for a script, so that a loop needs few pages. */
  readonly scanCountMin?: number
  done(reply: Reply): void
}

/**
 * The buckets that a command lists. Undefined stands for all. Cluster clients combine the replies of all
 * masters, but a script does not.
 */
export const listedBuckets = ({ session, listed }: ExclusiveContext): readonly BucketRange[] | undefined =>
  listed === undefined ? session.cluster?.listedBuckets : undefined

interface Description {
  /** The command's name, in lower case. */
  readonly name: string
  /** The argument count as in Redis: including the name, and negative for "at least". */
  readonly arity: number
  /** The arguments, as `redis-cli` shows them while one types. */
  readonly syntax: string
  readonly summary: string
  /**
   * The positions of the first and the last key, and the step between keys. -1 is the last argument. Default: none.
   */
  readonly keys?: readonly [first: number, last: number, step: number]
  /**
   * Returns the text that describes an administrative command in the audit log. If the command is rejected, the
   * dispatcher writes the audit entry. Otherwise the command itself writes it, with its outcome.
   */
  readonly act?: (args: Args, database: number) => string | undefined
}

/** A Redis command's description and its handlers, each of which may throw a `CommandError`. */
export type Command = Description &
  (
    | {
        readonly kind: 'keyed'
        readonly isWrite: boolean
        readonly row: Row
        action(args: Args, context: Context): Action
      }
    /**
     * A command that needs no store access. It is not allowed in a transaction if it changes the connection's state
     * (`changesConnection`), or if its reply is expensive (`isCostly`), because `EXEC` builds all replies at once.
     */
    | {
        readonly kind: 'local'
        readonly need: PermissionCheck
        readonly changesConnection?: true
        readonly isCostly?: (args: Args) => boolean
        /**
         * If `args` name a subcommand that cannot reply at once, returns its handler, which then runs like an
         * `exclusive` command: alone on its connection. In a transaction, it runs after the commit.
         */
        readonly alone?: (args: Args) => ((args: Args, exclusive: ExclusiveContext) => void) | undefined
        reply(args: Args, context: Context): Reply
      }
    | {
        readonly kind: 'exclusive'
        readonly need: PermissionCheck
        readonly isWrite: boolean
        readonly run: (args: Args, exclusive: ExclusiveContext) => void
      }
    /**
     * A command that publishes a message. It runs after the earlier commands of its connection, and blocks no later
     * one.
     */
    | { readonly kind: 'publish'; readonly need: PermissionCheck; publication(args: Args): Publication }
    /** Executes immediately, even between `MULTI` and `EXEC`. */
    | { readonly kind: 'control'; readonly need: PermissionCheck; reply(args: Args, context: Context): Reply }
    | { readonly kind: 'exec'; readonly need: PermissionCheck }
  )

/**
 * Builds a command's description.
 * @param usage the command's name, followed by the syntax of its arguments
 */
export function described(usage: string, arity: number, summary: string): Description {
  const [name = '', ...syntax] = usage.split(' ')
  return { name: name.toLowerCase(), arity, syntax: syntax.join(' '), summary }
}

export const local = (
  usage: string,
  arity: number,
  summary: string,
  need: PermissionCheck,
  reply: (args: Args, context: Context) => Reply
): Command & { readonly kind: 'local' } => ({ ...described(usage, arity, summary), kind: 'local', need, reply })

export const connectionCommand: typeof local = (...args) => ({ ...local(...args), changesConnection: true })

export const control = (
  usage: string,
  arity: number,
  summary: string,
  need: PermissionCheck,
  reply: (args: Args, context: Context) => Reply
): Command => ({ ...described(usage, arity, summary), kind: 'control', need, reply })

export const publishCommand = (
  usage: string,
  summary: string,
  need: PermissionCheck,
  publication: (args: Args) => Publication
): Command => ({ ...described(usage, 3, summary), kind: 'publish', need, publication })

export const exclusive = (
  usage: string,
  arity: number,
  summary: string,
  need: PermissionCheck,
  isWrite: boolean,
  run: (args: Args, exclusive: ExclusiveContext) => void
): Command => ({ ...described(usage, arity, summary), kind: 'exclusive', need, isWrite, run })
