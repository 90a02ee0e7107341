import type { Logger, MemberId, PartitionId, Prng, Term } from '../../base/index.js'
import type { GroupEffects, NodeLiveness, SendWindows } from '../../core/replication/index.js'
import type { GroupCommit } from '../persistence/group-commit.js'
import type { ApplyPace } from './apply-pace.js'
import type { LogBudget } from './log-budget.js'
import type { ScheduledReplica } from './replica-schedule.js'
import type { ReplicaSetOwner } from './replica-set-owner.js'

/** The set of all replicas of the node. `ReplicaSet` implements this interface. */
export interface ReplicaOwner {
  /**
   * The replica was given an input: its effects have to be carried out in this turn of the main loop, and its deadline
   * may have changed.
   */
  touched(replica: ScheduledReplica): void
  /**
   * Calls `ReplicaSet.start` again in the next turn. The recovery of a group that lost its quorum may have to wait for
   * a replica on this node; `start` retries such recoveries.
   */
  startAgain(): void
  /** How often replicas have become masters, and have ceased to be. */
  readonly masterships: { won: number; lost: number }
}

/** The parts of the node that its replicas share. */
export interface ReplicaParts {
  readonly replicas: ReplicaOwner
  readonly owner: Pick<ReplicaSetOwner, 'sendToMember' | 'snapshotWanted'>
  readonly liveness: NodeLiveness
  readonly windows: SendWindows
  readonly budget: LogBudget
  readonly pace: ApplyPace
  readonly commit: GroupCommit
  readonly log: Logger
  readonly random: Prng
}

/** What a new `Replica` has to know about its group, besides the records on disk. */
export interface GroupStart {
  /**
   * The preferred master (Raft leader). Leadership is handed back to this voter once the voter has kept up with the log
   * for long enough.
   */
  readonly preferred: MemberId | undefined
  /** The group's first voters, used if no Raft configuration of the group is stored on disk. */
  readonly initialVoters: readonly MemberId[] | undefined
  /** If the group was created by splitting a partition: its first master, which leads without an election. */
  readonly initialLeader: MemberId | undefined
}

/** Counts and logs that a replica has become the master of its partition, or has ceased to be. */
export function noteMastership(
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
