import {
  SYSTEM_PARTITION,
  toMemberId,
  toNodeName,
  type Epoch,
  type Generation,
  type MemberId,
  type NodeName
} from '../../base/index.ts'
import {
  MAP_MEMBER_COUNT_MAX,
  PLACED_BY_FILE,
  type ClusterMap,
  type MapCommand,
  type MapMember
} from '../../../protocols/cluster/index.ts'
import { applyAddInvite, applyCancelInvites, applyRevokeNode, withInviteUsed } from './admission-commands.ts'
import { isSameList } from './group-roles.ts'
import {
  findPartition,
  holdersOf,
  isRevoked,
  clusterVersionOf,
  memberById,
  memberByName,
  memberByPeer
} from './lookup.ts'
import { applyLose, applyRecover, replacedPlan } from './lost-members.ts'
import { changed, ifValid, reject, type MapStep, unchanged } from './map-step.ts'
import { leavingMember, MEMBER_ID_MAX, stayingMember, stayingMembers, withMember, zonesOf } from './member-steps.ts'
import { applyCancel, applyFinish, applyScale } from './plan-commands.ts'
import { applyDecision, applyMerged, applySeal, applySplit, changePartition, isMerging } from './slice-commands.ts'
import { applyScriptCommand } from './script-commands.ts'
import { applyAddToken, applyRevokeToken } from './token-commands.ts'
import { applyZone } from './zones.ts'

const NAME_LENGTH_MAX = 64

/**
 * Limit of the cluster map's epoch. No correct map reaches it, although recovery from a lost quorum skips a million
 * epochs.
 */
const EPOCH_MAX = 2 ** 52

/**
 * Applies a committed command to the map. A bad command or epoch is rejected, never thrown as an error, because any
 * member could send one.
 */
export function applyMapCommand(map: ClusterMap, command: MapCommand): MapStep {
  if (map.epoch >= EPOCH_MAX) return reject(map, 'outdated', 'no change of the map is possible after its last epoch')
  switch (command.kind) {
    case 'bind':
      return withInviteUsed(map, applyBind(map, command), command)
    case 'admit':
      return withInviteUsed(map, applyAdmit(map, command), command)
    case 'zone':
      return applyZone(map, command)
    case 'place':
      return applyPlace(map, command)
    case 'leave':
      return applyLeave(map, command.member, command.generation)
    case 'lose':
      return applyLose(map, command.member)
    case 'replace':
      return applyReplace(map, command)
    case 'stay':
      return applyStay(map, command.member)
    case 'remove':
      return applyRemove(map, command.member)
    case 'scale':
      return applyScale(map, command)
    case 'cancel':
      return applyCancel(map, command)
    case 'finish':
      return applyFinish(map, command.epoch)
    case 'split':
      return applySplit(map, command.partitionCount)
    case 'seal':
      return applySeal(map, command.partition)
    case 'commit-merge':
      return applyDecision(map, command.partition, command.epoch, command.sealedAt)
    case 'unseal':
      return applyDecision(map, command.partition, command.epoch, undefined)
    case 'merged':
      return applyMerged(map, command.partition, command.epoch)
    case 'recover':
      return applyRecover(map, command)
    case 'raise':
      return applyRaise(map, command.clusterVersion, command.epoch)
    case 'load-script':
    case 'flush-scripts':
      return applyScriptCommand(map, command)
    case 'add-token':
      return applyAddToken(map, command)
    case 'revoke-token':
      return applyRevokeToken(map, command.hash)
    case 'add-invite':
      return applyAddInvite(map, command)
    case 'cancel-invites':
      return applyCancelInvites(map, command)
    case 'revoke-node':
      return applyRevokeNode(map, command)
  }
}

function applyRaise(map: ClusterMap, clusterVersion: number, epoch: Epoch): MapStep {
  if (clusterVersion <= clusterVersionOf(map)) return unchanged(map)
  return epoch === map.epoch
    ? changed(map, { clusterVersion })
    : reject(map, 'outdated', 'the map has changed since its members agreed to the cluster version')
}

type Binding = MapCommand & { readonly kind: 'bind' | 'admit' }

function applyBind(map: ClusterMap, binding: Binding): MapStep {
  const { name, peer } = binding
  const member = memberByName(map, name)
  if (member === undefined) return reject(map, 'configuration_differs', `the cluster has no member named ${name}`)
  if (member.peer === peer) return unchanged(map)
  if (member.peer !== undefined) return reject(map, 'name_taken', `${name} is the name of peer ${member.peer}`)
  const other = memberByPeer(map, peer)
  if (other !== undefined) return reject(map, 'name_taken', `peer ${peer} is member ${other.name} already`)
  // A node has now joined under this name, so the member stays, even if it was marked as leaving before.
  return withMember(map, { ...stayingMember(member), peer, ...zonesOf(binding, clusterVersionOf(map)) })
}

function applyAdmit(map: ClusterMap, binding: Binding): MapStep {
  const { name, peer } = binding
  const former = memberByName(map, name)
  if (former !== undefined && (!former.leaving || former.peer === undefined || former.peer === peer))
    return applyBind(map, binding)
  const other = memberByPeer(map, peer)
  if (other !== undefined) return reject(map, 'name_taken', `peer ${peer} is member ${other.name} already`)
  if (map.members.length >= MAP_MEMBER_COUNT_MAX)
    return reject(map, 'cluster_full', `the cluster has ${MAP_MEMBER_COUNT_MAX} members, the most it can have`)
  const id = map.memberIdMax + 1
  if (id > MEMBER_ID_MAX) return reject(map, 'cluster_full', 'the cluster has given every member id there is')
  // If a leaving member (`former`) still has this name, the new member takes the name over at once. `former` is
  // renamed, and keeps its replicas until its Raft groups have removed it. The new member also replaces `former` in
  // `map.plan`, which describes the latest change to the number of partitions. That matters because the plan stores the
  // replica groups that the cluster returns to if the change is cancelled.
  const others = map.members.map((each) => (each === former ? { ...former, name: formerName(map, former) } : each))
  return changed(map, {
    members: [
      ...others,
      { id: toMemberId(id), name, peer, leaving: false, ...zonesOf(binding, clusterVersionOf(map)) }
    ],
    memberIdMax: toMemberId(id),
    plan: former === undefined ? map.plan : replacedPlan(map.plan, new Map([[former.id, toMemberId(id)]]))
  })
}

/**
 * Makes a new name for a leaving member, because its successor takes over the old one. The new name contains the member
 * id. Hyphens are appended until the name is unique.
 */
function formerName(map: ClusterMap, { id, name }: MapMember): NodeName {
  for (let ending = `.was-${id}`; ; ending += '-') {
    const found = toNodeName(`${name.slice(0, NAME_LENGTH_MAX - ending.length)}${ending}`)
    if (memberByName(map, found) === undefined) return found
  }
}

function applyPlace(map: ClusterMap, { partition, from, to }: MapCommand & { readonly kind: 'place' }): MapStep {
  const placed = findPartition(map, partition)
  const position = placed?.position
  const present = partition === SYSTEM_PARTITION ? map.systemVoters : placed?.replicas
  if (present === undefined) return reject(map, 'outdated', `there is no partition ${partition}`)
  if (isSameList(present, to)) return unchanged(map)
  if (!isSameList(present, from))
    return reject(map, 'outdated', `the desired replicas of partition ${partition} have changed`)
  if (position !== undefined && isMerging(map, position))
    return reject(map, 'outdated', `partition ${partition} is being merged`)
  const absent = to.find(
    (id) => !present.includes(id) && (memberById(map, id)?.peer === undefined || memberById(map, id)?.leaving === true)
  )
  if (absent !== undefined) return reject(map, 'placement_impossible', `member ${absent} has not joined or is leaving`)
  const replicas = [...to]
  return ifValid(
    map,
    position === undefined ? changed(map, { systemVoters: replicas }) : changePartition(map, position, { replicas })
  )
}

/**
 * Advice for the message that rejects the removal of a member because it still seems to be running. A failed member
 * counts as running until the failure detector notices, and until then it cannot be declared lost.
 */
const justFailedText = (name: string): string =>
  `if ${name} has only just failed, try again once "gokeydb members" says that it cannot be reached`

export const placedByFileText = (name: string): string =>
  `the configuration places replicas on ${name}: first take it out of master_slaves and restart a member with that file, or ${justFailedText(name)}`

function applyLeave(map: ClusterMap, id: MemberId, leavingProcess: Generation | undefined): MapStep {
  const member = memberById(map, id)
  if (member === undefined) return reject(map, 'unknown_member', `the cluster has no member ${id}`)
  if (member.leaving) {
    // A leave request from an operator (`leavingProcess` is undefined) takes precedence over one from the member's own
    // process.
    const isCovered =
      member.leavingProcess === undefined || (leavingProcess !== undefined && leavingProcess <= member.leavingProcess)
    return isCovered ? unchanged(map) : withMember(map, leavingMember(member, leavingProcess))
  }
  const staying = stayingMembers(map).filter((each) => each !== member)
  if (staying.length === 0)
    return reject(
      map,
      'placement_impossible',
      `${member.name} is the last member: to shut the cluster down, stop its process`
    )
  if (map.replicaCount === PLACED_BY_FILE && map.partitions.some(({ replicas }) => replicas.includes(id))) {
    return reject(map, 'placement_impossible', placedByFileText(member.name))
  }
  if (staying.length < map.replicaCount && staying.length + 1 >= map.replicaCount) {
    return reject(
      map,
      'placement_impossible',
      `every partition should have ${map.replicaCount} replicas, each on another member, and without ${member.name} there would be only ${staying.length}: let another node join first, or ${justFailedText(member.name)}`
    )
  }
  return withMember(map, leavingMember(member, leavingProcess))
}

function applyReplace(map: ClusterMap, { member: id, by }: MapCommand & { readonly kind: 'replace' }): MapStep {
  const member = memberById(map, id)
  if (member === undefined) return reject(map, 'unknown_member', `the cluster has no member ${id}`)
  const { replacedBy, ...unmarked } = member
  if (replacedBy === by) return unchanged(map)
  return withMember(map, by === undefined ? unmarked : { ...unmarked, replacedBy: by })
}

function applyStay(map: ClusterMap, id: MemberId): MapStep {
  const member = memberById(map, id)
  if (member === undefined) return reject(map, 'unknown_member', `the cluster has no member ${id}`)
  if (!member.leaving) return unchanged(map)
  if (member.peer !== undefined && isRevoked(map, member.peer))
    return reject(map, 'revoked', `${member.name} was revoked, which cannot be undone`)
  return withMember(map, stayingMember(member))
}

function applyRemove(map: ClusterMap, id: MemberId): MapStep {
  const member = memberById(map, id)
  if (member === undefined) return unchanged(map)
  if (!member.leaving) return reject(map, 'outdated', `${member.name} is not leaving`)
  if (holdersOf(map).has(id)) return reject(map, 'outdated', `the map still places replicas on ${member.name}`)
  return changed(map, { members: map.members.filter((each) => each !== member) })
}
