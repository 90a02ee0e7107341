/** `/v1/exports`: how `gokeydb backup` reads a partition at one point of its log (`docs/how-to/backup.md`). */
import { BUCKET_COUNT, toBucket } from '../../../base/index.ts'
import { RESTORED_REVISION_MAX } from '../../../../protocols/kv/index.ts'
import type { ExportRequest, HeldResponse } from '../../../ports/index.ts'
import { errorResponse, jsonResponse, route, s, timeout } from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { savedToken } from '../routes/tokens.ts'
import { uncachedHeaders } from '../response/reply.ts'

const pageHeaders = uncachedHeaders('application/octet-stream')

const id = s.requiredString(
  'the id that POST /v1/exports has given',
  'From `POST /v1/exports`, through any node.',
  'another-cluster.1.1'
)
const bucketField = (description: string, fallback: number) =>
  s.optional(s.described(s.integerBetween(0, BUCKET_COUNT - 1), description, fallback), fallback)
const gone = errorResponse('The export is no longer there. Take a new one, and begin at its first page.')
const held = s.object({
  id: s.string(),
  clusterId: s.string(),
  member: s.integer('The id of the member that holds it.'),
  partition: s.integer('The id of the partition.'),
  buckets: s.object({ first: s.integer(), last: s.integer() }),
  index: s.integer('The last log entry that the export contains.'),
  revision: s.integer(),
  timeMs: s.integer('The time of the partition, as Unix time in ms.'),
  aheadMs: s.integer('By how much that is ahead of the clocks, after they were set back.'),
  keys: s.integer('Keys that have ended are counted until they are removed.'),
  databases: s.array(s.integer(), 'The databases that have keys in these buckets.'),
  mark: s.optional(s.string('Names this state. Only from `POST /v1/exports/all`.')),
  bases: s.optional(s.array(s.string(), 'The marks of earlier exports, which `since` may name.')),
  coordinatedWrites: s.boolean(
    'Whether it may have parts of transactions across partitions. A backup then needs `POST /v1/exports/all`.'
  )
})

export const exportRoutes = [
  route({
    id: 'readExport',
    endpoint: 'GET /v1/exports',
    need: 'admin',
    summary: 'Read a page of an export',
    fields: {
      timeout,
      id,
      cursor: s.optional(s.string('`X-Cursor` of the page before, which was read with the same other parameters.')),
      first: bucketField('Only keys from this bucket on.', 0),
      last: bucketField('Only keys up to this bucket.', BUCKET_COUNT - 1),
      db: s.optionalField(s.database, 'Only keys of this database. Default: all.', 0),
      prefix: s.optional(s.bytes('Only keys that begin with these bytes.', 'gr')),
      since: s.optional(s.string('One of `bases`: only the changes since then, as in an incremental backup.'))
    },
    responses: {
      200: {
        description: 'Keys of all databases, encoded as in a backup file (docs/how-to/backup.md). A page may be empty.',
        headers: {
          'X-Cursor': s.string('For the next page, or `end`.'),
          'X-Checksum': s.integer('The CRC-32 of the body.')
        },
        content: { 'application/octet-stream': s.binary() }
      },
      410: gone
    },
    handle(exchange, { id, cursor, first, last, db: database, prefix = Buffer.alloc(0), since, timeout: timeoutMs }) {
      const buckets = { first: toBucket(first), last: toBucket(last) }
      const from = cursor === undefined ? undefined : Buffer.from(cursor, 'base64url')
      const part = { buckets, database, prefix, ...(since !== undefined && { since }) }
      requestExport(exchange, { step: 'read', id, cursor: from, ...part }, timeoutMs)
    }
  }),
  route({
    id: 'holdExport',
    endpoint: 'POST /v1/exports',
    need: 'admin',
    summary: 'Keep a partition as it is now, for a backup',
    description:
      'The export has every write that was acknowledged before. It is released after 60 s without a read, or 15 s if it is never read.',
    fields: {
      timeout,
      bucket: bucketField('The export has this bucket (default 0), and the later ones of its partition.', 0)
    },
    responses: { 200: jsonResponse('The export is held.', held) },
    handle(exchange, { bucket, timeout: timeoutMs }) {
      if (bucket === 0) exchange.act = 'take an export for a backup or a restore'
      requestExport(exchange, { step: 'hold', bucket: toBucket(bucket) }, timeoutMs)
    }
  }),
  route({
    id: 'holdAllExports',
    endpoint: 'POST /v1/exports/all',
    need: 'admin',
    summary: 'Keep all partitions at one point in time, for a backup',
    description: 'It holds back all writes for a moment. The exports on one member are renewed and released together.',
    fields: { timeout },
    responses: {
      200: jsonResponse(
        'The exports are held.',
        s.object({ exports: s.array(held, 'In the order of their buckets.'), tokens: s.array(savedToken) })
      )
    },
    handle(exchange, { timeout: timeoutMs }) {
      exchange.act = 'take an export of all partitions for a backup'
      requestExport(exchange, { step: 'hold-all' }, timeoutMs)
    }
  }),
  route({
    id: 'skipRevisions',
    endpoint: 'POST /v1/restores/revisions',
    need: 'admin',
    summary: 'Skip the revisions that the cluster of a backup may have used',
    description: 'All partitions continue far above them, and all watches are reset.',
    fields: {
      timeout,
      after: s.optional(s.described(s.integerBetween(0, RESTORED_REVISION_MAX), "The backup's highest revision.", 0), 0)
    },
    responses: { 204: { description: 'They are skipped.' } },
    handle(exchange, { after, timeout: timeoutMs }) {
      exchange.act = 'skip revisions for a restore'
      requestExport(exchange, { step: 'skip-revisions', restoredRevision: after }, timeoutMs)
    }
  }),
  route({
    id: 'releaseExport',
    endpoint: 'DELETE /v1/exports',
    need: 'admin',
    summary: 'Release an export',
    fields: { timeout, id },
    responses: { 204: { description: 'It is released.' }, 410: gone },
    handle(exchange, { id, timeout: timeoutMs }) {
      requestExport(exchange, { step: 'release', id }, timeoutMs)
    }
  })
]

function requestExport(exchange: Exchange, request: ExportRequest, timeoutMs: number): void {
  exchange.runInOrder(() => {
    exchange.api.store.export(
      request,
      { timeoutMs },
      exchange.awaitSuccess((response) => {
        if (request.step === 'skip-revisions' && response.kind !== 'page')
          return exchange.fail({
            code: 'change_rejected',
            reason: 'some members run an older release; upgrade them first'
          })
        if (request.step === 'release' || request.step === 'skip-revisions') return exchange.succeedEmpty([])
        if (response.kind === 'page') {
          // An explicit `end`, or a proxy that drops the header would make an incomplete partition look complete.
          const cursor = response.cursor === undefined ? 'end' : Buffer.from(response.cursor).toString('base64url')
          return exchange.succeed(response.keys, pageHeaders, ['X-Checksum', response.checksum, 'X-Cursor', cursor])
        }
        const body =
          response.kind === 'held'
            ? toJson(response)
            : { exports: response.exports.map((each) => toJson(each)), tokens: exchange.api.accessList()?.tokens ?? [] }
        exchange.succeedJson(JSON.stringify(body))
      })
    )
  })
}

function toJson({ kind: _, keyCount, hasCoordinatedWrites, ...rest }: HeldResponse): object {
  const isWhole = rest.buckets.first === 0 && rest.buckets.last === BUCKET_COUNT - 1
  return { ...rest, keys: keyCount, coordinatedWrites: hasCoordinatedWrites === true && !isWhole }
}
