import { SYSTEM_PARTITION } from '../../base/index.js'
import type { Replica } from '../replicas/replica.js'
import { masterless } from './reports.js'
import type { NodeView } from './reports.js'

/** Milliseconds between two checks. A check has no deadline of its own, because a node runs a turn at least once a second anyway. */
const CHECK_EVERY_MS = 1000

/** Measures for how long no partition has had a master that this node can reach. The result must not depend on how often clients ask for it. */
export class MasterlessTime {
  /** Undefined while this node can reach a master, and -Infinity if it never could. */
  #sinceMs: number | undefined = -Infinity
  #checkAtMs = 0

  /** @param view is only called if no replica of a key partition knows a master, since the full check visits all partitions */
  tick (replicas: readonly Replica[], view: () => NodeView, nowMs: number): void {
    if (nowMs < this.#checkAtMs) return
    this.#checkAtMs = nowMs + CHECK_EVERY_MS
    if (replicas.some(({ partition, master, failure }) => master !== 0 && failure === undefined && partition !== SYSTEM_PARTITION)) this.#sinceMs = undefined
    else this.measure(view())
  }

  /** @returns ms since the last partition lost its master, Infinity if none has had one since the start, or 0 if one has a master now */
  measure (view: NodeView): number {
    const { cluster: { map }, nowMs } = view
    if (map === undefined) return 0
    this.#sinceMs = masterless(view) === map.partitions.length ? this.#sinceMs ?? nowMs : undefined
    return nowMs - (this.#sinceMs ?? nowMs)
  }
}
