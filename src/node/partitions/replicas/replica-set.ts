import { assert, emptySlice, SYSTEM_PARTITION, toLogIndex, toMemberId } from '../../../base/index.ts'
import type { Bucket, BucketRange, LogIndex, MemberId, PartitionId, Prng, Term } from '../../../base/index.ts'
import { isMergedAway, partitionAt, partitionById, topologyIn } from '../../../core/cluster-map/index.ts'
import {
  ALL_BUCKETS,
  encodeInstalling,
  encodeLogStart,
  indexRange,
  installingKey,
  logRange,
  logStartKey,
  recordRanges
} from '../../../core/disk-format/index.ts'
import { bucketRange } from '../../../core/placement/index.ts'
import { SendWindowTable } from '../../../core/replication/index.ts'
import type { Fitness, GroupBoot, GroupOptions } from '../../../core/replication/index.ts'
import type { ClusterMap, MapPartition } from '../../../../protocols/cluster/index.ts'
import type { NodeHeartbeat, ReplicationMessage } from '../../../../protocols/replication/index.ts'
import type { DiskUse } from '../../../ports/index.ts'
import type { PartitionsContext } from '../context.ts'
import type { KeysBoot, PartitionBoot } from '../persistence/boot.ts'
import { emptyPartition } from '../persistence/boot.ts'
import { restartGroup } from './group-restart.ts'
import { groupTuningOf } from './group-tuning.ts'
import { LogBudget } from './replica/log-budget.ts'
import { ApplyThrottle } from './replica/apply-throttle.ts'
import { BucketOwnerTable } from './bucket-owner-table.ts'
import type { MapListener } from './state-machine/map-machine.ts'
import type { QueueServices } from './proposals/pending-request.ts'
import { QuorumLossRecovery } from './quorum-loss-recovery.ts'
import type { ReplicaOwner, ReplicaParts } from './replica/replica-parts.ts'
import { RetiredReplicaCleaner } from './retired-replica-cleaner.ts'
import { KvMachine } from './state-machine/kv-machine.ts'
import type { KvMachineParts, ResultListener } from './state-machine/kv-machine.ts'
import { RaftLogStore } from '../persistence/raft-log-store.ts'
import type { Machine } from './state-machine/machine.ts'
import { MapMachine } from './state-machine/map-machine.ts'
import type { RequestQueue } from './proposals/request-queue.ts'
import { RequestQueues } from './proposals/request-queues.ts'
import { Replica } from './replica/replica.ts'
import { noRequestsListener } from './replica/replica-listener.ts'
import type { ReplicaListener } from './replica/replica-listener.ts'
import { ReplicaSchedule } from './replica/replica-schedule.ts'
import { FreeSpaceReporter } from './free-space-reporter.ts'
import { forgetState, SplitMergeHandler } from './split-merge-handler.ts'
import type { ReplicaRegistry } from './split-merge-handler.ts'
import { SystemPartition } from './system-partition.ts'
import { WriteBackScheduler } from './replica/write-back-scheduler.ts'

/** The epoch of a cluster's first map. */
const INITIAL_EPOCH = 1
/** How often to check whether the replica of a partition that was merged into another is still needed, in ms. */
const SWEEP_AGAIN_MS = 1000

/** What a new `Replica` has to know about its group, besides the records on disk. */
interface GroupStart extends Pick<GroupOptions, 'preferred'>, Pick<GroupBoot, 'initialLeader'> {
  /** The group's first voters, used if no Raft configuration of the group is stored on disk. */
  readonly initialVoters: readonly MemberId[] | undefined
}

/** All replicas of one node, including that of the system partition. */
export class ReplicaSet implements ReplicaOwner, ReplicaRegistry {
  readonly #node: PartitionsContext
  readonly #owner: MapListener
  readonly system = new SystemPartition()
  readonly queues: RequestQueues
  readonly windows = new SendWindowTable()
  readonly masterships = { won: 0, lost: 0 }
  readonly #owners = new BucketOwnerTable()
  readonly retired: RetiredReplicaCleaner
  readonly splitAndMerge: SplitMergeHandler
  readonly quorumLossRecovery: QuorumLossRecovery
  readonly schedule: ReplicaSchedule
  readonly #freeSpaceReporter: FreeSpaceReporter
  readonly #replicaParts: ReplicaParts
  readonly #machineParts: KvMachineParts
  #replicas: Replica[] = []
  readonly #byPartition = new Map<PartitionId, Replica>()
  /**
   * Each partition's boot state: its records as found on the disk when the process started. An entry is removed once
   * its replica has started.
   */
  #boots: Map<PartitionId, PartitionBoot> | undefined
  self: MemberId | undefined
  /** The cluster map with which `start` was last called, or undefined before the first call. */
  map: ClusterMap | undefined
  /**
   * The Raft term in which this node must restart its replica of the system partition, or undefined if no restart is
   * pending.
   */
  #mapRestartTerm: Term | undefined
  /**
   * Whether the next `tick` has to run `start` again (via `ReplicaEvents.replicasMayStart`), to retry postponed
   * replica starts and recoveries.
   */
  #isStartDue = false
  #sweepAtMs = Infinity // the time of the next check of replicas that `#sweep` has kept
  /**
   * Partitions that were merged into a neighbour, but whose old replicas stay on this node until its replica of the
   * merged partition has received a snapshot.
   */
  readonly #oldHalves = new Set<PartitionId>()
  /**
   * Whether this node has left the cluster. Its remaining replicas get no requests, even if they have a quorum: a
   * recovery has superseded them.
   */
  hasLeft = false
  #nowMs = 0

  constructor(node: PartitionsContext, owner: QueueServices & ResultListener & MapListener, random: Prng) {
    const { commit, disk, events, doubleBuffer, writeBuffer, filters, log } = node
    const { tuning } = node.options
    const buckets = this.#owners
    this.#node = node
    this.#owner = owner
    this.queues = new RequestQueues(owner, commit, node, tuning)
    this.schedule = new ReplicaSchedule(this, events, tuning, random)
    this.#freeSpaceReporter = new FreeSpaceReporter(commit, log)
    const budget = new LogBudget(tuning, this)
    this.#replicaParts = {
      replicas: this,
      node,
      events,
      schedule: this.schedule,
      windows: this.windows,
      budget,
      writeBacks: new WriteBackScheduler(tuning, budget, disk.batchBytesMax),
      throttle: new ApplyThrottle(commit, writeBuffer, this.schedule),
      commit,
      log,
      random
    }
    const isPlacedHere = (partition: PartitionId): boolean =>
      this.#placed(partition)?.replicas.some((member) => member === this.self) === true
    this.retired = new RetiredReplicaCleaner(node, buckets, isPlacedHere)
    const changing = { replicas: this, buckets, retired: this.retired, events, commit, log }
    this.splitAndMerge = new SplitMergeHandler(changing)
    this.quorumLossRecovery = new QuorumLossRecovery(changing, node.time)
    this.#machineParts = {
      commit,
      disk,
      doubleBuffer,
      writeBuffer,
      filters,
      results: owner,
      trackedBytesMax: () => tuning.trackedChangesBytesMax / Math.max(1, this.#replicas.length - 1),
      isDamaged: (text) => events.repairs().isDamaged(text),
      neighbours: this.splitAndMerge
    }
  }

  startAgain(): void {
    this.#isStartDue = true
  }

  onSliceChanged(): void {
    this.#isStartDue = true
    this.#node.events.onSliceChanged()
  }

  get all(): readonly Replica[] {
    return this.#replicas
  }

  queue(partition: PartitionId): RequestQueue | undefined {
    return this.queues.get(partition)
  }

  /**
   * The request queue of the local replica that has this hash bucket. Undefined if there is no such replica, if this
   * node has left the cluster, or if the replica's partition was merged into another one.
   */
  queueAt(bucket: Bucket): RequestQueue | undefined {
    const owner = this.#owners.at(bucket)
    return owner === undefined || this.hasLeft || this.#oldHalves.has(owner) ? undefined : this.queues.get(owner)
  }

  #placed(partition: PartitionId): MapPartition | undefined {
    return this.map && partitionById(this.map, partition)
  }

  get(partition: PartitionId): Replica | undefined {
    return this.#byPartition.get(partition)
  }

  /**
   * Starts every replica that is on the disk. Also creates those that the map places on this member, unless another
   * replica here has their hash buckets. A replica that the map places elsewhere might still be in its Raft group, so
   * it runs until the group reports its removal (`retire`).
   */
  start(map: ClusterMap, self: MemberId, boots: Map<PartitionId, PartitionBoot>, nowMs: number): void {
    this.self = self
    this.map = map
    this.#boots ??= this.#readBoots(boots)
    this.#startSystem(map, self, nowMs)
    for (const [partition, boot] of this.#boots) {
      const placed = partitionById(map, partition)
      // The bucket range to assume if none was read from the disk. An intact replica that never stored a state still
      // has the partition's initial range. For a damaged replica, use the range in the current cluster map.
      const guessed = boot.failure === undefined ? initialRange(map, partition) : placed?.range
      const buckets = boot.slice?.range ?? guessed ?? placed?.range
      if (buckets !== undefined)
        this.#openKeys(partition, { ...boot, slice: boot.slice ?? emptySlice(buckets) }, placed, nowMs)
    }
    this.#boots.clear()
    this.quorumLossRecovery.recover(map, self, nowMs)
    for (const placed of map.partitions) if (placed.replicas.includes(self)) this.#startNewReplica(map, placed, nowMs)
    this.#sweep(map)
  }

  /**
   * Revives the system partition after a permanent loss of quorum. Uses the local replica's state if there is any, or
   * else this node's map.
   */
  recoverMap(term: Term, nowMs: number): void {
    const found = this.system.running?.replica
    if (found?.hasState === true) {
      found.settle()
      found.recover(term, nowMs)
      if (this.map !== undefined) this.system.running?.machine.continueFrom(this.map)
      return
    }
    // A snapshot of the cluster map is arriving, so let it finish. The recovery request will be retried, and can then
    // use that snapshot.
    if (found?.isReceiving === true) return
    this.#mapRestartTerm = term
    // Delete the old replica of the cluster map's Raft group. Once it is gone, the `replicasMayStart` event makes
    // `#startSystem` create the new one.
    if (found !== undefined) this.retire(found, found.group.lastIndex)
    if (this.map !== undefined && this.self !== undefined) this.#startSystem(this.map, this.self, nowMs)
  }

  /**
   * Called when a candidate requests this member's vote in a partition that has no replica here. The partition may have
   * been split off while this node was unreachable, with this member as a voter. If this node's replica of the parent
   * partition was retired before it applied the split, the new replica was never created. It is created now, even if
   * the map places it elsewhere, because the group may need the vote. If an earlier replica here was removed by the
   * group, no new one is created.
   */
  #onVoteRequest(partition: PartitionId, nowMs: number): void {
    const placed = this.#placed(partition)
    if (this.map !== undefined && placed !== undefined && this.retired.get(partition) === undefined)
      this.#startNewReplica(this.map, placed, nowMs)
  }

  /**
   * Creates this node's missing replica of a partition, unless an earlier replica's data is still being deleted, or
   * another local replica still holds some of its buckets.
   */
  #startNewReplica(map: ClusterMap, placed: MapPartition, nowMs: number): void {
    if (
      this.#byPartition.has(placed.id) ||
      !this.retired.isClear(placed.id) ||
      this.#owners.others(placed.range).size > 0
    )
      return
    this.#openKeys(placed.id, this.#newReplicaBoot(map, placed), placed, nowMs)
  }

  /**
   * Empties `boots`, each partition's records as found on the disk at startup. For replicas that their groups have
   * removed, it continues the deletion that an earlier process did not finish.
   * @returns the entries of all other replicas
   */
  #readBoots(boots: Map<PartitionId, PartitionBoot>): Map<PartitionId, PartitionBoot> {
    const found = new Map(boots)
    boots.clear()
    for (const [partition, boot] of found) {
      if (!boot.isRetired) continue
      found.delete(partition)
      this.retired.resumeDeletion(partition, boot)
    }
    return found
  }

  /**
   * Returns the boot state of a replica that is new on this node. The replica begins empty, as its group once did, if
   * the cluster has never had a split and nothing was ever merged into this partition. Otherwise it waits for a
   * snapshot: the group may have begun with keys from a split, or its log may contain splits and merges that must not
   * be executed again.
   */
  #newReplicaBoot(map: ClusterMap, { id, range }: MapPartition): KeysBoot {
    const boot = { ...(this.retired.get(id) ?? emptyPartition), isRetired: false, slice: emptySlice(range) }
    if (map.partitionIdMax < map.initialPartitionCount && initialRange(map, id)?.last === range.last) return boot
    const { logStart } = boot.group
    // If any replica on this node is damaged, assume that it has left records in the new replica's buckets. A damaged
    // replica may have owned more buckets than its metadata shows.
    const remains = this.#replicas.some(({ isDamaged }) => isDamaged) && { hasRemains: true as const }
    this.#node.commit.put(installingKey(id), encodeInstalling(id, { ...logStart, range, ...remains }))
    return { ...boot, ...remains, group: { ...boot.group, installing: true } }
  }

  #openKeys(
    partition: PartitionId,
    boot: KeysBoot,
    placed: MapPartition | undefined,
    nowMs: number,
    initialLeader?: MemberId
  ): void {
    const machine = new KvMachine(this.#machineParts, partition, boot)
    const queue = this.queues.open(machine)
    this.#owners.claim(partition, boot.slice.range)
    const group = { preferred: placed?.replicas[0], initialVoters: placed?.initialVoters, initialLeader }
    queue.attach(this.#open(machine, boot, queue, group, nowMs))
  }

  /** Replaces a replica that `isDamaged` by a new one with the same stored state and the log in `boot`. */
  reopen(replica: Replica, boot: PartitionBoot): void {
    const { map } = this
    const { partition, machine } = replica
    assert(map !== undefined && replica.isDamaged, 'only a replica that has never run is opened again')
    this.remove(replica)
    const slice = boot.slice ?? machine.slice
    if (slice === undefined) this.#openSystem(map, boot, this.#nowMs)
    else this.#openKeys(partition, { ...boot, slice }, partitionById(map, partition), this.#nowMs)
    this.onSliceChanged()
  }

  openSplitOff(partition: PartitionId, boot: KeysBoot, initialLeader: MemberId | undefined): void {
    this.#openKeys(partition, boot, this.#placed(partition), this.#nowMs, initialLeader)
    this.#isStartDue = true // the map may request a recovery of this group that had to wait for the replica
  }

  /** Retires replicas of partitions that were merged into others. */
  #sweep(map: ClusterMap): void {
    this.#oldHalves.clear()
    for (const replica of this.#replicas) {
      const { partition, machine, failure } = replica
      if (machine.slice === undefined || !isMergedAway(map, partition) || (failure !== undefined && !replica.isDamaged))
        continue
      // Keep a replica whose log contradicts its master's. It may have the last copy of acknowledged writes, so the
      // operator has to decide.
      if (replica.group.isContradicted) continue
      // Keep a merged-away replica while the absorbing replica needs its state to apply the merge. If the absorbing
      // replica is waiting for a snapshot instead, that snapshot will replace both states.
      const placed = partitionAt(map, machine.slice.range.first)
      const absorbing = this.#byPartition.get(placed.id)
      if (absorbing !== undefined && absorbing.failure === undefined) {
        if (!absorbing.serves || replica.isDamaged) this.#oldHalves.add(partition)
        continue
      }
      // This replica's partition was merged into its left neighbour, and the map may show that its buckets were split
      // off again since. Even then, the local replica of that neighbour may still have to apply the merge from its log,
      // and needs this replica's state for that (simulator, `--edits 7100044`).
      const { first } = machine.slice.range
      const mayBeAbsorbed =
        !replica.isDamaged &&
        this.#replicas.some(
          ({ machine: { slice }, group, failure: stopped }) =>
            slice?.range.last === first - 1 &&
            stopped === undefined &&
            !group.isInstalling &&
            group.appliedIndex < group.lastIndex
        )
      // Keep the replica while a merge or `QuorumLossRecovery` may need it: it may be the last copy of its keys.
      if (
        mayBeAbsorbed ||
        !this.#node.events.isMajorityPresent(placed.replicas) ||
        (this.self !== undefined && this.quorumLossRecovery.isPending(placed, this.self))
      ) {
        this.#sweepAtMs = this.#nowMs + SWEEP_AGAIN_MS
        continue
      }
      if (replica.isReceiving) this.#isStartDue = true
      else if (!this.retireKeepingOthers(replica, replica.group.lastIndex)) this.#oldHalves.add(partition)
    }
    for (const partition of this.retired.settled)
      if (partition !== SYSTEM_PARTITION && isMergedAway(map, partition)) this.retired.forget(partition)
  }

  /**
   * Deletes a replica that its group has removed: its records first, then the data of its state machine. Three facts
   * are kept for a new replica of the partition on this node: term, vote, and the log index up to which the old one may
   * have acknowledged entries (`encodeRetired`).
   */
  retire(replica: Replica, retiredIndex: LogIndex): void {
    const buckets = replica.machine.slice?.range
    // If the replica's metadata was damaged, its bucket range is only a guess. If some of those buckets belong to
    // another replica on this node, delete no keys.
    const isOthers = buckets !== undefined && this.#owners.others(buckets, replica.partition).size > 0
    this.#retire(replica, retiredIndex, isOthers ? undefined : buckets)
  }

  /**
   * Removes the replica from this node, like `retire`. But it keeps the keys that now belong to other partitions after
   * a split (`SplitMergeHandler.keepForOthers`).
   * @returns false if the replica has to stay for now
   */
  retireKeepingOthers(replica: Replica, retiredIndex: LogIndex): boolean {
    const outcome = this.splitAndMerge.keepForOthers(replica)
    if (outcome === 'rest') this.retire(replica, retiredIndex)
    return outcome !== 'wait'
  }

  retireWithoutBuckets(replica: Replica): void {
    this.#retire(replica, replica.group.lastIndex, undefined)
  }

  #retire(replica: Replica, retiredIndex: LogIndex, buckets: BucketRange | undefined): void {
    const { partition } = replica
    this.#node.log.info('a replica is retired and deleted', { partition, index: retiredIndex })
    const hardState = replica.lifecycle.retire()
    this.remove(replica)
    forgetState(this.#node.commit, partition)
    this.retired.retire(partition, retiredIndex, hardState, buckets)
  }

  remove(replica: Replica): void {
    const { partition } = replica
    this.#replicas = this.#replicas.filter((each) => each !== replica)
    this.#byPartition.delete(partition)
    this.queues.close(partition)
    if (partition === SYSTEM_PARTITION) this.system.running = undefined
  }

  /**
   * If a snapshot with these buckets would destroy keys that are still needed, returns the reason to reject it.
   * Otherwise returns undefined.
   */
  bucketConflict(replica: Replica, range: BucketRange): string | undefined {
    return this.quorumLossRecovery.bucketConflict(replica, range) ?? this.splitAndMerge.bucketConflict(replica, range)
  }

  /**
   * Starts this node's replica of the system partition, if the disk has one or the map assigns one to this node. Also
   * restarts it after a recovery from quorum loss.
   */
  #startSystem(map: ClusterMap, self: MemberId, nowMs: number): void {
    const found = this.#boots?.get(SYSTEM_PARTITION)
    this.#boots?.delete(SYSTEM_PARTITION)
    if (this.#byPartition.has(SYSTEM_PARTITION) || !this.retired.isClear(SYSTEM_PARTITION)) return
    if (this.#mapRestartTerm !== undefined) {
      const restart = { self, term: this.#mapRestartTerm, before: this.retired.get(SYSTEM_PARTITION) }
      const boot = { ...restartGroup(this.#node.commit, SYSTEM_PARTITION, restart), map }
      this.#mapRestartTerm = undefined
      this.#openSystem(map, boot, nowMs).store(boot.group.logStart)
    } else if (found !== undefined || map.systemVoters.includes(self))
      this.#openSystem(map, found ?? this.retired.get(SYSTEM_PARTITION) ?? emptyPartition, nowMs)
  }

  /**
   * Starts the replica of the system partition. The commands in its log are based on the cluster's very first map,
   * which the first voters store as their initial state. A voter that is added later only has a newer map, and would
   * apply those commands a second time. So such a voter begins without a state and waits for a snapshot.
   */
  #openSystem(map: ClusterMap, boot: PartitionBoot, nowMs: number): MapMachine {
    const { commit } = this.#node
    const machine = new MapMachine(commit, boot.map ?? map, boot.group.appliedIndex, this.#owner)
    const isNew = boot.map === undefined && !boot.group.installing && boot.failure === undefined
    const isStateless = isNew && map.epoch !== INITIAL_EPOCH
    const { logStart } = emptyPartition.group
    if (isStateless)
      commit.put(installingKey(SYSTEM_PARTITION), encodeInstalling(SYSTEM_PARTITION, { ...logStart, range: undefined }))
    else if (isNew) machine.store(logStart)
    const found = isStateless ? { ...boot, group: { ...boot.group, installing: true } } : boot
    const group = { preferred: map.systemVoters[0], initialVoters: map.systemInitialVoters, initialLeader: undefined }
    this.system.running = { machine, replica: this.#open(machine, found, noRequestsListener, group, nowMs) }
    return machine
  }

  #open(machine: Machine, boot: PartitionBoot, listener: ReplicaListener, group: GroupStart, nowMs: number): Replica {
    const { commit } = this.#node
    const { tuning } = this.#node.options
    const { promiseMs: promisedMs } = this.#node.boot.node
    const { partition } = machine
    const { preferred, initialVoters, initialLeader } = group
    const { self } = this
    assert(self !== undefined, 'replicas run on members')
    const machineOf = (member: MemberId): string | undefined => this.map && topologyIn(this.map).machineOf(member)
    const options: GroupOptions = { ...groupTuningOf(tuning), partition, self, preferred, machineOf }
    // `initialVoters` is unknown if the partition was merged into another one and its stored configuration is damaged.
    // A dummy member is then listed as the only voter, so that this replica does not count as a voter.
    const configuration = boot.group.configuration ?? {
      index: toLogIndex(0),
      voters: initialVoters ?? [toMemberId(self + 1)],
      learners: []
    }
    const logStart = { ...boot.group.logStart, configuration }
    this.retired.onRecreated(partition)
    if (boot.group.configuration === undefined && boot.failure === undefined)
      commit.put(logStartKey(partition), encodeLogStart(partition, logStart))
    const records = new RaftLogStore(partition, commit, boot.records, { hardState: boot.group.hardState, logStart })
    if (boot.droppedLog !== undefined) {
      this.#node.log.warn('the beginning of a log is damaged, and is dropped because the state contains it', {
        partition,
        reason: boot.droppedLog
      })
      records.storeStart(logStart)
    }
    const replica = new Replica(
      this.#replicaParts,
      listener,
      machine,
      records,
      tuning.lazyFlushMs,
      options,
      {
        ...boot.group,
        configuration,
        reader: records.reader(this.#node),
        initialLeader,
        promisedMs,
        hasRemains: boot.hasRemains
      },
      nowMs
    )
    if (boot.failure !== undefined) replica.lifecycle.stopDamaged(boot.failure, boot.damaged)
    else if (this.queues.fitness !== 'fit') replica.input()?.setFitness(this.queues.fitness, nowMs)
    this.#freeSpaceReporter.started(replica, nowMs)
    this.#replicas.push(replica)
    this.#byPartition.set(partition, replica)
    return replica
  }

  tick(nowMs: number): void {
    this.#nowMs = nowMs
    if (this.#isStartDue || nowMs >= this.#sweepAtMs) {
      this.#isStartDue = false
      this.#sweepAtMs = Infinity
      this.#node.events.replicasMayStart()
    }
    this.schedule.tick(nowMs)
  }

  expire(nowMs: number): void {
    this.#freeSpaceReporter.report(this.#replicas, nowMs)
    this.queues.expire(nowMs)
  }

  apply(): void {
    this.schedule.apply()
    this.#replicaParts.writeBacks.step(this.#nowMs)
    this.#node.filters.buildNext()
  }

  get nextDeadlineMs(): number {
    return Math.min(this.schedule.nextDeadlineMs, this.#replicaParts.writeBacks.nextDeadlineMs)
  }

  /**
   * Handles a message of a replica on another node, or a heartbeat of that node for all quiescent groups that the two
   * nodes share.
   */
  step(from: MemberId, message: ReplicationMessage | NodeHeartbeat, nowMs: number): void {
    if (message.kind === 'vote-request') this.#onVoteRequest(message.partition, nowMs)
    if (message.kind === 'node-heartbeat') this.schedule.heartbeat(from, message, nowMs)
    else this.get(message.partition)?.step(from, message, nowMs)
    if (message.kind === 'append-reply' && message.quiesceSession !== 0)
      this.schedule.liveness.checkAcceptance(from, message.partition, message.term)
  }

  memberDisconnected(member: MemberId, nowMs: number): void {
    this.schedule.memberDisconnected(member, nowMs)
    for (const replica of this.#replicas) replica.input()?.onMemberDisconnected(member, nowMs)
  }

  /** A member that was not reachable has connected. */
  memberConnected(member: MemberId, nowMs: number): void {
    for (const replica of this.#replicas) replica.input()?.onMemberConnected(member, nowMs)
  }

  /** Transfers the leadership of every partition that this node leads to a slave that has caught up. */
  transferLeadership(nowMs: number): void {
    for (const replica of this.#replicas) replica.transfer(undefined, nowMs)
  }

  /**
   * Tells all replicas whether this node is fast enough to be a master. 'unfit' is passed on even if unchanged, so that
   * masters retry leadership transfers.
   */
  setFitness(fitness: Fitness, nowMs: number): void {
    if (fitness === this.queues.fitness && fitness !== 'unfit') return
    this.queues.fitness = fitness
    for (const replica of this.#replicas) replica.input()?.setFitness(fitness, nowMs)
  }

  /**
   * Puts the states of all replicas into the next disk batch, so that the next process has no log entries to apply
   * again.
   */
  store(): void {
    for (const replica of this.#replicas) replica.writer.store()
  }

  get logBytes(): number {
    return this.#replicas.reduce((sum, { records }) => sum + records.bytes, 0)
  }

  /** The key ranges that the disk should hold, with their sizes. All other ranges are empty or being deleted. */
  get diskUses(): readonly DiskUse[] {
    const uses: DiskUse[] = recordRanges().map((range) => ({ ...range, neededBytes: Infinity }))
    for (const { partition, records } of this.#replicas)
      uses.push({ ...logRange(partition), neededBytes: records.bytes })
    const { doubleBuffer } = this.#node
    const { drafts } = doubleBuffer
    // The size of the keys alone is not counted, so that of the data serves as an upper bound for the key index.
    let indexBytes = drafts.length === 0 ? 0 : Infinity
    for (const { machine } of this.queues.all()) {
      uses.push(...doubleBuffer.usesOf(machine.slice, machine.storedBytes))
      indexBytes += machine.storedBytes
    }
    const index = { from: indexRange(ALL_BUCKETS).from, to: indexRange(ALL_BUCKETS, true).to, neededBytes: indexBytes }
    return [...uses, ...drafts, index]
  }

  /**
   * Counts of work in progress: waiting requests, request queues that are currently polled in every turn, and pending
   * Raft read index requests.
   */
  get inFlight(): Readonly<Record<string, number>> {
    let reads = 0
    for (const { group } of this.#replicas) reads += group.readCount
    return { ...this.queues.inFlight, readIndexes: reads }
  }

  /** Stops every replica, because the disk has failed, and data that is only in memory must not be relied on. */
  stop(reason: string): void {
    for (const replica of this.#replicas) replica.lifecycle.stop(reason)
  }
}

/**
 * The buckets that a partition had when the cluster was bootstrapped, or undefined if the partition was created later.
 */
const initialRange = ({ initialPartitionCount }: ClusterMap, partition: PartitionId): BucketRange | undefined =>
  partition < initialPartitionCount ? bucketRange(partition, initialPartitionCount) : undefined
