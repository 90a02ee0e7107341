import { assert, DecodeError, toLogIndex, toTerm } from '../../../base/index.js'
import type { BatchNumber, Logger, LogIndex, MemberId, PartitionId, Prng, Term } from '../../../base/index.js'
import { limitFactorOf } from '../../../core/kv/index.js'
import { DamagedReplica, ReplicationGroup } from '../../../core/replication/index.js'
import type {
  ConfigurationChange,
  Fitness,
  GroupBoot,
  GroupEffects,
  GroupOptions,
  GroupView,
  NodeLiveness,
  SendWindowTable,
  WakeUp
} from '../../../core/replication/index.js'
import type { EntryKind, HardState, LogEntry, ReplicationMessage } from '../../../../protocols/replication/index.js'
import type { SnapshotHeader } from '../../../../protocols/snapshot/index.js'
import { DiskError, type FreeSpace } from '../../../ports/index.js'
import type { NodeContext } from '../../context/node-context.js'
import type { RecordRepairs } from '../../context/record-repairs.js'
import type { NodeEvents } from '../../context/node-events.js'
import type { DamagedBoot } from '../../persistence/partition-boot.js'
import type { GroupCommit } from '../../persistence/group-commit.js'
import type { ApplyThrottle } from './apply-throttle.js'
import type { LogBudget } from './log-budget.js'
import type { SnapshotProgress } from './log-throttle.js'
import { LogRetention } from './log-retention.js'
import { logBytesOf, releasesEntries, type RaftLogStore, type LogRecordSpan } from '../../persistence/raft-log-store.js'
import type { AppliedPosition, Machine } from '../state-machine/machine.js'
import type { ScheduledReplica } from './replica-schedule.js'
import { UndecodableEntry } from '../state-machine/undecodable-entry.js'
import { canResync, ResyncBackoff, REREAD_EVERY_MS } from './resync-backoff.js'
import type { ReplicaListener } from './replica-listener.js'
import { ReplicaWarningLogger } from './replica-warning-logger.js'
import { UnreadableRecord } from '../state-machine/stored-values.js'
import { WriteBackTimer } from './write-back-timer.js'
import type { WriteBack } from '../state-machine/write-back.js'
import type { WriteBackScheduler } from './write-back-scheduler.js'

/**
 * The largest factor by which `uncommittedBytesMax` is raised for a partition with many buckets. It is high enough for
 * a single partition to take all request bodies that a node accepts at once (`HttpOptions.bodiesBytesMax`).
 */
const UNCOMMITTED_FACTOR_MAX = 5

/** The set of all replicas of the node. `ReplicaSet` implements this interface. */
export interface ReplicaOwner {
  /**
   * The replica was given an input: its effects have to be executed in this turn of the main loop, and its deadline may
   * have changed.
   */
  schedule(replica: ScheduledReplica): void
  /**
   * Calls `ReplicaSet.start` again in the next iteration of the main loop. That retries any recovery from quorum loss
   * that had to wait for a replica on this node.
   */
  startAgain(): void
  /** How often this node's replicas have won and lost mastership. */
  readonly masterships: { won: number; lost: number }
}

/**
 * What a replica's buckets hold on disk: a usable state, leftover records without one ('remains'), or nothing. Leftover
 * records can still be used to repair other members' records.
 */
export type StoredKeys = 'state' | 'remains' | 'none'

/** The parts of the node that its replicas share. */
export interface ReplicaParts {
  readonly replicas: ReplicaOwner
  readonly node: Pick<NodeContext, 'memory' | 'repairs' | 'turn'>
  readonly events: NodeEvents
  readonly liveness: NodeLiveness
  readonly windows: SendWindowTable
  readonly budget: LogBudget
  readonly throttle: ApplyThrottle
  readonly writeBacks: WriteBackScheduler
  readonly commit: GroupCommit
  readonly log: Logger
  readonly random: Prng
}

/**
 * One replica of one partition: its Raft group, its state machine, and its records on disk. `ReplicationGroup` does no
 * I/O. It returns effects: records to persist, messages to send, and entries to apply. This class executes them in this
 * order.
 */
export class Replica {
  readonly partition: PartitionId
  readonly machine: Machine
  /**
   * Whether `SnapshotReceiver` is deleting the old state or writing a new one. The snapshot's stream may already have
   * ended.
   */
  isReceiving = false
  /** What could still be read of the replica's disk records. Set only while the replica `isDamaged`. */
  damagedBoot: DamagedBoot | undefined
  /** While the replica `isDamaged`: when it last heard from a master, or else when it was opened. */
  ledAtMs: number
  readonly #group: ReplicationGroup
  readonly #parts: ReplicaParts
  readonly #listener: ReplicaListener
  readonly #records: RaftLogStore
  /** The number of the disk batch that contains this replica's newest Raft records (log entries, term and vote). */
  #recordsBatch: BatchNumber
  /** The index of the last applied entry whose changes are durable in the stored state. */
  #durableApplied: LogIndex
  /**
   * The index of the last entry in the newest damaged log record, or 0. Compacting the log through this index removes
   * the damage.
   */
  #droppedIndex = toLogIndex(0)
  #failure: string | undefined
  /**
   * Whether the replica has stopped because this release cannot decode a log entry. Unlike after disk damage, its log
   * and keys are then intact.
   */
  #hasStoppedWithKeys = false
  /** Responds to other members in place of `#group` if the replica's records are damaged. */
  #damaged: DamagedReplica | undefined
  readonly #resyncBackoff = new ResyncBackoff()
  readonly #retention: LogRetention
  readonly #silenceMsMax: number
  /**
   * When to retry reading the damaged state from this disk. Infinity if the state is intact, or if only a snapshot can
   * replace it.
   */
  #rereadAtMs = Infinity
  /**
   * Set while the replica has stopped applying its log because of a damaged record, and expects to resume without a
   * snapshot. Says whether the record's repair is still `awaited`, or `done`.
   */
  #repair: 'awaited' | 'done' | undefined
  /**
   * While this replica is stuck before a split or merge that it cannot execute: the index of the last applied entry.
   * Normally undefined.
   */
  #heldIndex: LogIndex | undefined
  #proposedSliceIndex = 0
  /** Whether the replica's buckets on the disk are empty, or hold only part of a snapshot. */
  #isBlank: boolean
  readonly #warnings: ReplicaWarningLogger
  /**
   * Output of the Raft group that `#persistAndSend` has already handled, but whose committed entries are not applied
   * yet.
   */
  #unapplied: GroupEffects | undefined
  readonly #unstored: WriteBackTimer
  /**
   * The write of applied changes to the disk (write-back) that is in progress, up to log index `index`. `#unstored`
   * tracks only the entries after that index.
   */
  #frozen: { readonly writeBack: WriteBack; readonly index: LogIndex; readonly storedBytes: number } | undefined
  /** The disk batch that contains the newest stored state. */
  #stateBatch: BatchNumber
  #nowMs: number

  /** @param storeDelayMs how many ms applied changes may wait to be stored together with later ones */
  constructor(
    parts: ReplicaParts,
    listener: ReplicaListener,
    machine: Machine,
    records: RaftLogStore,
    storeDelayMs: number,
    options: GroupOptions,
    boot: GroupBoot & { readonly hasRemains?: boolean | undefined },
    nowMs: number
  ) {
    this.partition = options.partition
    this.machine = machine
    this.#parts = parts
    this.#listener = listener
    this.#warnings = new ReplicaWarningLogger(parts.log, options.partition)
    this.#records = records
    this.#retention = new LogRetention(parts.budget, records)
    this.#unstored = new WriteBackTimer(options.partition, options.self, storeDelayMs)
    this.#silenceMsMax = options.electionTimeoutMsMax
    this.#nowMs = this.ledAtMs = nowMs
    this.#recordsBatch = parts.commit.durable
    this.#stateBatch = parts.commit.durable
    this.#durableApplied = boot.appliedIndex
    // A replica that waits for a snapshot but already has keys inherited them from a local replica that missed a split
    // (`SplitMergeHandler.keepSplitOff`). Setting `#heldIndex` keeps these keys readable.
    if (boot.installing && machine.keyCount > 0) this.#heldIndex = boot.appliedIndex
    this.#isBlank = boot.installing && boot.hasRemains !== true && machine.keyCount === 0
    this.#group = new ReplicationGroup(options, boot, parts.random, nowMs, parts.liveness, parts.windows)
    parts.replicas.schedule(this)
  }

  /**
   * Returns the Raft group, for the caller to call a method that changes it. Also schedules this replica, because that
   * call may produce messages or disk writes to execute.
   */
  #touch(): ReplicationGroup {
    this.#parts.replicas.schedule(this)
    return this.#group
  }

  /** A read-only view of the Raft group. To give the group an input, use this replica's methods. */
  get group(): GroupView {
    return this.#group
  }

  get logBytes(): number {
    return this.#records.bytes
  }

  logRecordOf(index: LogIndex): LogRecordSpan | undefined {
    return this.#records.recordOf(index)
  }

  get voterCount(): number {
    return this.#group.configuration.voters.length
  }

  /** Why the replica has stopped, or undefined if it is running. */
  get failure(): string | undefined {
    return this.#failure
  }

  get isMaster(): boolean {
    return this.#failure === undefined && this.#group.role === 'leader'
  }

  /** The partition's master as far as this replica knows, or undefined if it knows of none. */
  get master(): MemberId | undefined {
    return this.#failure === undefined ? this.#group.leader : undefined
  }

  /** Whether clients may read the applied state here. */
  get serves(): boolean {
    return this.#failure === undefined && !this.#group.isInstalling && !this.#group.isContradicted
  }

  /**
   * Whether this replica has data that a recovery from quorum loss could use. That includes data that is temporarily
   * unreadable, or that conflicts with a master's log.
   */
  get hasState(): boolean {
    return this.isReadable || this.#hasStoppedWithKeys || (this.#failure === undefined && this.#rereadAtMs < Infinity)
  }

  /**
   * Whether the replica has an applied state that can be read now. A state that is stuck before a split or merge that
   * it cannot execute counts as readable (`#holdBefore`).
   */
  get isReadable(): boolean {
    return this.#failure === undefined && (!this.#group.isInstalling || this.#heldIndex !== undefined)
  }

  get storedKeys(): StoredKeys {
    if (this.machine.slice === undefined) return 'none'
    if (this.isReadable) return this.machine.keyCount > 0 ? 'state' : 'none'
    return this.#isBlank && !this.isDamaged ? 'none' : 'remains'
  }

  /**
   * Whether this replica's applied data is on the disk, so that a damaged record in it may be replaced by a good copy.
   */
  get isRepairable(): boolean {
    if (this.#failure !== undefined) return false
    // A replica that awaits a snapshot is repairable only once its last stored state is durable. The write buffer no
    // longer tracks which keys that state changed, so until then a repair could not tell whether a record on disk is
    // current.
    return !this.#group.isInstalling || (this.hasState && this.#stateBatch <= this.#parts.commit.durable)
  }

  get repairs(): RecordRepairs {
    return this.#parts.node.repairs
  }

  get nextDeadlineMs(): number {
    return this.#failure === undefined
      ? Math.min(this.#group.nextDeadlineMs, this.#unstored.dueMs, this.#rereadAtMs)
      : Infinity
  }

  step(from: MemberId, message: ReplicationMessage, nowMs: number): void {
    this.#nowMs = nowMs
    if (this.#group.isInstalling) this.#group.setLogFull(this.#retention.isFull)
    if (this.#failure === undefined) this.#touch().step(from, message, nowMs)
    const response = this.#damaged?.step(from, message)
    if (response === undefined) return
    this.ledAtMs = nowMs
    this.#parts.events.sendToMember(from, response)
  }

  tick(nowMs: number): void {
    this.#nowMs = nowMs
    if (this.#failure !== undefined) return
    this.#touch().tick(nowMs)
    if (nowMs >= this.#unstored.dueMs && !this.#postponeWriteBack()) this.beginWriteBack()
    if (nowMs >= this.#rereadAtMs) this.#reread()
  }

  /**
   * Ends quiescence, in which an idle group relies on its nodes' heartbeats. Called when another member wakes the group
   * or falls silent.
   */
  wake(wakeUp: WakeUp, nowMs: number): void {
    if (this.#failure === undefined) this.#touch().onWoken(wakeUp, nowMs)
  }

  propose(kind: EntryKind, payload: Uint8Array, mayLag = false): ReturnType<ReplicationGroup['propose']> {
    assert(this.#failure === undefined, 'a stopped replica proposes nothing')
    this.#retention.proposed()
    let proposal = this.#touch().propose(kind, payload, mayLag)
    // If the proposal exceeded the default limit on uncommitted bytes, retry with a limit scaled by the partition's
    // bucket count. Trying the default first saves most writes the lookup of `machine.slice`.
    const slice = proposal.kind === 'rejected' && proposal.reason === 'overloaded' ? this.machine.slice : undefined
    if (slice !== undefined)
      proposal = this.#group.propose(
        kind,
        payload,
        mayLag,
        Math.min(UNCOMMITTED_FACTOR_MAX, limitFactorOf(slice.range))
      )
    if (kind === 'slice' && proposal.kind === 'accepted') this.#proposedSliceIndex = proposal.index
    return proposal
  }

  /** Whether the log may hold an unapplied `slice` entry (a split or a merge step) that this replica proposed. */
  get hasUnappliedSlice(): boolean {
    return this.#group.appliedIndex < Math.min(this.#proposedSliceIndex, this.#group.lastIndex)
  }

  /** Begins one step of a membership change, if this replica is the group's master. */
  changeConfiguration(change: ConfigurationChange, nowMs: number): ReturnType<ReplicationGroup['changeConfiguration']> {
    return this.#failure === undefined
      ? this.#touch().changeConfiguration(change, nowMs)
      : { kind: 'rejected', reason: 'not_leader' }
  }

  /**
   * Commits, applies and stores the whole log, even entries that may never have had a quorum. Used when a recovery
   * continues from this replica.
   */
  settle(): void {
    // If the replica is stuck before a split or merge, retry that entry. It is skipped if it still cannot be executed.
    if (this.#heldIndex !== undefined) this.#touch().restoreState(this.#heldIndex, this.#nowMs)
    this.#heldIndex = undefined
    const { lastIndex } = this.#group
    if (
      this.#learnCommitted(lastIndex, this.#group.termAt(lastIndex) ?? toTerm(0)) &&
      this.#failure === undefined &&
      !this.#group.isInstalling
    )
      this.storeAll()
  }

  /**
   * Restarts a group that has permanently lost its quorum, with this replica as its only voter (`GroupRecovery`). Call
   * `settle` first.
   */
  recover(term: Term, nowMs: number): void {
    const { lastIndex, commitIndex } = this.#group
    if (this.#failure !== undefined || !this.#touch().recover(term, nowMs)) return
    this.#parts.log.warn('a group has lost its quorum permanently, and continues from the replica on this node', {
      partition: this.partition,
      lastIndex,
      commitIndex
    })
    this.storeAll()
  }

  /** Sets the preferred master: the voter to which mastership returns once it is reachable and has caught up. */
  prefer(member: MemberId | undefined): void {
    this.#touch().setPreferred(member)
  }

  /**
   * Transfers leadership to `to`, or returns false if that is impossible. A stopping node passes undefined, to pick the
   * most up-to-date voter.
   */
  transfer(to: MemberId | undefined, nowMs: number): boolean {
    return this.#failure === undefined && this.#touch().transferLeadership(to, nowMs)
  }

  /** Queries members to learn whether the group has removed this replica. */
  queryRemoval(members: readonly MemberId[], nowMs: number): void {
    if (this.#failure === undefined) this.#touch().queryRemoval(members, nowMs)
    for (const { to, message } of this.#damaged?.queryRemoval(members) ?? [])
      this.#parts.events.sendToMember(to, message)
  }

  /**
   * Requests one Raft read index for a group of reads, identified by `id`. The listener's `readReady` is called with
   * that id once they can be served.
   */
  read(id: number, nowMs: number): void {
    this.#touch().read(id, nowMs)
  }

  /** Tells the Raft group how much free space the node's disk has now. */
  setFreeSpace(freeSpace: FreeSpace, nowMs: number): void {
    if (this.#failure === undefined) this.#touch().setFreeSpace(freeSpace, nowMs)
  }

  memberDisconnected(member: MemberId, nowMs: number): void {
    if (this.#failure === undefined) this.#touch().onMemberDisconnected(member, nowMs)
  }

  memberConnected(member: MemberId, nowMs: number): void {
    if (this.#failure === undefined) this.#touch().onMemberConnected(member, nowMs)
  }

  /**
   * Sets whether this node can do a master's work. If it cannot, mastership moves to another node as soon as possible.
   */
  setFitness(fitness: Fitness, nowMs: number): void {
    if (this.#failure === undefined) this.#touch().setFitness(fitness, nowMs)
  }

  /** Whether clients' writes have to wait a moment, so that the log can keep the entries that slaves still need. */
  holdsWrites(nowMs: number): boolean {
    return this.isMaster && this.#retention.holdsWrites(this.#group, nowMs)
  }

  /**
   * Begins a snapshot for a slave.
   * @returns a counter for the caller to record the bytes sent, or undefined if a snapshot is already in progress
   */
  beginSnapshot(to: MemberId): SnapshotProgress | undefined {
    return this.#retention.beginSnapshot(to, this.machine.storedBytes)
  }

  snapshotSent(to: MemberId, ok: boolean, nowMs: number): void {
    this.#retention.endSnapshot(to)
    if (this.#failure === undefined) this.#touch().onSnapshotSent(to, ok, nowMs)
  }

  /**
   * Offers this replica a snapshot from `from`, and returns whether it accepts.
   * @param keepsState if true, it keeps using its old state until the snapshot is complete
   */
  offerSnapshot(from: MemberId, header: SnapshotHeader, keepsState: boolean, nowMs: number): boolean {
    if (this.#group.needsLearnerSnapshot && this.#group.configuration.learners.includes(from))
      return keepsState && this.#offerLearnerSnapshot(header, nowMs)
    return (
      this.#failure === undefined &&
      this.#repair === undefined &&
      this.#resyncBackoff.accepts(nowMs, this.#retention.isFull) &&
      this.#touch().offerSnapshot(from, header, nowMs, keepsState)
    )
  }

  /**
   * There is no backoff here, because the partition is unavailable meanwhile. Instead the snapshot must be newer than
   * the stored state, so that a failure is not repeated. It must not be past a split or merge: the other half would
   * have neither a state nor a log on its only voter.
   */
  #offerLearnerSnapshot(header: SnapshotHeader, nowMs: number): boolean {
    return (
      this.#failure === undefined &&
      this.#repair === undefined &&
      header.lastIndex > this.#durableApplied &&
      header.slice?.range.last === this.machine.slice?.range.last &&
      this.#touch().offerLearnerSnapshot(header, nowMs)
    )
  }

  /**
   * Discards the replica's old state, because a snapshot that replaces it has arrived completely.
   * @returns false if the snapshot is no longer needed, so the old state stays
   */
  abandonState(header: SnapshotHeader, nowMs: number): boolean {
    if (this.#failure !== undefined || !this.#touch().discardStateForSnapshot(header, nowMs)) return false
    this.forgetState()
    return true
  }

  /**
   * Marks the replica as having no state, and drops its unstored changes and pending repair. Called when its key-value
   * state is discarded for a snapshot: either to make room for it, or because it has arrived completely.
   */
  forgetState(): void {
    this.#forgetUnstored()
    this.#rereadAtMs = Infinity
    this.#repair = undefined
    this.#heldIndex = undefined
    this.#isBlank = true
  }

  snapshotInstalled(header: Parameters<ReplicationGroup['onSnapshotInstalled']>[0], nowMs: number): void {
    this.#touch().onSnapshotInstalled(header, nowMs)
    this.#isBlank = false
    this.#storeState({ index: header.lastIndex, term: header.lastTerm })
  }

  /**
   * A snapshot for this replica has failed. Schedules the replica: if its group has removed it, the node can now delete
   * it.
   */
  snapshotFailed(): void {
    if (this.#failure === undefined) this.#parts.replicas.schedule(this)
  }

  /**
   * Stops a replica with damaged records, so that it cannot vote with an incomplete log. The replica is reopened if its
   * log is repaired. Otherwise a new, empty replica can start here once the Raft group has removed this one.
   */
  stopDamaged(reason: string, remains: DamagedBoot | undefined): void {
    this.#parts.log.error('a replica has lost its log, and starts again empty once its group has removed it', {
      partition: this.partition,
      reason
    })
    this.stop(reason)
    this.#damaged = new DamagedReplica(this.partition, this.#group)
    this.damagedBoot = remains
  }

  get isDamaged(): boolean {
    return this.#damaged !== undefined
  }

  /** A committed log index at or before which the group removed this replica. Undefined if no removal is known. */
  get retiredIndex(): LogIndex | undefined {
    return this.#damaged === undefined ? this.#group.retiredIndex : this.#damaged.retiredIndex
  }

  /** Stops this replica until the process starts again. */
  stop(reason: string): void {
    this.#damaged = this.damagedBoot = undefined
    if (this.#failure !== undefined) return
    this.#failure = reason
    this.#forgetUnstored()
    this.#group.stop()
    this.#listener.stopped(reason)
  }

  /**
   * Ends this replica and deletes its log in the next disk batch. The caller deletes the state.
   * @returns the term and vote, which are kept
   */
  retire(): HardState {
    this.#end('its group has removed it')
    return this.deleteLog()
  }

  /**
   * Ends this replica because another partition has absorbed its state. Once the merged state is stored, the caller
   * deletes the log.
   */
  endAbsorbed(): void {
    this.#end('its partition was merged into another one')
  }

  /**
   * Deletes the log of a replica that has ended, in the next disk batch.
   * @returns the term and vote, which are kept
   */
  deleteLog(): HardState {
    const hardState = this.#damaged?.hardState ?? {
      term: this.#group.term,
      vote: this.#group.vote,
      commitIndex: toLogIndex(0)
    }
    this.#records.deleteLog(hardState)
    return hardState
  }

  #end(reason: string): void {
    this.#failure = reason
    this.#forgetUnstored()
    this.machine.discard()
    this.#group.stop()
    this.#listener.retired()
  }

  /**
   * Persists and sends what the group requested in this turn. Committed entries are left to `apply`, which runs after
   * the disk write has started. They can wait, because no other node depends on them being applied.
   * @returns whether `apply` has something to do
   */
  executeEffects(): boolean {
    while (
      this.#failure === undefined &&
      this.#unapplied === undefined &&
      (this.#group.hasEffects || (this.#group.hasUnapplied && this.#parts.throttle.allowance(this) > 0))
    ) {
      this.#guard(() => {
        const effects = this.#group.takeEffects(this.#parts.throttle.allowance(this))
        this.#persistAndSend(effects)
        if (effects.committed.length > 0) this.#unapplied = effects
        else this.#settle(effects)
      })
    }
    return this.#unapplied !== undefined
  }

  /**
   * Applies committed entries and responds to requests. Repeats as long as that makes the Raft group produce more work:
   * records to persist, messages to send, or entries to apply.
   */
  apply(): void {
    do {
      const effects = this.#unapplied
      this.#unapplied = undefined
      if (effects !== undefined && this.#failure === undefined)
        this.#guard(() => {
          this.#settle(effects)
        })
    } while (this.executeEffects())
  }

  #guard(work: () => void): void {
    try {
      work()
    } catch (error) {
      if (error instanceof UndecodableEntry) this.#stopBefore(error)
      else if (error instanceof UnreadableRecord) this.#stopAt(error)
      else if (error instanceof DiskError || error instanceof DecodeError) this.#failState(error.message)
      else throw error
    }
  }

  /**
   * Stops the replica at an entry that it cannot decode. The log and the state so far are kept, so that a version that
   * can decode the entry can continue from there.
   */
  #stopBefore({ message: reason }: UndecodableEntry): void {
    this.#parts.log.error('a replica has stopped at a log entry that it cannot decode', {
      partition: this.partition,
      reason
    })
    this.store()
    this.stop(reason)
    this.#hasStoppedWithKeys = this.machine.slice !== undefined
  }

  #persistAndSend(effects: GroupEffects): void {
    const { commit } = this.#parts
    const { persist } = effects
    if (persist !== undefined) {
      const isUrgent = this.#records.store(persist)
      this.#recordsBatch = commit.gathering
      const { token } = persist
      const persisted = (): void => {
        if (this.#failure === undefined) this.#touch().onPersisted(token)
      }
      if (isUrgent) commit.afterUrgentFlush(persisted)
      else commit.afterNextFlush(persisted)
    }
    for (const { to, message, isUrgent } of effects.sendNow) this.#parts.events.sendToMember(to, message, isUrgent)
    if (effects.sendAfter.length > 0) {
      commit.afterBatch(this.#recordsBatch, () => {
        if (this.#failure !== undefined) return
        for (const { to, message } of effects.sendAfter) this.#parts.events.sendToMember(to, message)
      })
    }
  }

  #settle(effects: GroupEffects): void {
    if (effects.steppedDown) this.#listener.mastershipLost()
    if (effects.steppedDown || effects.becameLeader) noteMastership(this.#parts, this, effects)
    if (effects.committed.length > 0)
      this.#parts.throttle.measure(this, effects.committed, () => {
        this.#apply(effects.committed)
      })
    for (const id of effects.readsReady) {
      if (this.serves) this.#listener.readReady(id)
      else this.#listener.readRejected(id) // an entry that was just applied has invalidated the state
    }
    for (const id of effects.readsRejected) this.#listener.readRejected(id)
    if (effects.snapshotsWanted.length > 0) this.#unstored.expedite()
    for (const to of effects.snapshotsWanted) this.#parts.events.requestSnapshot(this.partition, to)
    this.#warnings.anomaly(effects.anomalies.at(0), this.#nowMs)
  }

  #apply(committed: readonly LogEntry[]): void {
    for (const entry of committed) {
      if (this.#failure !== undefined) return // applying the previous entry has ended this replica
      if (!this.machine.apply(entry)) {
        this.#holdBefore(entry)
        return
      }
      this.#unstored.applied(entry)
      // Store the state right after a split, merge or seal (a merge's first step): other local replicas need the
      // result, and a later entry may fail.
      if (entry.kind === 'slice') this.store()
    }
    if (this.#unstored.isEmpty) return
    if (this.machine.isStoreUrgent()) return this.store()
    this.#unstored.defer(this.#nowMs)
    this.#parts.writeBacks.applied(this, logBytesOf(committed))
  }

  /**
   * Tries to postpone storing the applied changes. That is not allowed while memory or disk space is short, because
   * storing frees memory and, through deletions, disk space.
   * @returns false if the write-back has to begin now
   */
  #postponeWriteBack(): boolean {
    const { commit, node } = this.#parts
    return commit.freeSpace === 'ample' && node.memory?.isShort !== true && this.#unstored.postpone(this.#nowMs)
  }

  /**
   * Like `store`, but incremental: takes an immutable snapshot of the unstored changes now, and encodes it for the disk
   * over several iterations of the main loop.
   */
  beginWriteBack(): void {
    const { machine } = this
    if (machine.freeze === undefined || machine.isStoreUrgent()) return this.store()
    const upTo = this.#takeUnstored()
    if (upTo === undefined) return
    const writeBack = machine.freeze(this.#withLog(upTo))
    this.#frozen = { writeBack, index: upTo.index, storedBytes: machine.storedBytes }
    this.#parts.writeBacks.enqueue(this)
  }

  /**
   * Encodes about `bytesMax` more bytes of the dirty records that are being written to the disk, and commits them after
   * the last one.
   * @returns the bytes encoded
   */
  continueWriteBack(bytesMax: number): number {
    if (this.#frozen === undefined) return 0
    const { writeBack, index, storedBytes } = this.#frozen
    const bytes = writeBack.encode(bytesMax)
    if (!writeBack.isEncoded) return bytes
    this.#frozen = undefined
    writeBack.commit()
    this.#noteStored(index, storedBytes)
    return bytes
  }

  /**
   * Prepares to write the replica's applied state to the disk. First completes any earlier such write that is in
   * progress, because states have to reach the disk in order.
   * @returns the log position of the last change that is still unstored, which the caller has to store; undefined if
   * there is none
   */
  #takeUnstored(): AppliedPosition | undefined {
    this.continueWriteBack(Infinity)
    this.#parts.writeBacks.forget(this)
    return this.#failure === undefined ? this.#unstored.take() : undefined
  }

  #forgetUnstored(): void {
    this.#unstored.forget()
    this.#frozen = undefined
    this.#parts.writeBacks.forget(this)
  }

  /**
   * Puts the state into the next disk batch. Until that batch is durable, the log keeps all entries since the previous
   * stored state.
   */
  store(): void {
    const upTo = this.#takeUnstored()
    if (upTo !== undefined) this.#storeState(upTo)
  }

  /** Adds the state machine's state to the next disk batch, even if no entry was applied since it was last stored. */
  storeAll(): void {
    if (this.#failure !== undefined) return // the group's applied index may be ahead of the state
    const { appliedIndex: index } = this.#group
    this.#takeUnstored()
    this.#storeState({ index, term: this.#group.termAt(index) ?? toTerm(0) })
  }

  /**
   * Rewrites this replica's metadata (vote, log positions and counts) from memory, because one of these records is
   * damaged on disk.
   * @returns false if that is not possible now
   */
  storeAgain(): boolean {
    if (this.#failure === undefined) this.#records.storeAgain()
    if (!this.serves) return false
    this.storeAll()
    return true
  }

  #storeState(applied: AppliedPosition): void {
    this.machine.store(this.#withLog(applied))
    this.#noteStored(applied.index, this.machine.storedBytes)
  }

  #withLog(applied: AppliedPosition): AppliedPosition {
    const { lastIndex } = this.#group
    return { ...applied, log: { lastIndex, configuration: this.#group.configurationAt(applied.index) } }
  }

  /**
   * Records that the next disk batch stores the state as of log index `index`. Once the batch is durable, compacts the
   * log.
   */
  #noteStored(index: LogIndex, storedBytes: number): void {
    this.#stateBatch = this.#parts.commit.gathering
    const hasShrunk = this.#unstored.hasShrunk(storedBytes)
    this.#parts.commit.afterNextFlush(() => {
      this.#durableApplied = index
      // If the state has become much smaller, the Raft group retries snapshots that did not fit on a slave's disk. Tell
      // it only now that the state is durable, because snapshots are read from the disk.
      if (this.#failure === undefined && hasShrunk) this.#touch().onStateShrank(this.#nowMs)
      if (this.#failure === undefined && !this.#group.isInstalling) this.#compact()
    })
  }

  /**
   * Handles a disk failure, or damage beyond single records. This replica waits for a snapshot if another replica can
   * be the master. Otherwise the requests that read damaged data fail.
   */
  readFailed(reason: string): void {
    if (canResync(this.#group)) this.#failState(reason)
    else this.#warnings.unreadableValue(reason, this.#nowMs)
  }

  /**
   * Requests a snapshot to replace a state that is readable but wrong. The state is treated as if it were unreadable.
   */
  replaceState(reason: string): void {
    this.#failState(reason)
  }

  /**
   * Discards an unreadable state and requests a snapshot from the master, keeping the log and vote. While no master is
   * heard from, reading the old state is retried.
   */
  #failState(reason: string): void {
    if (this.#failure !== undefined || this.#group.isInstalling) return
    this.#discardState()
    this.#requestResync(reason)
  }

  #requestResync(reason: string): void {
    this.#repair = undefined
    this.#parts.log.error('a replica cannot read its state, and gets a new one from its master', {
      partition: this.partition,
      reason
    })
    this.#resyncBackoff.begin(this.#nowMs)
    this.#touch().requestLearnerSnapshot(this.#nowMs)
  }

  /**
   * Stops applying the log, because an entry needs a damaged record and is only half applied. Once the record is
   * repaired, the replica applies its log again, starting from the state on disk.
   */
  #stopAt(record: UnreadableRecord): void {
    if (this.#failure !== undefined || this.#group.isInstalling) return
    if (this.isReceiving) return this.#failState(record.message)
    this.#repair = 'awaited'
    this.#discardState()
    this.#parts.commit.afterBatch(this.#stateBatch, () => {
      this.repairs.repair(record, record.message, 'write', ({ kind }) => {
        if (this.#failure !== undefined || this.#repair !== 'awaited') return
        this.#nowMs = this.#parts.node.turn.nowMs
        if (kind !== 'changed' || !this.#resyncBackoff.mayResumeAfter(record, this.#nowMs))
          return this.#requestResync(record.message)
        this.#repair = 'done'
        this.#rereadAtMs = this.#nowMs
        this.#touch()
      })
    })
  }

  #discardState(): void {
    this.#unapplied = undefined
    this.#forgetUnstored()
    this.machine.discard()
    this.#touch().discardState(this.#nowMs)
    this.#rereadAtMs = this.#nowMs + REREAD_EVERY_MS
  }

  #reread(): void {
    this.#rereadAtMs = this.#nowMs + REREAD_EVERY_MS
    const isLed = this.#nowMs - this.#group.lastLeaderContactMs < this.#silenceMsMax
    const isRepaired = this.#repair === 'done'
    if (this.#repair === 'awaited' || this.#stateBatch > this.#parts.commit.durable) return
    if (this.isReceiving && this.#group.needsLearnerSnapshot) return
    this.#repair = undefined
    if (!isRepaired && (isLed || !this.#resyncBackoff.mayReread(this.#nowMs))) return
    let appliedIndex: LogIndex
    try {
      appliedIndex = this.machine.reread()
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
      return
    }
    if (appliedIndex < this.#durableApplied) return // the disk has lost a newer state that was durable
    this.#parts.log.info(
      isRepaired
        ? 'a replica continues after a repair'
        : 'a replica has read its state from its own disk again, since no master sent one',
      { partition: this.partition, index: appliedIndex }
    )
    this.#rereadAtMs = Infinity
    this.#touch().restoreState(appliedIndex, this.#nowMs)
    this.apply()
    this.#parts.replicas.startAgain()
  }

  /**
   * Called if a split or merge cannot be executed, usually because the other partition involved has no usable state
   * here. This replica waits for a snapshot. Meanwhile it keeps its state, which may be one of the last copies. After a
   * restart, it stops at the same entry again.
   */
  #holdBefore({ index }: LogEntry): void {
    this.#parts.log.warn('a replica cannot execute a split or merge, and waits for a snapshot', {
      partition: this.partition,
      index
    })
    this.store()
    this.#heldIndex = toLogIndex(index - 1)
    this.#touch().discardState(this.#nowMs)
    // This replica could not execute a split or merge, so this node's replica of the other partition involved is stale.
    // Rerun `ReplicaSet.start`, so that requests stop going to it.
    this.#parts.replicas.startAgain()
  }

  /**
   * Applies all entries up to the given one, which must be committed.
   * @returns false if this replica lacks that entry, or has no usable state
   */
  catchUpWith({ index, term }: AppliedPosition): boolean {
    return this.#learnCommitted(index, term) && this.serves && this.#group.appliedIndex >= index
  }

  #learnCommitted(index: LogIndex, term: Term): boolean {
    if (this.#failure !== undefined || !this.#touch().learnCommitted(index, term)) return false
    this.apply()
    return true
  }

  /**
   * Whether sending snapshots to slaves is urgent, because the Raft log that is retained until they have caught up is
   * getting long.
   */
  get isSnapshotUrgent(): boolean {
    return this.#retention.isUrgent
  }

  /**
   * Handles a damaged log record on disk: compacts the log through that record as soon as the stored state covers it.
   * Until then, its entries are in memory.
   */
  dropLogRecord(first: LogIndex): void {
    this.#droppedIndex = toLogIndex(Math.max(this.#droppedIndex, this.#records.lastOf(first) ?? 0))
    this.#unstored.expedite()
    if (this.#failure === undefined && !this.#group.isInstalling) this.#compact()
  }

  #compact(): void {
    if (this.#droppedIndex >= this.#group.firstIndex && this.#droppedIndex <= this.#durableApplied)
      this.#touch().compact(this.#droppedIndex)
    if (releasesEntries(this.partition))
      this.#group.release(this.#retention.releasable(this.#durableApplied, this.#group))
    const upTo = this.#retention.compactable(this.#durableApplied, this.#group)
    if (upTo !== undefined) this.#touch().compact(upTo)
  }
}

/** Counts and logs that a replica has become the master of its partition, or has ceased to be. */
function noteMastership(
  { replicas: { masterships }, log }: ReplicaParts,
  replica: { readonly partition: PartitionId; readonly isMaster: boolean; readonly group: { readonly term: Term } },
  effects: GroupEffects
): void {
  masterships.won += Number(effects.becameLeader)
  masterships.lost += Number(effects.steppedDown)
  log.debug(
    replica.isMaster
      ? 'this node is now the master of a partition'
      : 'this node is no longer the master of a partition',
    { partition: replica.partition, term: replica.group.term }
  )
}
