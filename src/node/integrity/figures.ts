import { BUCKET_COUNT, toBucket } from '../../base/index.ts'
import type { PartitionId } from '../../base/index.ts'
import { partitionAt } from '../../core/cluster-map/index.ts'
import { ALL_BUCKETS } from '../../core/disk-format/index.ts'
import type { ReplicaFaults } from '../../../protocols/cluster/index.ts'
import type { IntegrityReport, ScrubHealth } from '../../ports/index.ts'
import type { RecordName } from '../partitions/index.ts'
import type { RepairContext } from './context.ts'
import type { RecordRepairer } from './repair/record-repairer.ts'
import type { Scrubber } from './scrub/scrubber.ts'
import type { SnapshotReceiver } from './snapshots/snapshot-receiver.ts'

/** What the scrubber and `RecordRepairer` know about this node's replicas. */
export interface IntegrityFigures {
  readonly inFlight: Readonly<Record<string, number>>
  /** Grows while incoming snapshots make progress. */
  readonly snapshotBytes: number
  report(): IntegrityReport
  /** The partitions whose replicas here have damaged records or lost values, or differ from the other replicas. */
  faults(): ReplicaFaults
  /**
   * The same, plus this node's voting replicas that are waiting for a resync, which count as damaged. Other nodes learn
   * of the latter a moment later, from the masters' reports.
   */
  faultsWithResyncs(): ReplicaFaults
}

interface Parts extends RepairContext {
  readonly repairs: RecordRepairer
  readonly scrubber: Scrubber
  readonly snapshots: SnapshotReceiver
}

const NO_MARKS = { damagedBuckets: [], differingBuckets: [] }

export const integrityFigures = (parts: Parts): IntegrityFigures => ({
  inFlight: { snapshotsInstalling: parts.snapshots.count },
  snapshotBytes: parts.snapshots.advancedBytes,
  report: () => report(parts),
  faults: () => faultsOf(parts),
  faultsWithResyncs: () => faultsWithResyncs(parts)
})

function faultsOf(parts: Parts): ReplicaFaults {
  const { map } = parts.cluster
  const partitionsOf = (buckets: Iterable<number>): PartitionId[] =>
    map === undefined ? [] : [...new Set([...buckets].map((bucket) => partitionAt(map, toBucket(bucket)).id))]
  // Build the scrubber's full report only if there is a fault: it visits every replica, and this runs every second
  // and for each /readyz.
  const scrub = parts.scrubber.hasFaultIn(ALL_BUCKETS) ? parts.scrubber.health() : NO_MARKS
  const { damaged, lost } = gather(parts, scrub)
  return {
    damaged: partitionsOf(damaged),
    lost: partitionsOf(lost.map(({ bucket }) => bucket)),
    differing: partitionsOf(scrub.differingBuckets)
  }
}

function faultsWithResyncs(parts: Parts): ReplicaFaults {
  const { cluster, replicas } = parts
  const faults = faultsOf(parts)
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

function report(parts: Parts): IntegrityReport {
  const { found, repaired, fetchedBytes } = parts.repairs.counts
  const scrub = parts.scrubber.health()
  const { damaged, lost } = gather(parts, scrub)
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

function gather(
  parts: Parts,
  scrub: Pick<ScrubHealth, 'damagedBuckets'>
): { damaged: ReadonlySet<number>; lost: readonly RecordName[] } {
  const { disk, repairs, replicas } = parts
  const lost = repairs.lostIn(ALL_BUCKETS)
  // Count only buckets that wait for a repair. The scrubber also flags buckets with lost values as damaged, but those
  // values will never be repaired.
  const damaged = new Set(scrub.damagedBuckets)
  for (const { bucket } of lost) damaged.delete(bucket)
  for (const bucket of repairs.openIn(ALL_BUCKETS)) damaged.add(bucket)
  // Count all local buckets as damaged if a file is missing, since it may have had values of any bucket. Do the same
  // if metadata is damaged, since the node might then fail to start again.
  if (disk.hasUnreportedDamage === true || parts.scrubber.hasOwnDamage)
    for (let bucket = 0; bucket < BUCKET_COUNT; bucket++)
      if (replicas.queueAt(toBucket(bucket)) !== undefined) damaged.add(bucket)
  return { damaged, lost }
}
