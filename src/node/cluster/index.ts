/** The other nodes: connections, the cluster map, membership and RPCs. */
import type { MemberId, PeerId, Prng } from '../../base/index.ts'
import type { Environment } from '../environment.ts'
import type { PartitionParts, ReplicaEvents } from '../partitions/index.ts'
import type { AdmissionHandler } from './admission.ts'
import { FROM_MEMBERS, RpcDispatcher } from './calls/rpc-dispatcher.ts'
import type { ClusterTime } from './cluster-time.ts'
import { Cluster } from './cluster.ts'
import { EarlyFrameBuffer } from './connections/early-frame-buffer.ts'
import type { Hello } from './connections/link.ts'
import { Outbox } from './connections/outbox.ts'
import type { ClusterEvents } from './context.ts'
import { clusterFigures } from './figures.ts'
import type { ClusterFigures } from './figures.ts'
import { MapWatchRegistry } from './map-watch-registry.ts'
import { DuplicateClusterDetector } from './peers/duplicate-cluster-detector.ts'
import { FitnessMonitor } from './peers/fitness-monitor.ts'
import { FitnessReporter } from './peers/fitness-reporter.ts'
import { MemberHealth } from './peers/member-health.ts'
import { PeerManager } from './peers/peer-manager.ts'
import { RelayManager } from './peers/relay-manager.ts'

export { decideAdmission, type Admission, type JoinRequest, type Presence } from './admission.ts'
export { configuredSettings } from './bootstrap-setup.ts'
export { BroadcastRpc } from './calls/broadcast-rpc.ts'
export { CoordinatorRpc, coordinatorSchedule, WAITING_MAX } from './calls/coordinator-rpc.ts'
export { PeerRequestTable, sendQuery } from './calls/peer-request-table.ts'
export { createIdGenerator, PendingCallTable, type Call } from './calls/pending-call-table.ts'
export { FROM_MEMBERS, type RpcDispatcher, type RpcReply, type RpcRequest } from './calls/rpc-dispatcher.ts'
export { ClusterTime } from './cluster-time.ts'
export type { ClusterVersionTracker } from './cluster-version-tracker.ts'
export type { ClusterView } from './cluster-view.ts'
export type { Cluster } from './cluster.ts'
export type { EarlyFrame } from './connections/early-frame-buffer.ts'
export { FEW_MEMBERS_MAX } from './connections/hang-up-grace.ts'
export { SMALL_VALUE_BYTES_MAX, type RequestChannel } from './connections/outbox.ts'
export { PeerRateLimiter } from './connections/peer-rate-limiter.ts'
export type { MapWatchRegistry } from './map-watch-registry.ts'
export { AvailabilityTracker } from './peers/availability-tracker.ts'
export { absentNames, type MemberHealth } from './peers/member-health.ts'
export { buildMembershipOptions } from './peers/membership-options.ts'
export type { PeerManager } from './peers/peer-manager.ts'
export { spareRelays, type RelayedPair } from './peers/relay-manager.ts'

export interface ClusterParts extends Pick<ReplicaEvents, 'sendToMember' | 'isMajorityPresent' | 'replicasMayStart'> {
  readonly time: ClusterTime
  readonly outbox: Outbox
  readonly cluster: Cluster
  readonly mapWatches: MapWatchRegistry
  readonly peerManager: PeerManager
  readonly health: MemberHealth
  readonly fitnessMonitor: FitnessMonitor
  readonly fitnessReporter: FitnessReporter
  readonly relayManager: RelayManager
  readonly duplicateClusters: DuplicateClusterDetector
  readonly calls: RpcDispatcher
  /** Frames that arrived before their sender's handshake was accepted. */
  readonly early: EarlyFrameBuffer
  /** Frames whose senders know of a revocation that this node's map lacks. They are held until it has caught up. */
  readonly heldFrames: EarlyFrameBuffer
  readonly clusterFigures: () => ClusterFigures
}

/** What the cluster needs from the subsystems above. */
export interface ClusterListener extends AdmissionHandler {
  /** A peer of the same cluster has connected. If it is a member, `onMemberConnected` follows. */
  onPeerAccepted(peer: PeerId, hello: Hello): void
  onMemberConnected(member: MemberId): void
  /** The newest map is durable, and the replicas that it assigns to this node have been started. */
  onMapStored(): void
}

type ClusterNeeds = Environment & Pick<PartitionParts, 'boot' | 'commit' | 'replicas'> & Pick<ClusterParts, 'time'>

export function createCluster(needs: ClusterNeeds, random: Prng, above: ClusterListener): ClusterParts {
  const { options, boot, replicas, time, turn } = needs

  /** Just after startup, messages to unconnected members are dropped: this node still waits for them to dial it. */
  const sendToMember: ReplicaEvents['sendToMember'] = (to, message, isUrgent = false) => {
    const peer = cluster.peerOf(to)
    if (peer === undefined) return
    const isAccepted = cluster.isAccepted(peer)
    if (isAccepted && (isUrgent || replicas.windows.isUrgent(to, message.kind, turn.nowMs)))
      outbox.urgent(peer, message)
    else if (isAccepted || !peerManager.discovery.waitsForDials(turn.nowMs)) outbox.replication(peer, message)
  }
  const isMajorityPresent = (members: readonly MemberId[]): boolean =>
    2 * members.filter((member) => peerManager.isPresent(member)).length > members.length
  const replicasMayStart = (): void => {
    const { map, selfMember } = cluster
    if (map !== undefined && selfMember !== undefined) replicas.start(map, selfMember, boot.partitions, turn.nowMs)
  }
  const events: ClusterEvents = {
    seeds: () => peerManager.discovery.sources,
    onForeignPeer: (peer, hello) => duplicateClusters.onForeignPeer(peer, hello, turn.nowMs),
    onMemberMarked: (peer) => peerManager.remember(peer),
    onMapChanges: (after, commands) => mapWatches.onChanges(after, commands, turn.nowMs),
    onCall: (from, message) => calls.step(from, message, turn.nowMs),
    isPresent: (member) => peerManager.isPresent(member),
    isMajorityPresent,
    isMajorityConnected: (members) =>
      2 * members.filter((member) => peerManager.isConnected(member) !== false).length > members.length,
    peerAccepted(peer, hello) {
      peerManager.onAccepted(peer, hello, turn.nowMs)
      above.onPeerAccepted(peer, hello)
      const member = cluster.memberOf(peer)
      if (member !== undefined) {
        replicas.memberConnected(member, turn.nowMs)
        above.onMemberConnected(member)
      }
      for (const { channel, payload } of early.take(peer)) turn.input({ kind: 'frame', peer, channel, payload })
    },
    mapStored(map) {
      mapWatches.onMapStored(map, turn.nowMs)
      if (map !== cluster.map) return
      time.onMapChanged(map)
      peerManager.onMapChanged()
      replicasMayStart()
      above.onMapStored()
    },
    departed() {
      replicas.hasLeft = true
      needs.log.info('this node has left its cluster')
      const { onDeparted } = needs.ports
      onDeparted()
    }
  }

  const early = new EarlyFrameBuffer()
  const fitnessMonitor = new FitnessMonitor(options.tuning, turn.nowMs)
  const outbox: Outbox = new Outbox(
    needs.transport,
    needs.effects,
    (peer, isResponse) => peerManager.onFramesSent(peer, isResponse),
    () => cluster.entry
  )
  const cluster = new Cluster({ ...needs, outbox, events }, replicas, time, above)
  const mapWatches = new MapWatchRegistry(cluster, needs.timers)
  const context = { ...needs, outbox, cluster, fitnessMonitor }
  const peerManager = new PeerManager(context, random)
  const health = new MemberHealth(options.peer, cluster, peerManager)
  const relayManager = new RelayManager(context, peerManager)
  const duplicateClusters = new DuplicateClusterDetector(context, peerManager)
  const calls = new RpcDispatcher({ ...context, health })
  calls.on('route-report', FROM_MEMBERS, (report, from, nowMs) => relayManager.recordReport(from, report, nowMs))
  calls.on('sightings', FROM_MEMBERS, ({ sightings }, _, nowMs) => duplicateClusters.recordSightings(sightings, nowMs))
  const peers = { peerManager, health, relayManager, duplicateClusters, fitnessReporter: new FitnessReporter(context) }
  const frames = { outbox, early, heldFrames: new EarlyFrameBuffer() }
  const forReplicas = { sendToMember, isMajorityPresent, replicasMayStart }
  const parts = { time, cluster, mapWatches, fitnessMonitor, calls, ...peers, ...frames, ...forReplicas }
  const all = { ...needs, ...parts }
  return { ...parts, clusterFigures: () => clusterFigures(all) }
}
