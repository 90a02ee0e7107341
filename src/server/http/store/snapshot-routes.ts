/** `/v1/snapshots`: how `gokeydb backup` reads a partition at one point of its log (`docs/how-to/backup.md`). */
import { BUCKET_COUNT, toBucket } from '../../../base/index.js'
import type { SnapshotAnswer, SnapshotRequest } from '../../../ports/index.js'
import { parseQuery } from '../data-routes.js'
import type { Exchange } from '../exchange.js'
import { checkTimeout, checkWhole } from '../fields.js'
import { formFields } from '../form.js'
import { Refusal, badRequest } from '../refusal.js'
import { CommonHeaders } from '../reply.js'
import { MANY_KEYS } from '../request-order.js'

const holdFields = formFields('timeout', 'bucket')
const readFields = formFields('timeout', 'id', 'cursor')
const releaseFields = formFields('timeout', 'id')
const pageHeaders = new CommonHeaders('Content-Type', 'application/octet-stream', 'Cache-Control', 'no-store')
const noId = badRequest('id', 'is absent; POST /v1/snapshots gives one')

/** `POST /v1/snapshots?bucket=` */
export function holdSnapshot(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, holdFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const bucket = fields[1] === undefined ? 0 : checkWhole('bucket', fields[1], 0, BUCKET_COUNT - 1)
  if (bucket instanceof Refusal) return exchange.fail(bucket.detail)
  if (bucket === 0) exchange.act = 'take a snapshot for a backup or a restore'
  ask(exchange, { step: 'hold', bucket: toBucket(bucket) }, fields[0])
}

/** `GET /v1/snapshots?id=&cursor=` */
export function readSnapshot(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, readFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const [timeout, id, cursor] = fields
  if (id === undefined) return exchange.fail(noId.detail)
  ask(
    exchange,
    { step: 'read', id: id.toString(), cursor: cursor && Buffer.from(cursor.toString(), 'base64url') },
    timeout
  )
}

/** `DELETE /v1/snapshots?id=` */
export function releaseSnapshot(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, releaseFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const [timeout, id] = fields
  if (id === undefined) return exchange.fail(noId.detail)
  ask(exchange, { step: 'release', id: id.toString() }, timeout)
}

function ask(exchange: Exchange, request: SnapshotRequest, timeout: Buffer | undefined): void {
  const timeoutMs = checkTimeout(timeout, exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  exchange.runInOrder(MANY_KEYS, () => {
    exchange.api.store.snapshot(
      request,
      { timeoutMs },
      exchange.awaitAnswer((answer: SnapshotAnswer) => {
        if (answer.kind === 'failed') return exchange.fail(answer.detail)
        if (request.step === 'release') return exchange.succeedEmpty([])
        if (answer.kind === 'page') {
          // The end is said, not implied: a proxy that drops the header must not make a partition look complete.
          const cursor = answer.cursor === undefined ? 'end' : Buffer.from(answer.cursor).toString('base64url')
          return exchange.succeed(answer.keys, pageHeaders, ['X-Checksum', answer.checksum, 'X-Cursor', cursor])
        }
        const { id, clusterId, partition, buckets, index, revision, timeMs, aheadMs, keyCount, databases } = answer
        exchange.succeedJson(
          JSON.stringify({
            id,
            clusterId,
            partition,
            buckets,
            index,
            revision,
            timeMs,
            aheadMs,
            keys: keyCount,
            databases
          })
        )
      })
    )
  })
}
