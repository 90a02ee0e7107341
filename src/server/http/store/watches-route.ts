/** `/v1/watches`: many watches and subscriptions on one connection (`../DESIGN.md`, "Multiplexed watches"). */
import * as v from 'valibot'
import { WATCH_UPDATE_BYTES_MAX } from '../../../../protocols/cluster/index.ts'
import { type Route, route, s } from '../declaration/index.ts'
import { WATCHES_PATH } from '../paths.ts'
import { subscriptionDataSchema } from '../pubsub/subscribe-routes.ts'
import { parseJson } from '../request/json-body.ts'
import { validateFormat } from '../request/media.ts'
import { RequestError, badRequest } from '../request/request-error.ts'
import type { HttpShared } from '../shared.ts'
import { MultiplexedWatchStream, peerOfStream } from './multiplexed-watch-stream.ts'
import type { WatchUpdate } from './watch-update.ts'
import { eventDataSchema } from './watch-route.ts'

/** The most watches that one update opens, so that it holds up other clients for a few ms at most. */
const OPEN_COUNT_MAX = 128

const count = s.integerBetween(0, Number.MAX_SAFE_INTEGER)
const watch = s.described(count, 'The number of a watch, which the client chooses.')
const credit = s.described(count, 'The watch pauses once the sizes of its events add up to all its credits.')
const query = s.string('The parameters of `GET /v1/watch`, with one `db` at most, or those of `GET /v1/subscribe`.')

const updateSchema = v.strictObject({
  stream: s.string('From the event `opened`.'),
  sequence: s.described(count, '1 for the first update, then one more for each, and the same for a retry.'),
  open: s.optional(v.pipe(s.array(v.strictObject({ watch, query, credit })), v.maxLength(OPEN_COUNT_MAX)), []),
  grant: s.optional(s.array(v.strictObject({ watch, credit })), []),
  close: s.optional(s.array(watch), [])
})
const example = { stream: 'from-opened', sequence: 1, open: [{ watch: 1, query: 'key=greeting', credit: 65_536 }] }

const streamEventSchema = s.union(
  eventDataSchema,
  subscriptionDataSchema,
  s.object({ stream: s.string() }, 'Of `opened`.'),
  s.object({ sequence: s.integer() }, 'Of `updated`.')
)

export const watchesRoutes: Route[] = [
  route({
    id: 'openWatches',
    endpoint: `GET ${WATCHES_PATH}`,
    hasHead: false,
    need: 'read',
    summary: 'Open a stream for many watches and subscriptions',
    description:
      'Server-sent events. The first, `opened`, names the stream. Those of a watch are as in `GET /v1/watch` or `GET /v1/subscribe`, but their `id` is `WATCH SIZE POSITION`.',
    fields: {},
    responses: {
      200: { description: 'Events, until one side ends the stream.', items: { 'text/event-stream': streamEventSchema } }
    },
    handle(exchange) {
      exchange.runInOrder(() => MultiplexedWatchStream.open(exchange))
    }
  }),
  {
    id: 'updateWatches',
    endpoint: `POST ${WATCHES_PATH}`,
    need: 'read',
    summary: 'Open, close or grant credit to the watches of a stream, through any node',
    body: { content: { 'application/json': s.described(updateSchema, undefined, example) } },
    responses: {
      200: s.object({ applied: s.boolean('If false, repeat the update until the stream confirms it with `updated`.') })
    },
    serve(exchange) {
      const error = validateFormat('json', exchange)
      if (error !== undefined) return exchange.fail(error.detail)
      exchange.withBody(WATCH_UPDATE_BYTES_MAX, (body) => {
        const update = parseUpdate(body)
        if (update instanceof RequestError) return exchange.fail(update.detail)
        const respond = (applied: boolean): void => exchange.succeedJson(JSON.stringify({ applied }))
        const stream = exchange.shared.watchStreams.get(update.stream)
        const peer = stream === undefined ? peerOfStream(update.stream) : undefined
        if (peer === undefined) return respond(stream?.apply(update) === true)
        exchange.api.forwardWatchUpdate(
          peer,
          body,
          exchange.awaitResponse((failure) => (failure === undefined ? respond(false) : exchange.fail(failure)))
        )
      })
    }
  }
]

/** Applies an update that another node has received. */
export function applyForwardedUpdate({ watchStreams }: HttpShared, body: Uint8Array): void {
  const update = parseUpdate(Buffer.from(body))
  if (!(update instanceof RequestError)) watchStreams.get(update.stream)?.apply(update)
}

function parseUpdate(body: Buffer): WatchUpdate | RequestError {
  const json = parseJson(body)
  if (json instanceof RequestError) return json
  const result = v.safeParse(updateSchema, json, {
    abortEarly: true,
    message: 'is absent, unknown, too long or no object'
  })
  return result.success ? result.output : badRequest(v.getDotPath(result.issues[0]) ?? 'body', result.issues[0].message)
}
