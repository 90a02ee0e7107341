import { describeRequest, followedRequest } from '../../../core/cluster-map/index.ts'
import type { CoordinatorRpc } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'

/** The interval between two proposals, and the timeout of each, in ms. */
const RETRY_MS = 10_000

/**
 * Proposes the number of partitions that this node was started with, if the cluster's setting is `partitions: auto`
 * (`src/core/cluster-map/SETTINGS.md`, "A number replaces auto"). Without this, the number would take effect only if
 * this node happened to bootstrap the cluster.
 */
export function proposeStartCount(
  { boot, cluster, log, options, timers }: ControlContext,
  rpc: CoordinatorRpc<'settings'>
): void {
  const { partitions } = options.origin
  let loggedRejection = ''
  const timer = timers.add('propose the number of partitions', (nowMs) => {
    if (typeof partitions !== 'number' || cluster.map?.hasAutoPartitions !== true) return
    timer.start(nowMs + RETRY_MS)
    rpc.request({ file: undefined, startPartitionCount: partitions }, RETRY_MS, nowMs, (response) => {
      if (response === undefined) return
      const { rejection, requests } = response
      if (rejection !== '') {
        if (rejection !== loggedRejection)
          log.warn('the number of partitions that this node was started with has to wait', { partitions, rejection })
        loggedRejection = rejection
        return
      }
      timer.stop()
      const followed = followedRequest(requests, 'partitions')
      if (followed === undefined || followed.value === `nodes: ${partitions}`) return
      log.warn('the cluster does not follow the number of partitions that this node was started with', {
        partitions,
        detail: `it keeps ${describeRequest(followed)}; to change that, run "gokeydb scale ${partitions} HOST:PORT"`
      })
    })
  })
  // An edit of the file is proposed by `ConfigEditProposer`.
  if (boot.node.edits?.some(({ setting }) => setting === 'partitions') === true) return
  timers.poll((nowMs) => {
    if (timer.firedMs === -Infinity && cluster.selfMember !== undefined) timer.start(nowMs)
  })
}
