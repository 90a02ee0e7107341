import type { KvErrorDetail } from '../../../base/index.js'
import { ELECTION_MS_MAX } from '../../../overview/index.js'
import { jsonAnswer, route, s } from '../declaration/index.js'
import { KEEP_ALIVE, admitEventStream, endEventStream, eventHeaders } from '../answer/event-stream.js'
import type { Exchange } from '../exchange.js'
import type { Edition } from './overview-feed.js'
import { answersOverloaded } from '../answer/reply.js'
import { relayedSchema } from './members.js'
import { planState } from './plans.js'
import { scrubFields, zones } from './status.js'
import { AnswerStream, Piece, type StreamOwner } from '../answer/answer-stream.js'
import { toJson } from '../answer/to-json.js'

const STARTING: KvErrorDetail = { code: 'not_ready', reason: 'it is still starting' }
/**
 * A single response waits at most this many ms for a settled evaluation. During a plan, one election may follow the
 * other for longer.
 */
const SETTLE_MS_MAX = ELECTION_MS_MAX + 500
/**
 * The first event waits at most this many ms for a settled evaluation, so that a stream rarely begins with one that
 * lacks the members' responses.
 */
const FIRST_EVENT_MS_MAX = 100
const KEEP_ALIVE_EVERY_MS = 1000

const healthSchema = s.namedObject('Health', {
  status: s.oneOfWords('ok', 'warning', 'critical'),
  summary: s.text('One line for people.'),
  findings: s.list(
    s.object({
      code: s.text('Stable; docs/how-to/health-checks.md lists them.'),
      severity: s.oneOfWords('warning', 'critical'),
      what: s.text('What is wrong.'),
      next: s.text('What happens next, or what to do.')
    }),
    'The worst first.'
  )
})

/** `src/overview/overview.ts` explains each field. */
const overviewSchema = s.namedObject('Overview', {
  node: s.text('The node that responds.'),
  version: s.text(),
  clusterName: s.text(),
  epoch: s.whole(),
  failureTolerance: s.nullable(s.whole('How many more nodes can fail.')),
  zones,
  preferredZone: s.optional(s.text('Where the masters are kept.')),
  health: healthSchema,
  members: s.list(
    s.object({
      name: s.text(),
      health: s.oneOfWords('alive', 'suspect', 'dead', 'left', 'unknown'),
      http: s.text(),
      self: s.flag(),
      leaving: s.flag(),
      revoked: s.flag(),
      relayed: relayedSchema,
      zone: s.optional(s.text()),
      replicaTransfer: s.optional(
        s.object({ done: s.whole(), total: s.whole() }, 'In partitions, while it gets replicas.')
      ),
      scrub: s.optional(s.object(scrubFields, 'If it has responded. The age is in whole minutes.')),
      replicas: s.whole(),
      masters: s.whole()
    })
  ),
  withoutReplicas: s.optional(s.list(s.text(), 'The names of the members without replicas, if there are any.')),
  partitions: s.list(
    s.object({
      partition: s.whole(),
      id: s.whole(),
      buckets: s.object({ first: s.whole(), last: s.whole() }),
      master: s.nullable(s.text()),
      slaves: s.list(s.text()),
      arriving: s.list(s.text(), 'Members that are to get a replica, and do not have all of it yet.'),
      term: s.nullable(s.whole())
    })
  ),
  plan: s.nullable(s.object({ state: planState, from: s.whole(), to: s.whole() }))
})

export const overviewRoutes = [
  // The status is 200 whatever the cluster's health, because a load balancer should not drop a node for another node's
  // failure.
  route({
    id: 'health',
    endpoint: 'GET /v1/health',
    need: 'read',
    summary: 'Whether the cluster is healthy',
    answers: { 200: jsonAnswer('The health report, even if the cluster is unhealthy.', healthSchema) },
    handle(exchange) {
      answerOnce(exchange, ({ overview }) => toJson(overview.health))
    }
  }),
  route({
    id: 'overview',
    endpoint: 'GET /v1/overview',
    need: 'read',
    summary: 'The cluster at a glance',
    answers: {
      200: {
        description:
          'For `Accept: text/event-stream`, one event at once and another after each change, with a comment every second in between.',
        content: { 'application/json': overviewSchema },
        items: { 'text/event-stream': overviewSchema }
      }
    },
    handle(exchange) {
      if (exchange.method === 'GET' && /\btext\/event-stream\b/i.test(exchange.header('accept') ?? ''))
        new OverviewStream(exchange).start()
      else answerOnce(exchange, ({ json }) => json)
    }
  })
]

function answerOnce(exchange: Exchange, textOf: (edition: Edition) => string): void {
  const dueMs = performance.now() + SETTLE_MS_MAX
  exchange.whenDisconnected(
    () => {},
    () => {}
  )
  exchange.whenSettled(
    exchange.shared.overviews.subscribe((edition, isSettled) => {
      if (edition !== undefined && !isSettled && !exchange.shared.stopping && performance.now() < dueMs) return
      exchange.inTurn(() => {
        if (edition === undefined) exchange.fail(STARTING)
        else exchange.succeedJson(textOf(edition))
      })
    })
  )
}

const events = new WeakMap<Edition, Piece>()

/** An overview snapshot as an event, encoded once for all streams. */
function eventOf(edition: Edition): Piece {
  const event = events.get(edition) ?? new Piece(Buffer.from(`data: ${edition.json}\n\n`))
  events.set(edition, event)
  return event
}

/** Streams overviews to one client. A slow client skips snapshots, so nothing queues up for it. */
class OverviewStream implements StreamOwner {
  readonly #exchange: Exchange
  /** Undefined until the first event. Until then, an error is an ordinary response. */
  #stream: AnswerStream | undefined
  #newest: Edition | undefined
  #sent: Edition | undefined

  constructor(exchange: Exchange) {
    this.#exchange = exchange
  }

  start(): void {
    const exchange = this.#exchange
    if (!admitEventStream(exchange)) return
    let isDue = false
    const first = setTimeout(() => {
      isDue = true
      exchange.run(() => {
        this.#send()
      })
    }, FIRST_EVENT_MS_MAX)
    const keepAlive = setInterval(() => {
      this.#stream?.writeIfIdle(KEEP_ALIVE)
    }, KEEP_ALIVE_EVERY_MS)
    const unsubscribe = exchange.shared.overviews.subscribe((edition, isSettled) => {
      this.#newest = edition
      isDue ||= isSettled
      exchange.run(() => {
        if (edition === undefined) exchange.fail(STARTING)
        else if (isDue) this.#send()
      })
    })
    exchange.whenSettled(() => {
      clearTimeout(first)
      clearInterval(keepAlive)
      unsubscribe()
    })
  }

  onDrain(): void {
    this.#send()
  }

  onFail(detail: KvErrorDetail): void {
    endEventStream(this.#stream, detail)
  }

  #send(): void {
    const edition = this.#newest
    if (edition === undefined || edition === this.#sent || this.#exchange.settled) return
    const stream = (this.#stream ??= new AnswerStream(this.#exchange, eventHeaders, this))
    if (!stream.hasCapacity()) return
    this.#sent = edition
    if (!stream.write(eventOf(edition))) this.#exchange.fail(answersOverloaded)
  }
}
