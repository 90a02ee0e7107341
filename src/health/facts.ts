import type { ClusterState, PartitioningReport, StatusReport, SurveyedMember } from '../ports/index.ts'
import { isBackupOverdue } from './backup-findings.ts'

/**
 * A replica transfer counts as stalled if it has made no progress for this many ms. This is longer than the delay
 * before a failed snapshot transfer is retried.
 */
export const TRANSFER_IDLE_MS_MAX = 60_000

/** This many recent `LIMIT` errors in the cluster count as repeated. */
export const REPEATED_LIMIT_ERRORS = 3

type Steady = 'http' | 'redisCluster' | 'multiaddrs' | 'faults' | 'stalledLocks' | 'timeAheadSeconds' | 'isNew'

/** A member's own status report, without figures that change constantly. */
export interface SurveyedFacts
  extends
    Pick<SurveyedMember, 'name' | 'response' | 'version' | 'ready' | 'freeSpace' | 'cannotReach'>,
    Partial<Pick<SurveyedMember, Steady>> {
  /** The age of the last scrub has a resolution of one minute. */
  readonly scrub?: SurveyedMember['scrub']
  /** The member's recent `LIMIT` errors, up to `REPEATED_LIMIT_ERRORS`. */
  readonly limitErrors?: number | undefined
  /** Undefined if the member has no record of a continuous backup. */
  readonly isBackupOverdue?: boolean | undefined
  readonly replicaTransfer?: { readonly done: number; readonly total: number; readonly isIdle: boolean } | undefined
}

export function surveyedFacts(member: SurveyedMember): SurveyedFacts {
  const { sinceMs: _since, rttMs: _rtt, freeBytes: _free, localHealth: _load, backup, ...steady } = member
  const { scrub, replicaTransfer } = member
  return {
    ...steady,
    isBackupOverdue: backup && isBackupOverdue(backup),
    limitErrors: member.limitErrors && Math.min(member.limitErrors, REPEATED_LIMIT_ERRORS),
    scrub: scrub && { ...scrub, ageMs: scrub.ageMs - (scrub.ageMs % 60_000) },
    replicaTransfer: replicaTransfer && {
      done: replicaTransfer.done,
      total: replicaTransfer.total,
      isIdle: replicaTransfer.idleMs >= TRANSFER_IDLE_MS_MAX
    }
  }
}

/** All inputs of the health evaluation. */
export interface Facts {
  readonly status: Pick<
    StatusReport,
    | 'name'
    | 'version'
    | 'clusterName'
    | 'ready'
    | 'failedChecks'
    | 'failureTolerance'
    | 'clusterVersion'
    | 'zones'
    | 'machines'
  >
  readonly partitioning?: Pick<PartitioningReport, 'auto' | 'advice'>
  /** The cluster's state as this node sees it. Undefined if the node belongs to no cluster yet. */
  readonly state: ClusterState | undefined
  /** Each member's last response to a survey. Empty before the first one. */
  readonly surveyed: readonly SurveyedFacts[]
  /** The ids of the partitions that have had no master, or a quorum in doubt, for longer than an election takes. */
  readonly overdue: ReadonlySet<number>
  /** Why the running plan is stalled. Empty if it is making progress. */
  readonly planWaitsFor: string
  /** The status of this node's TLS certificate, if it has one. */
  readonly certificate: { readonly warning: string | undefined; readonly reloadError: string | undefined } | undefined
}
