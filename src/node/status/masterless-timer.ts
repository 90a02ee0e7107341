import { SYSTEM_PARTITION } from '../../base/index.ts'
import type { Replica } from '../partitions/index.ts'
import type { NodeView } from './context.ts'

/**
 * Milliseconds between two checks. The check needs no timer of its own, because a turn runs at least once a second
 * anyway.
 */
const CHECK_EVERY_MS = 1000

/**
 * Measures for how long this node has had no partition whose master it can reach. The check runs periodically, because
 * the result must not depend on how often clients request it.
 */
export class MasterlessTimer {
  /**
   * Since when this node has been unable to reach any master. Undefined while it can reach one, and -Infinity if it
   * never could.
   */
  #sinceMs: number | undefined = -Infinity
  #checkAtMs = 0

  /**
   * @param view supplies the state for the full check, which visits all partitions. It is only called if no local
   * replica of a data partition knows a master
   */
  tick(replicas: readonly Replica[], view: () => NodeView, nowMs: number): void {
    if (nowMs < this.#checkAtMs) return
    this.#checkAtMs = nowMs + CHECK_EVERY_MS
    const hasMaster = ({ partition, master, failure }: Replica): boolean =>
      master !== undefined && failure === undefined && partition !== SYSTEM_PARTITION
    if (replicas.some(hasMaster)) this.#sinceMs = undefined
    else this.measure(view())
  }

  /**
   * @returns how long all partitions have been without a master, in ms: Infinity if that has been so since the start, 0
   * if any has a master now
   */
  measure(view: NodeView): number {
    const { map } = view.cluster
    const { nowMs } = view
    if (map === undefined) return 0
    this.#sinceMs = view.controlFigures().masterless() === map.partitions.length ? (this.#sinceMs ?? nowMs) : undefined
    return nowMs - (this.#sinceMs ?? nowMs)
  }
}
