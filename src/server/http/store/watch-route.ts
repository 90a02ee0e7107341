import * as v from 'valibot'
import type { KvErrorDetail } from '../../../base/index.ts'
import {
  KEY_BYTES_MAX,
  WATCH_TARGET_COUNT_MAX,
  type WatchEvent,
  type WatchHandle,
  type WatchReader,
  type WatchRequest,
  type WatchTarget
} from '../../../ports/index.ts'
import { FieldReader, type Input, type Route, formRoute, route, s } from '../declaration/index.ts'
import { admitEventStream, endEventStream, eventHeaders } from '../response/event-stream.ts'
import type { Exchange } from '../exchange.ts'
import { badValue, checkKey } from '../request/fields.ts'
import { WATCH_PATH } from '../paths.ts'
import { RequestError, badRequest } from '../request/request-error.ts'
import { responsesOverloaded } from '../response/reply.ts'
import { ResponseStream, type StreamOwner } from '../response/response-stream.ts'
import { encodeChanges } from './event-data.ts'
import { base64, collectionType, expiresAt, keyInJson, optionalValue, revision } from './schemas.ts'

/**
 * The size limit of a watch request's URL-encoded parameters, about 3 MiB. That is enough for the maximum number of
 * watched keys or prefixes, each of maximum length with every byte escaped, plus 64 KiB for the resume position and the
 * other fields.
 */
const FORM_BYTES_MAX = WATCH_TARGET_COUNT_MAX * ('&prefix='.length + 3 * KEY_BYTES_MAX) + 64 * 1024
/** The special `since` value that makes a watch begin with a `reset` event and the keys' current state. */
export const START = 'start'
/**
 * A keep-alive SSE comment, which clients ignore. It is sent while a watch loads the initial state (between the `reset`
 * and `current` events), when no progress events are sent. Otherwise clients and proxies would time out the silent
 * connection.
 */
const RESET_KEEP_ALIVE = ': resetting\n'

const tooManyTargets = (found: number | 'more'): string =>
  `a watch has at most ${WATCH_TARGET_COUNT_MAX} keys, prefixes and databases, found ${found}`

const targets = <Item>(items: v.GenericSchema<Item>, description: string, example: unknown[]) =>
  s.optionalField(
    v.pipe(s.array(items), v.maxLength(WATCH_TARGET_COUNT_MAX, tooManyTargets('more'))),
    description,
    example
  )

const watchFields = {
  since: s.optional(
    s.string(
      'Continue after this position. `start`: begin with `reset` and the present state. Default: from now on.',
      START
    )
  ),
  previous: s.optional(s.boolean('Whether changes have the value before them.', true)),
  latest: s.optional(
    s.boolean(
      'A reader that falls behind gets only the newest change of each key, instead of being disconnected.',
      true
    )
  ),
  key: targets(s.bytes(), 'Keys to watch.', ['greeting', 'farewell']),
  prefix: targets(s.bytes(), 'Prefixes to watch. Without keys and prefixes, the whole database is watched.', ['gr']),
  db: targets(s.database, 'The databases in which they are watched. The default is 0.', [7])
}

const position = s.string('Where a new watch can continue.')

const changeSchema = s.namedObject('Change', {
  ...keyInJson,
  key: s.string('Empty for `cleared`.'),
  kind: s.picklist('set', 'delete', 'expired', 'cleared'),
  ...optionalValue,
  type: s.optional(collectionType),
  revision,
  expiresAt,
  previous: s.optional(s.string('The value before, with `previous=1`.')),
  previousEncoding: base64('previous'),
  previousOmitted: s.optional(
    s.boolean('The key existed, but it was a collection, or the event has no space for its value.')
  ),
  buckets: s.optional(
    s.object(
      { first: s.integer(), last: s.integer() },
      'For `cleared` in database 0: the hash buckets whose keys are gone. Each partition reports its own.'
    )
  ),
  db: s.optionalField(s.database, 'Absent for database 0.')
})

export const eventDataSchema = s.namedUnion(
  'EventData',
  s.object({ changes: s.array(changeSchema) }, 'Of an event without a name: one transaction.'),
  s.object({ position }, 'Of `mark`, `reset` and `current`.'),
  s.object({ error: s.errorDetailSchema, position: s.optional(position) }, 'Of `ended`.')
)

const watchResponses = {
  200: { description: 'Events, until one side ends the watch.', items: { 'text/event-stream': eventDataSchema } }
}

/** The watch routes, which stream changes of keys as server-sent events (WHATWG HTML, section 9.2). */
export const watchRoutes: Route[] = [
  route({
    id: 'watch',
    endpoint: `GET ${WATCH_PATH}`,
    hasHead: false,
    need: 'read',
    summary: 'Follow changes',
    description:
      'Server-sent events. One without a name has the changes of a transaction. `mark`: everything up to this position was sent. ' +
      '`reset`: forget everything; the present state follows, and then `current`. `ended`: the last event, with the reason. `id` is the position.',
    fields: watchFields,
    headers: { 'Last-Event-ID': s.optional(s.string('Like `since`, and wins over it.', START)) },
    responses: watchResponses,
    handle: begin
  }),
  formRoute({
    id: 'watchByForm',
    endpoint: `POST ${WATCH_PATH}`,
    need: 'read',
    summary: 'Follow changes of more keys than a URL has space for',
    fields: watchFields,
    example: { key: ['greeting'] },
    sizeBytesMax: FORM_BYTES_MAX,
    responses: watchResponses,
    handle: begin
  })
]

function begin(exchange: Exchange, input: Input<typeof watchFields>): void {
  const lastEventId = exchange.request.headers['last-event-id']
  const request = parseWatchRequest(input, typeof lastEventId === 'string' ? lastEventId : '')
  if (request instanceof RequestError) return exchange.fail(request.detail)
  exchange.runInOrder(() => {
    exchange.releaseBody() // the node copies the keys, and counts them against a limit of its own
    new WatchEventStream(exchange).start(request)
  })
}

const queryReader = new FieldReader(watchFields)

/** Parses the parameters of a multiplexed watch. It has one database, so that its length limits its cost. */
export function parseWatchQuery(query: string): WatchRequest | RequestError {
  const input = queryReader.parse(Buffer.from(query))
  if (input instanceof RequestError) return input
  return (input.db?.length ?? 1) > 1
    ? badRequest('db', 'comes twice; open a watch for each')
    : parseWatchRequest(input, '')
}

/**
 * @param lastEventId the `Last-Event-ID` header. It overrides `since`, because an `EventSource` reconnects with its
 * original URL
 */
function parseWatchRequest(input: Input<typeof watchFields>, lastEventId: string): WatchRequest | RequestError {
  const { previous: withPrevious = false, latest: latestOnly = false } = input
  const targets = parseTargets(input)
  if (targets instanceof RequestError) return targets
  const since = lastEventId === '' ? input.since : lastEventId
  if (since !== undefined && !/^[!-~]*$/.test(since))
    return badValue('since', 'the position of an earlier event', since)
  return { targets, since: since === '' ? undefined : since, withPrevious, latestOnly }
}

/**
 * Builds a watch target for each key and prefix in each database. With no key or prefix, whole databases are watched.
 * The keys are not copied: they are views of the request's form buffer.
 */
function parseTargets({
  key: keys = [],
  prefix: prefixes = [],
  db: databases = [0]
}: Input<typeof watchFields>): WatchTarget[] | RequestError {
  if (keys.length + prefixes.length === 0) prefixes = [Buffer.alloc(0)]
  const count = (keys.length + prefixes.length) * databases.length
  if (count > WATCH_TARGET_COUNT_MAX) return badRequest('key', tooManyTargets(count))
  const targets: WatchTarget[] = []
  for (const database of databases) {
    for (const given of keys) {
      const key = checkKey(given)
      if (key instanceof RequestError) return key
      targets.push({ database, kind: 'key', key })
    }
    for (const key of prefixes) targets.push({ database, kind: 'prefix', key })
  }
  return targets
}

/**
 * Streams the events of one watch to an HTTP client. It keeps no reference to the parsed watch request, because that
 * would keep the request's whole query string or body in memory.
 */
class WatchEventStream implements WatchReader, StreamOwner {
  readonly #exchange: Exchange
  /** The event stream, created at the first event. Until then, a failure is sent as an ordinary error response. */
  #stream: ResponseStream | undefined
  #watch: WatchHandle | undefined
  /** The watch position from which the client can resume if this stream ends. */
  #position: string | undefined
  /** Sends `RESET_KEEP_ALIVE`. It runs only during a reset, so that an idle watch has no timer. */
  #keepAliveTimer: NodeJS.Timeout | undefined

  constructor(exchange: Exchange) {
    this.#exchange = exchange
  }

  start(request: WatchRequest): void {
    const exchange = this.#exchange
    this.#position = request.since
    if (!admitEventStream(exchange)) return
    const watch = exchange.api.store.watch(request, this)
    this.#watch = watch
    exchange.whenSettled(() => {
      clearInterval(this.#keepAliveTimer)
      watch.cancel()
    })
  }

  event(event: WatchEvent): boolean {
    const exchange = this.#exchange
    if (exchange.settled) return true
    if (event.kind === 'ended') {
      // If the watch ends while the initial state is being sent (between the `reset` and `current` events), the
      // position stays `START`. The client's state is incomplete, so it has to start over.
      if (this.#stream !== undefined && this.#position !== START) this.#position = event.position ?? this.#position
      exchange.fail(event.detail)
      return true
    }
    const stream = (this.#stream ??= new ResponseStream(exchange, eventHeaders, this))
    if (event.kind === 'changes') {
      const { position } = event
      if (stream.write(encodeChanges(event.changes), position === undefined ? '' : `id: ${position}\n`))
        this.#position = position ?? this.#position
      else exchange.fail(responsesOverloaded)
    } else {
      clearInterval(this.#keepAliveTimer)
      if (event.kind === 'reset')
        this.#keepAliveTimer = setInterval(() => {
          stream.writeIfIdle(RESET_KEEP_ALIVE)
        }, exchange.shared.options.checkIntervalMs)
      this.#position = event.kind === 'reset' ? START : event.position
      stream.writeText(`event: ${event.kind}\nid: ${this.#position}\ndata: {"position":"${this.#position}"}\n\n`)
    }
    return exchange.settled || stream.hasCapacity()
  }

  onDrain(): void {
    this.#watch?.resume()
  }

  onFail(detail: KvErrorDetail): void {
    endEventStream(this.#stream, detail, this.#position)
  }
}
