import * as v from 'valibot'
import { memoize } from '../../../base/index.ts'
import type { MapResponse } from '../../../ports/index.ts'
import { clusterMapSchema } from '../../../ports/reports/index.ts'
import { HALF_CLOSED_MS_MAX } from '../base-exchange.ts'
import { route, s, timeout } from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { readJsonHeaders, withoutCluster } from '../response/reply.ts'
import { jsonBytes } from '../response/to-json.ts'
import { admitLongLived } from '../connection/long-lived-requests.ts'

const mapChangesSchema = s.namedObject(
  'MapChanges',
  {
    epoch: s.integer("The next request's `after`."),
    changes: s.nullable(
      s.array(
        v.pipe(
          s.object({ epoch: s.integer(), kind: s.string() }, 'The other fields depend on `kind`.'),
          v.metadata({ additionalProperties: true })
        )
      )
    ),
    map: s.nullable(clusterMapSchema)
  },
  'If the node no longer has the changes, it sends the full map instead.'
)

const epoch = s.integerBetween(0, Number.MAX_SAFE_INTEGER, 'the epoch of a cluster map, an integer')

export const mapRoutes = [
  route({
    id: 'map',
    endpoint: 'GET /v1/cluster/map',
    need: 'read',
    summary: 'The cluster map, or its changes',
    fields: { after: s.optionalField(epoch, 'Wait for the changes after this epoch of the map.', 0), timeout },
    responses: { 200: s.union(clusterMapSchema, mapChangesSchema) },
    handle(exchange, { after, timeout: timeoutMs }) {
      if (after !== undefined) return awaitChanges(exchange, after, timeoutMs)
      exchange.report('map', () => {
        const found = exchange.api.map()
        return found === undefined ? withoutCluster : jsonBytes(found)
      })
    }
  })
]

const respondJson = memoize((response: Exclude<MapResponse, { readonly kind: 'failed' }>) =>
  jsonBytes(
    response.kind === 'changes'
      ? { epoch: response.epoch, changes: response.changes, map: undefined }
      : { epoch: response.map.epoch, changes: undefined, map: response.map }
  )
)

/**
 * Responds with all changes after an epoch, as soon as there are any. `changes` is empty after a timeout. If the node
 * no longer has the changes, `changes` is null and `map` is the whole map; otherwise `map` is null.
 */
function awaitChanges(exchange: Exchange, after: number, timeoutMs: number): void {
  const sendResponse = exchange.awaitSuccess<MapResponse>((found) =>
    exchange.succeed(respondJson(found), readJsonHeaders)
  )
  const watch = (forMs: number): (() => void) => exchange.api.watchMap({ after, timeoutMs: forMs }, sendResponse)
  if (!admitLongLived(exchange, () => {})) return // a stopping node ends the wait itself
  let cancel = watch(timeoutMs)
  exchange.whenSettled(() => {
    cancel()
  })
  exchange.abandonOnDisconnect(() => {
    cancel()
    cancel = watch(Math.min(timeoutMs, HALF_CLOSED_MS_MAX))
  })
}
