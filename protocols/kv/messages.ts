import type { Bucket, Epoch, Generation, MemberId, PartitionId, PeerId, Revision } from '../types/index.js'
import type { Command } from './commands.js'
import type { Query, QueryResult } from './queries.js'
import type { StoreResult } from './transaction.js'
import type { Pulled, PullRejected, ReplicaTrace, SideMessage } from './types.generated.js'

export type * from './types.generated.js'

export type InquiryMessage = Extract<SideMessage, { readonly kind: 'inquiry' | 'inquiry-reply' }>
export type RepairMessage = Extract<SideMessage, { readonly kind: 'records-request' | 'records-reply' }>
/** Messages that fetch log entries from another replica, to repair a damaged log record. */
export type LogRepairMessage = Extract<SideMessage, { readonly kind: 'entries-request' | 'entries-reply' }>
export type WatchMessage = Exclude<SideMessage, InquiryMessage | RepairMessage | LogRepairMessage>
export type PullResponse = Pulled | PullRejected

/** The state machine's result for a command. */
export type CommandResult =
  | StoreResult
  | { readonly kind: 'set'; readonly revision: Revision }
  | { readonly kind: 'delete'; readonly deleted: boolean; readonly revision: Revision }
  /**
   * The outcome of the command is no longer known. There are two possible causes:
   * - Its sequence number is below `floor`, the lowest for which the origin still expects a response.
   * - The origin has restarted, and has sent another write since.
   */
  | { readonly kind: 'expired' }

export type Consistency = 'linearizable' | 'local'

/** A client's request, forwarded by the node that received it to a replica on another node. */
export type KvRequestMessage = {
  readonly id: number
  readonly partition: PartitionId
  /** The epoch of the cluster map in which the sender looked up the partition. */
  readonly epoch: Epoch
  /** The remaining part of the client's timeout. */
  readonly timeoutMs: number
  /** Requests a `trace` in the response. Not sent with a plain get. */
  readonly isTraced?: true
} & (
  | { readonly op: 'get'; readonly key: Uint8Array; readonly consistency: Consistency }
  /** A read other than a plain get, to be served by a replica of the partition that has `bucket`. */
  | { readonly op: 'query'; readonly bucket: Bucket; readonly query: Query; readonly consistency: Consistency }
  | {
      readonly op: 'write'
      readonly generation: Generation
      readonly floor: number
      readonly command: Command
      /**
       * The peer that the client sent the write to.
       * - If absent, that peer is the sender of this message, and expects the receiver to be the master.
       * - If it is the sender's own id, the sender cannot reach the master, and asks the receiver to relay the write to
       *   the master.
       * - If it is another peer's id, the sender is relaying the write for that peer.
       */
      readonly origin?: PeerId | undefined
      /**
       * Only with an idempotency key: a number that identifies the client, so that the master can reserve capacity for
       * others.
       */
      readonly client?: number
      /** Whether the origin has batched its clients' writes, so that the master need not wait for more of them. */
      readonly isBatched?: boolean
    }
)

/** Why a replica could not serve a forwarded request. */
export type KvFailureCode =
  /** Nothing was changed. The sender should retry at `master`, which is undefined if the master is unknown. */
  | 'not_master'
  /** Nothing was changed. The sender's map is outdated, or the receiver has no replica of the partition. */
  | 'misrouted'
  /**
   * The master appended the write to its log but then lost its leadership, so the write might be lost. The sender
   * should retry at the next master, using the same sequence number.
   */
  | 'mastership_lost'
  | 'overloaded'
  | 'disk_full'
  | 'storage_failed'
  /** The key's value is lost. Nothing was changed. The response's `reason` holds the key, in readable form. */
  | 'value_lost'
  /** A plain get has found a collection. The response's `reason` holds the collection's type. */
  | 'wrong_type'
  | 'read_timeout'
  | 'stopping'

/**
 * The response to the forwarded request with this `id`. `trace` is sent only with the result of a query, or of a
 * command other than a plain set or delete.
 */
export type KvResponseMessage = { readonly id: number; readonly trace?: ReplicaTrace } & (
  | { readonly kind: 'result'; readonly result: CommandResult }
  | {
      readonly kind: 'value'
      readonly value: Uint8Array
      readonly revision: Revision
      readonly ageMsMax: number
      readonly expiresAtMs?: number
    }
  | { readonly kind: 'query'; readonly result: QueryResult; readonly ageMsMax: number }
  | { readonly kind: 'missing'; readonly revision: Revision; readonly ageMsMax: number }
  | {
      readonly kind: 'failed'
      readonly code: KvFailureCode
      readonly master: MemberId | undefined
      readonly reason: string
      /**
       * Only with `misrouted`: the time up to which the partition has forgotten sessions. Set if the write's `beganMs`
       * is not above it, so that its session may be gone.
       */
      readonly forgottenMs?: number
    }
)

export type KvMessage =
  | { readonly kind: 'request'; readonly request: KvRequestMessage }
  | { readonly kind: 'response'; readonly response: KvResponseMessage }
  | SideMessage
