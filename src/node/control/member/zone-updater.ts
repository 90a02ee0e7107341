import { isRecorded, memberByPeer, zonesOf } from '../../../core/cluster-map/index.ts'
import type { ClusterMap } from '../../../../protocols/cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { MapChangeProposer } from './map-change-proposer.ts'

/**
 * The interval between requests to the coordinator to update this node's zones in the cluster map, in ms. It is also
 * the timeout of each request.
 */
const REQUEST_EVERY_MS = 2000

/**
 * Sends the coordinator this node's machine and zones for as long as the cluster map lists different ones. So the map
 * is also corrected if a delayed request from before this node's restart sets the old zones again.
 */
export function updateZones({ cluster, options, log, timers }: ControlContext, changes: MapChangeProposer): void {
  let seenMap: ClusterMap | undefined
  timers.poll(() => {
    const { map } = cluster
    if (map === undefined || map === seenMap) return
    seenMap = map
    const member = memberByPeer(map, options.peer)
    if (member === undefined || isRecorded(map, member, options)) return timer.stop()
    if (timer.dueMs === Infinity)
      log.info('this node requests that the cluster record its new machine, zone or preferred zone', {
        ...zonesOf(options)
      })
    timer.throttle(REQUEST_EVERY_MS)
  })
  const timer = timers.add('update the zones', (nowMs) => {
    timer.start(nowMs + REQUEST_EVERY_MS)
    const command = { kind: 'zone', peer: options.peer, ...zonesOf(options) } as const
    changes.request(command, { timeoutMs: REQUEST_EVERY_MS }, nowMs, () => {})
  })
}
