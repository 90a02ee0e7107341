import { overloaded, toEpoch } from '../../base/index.ts'
import type { Epoch, KvErrorDetail, MemberId } from '../../base/index.ts'
import { memberById, memberName } from '../../core/cluster-map/index.ts'
import { MAP_CHANGE_COUNT_MAX } from '../../../protocols/cluster/index.ts'
import type { ClusterMap, MapCommand } from '../../../protocols/cluster/index.ts'
import type { MapResponse, MapCallback, MapReport } from '../../ports/index.ts'
import type { Timer, Timers } from '../timers.ts'
import type { Cluster } from './cluster.ts'
import { mapChange, mapReport } from './map-report.ts'

/**
 * Maximum number of clients that wait at this node for the cluster map to change. Further clients are told to retry.
 * The HTTP port lets fewer wait, and shares those among its clients
 * (`src/server/http/connection/long-lived-requests.ts`).
 */
export const MAP_WATCHERS_MAX = 4096
/**
 * How long a client that watches the cluster map waits for changes that were made before this process started, in ms.
 * This node requests them from other nodes every `REQUEST_EVERY_MS`. The wait allows a process that has just started to
 * find those nodes first.
 */
const OLD_CHANGES_MS_MAX = 2000
const REQUEST_EVERY_MS = 100

interface Watcher {
  readonly after: Epoch
  readonly deadlineMs: number
  /**
   * If this client needs cluster map changes that this node does not have: the time until which it waits for other
   * nodes to supply them. Otherwise undefined.
   */
  requestUntilMs: number | undefined
  readonly callback: MapCallback
}

/**
 * Clients that wait for the map to change. Each client sends the epoch that it has, and gets all later changes in
 * order, once the newest map is durable here. Epochs are the same on all nodes, so a client may continue at another
 * node.
 */
export class MapWatchRegistry {
  readonly #cluster: Cluster
  readonly #timer: Timer
  readonly #watchers = new Set<Watcher>()
  /** The newest map that is durable here. */
  #map: ClusterMap | undefined
  #requestAtMs = -Infinity
  #isClosed = false

  constructor(cluster: Cluster, timers: Timers) {
    this.#cluster = cluster
    this.#timer = timers.add('respond to watchers of the map', (nowMs) => this.#respond(nowMs))
  }

  get watcherCount(): number {
    return this.#watchers.size
  }

  /** The newest durable map as a report, or undefined if this node belongs to no cluster yet. */
  report(): MapReport | undefined {
    return this.#map && mapReport(this.#map)
  }

  /**
   * @param after the epoch that the client has
   * @param callback called once, unless the watch is cancelled first
   * @returns a function that cancels the watch
   */
  watch(after: number, timeoutMs: number, nowMs: number, callback: MapCallback): () => void {
    const detail = this.#findRejection()
    if (detail !== undefined) {
      callback({ kind: 'failed', detail })
      return () => {}
    }
    const watcher = { after: toEpoch(after), deadlineMs: nowMs + timeoutMs, requestUntilMs: undefined, callback }
    this.#watchers.add(watcher)
    this.#timer.start(nowMs)
    return () => void this.#watchers.delete(watcher)
  }

  #findRejection(): KvErrorDetail | undefined {
    if (this.#isClosed) return { code: 'stopping' }
    if (this.#map === undefined) return { code: 'not_ready', reason: 'it belongs to no cluster yet' }
    if (this.#watchers.size < MAP_WATCHERS_MAX) return undefined
    return overloaded(`${MAP_WATCHERS_MAX} clients watch the map here already`)
  }

  /** To be called when a new map has become durable on this node. */
  onMapStored(map: ClusterMap, nowMs: number): void {
    this.#map = map
    this.#timer.start(nowMs)
  }

  /**
   * Handles cluster map changes that another node has sent. If a watcher is waiting for changes that are older than
   * this node's history of the map, they are prepended to that history.
   */
  onChanges(after: Epoch, commands: readonly MapCommand[], nowMs: number): void {
    const isWanted = [...this.#watchers].some(({ requestUntilMs }) => requestUntilMs !== undefined)
    if (!isWanted || after >= this.#cluster.mapStore.history.since) return
    this.#cluster.mapStore.history.prepend(after, commands)
    this.#timer.start(nowMs)
  }

  #respond(nowMs: number): void {
    const map = this.#map
    if (map === undefined) return
    const responses = new Map<Epoch, MapResponse>()
    let requestAfter: Epoch | undefined
    for (const watcher of this.#watchers) {
      const response = this.#buildResponse(watcher, map, nowMs, responses)
      if (response !== undefined) {
        this.#watchers.delete(watcher)
        watcher.callback(response)
      } else {
        const { after, deadlineMs, requestUntilMs } = watcher
        this.#timer.startBy(deadlineMs)
        if (requestUntilMs !== undefined) requestAfter = toEpoch(Math.min(after, requestAfter ?? after))
      }
    }
    if (requestAfter !== undefined) this.#requestOldChanges(requestAfter, nowMs)
  }

  #requestOldChanges(after: Epoch, nowMs: number): void {
    if (nowMs >= this.#requestAtMs) {
      this.#requestAtMs = nowMs + REQUEST_EVERY_MS
      this.#cluster.exchange.requestOldChanges(after) // the responses arrive through `onChanges`
    }
    this.#timer.startBy(this.#requestAtMs)
  }

  /**
   * Builds the response to a node that is long-polling for a newer cluster map.
   * @param responses those built in this turn, by the epoch that the watcher has
   * @returns the response, or undefined if the watcher has to keep waiting
   */
  #buildResponse(
    watcher: Watcher,
    map: ClusterMap,
    nowMs: number,
    responses: Map<Epoch, MapResponse>
  ): MapResponse | undefined {
    const { after, deadlineMs } = watcher
    if (map.epoch <= after) return nowMs < deadlineMs ? undefined : { kind: 'changes', epoch: after, changes: [] }
    let response = responses.get(after) ?? this.#changes(after, map)
    if (response === undefined) {
      const mayBeRequested = after > 0 && map.epoch - after <= MAP_CHANGE_COUNT_MAX
      watcher.requestUntilMs ??= mayBeRequested ? Math.min(deadlineMs, nowMs + OLD_CHANGES_MS_MAX) : nowMs
      if (nowMs < watcher.requestUntilMs) return undefined
      response = { kind: 'map', map: mapReport(map) }
    }
    responses.set(after, response)
    return response
  }

  #changes(after: Epoch, map: ClusterMap): MapResponse | undefined {
    const { history } = this.#cluster.mapStore
    const commands = history.between(after, map.epoch)
    const nameOf = (member: MemberId): string =>
      memberById(map, member)?.name ?? history.removedName(member) ?? memberName(map, member)
    const changes = commands?.map((command, index) => mapChange(toEpoch(after + 1 + index), command, nameOf))
    return changes && { kind: 'changes', epoch: map.epoch, changes }
  }

  /** The node stops: watchers get an error, and should retry at another node. */
  close(): void {
    this.#isClosed = true
    for (const { callback } of this.#watchers) callback({ kind: 'failed', detail: { code: 'stopping' } })
    this.#watchers.clear()
  }
}
