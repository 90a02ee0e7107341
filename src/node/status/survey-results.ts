import type { MemberId, PartitionId, Term } from '../../base/index.ts'
import type { ClusterMap, MasteredPartition, NodeCondition } from '../../../protocols/cluster/index.ts'
import type { RpcReply } from '../cluster/index.ts'

export type SurveyResponse = RpcReply<'survey'>

/** The statement that a member is the master of a partition in a term. */
export interface MasterClaim {
  readonly master: MemberId
  readonly term: Term
  /** The master's own report on the partition. Absent if this node learned who the master is from another source. */
  readonly confirmed?: MasteredPartition
}

/**
 * The collected responses of a survey. Its size is bounded: one entry per member and one per partition, however much
 * the members send.
 */
export class SurveyResults {
  /** The members that were queried and have not responded. */
  readonly silent = new Set<MemberId>()
  readonly conditions = new Map<MemberId, NodeCondition>()
  /** For each partition that a reply has reported on, the members that are still receiving a replica. */
  readonly arriving = new Map<PartitionId, readonly MemberId[]>()
  readonly #claims: Map<PartitionId, MasterClaim | undefined>

  /** @param map the partitions whose masters are recorded. Replies about other partitions are ignored */
  constructor(map: ClusterMap | undefined) {
    this.#claims = new Map(map?.partitions.map(({ id }) => [id, undefined]))
  }

  /**
   * The partition's master according to the members' replies. If they disagree, the highest term wins. Undefined if no
   * reply names a master.
   */
  claimOf(partition: PartitionId): MasterClaim | undefined {
    return this.#claims.get(partition)
  }

  add(member: MemberId, { condition, mastered, reported }: SurveyResponse): void {
    this.silent.delete(member)
    this.conditions.set(member, condition)
    for (const confirmed of mastered)
      this.#claim(confirmed.partition, { master: member, term: confirmed.term, confirmed })
    for (const { partition, master, term, arriving = [] } of reported) {
      this.#claim(partition, { master, term })
      if (this.#claims.has(partition)) this.arriving.set(partition, arriving)
    }
  }

  #claim(partition: PartitionId, claim: MasterClaim): void {
    if (this.#claims.has(partition)) this.#claims.set(partition, betterClaim(this.#claims.get(partition), claim))
  }
}

/**
 * Chooses between two reports of who is a partition's master: the one with the higher term. A term has only one master,
 * so within a term a report that the master itself has confirmed is preferred.
 */
export function betterClaim(first: MasterClaim | undefined, second: MasterClaim | undefined): MasterClaim | undefined {
  if (first === undefined || second === undefined) return first ?? second
  return second.term > first.term || (second.term === first.term && second.confirmed !== undefined) ? second : first
}
