import type { MemberId, PeerId } from '../../base/index.ts'
import {
  validateInvite,
  isClosed,
  isRevoked,
  memberByPeer,
  NEW_INVITE_ADVICE,
  NO_INVITE_TEXT,
  recoveryCountOf,
  REVOKED_TEXT
} from '../../core/cluster-map/index.ts'
import { certificateStatement, proofStatement } from '../../../protocols/cluster/index.ts'
import type { ClusterMap, InviteProof, RejectionCode } from '../../../protocols/cluster/index.ts'
import type { OwnInvite } from '../../ports/index.ts'
import type { AuthorizationResult } from './connections/handshake-manager.ts'
import type { Hello } from './connections/link.ts'
import type { ClusterContext } from './context.ts'
import type { LocalPeers } from './local-peers.ts'

/**
 * A member that has left keeps its permissions for this many ms. It has to learn that it has left, and to finish its
 * clients' requests.
 */
const FORMER_MEMBER_GRACE_MS = 60_000
const FORGED = `the invite is forged, or was not signed for this node: ${NEW_INVITE_ADVICE}`
const SECRET_ADVICE =
  'give all nodes the same secret, with --secret-file or cluster.secret (docs/how-to/secret-rotation.md)'
const NO_SECRET = 'a node without a secret admits no new node from another machine'
const NO_SECRET_TEXT = `${NO_SECRET}: ${NEW_INVITE_ADVICE}; or ${SECRET_ADVICE}`

const notInvited = (reason: string): AuthorizationResult => ({ code: 'not_invited', reason })

/**
 * Decides which peers this node talks to, by its own copy of the cluster map (`src/core/cluster-map/DESIGN.md`,
 * "Invites and revoked nodes"). Revoked peers get nothing. If the cluster is invite-only, a peer with an invite gets
 * the map and gossip, but only members may access keys and request changes. A member without replicas has the
 * permissions of a member for as long as its invite is valid and unused. A guarded node, which is one without a secret,
 * treats the peers of other machines as an invite-only cluster does.
 */
export class PeerAuthorizer {
  readonly #node: ClusterContext
  readonly #localPeers: LocalPeers
  /** Whether to believe a peer that is no member, and claims to have a newer map (`MapTrustPolicy`). */
  readonly #trusts: (peer: PeerId) => boolean
  readonly #invite: OwnInvite | undefined
  /** The time until which each former member keeps its permissions. */
  readonly #formerMembers = new Map<PeerId, number>()
  /** The connected members without replicas whose invites were valid at the last check. */
  readonly #invited = new Set<PeerId>()

  /** @param invite the invite with which this node was started */
  constructor(
    node: ClusterContext,
    localPeers: LocalPeers,
    trusts: (peer: PeerId) => boolean,
    invite: OwnInvite | undefined
  ) {
    this.#node = node
    this.#localPeers = localPeers
    this.#trusts = trusts
    this.#invite = invite
  }

  /** The epoch in which a token or a node was last revoked, or 0 if none ever was. */
  get revokedEpoch(): number {
    return this.#node.cluster.map?.revokedEpoch ?? 0
  }

  isRevoked(peer: PeerId): boolean {
    return isRevoked(this.#node.cluster.map, peer)
  }

  /** Whether a connected peer may be a stranger, and still join without an invite. */
  isOpenTo(peer: PeerId): boolean {
    const { cluster, options } = this.#node
    return !isClosed(cluster.map) && (options.isGuarded !== true || this.#localPeers.has(peer))
  }

  /** Whether there are peers that need an invite. */
  isRestricted(map: ClusterMap | undefined): boolean {
    return isClosed(map) || this.#node.options.isGuarded === true
  }

  /** Whether a peer may read and write keys, and request reports and changes, once its handshake is accepted. */
  isTrusted(peer: PeerId): boolean {
    const { map } = this.#node.cluster
    if (map === undefined) return true // no handshake is accepted yet
    if (isRevoked(map, peer)) return false
    if (this.#invited.has(peer)) return true
    return (
      this.isOpenTo(peer) ||
      memberByPeer(map, peer) !== undefined ||
      this.#node.turn.nowMs < (this.#formerMembers.get(peer) ?? -Infinity)
    )
  }

  onDisconnected(peer: PeerId): void {
    this.#invited.delete(peer)
  }

  /**
   * To be called when the cluster map `map` replaces `before`. Starts the grace period in which removed members keep
   * their permissions, so that they can finish their requests.
   * @returns the members whose nodes `map` has revoked
   */
  onMapChanged(before: ClusterMap, map: ClusterMap): MemberId[] {
    if (!this.isRestricted(map) || (before.members === map.members && before.admission === map.admission)) return []
    const { nowMs } = this.#node.turn
    for (const [peer, untilMs] of this.#formerMembers) if (untilMs <= nowMs) this.#formerMembers.delete(peer)
    // Removed members keep their permissions for a grace period, unless a recovery from quorum loss has removed them.
    // Members removed by a recovery have no requests to finish, and their machines may have been stolen.
    const leaving = recoveryCountOf(map) === recoveryCountOf(before) ? before.members : []
    for (const { peer } of leaving)
      if (peer !== undefined && memberByPeer(map, peer) === undefined)
        this.#formerMembers.set(peer, nowMs + FORMER_MEMBER_GRACE_MS)
    return before.members.flatMap(({ id, peer }) =>
      peer !== undefined && isRevoked(map, peer) && !isRevoked(before, peer) ? id : []
    )
  }

  authorize(peer: PeerId, hello: Hello): AuthorizationResult {
    const { map } = this.#node.cluster
    this.#invited.delete(peer)
    if (map === undefined) return this.#authorizeWithoutCluster(peer, hello)
    if (this.isTrusted(peer)) return 'accept'
    if (isRevoked(map, peer)) return { code: 'revoked', reason: REVOKED_TEXT }
    if (this.isNamedByNewerInvite(peer)) return 'accept'
    const error = this.#validateInvite(map, peer, hello.invite)
    if (error === undefined && hello.hasNoReplicas === true) this.#invited.add(peer)
    if (error === undefined) return 'accept'
    // Reject a forged invite at once, which ends the connection. Otherwise each repeated handshake would cost a
    // signature check.
    if (error === FORGED) return notInvited(FORGED)
    // Do not reject the peer yet if this node's cluster map may just be too old to show that the peer was admitted or
    // invited.
    const { invite: proof } = hello
    const isNewer =
      proof !== undefined &&
      proof.certificate.epoch > map.epoch &&
      map.admission?.invites.some(({ key }) => key === proof.certificate.key) !== true
    if (hello.clusterId !== map.clusterId || hello.epoch <= map.epoch) return isNewer ? 'wait' : notInvited(error)
    return this.#trusts(peer) && isNewer ? this.#authorizeByIssuer(map, peer, proof) : 'wait'
  }

  /**
   * A guarded node bootstraps a cluster only with the nodes of its own machine. It joins one of another machine only
   * through a member that its operator has named, or else a stranger could make it join the stranger's cluster.
   */
  #authorizeWithoutCluster(peer: PeerId, { clusterId }: Hello): AuthorizationResult {
    if (this.isOpenTo(peer)) return 'accept'
    const isNamed =
      this.#invite?.members.includes(peer) === true || this.#node.events.seeds().connectedSeeds().includes(peer)
    if (clusterId !== undefined) return isNamed ? 'accept' : 'wait'
    return this.#node.options.origin.kind === 'joiner' ? 'wait' : notInvited(`${NO_SECRET}: ${SECRET_ADVICE}`)
  }

  /**
   * The key of the invite with which an accepted peer may be admitted. A former member's invite is validated here,
   * because its handshake was accepted without that check.
   */
  inviteOf(peer: PeerId, hello: Hello): PeerId | undefined {
    const { map } = this.#node.cluster
    if (map === undefined || !isClosed(map)) return undefined
    return this.isTrusted(peer) && this.#validateInvite(map, peer, hello.invite) !== undefined
      ? undefined
      : hello.invite?.certificate.key
  }

  /** Why an invite does not let this peer in now, or undefined if it does. */
  #validateInvite(map: ClusterMap, peer: PeerId, proof: InviteProof | undefined): string | undefined {
    if (proof === undefined) return isClosed(map) ? validateInvite(map, undefined) : NO_SECRET_TEXT
    const { key, expiresAtMs } = proof.certificate
    // The cluster map drops expired invites, so if it lacks this one, use the expiry time in the invite's certificate.
    // That only affects which error is given.
    const known = map.admission?.invites.find((invite) => invite.key === key) ?? { state: 'unused', expiresAtMs }
    if (known.state === 'unused' && known.expiresAtMs <= this.#node.time.timeMs(this.#node.turn.nowMs))
      return `the invite has expired, or the members' clocks disagree: ${NEW_INVITE_ADVICE}`
    return validateInvite(map, key) ?? (this.#isHolder(map, peer, proof) ? undefined : FORGED)
  }

  #isHolder({ clusterId }: ClusterMap, peer: PeerId, { certificate, signature }: InviteProof): boolean {
    return this.#node.signatures.verify(certificate.key, proofStatement(clusterId, peer), signature)
  }

  /**
   * Decides on a peer whose invite is too new to be in this node's cluster map, by checking the issuer's signature.
   * Returns `wait` if the map does not list the issuer. Without this check, a node whose known members have all left
   * could not tell newer members from outsiders.
   */
  #authorizeByIssuer(map: ClusterMap, peer: PeerId, proof: InviteProof): AuthorizationResult {
    const { cluster, signatures } = this.#node
    const { certificate } = proof
    if (cluster.memberOf(certificate.issuer) === undefined) return 'wait'
    const statement = certificateStatement(map.clusterId, certificate)
    const isSigned = signatures.verify(certificate.issuer, statement, certificate.signature)
    return isSigned && this.#isHolder(map, peer, proof) ? 'accept' : notInvited(FORGED)
  }

  /**
   * Whether this node's own invite is newer than its map, and names the peer as a member. A rejected attempt to join
   * leaves a map behind, whose members may all be gone when the node returns with a new invite.
   */
  isNamedByNewerInvite(peer: PeerId): boolean {
    const { map } = this.#node.cluster
    const invite = this.#invite
    if (map === undefined || invite === undefined || invite.proof.certificate.epoch <= map.epoch) return false
    return this.mayAdopt(peer, map)
  }

  /**
   * Whether a node without a cluster may adopt this map. An invited node takes it only from the members that its invite
   * names.
   */
  mayAdopt(from: PeerId, { clusterId }: ClusterMap): boolean {
    return this.#invite === undefined || (this.#invite.clusterId === clusterId && this.#invite.members.includes(from))
  }

  /**
   * Whether a peer's rejection of this node is permanent, so that this process should exit.
   * @param epoch the version of the rejecting peer's map
   */
  isFinal(from: PeerId, code: RejectionCode, epoch: number, reason?: string): boolean {
    const { cluster } = this.#node
    const isAuthoritative =
      cluster.map === undefined ? this.#invite?.members.includes(from) === true : cluster.memberOf(from) !== undefined
    if (!isAuthoritative || code !== 'not_invited') return isAuthoritative && code === 'revoked'
    // If this node is a member, a `not_invited` rejection is final only if the peer's cluster map is newer: this node
    // has then been removed from the map. An older map may not list this node yet.
    if (cluster.selfMember !== undefined) return epoch > cluster.epoch
    // This process sends its invite to every peer. So a rejection for a missing invite was meant for an earlier process
    // of this node, and is not final.
    return (
      this.#invite !== undefined && epoch >= cluster.epoch && reason !== NO_INVITE_TEXT && reason !== NO_SECRET_TEXT
    )
  }
}
