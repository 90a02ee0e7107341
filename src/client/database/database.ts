/// <reference lib="esnext.disposable" preserve="true" />
import {
  checkAmount,
  checkDatabase,
  checkFunction,
  checkKey,
  checkList,
  checkOptions,
  checkPair,
  checkPrefix,
  invalidArgument,
  isBytes,
  mustBe,
  parseExpiry,
  parseRequestOptions,
  parseTtl
} from './arguments.ts'
import { Atomic, parseSetExpiry, wasFound } from './atomic.ts'
import { TIMEOUT_MS_DEFAULT } from './backend.ts'
import type { Backend, Member, RequestOptions, StoredEntry } from './backend.ts'
import { bytesOf, compareBytes, identityOf, joinBytes, quoteKey } from './bytes.ts'
import type { Bytes } from './bytes.ts'
import { openCollection } from './collections/collection.ts'
import { Hash } from './collections/hash.ts'
import { ListView } from './collections/list-view.ts'
import { SetView } from './collections/set-view.ts'
import { SortedSet } from './collections/sorted-set.ts'
import { runCommand } from './commands.ts'
import { BYTES, decodeTextKey, jsonEncoding, TEXT } from './encodings.ts'
import type { Schema } from './encodings.ts'
import { closedError, GoKeyDbError, isTemporary, throwToCaller, unchangedError } from './errors.ts'
import { BackendHandle } from './backend-handle.ts'
import { countKeys, decodeListed, decodeListedKey, readRange, readPage } from './listing.ts'
import { createLease, type Lease } from './group-lease.ts'
import { acquire, checkTtl, lostError } from './lock.ts'
import type { Lock, LockOptions } from './lock.ts'
import { andThen, resolveAll } from './maybe-promise.ts'
import { fetchHealth, fetchText } from './operations.ts'
import { backUp, backUpContinuously, restore } from './backups.ts'
import { Queue } from './queues/queue.ts'
import { countRequest } from './rate-limit.ts'
import type { RateLimit, RateLimitOptions } from './rate-limit.ts'
import { decodeValue, readKey, runInBatches, updateKey, writeForResult, writeKey } from './single-keys.ts'
import type { DELETE } from './single-keys.ts'
import { Subscription } from './subscription.ts'
import { linkSignals, sleep } from './time.ts'
import type { Attempt } from './transactions/attempt.ts'
import { runTransaction } from './transactions/run-transaction.ts'
import { Transaction } from './transactions/transaction.ts'
import type {
  BackupOptions,
  BackupSummary,
  CallOptions,
  CommandArgument,
  ContinuousBackup,
  ContinuousBackupOptions,
  Entry,
  EntryPage,
  ExpiryOptions,
  FenceOptions,
  Health,
  InvalidValueOptions,
  KeyInput,
  ListOptions,
  PageOptions,
  ReadOptions,
  Reply,
  RestoreOptions,
  RestoreSummary,
  SetExpiryOptions,
  SubscribeOptions,
  UpdateOptions,
  WatchOptions,
  WriteOptions
} from './types.ts'
import { addPrefix, decodeEntry, decodeSum } from './view.ts'
import type { Scope, View } from './view.ts'
import { Watch } from './watch.ts'

const CALL = ['signal', 'timeout'] as const
const READ = [...CALL, 'consistency'] as const
const WRITE = [...CALL, 'fence', 'ifAbsent', 'ifRevision'] as const
const EXPIRY = ['ttl', 'expiresAt'] as const
const EXPIRING_WRITE = [...WRITE, ...EXPIRY] as const

/** How often `watchMembers` polls, in ms. Gossip does not spread changes any faster. */
const MEMBERS_POLL_MS = 500

/**
 * A key-value store, as `open` and `connect` return it. Every call rejects with a `GoKeyDbError` if it fails. Writes
 * are retried through failures until their timeout, and applied at most once. Calls that you do not await one after the
 * other may take effect in any order.
 *
 * @typeParam Value the type of values that reads return
 * @typeParam Input the type of values that writes accept
 * @typeParam Key the form in which keys are returned
 */
export class Database<Value = string, Input = Value, Key = string> implements AsyncDisposable {
  readonly #view: View<Value, Key>

  /** @internal */
  constructor(view?: View<Value, Key>) {
    if (view?.handle === undefined) throw invalidArgument('new Database()', 'opens nothing; await open() or connect()')
    this.#view = view
  }

  /**
   * The libp2p addresses that other nodes can pass as `join`. Empty unless this is an embedded node that listens for
   * peers.
   */
  get multiaddrs(): readonly string[] {
    return this.#view.handle.backend.addresses?.multiaddrs ?? []
  }

  /** `http://HOST:PORT` or `https://HOST:PORT` of an embedded node that was given a `port`. */
  get url(): string | undefined {
    return this.#view.handle.backend.addresses?.url
  }

  /**
   * An embedded node's URL for Redis clients: `redis://HOST:PORT` or `rediss://HOST:PORT`. In a view of database N
   * above 0, it ends with `/N`. Without that suffix, a connection uses the database of the `open` option
   * `redisDatabase`.
   */
  get redisUrl(): string | undefined {
    const { handle, database } = this.#view
    const url = handle.backend.addresses?.redisUrl
    return url === undefined || database === 0 ? url : `${url}/${database}`
  }

  /**
   * A view of another database, 0 to 65,535. Database 0, the default, is spread over all partitions. Each other one
   * lies in one partition, so that its transactions are fast without tags. Views cost nothing, and are closed together.
   * @throws {GoKeyDbError} `invalid_argument`, synchronously, if the number is out of range
   */
  database(number: number): Database<Value, Input, Key> {
    return new Database({ ...this.#view, database: checkDatabase(number) })
  }

  /**
   * A view of the keys that begin with `prefix`: `db.prefix('tenant:7:').get('name')` reads `tenant:7:name`. Its calls
   * take and return keys without the prefix, and cannot reach others. That includes collections, queues, locks, watches
   * and channels. Views nest, and keep their types. End the prefix with a separator, or `tenant:7` includes `tenant:70`.
   * @throws {GoKeyDbError} `invalid_argument`, synchronously, unless `prefix` is a string that is not empty
   */
  prefix(prefix: string): Database<Value, Input, Key> {
    if (typeof prefix !== 'string') throw mustBe('prefix', 'a string', prefix)
    const whole = addPrefix(this.#view, 'prefix', checkKey('prefix', prefix)) as string
    // The keys of a lock's waiters end before an empty hash tag.
    if (/\{(\}|$)/.test(whole)) throw invalidArgument('prefix', 'must not have an empty hash tag, {}, nor end in {')
    return new Database({ ...this.#view, prefix: whole })
  }

  /** Returns a handle to the same database that reads and writes values as raw bytes. */
  bytes(): Database<Uint8Array, Uint8Array | string, Key> {
    return new Database({ ...this.#view, encoding: BYTES })
  }

  /**
   * Returns a handle to the same database that returns keys and channels as bytes instead of strings. Use it if they
   * may not be valid UTF-8. As arguments, keys can always be given as bytes.
   */
  byteKeys(): Database<Value, Input, Uint8Array> {
    return new Database({ ...this.#view, decodeKey: bytesOf })
  }

  /**
   * A view whose values are stored as JSON. Nothing checks that they are of this type. A write rejects with
   * `invalid_argument` if JSON would change the value, such as a Date, a Map, NaN or an instance of a class.
   */
  json<Json = unknown>(): Database<Json, Json, Key>
  /**
   * A view whose values are stored as JSON, and checked by a schema. A write that does not fit rejects with
   * `invalid_argument`, and a read with `invalid_value`. The `cause` has the schema's issues.
   *
   * The schema's output is stored, and parsed again at each read. A write also rejects if that would not give an equal
   * value, as with a transform that multiplies. A Date is stored as its ISO text, and read back where the schema has a
   * date, or a codec from that text; not from a number. `incr` does not use the schema.
   */
  json<JsonInput, Json>(schema: Schema<JsonInput, Json>): Database<Json, JsonInput, Key>
  json<JsonInput, Json>(schema?: Schema<JsonInput, Json>): Database<Json, JsonInput, Key> {
    return new Database({ ...this.#view, encoding: jsonEncoding(schema) })
  }

  /**
   * The value of a key, or undefined if the key does not exist.
   * @throws {GoKeyDbError} `wrong_type` if the key holds a collection; `invalid_value` if this view cannot decode the
   * value. Both also apply to `getEntry`, `getMany` and `update`
   */
  get(key: KeyInput, options?: ReadOptions): Promise<Value | undefined> {
    return this.#call('get', key, async () =>
      decodeValue(this.#view, await readKey(this.#view, addPrefix(this.#view, 'key', key), parseReadOptions(options)))
    )
  }

  /** Returns `{ key, value, revision, expiresAt }`, or undefined if the key does not exist. */
  getEntry(key: KeyInput, options?: ReadOptions): Promise<Entry<Value, Key> | undefined> {
    return this.#call('getEntry', key, async () => {
      const found = await readKey(this.#view, addPrefix(this.#view, 'key', key), parseReadOptions(options))
      return found && decodeEntry(this.#view, found)
    })
  }

  /**
   * Returns the values in the order of `keys`, with undefined for a missing key. Each key is read separately; use
   * `atomic()` for a consistent snapshot. With `onInvalid`, a value that this view cannot decode counts as missing.
   */
  getMany(keys: Iterable<KeyInput>, options?: ReadOptions & InvalidValueOptions): Promise<Array<Value | undefined>> {
    return this.#call('getMany', undefined, () => {
      const given = checkOptions(options, [...READ, 'onInvalid'])
      const checked = parseRequestOptions(given)
      return runInBatches(checkKeys(this.#view, keys), false, async (key) => {
        const found = await readKey(this.#view, key, checked)
        if (given.onInvalid === undefined || found?.value === undefined) return decodeValue(this.#view, found)
        return (await decodeListed(this.#view, found, given))?.value
      })
    })
  }

  /** Whether a key exists. */
  has(key: KeyInput, options?: ReadOptions): Promise<boolean> {
    const { handle, database } = this.#view
    return this.#call('has', key, async () => {
      const checks = [{ key: addPrefix(this.#view, 'key', key), present: true }] as const
      return (
        (await handle.transact({ database, checks, operations: [] }, parseReadOptions(options))).kind === 'committed'
      )
    })
  }

  /**
   * Sets a key to a value of up to 8 MiB. Once this resolves, the write is on the disks of a majority of its replicas.
   * @returns the key's new revision
   * @throws {GoKeyDbError} `condition_failed` if `ifAbsent` or `ifRevision` does not hold; `lock_lost` if `fence` is no
   * longer held
   */
  set(key: KeyInput, value: Input, options?: WriteOptions & SetExpiryOptions): Promise<{ readonly revision: number }> {
    const { encoding } = this.#view
    return this.#call('set', key, async () => {
      const given = checkOptions(options, EXPIRING_WRITE)
      const checked = addPrefix(this.#view, 'key', key)
      const expiry = parseSetExpiry(given)
      const encoded = encoding.encode('value', value)
      const operation = {
        op: 'set',
        key: checked,
        value: encoded instanceof Promise ? await encoded : encoded,
        expiry
      } as const
      return { revision: (await writeKey(this.#view, operation, given)).revision }
    })
  }

  /**
   * Sets any number of keys, given as pairs or as a Map. Each is written separately, so after a failure some may be
   * set; `atomic()` sets all or none. Arguments are validated before anything is written. If a key occurs twice, its
   * last value wins.
   */
  setMany(entries: Iterable<readonly [KeyInput, Input]>, options?: CallOptions & SetExpiryOptions): Promise<void> {
    const { encoding } = this.#view
    return this.#call('setMany', undefined, async () => {
      const given = checkOptions(options, [...CALL, ...EXPIRY])
      const expiry = parseSetExpiry(given)
      const pairs = checkList('entries', entries).map((pair, index) => {
        const name = `entries[${index}]`
        checkPair(name, pair, 'key and value')
        const key = addPrefix(this.#view, `${name}[0]`, pair[0])
        return andThen(encoding.encode(`${name}[1]`, pair[1]), (value) => ({ key, value }))
      })
      const lastOfEach = new Map((await resolveAll(pairs)).map((pair) => [identityOf(pair.key), pair]))
      await runInBatches([...lastOfEach.values()], true, ({ key, value }) =>
        writeKey(this.#view, { op: 'set', key, value, expiry }, given)
      )
    })
  }

  /** Deletes a key. @returns whether it existed */
  delete(key: KeyInput, options?: WriteOptions): Promise<boolean> {
    return this.#call('delete', key, async () => {
      const operation = { op: 'delete', key: addPrefix(this.#view, 'key', key) } as const
      return (await writeForResult(this.#view, operation, checkOptions(options, WRITE))).deleted === true
    })
  }

  /** Deletes any number of keys, not atomically. @returns how many of them existed */
  deleteMany(keys: Iterable<KeyInput>, options?: CallOptions): Promise<number> {
    return this.#call('deleteMany', undefined, async () => {
      const given = checkOptions(options, CALL)
      const results = await runInBatches(checkKeys(this.#view, keys), true, (key) =>
        writeForResult(this.#view, { op: 'delete', key }, given)
      )
      return results.filter(({ deleted }) => deleted).length
    })
  }

  /**
   * Adds to a counter: a signed 64-bit integer, stored in decimal. A missing key counts as 0, and only a missing key
   * gets the expiry. `by` is 1 by default, and may be negative.
   * @returns the sum, as a bigint if `by` is one
   * @throws {GoKeyDbError} `operation_invalid` if the value is not such an integer, or the sum would overflow. If `by`
   * is a number and the sum is not a safe integer, the call rejects with the outcome `committed`
   */
  incr<Amount extends number | bigint = number>(
    key: KeyInput,
    by: Amount = 1 as Amount,
    options?: WriteOptions & ExpiryOptions
  ): Promise<Amount extends bigint ? bigint : number> {
    return this.#call('incr', key, async () => {
      const given = checkOptions(options, EXPIRING_WRITE)
      const operation = {
        op: 'add',
        key: addPrefix(this.#view, 'key', key),
        by: checkAmount(by),
        expiry: parseExpiry(given)
      } as const
      const result = await writeForResult(this.#view, operation, given).catch((error: unknown) => {
        if (!(error instanceof GoKeyDbError) || error.code !== 'operation_invalid') throw error
        throw unchangedError(error.code, `cannot add to ${quoteKey(operation.key)}: ${error.message}`)
      })
      return decodeSum(result, by) as Amount extends bigint ? bigint : number
    })
  }

  /**
   * Counts a request against a fixed window that all clients share: `const { allowed, resetIn } = await
   * db.rateLimit('login:ada', { limit: 5, window: 60_000 })`. The key holds a counter, which expires with the window.
   * @throws {GoKeyDbError} `operation_invalid` or `wrong_type` if the key holds something else
   */
  rateLimit(key: KeyInput, options: RateLimitOptions): Promise<RateLimit> {
    return this.#call('rateLimit', key, () => countRequest(this.#view, addPrefix(this.#view, 'key', key), options))
  }

  /** Lets a key expire after `ttl` ms. The key keeps its revision. @returns whether the key exists */
  expire(key: KeyInput, ttl: number, options?: WriteOptions): Promise<boolean> {
    return this.#call('expire', key, async () => {
      const operation = { op: 'expire', key: addPrefix(this.#view, 'key', key), expiry: parseTtl('ttl', ttl) } as const
      return wasFound(await writeForResult(this.#view, operation, checkOptions(options, WRITE)))
    })
  }

  /** Removes a key's expiry. The key keeps its revision. @returns whether the key exists */
  persist(key: KeyInput, options?: WriteOptions): Promise<boolean> {
    return this.#call('persist', key, async () => {
      const operation = { op: 'persist', key: addPrefix(this.#view, 'key', key) } as const
      return wasFound(await writeForResult(this.#view, operation, checkOptions(options, WRITE)))
    })
  }

  /**
   * Replaces a value with the result of `change`, using optimistic concurrency (compare-and-set). If another client
   * writes the key meanwhile, `change` is called again. It gets undefined for a missing key, and returns `DELETE` to
   * delete the key. Its exceptions propagate. By default the key keeps its expiry. Stored fields that the view's schema
   * strips are kept.
   * @returns the new value as `get` would return it
   * @throws {GoKeyDbError} `contended` if others kept writing the key until the timeout; `invalid_argument` if `change`
   * returns undefined, or changes, moves or removes an array element that has such fields
   */
  update<Next extends Input | Value | typeof DELETE>(
    key: KeyInput,
    change: (value: Value | undefined) => Next | Promise<Next>,
    options?: UpdateOptions
  ): Promise<Next extends typeof DELETE ? undefined : Value> {
    const { handle, database } = this.#view
    return this.#call('update', key, async () => {
      const checked = addPrefix(this.#view, 'key', key)
      checkFunction('change', change)
      const given = checkOptions(options, [...CALL, ...EXPIRY, 'fence', 'repair'])
      if (given.repair !== undefined) checkFunction('options.repair', given.repair)
      const { signal, timeoutMs = handle.backend.timeoutMs ?? TIMEOUT_MS_DEFAULT } = parseRequestOptions(given)
      const updated = handle
        .updates()
        .enqueue({ database, keys: [checked], timeoutMs, signal }, () => updateKey(this.#view, checked, change, given))
      return updated as Promise<Next extends typeof DELETE ? undefined : Value>
    })
  }

  /**
   * Runs `body` as a serializable transaction: its writes through `tx` take effect together or not at all, and only if
   * no key that it has read, present or absent, has changed. After a conflict it runs again, so it must have no other
   * effects. An attempt may see keys from different moments; its result or exception is then discarded. The limits are
   * 10,000 reads, and 10,000 writes with 8 MiB.
   * @returns the result of `body`, whose exceptions propagate
   * @throws {GoKeyDbError} `contended` if conflicts continue until the timeout; `wrong_type` or `operation_invalid` if
   * a write fails, which undoes the others; `lock_lost` if `fence` is no longer held
   */
  transaction<Result>(
    body: (tx: Transaction<Value, Input>) => Result | Promise<Result>,
    options?: FenceOptions
  ): Promise<Result> {
    return this.#call('transaction', undefined, () => {
      checkFunction('body', body)
      return runTransaction(this.#view, (tx: Transaction<Value, Input>) => body(tx), options)
    })
  }

  /** @hidden */
  get '~scope'(): { readonly handle: object; readonly database: number; readonly prefix: string } {
    return this.#view
  }

  /** @hidden */
  '~bind'(attempt: unknown): Transaction<Value, Input> {
    const current = attempt as Attempt
    current.checkScope(this.#view)
    return new Transaction(current, this.#view)
  }

  /**
   * The hash at a key, with values of this view's type. Like every collection, it exists while it has an element, and
   * `delete` and `expire` apply to its key. Its calls reject with `wrong_type` if the key holds something else.
   */
  hash(key: KeyInput): Hash<Value, Input, Key> {
    return new Hash(openCollection(this.#view, key))
  }

  /** The sorted set at a key: see `hash`. */
  sortedSet(key: KeyInput): SortedSet<Key> {
    return new SortedSet(openCollection(this.#view, key))
  }

  /** The list at a key, with elements of this view's type: see `hash`. */
  listView(key: KeyInput): ListView<Value, Input> {
    return new ListView(openCollection(this.#view, key))
  }

  /** The set at a key: see `hash`. */
  setView(key: KeyInput): SetView<Key> {
    return new SetView(openCollection(this.#view, key))
  }

  /**
   * The job queue with this name, whose jobs have JSON data. Its keys begin with `queue:{NAME}:`, or with `queue:NAME:`
   * if the name has a hash tag. They exist while it has a job.
   * @throws {GoKeyDbError} `invalid_argument`, synchronously
   */
  queue<Data = unknown>(name: string): Queue<Data, Data, Transaction<Value, Input>>
  /** A job queue whose data is checked by a schema, as in `json`: when a job is added, and before it runs. */
  queue<DataInput, Data>(
    name: string,
    schema: Schema<DataInput, Data>
  ): Queue<Data, DataInput, Transaction<Value, Input>>
  queue<DataInput, Data>(
    name: string,
    schema?: Schema<DataInput, Data>
  ): Queue<Data, DataInput, Transaction<Value, Input>> {
    return new Queue(this.#view, name, jsonEncoding(schema))
  }

  /**
   * Runs a Redis command on keys, at most once: `await db.command(['PFADD', 'visitors', 'ada'])`. A blocking command
   * replies at once, as in `MULTI`.
   * @throws {GoKeyDbError} `wrong_type` or `operation_invalid` for an error reply; `invalid_argument` for an unknown
   * command, a script, or a command of connections or servers; in a prefix view, for all but the common commands on one key
   */
  command(command: readonly CommandArgument[], options?: CallOptions): Promise<Reply> {
    return runCommand(this.#view, command, options)
  }

  /** Begins a transaction without a callback: `await db.atomic().check(entry).set('a', '1').delete('b').commit()`. */
  atomic(): Atomic<Value, Input, Key> {
    return new Atomic(this.#view)
  }

  /**
   * The entries of a range, in the order of their keys. They are read page by page, not from a snapshot. A key that
   * exists throughout comes exactly once, also while nodes fail. Collections and queues are skipped, and so are the
   * values that this view cannot decode, which go to `onInvalid`.
   */
  list(options?: ListOptions): AsyncGenerator<Entry<Value, Key>, void> {
    const view = this.#view
    return readRange(view, options, { withValues: true, decode: (stored) => decodeListed(view, stored, options) })
  }

  /**
   * Like `list`, but only the keys, including those of collections and queues.
   * @throws {GoKeyDbError} `invalid_value` for a key that is not UTF-8, unless `onInvalid` is given
   */
  keys(options?: ListOptions): AsyncGenerator<Key, void> {
    const decode = ({ key }: StoredEntry): Key | undefined => decodeListedKey(this.#view, key, options)
    return readRange(this.#view, options, { withValues: false, decode })
  }

  /**
   * One page of `list`, with a cursor for the next one.
   * @throws {GoKeyDbError} `invalid_argument` if `cursor` is not that of a page
   */
  page(options?: PageOptions): Promise<EntryPage<Value, Key>> {
    return this.#call('page', undefined, () => readPage(this.#view, options))
  }

  /**
   * The number of keys in this database, which takes no time; a key counts for at most 2 s after it has expired. With a
   * prefix or in a prefix view, the keys that `keys` would list are counted, in a time proportional to their number.
   * @throws {GoKeyDbError} `invalid_argument` if `prefix` is given as empty or undefined
   */
  count(options?: CallOptions & { readonly prefix?: KeyInput }): Promise<number> {
    const { handle, database } = this.#view
    return this.#call('count', undefined, async () => {
      const given = checkOptions(options, [...CALL, 'prefix'])
      const checked = parseRequestOptions(given)
      if (!('prefix' in given) && this.#view.prefix === '')
        return await handle.request(checked, 'unchanged', () => handle.backend.count(database, checked))
      const prefix = 'prefix' in given ? checkKey('options.prefix', given.prefix) : ''
      return await countKeys(this.#view, addPrefix(this.#view, 'options.prefix', prefix, checkPrefix), checked)
    })
  }

  /**
   * Deletes all keys of this view, or those with a prefix. Not atomic, and not retried if an attempt may have taken
   * effect.
   * @returns the number of deleted keys
   * @throws {GoKeyDbError} `invalid_argument` if `prefix` is given as empty or undefined
   */
  clear(options?: CallOptions & { readonly prefix?: KeyInput }): Promise<number> {
    const { handle, database } = this.#view
    return this.#call('clear', undefined, () => {
      const given = checkOptions(options, [...CALL, 'prefix'])
      // A prefix that is undefined or empty by mistake must not delete everything.
      const own = 'prefix' in given ? checkKey('options.prefix', given.prefix) : ''
      const prefix = addPrefix(this.#view, 'options.prefix', own, checkPrefix)
      const checked = parseRequestOptions(given)
      const send = handle.streams().hold((given) => handle.backend.clear(database, prefix, given))
      return handle.request(checked, 'unknown', send)
    })
  }

  /** Follows the changes of keys: `for await (const { type, key, value } of db.watch({ prefix: 'user:' }))`. */
  watch(options?: WatchOptions): Watch<Value, Key> {
    return new Watch(this.#view, options)
  }

  /**
   * Sends a message of up to 8 MiB to the present subscribers of a channel, on all nodes. It is not stored. Messages
   * keep the order of the calls, also if you do not await them. Channels belong to no database.
   * @returns how many subscriptions have matched
   * @throws {GoKeyDbError} with the outcome `unknown` if it may have been delivered. It is then not sent again
   */
  publish(channel: KeyInput, value: Input, options?: CallOptions): Promise<number> {
    const { encoding, handle } = this.#view
    return this.#call('publish', channel, () => {
      const checked = parseRequestOptions(checkOptions(options, CALL))
      const name = addPrefix(this.#view, 'channel', channel)
      const message = andThen(encoding.encode('value', value), (encoded) => ({ channel: name, value: encoded }))
      return handle.publish(message, checked)
    })
  }

  /** Receives messages: `for await (const { type, channel, value } of db.subscribe({ pattern: 'news.*' }))`. */
  subscribe(options: SubscribeOptions): Subscription<Value, Key> {
    return new Subscription(this.#view, options)
  }

  /**
   * Runs `work` while no other client has the lock with this key, which may have up to 984 bytes. Waiting clients take
   * turns, and each serves its own calls in order. The lock is renewed while `work` runs, and released afterwards;
   * `lock.signal` tells `work` when it must stop.
   * @returns the result of `work`, whose exceptions propagate
   * @throws {GoKeyDbError} `lock_lost` if the lock was lost before `work` was done; `lock_busy` after `wait`;
   * `wrong_type` if the key holds data: a collection, or a value without an expiry
   */
  async lock<Result>(
    key: KeyInput,
    work: (lock: Lock) => Result | Promise<Result>,
    options?: LockOptions
  ): Promise<Result> {
    checkFunction('work', work)
    const lock = await this.acquire(key, options)
    // `release` resolves to false if the lock had been lost. If the release request itself fails, treat the lock as not
    // lost, because it had not expired according to the local clock.
    const release = (): Promise<boolean> => lock.release().catch(() => true)
    let result: Result
    try {
      result = await work(lock)
    } catch (error) {
      await release()
      throw error
    }
    if (await release()) return result
    const reason: unknown = lock.signal.reason
    if (reason instanceof GoKeyDbError && reason.code === 'lock_lost') throwToCaller(reason)
    throw lostError(lock.key, 'it was no longer held when the work was done')
  }

  /** Like `lock`, for a lock that you release yourself: `await using lock = await db.acquire('report')`. */
  acquire(key: KeyInput, options?: LockOptions): Promise<Lock> {
    return acquire(this.#view, key, options)
  }

  /**
   * Creates a lease: `await using lease = await db.lease({ ttl: 10_000 })`. The keys that it sets vanish together, at its
   * release, at `close`, or at most `ttl` ms after this process has died. `ttl` has the range and default of a lock's.
   */
  lease(options?: Pick<LockOptions, 'ttl'>): Promise<Lease<Input>> {
    return this.#call('lease', undefined, () => createLease(this.#view, checkTtl(checkOptions(options, ['ttl']).ttl)))
  }

  /** The members of the cluster, sorted by name. */
  members(options?: CallOptions): Promise<readonly Member[]> {
    const { handle } = this.#view
    return this.#call('members', undefined, async () => {
      const checked = parseRequestOptions(checkOptions(options, CALL))
      const members = await handle.request(checked, 'unchanged', () => handle.backend.members(checked))
      return members.toSorted((one, other) => compareBytes(one.name, other.name))
    })
  }

  /**
   * Yields the member list now, and within a second of each change. Ends without an error when the loop is left, the
   * signal aborts, or the database is closed.
   */
  async *watchMembers(options?: Pick<CallOptions, 'signal'>): AsyncGenerator<readonly Member[], void> {
    const { signal } = parseRequestOptions(checkOptions(options, ['signal']))
    const ended = linkSignals(signal, this.#view.handle.closing)
    try {
      for (let known: string | undefined; !ended.signal.aborted; await sleep(MEMBERS_POLL_MS, ended.signal)) {
        const members = await this.members({ signal: ended.signal }).catch((error: unknown) => {
          if (!ended.signal.aborted && (known === undefined || !isTemporary(error))) throw error
        })
        if (members === undefined || JSON.stringify(members) === known) continue
        known = JSON.stringify(members)
        yield members
      }
    } finally {
      ended.abort()
    }
  }

  /**
   * The cluster's health, with the findings of `gokeydb check`. If no node responds within the timeout, by default
   * 8,000 ms, or the embedded one has crashed, the status is `critical`.
   * @throws {GoKeyDbError} `unauthorized` or `forbidden` if a client's token may not see the cluster
   */
  health(options?: CallOptions): Promise<Health> {
    return this.#call('health', undefined, () => fetchHealth(this.#view, options))
  }

  /**
   * A node's metrics, in Prometheus' text format: those of the embedded node, or of the one that a client uses now.
   * @throws {GoKeyDbError} `unauthorized` or `forbidden` if a client's token may not see them
   */
  metrics(options?: CallOptions): Promise<string> {
    return this.#call('metrics', undefined, () => fetchText(this.#view, '/metrics', options))
  }

  /**
   * Saves all keys of all databases in a file, as `gokeydb backup` does, in a thread of its own. An older file is replaced
   * only once the new one is complete. Closing the database aborts it.
   * @throws {GoKeyDbError} `backup_failed`, with the reason; `forbidden` for a client without admin permissions;
   * `invalid_argument` in a prefix view, and in `gokeydb/client`, which uses no files
   */
  backup(path: string, options?: BackupOptions): Promise<BackupSummary>
  /**
   * Starts a continuous backup into a directory, as `gokeydb backup --every` does, and resolves at once. All instances
   * may call this: one at a time takes the points, and another follows if it stops. So they must share the directory.
   * @throws {GoKeyDbError} `backup_failed` if the directory cannot be created
   */
  backup(directory: string, options: ContinuousBackupOptions): Promise<ContinuousBackup>
  backup(path: string, options?: BackupOptions | ContinuousBackupOptions): Promise<BackupSummary | ContinuousBackup> {
    return this.#call('backup', undefined, async () =>
      options !== undefined && 'every' in Object(options)
        ? backUpContinuously(this.#view, path, options as ContinuousBackupOptions)
        : backUp(this.#view, path, options)
    )
  }

  /**
   * Restores a backup file, a chain of them, or a point of a continuous backup, as `gokeydb restore` does, in a thread of
   * its own. To fill a new cluster before its workers start, use the option `restore` of `open`.
   * @throws {GoKeyDbError} `restore_failed`, with the reason. Its outcome is `unknown` if keys may have changed
   */
  restore(path: string | readonly string[], options?: RestoreOptions): Promise<RestoreSummary> {
    return this.#call('restore', undefined, async () => restore(this.#view, path, options))
  }

  /**
   * Resolves when the database has ended, and never rejects: with undefined after `close`, or with the error of all later
   * calls if the embedded node has crashed (`crashed`) or was removed from its cluster (`closed`).
   */
  get closed(): Promise<GoKeyDbError | undefined> {
    return this.#view.handle.ended
  }

  /**
   * Moves the replicas of this embedded node to other members, removes it from the cluster permanently, and closes the
   * database. Its directory can then be deleted. Other calls work while the data moves, which may take up to 30
   * minutes. `close` ends the wait, unless `leaveOnClose` is set or the node is shared. A shared node leaves and stops
   * for all its databases.
   *
   * @throws {GoKeyDbError} `change_rejected` if too few members would remain: start the new instance first.
   * `change_unknown` if the others stop responding; the node may still leave later. `invalid_argument` after `connect`.
   * After an error, the database stays open
   */
  async leave(): Promise<void> {
    const { backend, closing } = this.#view.handle
    if (closing.aborted) throw closedError()
    if (backend.leave === undefined)
      throw unchangedError(
        'invalid_argument',
        'leave() needs a database from open(): a client is no member, so call close()'
      )
    await backend.leave().catch(throwToCaller)
    await this.close()
  }

  /**
   * Ends all watches, subscriptions and waits for locks, tells the holders of locks to stop, releases leases, and
   * waits for pending calls. Later calls, through any view, reject with `closed`.
   *
   * Unless another `open` shares it, an embedded node at once tells its cluster that it is stopping. If a partition
   * would lose its quorum, the node waits up to `tuning.stopGraceMs` for other members to take over.
   *
   * Queue workers are closed first. The database stays open for their handlers, for at most their `grace`.
   */
  close(): Promise<void> {
    return this.#view.handle.close()
  }

  /** Closes the database. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** @param key as it was given: `body` validates it */
  #call<Result>(operation: string, key: KeyInput | undefined, body: () => Promise<Result>): Promise<Result> {
    const { handle, database, prefix } = this.#view
    return handle.call(
      body,
      operation,
      database,
      prefix === '' || !(typeof key === 'string' || isBytes(key)) ? key : joinBytes(prefix, key)
    )
  }
}

/** Database 0 of a store, with text for keys and values. */
export const createDatabase = (backend: Backend): Database =>
  new Database({
    handle: new BackendHandle(backend),
    database: 0,
    prefix: '',
    encoding: TEXT,
    decodeKey: decodeTextKey
  })

const parseReadOptions = (options: ReadOptions | undefined): RequestOptions =>
  parseRequestOptions(checkOptions(options, READ))

const checkKeys = (scope: Scope, keys: Iterable<KeyInput>): Bytes[] =>
  checkList('keys', keys).map((key, index) => addPrefix(scope, `keys[${index}]`, key))
