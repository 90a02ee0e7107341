import { memoize } from '../../base/index.ts'
import type { MemberId, PeerId } from '../../base/index.ts'
import type { ClusterMap, MapMember } from '../../../protocols/cluster/index.ts'
import { clusterVersionOf, memberById, memberByPeer } from './lookup.ts'
import { reject, unchanged, type MapStep } from './map-step.ts'
import { stayingMembers, withMember, zonesOf, type GivenZones } from './member-steps.ts'

type NameOf<Member> = (member: Member) => string | undefined
type Topology<Member> = Readonly<Record<'zoneOf' | 'machineOf', NameOf<Member>>>

/** Whether the map has the machine and zones that the member's node was started with, as far as it can have them. */
export function isRecorded(map: ClusterMap, member: MapMember, given: GivenZones): boolean {
  const { machine, zone, preferredZone } = zonesOf(given, clusterVersionOf(map))
  return member.machine === machine && member.zone === zone && member.preferredZone === preferredZone
}

export function applyZone(map: ClusterMap, command: GivenZones & { readonly peer: PeerId }): MapStep {
  const member = memberByPeer(map, command.peer)
  if (member === undefined) return reject(map, 'unknown_member', `peer ${command.peer} is no member`)
  if (isRecorded(map, member, command)) return unchanged(map)
  const { machine, zone, preferredZone, ...rest } = member
  return withMember(map, { ...rest, ...zonesOf(command, clusterVersionOf(map)) })
}

/** Returns a function that gives a member's zone, or undefined if it has none. */
export const zonesIn =
  (map: ClusterMap) =>
  (member: MemberId): string | undefined =>
    memberById(map, member)?.zone

/**
 * The machine of each member. A node names it `HOST`, or `HOST/NAMESPACE` if it runs in a network namespace without
 * being in a container. Namespaces count as machines only while there is no second host.
 */
function machinesOf<Member>(members: ReadonlyMap<Member, GivenZones>): ReadonlyMap<Member, string> {
  const named = [...members].flatMap(([member, { machine }]) => (machine === undefined ? [] : [{ member, machine }]))
  const hosts = new Map(named.map(({ member, machine }) => [member, machine.split('/')[0]!]))
  return new Set(hosts.values()).size > 1 ? hosts : new Map(named.map(({ member, machine }) => [member, machine]))
}

/** The zones and machines over which replicas are spread. The only machine of a cluster has no effect on that. */
export function topologyOf<Member>(members: ReadonlyMap<Member, GivenZones>): Topology<Member> {
  const machines = machinesOf(members)
  const isOnlyMachine = new Set(machines.values()).size === 1
  const machineOf = (member: Member): string | undefined => (isOnlyMachine ? undefined : machines.get(member))
  // While nodes get their zones one by one, those without one are in the zone of their machine.
  const zones = new Map<string | undefined, string>()
  for (const [member, { zone }] of members) if (zone !== undefined) zones.set(machineOf(member), zone)
  zones.delete(undefined)
  return { zoneOf: (member) => members.get(member)?.zone ?? zones.get(machineOf(member)), machineOf }
}

const lookUp = memoize((members: readonly MapMember[]) => {
  const joined = new Map(members.flatMap((member) => (member.peer === undefined ? [] : [[member.id, member] as const])))
  return { machines: machinesOf(joined), topology: topologyOf(joined) }
})

export const topologyIn = (map: ClusterMap): Topology<MemberId> => lookUp(map.members).topology

/** Returns a function that gives a member's machine, or undefined if the map does not have it. */
export const machinesIn =
  (map: ClusterMap): NameOf<MemberId> =>
  (member) =>
    lookUp(map.members).machines.get(member)

/**
 * The zone in which the cluster keeps its masters: the one that most members prefer, or in a tie the first by name.
 * Leaving members do not count. Undefined if no other member has a preference.
 */
export function preferredZoneOf(map: ClusterMap): string | undefined {
  const votes = new Map<string, number>()
  for (const { preferredZone } of stayingMembers(map))
    if (preferredZone !== undefined) votes.set(preferredZone, (votes.get(preferredZone) ?? 0) + 1)
  return [...votes].sort(([a, aCount], [b, bCount]) => bCount - aCount || (a < b ? -1 : 1))[0]?.[0]
}
