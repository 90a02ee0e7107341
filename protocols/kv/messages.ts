import type { StoreResult } from './transaction.ts'
import type {
  ExpiredResult,
  FailedResponse,
  GetRequest,
  MissingResponse,
  PlainDeleteResult,
  PlainSetResult,
  Pulled,
  PullRejected,
  QueryRequest,
  QueryResponse,
  ReplicaTrace,
  SideMessage,
  ValueResponse,
  WriteRequest
} from './types.generated.ts'

export type * from './types.generated.ts'

export type InquiryMessage = Extract<SideMessage, { readonly kind: 'inquiry' | 'inquiry-reply' }>
export type RepairMessage = Extract<SideMessage, { readonly kind: 'records-request' | 'records-reply' }>
/** Messages that fetch log entries from another replica, to repair a damaged log record. */
export type LogRepairMessage = Extract<SideMessage, { readonly kind: 'entries-request' | 'entries-reply' }>
export type WatchMessage = Exclude<SideMessage, InquiryMessage | RepairMessage | LogRepairMessage>
export type PullResponse = Pulled | PullRejected

export type CommandResult =
  | StoreResult
  | PlainSetResult
  | PlainDeleteResult
  /**
   * The outcome of the write is no longer known. There are two possible causes:
   * - Its sequence number is below `floor`, the lowest for which the sending node still expects a response.
   * - The sending node has restarted, and has sent another write since.
   */
  | ExpiredResult

/** A client's request, forwarded by the node that received it to a replica on another node. */
export type KvRequestMessage = { readonly isTraced?: true } & (GetRequest | QueryRequest | WriteRequest)

/**
 * The response to the forwarded request with this `id`. `trace` is sent only with the result of a query, or of a
 * command other than a plain set or delete.
 */
export type KvResponseMessage = { readonly id: number; readonly trace?: ReplicaTrace } & (
  | { readonly kind: 'result'; readonly result: CommandResult }
  | ValueResponse
  | QueryResponse
  | MissingResponse
  | FailedResponse
)

export type KvMessage =
  | { readonly kind: 'request'; readonly request: KvRequestMessage }
  | { readonly kind: 'response'; readonly response: KvResponseMessage }
  | SideMessage
