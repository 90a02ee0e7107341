import { describeRequest, followedRequest } from '../../../core/cluster-map/index.ts'
import type { CoordinatorRpc } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { SettingsResponse } from '../coordinator/settings-service.ts'
import type { Timer } from '../../timers.ts'

/** The interval between two proposals, and the timeout of each, in ms. */
const RETRY_MS = 10_000

/**
 * Proposes the number of partitions that this node was started with, if the cluster's setting is `partitions: auto`
 * (`src/core/cluster-map/SETTINGS.md`, "A number replaces auto"). Without this, the number would take effect only if
 * this node happened to bootstrap the cluster.
 */
export class StartCountProposer {
  readonly #node: ControlContext
  readonly #timer: Timer
  #loggedRejection = ''

  constructor(node: ControlContext, rpc: CoordinatorRpc<'settings'>) {
    const { partitions } = node.options.origin
    this.#node = node
    this.#timer = node.timers.add('propose the number of partitions', (nowMs) => {
      if (typeof partitions !== 'number' || node.cluster.map?.hasAutoPartitions !== true) return
      this.#timer.start(nowMs + RETRY_MS)
      rpc.request({ file: undefined, startPartitionCount: partitions }, RETRY_MS, nowMs, (response) => {
        if (response !== undefined) this.#onResponse(response, partitions)
      })
    })
  }

  /** Proposes the number as soon as this node is a member. */
  start(): void {
    const { boot, cluster, timers } = this.#node
    // An edit of the file is proposed by `ConfigEditProposer`.
    if (boot.node.edits?.some(({ setting }) => setting === 'partitions') === true) return
    timers.poll((nowMs) => {
      if (this.#timer.firedMs === -Infinity && cluster.selfMember !== undefined) this.#timer.start(nowMs)
    })
  }

  #onResponse({ rejection, requests }: SettingsResponse, partitions: number): void {
    const { log } = this.#node
    if (rejection !== '') {
      if (rejection !== this.#loggedRejection)
        log.warn('the number of partitions that this node was started with has to wait', { partitions, rejection })
      this.#loggedRejection = rejection
      return
    }
    this.#timer.stop()
    const followed = followedRequest(requests, 'partitions')
    if (followed === undefined || followed.value === `nodes: ${partitions}`) return
    log.warn('the cluster does not follow the number of partitions that this node was started with', {
      partitions,
      detail: `it keeps ${describeRequest(followed)}; to change that, run "gokeydb scale ${partitions} HOST:PORT"`
    })
  }
}
