import type { KvErrorDetail } from '../../base/index.js'

/**
 * Whether an untagged transaction runs in one log (`open`), needs two-phase commit (`partitioned`), or fails
 * without any effect.
 */
export type GateOutcome = 'open' | 'partitioned' | KvErrorDetail

/** Decides whether untagged transactions may run. `UntaggedTransactionGate` implements this interface. */
export interface UntaggedGate {
  /** Whether this node's map has one partition, so that transactions may span its buckets. */
  readonly isSinglePartition: boolean
  /**
   * Whether an untagged transaction may run without a call of `open`. False until earlier callers have been called
   * back, so that a later transaction cannot overtake theirs.
   */
  readonly isOpen: boolean
  /**
   * Requests permission to run an untagged transaction. If necessary, first records in the cluster map that such
   * transactions are in use. To be called within a turn.
   * @param callback called once, within a turn, possibly before this method returns. Callers whose outcome is `open` or
   * `partitioned` are called back in the order of their calls.
   */
  open(timeoutMs: number, callback: (outcome: GateOutcome) => void): void
}
