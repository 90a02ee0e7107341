import type { KvErrorDetail } from '../../../base/index.js'
import {
  KEY_BYTES_MAX,
  WATCH_TARGET_COUNT_MAX,
  type WatchEvent,
  type WatchHandle,
  type WatchReader,
  type WatchRequest,
  type WatchTarget
} from '../../../ports/index.js'
import { queryBytes } from '../data-routes.js'
import { errorObject } from '../error-status.js'
import type { Exchange } from '../exchange.js'
import { badValue, checkDatabase, checkKey, checkSwitch } from '../fields.js'
import { formFields, parseForm } from '../form.js'
import { onlyFormatProblem } from '../media.js'
import { Refusal, badRequest } from '../refusal.js'
import { CommonHeaders, answersOverloaded } from '../reply.js'
import { MANY_KEYS } from '../request-order.js'
import { AnswerStream, type StreamOwner } from './answer-stream.js'
import { changesData } from './event-data.js'

/** `X-Accel-Buffering` keeps nginx from collecting events. */
export const eventHeaders = new CommonHeaders(
  'Content-Type',
  'text/event-stream',
  'Cache-Control',
  'no-store',
  'X-Accel-Buffering',
  'no'
)
const watchFields = formFields('since', 'previous', 'latest', 'key', 'prefix', 'db')
/**
 * About 3 MiB: the most targets of the greatest length with every byte escaped, and 64 KiB for the longest position and
 * the other fields.
 */
const FORM_BYTES_MAX = WATCH_TARGET_COUNT_MAX * ('&prefix='.length + 3 * KEY_BYTES_MAX) + 64 * 1024
/** The position that asks for `reset` and the present state. */
const START = 'start'
/**
 * A comment, which clients ignore. Between `reset` and `current` no mark can come, and clients and proxies give up on a
 * silent connection.
 */
const SIGN_OF_LIFE = ': resetting\n'

/** `GET /v1/watch`: changes as server-sent events (WHATWG HTML, section 9.2). */
export function watch(exchange: Exchange, query: string): void {
  begin(exchange, queryBytes(query))
}

/** `POST /v1/watch`: the same, for more keys than a URL has room for. */
export function watchByForm(exchange: Exchange, query: string): void {
  const problem = onlyFormatProblem('form', exchange.header('content-type'), exchange.header('content-encoding'))
  if (problem !== undefined) return exchange.fail(problem.detail)
  exchange.withBody(FORM_BYTES_MAX, (body) => {
    begin(exchange, Buffer.concat([queryBytes(`${query}&`), body]))
  })
}

function begin(exchange: Exchange, form: Buffer): void {
  const lastEventId = exchange.request.headers['last-event-id']
  const request = parseWatch(form, typeof lastEventId === 'string' ? lastEventId : '')
  if (request instanceof Refusal) return exchange.fail(request.detail)
  exchange.runInOrder(MANY_KEYS, () => {
    exchange.releaseBody() // the node copies the keys, and counts them against a limit of its own
    new EventStream(exchange).start(request)
  })
}

const tooManyTargets = (found: number | 'more'): Refusal =>
  badRequest('key', `a watch has at most ${WATCH_TARGET_COUNT_MAX} keys, prefixes and databases, found ${found}`)

/** @param lastEventId wins over `since`, because an `EventSource` connects again with the URL that it began with */
function parseWatch(query: Buffer, lastEventId: string): WatchRequest | Refusal {
  const repeated: Record<string, Buffer[]> = { key: [], prefix: [], db: [] }
  // Beyond the limit a field is no longer repeatable, which stops the parser. A form has room for half a million short
  // ones.
  const fields = parseForm(
    query,
    watchFields,
    (name, value) => (repeated[name]?.push(value) ?? Infinity) <= WATCH_TARGET_COUNT_MAX
  )
  if (Object.values(repeated).some(({ length }) => length > WATCH_TARGET_COUNT_MAX)) return tooManyTargets('more')
  if (fields instanceof Refusal) return fields
  const withPrevious = checkSwitch('previous', fields[1], false)
  if (withPrevious instanceof Refusal) return withPrevious
  const latestOnly = checkSwitch('latest', fields[2], false)
  if (latestOnly instanceof Refusal) return latestOnly
  const targets = targetsOf(repeated)
  if (targets instanceof Refusal) return targets
  const since = lastEventId === '' ? fields[0]?.toString() : lastEventId
  if (since !== undefined && !/^[!-~]*$/.test(since))
    return badValue('since', 'the position of an earlier event', since)
  return { targets, since: since === '' ? undefined : since, withPrevious, latestOnly }
}

/**
 * Each key and prefix is watched in each database. Without any, the whole databases are. The keys are views of the
 * form.
 */
function targetsOf({
  key: keys = [],
  prefix: prefixes = [],
  db: dbs = []
}: Record<string, Buffer[]>): WatchTarget[] | Refusal {
  if (keys.length + prefixes.length === 0) prefixes = [Buffer.alloc(0)]
  const count = (keys.length + prefixes.length) * Math.max(1, dbs.length)
  if (count > WATCH_TARGET_COUNT_MAX) return tooManyTargets(count)
  const targets: WatchTarget[] = []
  for (const db of dbs.length === 0 ? [undefined] : dbs) {
    const database = checkDatabase(db)
    if (database instanceof Refusal) return database
    for (const given of keys) {
      const key = checkKey(given)
      if (key instanceof Refusal) return key
      targets.push({ database, kind: 'key', key })
    }
    for (const key of prefixes) targets.push({ database, kind: 'prefix', key })
  }
  return targets
}

/** One watch, from its request to its end. It does not keep the request, which would keep the whole form in memory. */
class EventStream implements WatchReader, StreamOwner {
  readonly #exchange: Exchange
  /** Undefined until the first event. Until then, an error is an ordinary answer. */
  #stream: AnswerStream | undefined
  #watch: WatchHandle | undefined
  /** The position from which the client can continue. */
  #position: string | undefined
  /** Runs only between `reset` and `current`, so that an idle watch has no timer. */
  #signsOfLife: NodeJS.Timeout | undefined

  constructor(exchange: Exchange) {
    this.#exchange = exchange
  }

  start(request: WatchRequest): void {
    const exchange = this.#exchange
    this.#position = request.since
    if (
      !exchange.shared.lasting.enter(exchange, () => {
        exchange.fail({ code: 'stopping' })
      })
    )
      return
    // A client that closes its connection in an orderly way looks as if it had only closed its sending side.
    exchange.whenDisconnected(
      () => {},
      () => {
        exchange.request.socket.destroy()
      }
    )
    const watch = exchange.api.store.watch(request, this)
    this.#watch = watch
    exchange.whenSettled(() => {
      clearInterval(this.#signsOfLife)
      watch.cancel()
    })
  }

  event(event: WatchEvent): boolean {
    const exchange = this.#exchange
    if (exchange.settled) return true
    if (event.kind === 'ended') {
      // Between `reset` and `current` the client has an incomplete state, and has to begin again.
      if (this.#stream !== undefined && this.#position !== START) this.#position = event.position ?? this.#position
      exchange.fail(event.detail)
      return true
    }
    const stream = (this.#stream ??= new AnswerStream(exchange, eventHeaders, this))
    if (event.kind === 'changes') {
      const { position } = event
      if (stream.write(changesData(event.changes), position === undefined ? '' : `id: ${position}\n`))
        this.#position = position ?? this.#position
      else exchange.fail(answersOverloaded)
    } else {
      clearInterval(this.#signsOfLife)
      if (event.kind === 'reset')
        this.#signsOfLife = setInterval(() => {
          stream.writeIfIdle(SIGN_OF_LIFE)
        }, exchange.shared.options.checkIntervalMs)
      this.#position = event.kind === 'reset' ? START : event.position
      stream.writeText(`event: ${event.kind}\nid: ${this.#position}\ndata: {"position":"${this.#position}"}\n\n`)
    }
    return exchange.settled || stream.hasRoom()
  }

  onRoom(): void {
    this.#watch?.resume()
  }

  onFail(detail: KvErrorDetail): void {
    const position = this.#position
    const data = Buffer.from(JSON.stringify({ error: errorObject(detail), position })).toString('latin1')
    this.#stream?.writeText(`event: ended\n${position === undefined ? '' : `id: ${position}\n`}data: ${data}\n\n`)
    this.#stream?.end('complete')
  }
}
