import { memoized } from '../../../base/index.js'
import { route, s } from '../declaration/index.js'
import { jsonBytes } from '../answer/to-json.js'

/** `src/ports/node-api.ts` explains each field. */
const partitionSchema = s.namedObject('Partition', {
  partition: s.whole('The position in the key space.'),
  id: s.whole(),
  master: s.nullable(s.text()),
  slaves: s.list(s.text()),
  preferred: s.nullable(s.text()),
  role: s.oneOfWords('master', 'slave', 'candidate', 'installing', 'failed', 'none'),
  term: s.nullable(s.whole()),
  commitIndex: s.nullable(s.whole()),
  appliedIndex: s.nullable(s.whole()),
  revision: s.nullable(s.whole()),
  keyCount: s.nullable(s.whole()),
  masterState: s.oneOfWords('confirmed', 'unconfirmed', 'none', 'unknown')
})

const partitionsJson = memoized((found: readonly object[]) => jsonBytes({ partitions: found }))

export const partitionRoutes = [
  route({
    id: 'partitions',
    endpoint: 'GET /v1/partitions',
    need: 'read',
    summary: 'All partitions with their masters',
    answers: { 200: s.object({ partitions: s.list(partitionSchema) }) },
    handle(exchange) {
      // The node queries the other members for the partitions that they lead.
      exchange.report('partitions', () =>
        new Promise<readonly object[]>((resolve) => {
          exchange.api.surveyPartitions(resolve)
        }).then(partitionsJson)
      )
    }
  })
]
