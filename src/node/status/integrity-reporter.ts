import type { ReplicaFaults } from '../../../protocols/cluster/index.ts'
import { DEFERRABLE, type Timer } from '../timers.ts'
import type { StatusContext } from './context.ts'

/**
 * While a replica on this node has damaged or inconsistent data, that is reported to the other members this often, in
 * ms.
 */
const REPORT_EVERY_MS = 1000

export const hasFaults = ({ damaged, lost, differing }: ReplicaFaults): boolean =>
  damaged.length + lost.length + differing.length > 0

/** Reports this node's faulty replicas to the other members. */
export class IntegrityReporter {
  readonly #node: StatusContext
  readonly #timer: Timer
  #hadFaults = false

  constructor(node: StatusContext) {
    this.#node = node
    this.#timer = node.timers.every('report faults', REPORT_EVERY_MS, (nowMs) => this.#report(nowMs))
  }

  /** Has the next turn report this node's damaged replicas, so that a newly connected member learns of them. */
  reportSoon(): void {
    this.#timer.start(0, DEFERRABLE)
  }

  #report(nowMs: number): void {
    const { cluster, health } = this.#node
    const faults = this.#node.integrityFigures().faults()
    if (cluster.selfMember === undefined || !(hasFaults(faults) || this.#hadFaults)) return
    this.#hadFaults = hasFaults(faults)
    health.faults.recordReport(cluster.selfMember, faults, nowMs)
    this.#node.rebalancer.reports.sendFaults(faults)
  }
}
