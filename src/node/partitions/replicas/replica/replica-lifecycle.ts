import { assert, toLogIndex } from '../../../../base/index.ts'
import type { LogIndex, MemberId } from '../../../../base/index.ts'
import { DamagedReplica, type ReplicationGroup } from '../../../../core/replication/index.ts'
import type { HardState, LogEntry } from '../../../../../protocols/replication/index.ts'
import type { SnapshotHeader } from '../../../../../protocols/snapshot/index.ts'
import { isReadError } from '../../../../ports/index.ts'
import type { DamagedBoot } from '../../persistence/partition-boot.ts'
import type { UnreadableRecord } from '../state-machine/stored-values.ts'
import type { UndecodableEntry } from '../state-machine/undecodable-entry.ts'
import type { ReplicaBoot, ReplicaCore, ReplicaParts } from './replica-parts.ts'
import type { ReplicaListener } from './replica-listener.ts'
import { ResyncBackoff, REREAD_EVERY_MS } from './resync-backoff.ts'
import type { StateWriter } from './state-writer.ts'

type Replica = ReplicaCore & { readonly writer: StateWriter }

/** The replica has discarded its state after a failed read. At `rereadAtMs` it tries to read it from the disk again. */
interface Rereading {
  readonly kind: 'unreadable' | 'repairing' | 'repaired'
  rereadAtMs: number
}

/** The replica takes no part in its group any more, for the reason `failure`. */
type Stopped = { readonly failure: string; readonly wasBlank: boolean } & (
  | { readonly kind: 'stopped'; hasKeys: boolean }
  | { readonly kind: 'damaged'; readonly responder: DamagedReplica; readonly boot: DamagedBoot | undefined }
)

/** The phases are defined in `src/node/partitions/replicas/DESIGN.md`, "Lifecycle". */
export type Phase =
  | (Stopped & { readonly rereadAtMs?: undefined })
  | (Rereading & { readonly failure?: undefined })
  | (({ readonly kind: 'running' | 'blank' | 'remains' } | { readonly kind: 'held'; readonly index: LogIndex }) & {
      readonly failure?: undefined
      readonly rereadAtMs?: undefined
    })

/** The phases that may follow each phase. */
export const NEXT: Readonly<Record<Phase['kind'], ReadonlyArray<Phase['kind']>>> = {
  running: ['unreadable', 'repairing', 'held', 'blank', 'stopped', 'damaged'],
  unreadable: ['running', 'held', 'blank', 'stopped'],
  repairing: ['running', 'repaired', 'unreadable', 'held', 'blank', 'stopped'],
  repaired: ['unreadable', 'held', 'blank', 'stopped'],
  held: ['running', 'held', 'blank', 'stopped', 'damaged'],
  remains: ['blank', 'stopped', 'damaged'],
  blank: ['running', 'held', 'blank', 'stopped', 'damaged'],
  damaged: ['damaged', 'stopped'],
  stopped: ['stopped']
}

/** The state machine of a replica's phases: how it loses its state, gets one again, and stops. */
export class ReplicaLifecycle {
  /** Whether a candidate with a shorter log has asked this replica, which has no state, since the last `reread`. */
  hasLaggingCandidate = false
  /** Unless this is Infinity, no entry is applied before this time (`../DESIGN.md`, "Partial disk failures"). */
  applyAtMs = Infinity
  /** Only this class sets it. */
  phase: Phase
  readonly #replica: Replica
  readonly #group: ReplicationGroup
  readonly #parts: ReplicaParts
  readonly #listener: ReplicaListener
  readonly #resyncBackoff = new ResyncBackoff()
  readonly #silenceMsMax: number

  constructor(
    replica: Replica,
    group: ReplicationGroup,
    parts: ReplicaParts,
    listener: ReplicaListener,
    boot: ReplicaBoot,
    silenceMsMax: number
  ) {
    this.#replica = replica
    this.#group = group
    this.#parts = parts
    this.#listener = listener
    this.#silenceMsMax = silenceMsMax
    if (!boot.installing) this.phase = { kind: 'running' }
    // A replica that waits for a snapshot but already has keys inherited them from a local replica that missed a split
    // (`SplitMergeHandler.keepSplitOff`). These keys stay readable.
    else if (replica.machine.keyCount > 0) this.phase = { kind: 'held', index: boot.appliedIndex }
    else this.phase = { kind: boot.hasRemains === true ? 'remains' : 'blank' }
  }

  #enter(next: Phase): void {
    const { kind } = this.phase
    assert(NEXT[kind].includes(next.kind), `a replica does not go from the phase ${kind} to ${next.kind}`)
    this.phase = next
  }

  /**
   * Offers this replica a snapshot from `from`, and returns whether it accepts.
   * @param keepsState if true, it keeps using its old state until the snapshot is complete
   */
  offerSnapshot(from: MemberId, header: SnapshotHeader, keepsState: boolean, nowMs: number): boolean {
    const { kind, failure } = this.phase
    if (failure !== undefined || kind === 'repairing' || kind === 'repaired') return false
    if (this.#group.needsLearnerSnapshot && this.#group.configuration.learners.includes(from))
      return keepsState && this.#offerLearnerSnapshot(header, nowMs)
    return (
      this.#resyncBackoff.accepts(nowMs, this.#replica.retention.isFull) &&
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
      header.lastIndex > this.#replica.writer.durableApplied &&
      header.slice?.range.last === this.#replica.machine.slice?.range.last &&
      this.#touch().offerLearnerSnapshot(header, nowMs)
    )
  }

  /**
   * Discards the replica's old state, because a snapshot that replaces it has arrived completely.
   * @returns false if the snapshot is no longer needed, so the old state stays
   */
  abandonState(header: SnapshotHeader, nowMs: number): boolean {
    if (this.phase.failure !== undefined || !this.#touch().discardStateForSnapshot(header, nowMs)) return false
    this.forgetState()
    return true
  }

  /**
   * Marks the replica as having no state, and drops its unstored changes and pending repair. Called when its key-value
   * state is discarded for a snapshot: either to make room for it, or because it has arrived completely.
   */
  forgetState(): void {
    this.#replica.writer.forgetUnstored()
    this.#enter({ kind: 'blank' })
  }

  snapshotInstalled(header: Parameters<ReplicationGroup['onSnapshotInstalled']>[0], nowMs: number): void {
    this.#touch().onSnapshotInstalled(header, nowMs)
    this.#enter({ kind: 'running' })
    this.#replica.writer.storeState({ index: header.lastIndex, term: header.lastTerm })
  }

  /**
   * A snapshot for this replica has failed. Schedules the replica: if its group has removed it, the node can now delete
   * it.
   */
  snapshotFailed(): void {
    if (this.phase.failure === undefined) this.#parts.schedule.touch(this.#replica)
  }

  /**
   * Discards an unreadable or wrong state and requests a snapshot from the master, keeping the log and vote. While no
   * master is heard from, reading the old state is retried.
   */
  failState(reason: string): void {
    if (this.phase.failure !== undefined || this.#group.isInstalling) return
    this.#discardState()
    this.#requestResync(reason, this.#replica.nowMs + REREAD_EVERY_MS)
  }

  #requestResync(reason: string, rereadAtMs: number): void {
    this.#enter({ kind: 'unreadable', rereadAtMs })
    this.#parts.log.error('a replica cannot read its state, and gets a new one from its master', {
      partition: this.#replica.partition,
      reason
    })
    this.#resyncBackoff.begin(this.#replica.nowMs)
    this.#touch().requestLearnerSnapshot(this.#replica.nowMs)
  }

  /**
   * Stops applying the log, because an entry needs a damaged record and is only half applied. Once the record is
   * repaired, the replica applies its log again, starting from the state on disk.
   */
  stopAt(record: UnreadableRecord): void {
    if (this.phase.failure !== undefined || this.#group.isInstalling) return
    if (this.#replica.isReceiving) return this.failState(record.message)
    this.#enter({ kind: 'repairing', rereadAtMs: this.#replica.nowMs + REREAD_EVERY_MS })
    this.#discardState()
    this.#parts.commit.afterBatch(this.#replica.writer.stateBatch, () => {
      this.#replica.repairs.repair(record, record.message, 'write', ({ kind }) => {
        const phase = this.phase
        if (phase.kind !== 'repairing') return
        this.#replica.nowMs = this.#parts.node.turn.nowMs
        if (kind !== 'changed' || !this.#resyncBackoff.mayResumeAfter(record, this.#replica.nowMs))
          return this.#requestResync(record.message, phase.rereadAtMs)
        this.#enter({ kind: 'repaired', rereadAtMs: this.#replica.nowMs })
        this.#touch()
      })
    })
  }

  #discardState(): void {
    this.#replica.executor.forgetUnapplied()
    this.#replica.writer.forgetUnstored()
    this.#replica.machine.discard()
    this.#touch().discardState(this.#replica.nowMs)
  }

  /** Tries to continue from the state on the disk, if that is due. */
  reread(nowMs: number): void {
    const phase = this.phase
    if (nowMs >= this.applyAtMs) this.applyAtMs = Infinity
    if (phase.rereadAtMs === undefined || nowMs < phase.rereadAtMs) return
    phase.rereadAtMs = nowMs + REREAD_EVERY_MS
    const isLed = nowMs - this.#group.lastLeaderContactMs < this.#silenceMsMax
    const isRepaired = phase.kind === 'repaired'
    const isLogNeeded = this.hasLaggingCandidate && !isRepaired
    this.hasLaggingCandidate = false
    if ((phase.kind === 'repairing' && !isLogNeeded) || !this.#replica.writer.isDurable) return
    if (this.#replica.isReceiving && this.#group.needsLearnerSnapshot) return
    if (isRepaired) this.#enter({ kind: 'unreadable', rereadAtMs: phase.rereadAtMs })
    if (!isRepaired && (isLed || !this.#resyncBackoff.mayReread(nowMs))) return
    let appliedIndex: LogIndex
    try {
      appliedIndex = this.#replica.machine.reread()
    } catch (error) {
      if (!isReadError(error)) throw error
      return
    }
    if (appliedIndex < this.#replica.writer.durableApplied) return // the disk has lost a newer state that was durable
    this.#parts.log.info(
      isRepaired
        ? 'a replica continues after a repair'
        : 'a replica has read its state from its own disk again, since no master sent one',
      { partition: this.#replica.partition, index: appliedIndex }
    )
    this.#enter({ kind: 'running' })
    if (isLogNeeded) this.applyAtMs = nowMs + 3 * this.#silenceMsMax // long enough to be elected and to send the log
    this.#touch().restoreState(appliedIndex, nowMs)
    this.#replica.executor.apply()
    this.#parts.replicas.startAgain()
  }

  /**
   * Called if a split or merge cannot be executed, usually because the other partition involved has no usable state
   * here. This replica waits for a snapshot. Meanwhile it keeps its state, which may be one of the last copies. After a
   * restart, it stops at the same entry again.
   */
  holdBefore({ index }: LogEntry): void {
    this.#parts.log.warn('a replica cannot execute a split or merge, and waits for a snapshot', {
      partition: this.#replica.partition,
      index
    })
    this.#replica.writer.store()
    if (this.phase.failure === undefined) this.#enter({ kind: 'held', index: toLogIndex(index - 1) })
    this.#touch().discardState(this.#replica.nowMs)
    // This replica could not execute a split or merge, so this node's replica of the other partition involved is stale.
    // Rerun `ReplicaSet.start`, so that requests stop going to it.
    this.#parts.replicas.startAgain()
  }

  /** If the replica is held, lets it retry the split or merge. That is skipped if it still cannot be executed. */
  endHold(): void {
    if (this.phase.kind !== 'held') return
    this.#touch().restoreState(this.phase.index, this.#replica.nowMs)
    this.#enter({ kind: 'running' })
  }

  /**
   * Stops the replica at an entry that it cannot decode. The log and the state so far are kept, so that a version that
   * can decode the entry can continue from there.
   */
  stopBefore({ message: reason }: UndecodableEntry): void {
    this.#parts.log.error('a replica has stopped at a log entry that it cannot decode', {
      partition: this.#replica.partition,
      reason
    })
    this.#replica.writer.store()
    this.stop(reason)
    if (this.phase.kind === 'stopped') this.phase.hasKeys = this.#replica.machine.slice !== undefined
  }

  /**
   * Stops a replica with damaged records, so that it cannot vote with an incomplete log. The replica is reopened if its
   * log is repaired. Otherwise a new, empty replica can start here once the Raft group has removed this one.
   */
  stopDamaged(reason: string, boot: DamagedBoot | undefined): void {
    this.#parts.log.error('a replica has lost its log, and starts again empty once its group has removed it', {
      partition: this.#replica.partition,
      reason
    })
    const responder = new DamagedReplica(this.#replica.partition, this.#group)
    this.#halt({ kind: 'damaged', failure: reason, wasBlank: this.phase.kind === 'blank', responder, boot })
  }

  /** Stops this replica until the process starts again. */
  stop(reason: string): void {
    const phase = this.phase
    if (phase.failure === undefined) this.#halt(this.#stopped(reason))
    else if (phase.kind === 'damaged')
      this.#enter({ kind: 'stopped', failure: phase.failure, wasBlank: phase.wasBlank, hasKeys: false })
  }

  #stopped(failure: string): Stopped {
    const phase = this.phase
    if (phase.failure !== undefined) return { ...phase, failure }
    return { kind: 'stopped', failure, wasBlank: phase.kind === 'blank', hasKeys: false }
  }

  #halt(phase: Stopped): void {
    this.#enter(phase)
    this.#replica.writer.forgetUnstored()
    this.#group.stop()
    this.#listener.stopped(phase.failure)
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
    const { term, vote } = this.#group
    const hardState =
      this.phase.kind === 'damaged' ? this.phase.responder.hardState : { term, vote, commitIndex: toLogIndex(0) }
    this.#replica.records.deleteLog(hardState)
    return hardState
  }

  #end(reason: string): void {
    this.#enter(this.#stopped(reason))
    this.#replica.writer.forgetUnstored()
    this.#replica.machine.discard()
    this.#group.stop()
    this.#listener.retired()
  }

  #touch(): ReplicationGroup {
    return this.#replica.executor.touch()
  }
}
