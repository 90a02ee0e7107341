import type { PartitioningReport, StatusReport } from '../../ports/index.ts'
import type { IntegrityParts } from '../integrity/index.ts'
import type { ControlContext } from './context.ts'
import { domainTolerance, failureTolerance, masterlessCount } from './coordinator/tolerance.ts'
import type { MastersView, ToleranceView } from './coordinator/tolerance.ts'
import { partitioningReport } from './member/partitioning-report.ts'
import type { Rebalancer } from './rebalancer.ts'

/** What a node knows of the placement of replicas, from the masters' reports and from the coordinator. */
export interface ControlFigures {
  readonly inFlight: Readonly<Record<string, number>>
  /** How many partitions lack replicas, as last reported to this joining node. Undefined before the first response. */
  readonly underReplicatedCount: number | undefined
  /** Why the cluster does not apply an edit of this node's configuration file, if the coordinator has said so. */
  readonly fileRejection: string | undefined
  /** Whether this node has requested to leave as part of its shutdown. The map may not show that yet. */
  readonly isExiting: boolean
  partitioning(): PartitioningReport
  /** How many partitions have no master. */
  masterless(): number
  /** This node's own faulty replicas count at once, and those of other members once they are reported. */
  tolerance(): Pick<StatusReport, 'failureTolerance' | 'zones' | 'machines'>
}

export type Sources = ControlContext & Pick<IntegrityParts, 'integrityFigures'>

export function controlFigures(node: Sources, rebalancer: Rebalancer): ControlFigures {
  const { cluster, peerManager, health } = node
  const { nowMs } = node.turn
  const { reports, poller } = rebalancer
  const masters: MastersView = {
    self: cluster.selfMember,
    nowMs,
    map: cluster.map,
    replicas: node.replicas.all,
    reportOf: (partition) => reports.of(partition),
    isRunning: (member) => peerManager.isRunning(member) && !health.isHanging(member),
    isPresent: (member) => peerManager.isPresent(member)
  }
  return {
    inFlight: rebalancer.inFlight,
    underReplicatedCount: poller.underReplicatedCount,
    fileRejection: rebalancer.file.rejection,
    isExiting: rebalancer.client.isRequestingExit,
    partitioning: () => partitioningReport(node, poller.splitInMs(nowMs)),
    masterless: () => masterlessCount(masters),
    tolerance() {
      const { damaged, lost, differing } = node.integrityFigures().faultsWithResyncs()
      const own = new Set([...damaged, ...lost, ...differing])
      const view: ToleranceView = {
        ...masters,
        reportOf: (partition) => reports.of(partition),
        isFaulty: (partition, member) =>
          member === masters.self ? own.has(partition) : health.faults.has(partition, member),
        // If masters report to this node, a missing report means the worst. Otherwise only the coordinator knows.
        reported: () => (reports.isListener ? 0 : poller.read(nowMs)?.tolerance),
        relayedPairs: () => node.relayManager.pairs
      }
      const { zones, machines } = domainTolerance(view, () => {
        if (reports.isListener) return 'all'
        const { tolerance, neededZones = [], neededMachines = [] } = poller.read(nowMs) ?? {}
        return tolerance === undefined ? undefined : { neededZones, neededMachines }
      })
      return {
        failureTolerance: failureTolerance(view),
        ...(zones.length > 0 && { zones }),
        ...(machines.length > 0 && { machines })
      }
    }
  }
}
