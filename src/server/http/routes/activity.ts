import { isUtf8 } from 'node:buffer'
import type { ActiveKey, Activity } from '../../../overview/index.js'
import type { ActivityReport, PlacedKey } from '../../../ports/index.js'
import { route, s } from '../declaration/index.js'
import { toJson } from '../answer/to-json.js'

const KEY_COUNT_MAX = 20

const latency = s.nullable(s.object({ p50: s.number(), p99: s.number() }, 'In ms.'))
const rates = s.object(
  {
    readsPerSecond: s.number(),
    writesPerSecond: s.number(),
    failuresPerSecond: s.number(),
    readMs: latency,
    writeMs: latency
  },
  'Of the last few seconds.'
)
const activeKey = {
  db: s.whole(),
  key: s.text(),
  keyEncoding: s.optional(s.text('`base64` if the key is not UTF-8.')),
  partition: s.whole()
}

const activitySchema = s.object({
  total: rates,
  nodes: s.list(
    s.object({ name: s.text(), rates: s.nullable(rates) }),
    'By the node that the clients contacted. A member that did not respond has no rates.'
  ),
  windowSeconds: s.whole('The time that the lists cover.'),
  hotKeys: s.list(
    s.object({ ...activeKey, perSecond: s.number() }),
    'Estimated from a sample. Only keys that the token may read.'
  ),
  slowKeys: s.list(
    s.object({
      ...activeKey,
      kind: s.text('`read` or `write`.'),
      ms: s.number(),
      node: s.text(),
      agoSeconds: s.whole()
    }),
    'Only keys that the token may read.'
  ),
  hotPartitions: s.list(s.object({ partition: s.whole(), perSecond: s.number() })),
  slowPartitions: s.list(s.object({ partition: s.whole(), meanMs: s.number(), maxMs: s.number() }))
})

export const activityRoutes = [
  route({
    id: 'activity',
    endpoint: 'GET /v1/activity',
    need: 'read',
    summary: 'Client traffic across the cluster: rates, latencies, and the hottest and slowest keys and partitions',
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
