import type { ClusterId, Epoch, Multiaddr, PeerId } from '../types/index.js'

/**
 * The part of the cluster map that says who may become a member (`src/core/cluster-map/DESIGN.md`,
 * "Invites and revoked nodes").
 */
export interface MapAdmission {
  /**
   * Defined while the cluster is closed, which means that only invited nodes are admitted: the last epoch with a new
   * invite or a revocation.
   */
  readonly closedEpoch: Epoch | undefined
  /** The oldest first. Used and cancelled invites stay at least until they expire. */
  readonly invites: readonly MapInvite[]
  /** The peers that no node talks to any more, the oldest first. */
  readonly revoked: readonly PeerId[]
}

/** An invite is a key pair. The cluster has only the public key. */
export interface MapInvite {
  /** The public key, in the form of a peer id. */
  readonly key: PeerId
  /** In ms since 1970, by the cluster's time. */
  readonly expiresAtMs: number
  readonly state: 'unused' | 'used' | 'cancelled'
}

export type AdmissionCommand =
  /** Adds an invite and closes the cluster. Invites that had expired at `createdAtMs` are dropped. */
  | { readonly kind: 'add-invite'; readonly key: PeerId; readonly expiresAtMs: number; readonly createdAtMs: number }
  /**
   * Cancels all unused invites. With `reopens`, nodes need no invite from now on. `epoch` is that of the asking node's
   * map: a late copy of the command must not undo a newer invite or revocation.
   */
  | { readonly kind: 'cancel-invites'; readonly epoch: Epoch; readonly reopens: boolean }
  /**
   * Shuts a peer out for good, declares its member lost, cancels all unused invites, and closes the cluster. In a
   * request, `force` allows that groups lose their quorum. In the log it says that they do: the member is then not
   * declared lost, so that a `recover` command can still name it.
   */
  | { readonly kind: 'revoke-node'; readonly peer: PeerId; readonly force: boolean }

/**
 * A member's statement that it has made an invite. A node whose map is too old to have the invite can still verify
 * this.
 */
export interface InviteCertificate extends Pick<MapInvite, 'key' | 'expiresAtMs'> {
  /** Maps have the invite from this epoch on. */
  readonly epoch: Epoch
  readonly issuer: PeerId
  /** By `issuer`, of `certificateStatement`. */
  readonly signature: Uint8Array
}

/** What an invited node shows in its handshake. It is of no use to a node with another peer id. */
export interface InviteProof {
  readonly certificate: InviteCertificate
  /** By the invite's key, of `proofStatement`. */
  readonly signature: Uint8Array
}

/** Everything that a new node needs to join. It passes from `gokeydb invite` to `gokeydb join`, never between nodes. */
export interface Invite {
  readonly clusterId: ClusterId
  /** Addresses of members, each ending with `/p2p/…`. */
  readonly multiaddrs: readonly Multiaddr[]
  readonly certificate: InviteCertificate
  /** The invite's private key. */
  readonly seed: Uint8Array
  /** The cluster's secret, if it has one. */
  readonly secret: string | undefined
}
