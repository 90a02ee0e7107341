import { Backoff, exponentialDelays } from '../../../base/index.ts'
import type { MemberId, PartitionId } from '../../../base/index.ts'
import type { ClusterMap, GroupPlacement, MapPartition } from '../../../../protocols/cluster/index.ts'
import type { AvailabilityTracker } from '../../cluster/index.ts'
import { DiskQuota } from './disk-quota.ts'
import type { MasterReportStore } from './master-report-store.ts'
import { trackSince } from './track-since.ts'

/**
 * How long a failure counts after its last report. Then the member is tried again, because no master reports on a member
 * without replicas. A failed trial copies data in vain, so each one doubles the time.
 */
const BACKOFF_MS = { first: 60_000, max: 3_600_000 } as const
/** A failure is remembered this long after its backoff, since a disk may take that long to fill up again. */
const REMEMBERED_MS_MIN = 3_600_000
/** A master repeats its report every 30 s, so a report of a full disk expires only if the group has no master. */
const REPORT_VALID_MS = 90_000

export type Cause = 'broken-link' | 'unusable-replica' | 'full-disk'
/** The other end of a broken link, or the partition of an unusable replica. A full disk concerns the whole member. */
type Subject = MemberId | PartitionId | undefined

interface Failure {
  readonly cause: Cause
  readonly subject: Subject
  readonly backoff: Backoff
  /** When it was found, for the first time or by a trial after its backoff. */
  sinceMs: number
  reportedMs: number
  /** Whether it has probably ended. `reportedMs` stays, so that a report in flight does not count as a failed trial. */
  isResolved: boolean
  quota?: DiskQuota
}

/** What the failures of running members mean for one partition. */
export interface Verdict {
  /** The members that should get no new replica of it. Enough others are left for all replicas. */
  readonly avoided: readonly MemberId[]
  /** Those of `avoided` on which a new replica would probably never be complete. */
  readonly infeasible: readonly MemberId[]
  /** Those of `avoided` whose replica should move to another member. */
  readonly evicted: readonly MemberId[]
}

/**
 * The members that run but should not get replicas, by member and cause, according to the masters' reports
 * (`../DESIGN.md`, "Members to avoid").
 */
export class AvoidedMembers {
  readonly #reports: MasterReportStore
  readonly #availability: AvailabilityTracker
  readonly #replaceAfterMs: number
  readonly #failures = new Map<MemberId, Failure[]>()
  /** When this node began to see each member as present. Masters may not have heard yet from one that is new. */
  readonly #presentSinceMs = new Map<MemberId, number>()
  /** The members with a valid report of a full disk. Computed on demand. */
  #reportedFull: ReadonlySet<MemberId> | undefined
  #nowMs = -Infinity

  constructor(reports: MasterReportStore, availability: AvailabilityTracker, replaceAfterMs: number) {
    this.#reports = reports
    this.#availability = availability
    this.#replaceAfterMs = replaceAfterMs
  }

  /** Records the failures in a master's report. Other nodes than the coordinator record only full disks. */
  report(placement: GroupPlacement, master: MemberId, isCoordinator: boolean, nowMs: number): void {
    const { partition, voters, learners, full = [], silent = [], unusable = [] } = placement
    this.#reportedFull = undefined
    for (const member of [...voters, ...learners]) this.#resolve(member, 'full-disk')
    for (const member of full) this.#record(member, 'full-disk', undefined, nowMs).quota ??= new DiskQuota()
    if (!isCoordinator) return
    for (const member of unusable) this.#record(member, 'unusable-replica', partition, nowMs)
    for (const member of silent.filter((each) => this.isOutOfReach(placement, each))) {
      this.#record(member, 'broken-link', master, nowMs)
      this.#record(master, 'broken-link', member, nowMs)
    }
  }

  onConnected(one: MemberId, other: MemberId): void {
    this.#resolve(one, 'broken-link', other)
    this.#resolve(other, 'broken-link', one)
  }

  /** Lets time pass. To be called regularly on every node, since each may coordinate next. */
  update(members: readonly MemberId[], nowMs: number): void {
    this.#nowMs = nowMs
    this.#reportedFull = undefined
    trackSince(this.#presentSinceMs, members.filter(this.#availability.isPresent), nowMs)
    // A master takes `replaceAfterMs` to report that a trial has failed.
    const rememberedMs = Math.max(REMEMBERED_MS_MIN, 2 * this.#replaceAfterMs)
    for (const [member, failures] of this.#failures) {
      const kept = failures.filter(({ reportedMs, backoff }) => nowMs - reportedMs < backoff.delayMs + rememberedMs)
      if (kept.length > 0) this.#failures.set(member, kept)
      else this.#failures.delete(member)
    }
  }

  /** Decides how many replicas each disk that has been full should keep. Only the coordinator calls this. */
  updateQuotas({ partitions }: ClusterMap): void {
    for (const member of this.#failures.keys()) {
      const disk = this.#find(member, 'full-disk')
      if (disk === undefined) continue
      const held = partitions.filter(
        ({ id, replicas }) => replicas.includes(member) || this.#reports.hasReplica(id, member)
      )
      disk.quota?.update(held.length, this.#isReportedFull(member), this.staysFull(member), this.#nowMs)
    }
  }

  /**
   * Whether a failure counts now: it is within its backoff, and not known to have ended. Without the backoff, a replica
   * could move back and forth between two full disks for ever.
   */
  has(member: MemberId, cause: Cause, subject?: Subject): boolean {
    const failure = this.#find(member, cause, subject)
    if (failure === undefined) return false
    return (
      (!failure.isResolved && this.#isInBackoff(failure)) || (cause === 'full-disk' && this.#isReportedFull(member))
    )
  }

  /** Whether a member's disk has been nearly full for `replaceAfterMs`. */
  staysFull(member: MemberId): boolean {
    const sinceMs = this.#find(member, 'full-disk')?.sinceMs ?? Infinity
    return this.has(member, 'full-disk') && this.#nowMs - sinceMs >= this.#replaceAfterMs
  }

  /** Whether a member's disk is full or the member is flapping, which makes it the last choice for any replica. */
  isUnsteady(member: MemberId): boolean {
    return this.has(member, 'full-disk') || this.#availability.isFlapping(member)
  }

  /** How long this node has seen a member as present without a break, or -Infinity if it is absent. */
  presentMs(member: MemberId): number {
    return this.#nowMs - (this.#presentSinceMs.get(member) ?? Infinity)
  }

  /** Whether a master has not heard from a member for `replaceAfterMs`, although it was present all the time. */
  isOutOfReach({ silent }: GroupPlacement, member: MemberId): boolean {
    return silent?.includes(member) === true && this.presentMs(member) >= this.#replaceAfterMs
  }

  /** Whether a master's report shows that a member should be replaced, although it runs. */
  isUseless(placement: GroupPlacement | undefined, member: MemberId): boolean {
    return (
      placement !== undefined && (this.isOutOfReach(placement, member) || placement.unusable?.includes(member) === true)
    )
  }

  /** The most new replicas that a member may get at once. Each is a trial of whether its disk has free space again. */
  newReplicasMax(member: MemberId): number {
    return Math.max(1, this.#find(member, 'full-disk')?.quota?.freeCount ?? Infinity)
  }

  /**
   * Returns a function that tells which of the `present` members a partition should avoid. If too few would be left for
   * all replicas, the list is narrowed: to the useless and the unsteady members, then without the unsteady ones that
   * have the data, then to the useless ones, and finally to none.
   */
  judge(map: ClusterMap, present: readonly MemberId[]): (partition: MapPartition) => Verdict {
    const unsteady = present.filter((member) => this.isUnsteady(member))
    const doubtful = present.filter((member) => unsteady.includes(member) || this.#isDoubtful(member))
    const surplus = new Map(unsteady.map((member) => [member, this.#surplusOn(map, member)]))
    return ({ id, replicas }) => {
      const report = this.#reports.of(id)
      const failsUnder = (master: MemberId | undefined, member: MemberId): boolean =>
        this.isUseless(report, member) ||
        this.has(member, 'unusable-replica', id) ||
        this.has(member, 'broken-link', master)
      const likelyMaster = replicas.find((member) => present.includes(member))
      const useless = present.filter((member) => failsUnder(likelyMaster, member))
      const avoided =
        [doubtful, unsteady, unsteady.filter((member) => !this.#reports.hasData(id, member)), []]
          .map((others) => [...new Set([...useless, ...others])])
          .find(({ length }) => present.length - length >= map.replicaCount) ?? []
      const mayEvict = avoided.length > 0 && this.#reports.isPlaced(id, replicas)
      return {
        avoided,
        infeasible: avoided.filter((member) => this.#wasJustFull(member) || failsUnder(report?.master, member)),
        evicted: avoided.filter(
          (member) => mayEvict && (surplus.get(member)?.has(id) === true || this.isUseless(report, member))
        )
      }
    }
  }

  /** Whether a member's disk has lately been full, has reached its quota, or may be why some replica was unusable. */
  #isDoubtful(member: MemberId): boolean {
    return (this.#failures.get(member) ?? []).some(
      (failure) =>
        failure.cause !== 'broken-link' && (this.#isInBackoff(failure) || (failure.quota?.freeCount ?? 1) <= 0)
    )
  }

  /** The recent past counts, because free space might just come from deleting a replica that did not fit. */
  #wasJustFull(member: MemberId): boolean {
    const disk = this.#find(member, 'full-disk')
    return disk !== undefined && (this.#nowMs - disk.reportedMs < BACKOFF_MS.first || this.#isReportedFull(member))
  }

  /** The partitions whose replicas exceed the quota of a full disk. The largest are chosen. */
  #surplusOn({ partitions }: ClusterMap, member: MemberId): ReadonlySet<PartitionId> | undefined {
    const quota = this.#find(member, 'full-disk')?.quota
    if (quota === undefined || !this.has(member, 'full-disk')) return undefined
    const held = partitions.filter(({ replicas }) => replicas.includes(member)).map(({ id }) => id)
    const sizeOf = (partition: PartitionId): number => this.#reports.of(partition)?.slice?.sizeBytes ?? 0
    return new Set(held.sort((a, b) => sizeOf(b) - sizeOf(a)).slice(0, Math.max(0, held.length - quota.keptCount)))
  }

  /** Any master's word is enough, because another may know nothing of a member that has never responded to it. */
  #isReportedFull(member: MemberId): boolean {
    return (this.#reportedFull ??= this.#reports.fullMembers(this.#nowMs - REPORT_VALID_MS)).has(member)
  }

  #isInBackoff({ reportedMs, backoff }: Failure, nowMs = this.#nowMs): boolean {
    return nowMs - reportedMs < backoff.delayMs
  }

  #find(member: MemberId, cause: Cause, subject?: Subject): Failure | undefined {
    return this.#failures.get(member)?.find((each) => each.cause === cause && each.subject === subject)
  }

  #record(member: MemberId, cause: Cause, subject: Subject, nowMs: number): Failure {
    let failure = this.#find(member, cause, subject)
    if (failure === undefined) {
      const backoff = new Backoff(exponentialDelays(BACKOFF_MS.first, BACKOFF_MS.max))
      failure = { cause, subject, backoff, sinceMs: nowMs, reportedMs: nowMs, isResolved: false }
      this.#failures.getOrInsert(member, []).push(failure)
    }
    if (!this.#isInBackoff(failure, nowMs)) {
      failure.backoff.recordFailure(nowMs)
      failure.sinceMs = nowMs
      failure.quota?.restartRounds()
    }
    failure.reportedMs = nowMs
    failure.isResolved = false
    return failure
  }

  #resolve(member: MemberId, cause: Cause, subject?: Subject): void {
    const failure = this.#find(member, cause, subject)
    if (failure !== undefined) failure.isResolved = true
  }
}
