import type { MemberId } from '../../base/index.js'
import { memberName } from '../../core/cluster-map/index.js'
import type { ClusterMap, PlanView } from '../../../protocols/cluster/index.js'
import type { PlanReport } from '../../ports/index.js'
import { UNTAGGED_WARNING } from './untagged-writes.js'

/** A plan as operators see it, with members identified by name. */
export function planReport(view: PlanView, map: ClusterMap): PlanReport {
  const namesOf = (members: readonly MemberId[]): string[] => members.map((member) => memberName(map, member))
  const { state, from, to, now, stages, waitingFor, reason, left } = view
  return {
    state,
    partitions: { from, to, now },
    auto: view.hasAutoPartitions === true,
    warning: view.needsConfirmation === true ? UNTAGGED_WARNING : '',
    stages,
    steps: { done: view.stepsDone, total: view.stepsTotal },
    bytes: { done: view.bytesDone, total: view.bytesTotal },
    waitingFor,
    reason,
    left: left.map((step) => ({ ...step, from: namesOf(step.from), to: namesOf(step.to) }))
  }
}
