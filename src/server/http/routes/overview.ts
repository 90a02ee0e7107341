import { ELECTION_MS_MAX, withBackupAge } from '../../../health/index.ts'
import { memoize } from '../../../base/index.ts'
import { STARTING } from '../../../ports/index.ts'
import { healthSchema, overviewSchema } from '../../../ports/reports/index.ts'
import { jsonResponse, route } from '../declaration/index.ts'
import { admitEventStream, openEventStream } from '../response/event-stream.ts'
import type { Exchange } from '../exchange.ts'
import type { OverviewSnapshot } from './overview-feed.ts'
import { responsesOverloaded } from '../response/reply.ts'
import { type ResponseStream, SharedChunk } from '../response/response-stream.ts'
import { toJson } from '../response/to-json.ts'

/**
 * A non-streaming overview request waits at most this many ms for elections in progress to end. The wait needs a limit,
 * because while the coordinator changes the cluster, elections may follow each other for longer.
 */
const SETTLE_MS_MAX = ELECTION_MS_MAX + 500
/**
 * The longest that the first event waits for the other members' responses, in ms, so that a stream rarely starts with
 * an incomplete overview.
 */
const FIRST_EVENT_MS_MAX = 100
const KEEP_ALIVE_EVERY_MS = 1000

export const overviewRoutes = [
  // The status is 200 whatever the cluster's health, because a load balancer should not drop a node for another node's
  // failure.
  route({
    id: 'health',
    endpoint: 'GET /v1/health',
    need: 'read',
    summary: 'Whether the cluster is healthy',
    responses: { 200: jsonResponse('The health report, even if the cluster is unhealthy.', healthSchema) },
    handle(exchange) {
      respondOnce(exchange, ({ overview }) => toJson(withBackupAge(overview.health, exchange.shared.overviews.members)))
    }
  }),
  route({
    id: 'overview',
    endpoint: 'GET /v1/overview',
    need: 'read',
    summary: 'The cluster at a glance',
    responses: {
      200: {
        description:
          'For `Accept: text/event-stream`, one event at once and another after each change, with a comment every second in between.',
        content: { 'application/json': overviewSchema },
        items: { 'text/event-stream': overviewSchema }
      }
    },
    handle(exchange) {
      if (exchange.method === 'GET' && /\btext\/event-stream\b/i.test(exchange.header('accept') ?? ''))
        streamOverviews(exchange)
      else respondOnce(exchange, ({ json }) => json)
    }
  })
]

function respondOnce(exchange: Exchange, textOf: (snapshot: OverviewSnapshot) => string): void {
  const dueMs = performance.now() + SETTLE_MS_MAX
  exchange.abandonOnDisconnect()
  exchange.whenSettled(
    exchange.shared.overviews.subscribe((snapshot, isSettled) => {
      if (snapshot !== undefined && !isSettled && !exchange.shared.stopping && performance.now() < dueMs) return
      exchange.inTurn(() => {
        if (snapshot === undefined) exchange.fail(STARTING)
        else exchange.succeedJson(textOf(snapshot))
      })
    })
  )
}

/** Encodes a cluster overview as a server-sent event. The result is cached, so that all streams share it. */
const eventOf = memoize(({ json }: OverviewSnapshot) => new SharedChunk(Buffer.from(`data: ${json}\n\n`)))

/**
 * Streams cluster overviews to one client. A slow client misses intermediate overviews, so nothing queues up for it.
 */
function streamOverviews(exchange: Exchange): void {
  if (!admitEventStream(exchange)) return
  /** Created at the first event. Until then, a failure is sent as an ordinary error response. */
  let stream: ResponseStream | undefined
  let newest: OverviewSnapshot | undefined
  let sent: OverviewSnapshot | undefined
  let isDue = false

  function send(): void {
    if (!isDue || newest === undefined || newest === sent || exchange.settled) return
    stream ??= openEventStream(exchange, send, KEEP_ALIVE_EVERY_MS)
    if (!stream.hasCapacity()) return
    sent = newest
    if (!stream.write(eventOf(sent))) exchange.fail(responsesOverloaded)
  }

  const first = setTimeout(() => {
    isDue = true
    exchange.run(send)
  }, FIRST_EVENT_MS_MAX)
  const unsubscribe = exchange.shared.overviews.subscribe((snapshot, isSettled) => {
    newest = snapshot
    isDue ||= isSettled
    exchange.run(snapshot === undefined ? () => exchange.fail(STARTING) : send)
  })
  exchange.whenSettled(() => {
    clearTimeout(first)
    unsubscribe()
  })
}
