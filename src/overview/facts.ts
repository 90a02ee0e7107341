import type { ClusterState, StatusReport, SurveyedMember } from '../ports/index.js'

/** Copying that has not advanced for this many ms is stalled. A failed snapshot is tried again sooner. */
export const COPY_IDLE_MS_MAX = 60_000

/** What a member has said about itself, without figures that change all the time. */
export interface SurveyedFacts extends Pick<
  SurveyedMember,
  'name' | 'answer' | 'version' | 'ready' | 'freeSpace' | 'cannotReach'
> {
  readonly faults?: SurveyedMember['faults']
  /** Its age is in whole minutes. */
  readonly scrub?: SurveyedMember['scrub']
  readonly isNew?: boolean | undefined
  readonly copying?: { readonly done: number; readonly total: number; readonly isIdle: boolean } | undefined
}

export function surveyedFacts(member: SurveyedMember): SurveyedFacts {
  const { name, answer, version, ready, freeSpace, cannotReach, isNew, copying, faults, scrub } = member
  return {
    name,
    answer,
    version,
    ready,
    freeSpace,
    cannotReach,
    isNew,
    faults,
    scrub: scrub && { ...scrub, ageMs: scrub.ageMs - (scrub.ageMs % 60_000) },
    copying: copying && { done: copying.done, total: copying.total, isIdle: copying.idleMs >= COPY_IDLE_MS_MAX }
  }
}

/** Everything that the judgement depends on. */
export interface Facts {
  readonly status: Pick<
    StatusReport,
    'name' | 'version' | 'clusterName' | 'ready' | 'reasons' | 'failureTolerance' | 'clusterVersion' | 'zones'
  >
  /** Undefined if the node belongs to no cluster yet. */
  readonly state: ClusterState | undefined
  /** What the members last said about themselves. Empty until they have been asked. */
  readonly surveyed: readonly SurveyedFacts[]
  /** The ids of the partitions that have had no master, or a quorum in doubt, for longer than an election takes. */
  readonly overdue: ReadonlySet<number>
  /** Why the running plan makes no progress. Empty if it does. */
  readonly planWaitsFor: string
  /** Of this node's TLS certificate, if it has one. */
  readonly certificate: { readonly warning: string | undefined; readonly reloadProblem: string | undefined } | undefined
}
