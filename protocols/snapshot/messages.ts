import type { SnapshotHeader } from './types.generated.js'

export type { SnapshotHeader }

/**
 * A stream consists of one header, any number of frames with records, and an `end` frame with the total number of
 * records.
 */
export type SnapshotFrame =
  | { readonly kind: 'header'; readonly header: SnapshotHeader }
  /** The values are exactly those of the sender's database, including checksums. */
  | { readonly kind: 'records'; readonly records: readonly SnapshotRecord[] }
  | { readonly kind: 'end'; readonly recordCount: number }

export interface SnapshotRecord {
  readonly key: Uint8Array
  readonly value: Uint8Array
}
