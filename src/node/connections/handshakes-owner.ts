import type { BatchNumber, ClusterId, Epoch, Generation, Lineage, NodeName, PeerId } from '../../base/index.js'
import type { ClusterMessage, RefusalCode } from '../../../protocols/cluster/index.js'

export type Hello = ClusterMessage & { readonly kind: 'hello' }

/** Whether a peer may talk to this node. `wait`: not yet, but this node's map may be too old to tell. */
export type EntryVerdict = 'accept' | 'wait' | { readonly code: RefusalCode; readonly reason: string }

/** A node's description of itself in its handshake. */
export interface SelfIntroduction {
  /**
   * The level of commands of the node's cluster, or 1 if it has none. Every version refuses a handshake whose `version`
   * it does not know.
   */
  readonly version: number
  /** The highest level that the node knows; absent if that is 1. */
  readonly level?: number
  /** Asks for the peer's clock (`ClusterTime`). */
  readonly askedMs?: number
  readonly clusterName: string
  /** Undefined if the node does not belong to a cluster yet. */
  readonly clusterId: ClusterId | undefined
  readonly generation: Generation
  readonly epoch: Epoch
  /** The newest durable batch that the node is allowed to announce (`Identity.announcedBatch`). */
  readonly durableBatch: BatchNumber
  /**
   * The random marks that distinguish the node's disk from copies of it. Marks that are not durable yet are left out.
   */
  readonly lineage: Lineage
}

/**
 * The properties of the cluster that `Handshakes` reads, and the methods that it calls when handshakes arrive.
 * `Cluster` implements it.
 */
export interface HandshakesOwner {
  readonly introduction: SelfIntroduction
  /**
   * Whether this node's own cluster map lists the peer. An unlisted peer can claim to belong to the same cluster, but
   * what it says about this node is ignored.
   */
  isMember(peer: PeerId): boolean
  /** Whether a peer is kept out because it is revoked or has no invite. */
  entryVerdict(peer: PeerId, hello: Hello): EntryVerdict
  /** The message with which this node accepts a handshake. It answers the handshake's question for the clock. */
  welcomeFor(hello: Hello): ClusterMessage
  /** A peer has sent a valid handshake, so this node can now send it messages. */
  peerIntroduced(peer: PeerId, hello: Hello): void
  /** A connected peer belongs to the same cluster as this node. */
  peerAccepted(peer: PeerId, hello: Hello): void
  /**
   * This node has learned a mark (`LineageMark`) that should be stored: a newer mark of a member's disk, or the mark of
   * a disk that this node refused.
   */
  memberMarked(peer: PeerId): void
  /** This node refuses a peer. `name` is given if `Handshakes` does not keep the peer's handshake. */
  peerRefused(peer: PeerId, code: RefusalCode, reason: string, name?: NodeName): void
}
