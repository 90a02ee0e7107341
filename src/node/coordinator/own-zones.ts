import { hasSameZones, memberByPeer, zonesOf } from '../../core/cluster-map/index.js'
import type { ClusterMap } from '../../../protocols/cluster/index.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import type { Changes } from './changes.js'

/** The interval between requests to update this node's zones, in ms. Each request is retried for as long. */
const ASK_EVERY_MS = 2000

/**
 * Sends the coordinator this node's configured zones for as long as the map lists different ones. That also undoes a
 * late request of an earlier process.
 */
export class OwnZones {
  readonly #node: ClusterContext
  readonly #changes: Changes
  #map: ClusterMap | undefined
  #differs = false
  #askAtMs = 0

  constructor(node: ClusterContext, changes: Changes) {
    this.#node = node
    this.#changes = changes
  }

  get nextDeadlineMs(): number {
    return this.#differs ? this.#askAtMs : Infinity
  }

  tick(map: ClusterMap | undefined, nowMs: number): void {
    const { options, log } = this.#node
    if (map !== this.#map) {
      const member = map && memberByPeer(map, options.peer)
      const differs = member !== undefined && !hasSameZones(member, options)
      if (differs && !this.#differs)
        log.info('this node requests that the cluster record its new zone or preferred zone', { ...zonesOf(options) })
      this.#map = map
      this.#differs = differs
    }
    if (nowMs < this.nextDeadlineMs) return
    this.#askAtMs = nowMs + ASK_EVERY_MS
    this.#changes.ask(
      { kind: 'zone', peer: options.peer, ...zonesOf(options) },
      { timeoutMs: ASK_EVERY_MS },
      nowMs,
      () => {}
    )
  }
}
