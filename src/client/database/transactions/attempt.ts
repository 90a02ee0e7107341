import { invalidArgument } from '../arguments.ts'
import type { Command, Operation, Program, ProgramResponse, RawReply, RequestOptions } from '../backend.ts'
import { identityOf, quoteKey } from '../bytes.ts'
import type { Bytes } from '../bytes.ts'
import { commandError } from '../commands.ts'
import { GoKeyDbError, isTemporary, withCallerStack } from '../errors.ts'
import { resolveAll } from '../maybe-promise.ts'
import type { MaybePromise } from '../maybe-promise.ts'
import { programLength } from '../program-limits.ts'
import { readKey } from '../single-keys.ts'
import { checkScope, rejectLostFence } from '../view.ts'
import type { Scope } from '../view.ts'

/** The maximum number of distinct reads of a transaction, and also of its writes. */
const OPERATION_COUNT_MAX = 10_000
/** A commit with more checks and writes, or more bytes, is always a program, so that it has a program's limits. */
const PLAIN_MAX = { count: 64, length: 1024 * 1024 } as const

/** A command that reads only the key in its first argument. */
export type ReadCommand = readonly [name: string, key: Bytes, ...Bytes[]]

export interface Write {
  readonly key: Bytes
  readonly commands: MaybePromise<readonly Command[]>
  /** The same write as an operation, which is cheaper for the store. It must be unable to fail. */
  readonly operation?: MaybePromise<Operation>
  /** Converts an error reply. Default: `commandError`. */
  readonly toError?: typeof commandError
  /** Gets the reply of the last command, or undefined if it was lost. */
  readonly onCommitted?: (reply: RawReply | undefined) => void
  /** For a write of a string: computes the value that the key has afterwards, or undefined if it is absent. */
  readonly apply?: (readBefore: () => Promise<Bytes | undefined>) => MaybePromise<Bytes | undefined>
}

/** The result of a read, and the revision that its key had at that moment. */
interface ReadResult {
  readonly revision: number
  readonly reply: RawReply | GoKeyDbError
}

const identityOfCommand = (command: Command): string => JSON.stringify(command.map(identityOf))

/** One run of a transaction's callback: its read set, and its buffered writes (`../DESIGN.md`, "Transactions"). */
export class Attempt {
  /** The strings that `get` has decoded, by key. A later `set` keeps their fields that the schema strips. */
  readonly decodedValues = new Map<string, { readonly encoding: object; readonly stored: Bytes }>()
  readonly #scope: Scope
  readonly #options: RequestOptions
  readonly #reads = new Map<string, { readonly command: ReadCommand; readonly result: Promise<ReadResult> }>()
  /** The revision of each key at its first read. */
  readonly #checks = new Map<string, Program['checks'][number]>()
  readonly #writes: Write[] = []
  readonly #writesByKey = new Map<string, Write[]>()
  /** Results that were all read at one moment, before the callback ran. */
  readonly #snapshot = new Map<string, ReadResult>()
  #hasLeftSnapshot = false
  #pendingCount = 0
  #hasEnded = false
  /** Set if two reads of one key found different revisions. */
  #isStale = false

  constructor(scope: Scope, options: RequestOptions) {
    this.#scope = scope
    this.#options = options
  }

  get hasWrites(): boolean {
    return this.#writes.length > 0
  }

  get readKeys(): Bytes[] {
    return Array.from(this.#checks.values(), ({ key }) => key)
  }

  /** The keys that were both read and written. Two transactions with such a key in common cannot both commit. */
  get updatedKeys(): Bytes[] {
    return this.readKeys.filter((key) => this.writesOf(key).length > 0)
  }

  checkScope(view: Scope): void {
    checkScope(view, this.#scope)
  }

  /** Repeats the reads of an earlier attempt atomically, in one request. */
  async prefetch(earlier: Attempt): Promise<void> {
    const reads = [...earlier.#reads]
    const commands = reads.flatMap(([, { command }]): Command[] => [['REVISION', command[1]], command])
    const response = await this.#query([], commands).catch((error: unknown) => {
      // Reads that exceed the limits of one request still work one by one.
      if (isTemporary(error)) throw error
    })
    if (response?.kind !== 'committed') return
    const replies = response.replies!
    for (const [at, [name]] of reads.entries())
      this.#snapshot.set(name, { revision: Number(replies[2 * at]), reply: replies[2 * at + 1] ?? null })
  }

  /** Runs an asynchronous call of the callback, so that `checkAwaited` knows of it. */
  async track<Result>(call: () => Promise<Result>): Promise<Result> {
    this.#checkOpen()
    this.#pendingCount++
    try {
      return await call()
    } catch (error) {
      throw withCallerStack(error)
    } finally {
      this.#pendingCount--
    }
  }

  /**
   * Reads the stored state, without the buffered writes, and adds the key to the read set. Reads are repeatable.
   * @param isGet whether the command is a `GET` of a valid key, which needs no program
   */
  async read(command: ReadCommand, isGet = false): Promise<RawReply> {
    const name = identityOfCommand(command)
    if (!this.#reads.has(name)) {
      checkCount('reads', this.#reads.size)
      const prefetched = this.#snapshot.get(name)
      this.#hasLeftSnapshot ||= prefetched === undefined
      this.#reads.set(name, { command, result: prefetched ? Promise.resolve(prefetched) : this.#fetch(command, isGet) })
    }
    const { revision, reply } = await this.#reads.get(name)!.result.catch((error: unknown) => {
      this.#reads.delete(name)
      throw error
    })
    const [, key] = command
    const first = this.#checks.get(identityOf(key))
    if (first === undefined) this.#checks.set(identityOf(key), { key, revision })
    else this.#isStale ||= first.revision !== revision
    if (reply instanceof GoKeyDbError) throw reply
    return reply
  }

  /** Buffers a write until the commit. */
  write(write: Write): void {
    this.#checkOpen()
    checkCount('writes', this.#writes.length)
    this.#writes.push(write)
    const name = identityOf(write.key)
    const earlier = this.#writesByKey.get(name)
    if (earlier === undefined) this.#writesByKey.set(name, [write])
    else earlier.push(write)
  }

  /** The buffered writes of a key, in order. */
  writesOf(key: Bytes): readonly Write[] {
    return this.#writesByKey.get(identityOf(key)) ?? []
  }

  /** Rejects all further operations. */
  end(): void {
    this.#hasEnded = true
  }

  /**
   * Waits until all values are encoded.
   * @throws {GoKeyDbError} if one is invalid, or a read is pending: the writes that follow it would miss the commit
   */
  async checkAwaited(): Promise<void> {
    if (this.#pendingCount > 0)
      throw invalidArgument(
        'the transaction',
        'returned while a read was pending; await each read. Nothing was changed'
      )
    await resolveAll(this.#writes.map(({ commands }) => commands))
  }

  /** Whether there was a moment at which all reads were current. */
  async validate(): Promise<boolean> {
    if (this.#isStale) return false
    if (this.#checks.size <= 1 || !this.#hasLeftSnapshot) return true
    return (await this.#query([...this.#checks.values()], [])).kind === 'committed'
  }

  /**
   * Applies the writes, if all reads are still current and the fences hold.
   * @returns false after a conflict
   * @throws {GoKeyDbError} if a write has failed, which rolls back the others; `lock_lost` if a fence does not hold
   */
  async commit(fences: Program['checks']): Promise<boolean> {
    // The callback must not run again if its lock is lost.
    if (this.#isStale && fences.length > 0) rejectLostFence(fences, await this.#query(fences, []))
    if (this.#isStale || (!this.hasWrites && fences.length === 0)) return this.validate()
    const { handle, database } = this.#scope
    const encoded = await resolveAll(this.#writes.map(({ commands }) => commands))
    const commands = encoded.flat()
    const checks = [...fences, ...this.#checks.values()]
    const program = { database, checks, commands, isReadOnly: !this.hasWrites }
    const plain = this.#writes.flatMap(({ operation }) => operation ?? [])
    const isSmall = checks.length + plain.length <= PLAIN_MAX.count && programLength(program) <= PLAIN_MAX.length
    if (this.hasWrites && plain.length === this.#writes.length && isSmall) {
      const done = await handle.transact({ database, checks, operations: await resolveAll(plain) }, this.#options)
      rejectLostFence(fences, done)
      return done.kind === 'committed'
    }
    const response = await handle.run(program, this.#options)
    rejectLostFence(fences, response)
    if (response.kind === 'conflict') return false
    if (response.kind === 'committed') {
      let end = 0
      for (const [at, { onCommitted }] of this.#writes.entries()) {
        end += encoded[at]!.length
        onCommitted?.(response.replies?.[end - 1])
      }
      return true
    }
    const { toError = commandError } = encoded.flatMap((each, at) => each.map(() => this.#writes[at]!))[
      response.command
    ]!
    throw toError(commands[response.command]!, response.message)
  }

  async #fetch(command: ReadCommand, isGet: boolean): Promise<ReadResult> {
    const [, key] = command
    if (isGet) {
      const found = await readKey(this.#scope, key, this.#options)
      if (found === undefined) return { revision: 0, reply: null }
      if (found.type === undefined) return { revision: found.revision, reply: found.value ?? '' }
    }
    const response = await this.#query([], [['REVISION', key], command])
    if (response.kind === 'committed')
      return { revision: Number(response.replies![0]), reply: response.replies![1] ?? null }
    // The callback may act on an error such as WRONGTYPE, so the revision that caused it belongs in the read set.
    const current = await this.#query([], [['REVISION', key]])
    const revision = current.kind === 'committed' ? Number(current.replies![0]) : 0
    const again = await this.#query([{ key, revision }], [command])
    if (again.kind === 'committed') return { revision, reply: again.replies![0] ?? null }
    this.#isStale ||= again.kind === 'conflict'
    return { revision, reply: commandError(command, response.kind === 'rolled-back' ? response.message : '') }
  }

  #query(checks: Program['checks'], commands: readonly Command[]): Promise<ProgramResponse> {
    const { handle, database } = this.#scope
    return handle.run({ database, checks, commands, isReadOnly: true }, this.#options)
  }

  #checkOpen(): void {
    if (this.#hasEnded)
      throw invalidArgument('the transaction', 'has ended; use tx only inside its callback, and await what uses it')
  }
}

function checkCount(what: string, count: number): void {
  if (count >= OPERATION_COUNT_MAX)
    throw invalidArgument('the transaction', `has more than ${OPERATION_COUNT_MAX} ${what}; divide it`)
}

export const readAfterWrite = (key: Bytes): GoKeyDbError =>
  invalidArgument(
    `the collection ${quoteKey(key)}`,
    'cannot be read after the transaction has changed it; read it first, or after the commit'
  )
