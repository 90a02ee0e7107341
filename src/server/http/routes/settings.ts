import { settingsSchema } from '../../../ports/reports/index.ts'
import { route, timeout } from '../declaration/index.ts'
import { withoutCluster } from '../response/reply.ts'
import { jsonBytes } from '../response/to-json.ts'
import { queryCoordinator } from './plans.ts'

export const settingsRoutes = [
  route({
    id: 'config',
    endpoint: 'GET /v1/cluster/config',
    need: 'read',
    summary: 'The settings that the cluster follows, with their origins',
    fields: { timeout },
    responses: { 200: settingsSchema },
    handle(exchange, { timeout: timeoutMs }) {
      queryCoordinator(exchange, `settings ${timeoutMs}`, async () => {
        const report = await new Promise<object | undefined>((done) => exchange.api.settings({ timeoutMs }, done))
        return report === undefined ? withoutCluster : jsonBytes(report)
      })
    }
  })
]
