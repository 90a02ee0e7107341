import type { Logger, MemberId, Prng } from '../../base/index.js'
import type { NodeLiveness, SendWindows } from '../../replication/index.js'
import type { GroupCommit } from '../persistence/group-commit.js'
import type { LogBudget } from './log-budget.js'
import type { ScheduledReplica } from './replica-schedule.js'
import type { ReplicaSetOwner } from './replica-set-owner.js'

/** The set of all replicas of the node. `ReplicaSet` implements this interface. */
export interface ReplicaOwner {
  /** The replica was given an input: its effects have to be carried out in this turn of the main loop, and its deadline may have changed. */
  touched (replica: ScheduledReplica): void
  /** Calls `ReplicaSet.start` again in the next turn: a recovery that had to wait for a replica may be possible now. */
  startAgain (): void
}

/** The parts of the node that its replicas share. */
export interface ReplicaParts {
  readonly replicas: ReplicaOwner
  readonly owner: Pick<ReplicaSetOwner, 'sendToMember' | 'snapshotWanted'>
  readonly liveness: NodeLiveness
  readonly windows: SendWindows
  readonly budget: LogBudget
  readonly commit: GroupCommit
  readonly log: Logger
  readonly random: Prng
}

/** What a new `Replica` has to know about its group, besides the records on disk. */
export interface GroupStart {
  /** The preferred master: mastership returns to this voter once it has kept up for long enough. */
  readonly preferred: MemberId | undefined
  /** The group's first voters, used if the disk has no configuration of the group. */
  readonly initialVoters: readonly MemberId[] | undefined
  /** The first master of a group that was created by a split. It leads without an election. */
  readonly initialLeader: MemberId | undefined
}
