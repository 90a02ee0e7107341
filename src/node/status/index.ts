/** Reports for operators, on this node and on the cluster. */
import { ActivitySurvey } from './activity-survey.ts'
import { ClientSurvey } from './client-survey.ts'
import type { StatusContext } from './context.ts'
import { IntegrityReporter } from './integrity-reporter.ts'
import { KillService } from './kill-service.ts'
import { MasterlessTimer } from './masterless-timer.ts'
import type { NodeView } from './reports.ts'
import { MemberSurveyor } from './survey.ts'
import { surveyResponse } from './surveyed-reports.ts'
import { ReplicaTransferProgress } from './transfer-progress.ts'

export { ClusterStateCache, masterNews } from './cluster-state.ts'
export { readinessReport } from './readiness.ts'
export { partitionReports } from './reports.ts'
export { settingsReport } from './settings-report.ts'
export { collectMeasurements, countRemembered, statusReport } from './status.ts'
export type { SurveyResults } from './survey.ts'
export { surveyedMembers, surveyedPartitions } from './surveyed-reports.ts'

export interface StatusParts {
  readonly surveys: MemberSurveyor
  readonly activity: ActivitySurvey
  readonly clientSurvey: ClientSurvey
  readonly kills: KillService
  readonly transferProgress: ReplicaTransferProgress
  readonly integrity: IntegrityReporter
  readonly masterlessTime: MasterlessTimer
  /** The current state of the node, from which reports are made. */
  readonly view: () => NodeView
}

/** @param lifecycle whether the node is stopping or has failed, which only the driver knows */
export function createStatus(
  needs: StatusContext,
  lifecycle: () => Pick<NodeView, 'stopping' | 'failed'>
): StatusParts {
  const { turn } = needs
  const startedMs = turn.nowMs
  const view = (): NodeView => ({ ...needs, ...parts, ...lifecycle(), startedMs, nowMs: turn.nowMs })
  const parts = {
    surveys: new MemberSurveyor(needs, { surveyResponse: (wantsReported) => surveyResponse(view(), wantsReported) }),
    activity: new ActivitySurvey(needs),
    clientSurvey: new ClientSurvey(needs),
    kills: new KillService(needs),
    transferProgress: new ReplicaTransferProgress(needs),
    integrity: new IntegrityReporter(needs),
    masterlessTime: new MasterlessTimer()
  }
  return { ...parts, view }
}
