import type { PeerId } from '../../src/base/index.ts'
import type { ChannelName, DiskEntry, DiskOperation, KeyRange, PartitionReport } from '../../src/ports/index.ts'

/** Callbacks for the events of a simulation, called at their virtual time. They have no influence on the run. */
export interface Watcher {
  /** Called when a node's process starts. `entries` reads the content of its disk. */
  onStarted(atUs: number, node: string, peer: PeerId, entries: (range: KeyRange) => DiskEntry[]): void
  /**
   * Called when a node's process has ended. `entries` reads the disk as it is now (unflushed batches may have
   * survived).
   */
  onCrashed(atUs: number, node: string, entries: (range: KeyRange) => DiskEntry[]): void
  /** Called when a node passes a write batch to its disk. */
  onSubmitted(atUs: number, node: string, operations: readonly DiskOperation[]): void
  /**
   * The disk has reported a batch as durable. `operations` is the same array as in `onSubmitted`. Called even if the
   * disk ignores fsync.
   */
  onDurable(atUs: number, node: string, operations: readonly DiskOperation[]): void
  /** Called when a node's disk has durably deleted these keys, as part of a range deletion. */
  onCleared(atUs: number, node: string, keys: readonly Uint8Array[]): void
  /** A frame was passed to the transport. `peer` is the receiver's id, which tells a node from its replacement. */
  onSent(atUs: number, node: string, to: string, channel: ChannelName, payload: Uint8Array, peer: PeerId): void
  /** A frame has reached the node. */
  onDelivered(atUs: number, node: string, from: string, channel: ChannelName, payload: Uint8Array): void
  /**
   * Called after each turn. `reports` is a function, because creating the partition
   * reports is expensive.
   */
  onTurnEnded(atUs: number, node: string, reports: () => readonly PartitionReport[]): void
}
