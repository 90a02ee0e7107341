import { nullable } from 'valibot'
import { memoized } from '../../../base/index.js'
import { route } from '../declaration/route.js'
import { list, named, object, oneOfWords, text, whole } from '../declaration/schemas.js'
import { jsonBytes } from '../to-json.js'

/** `src/ports/node-api.ts` explains each field. */
const partitionSchema = named(
  'Partition',
  object({
    partition: whole('The position in the key space.'),
    id: whole(),
    master: nullable(text()),
    slaves: list(text()),
    preferred: nullable(text()),
    role: oneOfWords('master', 'slave', 'candidate', 'installing', 'failed', 'none'),
    term: nullable(whole()),
    commitIndex: nullable(whole()),
    appliedIndex: nullable(whole()),
    revision: nullable(whole()),
    keyCount: nullable(whole()),
    masterState: oneOfWords('confirmed', 'unconfirmed', 'none', 'unknown')
  })
)

const partitionsJson = memoized((found: readonly object[]) => jsonBytes({ partitions: found }))

export const partitionRoutes = [
  route({
    id: 'partitions',
    method: 'GET',
    path: '/v1/partitions',
    need: 'read',
    summary: 'All partitions with their masters',
    answers: { 200: object({ partitions: list(partitionSchema) }) },
    handle(exchange) {
      // The node asks the other members which partitions they lead.
      exchange.report('partitions', () =>
        new Promise<readonly object[]>((resolve) => {
          exchange.api.surveyPartitions(resolve)
        }).then(partitionsJson)
      )
    }
  })
]
