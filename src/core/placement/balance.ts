import { assert } from '../../base/index.js'
import { assign } from './min-cost-flow.js'
import { repair } from './repair.js'

/** Where replicas are currently assigned, and which members are allowed to hold replicas. */
export interface BalanceInput<Member> {
  /** For each partition, the members that should hold a replica, all different, the preferred master first. */
  readonly partitions: ReadonlyArray<readonly Member[]>
  /**
   * The members allowed to hold replicas (at least one), in a fixed order so that the result is deterministic. Any
   * other member loses its replicas.
   */
  readonly members: readonly Member[]
  /**
   * The members that may be given more replicas (default: all). If this leaves out any member, replicas are not
   * balanced: only missing copies are created, and replicas on removed members are replaced.
   */
  readonly receivers?: readonly Member[]
  /** Copies of each partition, at least 1. */
  readonly replicaCount: number
  /** Only creates missing copies and replaces replicas on removed members, without balancing. */
  readonly repairsOnly?: boolean
  /**
   * Returns true if a partition, given by its position in `partitions`, must not get a new replica on a member.
   * Default: every member may get every partition.
   */
  readonly avoids?: (partition: number, member: Member) => boolean
}

/**
 * Computes the desired placement: min(replicaCount, members) different members per partition, the preferred master
 * first. Any two members differ by at most one in how many replicas they hold, and in how many partitions have them as
 * preferred master. As few replicas as possible are moved. Once the replica sets are chosen, as few preferred masters
 * as possible are changed. A balanced input is returned unchanged. In each set, the members that stay keep their order,
 * except that a new preferred master moves to the front. New members are added at the end.
 */
export function balance<Member>({
  partitions,
  members,
  receivers = members,
  replicaCount,
  repairsOnly = false,
  avoids = () => false
}: BalanceInput<Member>): Member[][] {
  assert(members.length > 0 && replicaCount > 0, 'there must be a member and a copy to place')
  assert(new Set(members).size === members.length, 'members must be different')
  assert(
    partitions.every((replicas) => new Set(replicas).size === replicas.length),
    'the members of a replica set must be different'
  )
  const numbers = new Map(members.map((member, number) => [member, number]))
  const present = partitions.map((replicas) =>
    replicas.map((member) => numbers.get(member)).filter((number) => number !== undefined)
  )
  const firsts = partitions.map(([first]) => (first === undefined ? NONE : (numbers.get(first) ?? NONE)))
  const memberCount = members.length
  const copies = Math.min(replicaCount, memberCount)
  const toMembers = (set: readonly number[]): Member[] => set.map((number) => members[number] as Member)
  if (repairsOnly || receivers.length < memberCount) {
    const able = receivers.map((member) => numbers.get(member)).filter((number) => number !== undefined)
    return repair({
      present,
      receivers: able,
      memberCount,
      copies,
      avoids: (set, number) => avoids(set, members[number] as Member)
    }).map(toMembers)
  }
  const sets = chooseSets(present, firsts, { memberCount, copies })
  const masters = chooseMasters(sets, firsts, memberCount)
  return sets.map((set, partition) => {
    const master = masters[partition] as number
    return toMembers([master, ...set.filter((number) => number !== master)])
  })
}

const NONE = -1

/** Chooses the members of each replica set. Members that stay come first, in their previous order. */
function chooseSets(
  present: readonly number[][],
  firsts: readonly number[],
  { memberCount, copies }: { readonly memberCount: number; readonly copies: number }
): number[][] {
  const allMembers = Array.from({ length: memberCount }, (_, number) => number)
  const allowed = present.map(() => allMembers)
  const kept = keepFirsts(firsts, memberCount)
  const numbers = present.map((_, partition) => partition)
  const candidates = present.map((set, partition) => (kept[partition] === NONE ? set : set.slice(0, 1)))
  const preferred = assign({
    memberCount,
    perPartition: 1,
    allowed,
    present: candidates,
    preferred: kept,
    order: numbers
  }).map(([master]) => master as number)
  // `preferred` holds a tentative master for each partition. Partitions that come early in `order` get the first chance
  // to keep their replicas where they are. A partition with no replica on its tentative master comes last: if some
  // replica has to move anyway, it is best to move one of this partition's replicas to that master.
  const hasPreferred = (partition: number): boolean =>
    present[partition]?.includes(preferred[partition] as number) === true
  const order = [...numbers.filter(hasPreferred), ...numbers.filter((partition) => !hasPreferred(partition))]
  const sets = assign({ memberCount, perPartition: copies, allowed, present, preferred, order })
  return sets.map((set, partition) => {
    const stayed = (present[partition] ?? []).filter((number) => set.includes(number))
    return [...stayed, ...set.filter((number) => !stayed.includes(number)).sort((a, b) => a - b)]
  })
}

/** Chooses the first member of each set. As many sets as possible keep their present first member. */
function chooseMasters(sets: readonly number[][], firsts: readonly number[], memberCount: number): number[] {
  const present = sets.map((set, partition) => set.filter((number) => number === firsts[partition]))
  const preferred = sets.map(() => NONE)
  const order = sets.map((_, partition) => partition)
  return assign({ memberCount, perPartition: 1, allowed: sets, present, preferred, order }).map(
    ([master]) => master as number
  )
}

/**
 * Lets as many partitions as possible keep their preferred master, without giving any member more than an equal share
 * of the masterships. Partitions that need another preferred master get `NONE`.
 */
function keepFirsts(firsts: readonly number[], memberCount: number): number[] {
  const kept = firsts.map(() => NONE)
  const counts = new Array<number>(memberCount).fill(0)
  const share = Math.floor(firsts.length / memberCount)
  let extra = firsts.length % memberCount
  for (const isExtra of [false, true]) {
    firsts.forEach((first, partition) => {
      if (first === NONE || kept[partition] !== NONE) return
      const count = counts[first] as number
      if (isExtra ? extra === 0 || count !== share : count >= share) return
      if (isExtra) extra--
      counts[first] = count + 1
      kept[partition] = first
    })
  }
  return kept
}
