import { GoKeyDbError, isTemporary, onAbort, refusal } from '../database/index.js'
import type {
  Backend,
  Bytes,
  ChannelEvent,
  Member,
  Message,
  Page,
  PublishResult,
  RequestOptions,
  ScanRequest,
  StoreEvent,
  SubscribeRequest,
  Transaction,
  TransactionAnswer,
  WatchRequest
} from '../database/index.js'
import type { Answer } from './exchange.js'
import { Nodes } from './nodes.js'
import type { NodesOptions, Request } from './nodes.js'
import { errorIn, isObject, unexpectedAnswer } from './failures.js'
import type { JsonObject } from './failures.js'
import { Joiner } from './joiner.js'
import { bytesIn, bytesJson, changeIn, entryIn, numberIn, objectsIn, parseObject, queryOf } from './json.js'
import type { QueryField } from './json.js'
import { ServerEventParser } from './server-events.js'
import type { ServerEvent } from './server-events.js'

/** The longest deadline that a node allows. A clear is not retried, and a prefix may have many pages. */
const CLEAR_DEADLINE_MS = 60_000
/** A node that has missed two marks or keep-alives is frozen or isolated. */
const SILENCE_FACTOR = 2.5
/** A node sends a `mark` event on each watch at least this often. */
const MARK_MS_MAX = 10_000
/** A subscription gets a keep-alive at least this often. */
const KEEP_ALIVE_MS_MAX = 5000
/** For how long a node may wait for the others to confirm a subscription. */
const CONFIRM_MS_MAX = 2000
/** Longer parameters are sent as a body. A node takes heads of 16 KiB, and many proxies only half of that. */
const QUERY_BYTES_MAX = 4096

/**
 * Without HTTP/2, which needs https, a browser opens at most six connections to a host. Streams must leave one free, or
 * no call gets through, not even the release of the lock for which they wait.
 */
const BROWSER_STREAM_COUNT_MAX = 5
const IS_BROWSER = 'document' in globalThis || 'importScripts' in globalThis
/** The watches and subscriptions of all databases of this page. */
const browserStreams = new Set<Request>()

/**
 * The `Backend` for a remote cluster, over HTTP (`DESIGN.md`). It connects with its first request, and again after
 * `close`.
 */
export class HttpBackend implements Backend {
  /** Exposed for requests that the `Backend` interface does not cover. */
  readonly nodes: Nodes
  readonly #joiner: Joiner

  /** @throws {GoKeyDbError} if an option is wrong */
  constructor(options: NodesOptions) {
    this.nodes = new Nodes(options)
    this.#joiner = new Joiner(this.nodes)
  }

  transact(transaction: Transaction, options: RequestOptions = {}): Promise<TransactionAnswer> {
    return this.#joiner.transact(transaction, options)
  }

  async scan(request: ScanRequest, options: RequestOptions = {}): Promise<Page> {
    const { lower, upper } = request
    const query = queryOf([
      ['db', request.database],
      ['prefix', request.prefix],
      [lower?.isIncluded === false ? 'after' : 'from', lower?.key],
      [upper?.isIncluded === true ? 'through' : 'to', upper?.key],
      ['reverse', Number(request.reverse)],
      ['values', Number(request.withValues)],
      ['order', request.order],
      ['consistency', options.consistency],
      ['limit', request.limit],
      ['cursor', request.cursor]
    ])
    let page: JsonObject | undefined
    try {
      page = await this.#ask({ method: 'GET', path: `/v1/kv?${query}`, effect: 'read' }, options)
    } catch (error) {
      if (!(error instanceof GoKeyDbError) || error.code !== 'value_lost') throw error
      const behind = isObject(error.cause) ? error.cause['cursor'] : undefined
      if (typeof behind !== 'string') throw error
      return { entries: [], cursor: behind, lost: error.message }
    }
    const cursor = page?.['cursor']
    return { entries: objectsIn(page, 'keys').map(entryIn), cursor: typeof cursor === 'string' ? cursor : undefined }
  }

  async clear(database: number, prefix: Bytes, options: RequestOptions = {}): Promise<number> {
    const path = `/v1/kv?${queryOf([['db', database], prefix.length === 0 ? ['all', 1] : ['prefix', prefix]])}`
    const deadlineMs = Math.min(options.timeoutMs ?? Infinity, CLEAR_DEADLINE_MS)
    return numberIn(await this.#ask({ method: 'DELETE', path, effect: 'once', deadlineMs }, options), 'deleted')
  }

  async count(database: number, options: RequestOptions = {}): Promise<number> {
    return numberIn(
      await this.#ask({ method: 'GET', path: `/v1/databases/${database}`, effect: 'read' }, options),
      'keys'
    )
  }

  async *watch(request: WatchRequest, signal: AbortSignal): AsyncGenerator<StoreEvent, void> {
    let position = request.since
    /** The error with which the node ended the watch. The response ends after it. */
    let ending: Error | undefined
    for await (const events of this.#events(watchRequestOf(request), MARK_MS_MAX, signal)) {
      for (const { name, id, data } of events) {
        const body = parseObject(data)
        if (name === 'reset') yield { kind: 'reset' }
        else if (name === 'message')
          yield { kind: 'changes', changes: objectsIn(body, 'changes').map(changeIn), position: id }
        else if (id !== undefined && (name !== 'ended' || id !== position))
          yield { kind: name === 'current' ? 'current' : 'mark', position: id }
        position = id ?? position
        ending ??= errorIn(body)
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
    const failureIn = (answer: Answer): GoKeyDbError | undefined => {
      results = objectsIn(parseObject(answer.body), 'results').map(
        (each) => errorIn(each) ?? numberIn(each, 'receivers')
      )
      if (results.length !== messages.length) return unexpectedAnswer('its results do not match the request', 'unknown')
      const refusals = results.filter(isTemporary).filter(({ outcome }) => outcome === 'unchanged')
      return refusals.length === results.length ? refusals[0] : undefined
    }
    const headers = { 'content-type': 'application/json' }
    await this.nodes.ask(
      { method: 'POST', path: '/v1/publish/batch', headers, body, effect: 'once', failureIn },
      options
    )
    return results
  }

  async *subscribe({ channels, patterns }: SubscribeRequest, signal: AbortSignal): AsyncGenerator<ChannelEvent, void> {
    const request = streamRequestOf('/v1/subscribe', CONFIRM_MS_MAX, [
      ...channels.map((channel): QueryField => ['channel', channel]),
      ...patterns.map((pattern): QueryField => ['pattern', pattern])
    ])
    let ending: Error | undefined
    for await (const events of this.#events(request, KEEP_ALIVE_MS_MAX, signal)) {
      for (const { name, data } of events) {
        const body = parseObject(data) ?? {}
        const [channel, pattern, value] = [bytesIn(body, 'channel'), bytesIn(body, 'pattern'), bytesIn(body, 'value')]
        if (name === 'subscribed' || name === 'gap') yield { kind: name }
        else if (channel !== undefined && value !== undefined) yield { kind: 'message', channel, pattern, value }
        ending ??= errorIn(body)
      }
    }
    if (ending !== undefined) throw ending
  }

  /** The events of each chunk. @param intervalMs how often the node sends something, at least */
  async *#events(request: Request, intervalMs: number, signal: AbortSignal): AsyncGenerator<ServerEvent[], void> {
    const isCounted = IS_BROWSER && this.nodes.current.url.startsWith('http:')
    if (isCounted && browserStreams.size >= BROWSER_STREAM_COUNT_MAX)
      throw refusal(
        'client_limited',
        `a browser has connections for only ${BROWSER_STREAM_COUNT_MAX} watches and subscriptions; give one of them several keys, prefixes or channels`
      )
    if (isCounted) browserStreams.add(request)
    // `finally` does not run if the caller never resumes this generator.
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
    return (await this.nodes.members(options)).map(
      ({ name, peer, health, leaving, hasNoReplicas, zone, multiaddrs, http }) =>
        ({
          name,
          peer,
          health,
          leaving,
          ...(hasNoReplicas === true && { hasNoReplicas }),
          ...(zone !== undefined && { zone }),
          multiaddrs,
          url: http === '' ? undefined : http
        }) as Member
    )
  }

  close(): Promise<void> {
    this.nodes.close()
    return Promise.resolve()
  }

  async #ask(request: Request, options: RequestOptions): Promise<JsonObject | undefined> {
    return parseObject((await this.nodes.ask(request, options)).body)
  }
}

function watchRequestOf({ database, keys, prefixes, since, withPrevious, latestOnly }: WatchRequest): Request {
  // The response begins only with its first event, which comes at once unless the watch continues an earlier one.
  return streamRequestOf('/v1/watch', since === undefined ? 0 : MARK_MS_MAX, [
    ['db', database],
    ...keys.map((key): QueryField => ['key', key]),
    ...prefixes.map((prefix): QueryField => ['prefix', prefix]),
    ['since', since],
    ['previous', withPrevious ? 1 : undefined],
    ['latest', latestOnly ? 1 : undefined]
  ])
}

function streamRequestOf(path: string, waitMs: number, fields: readonly QueryField[]): Request {
  const form = queryOf(fields)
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
