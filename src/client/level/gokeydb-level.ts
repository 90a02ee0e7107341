import { AbstractLevel } from 'abstract-level'
import type { AbstractDatabaseOptions } from 'abstract-level'
import { GoKeyDbError, wrongType, unchangedError } from '../database/index.ts'
import type { Operation, OperationResult } from '../database/index.ts'
import { HttpBackend } from '../http/index.ts'
import type { ConnectOptions } from '../http/index.ts'
import { bufferOf, storedKeyOf } from './keys.ts'
import { readPages, RangeIterator, buildScan } from './range-iterator.ts'
import type { RangeOptions } from './range-iterator.ts'

/** The options of `GoKeyDbLevel`: which cluster and database to use, in addition to the options of abstract-level. */
export interface GoKeyDbLevelOptions<K, V>
  extends AbstractDatabaseOptions<K, V>, Pick<ConnectOptions, 'token' | 'certificate' | 'ca'> {
  /** `http://HOST:PORT` or `https://HOST:PORT` of one or more nodes of one cluster. No others are used. */
  readonly urls: readonly string[]
  /** The timeout of each request, including retries, in ms. Default: 15,000. */
  readonly timeoutMs?: number | undefined
  /**
   * The database number, 0 to 65,535. Prefer one above 0: its iterators are faster, and so are its batches and
   * `getMany` if the cluster has several partitions.
   */
  readonly database: number
  /**
   * What happens to a batch above 128 operations or 8 MiB, which no transaction can hold. Default: `reject`. With
   * `split` it is written in parts, in order, and is not atomic: others may see a part, and after a failure the first
   * parts stay.
   */
  readonly largeBatches?: 'reject' | 'split' | undefined
}

type BatchOperation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer }

const DATABASE_MAX = 65_535
/** The most operations in one transaction, and the most bytes of its keys and values. */
const OPERATION_COUNT_MAX = 128
const TRANSACTION_BYTES_MAX = 8 * 1024 * 1024 + 64 * 1024

const MANIFEST = {
  encodings: { buffer: true },
  permanence: true,
  has: true,
  implicitSnapshots: false,
  explicitSnapshots: false,
  createIfMissing: false,
  errorIfExists: false
}

/**
 * One database of a cluster as an abstract-level database. Any number of processes may have it open. Keys have up to
 * 1,024 bytes and values up to 8 MiB. A batch is atomic, up to the size that `largeBatches` names. There are no
 * snapshots. A failure of the cluster is a `GoKeyDbError`, whose `outcome` says whether a write may have taken effect.
 */
export class GoKeyDbLevel<K = string, V = string> extends AbstractLevel<Buffer, K, V> {
  /** The number of the database. */
  readonly database: number
  readonly #backend: HttpBackend
  readonly #splits: boolean
  /** The requests in flight. `close` waits for them. */
  readonly #running = new Set<Promise<unknown>>()

  /**
   * @throws {TypeError} if `database` is not an integer from 0 to 65,535, or `largeBatches` is invalid
   * @throws {GoKeyDbError} if `urls`, `token`, `certificate` or `ca` is invalid
   */
  constructor({
    urls,
    token,
    certificate,
    timeoutMs,
    ca,
    database,
    largeBatches,
    ...options
  }: GoKeyDbLevelOptions<K, V>) {
    if (!Number.isInteger(database) || database < 0 || database > DATABASE_MAX)
      throw new TypeError(`database must be an integer from 0 to ${DATABASE_MAX}`)
    if (![undefined, 'reject', 'split'].includes(largeBatches))
      throw new TypeError("largeBatches must be 'reject' or 'split'")
    const backend = new HttpBackend({ urls, token, certificate, ca, timeoutMs })
    super(MANIFEST, options)
    this.database = database
    this.#backend = backend
    this.#splits = largeBatches === 'split'
  }

  /** Fails if the cluster cannot read the database. */
  async _open(): Promise<void> {
    await this._get(Buffer.alloc(0))
  }

  async _close(): Promise<void> {
    await Promise.allSettled(this.#running)
    await this.#backend.close()
  }

  async _get(key: Buffer): Promise<Buffer | undefined> {
    return (await this._getMany([key]))[0]
  }

  async _getMany(keys: readonly Buffer[]): Promise<Array<Buffer | undefined>> {
    return (await this.#track(this.#readAll(keys))).map(({ value, type }, at) => {
      if (type !== undefined) throw wrongType(keys[at]!, type)
      return bufferOf(value)
    })
  }

  async _has(key: Buffer): Promise<boolean> {
    return (await this._hasMany([key])).includes(true)
  }

  async _hasMany(keys: readonly Buffer[]): Promise<boolean[]> {
    return (await this.#track(this.#readAll(keys))).map(({ revision }) => revision !== undefined)
  }

  _put(key: Buffer, value: Buffer): Promise<void> {
    return this._batch([{ type: 'put', key, value }])
  }

  _del(key: Buffer): Promise<void> {
    return this._batch([{ type: 'del', key }])
  }

  _batch(batch: readonly BatchOperation[]): Promise<void> {
    const stored = batch.map((each) => ({ ...each, key: storedKeyOf(each.key) }))
    return this.#track(this.#write(this.#splits ? splitBatch(stored) : [stored]))
  }

  _iterator(options: RangeOptions): RangeIterator<this> {
    return new RangeIterator(this, options, this.#backend, this.database)
  }

  _clear(options: RangeOptions): Promise<void> {
    return this.#track(this.#deleteRange(options))
  }

  async #write(parts: ReadonlyArray<readonly BatchOperation[]>): Promise<void> {
    for (const [index, part] of parts.entries()) {
      const operations = part.map((each): Operation =>
        each.type === 'put' ? { op: 'set', key: each.key, value: each.value } : { op: 'delete', key: each.key }
      )
      try {
        await this.#backend.transact({ database: this.database, checks: [], operations })
      } catch (error) {
        if (index === 0 || !(error instanceof GoKeyDbError)) throw error
        throw new GoKeyDbError(`${index} of the batch's ${parts.length} parts were written, then: ${error.message}`, {
          code: error.code,
          outcome: 'unknown',
          cause: error
        })
      }
    }
  }

  async #readAll(keys: readonly Buffer[]): Promise<OperationResult[]> {
    const results: OperationResult[] = []
    for (let at = 0; at < keys.length; at += OPERATION_COUNT_MAX)
      results.push(...(await this.#read(keys.slice(at, at + OPERATION_COUNT_MAX))))
    return results
  }

  /** Reads keys in one transaction, or in halves if their values are too large for one response. */
  async #read(keys: readonly Buffer[]): Promise<readonly OperationResult[]> {
    try {
      const operations = keys.map((key): Operation => ({ op: 'get', key: storedKeyOf(key) }))
      const response = await this.#backend.transact({ database: this.database, checks: [], operations })
      if (response.kind === 'committed' && response.results?.length === keys.length) return response.results
      throw unchangedError('unexpected_response', 'the response to a read has no results')
    } catch (error) {
      if (!(error instanceof GoKeyDbError) || error.code !== 'operation_invalid' || keys.length === 1) throw error
      const half = keys.length >> 1
      return [...(await this.#read(keys.slice(0, half))), ...(await this.#read(keys.slice(half)))]
    }
  }

  async #deleteRange(options: RangeOptions): Promise<void> {
    const scan = buildScan(this.database, options)
    if (scan.lower === undefined && scan.upper === undefined && scan.limit === Infinity) {
      await this.#backend.clear(this.database, '')
      return
    }
    for await (const page of readPages(this.#backend, { ...scan, withValues: false }))
      await this.#write(splitBatch(page.map(({ key }) => ({ type: 'del', key: Buffer.from(key) }))))
  }

  async #track<Result>(request: Promise<Result>): Promise<Result> {
    this.#running.add(request)
    try {
      return await request
    } finally {
      this.#running.delete(request)
    }
  }
}

/** Cuts a batch into as few transactions as possible. */
function splitBatch(batch: readonly BatchOperation[]): BatchOperation[][] {
  const parts: BatchOperation[][] = []
  let partBytes = 0
  for (const operation of batch) {
    const sizeBytes = operation.key.length + (operation.type === 'put' ? operation.value.length : 0)
    const part = parts.at(-1)
    const fits =
      part !== undefined && part.length < OPERATION_COUNT_MAX && partBytes + sizeBytes <= TRANSACTION_BYTES_MAX
    if (fits) part.push(operation)
    else parts.push([operation])
    partBytes = fits ? partBytes + sizeBytes : sizeBytes
  }
  return parts
}
