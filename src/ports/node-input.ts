import type { PartitionId } from '../base/index.js'
import type { Consistency, WriteOperation } from '../../protocols/kv/index.js'
import type { AnswerCallback, ChangeCallback, ChangeMemberOptions, MapCallback, PlanCallback, SettingsCallback, SurveyedMember, SurveyedPartition } from './node-api.js'
import type { DiskError } from './disk.js'
import type { TransportInput } from './transport.js'

/** All inputs of a node. The node's main loop handles them in the order of arrival. One pass of the loop (a turn) handles all that are waiting. */
export type NodeInput =
  | TransportInput
  | AdminRequest
  /** The disk batch in progress is durable, or could not be written. */
  | { readonly kind: 'flushed', readonly error: DiskError | undefined }
  | { readonly kind: 'get', readonly key: Uint8Array, readonly consistency: Consistency, readonly timeoutMs: number, readonly answer: AnswerCallback }
  | { readonly kind: 'write', readonly operation: WriteOperation, readonly timeoutMs: number, readonly answer: AnswerCallback }
  /** A piece of work that began in an earlier turn is done; `proceed` continues from there. */
  | { readonly kind: 'work-done', readonly work: BackgroundWork, readonly partition: PartitionId, readonly proceed: Proceed }
  /** The node begins a graceful stop, and transfers the leadership of its partitions to followers. */
  | { readonly kind: 'hand-over' }
  /** The node accepts no more requests, and tells the other members that it is stopping. */
  | { readonly kind: 'announce-stop' }

export type Proceed = (nowMs: number) => void

/** Disk and stream I/O that runs in the background, between turns. */
export type BackgroundWork =
  /** Deleting the records of a replica that was removed from its Raft group, one key range after another. */
  | 'clear-retired'
  /** Deleting the old state of a replica that is receiving a snapshot, one key range after another. */
  | 'clear-replaced'
  /** Deleting a snapshot that was abandoned, or the data that a snapshot has replaced, one key range after another. */
  | 'clear-draft'
  /** Storing the records of a snapshot that has arrived. */
  | 'store-snapshot'
  /** Ending the transfer of an incoming snapshot early, because the disk has no room for more records. */
  | 'abort-snapshot'
  /** Reading the state for an outgoing snapshot. This work produces a `work-done` input only if it fails. */
  | 'read-state'
  | 'send-snapshot'

/** Infrequent requests (a few per minute) from operators and monitoring systems. The fields are the parameters of the methods of `NodeApi`. */
export type AdminRequest =
  | { readonly kind: 'change-member', readonly name: string | undefined, readonly change: 'leave' | 'stay', readonly options: ChangeMemberOptions, readonly answer: ChangeCallback }
  | { readonly kind: 'recover', readonly lost: readonly string[], readonly timeoutMs: number, readonly answer: ChangeCallback }
  | { readonly kind: 'plan', readonly partitions: number | undefined, readonly timeoutMs: number, readonly answer: PlanCallback }
  | { readonly kind: 'scale', readonly partitions: number, readonly timeoutMs: number, readonly answer: ChangeCallback }
  | { readonly kind: 'cancel-plan', readonly timeoutMs: number, readonly answer: ChangeCallback }
  | { readonly kind: 'settings', readonly timeoutMs: number, readonly answer: SettingsCallback }
  | { readonly kind: 'survey-members', readonly answer: (members: readonly SurveyedMember[]) => void }
  | { readonly kind: 'survey-partitions', readonly answer: (partitions: readonly SurveyedPartition[]) => void }
  /** `isWanted` returns whether the client is still connected. `onStarted` receives the function that cancels the watch. */
  | { readonly kind: 'watch-map', readonly after: number, readonly timeoutMs: number, readonly answer: MapCallback, readonly isWanted: () => boolean, readonly onStarted: (cancel: () => void) => void }
