import { isUtf8 } from 'node:buffer'
import { nullable, optional } from 'valibot'
import type { ActiveKey, Activity } from '../../overview/index.js'
import type { ActivityReport, PlacedKey } from '../../ports/index.js'
import { route } from './declaration/route.js'
import { list, number, object, text, whole } from './declaration/schemas.js'
import { toJson } from './to-json.js'

const KEY_COUNT_MAX = 20

const latency = nullable(object({ p50: number(), p99: number() }, 'In ms.'))
const rates = object(
  {
    readsPerSecond: number(),
    writesPerSecond: number(),
    failuresPerSecond: number(),
    readMs: latency,
    writeMs: latency
  },
  'Of the last few seconds.'
)
const activeKey = {
  db: whole(),
  key: text(),
  keyEncoding: optional(text('`base64` if the key is not UTF-8.')),
  partition: whole()
}

const activitySchema = object({
  total: rates,
  nodes: list(
    object({ name: text(), rates: nullable(rates) }),
    'By the node that the clients asked. A member that did not answer has no rates.'
  ),
  windowSeconds: whole('The time that the lists cover.'),
  hotKeys: list(
    object({ ...activeKey, perSecond: number() }),
    'Estimated from a sample. Only keys that the token may read.'
  ),
  slowKeys: list(
    object({ ...activeKey, kind: text('`read` or `write`.'), ms: number(), node: text(), agoSeconds: whole() }),
    'Only keys that the token may read.'
  ),
  hotPartitions: list(object({ partition: whole(), perSecond: number() })),
  slowPartitions: list(object({ partition: whole(), meanMs: number(), maxMs: number() }))
})

export const activityRoutes = [
  route({
    id: 'activity',
    method: 'GET',
    path: '/v1/activity',
    need: 'read',
    summary: 'What clients ask of the whole cluster: rates, latencies, and the hottest and slowest keys and partitions',
    answers: { 200: activitySchema },
    handle(exchange) {
      // `exchange.api` leaves out the keys that this client may not read.
      exchange.api.activity(
        exchange.awaitAnswer((report) => {
          if (report === undefined) exchange.fail({ code: 'not_ready', reason: 'it has not found its cluster yet' })
          else exchange.succeedJson(toJson(shown(report)))
        })
      )
    }
  })
]

const shown = (report: ActivityReport): Activity => ({
  ...report,
  hotKeys: report.hotKeys.slice(0, KEY_COUNT_MAX).map(withText),
  slowKeys: report.slowKeys.slice(0, KEY_COUNT_MAX).map(withText)
})

function withText<Entry extends PlacedKey>({
  database,
  key,
  partition,
  ...rest
}: Entry): ActiveKey & Omit<Entry, keyof PlacedKey> {
  const bytes = Buffer.from(key)
  return {
    db: database,
    ...(isUtf8(bytes) ? { key: bytes.toString() } : { key: bytes.toString('base64'), keyEncoding: 'base64' }),
    partition,
    ...rest
  }
}
