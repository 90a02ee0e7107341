import { BUCKET_COUNT, toBucket } from '../../base/index.ts'
import type { PartitionId } from '../../base/index.ts'
import { partitionAt } from '../../core/cluster-map/index.ts'
import { ALL_BUCKETS } from '../../core/disk-format/index.ts'
import type { ReplicaFaults } from '../../../protocols/cluster/index.ts'
import type { IntegrityReport, ScrubHealth } from '../../ports/index.ts'
import type { RecordName } from '../partitions/index.ts'
import type { StatusContext } from './context.ts'

/**
 * While a replica on this node has damaged or inconsistent data, that is reported to the other members this often, in
 * ms.
 */
const REPORT_EVERY_MS = 1000
const NO_MARKS = { damagedBuckets: [], differingBuckets: [] }

export const hasFaults = ({ damaged, lost, differing }: ReplicaFaults): boolean =>
  damaged.length + lost.length + differing.length > 0

/**
 * Summarizes what the scrubber and `RecordRepairer` know about this node's replicas, and reports faulty replicas to the
 * other members.
 */
export class IntegrityReporter {
  /** This reporter needs no timer, because a turn runs at least once a second anyway. */
  readonly nextDeadlineMs = Infinity
  readonly #node: StatusContext
  #reportAtMs = -Infinity
  #hadFaults = false

  constructor(node: StatusContext) {
    this.#node = node
  }

  /** Makes the next `tick` report this node's damaged replicas, so that a newly connected member learns of them. */
  reportSoon(): void {
    this.#reportAtMs = -Infinity
  }

  tick(nowMs: number): void {
    if (nowMs < this.#reportAtMs) return
    this.#reportAtMs = nowMs + REPORT_EVERY_MS
    const { cluster, health } = this.#node
    const faults = this.faults()
    if (cluster.selfMember === undefined || !(hasFaults(faults) || this.#hadFaults)) return
    this.#hadFaults = hasFaults(faults)
    health.faults.recordReport(cluster.selfMember, faults, nowMs)
    this.#node.rebalancer.reports.sendFaults(faults)
  }

  /**
   * The partitions whose replicas on this node have damaged records or lost values, or differ from the other replicas.
   */
  faults(): ReplicaFaults {
    const { map } = this.#node.cluster
    const partitionsOf = (buckets: Iterable<number>): PartitionId[] =>
      map === undefined ? [] : [...new Set([...buckets].map((bucket) => partitionAt(map, toBucket(bucket)).id))]
    // Build the scrubber's full report only if there is a fault: it visits every replica, and this runs every second
    // and for each /readyz.
    const scrub = this.#node.scrubber.hasFaultIn(ALL_BUCKETS) ? this.#node.scrubber.health() : NO_MARKS
    const { damaged, lost } = this.#gather(scrub)
    return {
      damaged: partitionsOf(damaged),
      lost: partitionsOf(lost.map(({ bucket }) => bucket)),
      differing: partitionsOf(scrub.differingBuckets)
    }
  }

  /**
   * The faulty replicas that `faults` reports, plus this node's voting replicas that are waiting for a resync, which
   * count as damaged. Other nodes learn of the latter a moment later, from the masters' reports.
   */
  faultsWithResyncs(): ReplicaFaults {
    const { cluster, replicas } = this.#node
    const faults = this.faults()
    // On a joining node, no replica counts as resyncing: the node has lost nothing, and is still getting its replicas.
    const resyncing = (cluster.record.now.isJoining ? [] : (cluster.map?.partitions ?? [])).flatMap(({ id }) => {
      const replica = replicas.get(id)
      if (replica?.serves !== false) return []
      // Skip a replica that is moving back to this node: it has lost nothing, and only looks like a voter because the
      // group's initial configuration lists it.
      const { isVoter, isInstalling, mayVote } = replica.group
      return isVoter && (mayVote || !isInstalling) ? id : []
    })
    return { ...faults, damaged: [...new Set([...faults.damaged, ...resyncing])] }
  }

  report(): IntegrityReport {
    const { found, repaired, fetchedBytes } = this.#node.repairs.counts
    const scrub = this.#node.scrubber.health()
    const { damaged, lost } = this.#gather(scrub)
    return {
      intervalMs: scrub.intervalMs,
      ageMs: Math.max(0, Math.round(scrub.ageMs)),
      dueBuckets: scrub.dueCount,
      ...scrub.counts,
      found,
      repaired,
      fetchedBytes,
      damagedBuckets: damaged.size,
      lostValues: lost.length,
      hasOwnDamage: scrub.ownDamage !== undefined,
      differingBuckets: scrub.differingBuckets.length
    }
  }

  #gather(scrub: Pick<ScrubHealth, 'damagedBuckets'>): { damaged: ReadonlySet<number>; lost: readonly RecordName[] } {
    const { disk, repairs, replicas } = this.#node
    const lost = repairs.lostIn(ALL_BUCKETS)
    // Count only buckets that wait for a repair. The scrubber also flags buckets with lost values as damaged, but those
    // values will never be repaired.
    const damaged = new Set(scrub.damagedBuckets)
    for (const { bucket } of lost) damaged.delete(bucket)
    for (const bucket of repairs.openIn(ALL_BUCKETS)) damaged.add(bucket)
    // Count all local buckets as damaged if a file is missing, since it may have had values of any bucket. Do the same
    // if metadata is damaged, since the node might then fail to start again.
    if (disk.hasUnreportedDamage === true || this.#node.scrubber.hasOwnDamage)
      for (let bucket = 0; bucket < BUCKET_COUNT; bucket++)
        if (replicas.queueAt(toBucket(bucket)) !== undefined) damaged.add(bucket)
    return { damaged, lost }
  }
}
