import type { ClusterId, MemberId } from '../../base/index.ts'
import { encodeNodeRecord, nodeKey } from '../../core/disk-format/index.ts'
import type { NodeRecord } from '../../core/disk-format/index.ts'
import { promiseMsOf } from '../../core/replication/index.ts'
import type { ClusterView } from './cluster-view.ts'
import type { ClusterContext } from './context.ts'
import type { GroupCommit } from '../partitions/index.ts'
import { DEFERRABLE } from '../timers.ts'

/**
 * The node's own record on disk: its identity, its cluster, and how long its lease promises last. A lease promise tells
 * a master that this node will not help to elect another master until the promise expires.
 */
export class OwnNodeRecord {
  readonly #commit: GroupCommit
  readonly #cluster: ClusterView
  #record: NodeRecord

  constructor({ commit, boot, cluster, options, turn, timers }: ClusterContext) {
    this.#commit = commit
    this.#record = boot.node
    this.#cluster = cluster
    // After a restart, replicas wait for the stored `promiseMs` before they vote, so that they break no master's lease.
    // It may fall to this process's value once the promises of the last process have expired.
    const promiseMs = promiseMsOf(options.tuning)
    const timer = timers.add('lower the lease promise', (nowMs) => {
      if (cluster.clusterId === undefined) timer.start(nowMs + promiseMs, DEFERRABLE)
      else this.update({ promiseMs })
    })
    if (boot.node.promiseMs > promiseMs) timer.start(turn.nowMs + boot.node.promiseMs + 1, DEFERRABLE)
  }

  get now(): NodeRecord {
    return this.#record
  }

  /** Stores the changed fields. Only for use once this node belongs to a cluster. */
  update(changed: Partial<NodeRecord>): void {
    const { clusterId, selfMember: memberId } = this.#cluster
    this.#record = { ...this.#record, ...changed, clusterId, memberId }
    this.#commit.put(nodeKey(), encodeNodeRecord(this.#record))
    this.#commit.afterUrgentFlush(() => {})
  }

  /**
   * Stores the node's own record, with its cluster id and member id, in the same disk batch as this node's first
   * cluster map. So both become durable together.
   */
  joinCluster(place: { readonly clusterId: ClusterId; readonly memberId: MemberId | undefined }): void {
    this.#commit.put(nodeKey(), encodeNodeRecord({ ...this.#record, ...place }))
  }
}
