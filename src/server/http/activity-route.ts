import { isUtf8 } from 'node:buffer'
import type { ActiveKey, Activity } from '../../overview/index.js'
import type { ActivityReport, PlacedKey } from '../../ports/index.js'
import type { Exchange } from './exchange.js'
import { toJson } from './report-routes.js'

const KEY_COUNT_MAX = 20

/**
 * `GET /v1/activity`: what clients ask of the whole cluster. `exchange.api` leaves out the keys that this client may
 * not read.
 */
export function activity(exchange: Exchange): void {
  exchange.api.activity(
    exchange.awaitAnswer((report) => {
      if (report === undefined) exchange.fail({ code: 'not_ready', reason: 'it has not found its cluster yet' })
      else exchange.succeedJson(toJson(shown(report)))
    })
  )
}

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
