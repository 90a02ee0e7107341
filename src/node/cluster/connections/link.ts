import type { BatchNumber, LineageMark, PeerId } from '../../../base/index.ts'
import type { ClusterMessage } from '../../../../protocols/cluster/index.ts'

export type Hello = ClusterMessage & { readonly kind: 'hello' }

/** A connected member without replicas, as described by its handshake. */
export interface MemberWithoutReplicas {
  readonly peer: PeerId
  readonly hello: Hello
  /** When the member last sent its handshake. */
  readonly sinceMs: number
}

/** A connection to a peer, as `HandshakeManager` sees it. */
export interface Link {
  hello: Hello | undefined
  /**
   * The time from which the connection's timeouts are measured. It is reset when the connection opens, when the peer
   * sends a handshake, and when this node's cluster or the identity of its disk (its lineage, see `HandshakeManager`)
   * changes. Repeated handshakes of a member of another cluster do not count.
   */
  sinceMs: number
  /** The time at which this node last sent its handshake. */
  sentMs: number
  /**
   * A node numbers its disk writes (batches), and announces the newest durable one. This is the highest number that the
   * peer had announced before the connection opened. If the peer's handshake contains a lower number, the peer's disk
   * was rolled back to an older state.
   */
  readonly heardBefore: BatchNumber
  /** Whether both sides belong to the same cluster. If not, this node reads only the cluster channel. */
  accepted: boolean
  /** Whether the peer has accepted this process as the original node, not as a process on a copy of its disk. */
  hasWelcomed: boolean
  /** Whether the peer was rejected as revoked or uninvited. Nothing more that it sends here counts. */
  isShutOut: boolean
}

/**
 * What this node knew about a peer's disk before the peer's newest process connected. This knowledge is restored if
 * another member reports that the process runs on a copy of the disk.
 */
export interface KnownBefore {
  readonly mark: LineageMark | undefined
  readonly heardBatch: BatchNumber
  /** The time at which the first handshake from the peer's most recently started process arrived. */
  readonly sinceMs: number
}
