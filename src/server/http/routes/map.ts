import * as v from 'valibot'
import { memoized } from '../../../base/index.js'
import type { MapAnswer } from '../../../ports/index.js'
import { route, s, timeout } from '../declaration/index.js'
import type { Exchange } from '../exchange.js'
import { readJsonHeaders, withoutCluster } from '../answer/reply.js'
import { planState } from './plans.js'
import { jsonBytes } from '../answer/to-json.js'

/**
 * The longest that a request with `?after=` keeps waiting for changes once the client has half-closed the connection,
 * in ms. Such a client might still be reading, or might be gone.
 */
const HALF_CLOSED_MS_MAX = 1000

const clusterMapSchema = s.namedObject('ClusterMap', {
  epoch: s.whole(),
  clusterId: s.text(),
  clusterName: s.text(),
  systemVoters: s.list(s.text()),
  replicas: s.nullable(s.whole()),
  members: s.list(
    s.object({
      name: s.text(),
      memberId: s.whole(),
      peer: s.nullable(s.text()),
      leaving: s.flag(),
      zone: s.optional(s.text()),
      preferredZone: s.optional(s.text())
    })
  ),
  partitions: s.list(
    s.object({
      partition: s.whole(),
      id: s.whole(),
      buckets: s.object({ first: s.whole(), last: s.whole() }),
      replicas: s.list(s.text()),
      merging: s.flag(),
      recovery: s.nullable(s.object({ member: s.text(), term: s.whole(), empty: s.flag() }))
    })
  ),
  plan: s.nullable(
    s.object({
      epoch: s.whole(),
      state: planState,
      partitions: s.object({ from: s.whole(), to: s.whole() }),
      reason: s.text()
    })
  )
})

const mapChangesSchema = s.namedObject(
  'MapChanges',
  {
    epoch: s.whole("The next request's `after`."),
    changes: s.nullable(
      s.list(
        v.pipe(
          s.object({ epoch: s.whole(), kind: s.text() }, 'The other fields depend on `kind`.'),
          v.metadata({ additionalProperties: true })
        )
      )
    ),
    map: s.nullable(clusterMapSchema)
  },
  'If the node no longer has the changes, it sends the full map instead.'
)

const epoch = s.wholeBetween(0, Number.MAX_SAFE_INTEGER, 'the epoch of a cluster map, an integer')

export const mapRoutes = [
  route({
    id: 'map',
    endpoint: 'GET /v1/cluster/map',
    need: 'read',
    summary: 'The cluster map, or its changes',
    fields: { after: s.optional(s.described(epoch, 'Wait for the changes after this epoch of the map.', 0)), timeout },
    answers: { 200: s.anyOf(clusterMapSchema, mapChangesSchema) },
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
 * Responds with all changes after an epoch, as soon as there are any. `changes` is empty after a timeout. If the node
 * no longer has the changes, `changes` is null and `map` is the whole map; otherwise `map` is null.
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
