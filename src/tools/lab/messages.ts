import type { KvErrorDetail } from '../../base/index.ts'
import type { FaultKind, LabReport } from '../../ports/index.ts'

/** A client's request to the fault lab, which injects faults into a local cluster. */
export type LabCall =
  | { readonly do: 'report' }
  | { readonly do: 'fault'; readonly kind: FaultKind; readonly node: string; readonly forMs: number | undefined }
  /** Without `node`, repairs all nodes. */
  | { readonly do: 'repair'; readonly node: string | undefined }
  | { readonly do: 'start-check' | 'stop-check' | 'clear' }
  /**
   * Requests a simulator scenario that replays the lab's faults. `partitions` is the current partition count, if the
   * node knows it.
   */
  | { readonly do: 'scenario'; readonly partitions: number | undefined }

export type LabResponse =
  | { readonly kind: 'report'; readonly report: LabReport }
  | { readonly kind: 'scenario'; readonly yaml: string }
  | { readonly kind: 'failed'; readonly detail: KvErrorDetail }

/**
 * IPC messages from the lab's supervisor to a node. The `lab` field distinguishes them from other process managers'
 * messages.
 */
export type ToNode =
  | { readonly lab: 'hello' }
  | { readonly lab: 'response'; readonly id: number; readonly response: LabResponse }
  | { readonly lab: 'cut'; readonly isCut: boolean }

export type ToSupervisor =
  | { readonly lab: 'call'; readonly id: number; readonly call: LabCall }
  /** The node has written the response to the fault injection request `id` to the client's socket. */
  | { readonly lab: 'delivered'; readonly id: number }

/**
 * Whether an ipc message belongs to the lab. Checking the field `lab` is enough, because both ends of the channel are
 * this program.
 */
export const isLabMessage = <Message extends ToNode | ToSupervisor>(message: unknown): message is Message =>
  typeof message === 'object' && message !== null && 'lab' in message
