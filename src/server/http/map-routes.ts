import * as v from 'valibot'
import { nullable, optional } from 'valibot'
import { memoized } from '../../base/index.js'
import type { MapAnswer } from '../../ports/index.js'
import { route } from './declaration/route.js'
import {
  anyOf,
  described,
  flag,
  list,
  named,
  object,
  text,
  timeout,
  whole,
  wholeBetween
} from './declaration/schemas.js'
import type { Exchange } from './exchange.js'
import { readJsonHeaders, withoutCluster } from './reply.js'
import { planState } from './routes/plans.js'
import { jsonBytes } from './to-json.js'

/**
 * The longest that a request with `?after=` keeps waiting for changes once the client has half-closed the connection,
 * in ms. Such a client might still be reading, or might be gone.
 */
const HALF_CLOSED_MS_MAX = 1000

const clusterMapSchema = named(
  'ClusterMap',
  object({
    epoch: whole(),
    clusterId: text(),
    clusterName: text(),
    systemVoters: list(text()),
    replicas: nullable(whole()),
    members: list(object({ name: text(), memberId: whole(), peer: nullable(text()), leaving: flag() })),
    partitions: list(
      object({
        partition: whole(),
        id: whole(),
        buckets: object({ first: whole(), last: whole() }),
        replicas: list(text()),
        merging: flag(),
        recovery: nullable(object({ member: text(), term: whole(), empty: flag() }))
      })
    ),
    plan: nullable(
      object({ epoch: whole(), state: planState, partitions: object({ from: whole(), to: whole() }), reason: text() })
    )
  })
)

const mapChangesSchema = named(
  'MapChanges',
  object(
    {
      epoch: whole("The next request's `after`."),
      changes: nullable(
        list(
          v.pipe(
            object({ epoch: whole(), kind: text() }, 'The other fields depend on `kind`.'),
            v.metadata({ additionalProperties: true })
          )
        )
      ),
      map: nullable(clusterMapSchema)
    },
    'If the node no longer has the changes, it sends the whole map instead.'
  )
)

const epoch = wholeBetween(0, Number.MAX_SAFE_INTEGER, 'the epoch of a cluster map, a whole number')

export const mapRoutes = [
  route({
    id: 'map',
    method: 'GET',
    path: '/v1/cluster/map',
    need: 'read',
    summary: 'The cluster map, or its changes',
    fields: { after: optional(described(epoch, 'Wait for the changes after this epoch of the map.', 0)), timeout },
    answers: { 200: anyOf(clusterMapSchema, mapChangesSchema) },
    handle(exchange, { after, timeout: timeoutMs }) {
      if (after === undefined) wholeMap(exchange)
      else awaitChanges(exchange, after, timeoutMs)
    }
  })
]

const answerJson = memoized((answer: Exclude<MapAnswer, { readonly kind: 'failed' }>) =>
  jsonBytes(
    answer.kind === 'changes'
      ? { epoch: answer.epoch, changes: answer.changes, map: undefined }
      : { epoch: answer.map.epoch, changes: undefined, map: answer.map }
  )
)

/**
 * Answers with all changes after an epoch, as soon as there are any. `changes` is empty after a timeout. If the node no
 * longer has the changes, `changes` is null and `map` is the whole map; otherwise `map` is null.
 */
function awaitChanges(exchange: Exchange, after: number, timeoutMs: number): void {
  const sendAnswer = exchange.awaitAnswer((answer: MapAnswer) => {
    if (answer.kind === 'failed') exchange.fail(answer.detail)
    else exchange.succeed(answerJson(answer), readJsonHeaders)
  })
  const watch = (forMs: number): (() => void) => exchange.api.watchMap({ after, timeoutMs: forMs }, sendAnswer)
  if (!exchange.shared.lasting.enter(exchange, () => {})) return // a stopping node ends the wait itself
  let cancel = watch(timeoutMs)
  exchange.whenSettled(() => {
    cancel()
  })
  exchange.whenDisconnected(
    () => {},
    () => {
      cancel()
      cancel = watch(Math.min(timeoutMs, HALF_CLOSED_MS_MAX))
    }
  )
}

function wholeMap(exchange: Exchange): void {
  exchange.report('map', () => {
    const found = exchange.api.map()
    return found === undefined ? withoutCluster : jsonBytes(found)
  })
}
