import { activityRoutes } from './activity.ts'
import { dataRoutes } from '../store/get-set-routes.ts'
import { type Route, byPathAndMethod } from '../declaration/index.ts'
import { inviteRoutes } from './invites.ts'
import { labRoutes } from './lab.ts'
import { mapRoutes } from './map.ts'
import { overviewRoutes } from './overview.ts'
import { uiRoutes } from './ui.ts'
import { blocksRoutes } from '../store/blocks-route.ts'
import { databaseRoutes } from '../store/database-routes.ts'
import { keyRoutes } from '../store/key-routes.ts'
import { scanRoutes } from '../store/scan-route.ts'
import { exportRoutes } from '../store/export-routes.ts'
import { transactionRoutes } from '../store/transaction-routes.ts'
import { watchRoutes } from '../store/watch-route.ts'
import { watchesRoutes } from '../store/watches-route.ts'
import { publishRoutes } from '../pubsub/publish-routes.ts'
import { subscribeRoutes } from '../pubsub/subscribe-routes.ts'
import { tokenRoutes } from './tokens.ts'
import { memberRoutes } from './members.ts'
import { openApiRoutes } from './openapi.ts'
import { partitionRoutes } from './partitions.ts'
import { planRoutes } from './plans.ts'
import { readinessRoutes } from './readiness.ts'
import { scrubRoutes } from './scrub.ts'
import { settingsRoutes } from './settings.ts'
import { statusRoutes } from './status.ts'

/** All HTTP routes. Any valid token may use those that report on the cluster. */
export const routes: readonly Route[] = [
  ...uiRoutes(() => paths),
  ...dataRoutes,
  ...scanRoutes,
  ...keyRoutes,
  ...databaseRoutes,
  ...transactionRoutes,
  ...blocksRoutes,
  ...watchRoutes,
  ...watchesRoutes,
  ...publishRoutes,
  ...subscribeRoutes,
  ...exportRoutes,
  ...statusRoutes,
  ...overviewRoutes,
  ...activityRoutes,
  ...memberRoutes,
  ...partitionRoutes,
  ...planRoutes,
  ...scrubRoutes,
  ...settingsRoutes,
  ...mapRoutes,
  ...tokenRoutes,
  ...inviteRoutes,
  ...labRoutes,
  ...openApiRoutes(() => routes),
  ...readinessRoutes
]

export const paths: readonly string[] = [...byPathAndMethod(routes).keys()]
