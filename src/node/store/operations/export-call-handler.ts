/** Handles a backup client's calls: opens exports on replicas, and fetches their pages. Keeps no state. */
import { overloaded, toBucket } from '../../../base/index.ts'
import { ALL_BUCKETS } from '../../../core/disk-format/index.ts'
import { EXPORT_CURSOR_BYTES_MAX, KEY_SIZE_BYTES_MAX, MARK_LENGTH_MAX } from '../../../../protocols/kv/index.ts'
import type { BackupRequest, ExportPageQuery, HoldResult } from '../../../../protocols/kv/index.ts'
import type { ExportRequest, ExportResponse, HeldResponse, StoreOptions } from '../../../ports/index.ts'
import type { RpcDispatcher } from '../../cluster/index.ts'
import { PeerRequestTable, sendQuery } from '../../cluster/index.ts'
import type { StoreContext } from '../context.ts'
import type { RequestResult } from '../../partitions/index.ts'
import type { Gateway } from '../requests/gateway.ts'
import { checkMapKnown, failure } from './bucket-requests.ts'
import type { ExportRegistry } from './exports/export-registry.ts'
import { COORDINATOR_BUCKET } from '../../../core/kv/index.ts'

/** The most pages of backup data that this node fetches at once. Each may have about 2 MiB. */
const FETCHING_COUNT_MAX = 16
/** An export's id: `<cluster id>.<member that holds it>.<number>`. Any node of that cluster can route it. */
const EXPORT_ID = /^(.+)\.(\d{1,9})\.(\d{1,16})$/

const NOTHING = new Uint8Array(0)

type ExportCallback = (response: ExportResponse) => void

const gone = (reason: string): ExportResponse => failure({ code: 'export_gone', reason })

/** Serves `StoreApi.export`. */
export class ExportCallHandler {
  readonly #node: StoreContext
  readonly #gateway: Gateway
  readonly #exportRegistry: ExportRegistry
  /** Page requests in flight. Never resent, since the duplicate would queue behind the original; the client retries. */
  readonly #fetching: PeerRequestTable

  constructor(node: StoreContext, calls: RpcDispatcher, gateway: Gateway, exportRegistry: ExportRegistry) {
    this.#node = node
    this.#gateway = gateway
    this.#exportRegistry = exportRegistry
    this.#fetching = new PeerRequestTable('export pages', calls, gateway, Infinity)
  }

  take(request: ExportRequest, { timeoutMs, requester }: StoreOptions, told: ExportCallback): void {
    const respond: ExportCallback = (response) => {
      const invalidation = requester?.invalidation?.()
      told(invalidation === undefined ? response : failure(invalidation))
    }
    const { cluster, turn } = this.#node
    const error = checkMapKnown(cluster)
    if (error !== undefined) return respond(failure(error))
    if (request.step === 'hold-all') return this.#lockAll({ kind: 'backup' }, { timeoutMs, requester }, respond)
    if (request.step === 'skip-revisions')
      return this.#lockAll(
        { kind: 'backup', restoredRevision: request.restoredRevision },
        { timeoutMs, requester },
        respond
      )
    if (request.step !== 'hold') return this.#fetch(request, timeoutMs, respond)
    this.#gateway.query(
      request.bucket,
      { kind: 'hold' },
      { timeoutMs, requester },
      (response) => respond(response.kind === 'failed' ? response : this.#describe(response.result)),
      turn.nowMs
    )
  }

  #lockAll(request: BackupRequest, options: StoreOptions, respond: ExportCallback): void {
    this.#gateway.command(
      COORDINATOR_BUCKET,
      { op: 'two_phase', bucket: COORDINATOR_BUCKET, request },
      options,
      (done) => {
        if (done.kind === 'failed') return respond(done)
        const { response } = done.result
        if (response.kind === 'exported') respond({ kind: 'held-all', exports: response.exports.map(this.#describe) })
        else if (response.kind === 'acknowledged')
          respond({ kind: 'page', keys: NOTHING, checksum: 0, cursor: undefined })
        // The client retries, not the gateway, because each attempt locks the other partitions.
        else if (response.kind === 'rejected') respond(failure(overloaded(response.reason)))
        else respond(failure({ code: 'internal', reason: `a node responded to a backup with "${response.kind}"` }))
      },
      this.#node.turn.nowMs
    )
  }

  readonly #describe = ({ exportNumber, ...rest }: HoldResult): HeldResponse => {
    const { cluster, time, turn } = this.#node
    const clusterId = cluster.clusterId ?? ''
    const aheadMs = time.isKnown ? Math.max(0, rest.timeMs - time.timeMs(turn.nowMs)) : 0
    return { ...rest, kind: 'held', id: `${clusterId}.${rest.member}.${exportNumber}`, clusterId, aheadMs }
  }

  #fetch(request: Extract<ExportRequest, { readonly id: string }>, timeoutMs: number, respond: ExportCallback): void {
    const {
      cluster: { map, clusterId, selfMember },
      peerManager,
      turn
    } = this.#node
    const [, ofCluster, member, exportNumber] = EXPORT_ID.exec(request.id) ?? []
    const read = request.step === 'read' ? request : undefined
    const { cursor = NOTHING, buckets = ALL_BUCKETS, database, prefix = NOTHING } = read ?? {}
    if (!Number.isSafeInteger(Number(exportNumber)))
      return respond(failure({ code: 'bad_request', field: 'id', reason: 'is not that of an export' }))
    if (cursor.length > EXPORT_CURSOR_BYTES_MAX)
      return respond(failure({ code: 'bad_request', field: 'cursor', reason: 'is not that of a page' }))
    if (buckets.first > buckets.last)
      return respond(failure({ code: 'bad_request', field: 'last', reason: 'must not be below "first"' }))
    if ((read?.since?.length ?? 0) > MARK_LENGTH_MAX)
      return respond(failure({ code: 'bad_request', field: 'since', reason: 'is not the mark of an export' }))
    if (prefix.length > KEY_SIZE_BYTES_MAX)
      return respond(
        failure({ code: 'bad_request', field: 'prefix', reason: `has more than ${KEY_SIZE_BYTES_MAX} bytes` })
      )
    if (map === undefined || ofCluster !== clusterId) return respond(gone('it belongs to another cluster'))
    const holder = map.members.find(({ id }) => id === Number(member))
    if (holder?.peer === undefined || (holder.id !== selfMember && !peerManager.isPresent(holder.id)))
      return respond(gone('its node cannot be reached'))
    if (this.#fetching.count >= FETCHING_COUNT_MAX)
      return respond(failure(overloaded(`${FETCHING_COUNT_MAX} pages of backups are being read`)))
    const query: ExportPageQuery = {
      kind: 'export-page',
      exportNumber: Number(exportNumber),
      cursor,
      buckets,
      database,
      prefix,
      isRelease: request.step === 'release',
      ...(read?.since !== undefined && { since: read.since })
    }
    const peer = holder.id === selfMember ? undefined : holder.peer
    this.#fetching.open(
      {
        peer,
        deadlineMs: turn.nowMs + timeoutMs,
        attempt: (id) => {
          if (peer === undefined) this.#exportRegistry.respond(query, (result) => this.#fetching.settle(id, result))
          else sendQuery(this.#node, peer, { id, bucket: toBucket(0), query, timeoutMs })
        },
        abort: () =>
          respond(failure({ code: 'read_timeout', reason: 'the node that holds the export has not responded' })),
        settle: (result) => respond(toResponse(result))
      },
      turn.nowMs
    )
  }
}

function toResponse(result: RequestResult): ExportResponse {
  if (result.kind === 'failed')
    return result.code === 'overloaded' ? failure(overloaded(result.reason)) : gone(result.reason)
  if (result.kind !== 'query' || result.result.kind !== 'export-page')
    return failure({ code: 'internal', reason: `a node responded to the read of an export with "${result.kind}"` })
  const { keys, checksum, cursor } = result.result
  return { kind: 'page', keys, checksum, cursor }
}
