import type { BatchNumber, Epoch, Generation, Incarnation, Multiaddr, NodeName, PeerId } from '../types/index.js'
import type { ClockReading, Digest, MemberHealth } from './types.generated.js'

export type * from './types.generated.js'

/**
 * One statement about one member. `alive` and `left` are announced by the member itself. `suspect` and `dead` are
 * opinions of other members; the rest of such a record is copied from the member's own announcement. The generation
 * counts the starts of the member's process. The incarnation counts the member's announcements since the last start. Of
 * two statements, the one with the higher (generation, incarnation) is newer.
 */
export interface MemberRecord {
  readonly peer: PeerId
  readonly name: NodeName
  readonly generation: Generation
  readonly incarnation: Incarnation
  readonly health: MemberHealth
  /** Dialable addresses, without `/p2p/…`. */
  readonly multiaddrs: readonly Multiaddr[]
  /** `http://HOST:PORT` of the member's HTTP port, or empty if it has none. */
  readonly http: string
  /**
   * The member's own signature of its announcement (`encodeSelfStatement`). `suspect` and `dead` records carry the same
   * signature, so they too prove that the member made the announcement. Always SIGNATURE_SIZE_BYTES long on the wire;
   * empty only in a record from the disk that has none.
   */
  readonly signature: Uint8Array
  /** Only with `suspect`: the member whose own probe of the suspect failed. The signature does not cover this field. */
  readonly accuser?: PeerId | undefined
}

/** The common fields of probes and their responses. */
export interface ProbeHeader {
  /** The number of the ping, echoed in its response; unique per sender and generation. */
  readonly sequence: number
  /** The epoch (version) of the sender's cluster map, or 0 if it has no map yet. */
  readonly epoch: Epoch
  /**
   * The number of the sender's newest synced disk write. If this number is lower after a restart, the sender's disk was
   * rolled back.
   */
  readonly durableBatch: BatchNumber
  /** Member records that are spread by gossip. */
  readonly updates: readonly MemberRecord[]
  /** Only in a ping: the sender's monotonic time. If present, it requests the receiver's clock (`ClockReading`). */
  readonly requestedMs?: number
  /** Only in an ack: the clock reading that the ping requested with `requestedMs`. */
  readonly clock?: ClockReading
}

export type MembershipMessage =
  | ({ readonly kind: 'ping' } & ProbeHeader)
  | ({ readonly kind: 'ack' } & ProbeHeader)
  | ({ readonly kind: 'ping-request'; readonly target: PeerId } & ProbeHeader)
  | ({ readonly kind: 'nack'; readonly target: PeerId } & ProbeHeader)
  | Digest
  /**
   * Records that the receiver lacks according to its digest, or probably lacks because the two nodes have just
   * connected.
   */
  | { readonly kind: 'sync'; readonly records: readonly MemberRecord[] }
