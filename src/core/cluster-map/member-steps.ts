import type { Generation } from '../../base/index.js'
import type { ClusterMap, MapMember } from '../../../protocols/cluster/index.js'
import { changed, type MapStep } from './map-step.js'

export const MEMBER_ID_MAX = 0xffffffff

export const withMember = (map: ClusterMap, member: MapMember): MapStep =>
  changed(map, { members: map.members.map((each) => (each.id === member.id ? member : each)) })

export const stayingMember = ({ id, name, peer }: MapMember): MapMember => ({ id, name, peer, leaving: false })

export const leavingMember = ({ id, name, peer }: MapMember, leavingProcess: Generation | undefined): MapMember => ({
  id,
  name,
  peer,
  leaving: true,
  ...(leavingProcess === undefined ? {} : { leavingProcess })
})

/** Members that may be given replicas: their nodes have joined, and they are not leaving. */
export const stayingMembers = (map: ClusterMap): MapMember[] =>
  map.members.filter(({ peer, leaving }) => peer !== undefined && !leaving)
