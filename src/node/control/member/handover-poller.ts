import { SYSTEM_PARTITION } from '../../../base/index.ts'
import { partitionById } from '../../../core/cluster-map/index.ts'
import type { CoordinatorRpc, RpcReply } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { Timer } from '../../timers.ts'

/** The interval between requests in ms, while the node waits for a handover and otherwise. */
const REQUEST_EVERY_MS = { waiting: 100, other: 500 } as const
/** The coordinator may have to poll the members twice, which takes up to a second each time. */
const RESPONSE_TIMEOUT_MS = 4000

/**
 * Tells the coordinator that this node is stopping, and learns whether a quorum still depends on it (`../LOSSES.md`,
 * "Graceful stops").
 */
export class HandoverPoller {
  readonly #node: ControlContext
  readonly #rpc: CoordinatorRpc<'stop'>
  /** When the grace period ends. Infinity until the first request. */
  #deadlineMs = Infinity
  readonly #timer: Timer
  #isRequesting = false
  #response: RpcReply<'stop'> | undefined

  constructor(node: ControlContext, rpc: CoordinatorRpc<'stop'>) {
    this.#node = node
    this.#rpc = rpc
    node.timers.poll((nowMs) => {
      if (this.#isActive && !this.#isRequesting && this.#timer.dueMs === Infinity) this.#timer.start(nowMs)
    })
    this.#timer = node.timers.add('ask for a handover', (nowMs) => this.#request(nowMs))
  }

  /** Whether this node should delay its stop, because a handover is in progress or may be needed. */
  get isPending(): boolean {
    const { health, turn } = this.#node
    const hasCoordinator = health.absentMapVoters.length === 0
    return this.#isActive && hasCoordinator && turn.nowMs < this.#deadlineMs && this.#response?.shouldWait !== false
  }

  get #isActive(): boolean {
    const { cluster, turn } = this.#node
    return turn.isDraining && cluster.selfMember !== undefined && cluster.isRecognised && cluster.memberCount !== 1
  }

  #request(nowMs: number): void {
    if (!this.#isActive) return
    const { boot, options, log, turn } = this.#node
    this.#deadlineMs = Math.min(this.#deadlineMs, nowMs + options.tuning.stopGraceMs)
    this.#isRequesting = true
    this.#rpc.request({ generation: boot.generation }, RESPONSE_TIMEOUT_MS, nowMs, (response) => {
      // Logged now, because the platform may kill the process before the grace period ends.
      if (response?.shouldWait === true && this.#response?.shouldWait !== true)
        log.info('stopping: waiting for a handover, because a quorum depends on this node', this.#describe(response))
      this.#response = response ?? this.#response
      this.#isRequesting = false
      this.#timer.start(turn.nowMs + REQUEST_EVERY_MS[this.#response?.shouldWait === true ? 'waiting' : 'other'])
    })
  }

  /** Logs what is at risk. To be called when the node no longer waits. */
  reportRisk(): void {
    const { log, turn } = this.#node
    const response = this.#response
    if (!this.#isActive || response?.atRisk.length === 0) return
    const advice = 'keep its disk, and start it or the absent members again'
    if (turn.nowMs >= this.#deadlineMs && response?.shouldWait !== false)
      log.warn(
        `this node stops before its handover is complete, so partitions may have no quorum: ${advice}. For more time, raise tuning.stop_grace_ms, or let the node leave`,
        { ...this.#describe(response), warningCode: 'GOKEYDB_HANDOVER_INCOMPLETE' }
      )
    else if (response !== undefined)
      log.info(
        `partitions have no quorum without this node, and no handover is possible: ${advice}`,
        this.#describe(response)
      )
  }

  #describe(response: RpcReply<'stop'> | undefined): { readonly atRisk: string } {
    const { map } = this.#node.cluster
    if (response === undefined || map === undefined) return { atRisk: 'unknown: the coordinator did not respond' }
    const positions = response.atRisk.flatMap((id) => partitionById(map, id)?.position ?? [])
    const names = [
      ...(response.atRisk.includes(SYSTEM_PARTITION) ? ['the cluster map'] : []),
      ...(positions.length === 0 ? [] : [`partition ${positions.join(', ')}`])
    ]
    return { atRisk: names.join('; ') }
  }
}
