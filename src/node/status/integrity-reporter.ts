import type { ReplicaFaults } from '../../../protocols/cluster/index.ts'
import { DEFERRABLE } from '../timers.ts'
import type { StatusContext } from './context.ts'

/**
 * While a replica on this node has damaged or inconsistent data, that is reported to the other members this often, in
 * ms.
 */
const REPORT_EVERY_MS = 1000

export const hasFaults = ({ damaged, lost, differing }: ReplicaFaults): boolean =>
  damaged.length + lost.length + differing.length > 0

/** Reports this node's faulty replicas to the other members. */
export function createIntegrityReporter(node: StatusContext) {
  let hadFaults = false
  const timer = node.timers.every('report faults', REPORT_EVERY_MS, (nowMs) => {
    const { selfMember } = node.cluster
    const faults = node.integrityFigures().faults()
    if (selfMember === undefined || !(hasFaults(faults) || hadFaults)) return
    hadFaults = hasFaults(faults)
    node.health.faults.recordReport(selfMember, faults, nowMs)
    node.rebalancer.reports.sendFaults(faults)
  })
  return {
    /** Has the next turn report this node's damaged replicas, so that a newly connected member learns of them. */
    reportSoon: (): void => timer.start(0, DEFERRABLE)
  }
}
