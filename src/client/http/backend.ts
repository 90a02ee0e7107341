import {
  GoKeyDbError,
  isTemporary,
  onAbort,
  scopeToRequest,
  sendProgram,
  unchangedError,
  toMember
} from '../database/index.ts'
import type {
  Backend,
  Bytes,
  ChannelEvent,
  Member,
  Message,
  Page,
  Program,
  ProgramResponse,
  PublishResult,
  RequestOptions,
  ScanRequest,
  StoreEvent,
  SubscribeRequest,
  Transaction,
  TransactionResponse,
  WatchRequest
} from '../database/index.ts'
import type { BufferedResponse } from './exchange.ts'
import { NodePool } from './node-pool.ts'
import type { NodePoolOptions, Request } from './node-pool.ts'
import { parseError, isObject, unexpectedResponse } from './failures.ts'
import type { JsonObject } from './failures.ts'
import { RequestBatcher } from './request-batcher.ts'
import { bytesJson, parseEntry, readNumber, readObjects, parseObject, encodeQuery } from './json.ts'
import type { QueryField } from './json.ts'
import { ServerEventParser } from './server-events.ts'
import type { ServerEvent } from './server-events.ts'
import { IdempotencySession } from './session.ts'
import { WatchMultiplexer } from './watch-multiplexer.ts'
import { parseChannelEvent, parseStoreEvent } from './watch-stream.ts'
import type { EventParser } from './watch-stream.ts'

/**
 * The deadline of `clear`, in ms: the longest that a node allows. A clear is not retried, and deleting all keys with a
 * prefix may take many pages.
 */
const CLEAR_DEADLINE_MS = 60_000
/**
 * A stream times out after this many keep-alive intervals of silence. A node that has missed two keep-alives (for a
 * watch, `mark` events) is frozen or isolated.
 */
const SILENCE_FACTOR = 2.5
/**
 * A node sends a `mark` event (a resume position that serves as a keep-alive) on each watch at least this often, in ms.
 */
const MARK_MS_MAX = 10_000
/** A node sends a keep-alive on a subscription, or a stream of many watches, at least this often, in ms. */
const KEEP_ALIVE_MS_MAX = 5000
/** How long the receiving node may wait for the other nodes to confirm a new subscription, in ms. */
const CONFIRM_MS_MAX = 2000
/**
 * The longest query string. Longer parameters are sent as a body, because a node takes request headers of 16 KiB, and
 * many proxies only half of that.
 */
const QUERY_BYTES_MAX = 4096

/**
 * The maximum number of open event streams in a browser. Without HTTP/2, which needs https, a browser opens
 * at most six connections to a host. Streams must leave one free, or no call gets through, not even the release of the
 * lock for which they wait.
 */
const BROWSER_STREAM_COUNT_MAX = 5
const IS_BROWSER = 'document' in globalThis || 'importScripts' in globalThis
/** The open event streams of all `Database` instances in this browser page. */
const browserStreams = new Set<Request>()

/**
 * The `Backend` for a remote cluster, over HTTP (`DESIGN.md`). It connects with its first request, and again after
 * `close`.
 */
export class HttpBackend implements Backend {
  /** Exposed for requests that the `Backend` interface does not cover. */
  readonly nodes: NodePool
  readonly timeoutMs: number
  readonly #batcher: () => RequestBatcher
  readonly #watches: () => WatchMultiplexer

  /** @throws {GoKeyDbError} if an option is wrong */
  constructor(options: NodePoolOptions) {
    this.nodes = new NodePool(options)
    this.timeoutMs = this.nodes.timeoutMs
    let session = new IdempotencySession()
    this.#batcher = scopeToRequest(() => {
      if (session.isExhausted) session = new IdempotencySession()
      return new RequestBatcher(this.nodes, session)
    })
    this.#watches = scopeToRequest(
      () => new WatchMultiplexer(this.nodes, (request, signal) => this.#events(request, KEEP_ALIVE_MS_MAX, signal))
    )
  }

  transact(transaction: Transaction, options: RequestOptions = {}): Promise<TransactionResponse> {
    return this.#batcher().transact(transaction, options)
  }

  run(program: Program, options: RequestOptions = {}): Promise<ProgramResponse> {
    return sendProgram(program, () => this.#batcher().run(program, options))
  }

  async scan(request: ScanRequest, options: RequestOptions = {}): Promise<Page> {
    const { lower, upper } = request
    const query = encodeQuery([
      ['db', request.database],
      ['prefix', request.prefix],
      [lower?.isIncluded === false ? 'after' : 'from', lower?.key],
      [upper?.isIncluded === true ? 'through' : 'to', upper?.key],
      ['reverse', Number(request.reverse)],
      ['values', Number(request.withValues)],
      ['order', request.order],
      ['match', request.countsOnly && '[]'], // no key matches, and the response says how many were examined
      ['consistency', options.consistency],
      ['limit', request.limit],
      ['cursor', request.cursor]
    ])
    let page: JsonObject | undefined
    try {
      page = await this.#request({ method: 'GET', path: `/v1/kv?${query}`, effect: 'read' }, options)
    } catch (error) {
      if (!(error instanceof GoKeyDbError) || error.code !== 'value_lost') throw error
      const behind = isObject(error.cause) ? error.cause['cursor'] : undefined
      if (typeof behind !== 'string') throw error
      return { entries: [], cursor: behind, lost: error.message }
    }
    const cursor = page?.['cursor']
    return {
      entries: readObjects(page, 'keys').map(parseEntry),
      ...(request.countsOnly && { keyCount: readNumber(page, 'scanned') }),
      cursor: typeof cursor === 'string' ? cursor : undefined
    }
  }

  async clear(database: number, prefix: Bytes, options: RequestOptions = {}): Promise<number> {
    const path = `/v1/kv?${encodeQuery([['db', database], prefix.length === 0 ? ['all', 1] : ['prefix', prefix]])}`
    const deadlineMs = Math.min(options.timeoutMs ?? Infinity, CLEAR_DEADLINE_MS)
    return readNumber(await this.#request({ method: 'DELETE', path, effect: 'once', deadlineMs }, options), 'deleted')
  }

  async count(database: number, options: RequestOptions = {}): Promise<number> {
    return readNumber(
      await this.#request({ method: 'GET', path: `/v1/databases/${database}`, effect: 'read' }, options),
      'keys'
    )
  }

  watch(request: WatchRequest, signal: AbortSignal): AsyncGenerator<StoreEvent, void> {
    return this.#watches().watch(encodeQuery(buildWatchFields(request)), parseStoreEvent, signal, () =>
      this.#watchAlone(request, signal)
    )
  }

  #watchAlone(watch: WatchRequest, signal: AbortSignal): AsyncGenerator<StoreEvent, void> {
    let position = watch.since
    // The response starts with the first event, which a resumed watch may have to wait for.
    const request = buildStreamRequest('/v1/watch', position === undefined ? 0 : MARK_MS_MAX, buildWatchFields(watch))
    return this.#streamAlone(request, MARK_MS_MAX, signal, (received) => {
      if (received.name === 'ended' && received.id === position) return undefined
      position = received.id ?? position
      return parseStoreEvent(received)
    })
  }

  async *#streamAlone<Event>(
    request: Request,
    intervalMs: number,
    signal: AbortSignal,
    parse: EventParser<Event>
  ): AsyncGenerator<Event, void> {
    /** The error with which the node ended the stream. The response ends after it. */
    let ending: Error | undefined
    for await (const events of this.#events(request, intervalMs, signal)) {
      for (const received of events) {
        const event = parse(received)
        if (event !== undefined) yield event
        if (received.name === 'ended') ending = parseError(parseObject(received.data))
      }
    }
    if (ending !== undefined) throw ending
  }

  async publish(messages: readonly Message[], options: RequestOptions = {}): Promise<readonly PublishResult[]> {
    const body = JSON.stringify({
      messages: messages.map(({ channel, value }) => ({
        ...bytesJson('channel', channel),
        ...bytesJson('value', value)
      }))
    })
    let results: ReadonlyArray<number | GoKeyDbError> = []
    const findFailure = (response: BufferedResponse): GoKeyDbError | undefined => {
      results = readObjects(parseObject(response.body), 'results').map(
        (each) => parseError(each) ?? readNumber(each, 'receivers')
      )
      if (results.length !== messages.length)
        return unexpectedResponse('its results do not match the request', 'unknown')
      const rejections = results.filter(isTemporary).filter(({ outcome }) => outcome === 'unchanged')
      return rejections.length === results.length ? rejections[0] : undefined
    }
    const headers = { 'content-type': 'application/json' }
    await this.nodes.request(
      { method: 'POST', path: '/v1/publish/batch', headers, body, effect: 'once', findFailure },
      options
    )
    return results
  }

  subscribe({ channels, patterns }: SubscribeRequest, signal: AbortSignal): AsyncGenerator<ChannelEvent, void> {
    const fields = [
      ...channels.map((channel): QueryField => ['channel', channel]),
      ...patterns.map((pattern): QueryField => ['pattern', pattern])
    ]
    return this.#watches().watch(encodeQuery(fields), parseChannelEvent, signal, () => {
      const request = buildStreamRequest('/v1/subscribe', CONFIRM_MS_MAX, fields)
      return this.#streamAlone(request, KEEP_ALIVE_MS_MAX, signal, parseChannelEvent)
    })
  }

  /**
   * Streams server-sent events, in one batch per received chunk.
   * @param intervalMs the longest time for which a healthy node sends nothing
   */
  async *#events(request: Request, intervalMs: number, signal: AbortSignal): AsyncGenerator<ServerEvent[], void> {
    const isCounted = IS_BROWSER && this.nodes.current.url.startsWith('http:')
    if (isCounted && browserStreams.size >= BROWSER_STREAM_COUNT_MAX)
      throw unchangedError(
        'client_limited',
        `a browser has connections for only ${BROWSER_STREAM_COUNT_MAX} streams: one for all watches and subscriptions of a client; use fewer clients`
      )
    if (isCounted) browserStreams.add(request)
    // Also unregisters the stream on abort, because `finally` does not run if the caller never resumes this generator.
    const stop = onAbort(signal, () => browserStreams.delete(request))
    const decoder = new TextDecoder()
    const parser = new ServerEventParser()
    try {
      for await (const chunk of this.nodes.stream(request, SILENCE_FACTOR * intervalMs, signal))
        yield parser.push(decoder.decode(chunk, { stream: true }))
    } finally {
      stop()
      browserStreams.delete(request)
    }
  }

  async members(options: RequestOptions = {}): Promise<readonly Member[]> {
    return (await this.nodes.members(options)).map((report) => toMember(report as Parameters<typeof toMember>[0]))
  }

  close(): Promise<void> {
    this.nodes.close()
    return Promise.resolve()
  }

  async #request(request: Request, options: RequestOptions): Promise<JsonObject | undefined> {
    return parseObject((await this.nodes.request(request, options)).body)
  }
}

function buildWatchFields({ database, keys, prefixes, since, withPrevious, latestOnly }: WatchRequest): QueryField[] {
  return [
    ['db', database],
    ...keys.map((key): QueryField => ['key', key]),
    ...prefixes.map((prefix): QueryField => ['prefix', prefix]),
    ['since', since],
    ['previous', withPrevious ? 1 : undefined],
    ['latest', latestOnly ? 1 : undefined]
  ]
}

function buildStreamRequest(path: string, waitMs: number, fields: readonly QueryField[]): Request {
  const form = encodeQuery(fields)
  return {
    ...(form.length > QUERY_BYTES_MAX
      ? { method: 'POST', path, body: form }
      : { method: 'GET', path: `${path}?${form}` }),
    headers: { accept: 'text/event-stream', 'content-type': 'application/x-www-form-urlencoded' },
    effect: 'read',
    deadlineMs: 'none',
    waitMs
  }
}
