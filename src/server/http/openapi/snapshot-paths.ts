import { type Paths, inQuery, jsonAnswer, list, object, ref, required, text, timeout, whole } from './schema.js'

const id = required(inQuery('id', text(), 'another-cluster.1.1', 'From `POST /v1/snapshots`, through any node.'))
const gone = jsonAnswer('The snapshot is no longer there. Take a new one, and begin at its first page.', ref('Error'))

/** The routes that `gokeydb backup` uses. */
export const snapshotPaths: Paths = {
  '/v1/snapshots': {
    post: {
      operationId: 'holdSnapshot',
      summary: 'Keep a partition as it is now, for a backup',
      description:
        'The snapshot has every write that was acknowledged before. It is released after 60 s without a read, or 15 s if it is never read.',
      parameters: [
        inQuery(
          'bucket',
          { type: 'integer', minimum: 0, maximum: 1023 },
          0,
          'The snapshot has this bucket (default 0), and the later ones of its partition.'
        ),
        timeout
      ],
      responses: {
        200: jsonAnswer(
          'The snapshot is held.',
          object({
            id: text(),
            clusterId: text(),
            partition: whole('The id of the partition.'),
            buckets: object({ first: whole(), last: whole() }),
            index: whole('The last log entry that the snapshot contains.'),
            revision: whole(),
            timeMs: whole('The time of the partition, in ms since 1970.'),
            aheadMs: whole('By how much that is ahead of the clocks, after they were set back.'),
            keys: whole('Keys that have ended are counted until they are removed.'),
            databases: list(whole(), 'The databases that have keys in these buckets.')
          })
        )
      }
    },
    get: {
      operationId: 'readSnapshot',
      summary: 'Read a page of a snapshot',
      parameters: [id, inQuery('cursor', text(), undefined, '`X-Cursor` of the page before.'), timeout],
      responses: {
        200: {
          description:
            'Keys of all databases, encoded as in a backup file (docs/how-to/backup.md). A page may be empty.',
          headers: {
            'X-Cursor': { description: 'For the next page, or `end`.', schema: text() },
            'X-Checksum': { description: 'The CRC-32 of the body.', schema: whole() }
          },
          content: {
            'application/octet-stream': { schema: { type: 'string', contentMediaType: 'application/octet-stream' } }
          }
        },
        410: gone
      }
    },
    delete: {
      operationId: 'releaseSnapshot',
      summary: 'Release a snapshot',
      parameters: [id, timeout],
      responses: { 204: { description: 'It is released.' }, 410: gone }
    }
  }
}
