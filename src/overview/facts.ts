import type { ClusterState, StatusReport, SurveyedMember } from '../ports/index.js'

/** Everything that the judgement depends on. */
export interface Facts {
  readonly status: Pick<
    StatusReport,
    'name' | 'version' | 'clusterName' | 'ready' | 'reasons' | 'failureTolerance' | 'clusterVersion' | 'zones'
  >
  /** Undefined if the node belongs to no cluster yet. */
  readonly state: ClusterState | undefined
  /** What the members last said about themselves. Empty until they have been asked. */
  readonly surveyed: ReadonlyArray<
    Pick<SurveyedMember, 'name' | 'answer' | 'version' | 'ready' | 'freeSpace' | 'cannotReach'>
  >
  /** The ids of the partitions that have had no master, or a quorum in doubt, for longer than an election takes. */
  readonly overdue: ReadonlySet<number>
  /** Why the running plan makes no progress. Empty if it does. */
  readonly planWaitsFor: string
  /** Of this node's TLS certificate, if it has one. */
  readonly certificate: { readonly warning: string | undefined; readonly reloadProblem: string | undefined } | undefined
}
