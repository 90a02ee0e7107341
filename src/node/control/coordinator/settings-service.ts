import { toEpoch } from '../../../base/index.ts'
import type { Logger, PeerId } from '../../../base/index.ts'
import {
  decideOnFile,
  decideOnStart,
  describeRequest,
  followedRequest,
  memberByPeer,
  requestsOf,
  SETTING_NAMES
} from '../../../core/cluster-map/index.ts'
import type { ClusterMap, MapCommand, SettingRequest } from '../../../../protocols/cluster/index.ts'
import type { RpcReply, RpcRequest } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { Timer } from '../../timers.ts'
import type { Coordinator } from './coordinator.ts'

/** How often to check whether the proposed decision on a request to change a cluster setting is committed, in ms. */
const RECHECK_MS = 20

/**
 * A cluster map command that does nothing, for a log entry whose only purpose is to record requests to change settings.
 * It says to finish the resharding that began in epoch 1 of the map. No resharding begins in that epoch, so no version
 * of this software acts on it.
 */
const NO_CHANGE: MapCommand = { kind: 'finish', epoch: toEpoch(1) }

/** What the coordinator says about the cluster's settings: the number of partitions and their placement. */
export type SettingsResponse = RpcReply<'settings'>

/**
 * Runs on the coordinator, and decides whether an edit of a node's configuration file changes the cluster's settings
 * (`src/core/cluster-map/SETTINGS.md`, "Files and commands"). The map records these edits in a list of requests. Each
 * decision overwrites the whole list, so it must start from the latest one. The service therefore decides on one file
 * at a time, and only while the group's log has no unapplied entry.
 */
export class SettingsService {
  readonly #node: ControlContext
  readonly #coordinator: Coordinator
  readonly #timer: Timer
  /**
   * The decision to accept or reject a change of a cluster setting, while it is proposed to the Raft log but not yet
   * committed. The requesting node gets its response after the commit.
   */
  #proposed: { readonly rejection: string; readonly callback: (response: SettingsResponse) => void } | undefined

  constructor(node: ControlContext, coordinator: Coordinator) {
    this.#node = node
    this.#coordinator = coordinator
    this.#timer = node.timers.add('await a change of the settings', (nowMs) => this.#respond(nowMs))
  }

  #respond(nowMs: number): void {
    const proposed = this.#proposed
    if (proposed === undefined) return
    const { coordinatorMap: map, isMapChanging } = this.#node.replicas.system
    if (map !== undefined && isMapChanging) return this.#timer.start(nowMs, nowMs + RECHECK_MS)
    this.#proposed = undefined
    if (map !== undefined) proposed.callback(responseOf(map, proposed.rejection))
  }

  /**
   * Handles a node's `settings` request to the coordinator, and responds with the cluster-wide settings. If the request
   * contains the node's configuration file, or the number of partitions that the node was started with, first decides
   * whether that changes the settings.
   * @param from the requesting node, or undefined if it is this one
   * @param callback is called at most once. It is not called if this node cannot respond now
   */
  consider(
    { file, startPartitionCount }: RpcRequest<'settings'>,
    from: PeerId | undefined,
    callback: (response: SettingsResponse) => void,
    nowMs: number
  ): void {
    const { replicas, cluster, options } = this.#node
    const map = replicas.system.coordinatorMap
    if (map === undefined || replicas.system.isMapOutdated) return
    const requested = file ?? startPartitionCount
    if (requested === undefined) return callback(responseOf(map, ''))
    const node = from === undefined ? options.name : cluster.map && memberByPeer(cluster.map, from)?.name
    if (node === undefined || replicas.system.isMapChanging || this.#proposed !== undefined) return
    const blocker = this.#coordinator.validator.validateScale(map)
    const { requests, command, rejection } =
      typeof requested === 'number'
        ? decideOnStart(map, node, requested, blocker)
        : decideOnFile(map, node, requested, blocker)
    if (requests === undefined) return callback(responseOf(map, rejection))
    const complete =
      command === undefined
        ? NO_CHANGE
        : { ...command, ...this.#coordinator.scaling.estimate(map, command.partitionCount, nowMs) }
    if (!replicas.system.proposeMap(complete, requests)) return
    logReplaced(this.#node.log, map, requests)
    this.#proposed = { rejection, callback }
    this.#timer.start(nowMs)
  }
}

const responseOf = (map: ClusterMap, rejection: string): SettingsResponse => ({
  epoch: map.epoch,
  requests: requestsOf(map),
  rejection
})

/**
 * Compares `requests` with the requests in `map`. For each setting that gets a new value, logs the new request and the
 * one that it replaces.
 */
export function logReplaced(log: Logger, map: ClusterMap, requests: readonly SettingRequest[]): void {
  const before = requestsOf(map)
  for (const setting of SETTING_NAMES) {
    const [older, newer] = [followedRequest(before, setting), followedRequest(requests, setting)]
    if (older === undefined || newer === undefined || older.value === newer.value || newer.source === 'bootstrap')
      continue
    log.info('a newer request replaces a setting of the cluster', {
      setting,
      newer: describeRequest(newer),
      older: describeRequest(older)
    })
  }
}
