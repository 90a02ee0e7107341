import type { LogIndex, Term } from '../types/index.ts'

/**
 * `noop` is the first entry of each leader's term. `commands` contains writes for the key-value state machine, `map` a
 * change of the cluster map, and `configuration` a change of the group's members. `slice` splits the partition, or is
 * one step in merging it with a neighbouring partition.
 */
export type EntryKind = 'noop' | 'commands' | 'map' | 'configuration' | 'slice'

export interface LogEntry {
  readonly term: Term
  readonly index: LogIndex
  readonly kind: EntryKind
  readonly payload: Uint8Array
}
