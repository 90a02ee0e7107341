import type { MemberId } from '../../../base/index.ts'
import { stayingMembers } from '../../../core/cluster-map/index.ts'
import { PLACED_BY_FILE } from '../../../../protocols/cluster/index.ts'
import type { ClusterMap, MapCommand, MapMember } from '../../../../protocols/cluster/index.ts'
import type { AvailabilityTracker } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { Facts } from './facts.ts'

/**
 * A member must be absent for this many ms before a new node replaces it. A coordinator whose process has just started
 * needs that long to hear from the running members.
 */
const ABSENT_MS_MIN = 1000
/**
 * A new node that already has replicas may have come to enlarge the cluster. So it replaces a stopped member only after
 * this many ms, which is enough for a restart.
 */
const RESTART_MS_MAX = 30_000

/** Whether an older member has stopped gracefully, and this new node should take its place. */
export function hasPredecessor({ cluster, health, peerManager, turn }: ControlContext, nowMs: number): boolean {
  const { map, selfMember: self } = cluster
  if (map === undefined || self === undefined || map.replicaCount === PLACED_BY_FILE || turn.isDraining) return false
  const staying = stayingMembers(map)
  const stopped = staying.filter(
    ({ id, peer, replacedBy }) => id < self && replacedBy === undefined && peerManager.hasLeft(peer!)
  )
  if (stopped.length === 0 || staying.filter(({ id }) => health.isPresent(id)).length < map.replicaCount) return false
  if (!map.partitions.some(({ replicas }) => replicas.includes(self))) return true
  return (
    !map.members.some(({ replacedBy }) => replacedBy === self) &&
    stopped.some(({ id }) => nowMs - (health.goneSinceMs(id) ?? nowMs) >= RESTART_MS_MAX)
  )
}

/**
 * The commands that mark all absent members as replaced by a new node (`MapMember.replacedBy`; `../LOSSES.md`,
 * "Rolling deploys"). Members that are leaving during shutdown are marked too: if such a process is killed before it
 * has left, its member stays, and its absence may be noticed only after the new node is ready.
 */
export function replaceAbsent({ availability }: Facts, map: ClusterMap, by: MemberId, nowMs: number): MapCommand[] {
  const absent = absentMembers(map, availability).filter(({ id }) => availability.goneMs(id, nowMs) >= ABSENT_MS_MIN)
  return [...absent, ...map.members.filter(({ leavingProcess }) => leavingProcess !== undefined)]
    .filter(({ id, replacedBy }) => id !== by && replacedBy === undefined)
    .map(({ id }) => ({ kind: 'replace', member: id, by }))
}

/**
 * Returns the cluster map changes that are due for members that a new node has replaced, as in a rolling deploy. A
 * replaced member is reinstated if it is running again, and removed if it stays away.
 */
export function settleReplaced(facts: Facts, map: ClusterMap, replaceAfterMs: number, nowMs: number): MapCommand[] {
  const replaced = map.members.filter(({ replacedBy }) => replacedBy !== undefined)
  if (replaced.length === 0) return []
  const { health, availability } = facts
  const { isPresent } = availability
  const returned = replaced.filter(({ id, leaving }) => !leaving && isPresent(id) && health.isRunning(id))
  if (returned.length > 0) return returned.map(({ id }) => ({ kind: 'replace', member: id }))
  if (map.replicaCount === PLACED_BY_FILE) return []

  const present = map.members.map(({ id }) => id).filter(isPresent)
  const absent = absentMembers(map, availability).filter(({ id }) => !health.isHanging(id))
  // Whether a member joined before all present ones. Member ids grow with each admission.
  const predatesAll = ({ id }: MapMember): boolean => present.every((other) => other > id)
  const isLongGone = ({ id }: MapMember): boolean => availability.goneMs(id, nowMs) >= replaceAfterMs
  // Mark the last old member of a rolling deploy as replaced. If new nodes start before old ones stop, no node joins
  // after it stops, so nothing else would mark it. Until then, the other replaced members stay in the map as evidence
  // of the deploy.
  const last = absent.find((member) => member.replacedBy === undefined && predatesAll(member))
  const by = present.at(-1)
  if (last !== undefined && by !== undefined && isLongGone(last)) return [{ kind: 'replace', member: last.id, by }]

  const isDue = (member: MapMember): boolean => {
    const { replacedBy } = member
    if (replacedBy === undefined) return false
    // If the node that replaced this member was replaced too, another deploy has completed, so the member is removed
    // without waiting. Otherwise frequent deploys would fill the cluster map with old members.
    const isSuccessorReplaced = !map.members.some((each) => each.id === replacedBy && each.replacedBy === undefined)
    if (predatesAll(member) && isSuccessorReplaced) return true
    // Whether the member's successor has replaced only this member. One new node is no substitute for several
    // members, such as a whole zone that is down.
    const isOneForOne = replaced.every((other) => other === member || other.replacedBy !== replacedBy)
    return last === undefined && isLongGone(member) && (isOneForOne || predatesAll(member))
  }
  return absent
    .filter((member) => isDue(member) && holdsNothing(facts, map, member.id))
    .map(({ id }) => ({ kind: 'lose', member: id }))
}

const absentMembers = (map: ClusterMap, { isPresent }: AvailabilityTracker): MapMember[] =>
  stayingMembers(map).filter(({ id }) => !isPresent(id))

/**
 * Whether a member certainly holds no replica. A partition with too few replicas may keep a spare one on this member,
 * and masters do not report spares. So every partition must have its full number of replicas on other members.
 */
function holdsNothing({ reports }: Facts, map: ClusterMap, member: MemberId): boolean {
  return (
    !map.systemVoters.includes(member) &&
    map.partitions.every(
      ({ id, replicas }) =>
        replicas.length >= map.replicaCount && !replicas.includes(member) && reports.isPlaced(id, replicas)
    )
  )
}
