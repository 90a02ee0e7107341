import type { ClusterState, PartitionState } from '../ports/index.js'
import { QuorumCalculator } from './quorum-calculator.js'

/**
 * How long a partition may lack a master before that counts as a fault, in ms. Elections, leadership transfers and the
 * start of a new partition take less time. Requests wait for them, and do not fail.
 */
export const ELECTION_MS_MAX = 3000

/**
 * Remembers since when partitions have had a quorum but no master, or a quorum that is in doubt, to tell a transient
 * state from a fault.
 */
export class ElectionTracker {
  #sinceMs = new Map<number, number>()

  /** @returns the ids of the partitions whose election is overdue, and whether any other election is in progress */
  update(
    state: ClusterState | undefined,
    nowMs: number
  ): { readonly overdue: ReadonlySet<number>; readonly isInProgress: boolean } {
    const electing = state === undefined ? [] : undecided(state)
    this.#sinceMs = new Map(electing.map(({ id }) => [id, this.#sinceMs.get(id) ?? nowMs]))
    const overdue = new Set(
      [...this.#sinceMs].flatMap(([id, sinceMs]) => (nowMs - sinceMs >= ELECTION_MS_MAX ? [id] : []))
    )
    return { overdue, isInProgress: overdue.size < electing.length }
  }
}

function undecided(state: ClusterState): PartitionState[] {
  const votes = new QuorumCalculator(state)
  return state.partitions.filter(
    (partition) => (partition.master === undefined && votes.spare(partition) >= 0) || votes.isQuorumInDoubt(partition)
  )
}

/**
 * Ignores a master's list of unavailable members if that list alone says that the quorum is lost, because it may be
 * stale. It is believed once the doubt has outlasted an election (`overdue`).
 */
export function withoutFreshDoubts(state: ClusterState, overdue: ReadonlySet<number>): ClusterState {
  const votes = new QuorumCalculator(state)
  return {
    ...state,
    partitions: state.partitions.map((partition) =>
      votes.isQuorumInDoubt(partition) && !overdue.has(partition.id) ? { ...partition, unavailable: [] } : partition
    )
  }
}
