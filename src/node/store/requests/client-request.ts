import { assert, toRevision } from '../../../base/index.ts'
import type { Bucket, Generation, MemberId, PartitionId, PeerId } from '../../../base/index.ts'
import { querySizeGuess, withExpiry, writeValueBytes } from '../../../../protocols/kv/index.ts'
import type {
  CommandResult,
  Consistency,
  LoggedWrite,
  Query,
  QueryResult,
  ReplicaTrace,
  StoreResult
} from '../../../../protocols/kv/index.ts'
import type { Failed, KvResponse, ProgramResponse, Requester, StoreOptions } from '../../../ports/index.ts'
import type { RequestChannel } from '../../cluster/index.ts'
import { clientNumberOf, hasIdempotencyKey } from '../../partitions/index.ts'
import type { PendingRead, PendingWrite, RequestResult } from '../../partitions/index.ts'
import { isReadRequest } from '../../../core/transactions/index.ts'

/**
 * A request whose client has disconnected is aborted at this age, in ms. Until then it may still be redirected, wait
 * behind large values, or run.
 */
const LEFT_AGE_MS_MAX = 1000

/** Whether a write may be a program, and so may take long. */
export const isProgram = (write: LoggedWrite | undefined): boolean =>
  write?.op === 'program' || write?.op === 'coordinate'

export type CommandResponse = { readonly kind: 'command'; readonly result: StoreResult } | Failed
export type QueryResponse<Kind extends QueryResult['kind'] = QueryResult['kind']> =
  | { readonly kind: 'query'; readonly result: QueryResult & { readonly kind: Kind }; readonly ageMsMax: number }
  | Failed
export type GatewayResponse = KvResponse | CommandResponse | QueryResponse | ProgramResponse

/**
 * Clients' Redis requests that have the same bucket and timeout, and are sent together as one write (`DESIGN.md`,
 * "Batched programs").
 */
export interface BatchedPrograms {
  readonly members: readonly ClientRequest[]
  /** Builds one write from the Redis commands of all requests in this batch (`members`) that are not done yet. */
  build(): LoggedWrite
}

/** The content of a request: a `write`, a `query`, or else a plain get of `key`. */
export type RequestContent = Pick<ClientRequest, 'key' | 'bucket' | 'write' | 'query' | 'consistency'> &
  Partial<Pick<ClientRequest, 'isCombinable'>>

/** What a request needs from the gateway, which routes it. */
export interface RequestOwner {
  readonly self: PeerId
  readonly generation: Generation
  /**
   * The lowest sequence number among this node's client writes that are still in flight. Replicas may forget the
   * results of earlier writes, which will not be retried.
   */
  readonly floor: number
  readonly nowMs: number
  /** A replica on this or another node has responded. */
  onSettled(request: ClientRequest, result: RequestResult): void
}

/** Observes how a request is routed. `RequestTracer` implements this interface. */
export interface Tracer {
  /** The trace from the remote replica's response to the current attempt. */
  remote: ReplicaTrace | undefined
  /** Called before each attempt to route the request, even if there turns out to be no replica to try. */
  onAttempt(): void
  onHopEnded(request: ClientRequest, failure: string | undefined): void
  onFinished(request: ClientRequest, failure: string | undefined): void
}

export interface RequestOptions extends Pick<StoreOptions, 'timeoutMs' | 'consistency' | 'requester' | 'waitEndMs'> {
  readonly tracer?: Tracer
}

/** A client's request in progress. It gets exactly one response. */
export class ClientRequest implements PendingRead, PendingWrite {
  readonly key: Uint8Array
  readonly bucket: Bucket
  /**
   * The partition that had the key when the request was last routed. It may change while the request waits, because
   * partitions split and merge.
   */
  partition: PartitionId
  /**
   * The write to append to the Raft log, or undefined for a read. It changes only if this request is a batch of several
   * clients' Redis commands, and only between attempts.
   */
  write: LoggedWrite | undefined
  /** Set if this request is a batch that carries the programs of several other requests as one write. */
  programBatch: BatchedPrograms | undefined
  /**
   * The request for a batch of several clients' writes that includes this write, if any. On a failure, that request's
   * `stage` tells whether the write may have been applied.
   */
  batchedIn: ClientRequest | undefined
  readonly query: Query | undefined
  isTimeLogged = false
  readonly consistency: Consistency
  /** Whether a slave has redirected this read to the master, as it does for locked keys and long programs. */
  needsMaster = false
  /** Whether this is a read of a loaded node, which is forwarded to a replica that need not be the master. */
  isSpread = false
  /** The time at which the request times out. Only `BusyPartitionTracker` postpones it. */
  deadlineMs: number
  readonly timeoutMs: number
  /** By how many ms the deadline has been postponed. */
  postponedMs = 0
  readonly sequence: number
  readonly callback: (callback: GatewayResponse) => void
  /** Set if the client requested tracing. */
  tracer: Tracer | undefined
  requester: Requester | undefined
  /** See `StoreOptions.waitEndMs`. */
  waitEndMs: number | undefined
  /** The epoch of the cluster map against which the credential of `requester` was last checked. */
  epoch = 0
  /**
   * When this node accepted the write, as Unix time in ms (see `Command.beganMs`). It may be updated only while it is
   * certain that no attempt to send the write has reached a Raft log.
   */
  beganMs: number | undefined
  readonly #gateway: RequestOwner
  /**
   * The request is 'idle' while it waits to be routed, 'local' while it waits at a replica here, and 'forwarded' once
   * sent to another node.
   */
  stage: 'idle' | 'local' | 'forwarded' | 'done' = 'idle'
  /** Set when the request is forwarded to another node: `id` is the id of that message, and `target` is that node. */
  id = 0
  target: PeerId | undefined
  /** The transport channel on which the request was last forwarded to another node. */
  channel: RequestChannel = 'kv'
  /**
   * The stream on which `target` first reported that this forwarded request is not pending there, or undefined if it
   * has not. The response may still be in flight on another stream.
   */
  absentOn: RequestChannel | undefined
  sentAtMs = 0
  /** The time at which the forwarded request is overdue (`ForwardedRequestTracker.forEachOverdue`). */
  resendAtMs = 0
  /**
   * While a forwarded read has no response, this node checks from time to time whether large values are still arriving
   * from `target`. These are the byte counts (`Transport.arrivedValueBytes`) at the first and the latest check.
   */
  arrived: { readonly firstBytes: number; readonly lastBytes: number } | undefined
  retryAtMs = 0
  /**
   * Whether the request waits only because large values of other requests are still being sent to the master. See
   * `Unrouted.isHeldBack`.
   */
  isHeldBack = false
  /**
   * The number, from 1, of the batch of requests in which `RoutingBatcher` released this request for routing. 0 if it
   * was routed without batching. See `BatchedRequest`.
   */
  batch = 0
  batchedAtMs = 0
  isBatched = false
  /** Whether this is a program that can be sent as one write with those of other clients. */
  readonly isCombinable: boolean
  /** For a read served by this node's replica: the master that provides the read index. */
  readMaster: MemberId | undefined
  attempts = 0
  redirects = 0
  /** Whether an earlier attempt may have put the write into a log, or may still do so. */
  uncertain = false
  /**
   * Whether there has been a connection to the receiver since the request was last forwarded. If not, a failed dial
   * proves that the request was never sent.
   */
  wasSent = false
  lastReason = 'the partition has no master'
  /** The request's neighbours in a linked list of `DeadlineQueue`. See `Timed`. */
  earlier: ClientRequest | undefined
  later: ClientRequest | undefined

  constructor(
    gateway: RequestOwner,
    content: RequestContent,
    init: Pick<ClientRequest, 'partition' | 'deadlineMs' | 'timeoutMs' | 'sequence' | 'callback'>
  ) {
    this.#gateway = gateway
    this.key = content.key
    this.bucket = content.bucket
    this.partition = init.partition
    this.write = content.write
    this.query = content.query
    this.consistency = content.consistency
    this.isCombinable = content.isCombinable === true
    this.deadlineMs = init.deadlineMs
    this.timeoutMs = init.timeoutMs
    this.sequence = init.sequence
    this.callback = init.callback
  }

  get peer(): PeerId {
    return this.#gateway.self
  }

  get generation(): Generation {
    return this.#gateway.generation
  }

  get floor(): number {
    return this.#gateway.floor
  }

  /** Whether the request may change data. The transaction coordinator gets reads in the form of writes. */
  get isWrite(): boolean {
    const { write } = this
    if (write?.op === 'two_phase') return write.request.kind !== 'backup'
    return write !== undefined && (write.op !== 'coordinate' || !isReadRequest(write.request))
  }

  get isProgram(): boolean {
    return isProgram(this.write) || this.query?.kind === 'program'
  }

  /** Whether the request is too old to continue for a client that has left. */
  get isOld(): boolean {
    return this.#gateway.nowMs - (this.deadlineMs - this.postponedMs - this.timeoutMs) >= LEFT_AGE_MS_MAX
  }

  get isCancelled(): boolean {
    return this.stage === 'done' || (this.isOld && this.requester?.hasLeft?.() === true)
  }

  /** Whether the request is a blocking command's wait for an element. Only a master accepts such a request. */
  get isWait(): boolean {
    return this.query?.kind === 'wait'
  }

  /** Size of the values that the request carries. */
  get bytes(): number {
    return this.write !== undefined
      ? writeValueBytes(this.write)
      : this.query === undefined
        ? 0
        : querySizeGuess(this.query)
  }

  get client(): number | undefined {
    const { requester, write } = this
    return requester !== undefined && write !== undefined && hasIdempotencyKey(write)
      ? clientNumberOf(requester.client)
      : undefined
  }

  get operation(): LoggedWrite {
    assert(this.write !== undefined, 'a read has no operation')
    return this.write
  }

  settle(result: RequestResult): void {
    this.#gateway.onSettled(this, result)
  }
}

/** Converts a replica's result into the response for the client. */
export function toResponse(
  result: Exclude<RequestResult, { kind: 'failed' }>,
  request: ClientRequest
): GatewayResponse {
  switch (result.kind) {
    case 'value':
      return withExpiry(
        { kind: 'value', value: result.value, revision: result.revision, ageMsMax: result.ageMsMax },
        result.expiresAtMs
      )
    case 'query':
      return result
    case 'missing':
      return { kind: 'missing', ageMsMax: result.ageMsMax }
    case 'result':
      return commandResponse(result.result, request)
  }
}

function commandResponse(result: CommandResult, request: ClientRequest): GatewayResponse {
  switch (result.kind) {
    case 'set':
      return { kind: 'set', revision: toRevision(result.revision) }
    case 'delete':
      return { kind: 'delete', deleted: result.deleted, revision: result.revision }
    case 'expired':
      return {
        kind: 'failed',
        detail: {
          code: 'write_unknown',
          reason: `whether write ${request.sequence} of this node was applied is no longer known`
        }
      }
    default:
      return { kind: 'command', result }
  }
}

/**
 * Whether the kind of a response matches the kind of the request. A mismatch means that the responding peer is faulty.
 */
export function matchesRequest(response: RequestResult, { write, query }: ClientRequest): boolean {
  switch (response.kind) {
    case 'failed':
      return true
    case 'query':
      return response.result.kind === (write?.op === 'two_phase' ? 'two-phase' : query?.kind)
    case 'result': {
      const { kind } = response.result
      return (
        write !== undefined &&
        write.op !== 'two_phase' &&
        (kind === 'expired' || (kind === 'set' || kind === 'delete') === (write.op === 'set' || write.op === 'delete'))
      )
    }
    default:
      return write === undefined && query === undefined
  }
}
