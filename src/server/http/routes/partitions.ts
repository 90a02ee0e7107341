import type { Picture } from '../../../ports/index.ts'
import { partitionSchema } from '../../../ports/reports/index.ts'
import { memoize } from '../../../base/index.ts'
import { route, s } from '../declaration/index.ts'
import { jsonBytes } from '../response/to-json.ts'

const partitionsJson = memoize((found: readonly object[]) => jsonBytes({ partitions: found }))

export const partitionRoutes = [
  route({
    id: 'partitions',
    endpoint: 'GET /v1/partitions',
    need: 'read',
    summary: 'All partitions with their masters',
    responses: { 200: s.object({ partitions: s.array(partitionSchema) }) },
    handle(exchange) {
      // The node queries the other members for the partitions that they lead.
      exchange.report('partitions', () =>
        new Promise<Picture>((resolve) => exchange.api.survey({ sections: ['partitions'] }, resolve)).then(
          ({ partitions }) => partitionsJson(partitions)
        )
      )
    }
  })
]
