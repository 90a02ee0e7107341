import { stayingMembers } from '../../core/cluster-map/index.ts'
import { PLACED_BY_FILE } from '../../../protocols/cluster/index.ts'
import type { ClusterMap, ReplicaTransfer } from '../../../protocols/cluster/index.ts'
import type { StatusContext } from './context.ts'

/** The progress is sampled at most this often, in ms. */
const SAMPLE_EVERY_MS = 1000

/** Tracks the progress of replica transfers to or from this node, and for how long they have stalled. */
export class ReplicaTransferProgress {
  readonly #node: StatusContext
  /**
   * A fingerprint of how far the replica transfers had got at the last sample, to detect a stall. Empty if there was
   * nothing to transfer.
   */
  #fingerprint = ''
  #advancedMs = 0

  constructor(node: StatusContext) {
    this.#node = node
    node.timers.every('sample transfers', SAMPLE_EVERY_MS, (nowMs) => this.report(nowMs))
  }

  /**
   * The progress of this node's replica transfers. Undefined unless the node is new, is leaving, or lacks a replica
   * that the map places on it.
   */
  report(nowMs: number): ReplicaTransfer | undefined {
    const { cluster, replicas } = this.#node
    const { map, selfMember: self } = cluster
    if (map === undefined || self === undefined) return undefined
    let placed = 0
    let done = 0
    for (const { range, replicas: desired } of map.partitions) {
      if (!desired.includes(self)) continue
      placed++
      // Look the replica up by bucket, not by partition id: if a local replica has yet to split these buckets off,
      // their data is already here.
      const replica = replicas.queueAt(range.first)?.replica
      if (replica?.serves === true && replica.group.isMember && !replica.isReceiving) done++
    }
    const isLeaving = map.members.some(({ id, leaving }) => id === self && leaving)
    if (done === placed && !cluster.record.now.isJoining && !isLeaving) {
      this.#fingerprint = ''
      return undefined
    }
    const { underReplicatedCount } = this.#node.controlFigures()
    const fingerprint = [done, this.#node.integrityFigures().snapshotBytes, underReplicatedCount].join()
    if (fingerprint !== this.#fingerprint) this.#advancedMs = nowMs
    this.#fingerprint = fingerprint
    const total = isLeaving ? placed : Math.max(placed, evenShare(map))
    return { done, total, idleMs: Math.round(nowMs - this.#advancedMs) }
  }
}

/**
 * Estimates how many replicas a member will hold once they are spread evenly. The cluster map does not tell that yet,
 * because the coordinator assigns only a few replicas at a time.
 */
function evenShare(map: ClusterMap): number {
  if (map.replicaCount === PLACED_BY_FILE) return 0
  return Math.floor(map.partitions.length * Math.min(1, map.replicaCount / stayingMembers(map).length))
}
