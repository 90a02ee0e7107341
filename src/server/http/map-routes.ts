import { memoized } from '../../base/index.js'
import type { MapAnswer } from '../../ports/index.js'
import { parseQuery } from './data-routes.js'
import type { Exchange } from './exchange.js'
import { checkEpoch, checkTimeout } from './fields.js'
import { formFields } from './form.js'
import { Refusal } from './refusal.js'
import { readJsonHeaders } from './reply.js'
import { jsonBytes } from './to-json.js'

/**
 * The longest that a request with `?after=` keeps waiting for changes once the client has half-closed the connection,
 * in ms. Such a client might still be reading, or might be gone.
 */
const HALF_CLOSED_MS_MAX = 1000

const mapFields = formFields('after', 'timeout')

const answerJson = memoized((answer: Exclude<MapAnswer, { readonly kind: 'failed' }>) =>
  jsonBytes(
    answer.kind === 'changes'
      ? { epoch: answer.epoch, changes: answer.changes, map: undefined }
      : { epoch: answer.map.epoch, changes: undefined, map: answer.map }
  )
)

/**
 * `GET /v1/cluster/map`: the cluster map. With `?after=EPOCH`, the node waits until there are changes after this epoch
 * (version of the map), and then answers with all of them: `{"epoch","changes","map"}`. The client should send `epoch`
 * as the next `after`. `changes` is empty after a timeout. If the node no longer has the changes, `changes` is null and
 * `map` is the whole map; otherwise `map` is null.
 */
export function map(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, mapFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const timeoutMs = checkTimeout(fields[1], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  if (fields[0] === undefined) return wholeMap(exchange)
  const after = checkEpoch(fields[0])
  if (after instanceof Refusal) return exchange.fail(after.detail)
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
    return found === undefined ? { code: 'not_ready', reason: 'it belongs to no cluster yet' } : jsonBytes(found)
  })
}
