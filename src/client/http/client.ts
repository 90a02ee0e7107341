import { randomUUID } from 'node:crypto'
import type { ClientCertificate } from './certificate.js'
import { parseObject } from './errors.js'
import { Nodes } from './nodes.js'
import type { Answer, CallOptions, Request } from './nodes.js'
import { bufferOf, entryIn, numberIn, objectsIn, queryOf, stepJson } from './shapes.js'
import type { Bytes, Entry, Transaction, TransactionAnswer } from './shapes.js'
import { watch } from './watch.js'
import type { WatchEvent, WatchRequest } from './watch.js'

export interface ClientOptions {
  /**
   * `http://HOST:PORT` or `https://HOST:PORT` of one or more nodes of one cluster. `NODE_EXTRA_CA_CERTS` adds
   * certificates to trust.
   */
  readonly urls: readonly string[]
  /**
   * From `gokeydb token create`. By default, clients on a node's own machine need none. A function is asked before each
   * request.
   */
  readonly token?: string | (() => string) | undefined
  /** Presented to `https://` nodes. It gives the rights of the token that its CN names, unless `token` is set too. */
  readonly certificate?: ClientCertificate | undefined
  /** For how long each request is tried, in ms. Default 15 s. */
  readonly timeoutMs?: number | undefined
  /**
   * Whether writes have an idempotency key, so that they can be sent again if a node fails. Default true. The cluster
   * keeps each key for ten minutes, in 64 MiB per partition, so a program that writes thousands of times a second needs
   * false, and must handle unknown outcomes.
   */
  readonly idempotencyKeys?: boolean | undefined
}

export interface WriteOptions extends CallOptions {
  /** The transaction does no harm if it is applied twice, so it is retried without an idempotency key. */
  readonly isRepeatable?: boolean
}

/** One end of a range of keys. */
export interface Bound {
  readonly key: Bytes
  readonly isIncluded: boolean
}

export interface ScanRequest {
  readonly database: number
  readonly prefix?: Bytes | undefined
  /** The end with the smaller keys, also with `reverse`. */
  readonly lower?: Bound | undefined
  readonly upper?: Bound | undefined
  readonly reverse?: boolean
  /** `any` is faster in database 0. Default: `bytes`. */
  readonly order?: 'bytes' | 'any'
  readonly withValues: boolean
  /** The most keys of all pages together. Default: all. */
  readonly limit?: number | undefined
  /** The most keys of one page, up to 10,000. Default 1,000. */
  readonly pageKeyCount?: number
}

const PAGE_KEY_COUNT_DEFAULT = 1000
/** The longest that a node allows. A clear is not tried again, and a prefix may have many pages. */
const CLEAR_DEADLINE_MS = 60_000
const JSON_TYPE = { 'content-type': 'application/json' }
const CONFLICT = 'condition_failed'

/** A client of one cluster, over HTTP (`DESIGN.md`). Every method throws a `ClientError` if it fails. */
export class Client {
  readonly #nodes: Nodes
  readonly #usesKeys: boolean

  constructor({ urls, token, certificate, timeoutMs, idempotencyKeys = true }: ClientOptions) {
    this.#nodes = new Nodes(urls, timeoutMs, token, certificate)
    this.#usesKeys = idempotencyKeys
  }

  /** Undefined if there is no such key. */
  async get(
    database: number,
    key: Bytes,
    options?: CallOptions
  ): Promise<(Entry & { readonly value: Buffer }) | undefined> {
    const path = `/v1/kv?${queryOf([
      ['key', key],
      ['db', database]
    ])}`
    const answer = await this.#nodes.ask({ method: 'GET', path, effect: 'read', answerCodes: ['key_missing'] }, options)
    const { status, headers, body } = answer
    const expiresAtMs = headers['x-expires-at'] === undefined ? undefined : Number(headers['x-expires-at'])
    return status === 404 ? undefined : { key: bufferOf(key), value: body, revision: revisionOf(answer), expiresAtMs }
  }

  /**
   * Waits until the key is no longer at `revision`, for at most `waitMs`.
   * @returns its revision then, or 0 if it is absent
   */
  async waitForChange(
    database: number,
    key: Bytes,
    { revision, waitMs }: { readonly revision: number; readonly waitMs: number },
    options?: CallOptions
  ): Promise<number> {
    const path = `/v1/kv?${queryOf([
      ['key', key],
      ['db', database],
      ['wait', Math.ceil(waitMs) / 1000]
    ])}`
    const answer = await this.#nodes.ask(
      {
        method: 'GET',
        path,
        headers: { 'if-none-match': `"${revision}"` },
        effect: 'read',
        answerCodes: ['key_missing'],
        waitMs
      },
      options
    )
    return answer.status === 404 ? 0 : answer.status === 304 ? revision : revisionOf(answer)
  }

  /**
   * Applies all operations at once, if all checks hold. An impossible operation, such as adding to a text, is an error.
   */
  async transact(
    { database, checks = [], operations }: Transaction,
    options: WriteOptions = {}
  ): Promise<TransactionAnswer> {
    const body = JSON.stringify({ db: database, checks: checks.map(stepJson), operations: operations.map(stepJson) })
    return transactionAnswerOf(
      await this.batch(
        body,
        operations.every(({ op }) => op === 'get') ? 'read' : options.isRepeatable === true ? 'repeatable' : 'atomic',
        options
      )
    )
  }

  /**
   * `POST /v1/batch` with this JSON. A failed check is an answer, with status 412.
   * @param kind only a batch that is `atomic` can have an idempotency key
   */
  batch(body: string, kind: 'atomic' | Request['effect'], options?: CallOptions): Promise<Answer> {
    const hasKey = kind === 'atomic' && this.#usesKeys
    return this.#nodes.ask(
      {
        method: 'POST',
        path: '/v1/batch',
        body,
        answerCodes: [CONFLICT],
        headers: hasKey ? { ...JSON_TYPE, 'idempotency-key': randomUUID() } : JSON_TYPE,
        effect: hasKey ? 'repeatable' : kind === 'atomic' ? 'once' : kind
      },
      options
    )
  }

  /** The pages of a scan; none is empty. A key that exists throughout comes exactly once, also if nodes fail. */
  async *scan(request: ScanRequest, options?: CallOptions): AsyncGenerator<readonly Entry[], void> {
    const {
      database,
      prefix,
      lower,
      upper,
      reverse = false,
      order,
      withValues,
      pageKeyCount = PAGE_KEY_COUNT_DEFAULT
    } = request
    const query = queryOf([
      ['db', database],
      ['prefix', prefix],
      [lower?.isIncluded === false ? 'after' : 'from', lower?.key],
      [upper?.isIncluded === true ? 'through' : 'to', upper?.key],
      ['reverse', Number(reverse)],
      ['values', Number(withValues)],
      ['order', order]
    ])
    let left = request.limit ?? Infinity
    const limit = Math.min(left, pageKeyCount)
    let cursor: string | undefined
    while (left > 0) {
      const { body } = await this.#nodes.ask(
        {
          method: 'GET',
          path: `/v1/kv?${query}&${queryOf([
            ['limit', limit],
            ['cursor', cursor]
          ])}`,
          effect: 'read'
        },
        options
      )
      const page = parseObject(body.toString())
      const entries = objectsIn(page, 'keys').slice(0, left).map(entryIn)
      left -= entries.length
      if (entries.length > 0) yield entries
      if (typeof page?.['cursor'] !== 'string') return
      cursor = page['cursor']
    }
  }

  /**
   * Deletes the keys with a prefix, which is not atomic, or with an empty prefix the whole database.
   * @returns how many keys that were
   */
  async clear(database: number, prefix: Bytes, options?: CallOptions): Promise<number> {
    const path = `/v1/kv?${queryOf([['db', database], prefix.length === 0 ? ['all', 1] : ['prefix', prefix]])}`
    const { body } = await this.#nodes.ask(
      { method: 'DELETE', path, effect: 'once', deadlineMs: CLEAR_DEADLINE_MS },
      options
    )
    return numberIn(parseObject(body.toString()), 'deleted')
  }

  /**
   * Every change once. After a lost connection it goes on at another node, for as long as it takes. It ends when the
   * caller ends its loop.
   */
  watch(request: WatchRequest, signal?: AbortSignal): AsyncGenerator<WatchEvent, void> {
    return watch(this.#nodes, request, signal)
  }

  /** Closes all connections. Call it when no request is running. */
  close(): void {
    this.#nodes.close()
  }
}

/** A proxy that compresses may have made the tag weak (`W/"7"`). */
const revisionOf = ({ headers: { etag = '' } }: Answer): number =>
  numberIn(/"\d+"$/.test(etag) ? { ETag: Number(etag.replace(/\D/g, '')) } : {}, 'ETag')

function transactionAnswerOf({ status, body }: Answer): TransactionAnswer {
  const answer = parseObject(body.toString()) ?? {}
  const revision = numberIn(answer, 'revision')
  if (status === 412) return { kind: 'conflict', check: numberIn(answer, 'check'), revision, answer }
  return {
    kind: 'committed',
    revision,
    results: Array.isArray(answer['results']) ? objectsIn(answer, 'results') : undefined,
    answer
  }
}
