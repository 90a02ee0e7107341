import { unreachable } from '../../base/index.ts'
import { valueBytesOf } from '../../core/kv/index.ts'
import { databaseBucket } from '../../core/placement/index.ts'
import type { BackupAge, ClusterMap } from '../../../protocols/cluster/index.ts'
import { SYSTEM_DATABASE, SYSTEM_KEYS } from '../../../protocols/kv/index.ts'
import { isReadError, parseSystemRecord, SYSTEM_RECORD_BYTES_MAX } from '../../ports/index.ts'
import type { Measurements, ReplicaMeasurement, ReplicaRole, StatusReport } from '../../ports/index.ts'
import type { PartitionsContext } from './context.ts'
import type { ReplicaSet } from './replicas/replica-set.ts'
import { OVERDRAFT_SHARE } from './replicas/replica/log-budget.ts'
import type { Replica } from './replicas/replica/replica.ts'

/** What the disk and the replicas report on themselves. */
export interface PartitionFigures extends Pick<
  Measurements,
  'masterships' | 'flushingMs' | 'programs' | 'queues' | 'replicas' | 'backup'
> {
  readonly storage: StatusReport['storage'] & { readonly freeBytes: number }
  /** Why the disk or some replicas have stopped. Undefined if all work. */
  readonly failure: string | undefined
  readonly inFlight: Readonly<Record<string, number>>
}

type Parts = Omit<PartitionsContext, 'events'> & {
  readonly replicas: ReplicaSet
  readonly programHost: { readonly counts: Measurements['programs'] }
}

export function partitionFigures(parts: Parts, map: ClusterMap | undefined): PartitionFigures {
  const { commit, replicas, options, turn } = parts
  const { logBytes } = replicas
  const broken = replicas.all.filter(({ failure }) => failure !== undefined)
  return {
    storage: {
      healthy: commit.failure === undefined,
      durableBatch: commit.durable,
      freeBytes: commit.freeBytes,
      freeSpace: commit.freeSpace,
      unstoredBytes: parts.writeBuffer.sizeBytes,
      rangeReadBytes: parts.ranges.readBytes,
      logBytes
    },
    failure: commit.failure?.message ?? (broken[0] && `${broken.length} replicas stopped: ${broken[0].failure}`),
    inFlight: replicas.inFlight,
    masterships: { ...replicas.masterships },
    flushingMs: Math.max(0, turn.nowMs - commit.flushingSinceMs),
    programs: parts.programHost.counts,
    queues: [
      { name: 'raft_logs', unit: 'bytes', used: logBytes, limit: (1 + OVERDRAFT_SHARE) * options.tuning.logRetainBytes }
    ],
    replicas: () => replicasOf(parts, map),
    backup: () => readBackupAge(parts)
  }
}

function replicasOf({ replicas }: Parts, map: ClusterMap | undefined): ReplicaMeasurement[] {
  const found: ReplicaMeasurement[] = []
  for (const [partition, { id }] of map?.partitions.entries() ?? []) {
    const queue = replicas.queue(id)
    if (queue === undefined) continue
    const {
      replica,
      machine: { counts, storedBytes }
    } = queue
    const { term, commitIndex, appliedIndex, followers } = replica.group
    const voters = followers.filter(({ isLearner }) => !isLearner)
    const { trees } = counts
    found.push({
      partition,
      role: roleOf(replica),
      term,
      keyCount: counts.liveKeyCount,
      deadKeyCount: counts.keyCount - counts.liveKeyCount,
      storedBytes,
      treeBytes: trees.reduce((sum, { treeBytes }) => sum + treeBytes, 0),
      garbageCount: trees.reduce((sum, { garbageCount }) => sum + garbageCount, 0),
      aheadMs: queue.aheadMs,
      unappliedEntries: Math.max(0, commitIndex - appliedIndex),
      // The lag of a slave that has not responded to a new master yet counts as 0. Otherwise it would be the whole log.
      lagEntries: Math.max(0, ...voters.map(({ matchIndex }) => (matchIndex === 0 ? 0 : commitIndex - matchIndex))),
      slavesBehind: voters.filter(({ isCaughtUp }) => !isCaughtUp).length,
      slavesFilling: followers.filter(({ isReceivingSnapshot }) => isReceivingSnapshot).length
    })
  }
  return found
}

export function roleOf(replica: Replica): ReplicaRole {
  if (replica.failure !== undefined || replica.group.isContradicted) return 'failed'
  if (!replica.serves) return 'installing'
  switch (replica.group.role) {
    case 'leader':
      return 'master'
    case 'follower':
      return replica.isReceiving ? 'installing' : 'slave'
    case 'candidate':
    case 'pre-candidate':
      return 'candidate'
    default:
      return unreachable(replica.group.role)
  }
}

const isMs = (value: unknown): value is number => typeof value === 'number' && value > 0 && value < 2 ** 53

/** The age of the continuous backup's newest point. Undefined unless a replica on this node has a valid record. */
function readBackupAge({ replicas, time, turn }: Parts): BackupAge | undefined {
  const bucket = databaseBucket(SYSTEM_DATABASE)
  const queue = [...replicas.queues.all()].find(({ replica, machine }) => replica.serves && machine.owns(bucket))
  try {
    const stored = queue?.machine.head(bucket, new TextEncoder().encode(SYSTEM_KEYS.backup), SYSTEM_DATABASE)
    if (stored === undefined || valueBytesOf(stored) > SYSTEM_RECORD_BYTES_MAX) return undefined
    const { timeMs, everyMs } = parseSystemRecord(stored.value)
    if (!isMs(timeMs) || !isMs(everyMs)) return undefined
    return { ageMs: Math.max(0, Math.round(time.timeMs(turn.nowMs) - timeMs)), everyMs: Math.ceil(everyMs) }
  } catch (error) {
    if (isReadError(error)) return undefined // a report must not stop a replica; the scrub finds the damage
    throw error
  }
}
