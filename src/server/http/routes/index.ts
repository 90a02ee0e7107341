import { activityRoutes } from './activity.js'
import { dataRoutes } from '../store/get-set-routes.js'
import { type Route, byPathAndMethod } from '../declaration/index.js'
import { inviteRoutes } from './invites.js'
import { labRoutes } from './lab.js'
import { mapRoutes } from './map.js'
import { overviewRoutes } from './overview.js'
import { uiRoutes } from './ui.js'
import { blocksRoutes } from '../store/blocks-route.js'
import { databaseRoutes } from '../store/database-routes.js'
import { keyRoutes } from '../store/key-routes.js'
import { scanRoutes } from '../store/scan-route.js'
import { exportRoutes } from '../store/export-routes.js'
import { transactionRoutes } from '../store/transaction-routes.js'
import { watchRoutes } from '../store/watch-route.js'
import { watchesRoutes } from '../store/watches-route.js'
import { publishRoutes } from '../pubsub/publish-routes.js'
import { subscribeRoutes } from '../pubsub/subscribe-routes.js'
import { tokenRoutes } from './tokens.js'
import { memberRoutes } from './members.js'
import { openApiRoutes } from './openapi.js'
import { partitionRoutes } from './partitions.js'
import { planRoutes } from './plans.js'
import { readinessRoutes } from './readiness.js'
import { scrubRoutes } from './scrub.js'
import { settingsRoutes } from './settings.js'
import { statusRoutes } from './status.js'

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

/** The paths of all routes. */
export const paths: readonly string[] = [...byPathAndMethod(routes).keys()]
