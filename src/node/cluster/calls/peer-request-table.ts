import type { Bucket, PeerId } from '../../../base/index.ts'
import { partitionAt } from '../../../core/cluster-map/index.ts'
import type { KvResponseMessage, Query } from '../../../../protocols/kv/index.ts'
import type { ClusterContext } from '../context.ts'
import type { RequestResult } from '../../partitions/index.ts'
import type { RpcDispatcher } from './rpc-dispatcher.ts'
import { PendingCallTable } from './pending-call-table.ts'
import type { Call } from './pending-call-table.ts'

/** A request to one peer. */
interface PeerRequest extends Call {
  /**
   * The peer to which the request is sent. Undefined if this node handles the request itself, and delivers the result
   * with `PeerRequestTable.settle`.
   */
  readonly peer: PeerId | undefined
  /** Whether a result is final and ends the request. If this is not given, every result is. */
  readonly accepts?: (result: RequestResult) => boolean
  settle(result: RequestResult): void
}

/**
 * Tracks this node's pending requests to specific peers. They use the same streams as the client requests that
 * `Gateway` forwards, so their ids must come from the gateway's id generator.
 */
export class PeerRequestTable extends PendingCallTable<PeerRequest> {
  constructor(name: string, calls: RpcDispatcher, ids: { nextId(): number }, everyMs: number) {
    super(name, calls.timers, { nextId: () => ids.nextId(), everyMs, startMode: 'at-once' })
    calls.addResponses(this)
  }

  /**
   * Passes a peer's response to the pending request with the same id.
   * @returns false if no request waits for this response
   */
  onResponse(from: PeerId, response: KvResponseMessage): boolean {
    if (this.count === 0) return false
    const request = this.get(response.id)
    if (request?.peer !== from || request.accepts?.(response) === false) return false
    const { id, ...result } = response
    this.settle(id, result)
    return true
  }

  settle(id: number, result: RequestResult): void {
    this.close(id)?.settle(result)
  }
}

/** Sends a query that `peer` serves from its own state. `bucket` is required even if the query does not use it. */
export function sendQuery(
  { cluster: { map, epoch }, outbox }: Pick<ClusterContext, 'cluster' | 'outbox'>,
  peer: PeerId,
  request: { readonly id: number; readonly bucket: Bucket; readonly query: Query; readonly timeoutMs: number }
): void {
  if (map === undefined) return
  const partition = partitionAt(map, request.bucket).id
  outbox.kv(peer, { kind: 'request', request: { ...request, partition, epoch, op: 'query', consistency: 'local' } })
}
