/** The node's disk and its replicas. */
import { batchKey, encodeBatchNumber } from '../../core/disk-format/index.ts'
import { clusterVersionOf } from '../../core/cluster-map/index.ts'
import { WriteBuffer } from '../../core/kv/index.ts'
import type { Prng } from '../../base/index.ts'
import type { Host } from '../../core/redis/index.ts'
import type { TimeEstimate } from '../../ports/index.ts'
import type { ClusterMap } from '../../../protocols/cluster/index.ts'
import type { Environment } from '../environment.ts'
import type { Persistence, ReplicaEvents } from './context.ts'
import { partitionFigures } from './figures.ts'
import type { PartitionFigures } from './figures.ts'
import { BucketDoubleBuffer } from './persistence/bucket-double-buffer.ts'
import { DatabaseBloomFilters } from './persistence/database-filters.ts'
import { GroupCommit } from './persistence/group-commit.ts'
import { RangeReader } from './persistence/range-reader.ts'
import type { QueueServices } from './replicas/proposals/pending-request.ts'
import { newProgramHost } from './replicas/proposals/programs/program-host.ts'
import { ReplicaSet } from './replicas/replica-set.ts'
import { KeyJournal } from './replicas/state-machine/key-journal.ts'
import type { ResultListener } from './replicas/state-machine/kv-machine.ts'
import type { MapListener } from './replicas/state-machine/map-machine.ts'

export type { Persistence, ReplicaEvents } from './context.ts'
export { roleOf } from './figures.ts'
export { beginBoot, claimDisk, type BootState } from './persistence/boot.ts'
export { NO_FILE } from './persistence/file-edits.ts'
export { monitorFreeSpace } from './persistence/filling-disk.ts'
export type { GroupCommit } from './persistence/group-commit.ts'
export {
  coversBucket,
  indexKeyOf,
  indexOperation,
  indexSpan,
  parseIndexKey,
  splitByIndexShard,
  type IndexedKey
} from './persistence/key-index.ts'
export {
  rangeAfter,
  recordOf,
  withOverlay,
  type BucketRead,
  type BucketRecord,
  type BucketResult,
  type FrozenState,
  type RangeOutcome
} from './persistence/range-reader.ts'
export { describeDuplicateNode, describeStaleDisk } from './persistence/stale-disk.ts'
export { clearedRanges, stateRanges } from './persistence/state-ranges.ts'
export type { WatchHistoryLoader } from './persistence/watch-history-loader.ts'
export { clientNumberOf } from './replicas/proposals/idempotency-reserve.ts'
export { LOCKED } from './replicas/proposals/lock-wait-queue.ts'
export {
  awaitRepair,
  CANCELLED,
  failed,
  MOVED,
  NO_KEY,
  notMaster,
  type PendingRead,
  type PendingWrite,
  type ReadableReplica,
  type ReadMoment,
  type RequestResult
} from './replicas/proposals/pending-request.ts'
export { isApart } from './replicas/proposals/programs/blocked-command-table.ts'
export type { PreparedProgram } from './replicas/proposals/programs/long-program-runner.ts'
export { openAppliedKeyspace, ProgramStateReader } from './replicas/proposals/programs/program-state-reader.ts'
export type { RequestQueue } from './replicas/proposals/request-queue.ts'
export type { RequestQueues } from './replicas/proposals/request-queues.ts'
export { countIdempotencyBytesLeft } from './replicas/proposals/write-admission.ts'
export {
  describeFetchFailure,
  fetchAll,
  FETCHED_TOGETHER_MAX,
  type DamageSource,
  type FetchResult,
  type RecordName,
  type RecordRepairs,
  type RepairOutcome
} from './replicas/record-repairs.ts'
export type { ReplicaSet } from './replicas/replica-set.ts'
export type { SnapshotProgress } from './replicas/replica/log-throttle.ts'
export type { Replica } from './replicas/replica/replica.ts'
export { canResync } from './replicas/replica/resync-backoff.ts'
export type { ChangeListener } from './replicas/state-machine/change-listener.ts'
export type { KvMachine } from './replicas/state-machine/kv-machine.ts'
export type { AppliedPosition } from './replicas/state-machine/machine.ts'
export { peekStored, UnreadableRecord } from './replicas/state-machine/stored-values.ts'
export { hasIdempotencyKey } from './replicas/state-machine/write-needs.ts'
export type { SystemPartition } from './replicas/system-partition.ts'

export interface PartitionParts extends Persistence {
  readonly replicas: ReplicaSet
  readonly programHost: Required<Host>
  readonly partitionFigures: () => PartitionFigures
}

/** What the partitions need from the subsystems above. */
export interface PartitionsListener
  extends ReplicaEvents, ResultListener, MapListener, Pick<QueueServices, 'logTime' | 'serveQuery' | 'serveTwoPhase'> {
  readonly map: () => ClusterMap | undefined
  readonly countReceivers: Required<Host>['countReceivers']
}

interface PartitionsNeeds extends Environment, Pick<Persistence, 'boot'> {
  readonly time: TimeEstimate
  /** Is told of every write, to keep its listings current. */
  readonly listingCache: ConstructorParameters<typeof WriteBuffer>[1]
}

export function createPartitions(needs: PartitionsNeeds, random: Prng, above: PartitionsListener): PartitionParts {
  const { options, boot, disk, effects, turn } = needs
  const { valueCacheBytes, lazyFlushMs } = options.tuning
  const journal = new KeyJournal(`${options.peer} ${boot.generation}`)
  const programHost = newProgramHost(
    `${options.seed}/programs`,
    {
      scripts: needs.ports.scripts,
      journal,
      clusterVersion: () => clusterVersionOf(above.map()),
      countReceivers: above.countReceivers
    },
    needs.log
  )
  // The filters are filled by reads that merge the write buffer, which in turn keeps the filters current.
  const filters: DatabaseBloomFilters = new DatabaseBloomFilters(
    { ranges: { freeze: (buckets) => ranges.freeze(buckets), read: (...job) => ranges.read(...job) } },
    valueCacheBytes / 8
  )
  const writeBuffer = new WriteBuffer(valueCacheBytes, needs.listingCache, journal, filters)
  const commit = new GroupCommit(
    disk,
    effects,
    boot.durableBatch,
    (number) => ({ kind: 'put', key: batchKey(), value: encodeBatchNumber(number) }),
    lazyFlushMs
  )
  const doubleBuffer = new BucketDoubleBuffer({ commit, effects }, boot)
  const ranges = new RangeReader({ effects, disk, doubleBuffer, writeBuffer, turn })
  const persistence = { boot, commit, writeBuffer, filters, doubleBuffer, ranges }
  const services = { ...above, time: needs.time, programHost, turn }
  const replicas = new ReplicaSet({ ...needs, ...persistence, events: above }, services, random)
  const parts = { ...persistence, replicas, programHost }
  const context = { ...needs, ...parts }
  return { ...parts, partitionFigures: () => partitionFigures(context, above.map()) }
}
