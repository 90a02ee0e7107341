import { newestMark, toEpoch } from '../../base/index.ts'
import type { BatchNumber, ClusterId, Epoch, MemberId, Multiaddr, NodeName, PeerId } from '../../base/index.ts'
import {
  isRevoked,
  clusterVersionOf,
  memberById,
  memberByPeer,
  REVOKED_TEXT,
  zonesOf
} from '../../core/cluster-map/index.ts'
import type { BootstrapSetup } from '../../core/cluster-map/index.ts'
import { encodeClusterFrame, validateClusterMap } from '../../../protocols/cluster/index.ts'
import type { ClusterMap, ClusterMessage, MapCommand, RejectionCode } from '../../../protocols/cluster/index.ts'
import type { HandshakeOwner, SelfIntroduction } from './connections/handshake-manager.ts'
import type { Hello } from './connections/link.ts'
import type { ClusterView } from './cluster-view.ts'
import type { ClusterContext } from './context.ts'
import type { ReplicaSet } from '../partitions/index.ts'
import type { AdmissionHandler } from './admission.ts'
import type { ClusterTime } from './cluster-time.ts'
import { PeerAuthorizer } from './peer-authorizer.ts'
import { ClusterBootstrapper, type BootstrapperOwner } from './cluster-bootstrapper.ts'
import { createBootstrapSetup } from './bootstrap-setup.ts'
import { clusterVersionAllowedBy, clusterVersionKnownBy, HandshakeManager } from './connections/handshake-manager.ts'
import { DiskIdentity } from './disk-identity.ts'
import { ClusterVersionTracker } from './cluster-version-tracker.ts'
import { LocalMapStore } from './local-map-store.ts'
import { LocalPeers } from './local-peers.ts'
import { MapExchange } from './map-exchange.ts'
import { ConnectionDiagnostics, type KnownNodes } from './connection-diagnostics.ts'
import { MemberContacts } from './member-contacts.ts'
import { MapTrustPolicy } from './map-trust.ts'
import { AdmissionRequester } from './admission-requester.ts'
import { OwnNodeRecord } from './own-record.ts'
import { describeDuplicateNode, describeStaleDisk } from '../partitions/index.ts'

/**
 * If the coordinator has at most this many connected peers, it sends them each change of the map. Otherwise, nodes
 * learn of changes by gossip.
 */
const MAP_PUSH_PEERS_MAX = 32
/** After a peer has announced a newer cluster map, this node expects that map to arrive for this many ms. */
const ANNOUNCED_MS = 5000
/** How often the accepted peers are checked again, in ms. Invites expire, and so do former members' permissions. */
const REAUTHORIZE_EVERY_MS = 1000

/** The messages of `Cluster.step` that are small but costly to serve, and so are rate-limited (`PeerRateLimiter`). */
export const COSTLY_KINDS: ReadonlySet<ClusterMessage['kind']> = new Set([
  'map-request',
  'admit-request',
  'bootstrap-accept'
] as const)

/**
 * The kinds of messages that bootstrap a cluster, admit members or change the cluster map. They are ignored if the
 * sender is a member without replicas, because such a member takes no part in these decisions.
 */
const DECIDING_KINDS: ReadonlySet<ClusterMessage['kind']> = new Set([
  'reject',
  'bootstrap-propose',
  'bootstrap-accept',
  'bootstrap-status',
  'map',
  'map-changes',
  'admit-request'
] as const)

/**
 * The cluster that this node belongs to: how it is bootstrapped, how nodes become members, and how this node gets new
 * versions (epochs) of the cluster map (`src/core/cluster-map/DESIGN.md`).
 */
export class Cluster implements ClusterView, HandshakeOwner, BootstrapperOwner {
  readonly #node: ClusterContext
  readonly #replicas: ReplicaSet
  readonly #time: ClusterTime
  readonly #admissions: AdmissionHandler
  readonly #setup: BootstrapSetup
  readonly record: OwnNodeRecord
  readonly identity: DiskIdentity
  readonly handshakes: HandshakeManager
  readonly contacts: MemberContacts
  readonly notices: ConnectionDiagnostics
  readonly clusterVersions: ClusterVersionTracker
  readonly entry: PeerAuthorizer
  readonly localPeers: LocalPeers
  readonly bootstrapper: ClusterBootstrapper
  readonly mapStore: LocalMapStore
  readonly exchange: MapExchange
  #clusterId: ClusterId | undefined
  readonly admission: AdmissionRequester
  #announced = { epoch: 0, atMs: 0 }
  readonly #trust: MapTrustPolicy

  constructor(
    needs: Omit<ClusterContext, 'cluster'>,
    replicas: ReplicaSet,
    time: ClusterTime,
    admissions: AdmissionHandler
  ) {
    const node = { ...needs, cluster: this }
    const { options, boot, commit, outbox, transport, effects, events, log, turn, timers } = node
    this.#node = node
    this.#replicas = replicas
    this.#time = time
    this.#admissions = admissions
    this.#clusterId = boot.node.clusterId
    this.#setup = createBootstrapSetup(options)
    this.notices = new ConnectionDiagnostics(log, options.origin, turn.nowMs)
    this.record = new OwnNodeRecord(node)
    this.localPeers = new LocalPeers(node)
    this.entry = new PeerAuthorizer(node, this.localPeers, (peer) => this.#trusts(peer), options.invite)
    this.admission = new AdmissionRequester(node)
    this.mapStore = new LocalMapStore(commit, (map) => this.#onMapStored(map))
    if (boot.node.clusterId !== undefined && boot.map !== undefined) this.mapStore.begin(boot.map)
    timers.every('reauthorize peers', REAUTHORIZE_EVERY_MS, (nowMs) => {
      if (this.entry.isRestricted(this.map)) this.handshakes.reauthorizePeers(nowMs)
    })
    this.handshakes = new HandshakeManager(
      { cluster: this, outbox, transport, effects, turn, timers, events, time },
      options,
      boot.knownPeers
    )
    this.contacts = new MemberContacts(node, this.handshakes)
    this.#trust = new MapTrustPolicy(node, this.contacts, replicas.system)
    this.identity = new DiskIdentity(node, this.contacts, this.record, this.notices, () =>
      this.handshakes.repeatAll(this.#node.turn.nowMs)
    )
    this.clusterVersions = new ClusterVersionTracker(node, this.handshakes)
    this.exchange = new MapExchange(this.mapStore, outbox, this.handshakes)
    this.bootstrapper = new ClusterBootstrapper(node, this, this.exchange, this.handshakes, this.#setup)
  }

  /** Starts bootstrapping a cluster or requesting admission, depending on the disk and the configuration. */
  begin(nowMs: number): void {
    this.bootstrapper.begin(nowMs)
    if (this.entry.isRevoked(this.#node.options.peer)) this.#node.turn.fatal(REVOKED_TEXT)
    else if (this.map !== undefined) {
      this.#node.events.mapStored(this.map)
      this.admission.begin(nowMs)
    }
  }

  get clusterId(): ClusterId | undefined {
    return this.#clusterId
  }

  get map(): ClusterMap | undefined {
    return this.mapStore.map
  }

  get isSinglePartition(): boolean {
    return this.map?.partitions.length === 1
  }

  get mayLackNewerMap(): boolean {
    return this.#trust.hasDoubted(this.#node.turn.nowMs)
  }

  get epoch(): Epoch {
    return this.map?.epoch ?? toEpoch(0)
  }

  get selfMember(): MemberId | undefined {
    return this.memberOf(this.#node.options.peer)
  }

  memberOf(peer: PeerId): MemberId | undefined {
    return this.map === undefined || isRevoked(this.map, peer) ? undefined : memberByPeer(this.map, peer)?.id
  }

  peerOf(member: MemberId): PeerId | undefined {
    const peer = this.map && memberById(this.map, member)?.peer
    return peer === undefined || isRevoked(this.map, peer) ? undefined : peer
  }

  isAccepted(peer: PeerId): boolean {
    return this.handshakes.isAccepted(peer)
  }

  /** Whether this process counts as the original node, and not as a process on a copy of that node's disk. */
  get isRecognised(): boolean {
    return this.identity.isRecognised(this.#node.turn.nowMs)
  }

  isMember(peer: PeerId): boolean {
    return this.memberOf(peer) !== undefined
  }

  get memberCount(): number | undefined {
    return this.map?.members.length
  }

  /** This node's description of itself in its handshakes. */
  get introduction(): SelfIntroduction {
    const { known, allowed } = this.clusterVersions
    const { expected } = this.bootstrapper
    return {
      version: clusterVersionOf(this.map),
      ...(known > 1 ? { knownClusterVersion: known } : {}),
      ...(allowed < known ? { clusterVersionMax: allowed } : {}),
      ...(expected === undefined ? {} : { expected }),
      ...this.#time.createClockRequest(this.#node.turn.nowMs),
      clusterName: this.map?.clusterName ?? this.#setup.clusterName,
      clusterId: this.#clusterId,
      generation: this.record.now.generation,
      epoch: this.epoch,
      durableBatch: this.identity.announcedBatch,
      lineage: this.identity.lineage,
      ...zonesOf(this.#node.options)
    }
  }

  /**
   * A second process with the identity of a connected peer has connected. The first process is alive and stays
   * connected. The second process is rejected, and the first process is sent the second one's address.
   */
  onDuplicateConnected(peer: PeerId, remote: Multiaddr, reject: (frame: Uint8Array) => void): void {
    const hello = this.handshakes.introduction(peer)
    if (!this.isAccepted(peer) && this.#clusterId !== undefined) {
      // Two processes have this peer id, and neither is accepted yet. Close both connections; both may try again.
      reject(encodeClusterFrame([hello]))
      this.#node.effects.emit({ kind: 'hang-up', peer })
      return
    }
    const reason = `a process with your identity is connected here and alive; yours is the second one, at ${remote}`
    this.notices.onMemberDuplicated(peer, this.handshakes.helloOf(peer)?.name, remote)
    reject(encodeClusterFrame([hello, { kind: 'reject', code: 'identity_in_use', reason, clusterId: this.#clusterId }]))
    this.#node.outbox.cluster(peer, { kind: 'duplicate-identity', multiaddr: remote })
  }

  onConnected(peer: PeerId, isLocal: boolean, nowMs: number): void {
    this.localPeers.onConnected(peer, isLocal)
    this.handshakes.onConnected(peer, nowMs)
  }

  onDisconnected(peer: PeerId): void {
    this.handshakes.onDisconnected(peer)
    this.bootstrapper.gathering?.forget(peer)
    this.exchange.onDisconnected(peer)
    this.#time.onDisconnected(peer)
    this.entry.onDisconnected(peer)
    this.localPeers.onDisconnected(peer)
  }

  /** A dial failed: logged once for each address and reason, and shown in `/status` while this node has no cluster. */
  onDialFailed(target: string, reason: string, nowMs: number, known: KnownNodes): void {
    this.notices.onDialFailed(target, reason, this.map?.members, nowMs, known)
  }

  /**
   * Called when a SWIM probe or its ack arrives from a peer. It carries the epoch of the peer's cluster map, and the
   * number of the peer's newest durable disk batch.
   */
  onProbe(peer: PeerId, epoch: Epoch, durableBatch: BatchNumber): void {
    this.handshakes.recordBatch(peer, durableBatch)
    if (epoch > this.epoch && this.#trusts(peer, epoch)) this.exchange.request(peer, this.map?.epoch)
  }

  /**
   * Whether to believe a peer that claims to have a newer map. Logs a warning if such claims continue while no other
   * member is connected.
   */
  #trusts(peer: PeerId, epoch?: Epoch): boolean {
    if (this.handshakes.helloOf(peer)?.hasNoReplicas === true) return false
    if (this.entry.isNamedByNewerInvite(peer) || this.#trust.trusts(peer, this.#node.turn.nowMs)) {
      if (epoch !== undefined && (epoch >= this.#announced.epoch || !this.isBehind))
        this.#announced = { epoch, atMs: this.#node.turn.nowMs }
      return true
    }
    if (this.#trust.isContradicted(this.#node.turn.nowMs))
      this.notices.onOutdatedMap(peer, this.handshakes.helloOf(peer)?.name)
    return false
  }

  get isBehind(): boolean {
    return this.#announced.epoch > this.epoch && this.#node.turn.nowMs < this.#announced.atMs + ANNOUNCED_MS
  }

  /**
   * Compares the version (`epoch`) of a peer's cluster map with this node's. Requests the peer's map if it is newer,
   * and offers this node's map if the peer's is older.
   */
  compare(peer: PeerId, epoch: Epoch): void {
    if (epoch > this.epoch && this.#trusts(peer, epoch))
      this.exchange.requestThrottled(peer, this.map?.epoch, this.#node.turn.nowMs)
    else if (epoch < this.epoch) this.exchange.offer(peer, epoch)
  }

  step(from: PeerId, message: ClusterMessage, nowMs: number): void {
    if (message.kind === 'hello') {
      this.localPeers.onHandshake(from, message)
      this.bootstrapper.gathering?.noteMember(message, nowMs)
      this.handshakes.hello(from, message, nowMs)
      return
    }
    const hello = this.handshakes.helloOf(from)
    if (hello === undefined) return // messages before the handshake are ignored
    if (hello.hasNoReplicas === true && DECIDING_KINDS.has(message.kind)) return
    const { name, clusterId } = hello
    const isAccepted = this.isAccepted(from)
    switch (message.kind) {
      case 'reject':
        // Ignore a rejection that is meant for another process with this identity, or is about an older handshake.
        if (message.mark !== undefined && message.mark !== newestMark(this.identity.lineage)?.mark) return
        this.#onRejected(from, hello, message.code, message.reason)
        this.bootstrapper.step(
          { ...message, kind: 'rejection', peer: from, name, isBootstrapped: clusterId === message.clusterId },
          nowMs
        )
        return
      case 'welcome':
        if (isAccepted && message.clock !== undefined) this.#time.recordReading(from, message.clock, nowMs)
        this.handshakes.onWelcome(from)
        this.#noteWelcome()
        return
      case 'mark':
        if (isAccepted && this.memberOf(from) !== undefined)
          this.handshakes.learnMark(message.peer, message.mark, nowMs)
        return
      case 'duplicate-identity':
        if (this.handshakes.isAuthoritative(from)) this.identity.onCloneDetected(name, message.multiaddr, nowMs)
        return
      case 'bootstrap-propose':
        this.bootstrapper.step({ ...message, kind: 'proposal', peer: from, name }, nowMs)
        return
      case 'bootstrap-accept':
        this.bootstrapper.limitClusterVersion(clusterVersionAllowedBy(hello))
        this.bootstrapper.step({ ...message, kind: 'acceptance', peer: from, name, zones: zonesOf(hello) }, nowMs)
        return
      case 'bootstrap-status':
        this.bootstrapper.gathering?.recordStatus(from, hello, message, nowMs)
        return
      case 'map-request':
        // A peer that is already accepted as a node of this cluster gets only the changes since its version (epoch) of
        // the cluster map. A node that is still joining needs the full map.
        if (message.epoch === undefined || this.epoch > message.epoch)
          this.exchange.offer(from, isAccepted ? message.epoch : undefined, message.changesOnly)
        return
      case 'map':
        if (clusterVersionOf(message.map) > this.clusterVersions.known) return
        if (this.#clusterId === undefined) {
          if (this.entry.mayAdopt(from, message.map))
            this.bootstrapper.step({ kind: 'map', peer: from, name, map: message.map }, this.#node.turn.nowMs)
        } else if (isAccepted && this.#trusts(from) && validateClusterMap(message.map) === undefined)
          this.takeMap(message.map, undefined)
        return
      case 'map-changes':
        if (isAccepted && this.#trusts(from)) {
          this.#node.events.onMapChanges(message.after, message.commands)
          for (const { map, command } of this.exchange.follow(from, message, nowMs)) this.takeMap(map, command)
        }
        return
      case 'admit-request':
        if (isAccepted) this.#admit(from, hello, message.name, nowMs)
        return
      default:
        if (isAccepted) this.#node.events.onCall(from, message)
    }
  }

  /** Only the coordinator decides on an admission. Other nodes forward the request if the peer has waited too long. */
  #admit(peer: PeerId, hello: Hello, name: NodeName, nowMs: number): void {
    const { system } = this.#replicas
    const map = system.coordinatorMap
    const isMember = this.isMember(peer)
    // Reject a joining peer whose software release is too old. Compare with `required`, not with the cluster version in
    // the map, because a command that raises the version may be in the log but not applied yet.
    const { required } = this.clusterVersions
    if (!isMember && clusterVersionKnownBy(hello) < required) return this.handshakes.rejectOlder(required, nowMs, peer)
    const invite = this.entry.inviteOf(peer, hello) // the map decides if the invite is still unused
    const joining = { name, peer, ...zonesOf(hello), ...(invite === undefined ? {} : { invite }) }
    if (map === undefined) {
      if (!isMember && this.handshakes.isAdmissionOverdue(peer, nowMs)) this.#admissions.forwardAdmission(joining)
      return
    }
    if (memberByPeer(map, peer) !== undefined) return this.exchange.offer(peer, hello.epoch)
    const admission = this.#admissions.decideAdmission(map, joining)
    if (admission.kind === 'reject') this.handshakes.reject(peer, admission.code, admission.reason)
    else if (admission.kind === 'propose') system.proposeMap(admission.command)
  }

  onPeerIntroduced(from: PeerId, hello: Hello): void {
    // While this node has no cluster, ignore a member without replicas. Such a member takes no part in bootstrapping,
    // and its cluster may no longer exist.
    if (hello.hasNoReplicas === true && this.#clusterId === undefined) return
    this.bootstrapper.onHandshake(from, hello, this.#node.turn.nowMs)
    const { name, clusterId } = hello
    const ownName = this.#setup.clusterName
    // Passing this node's own cluster name as the peer's disables the bootstrapper's name check. The check does not
    // apply if either node has no cluster name, or if this node has a cluster id to compare instead.
    const isChecked = hello.clusterName !== '' && ownName !== '' && this.#clusterId === undefined
    const clusterName = isChecked ? hello.clusterName : ownName
    this.bootstrapper.step({ kind: 'hello', peer: from, name, clusterId, clusterName }, this.#node.turn.nowMs)
    if (hello.epoch > this.epoch && this.#clusterId === hello.clusterId && this.#trusts(from, hello.epoch))
      this.exchange.request(from, this.map?.epoch)
  }

  onPeerAccepted(peer: PeerId, hello: Hello): void {
    if (this.map !== undefined && this.selfMember === undefined) this.admission.requestSoon(this.#node.turn.nowMs)
    this.#noteWelcome()
    this.#node.events.peerAccepted(peer, hello)
  }

  #noteWelcome(): void {
    if (this.handshakes.isWelcome) this.identity.onWelcome(this.#node.turn.nowMs)
  }

  onPeerRejected(peer: PeerId, code: RejectionCode, reason: string, named?: NodeName): void {
    const name = named ?? this.handshakes.helloOf(peer)?.name ?? (this.map && memberByPeer(this.map, peer)?.name)
    this.notices.onRejectingPeer(peer, name, code, reason, this.map === undefined)
  }

  #onRejected(from: PeerId, { name, epoch }: Hello, code: RejectionCode, reason: string): void {
    const isFatal =
      this.handshakes.isAuthoritative(from) &&
      (code === 'disk_rolled_back' ||
        (code === 'identity_in_use' && !this.identity.isEstablished(this.#node.turn.nowMs, from)))
    const text = `${name} rejected this node: ${reason}`
    if (isFatal)
      this.#node.turn.fatal(
        code === 'disk_rolled_back' ? describeStaleDisk(text) : describeDuplicateNode(text, this.#node.options.name)
      )
    else if (!this.admission.hasLeft && this.entry.isFinal(from, code, epoch, reason))
      this.#node.turn.fatal(
        this.selfMember === undefined || code === 'revoked' ? text : `this node is no longer a member. ${text}`
      )
    else this.notices.onRejectedByPeer(from, name, code, reason, this.selfMember !== undefined)
  }

  /**
   * Writes all of this node's own records (such as its cluster map) again from memory. To be called when one of them is
   * damaged on the disk.
   */
  storeAgain(): void {
    const { map } = this
    if (map === undefined) return
    this.record.update({})
    this.bootstrapper.storeAgain()
    this.clusterVersions.storeAgain()
    this.mapStore.write(map)
  }

  /** The cluster's id and map become durable together, and take effect only then. */
  joinCluster(map: ClusterMap): void {
    const { commit, log } = this.#node
    const memberId = memberByPeer(map, this.#node.options.peer)?.id
    this.record.joinCluster({ clusterId: map.clusterId, memberId })
    this.clusterVersions.promise(clusterVersionOf(map))
    this.mapStore.write(map)
    commit.afterUrgentFlush(() => {
      log.info('this node belongs to a cluster', {
        clusterId: map.clusterId,
        epoch: map.epoch,
        admitted: memberId !== undefined
      })
      this.#clusterId = map.clusterId
      this.mapStore.begin(map)
      this.handshakes.rejectOlder(clusterVersionOf(map), this.#node.turn.nowMs)
      this.notices.clearBlocker()
      this.#node.events.mapStored(map)
      this.admission.begin(this.#node.turn.nowMs)
      this.handshakes.repeatAll(this.#node.turn.nowMs)
    })
  }

  /**
   * Makes a map the current one if it is newer. `ClusterEvents.mapStored` is called once it is durable.
   * @param command the change that leads from the current map to this one, or undefined if it is not known or there are
   * several
   */
  takeMap(map: ClusterMap, command: MapCommand | undefined): void {
    const { commit } = this.#node
    if (map.clusterId !== this.#clusterId || map.epoch <= this.epoch) return
    // Ignore a map whose cluster version this release does not know. No correct member sends one: it would reject this
    // node's handshake first.
    const clusterVersion = clusterVersionOf(map)
    if (clusterVersion > this.clusterVersions.known) return
    const [before, versionBefore, old = map] = [this.selfMember, clusterVersionOf(this.map), this.map]
    this.clusterVersions.promise(clusterVersion)
    this.mapStore.take(map, command)
    for (const member of this.entry.onMapChanged(old, map))
      if (member !== before)
        commit.afterUrgentFlush(() => {
          this.#replicas.memberDisconnected(member, this.#node.turn.nowMs) // its frames are ignored from now on
        })
    if (clusterVersion > versionBefore) {
      this.#node.log.info(
        'the cluster version has risen: new operations are available, and older releases can no longer run in it',
        { clusterVersion }
      )
      this.handshakes.rejectOlder(clusterVersion, this.#node.turn.nowMs)
    }
    const memberId = this.selfMember
    if (memberId !== undefined && before === undefined) {
      this.notices.clearBlocker()
      this.record.update({ isJoining: true })
    }
    if (memberId === undefined && before !== undefined) {
      this.admission.hasLeft = true
      // A revoked node is stopped by its map (`begin`), with advice of its own.
      if (!isRevoked(map, this.#node.options.peer))
        this.record.update({ departure: memberById(old, before)?.leavingProcess === undefined ? 'removed' : 'on_stop' })
      commit.afterUrgentFlush(() => {
        if (isRevoked(map, this.#node.options.peer)) this.#node.turn.fatal(REVOKED_TEXT)
        else this.#node.events.departed()
      })
    }
    if (map.admission !== old.admission) this.handshakes.reauthorizePeers(this.#node.turn.nowMs)
    const listeners = this.handshakes.membersWithoutReplicas().map(({ peer }) => peer)
    const isCoordinator = this.#replicas.system.coordinatorMap !== undefined
    if (!isCoordinator || this.handshakes.linkCount - listeners.length > MAP_PUSH_PEERS_MAX) return
    for (const peer of [...this.handshakes.accepted(), ...listeners]) this.exchange.offer(peer, toEpoch(map.epoch - 1))
  }

  #onMapStored(map: ClusterMap): void {
    this.#node.log.info('a newer cluster map', {
      epoch: map.epoch,
      members: map.members.length,
      admitted: this.selfMember !== undefined
    })
    this.handshakes.onMapChanged(this.#node.turn.nowMs)
    this.#noteWelcome()
    this.#node.events.mapStored(map)
  }
}
