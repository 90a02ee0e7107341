import { NO_CLUSTER_MAP } from '../../../base/index.ts'
import type { ActiveKey, Activity, ActivityReport, PlacedKey } from '../../../ports/index.ts'
import { activitySchema } from '../../../ports/reports/index.ts'
import { route } from '../declaration/index.ts'
import { toJson, keyFields } from '../response/to-json.ts'

const KEY_COUNT_MAX = 20

export const activityRoutes = [
  route({
    id: 'activity',
    endpoint: 'GET /v1/activity',
    need: 'read',
    summary: 'Client traffic across the cluster: rates, latencies, and the hottest and slowest keys and partitions',
    responses: { 200: activitySchema },
    handle(exchange) {
      // `exchange.api` leaves out the keys that this client may not read.
      exchange.api.survey(
        { sections: ['activity'] },
        exchange.awaitResponse(({ activity: report }) => {
          if (report === undefined) exchange.fail(NO_CLUSTER_MAP)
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

function withText<Entry extends PlacedKey>(entry: Entry): ActiveKey & Omit<Entry, keyof PlacedKey> {
  const { database, key, partition, ...rest } = entry
  return { db: database, ...keyFields(key), partition, ...rest }
}
