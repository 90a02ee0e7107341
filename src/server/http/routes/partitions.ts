import type { NodeApi } from '../../../ports/index.ts'
import { partitionSchema } from '../../../ports/reports/index.ts'
import { memoize } from '../../../base/index.ts'
import { route, s } from '../declaration/index.ts'
import { jsonBytes } from '../response/to-json.ts'

const partitionsJson = memoize((found: readonly object[]) => jsonBytes({ partitions: found }))

export const survey = (api: NodeApi, section: 'members' | 'partitions'): Promise<readonly object[]> =>
  new Promise((resolve) => api.survey({ sections: [section] }, (picture) => resolve(picture[section])))

export const partitionRoutes = [
  route({
    id: 'partitions',
    endpoint: 'GET /v1/partitions',
    need: 'read',
    summary: 'All partitions with their masters',
    responses: { 200: s.object({ partitions: s.array(partitionSchema) }) },
    handle(exchange) {
      // The node queries the other members for the partitions that they lead.
      exchange.report('partitions', async () => partitionsJson(await survey(exchange.api, 'partitions')))
    }
  })
]
