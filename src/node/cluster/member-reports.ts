import { memoize } from '../../base/index.ts'
import type { MemberId, PeerId } from '../../base/index.ts'
import { machinesIn, memberByPeer, memberName, zonesOf } from '../../core/cluster-map/index.ts'
import { findGroups } from '../../core/placement/index.ts'
import type { ClusterMap, MapMember } from '../../../protocols/cluster/index.ts'
import { relayedOf } from '../../ports/index.ts'
import type { MemberReport, MemberState, RelayedLink } from '../../ports/index.ts'
import type { Environment } from '../environment.ts'
import type { ClusterTime } from './cluster-time.ts'
import type { Cluster } from './cluster.ts'
import type { MemberHealth } from './peers/member-health.ts'
import type { PeerManager } from './peers/peer-manager.ts'
import type { RelayManager } from './peers/relay-manager.ts'

export interface MemberSources extends Environment {
  readonly time: ClusterTime
  readonly cluster: Cluster
  readonly peerManager: PeerManager
  readonly health: MemberHealth
  readonly relayManager: RelayManager
}

/** The pairs of running members that have no direct route to each other, by name. */
export function relayedLinks({ cluster: { map }, relayManager }: MemberSources): RelayedLink[] {
  const nameOf = (member: MemberId): string => memberName(map, member)
  return relayManager.pairs.map(({ members: [one, other], relay, possibleRelays }) => ({
    members: [nameOf(one), nameOf(other)],
    through: relay === undefined ? undefined : nameOf(relay),
    possibleRelays: possibleRelays.map(nameOf)
  }))
}

/** The `group` of each member's report. Empty if the map has only one replica group. */
const groupsIn = memoize((map: ClusterMap): ReadonlyMap<MemberId | undefined, { readonly group: number }> => {
  const groups = findGroups(map.partitions.map(({ replicas }) => replicas))
  const entries = groups.flatMap((group, index) => group.map((member) => [member, { group: index + 1 }] as const))
  return new Map(groups.length > 1 ? entries : [])
})

/**
 * Reports about all members in the cluster map, all other peers known to the membership protocol, and the connected
 * members without replicas: this node first, then the rest by name.
 */
export function memberReports(parts: MemberSources): MemberReport[] {
  const { options, cluster, peerManager, turn } = parts
  const { map } = cluster
  const links = relayedLinks(parts)
  const ageOf = (sinceMs: number): number => Math.max(0, Math.round(turn.nowMs - sinceMs))
  /** The report on a node of which only the map tells anything. */
  const unseen = (name: string, peer: PeerId | undefined, member?: MapMember): MemberReport => ({
    name,
    peer: peer ?? '',
    memberId: member?.id,
    health: 'unknown',
    sinceMs: ageOf(0),
    generation: 0,
    incarnation: 0,
    multiaddrs: [],
    http: '',
    self: false,
    reached: false,
    relayed: [],
    rttMs: undefined,
    localHealth: undefined,
    leaving: member?.leaving === true,
    ...zonesOf({ zone: member?.zone, machine: map && member && machinesIn(map)(member.id) }),
    revoked: peer !== undefined && cluster.entry.isRevoked(peer),
    replicas: map?.partitions.filter(({ replicas }) => member !== undefined && replicas.includes(member.id)).length,
    ...(map && groupsIn(map).get(member?.id))
  })
  const reports = new Map<string, MemberReport>()
  for (const { record, sinceMs, rttMs, localHealth } of peerManager.membership.members()) {
    const { peer, generation, incarnation, multiaddrs, http, redisCluster } = record
    const member = map && memberByPeer(map, peer) // also finds a revoked node
    const self = peer === options.peer
    reports.set(peer, {
      ...unseen(member?.name ?? record.name, peer, member),
      health: cluster.entry.isRevoked(peer) ? 'dead' : record.health,
      sinceMs: ageOf(sinceMs),
      generation,
      incarnation,
      multiaddrs,
      http,
      self,
      reached: self || (peerManager.membership.usesOverlay ? undefined : cluster.isAccepted(peer)),
      relayed: member === undefined ? [] : relayedOf(links, record.name),
      rttMs: rttMs === undefined ? undefined : Math.round(rttMs * 1000) / 1000,
      localHealth,
      ...(redisCluster !== undefined && { redisCluster }),
      ...(peerManager.isDown(peer) && { isDown: true }),
      ...(self && options.hasNoReplicas === true && { hasNoReplicas: true })
    })
  }
  for (const { peer, hello, sinceMs } of cluster.handshakes.membersWithoutReplicas()) {
    const { name, generation, multiaddrs, http } = hello
    const seen = { sinceMs: ageOf(sinceMs), generation, multiaddrs, http, reached: true, revoked: false }
    reports.set(peer, { ...unseen(name, peer), ...seen, health: 'alive', replicas: 0, hasNoReplicas: true })
  }
  for (const member of map?.members ?? [])
    reports.getOrInsertComputed(member.peer ?? `name:${member.name}`, () => unseen(member.name, member.peer, member))
  return [...reports.values()].sort((a, b) => Number(b.self) - Number(a.self) || (a.name < b.name ? -1 : 1))
}

export function memberStates(
  { options, cluster, peerManager, health, time, turn: { nowMs } }: MemberSources,
  map: ClusterMap
): MemberState[] {
  const records = new Map(peerManager.membership.members().map(({ record }) => [record.peer, record]))
  return map.members
    .map(({ id, name, peer, leaving, ...zones }): MemberState => {
      const record = peer === undefined ? undefined : records.get(peer)
      const revoked = peer !== undefined && cluster.entry.isRevoked(peer)
      const goneSinceMs = peer === undefined ? undefined : peerManager.goneSinceMs(peer)
      const aheadMs = peer === undefined ? undefined : time.clockAheadMs(peer)
      const self = peer === options.peer
      return {
        name,
        self,
        leaving,
        revoked,
        ...zonesOf({ ...zones, machine: machinesIn(map)(id) }),
        ...groupsIn(map).get(id),
        health: revoked ? 'dead' : (record?.health ?? 'unknown'),
        http: record?.http ?? '',
        hasJoined: peer !== undefined,
        running: !revoked && peerManager.seemsRunning(id),
        diskHangs: self ? health.isOwnDiskHanging : health.isHanging(id),
        goneSeconds:
          goneSinceMs === undefined || goneSinceMs === -Infinity
            ? undefined
            : Math.max(0, Math.floor((nowMs - goneSinceMs) / 1000)),
        clockAheadSeconds: aheadMs === undefined ? undefined : Math.trunc(aheadMs / 1000) + 0 // adding 0 turns -0 into 0
      }
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}
