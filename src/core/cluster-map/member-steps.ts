import type { Generation } from '../../base/index.js'
import type { ClusterMap, MapMember } from '../../../protocols/cluster/index.js'
import { changed, type MapStep } from './map-step.js'

export const MEMBER_ID_MAX = 0xffffffff

export const withMember = (map: ClusterMap, member: MapMember): MapStep =>
  changed(map, { members: map.members.map((each) => (each.id === member.id ? member : each)) })

/** The zone that a node is in, and the one in which it wants the masters. */
export interface GivenZones {
  readonly zone?: string | undefined
  readonly preferredZone?: string | undefined
}

/** Picks a node's zone fields. Undefined fields are omitted, as they are in a decoded message. */
export const zonesOf = ({ zone, preferredZone }: GivenZones): Pick<MapMember, 'zone' | 'preferredZone'> => ({
  ...(zone === undefined ? {} : { zone }),
  ...(preferredZone === undefined ? {} : { preferredZone })
})

export const stayingMember = ({ leavingProcess, ...member }: MapMember): MapMember => ({ ...member, leaving: false })

export const leavingMember = (member: MapMember, leavingProcess: Generation | undefined): MapMember => ({
  ...stayingMember(member),
  leaving: true,
  ...(leavingProcess === undefined ? {} : { leavingProcess })
})

/** Members that may be given replicas: their nodes have joined, and they are not leaving. */
export const stayingMembers = (map: ClusterMap): MapMember[] =>
  map.members.filter(({ peer, leaving }) => peer !== undefined && !leaving)
