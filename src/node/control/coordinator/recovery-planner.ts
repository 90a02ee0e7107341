import type { BucketRange, MemberId, PartitionId, Term } from '../../../base/index.ts'
import { BUCKET_COUNT, SYSTEM_PARTITION, toBucket, toTerm } from '../../../base/index.ts'
import { nextPartitionId } from '../../../core/cluster-map/index.ts'
import { recoveryTerm } from '../../../core/replication/index.ts'
import type {
  ClusterMap,
  GroupReplica,
  MapCommand,
  MapMember,
  MapPartition
} from '../../../../protocols/cluster/index.ts'

type RecoveredGroup = Extract<MapCommand, { readonly kind: 'recover' }>['groups'][number]

/** A replica of a partition, and the member that has it. */
interface SurvivingReplica extends GroupReplica {
  readonly member: MemberId
}

/**
 * Plans a recovery after some members were lost permanently: works out how each partition's Raft group can continue
 * from the surviving replicas.
 */
export class RecoveryPlanner {
  readonly #byPartition = new Map<PartitionId, SurvivingReplica[]>()
  readonly #newest = new Map<PartitionId, SurvivingReplica>()

  /** @param reported the replicas that each remaining member has */
  constructor(reported: Iterable<readonly [MemberId, { readonly replicas: readonly GroupReplica[] }]>) {
    for (const [member, { replicas }] of reported) {
      for (const replica of replicas) this.#byPartition.getOrInsert(replica.partition, []).push({ ...replica, member })
    }
    for (const [partition, replicas] of this.#byPartition) {
      const [newest] = replicas
        .filter((replica) => replica.hasState && !lacksHalf(replica, replicas))
        .sort((a, b) => newestFirst(a, b) || Number(a.isBarred) - Number(b.isBarred) || a.member - b.member)
      if (newest !== undefined) this.#newest.set(partition, newest)
    }
  }

  /**
   * The surviving replica of `partition` with the newest Raft log, among those with a complete state. Undefined if
   * there is none.
   */
  newest(partition: PartitionId): SurvivingReplica | undefined {
    return this.#newest.get(partition)
  }

  /** Whether a group can continue without the lost members, and needs no recovery. */
  canContinue(partition: PartitionId): boolean {
    const newest = this.#newest.get(partition)
    return newest !== undefined && this.#hasQuorum(newest) && !this.#isDeadlocked(newest)
  }

  /** Whether a group has a quorum but no master, and so may be in the middle of an election. */
  mayBeElecting(partition: PartitionId): boolean {
    const newest = this.#newest.get(partition)
    return newest !== undefined && this.#hasQuorum(newest) && this.#isDeadlocked(newest)
  }

  /** The Raft term in which a partition's group continues after it is recovered from a permanently lost quorum. */
  nextTerm({ id, recovery }: Pick<MapPartition, 'id' | 'recovery'>): Term {
    return recoveryTerm(this.#byPartition.get(id) ?? [], recovery?.term ?? toTerm(0))
  }

  /**
   * The term in which the system partition continues after a recovery. This term must be higher than the terms of
   * earlier recoveries, even if no replica is left. Otherwise the new master's reports would look outdated. The map
   * does not record the earlier terms, so its epoch is used instead. That works because each recovery raises the epoch
   * by at least the number of terms that it skips.
   */
  nextSystemTerm({ epoch }: ClusterMap): Term {
    return recoveryTerm(this.#byPartition.get(SYSTEM_PARTITION) ?? [], toTerm(epoch))
  }

  /**
   * The partitions that cannot continue without a recovery, and the member that continues each of them: the one with
   * the newest replica. If no replica of a partition is left, its keys may be in replicas of other partitions, from
   * before a split or a merge. If the replicas needed are spread over several members, the partition is divided: it
   * keeps the start of its range of buckets, and new partitions get the rest. The new partitions get the next free ids,
   * and are listed in the result after the divided partition.
   * @param remaining the members that can take over a partition that has no surviving replica
   */
  planRecoveries({ partitions, partitionIdMax }: ClusterMap, remaining: readonly MapMember[]): RecoveredGroup[] {
    const continuing = new Set(partitions.flatMap(({ id }) => (this.canContinue(id) ? [id] : [])))
    // Whether a replica predates a split, and so still has buckets that its group has given up. Of the groups that need
    // no recovery, only such replicas are used to restore keys.
    const isOlder = ({ partition, range }: SurvivingReplica): boolean =>
      (range?.last ?? 0) > (this.#newest.get(partition)?.range?.last ?? 0)
    const sources = [...this.#byPartition.values()].flatMap((replicas) =>
      replicas.filter((replica) => replica.hasState && (!continuing.has(replica.partition) || isOlder(replica)))
    )
    let idMax = partitionIdMax
    const unsplit = [...continuing].flatMap((partition) => this.#newest.get(partition)?.range ?? [])
    return partitions.flatMap((partition, index): RecoveredGroup[] => {
      const { id, range } = partition
      const left = partitions[index - 1]
      const right = partitions[index + 1]
      if (
        continuing.has(id) ||
        (left !== undefined &&
          (this.#hasAbsorbed(left, partition) || (partition.merge?.sealedAt !== undefined && continuing.has(left.id))))
      )
        return []
      const own = this.#newest.get(id)
      if (own === undefined && unsplit.some((other) => sharedCount(other, range) === bucketCount(range))) return []
      const last = right !== undefined && this.#hasAbsorbed(partition, right) ? right.range.last : range.last
      const sourceOf = (part: BucketRange): SurvivingReplica | undefined =>
        own?.range !== undefined && sharedCount(own.range, part) > 0 ? own : bestSource(sources, part)
      return divideRange({ first: range.first, last }, sources, sourceOf).flatMap(
        ({ range: part, source }): RecoveredGroup[] => {
          const member = source?.member ?? remaining[index % remaining.length]?.id
          if (member === undefined) return []
          if (part.first > range.first) idMax = nextPartitionId(idMax)
          const continued = part.first > range.first ? { id: idMax } : partition
          const recovery = {
            member,
            term: this.nextTerm(continued),
            isEmpty: source === undefined,
            lastBucket: part.last
          }
          return [{ partition: continued.id, recovery }]
        }
      )
    })
  }

  /**
   * Whether, according to its newest surviving replica, the first partition has already merged with the second (its
   * right neighbour), although the cluster map still lists both.
   */
  #hasAbsorbed({ id }: MapPartition, { range, merge }: MapPartition): boolean {
    const newest = this.#newest.get(id)
    return (
      merge?.sealedAt !== undefined &&
      newest?.range !== undefined &&
      newest.range.last >= range.last &&
      newest.mapEpoch !== undefined &&
      newest.mapEpoch >= merge.epoch
    )
  }

  /**
   * Whether a group has no master, and needs every remaining voter for a quorum. If this state lasts, the voters cannot
   * reach each other. It is then safe to continue from the newest of their logs: that log has all committed entries,
   * and the other voters are too few to commit more.
   */
  #isDeadlocked({ partition, voters }: GroupReplica): boolean {
    const remaining = this.#votersOf(partition, voters)
    return 2 * (remaining.length - 1) <= voters.length && !remaining.some(({ isMaster }) => isMaster)
  }

  /**
   * Whether a group's remaining voters can elect a master without the lost ones. A voter that reports no replica does
   * not count: it has lost its log, or it was removed from the group by a log entry that only the lost members have. A
   * voter that was removed and added again cannot vote yet (`isBarred`).
   *
   * Two kinds of voter cannot become master: one without the partition's state, and one with old keys but no log
   * (`SplitMergeHandler.keepSplitOff`). Such a voter still votes for a candidate whose log is at least as new as the
   * voter's.
   */
  #hasQuorum({ partition, voters }: GroupReplica): boolean {
    const remaining = this.#votersOf(partition, voters)
    const isQuorum = (replicas: readonly SurvivingReplica[]): boolean => 2 * replicas.length > voters.length
    if (remaining.some(({ isMaster }) => isMaster)) return isQuorum(remaining)
    const able = remaining.filter(({ isBarred }) => !isBarred)
    return able.some(
      (each) => each.hasState && each.lastIndex > 0 && isQuorum(able.filter((other) => newestFirst(each, other) <= 0))
    )
  }

  #votersOf(partition: PartitionId, voters: readonly MemberId[]): readonly SurvivingReplica[] {
    return (this.#byPartition.get(partition) ?? []).filter(({ member }) => voters.includes(member))
  }
}

/**
 * The replica that covers the most buckets of `range`. A tie goes to the replica with the fewest buckets in total.
 * Splits make partitions smaller, so the smallest replica is the newest unless there has been a merge.
 */
function bestSource(replicas: readonly SurvivingReplica[], range: BucketRange): SurvivingReplica | undefined {
  const sharedWith = (replica: SurvivingReplica): number =>
    replica.range === undefined ? 0 : sharedCount(replica.range, range)
  const sizeOf = (replica: SurvivingReplica): number => (replica.range === undefined ? 0 : bucketCount(replica.range))
  return replicas
    .filter((replica) => sharedWith(replica) > 0)
    .sort(
      (a, b) => sharedWith(b) - sharedWith(a) || sizeOf(a) - sizeOf(b) || newestFirst(a, b) || a.member - b.member
    )[0]
}

const bucketCount = ({ first, last }: BucketRange): number => last - first + 1
const sharedCount = (a: BucketRange, b: BucketRange): number =>
  Math.max(0, Math.min(a.last, b.last) - Math.max(a.first, b.first) + 1)

/**
 * Whether a replica was unable to execute a merge that another replica has executed. A replica that missed the merge
 * lacks half of the merged partition's keys, even if its log is the newest.
 */
const lacksHalf = ({ isBarred, mapEpoch }: GroupReplica, others: readonly GroupReplica[]): boolean =>
  isBarred &&
  others.some(
    (other) => other.hasState && other.mapEpoch !== undefined && (mapEpoch === undefined || other.mapEpoch > mapEpoch)
  )

/** Sorts the replica with the newer log first. */
const newestFirst = (a: GroupReplica, b: GroupReplica): number => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex

/**
 * Divides the buckets of a lost partition, so that each subrange can be restored from the replicas on a single member.
 * Several subranges are needed if the only surviving replicas predate a merge that formed the partition, and no single
 * member has replicas of both halves. The subranges are halves, quarters and so on.
 * @param replicas all replicas from which the partition's keys can be restored
 * @param sourceOf returns the best of these replicas for a given range of buckets, or undefined if none is left
 */
function divideRange(
  range: BucketRange,
  replicas: readonly SurvivingReplica[],
  sourceOf: (range: BucketRange) => SurvivingReplica | undefined
): ReadonlyArray<{ readonly range: BucketRange; readonly source: SurvivingReplica | undefined }> {
  const { first, last } = range
  const source = sourceOf(range)
  const isCovered = source?.range !== undefined && sharedCount(source.range, range) === bucketCount(range)
  if (source === undefined || isCovered || first === last) return [{ range, source }]
  const ofSource = replicas.filter(({ member }) => member === source.member)
  if (coveredCount(range, ofSource) === coveredCount(range, replicas)) return [{ range, source }]
  const middle = (first + last + 1) / 2
  return [
    { first, last: toBucket(middle - 1) },
    { first: toBucket(middle), last }
  ].flatMap((half) => divideRange(half, replicas, sourceOf))
}

/** How many of these buckets are in at least one of the replicas. */
function coveredCount({ first, last }: BucketRange, replicas: readonly SurvivingReplica[]): number {
  const covered = new Uint8Array(BUCKET_COUNT)
  for (const { range } of replicas)
    if (range !== undefined) covered.fill(1, Math.max(first, range.first), Math.min(last, range.last) + 1)
  return covered.reduce((sum, each) => sum + each, 0)
}
