import { assert, toLogIndex, toTerm } from '../../base/index.js'
import type { Bucket, BucketRange, LogIndex, Logger, MemberId, PartitionId } from '../../base/index.js'
import { isMergedAway, partitionById } from '../../core/cluster-map/index.js'
import type { KvState } from '../../core/kv/index.js'
import {
  ALL_BUCKETS,
  encodeInstalling,
  encodeLogStart,
  hardStateKey,
  installingKey,
  logStartKey,
  replicaStateKey,
  retiredKey,
  sessionKey,
  withChecksum
} from '../../core/disk-format/index.js'
import type { ClusterMap, MapPartition } from '../../../protocols/cluster/index.js'
import { encodeHardState } from '../../../protocols/replication/index.js'
import type { NodeEvents } from '../context/node-events.js'
import { emptyPartition } from '../persistence/boot.js'
import type { KeysBoot, PartitionBoot } from '../persistence/boot.js'
import type { BucketOwners } from './bucket-owners.js'
import { joined, storedKeys } from './group-restart.js'
import type { RetiredReplicas } from './retired-replicas.js'
import type { GroupCommit } from '../persistence/group-commit.js'
import type { AbsorbCommand, KvMachine, Neighbours, SplitCommand } from './kv-machine.js'
import type { AppliedPosition } from './machine.js'
import type { Replica } from './replica.js'
import type { RequestQueue } from './request-queue.js'

/**
 * A group that was created by a split begins as if it had applied a log entry with index 1 and term 1. Its first master
 * leads term 2.
 */
const FIRST_POSITION: AppliedPosition = { index: toLogIndex(1), term: toTerm(1) }
const FIRST_TERM = toTerm(2)

/** The set of the node's replicas, which splits and merges change. `ReplicaSet` implements this interface. */
export interface ReplicaRegistry {
  /** The cluster map as of the last `ReplicaSet.start`. */
  readonly map: ClusterMap | undefined
  /** This node's member, as of the same call. */
  readonly self: MemberId | undefined
  get(partition: PartitionId): Replica | undefined
  queue(partition: PartitionId): RequestQueue | undefined
  /**
   * Starts a replica of a partition that was created here, by a split or a recovery.
   * @param initialLeader the group's first master, which leads without an election. If it is undefined, an election
   * decides
   */
  openSplitOff(partition: PartitionId, boot: KeysBoot, initialLeader: MemberId | undefined): void
  /** Replaces a replica that `isDamaged` by one with the same stored state and this log. */
  reopen(replica: Replica, boot: PartitionBoot): void
  /** See `ReplicaSet.retire`. */
  retire(replica: Replica, retiredIndex: LogIndex): void
  /** See `ReplicaOwner.startAgain`. */
  startAgain(): void
  /** Removes a replica from the set once it has ended. */
  remove(replica: Replica): void
  /** Retires a replica, but does not delete the data in its hash buckets, because another replica takes them over. */
  retireWithoutBuckets(replica: Replica): void
  /**
   * A local replica's buckets have changed, or its partition was sealed (closed to requests before a merge) or
   * unsealed.
   */
  resliced(): void
}

/** The parts of the node that splits and merges need. */
export interface SplitAndMergeParts {
  readonly replicas: ReplicaRegistry
  readonly buckets: BucketOwners
  readonly retired: RetiredReplicas
  readonly events: NodeEvents
  readonly commit: GroupCommit
  readonly log: Logger
}

/**
 * Changes the node's other replicas when one partition is split, merged or replaced by a snapshot. Hash buckets (the
 * fixed parts of the key space) move to another partition in the same disk batch that records the split, merge or
 * snapshot.
 */
export class SplitAndMerge implements Neighbours {
  readonly #parts: SplitAndMergeParts
  /**
   * Replicas whose state another replica has absorbed. Their records are deleted in the disk batch in which the
   * absorbing replica stores its new state.
   */
  readonly #absorbed = new Map<PartitionId, Replica>()

  constructor(parts: SplitAndMergeParts) {
    this.#parts = parts
  }

  resliced({ partition, slice }: KvMachine): void {
    this.#parts.buckets.claim(partition, slice.range)
    this.#parts.replicas.resliced()
  }

  maySplitOff(right: PartitionId): boolean {
    const { replicas, retired } = this.#parts
    // No replica could keep the right half, which may have the last good copy of a value.
    const isMergedBack = replicas.map !== undefined && isMergedAway(replicas.map, right)
    return !isMergedBack && retired.isClear(right) && this.#isUnused(right)
  }

  #isUnused(right: PartitionId): boolean {
    const { replicas, retired, buckets } = this.#parts
    return (
      replicas.get(right) === undefined &&
      (this.#isObsolete(right) || (retired.isClear(right) && !buckets.others(ALL_BUCKETS).has(right)))
    )
  }

  /**
   * Whether it is too late to start a replica of the split-off partition `right`. True if this node has already had a
   * replica of `right`, or if `right` has since been merged into another partition.
   */
  #isObsolete(right: PartitionId): boolean {
    const {
      retired,
      replicas: { map }
    } = this.#parts
    return retired.get(right) !== undefined || (map !== undefined && isMergedAway(map, right))
  }

  /**
   * Creates the replica of a partition that is split off. The replica starts only once its first records are durable.
   * Otherwise, after a crash, the group's first master could lead the same term again with other entries.
   *
   * If this node had an earlier replica of the partition, that replica may have cast votes and acknowledged entries
   * that the state from the split does not reflect. In that case the new replica needs a snapshot. If the map places
   * the keys here, they stay as a stale copy until then, because they may have the last good copy of a value.
   */
  splitOff(left: PartitionId, { index }: AppliedPosition, { right, master }: SplitCommand, state: KvState): void {
    const { commit, log, buckets, replicas } = this.#parts
    const { range } = state.slice
    const isObsolete = this.#isObsolete(right)
    assert(this.#isUnused(right), 'the split was checked before')
    log.info('a partition splits', { partition: left, right, at: range.first, isPast: isObsolete })
    const placed = replicas.map?.partitions.find((each) => each.range.first === range.first)
    if (isObsolete && placed !== undefined && this.#mayKeep(placed, state, replicas.self)) {
      this.#keep(placed.id, state)
      return
    }
    buckets.claim(right, range)
    if (isObsolete) {
      this.#drop(right, range)
      return
    }
    const parent = replicas.get(left)
    assert(parent !== undefined, 'a partition that splits has a replica on this node')
    const configuration = { ...parent.group.configurationAt(index), index: toLogIndex(0) }
    const hardState = { term: FIRST_TERM, vote: master, commitIndex: FIRST_POSITION.index }
    commit.put(hardStateKey(right), withChecksum(hardStateKey(right), encodeHardState(hardState)))
    commit.put(logStartKey(right), encodeLogStart(right, { ...FIRST_POSITION, configuration }))
    const keys = storedKeys(commit, right, state, FIRST_POSITION)
    const group = {
      ...emptyPartition.group,
      hardState,
      logStart: FIRST_POSITION,
      appliedIndex: FIRST_POSITION.index,
      configuration
    }
    commit.afterUrgentFlush(() => {
      replicas.openSplitOff(right, { ...emptyPartition, ...keys, group }, master)
    })
  }

  dropBuckets({ first, last }: BucketRange): void {
    const { map } = this.#parts.replicas
    assert(map !== undefined, 'buckets are dropped because the map says so')
    for (const { id, range } of map.partitions) {
      if (range.first < first || range.last > last) continue
      this.#parts.log.warn(
        'a copy on this node missed a split: its keys of the split-off partition are deleted here, and that partition continues with its other copies',
        { right: id }
      )
      this.#parts.buckets.claim(id, range)
      this.#drop(id, range)
    }
  }

  /** Deletes the keys of a partition that has no replica here. The term and vote of an earlier replica are kept. */
  #drop(partition: PartitionId, range: BucketRange): void {
    const { retired } = this.#parts
    const { hardState, voteFloor } = retired.get(partition)?.group ?? emptyPartition.group
    retired.retire(partition, voteFloor, hardState, range)
  }

  takeOver(command: AbsorbCommand, last: Bucket): KvMachine | undefined {
    const { replicas, log } = this.#parts
    const replica = replicas.get(command.right)
    const machine = replicas.queue(command.right)?.machine
    if (machine?.slice.range.first !== last + 1) return undefined
    if (
      replica === undefined ||
      machine === undefined ||
      !replica.catchUpWith(command) ||
      machine.sealed !== command.seal
    )
      return undefined
    log.info('a partition absorbs its right neighbour', { right: command.right, keyCount: machine.keyCount })
    replica.endAbsorbed()
    replicas.remove(replica)
    this.#absorbed.set(replica.partition, replica)
    return machine
  }

  forget(machine: KvMachine): void {
    const { commit } = this.#parts
    const { partition } = machine
    this.#absorbed.get(partition)?.deleteRecords()
    this.#absorbed.delete(partition)
    forgetState(commit, partition)
    commit.delete(retiredKey(partition)) // an earlier replica of the partition may have left this record
    for (const peer of machine.origins) commit.delete(sessionKey(partition, peer))
  }

  /**
   * Returns why a snapshot with these buckets cannot be installed for the partition `receiver`, or undefined if it can.
   * It cannot be installed if, on this node, some of the buckets belong to another partition, and the cluster may still
   * be using that partition.
   */
  bucketConflict(receiver: PartitionId, range: BucketRange): string | undefined {
    const { map } = this.#parts.replicas
    for (const partition of this.#parts.buckets.others(range, receiver)) {
      const hasEnded =
        map !== undefined &&
        (isMergedAway(map, partition) || partitionById(map, partition)?.merge?.sealedAt !== undefined)
      const replica = this.#parts.replicas.get(partition)
      // An empty replica gives up its buckets, to avoid a deadlock. Its partition is about to be split off from
      // `receiver`, but the group of `receiver` may be unable to commit that split until this snapshot is installed
      // (simulator, `--losses 910023`).
      const isBlank = replica?.group.isInstalling === true && replica.group.lastIndex === 0
      if (replica === undefined || replica.group.isContradicted || !(hasEnded || isBlank))
        return `buckets that a snapshot of partition ${receiver} brings belong to partition ${partition} here`
    }
    return undefined
  }

  /**
   * Retires the replicas of other partitions that have some of these buckets, because a snapshot for the partition
   * `receiver` contains the buckets' keys. The data of the retired replicas is deleted together with the old state of
   * `receiver`.
   */
  freeBuckets(receiver: PartitionId, range: BucketRange): void {
    for (const partition of this.#parts.buckets.others(range, receiver)) {
      const other = this.#parts.replicas.get(partition)
      assert(other !== undefined, '`bucketConflict` was asked before')
      this.#parts.replicas.retireWithoutBuckets(other)
    }
  }

  /**
   * Called when a snapshot replaces the state of `left`, and the local replica has missed a split. The snapshot ends at
   * the bucket `last`; the old state's keys in later buckets belong to partitions that were split off. If the map
   * places such a partition on this node, its keys are kept as a stale copy until it gets a snapshot of its own. If
   * that partition loses its quorum in the meantime, a recovery can fall back on the copy.
   * @returns the buckets of these copies
   */
  keepSplitOff(left: PartitionId, last: Bucket, self: MemberId): readonly BucketRange[] {
    const { replicas } = this.#parts
    const machine = replicas.queue(left)?.machine
    const kept: BucketRange[] = []
    for (const placed of [...(replicas.map?.partitions ?? [])].reverse()) {
      const { range } = placed
      if (machine === undefined || range.first <= last || range.last !== machine.slice.range.last) continue
      const state = machine.splitFrom(range.first)
      if (!this.#mayKeep(placed, state, self)) continue
      kept.push(range)
      this.#keep(placed.id, state)
    }
    return kept
  }

  /**
   * Called before a replica is retired, because its group has removed it or its partition was merged away. If it has
   * missed splits or merges, the map may still place some of its buckets here, in other partitions. Their keys may have
   * the last good copy of a value, so they become a stale copy of the first such partition, as in `keepSplitOff`. That
   * copy may have too few or too many buckets, like any that is older than a merge or split.
   * @returns 'rest' if the caller has to retire the replica with the buckets that it still has, 'done' if it is
   * retired, and 'wait' if it has to stay until another replica's buckets are free
   */
  keepPlaced(replica: Replica, self: MemberId): 'rest' | 'done' | 'wait' {
    const { replicas, buckets, retired } = this.#parts
    const machine = replicas.queue(replica.partition)?.machine
    if (machine === undefined || !replica.isReadable) return 'rest'
    const { range, keyCounts } = machine.slice
    const hasKeysIn = ({ first, last }: BucketRange): boolean =>
      keyCounts.some((count, at) => count > 0 && range.first + at >= first && range.first + at <= last)
    const placed = replicas.map?.partitions.find(
      (each) => each.replicas.includes(self) && replicas.get(each.id) === undefined && hasKeysIn(each.range)
    )
    if (placed === undefined) return 'rest'
    const { first } = placed.range
    const kept = { first, last: range.last }
    if (!retired.isClear(placed.id) || buckets.others(kept, replica.partition).size > 0) return 'wait'
    replica.store()
    if (first > range.first) {
      this.#keep(placed.id, machine.splitFrom(first))
      return 'rest'
    }
    const { state } = machine
    replicas.retireWithoutBuckets(replica)
    this.#keep(placed.id, joined(kept, [state]))
    return 'done'
  }

  #mayKeep({ id, replicas: desired }: MapPartition, state: KvState, self: MemberId | undefined): boolean {
    const { replicas, retired } = this.#parts
    const isPlacedHere = self !== undefined && desired.includes(self)
    return state.keyCount > 0 && isPlacedHere && replicas.get(id) === undefined && retired.isClear(id)
  }

  /** Starts a replica that has this state and no log, and waits for a snapshot. */
  #keep(id: PartitionId, state: KvState): void {
    const { range } = state.slice
    const { replicas, retired, commit } = this.#parts
    const boot = { ...(retired.get(id) ?? emptyPartition), isRetired: false }
    const { logStart } = boot.group
    commit.put(installingKey(id), encodeInstalling(id, { ...logStart, range }))
    replicas.openSplitOff(
      id,
      { ...boot, ...storedKeys(commit, id, state, logStart), group: { ...boot.group, installing: true } },
      undefined
    )
  }
}

/** Deletes, in the next disk batch, the records that say how far a partition's state was applied or installed. */
export function forgetState(commit: GroupCommit, partition: PartitionId): void {
  for (const key of [replicaStateKey(partition), installingKey(partition)]) commit.delete(key)
}
