/** Reports for operators, on this node and on the cluster. */
import { ActivitySurvey } from './activity-survey.ts'
import { ClientSurvey } from './client-survey.ts'
import type { NodeView, StatusContext } from './context.ts'
import { createIntegrityReporter } from './integrity-reporter.ts'
import { KillService } from './kill-service.ts'
import { MasterlessTimer } from './masterless-timer.ts'
import { Surveyor } from './survey.ts'
import { ReplicaTransferProgress } from './transfer-progress.ts'

export { ClusterStateCache } from './cluster-state.ts'
export { readinessReport } from './readiness.ts'
export { partitionReports } from './partition-reports.ts'
export { settingsReport } from './settings-report.ts'
export { collectMeasurements, countRemembered, statusReport } from './status.ts'

export type StatusParts = Readonly<ReturnType<typeof createStatus>>

/** @param lifecycle whether the node is stopping or has failed, which only the driver knows */
export function createStatus(needs: StatusContext, lifecycle: () => Pick<NodeView, 'stopping' | 'failed'>) {
  const { turn } = needs
  const startedMs = turn.nowMs
  /** The current state of the node, from which reports are made. */
  const view = (): NodeView => ({ ...needs, ...parts, ...lifecycle(), startedMs, nowMs: turn.nowMs })
  const activity = new ActivitySurvey(needs)
  const parts = {
    surveys: new Surveyor(needs, view, activity),
    activity,
    clientSurvey: new ClientSurvey(needs),
    kills: new KillService(needs),
    transferProgress: new ReplicaTransferProgress(needs),
    integrity: createIntegrityReporter(needs),
    masterlessTime: new MasterlessTimer()
  }
  return { ...parts, view }
}
