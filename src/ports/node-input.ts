import type { BucketRange, PartitionId } from '../base/index.ts'
import type { Consistency, WriteOperation } from '../../protocols/kv/index.ts'
import type { ApiCall } from './api-calls.ts'
import type { ResponseCallback, MultiGetRequest, MultiGetValue } from './node-api.ts'
import type { Damage, DiskError, DiskErrorCode, RangeResult } from './disk.ts'
import type { Requester } from './requester.ts'
import type { StoreCall } from './store-api.ts'
import type { TransportInput } from './transport.ts'

/**
 * All inputs of a node. The node's driver handles them in the order of arrival. One turn handles all that are
 * waiting.
 */
export type NodeInput =
  | TransportInput
  | CallInput
  /** The disk batch in progress is durable, or could not be written. */
  | { readonly kind: 'flushed'; readonly error: DiskError | undefined }
  | {
      readonly kind: 'get'
      readonly key: Uint8Array
      readonly consistency: Consistency
      readonly timeoutMs: number
      readonly requester?: Requester | undefined
      readonly respond: ResponseCallback
    }
  | {
      readonly kind: 'multi-get'
      readonly request: MultiGetRequest
      readonly respond: (values: readonly MultiGetValue[]) => void
    }
  | {
      readonly kind: 'write'
      readonly operation: WriteOperation
      readonly timeoutMs: number
      readonly requester?: Requester | undefined
      readonly respond: ResponseCallback
    }
  | { readonly kind: 'store'; readonly call: StoreCall }
  /** A step of some background work has ended, so the next step can begin. */
  | { readonly kind: 'work-done'; readonly completion: Completion }
  /** The disk could not delete a range of keys. */
  | { readonly kind: 'clear-failed'; readonly error: DiskError }
  /** The node begins a graceful stop, and transfers the leadership of its partitions to followers. */
  | { readonly kind: 'transfer-leadership' }
  /** The node accepts no more requests, and tells the other members that it is stopping. */
  | { readonly kind: 'announce-stop' }

/**
 * Tells the node that one step of an asynchronous, multi-step task has finished. Deletions proceed one key range at a
 * time; `at` is the index of the range that was deleted. `stream` identifies an incoming snapshot, and `transfer` an
 * outgoing one.
 */
export type Completion =
  /**
   * A replica was removed from its Raft group, and one range of its data is now deleted. The ranges in `rest` are still
   * to be deleted.
   */
  | {
      readonly kind: 'retired-range-cleared'
      readonly partition: PartitionId
      readonly buckets: BucketRange | undefined
      readonly at: number
    }
  /**
   * One range of obsolete data is deleted. It belonged to an abandoned snapshot, or to the old state that a complete
   * snapshot has replaced.
   */
  | { readonly kind: 'draft-range-cleared'; readonly partition: PartitionId; readonly at: number }
  | InstallCompletion
  /** The disk has read the ranges of a job of the `RangeReader`, or could not read them. */
  | {
      readonly kind: 'ranges-read'
      readonly job: number
      readonly outcome: readonly RangeResult[] | { readonly code: DiskErrorCode; readonly reason: string }
    }
  /** The disk has found these damaged records in the background (`Disk.reportDamageTo`). */
  | { readonly kind: 'damage-found'; readonly found: readonly Damage[] }
  /** The next scan page that was held back for its size may be delivered. Large pages are delivered one per turn. */
  | { readonly kind: 'large-page-due' }
  /** The state for an outgoing snapshot could not be read from the disk. */
  | { readonly kind: 'snapshot-unreadable'; readonly partition: PartitionId; readonly reason: string }
  /** An outgoing snapshot has ended. The receiver has all of it, unless there is an `error`. */
  | { readonly kind: 'snapshot-sent'; readonly transfer: number; readonly error: string | undefined }

/** An input that tells the node that one asynchronous step of installing an incoming snapshot has finished. */
export type InstallCompletion =
  /** One key range of the replica's old data has been deleted, to make room for the snapshot. */
  | { readonly kind: 'old-range-cleared'; readonly stream: number; readonly at: number }
  /**
   * The records left over from an earlier snapshot have been deleted, so the snapshot arriving on `stream` may now be
   * writable.
   */
  | { readonly kind: 'leftovers-cleared'; readonly stream: number }
  /** The disk has no free space for more records, so the snapshot has to be aborted. */
  | { readonly kind: 'disk-filled'; readonly stream: number }
  /** All records of the snapshot are durable. */
  | { readonly kind: 'records-stored'; readonly stream: number }

/**
 * An API call (one of the methods in `CALLS`), queued as an input for the node's driver. These calls are infrequent:
 * a few per minute, from operators and monitoring systems.
 */
export type CallInput = ApiCall & {
  readonly kind: 'call'
  /**
   * Cancellation state. The caller sets `isCancelled` to cancel the call. The node sets `cancel` when it begins a call
   * that can be cancelled.
   */
  readonly progress: { isCancelled: boolean; cancel?: (() => void) | void }
}
