import { checkAmount, checkList, checkOptions, invalidArgument, mustBe, parseExpiry, parseTtl } from '../arguments.ts'
import { parseSetExpiry } from '../atomic.ts'
import type { Command, Expiry, Operation } from '../backend.ts'
import { identityOf, quoteKey, textOf } from '../bytes.ts'
import type { Bytes } from '../bytes.ts'
import { asBytes, decodeReply, parseCommand } from '../commands.ts'
import { unchangedError } from '../errors.ts'
import { andThen } from '../maybe-promise.ts'
import type { CommandArgument, ExpiryOptions, KeyInput, Reply, SetExpiryOptions } from '../types.ts'
import { addPrefix } from '../view.ts'
import type { View } from '../view.ts'
import { readAfterWrite } from './attempt.ts'
import type { Attempt, ReadCommand, Write } from './attempt.ts'

/** What `tx.with` accepts: a view of the database, a collection or a queue. `Bound` is what it returns. */
export interface Transactional<Bound> {
  /** Called by `tx.with`; not for applications. */
  '~bind'(attempt: unknown): Bound
}

const EXPIRY = ['ttl', 'expiresAt'] as const

/**
 * The `tx` of `db.transaction` and of a queue's handler. Reads return promises, which you must await. Writes return
 * nothing: they are buffered, and applied together after the callback. An invalid argument of a write throws at once.
 */
export class Transaction<Value = string, Input = Value> {
  readonly #attempt: Attempt
  readonly #view: View<Value, unknown>

  /** @internal */
  constructor(attempt: Attempt, view: View<Value, unknown>) {
    this.#attempt = attempt
    this.#view = view
  }

  /**
   * Uses a view, a collection or a queue in this transaction: `tx.with(accounts).get('account:1')`.
   * @throws {GoKeyDbError} `invalid_argument` if it belongs to another database
   */
  with<Bound>(view: Transactional<Bound>): Bound {
    if (typeof (view as Partial<Transactional<Bound>> | undefined)?.['~bind'] !== 'function')
      throw mustBe('view', 'a view such as db.json(), a collection or a queue', view)
    return view['~bind'](this.#attempt)
  }

  /**
   * The value of a key after this transaction's own writes, or undefined if the key does not exist.
   * @throws {GoKeyDbError} `wrong_type` if the key holds a collection; `invalid_value` if this view cannot decode it
   */
  get(key: KeyInput): Promise<Value | undefined> {
    return this.#attempt.track(async () => {
      const checked = addPrefix(this.#view, 'key', key)
      const writeCount = this.#attempt.writesOf(checked).length
      const stored = await this.#applyWrites(checked, writeCount, async () => {
        const reply = await this.#attempt.read(['GET', checked], true)
        return reply === null ? undefined : asBytes(reply)
      })
      if (stored === undefined) return undefined
      // Bytes are copied, because the caller may change them.
      const value = await this.#view.encoding.decode(
        typeof stored === 'string' ? stored : new Uint8Array(stored),
        checked
      )
      if (this.#attempt.writesOf(checked).length === writeCount)
        this.#attempt.decodedValues.set(identityOf(checked), { encoding: this.#view.encoding, stored })
      return value
    })
  }

  /** Like `get` for each key, concurrently. */
  async getMany(keys: Iterable<KeyInput>): Promise<Array<Value | undefined>> {
    return Promise.all(checkList('keys', keys).map((key) => this.get(key)))
  }

  /** Whether a key exists after this transaction's own writes. */
  has(key: KeyInput): Promise<boolean> {
    return this.#attempt.track(async () => {
      const checked = addPrefix(this.#view, 'key', key)
      // Only the presence matters, so any value to which `incr` can add will do.
      const value = await this.#applyWrites(checked, this.#attempt.writesOf(checked).length, async () =>
        (await this.#attempt.read(['EXISTS', checked])) === 0 ? undefined : '0'
      )
      return value !== undefined
    })
  }

  /**
   * Sets a key, as `db.set` does. If the transaction has read the key through this view, stored fields that the schema
   * strips are kept, as in `db.update`. To drop them, delete the key first.
   */
  set(key: KeyInput, value: Input, options?: SetExpiryOptions): void {
    const checked = addPrefix(this.#view, 'key', key)
    const expiry = parseSetExpiry(checkOptions(options, EXPIRY))
    const before = this.#attempt.decodedValues.get(identityOf(checked))
    const replaced = before?.encoding === this.#view.encoding ? before.stored : undefined
    const encoded = this.#view.encoding.encode('value', value, replaced)
    const commands = andThen(encoded, (bytes): Command[] => [['SET', checked, bytes, ...expiryArguments(expiry)]])
    const operation = andThen(encoded, (bytes): Operation => ({ op: 'set', key: checked, value: bytes, expiry }))
    this.#attempt.write({ key: checked, commands, operation, apply: () => encoded })
    if (replaced === undefined) this.#attempt.decodedValues.delete(identityOf(checked))
  }

  /** Deletes a key of any type. */
  delete(key: KeyInput): void {
    const checked = addPrefix(this.#view, 'key', key)
    const operation = { op: 'delete', key: checked } as const
    this.#attempt.write({ key: checked, commands: [['DEL', checked]], operation, apply: () => undefined })
    this.#attempt.decodedValues.delete(identityOf(checked))
  }

  /** Adds to a counter, as `db.incr` does. It reads nothing, and so causes this transaction no conflict. */
  incr(key: KeyInput, by: number | bigint = 1, options?: ExpiryOptions): void {
    const checked = addPrefix(this.#view, 'key', key)
    const amount = checkAmount(by)
    const expiry = parseExpiry(checkOptions(options, EXPIRY))
    const commands: Command[] = [['INCRBY', checked, String(amount)]]
    if (expiry !== undefined) commands.unshift(['SET', checked, '0', 'NX', ...expiryArguments(expiry)])
    const apply: Write['apply'] = async (readBefore) => {
      const text = textOf((await readBefore()) ?? '0') ?? ''
      if (/^(0|-?[1-9]\d{0,18})$/.test(text)) return String(BigInt(text) + amount)
      throw unchangedError('operation_invalid', `cannot add to ${quoteKey(checked)}: its value is not an integer`)
    }
    this.#attempt.write({ key: checked, commands, apply })
  }

  /** Lets a key of any type expire `ttl` ms after the commit. */
  expire(key: KeyInput, ttl: number): void {
    const checked = addPrefix(this.#view, 'key', key)
    const command: Command = ['PEXPIRE', checked, String(parseTtl('ttl', ttl).ms)]
    this.#attempt.write({ key: checked, commands: [command], apply: (readBefore) => readBefore() })
  }

  /** Removes the expiry of a key of any type. */
  persist(key: KeyInput): void {
    const checked = addPrefix(this.#view, 'key', key)
    this.#attempt.write({ key: checked, commands: [['PERSIST', checked]], apply: (readBefore) => readBefore() })
  }

  /**
   * Adds a Redis command to the commit: `tx.command(['XADD', 'audit', '*', 'action', 'closed'])`. If it fails, nothing
   * is written. Its keys cannot be read afterwards in this transaction.
   * @throws {GoKeyDbError} `invalid_argument` for a command that only reads, and as `db.command` does
   */
  command(words: readonly CommandArgument[]): void {
    const { command, kind } = parseCommand(this.#view, words)
    if (kind === 'read') throw invalidArgument('command', 'only reads; use tx.query to get its reply')
    const [, key = '', ...rest] = command
    this.#attempt.write({ key, commands: [command] })
    // Any argument of such a command may be a key that it changes.
    if (kind === 'other') for (const other of rest) this.#attempt.write({ key: other, commands: [] })
  }

  /**
   * Runs a Redis command that reads one key: `await tx.query(['XLEN', 'audit'])`. The commit checks that key too.
   * @throws {GoKeyDbError} `invalid_argument` for any other command, or if this transaction has written the key
   */
  query(words: readonly CommandArgument[]): Promise<Reply> {
    return this.#attempt.track(async () => {
      const { command, kind } = parseCommand(this.#view, words)
      if (kind !== 'read')
        throw invalidArgument('command', 'is not known to read a single key; use tx.command to write')
      if (this.#attempt.writesOf(command[1]!).length > 0) throw readAfterWrite(command[1]!)
      return decodeReply(this.#view, await this.#attempt.read(command as ReadCommand))
    })
  }

  /** @internal Only JavaScript callers see this. */
  list(): never {
    throw invalidArgument(
      'a transaction',
      'cannot list keys, because it would not notice new ones; keep their names in a set or a sorted set, and read that'
    )
  }

  /** @internal Only JavaScript callers see this. */
  keys(): never {
    return this.list()
  }

  /** A key's value after its first `count` buffered writes. The store is read only if they depend on it. */
  async #applyWrites(
    key: Bytes,
    count: number,
    readStored: () => Promise<Bytes | undefined>
  ): Promise<Bytes | undefined> {
    if (count === 0) return readStored()
    const { apply } = this.#attempt.writesOf(key)[count - 1]!
    if (apply === undefined) throw readAfterWrite(key)
    // Recurses in a microtask, because thousands of increments would overflow the stack.
    return apply(() => Promise.resolve().then(() => this.#applyWrites(key, count - 1, readStored)))
  }
}

function expiryArguments(expiry: Expiry | 'keep' | undefined): string[] {
  if (expiry === undefined) return []
  // SET rejects the time 0, which like 1 is in the past.
  return expiry === 'keep' ? ['KEEPTTL'] : [expiry.kind === 'at' ? 'PXAT' : 'PX', String(Math.max(1, expiry.ms))]
}
