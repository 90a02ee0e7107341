import type { PeerId } from '../../src/base/index.js'
import type { MapPartition, ScalePlan } from '../../protocols/cluster/index.js'
import { BucketTable } from './bucket-table.js'
import { ReplicaModel } from './replica-model.js'
import type { TermRuns } from './term-runs.js'

/** The parts of the cluster map that the checks need, with nodes by name. */
export interface MapView {
  readonly epoch: number
  /** Partitions with ids below this number have existed since the cluster was founded. All others were created by a split. */
  readonly foundingPartitionCount: number
  /** In the order of their buckets. */
  readonly partitions: ReadonlyArray<Pick<MapPartition, 'id' | 'range' | 'merge'>>
  /** The running plan (a change to another number of partitions), or else the most recent one. Undefined if there has never been one. */
  readonly plan: ScalePlan | undefined
  nameOf (member: number): string | undefined
  readonly members: ReadonlyMap<number, string>
  /** The members' peer ids, by member id. Members whose node has not joined yet are missing. */
  readonly peers: ReadonlyMap<number, PeerId>
  /** The initial voters of a partition's group, by member id. */
  initial (partition: number): readonly number[]
  /** The names of a partition's replicas; empty if the map has no such partition. */
  replicas (partition: number): readonly string[]
}

/** One node: the durable content of its disk, independent of the running process. */
export class NodeModel {
  readonly name: string
  map: MapView | undefined
  /** Number of the newest durable batch. */
  batch = 0
  readonly replicas = new Map<number, ReplicaModel>()
  readonly data = new BucketTable()
  /** The number of the node's current process. A mastership ends with the process that won it. */
  process = 0
  /**
   * Logs that were removed with their disk or replica, by partition. Their entries still count as stored by this node, because it had them on disk
   * when it acknowledged them.
   */
  readonly lostLogs = new Map<number, TermRuns>()
  /** The virtual time at which the node's status reports about its replicas were last read, in µs. */
  reportsUs = -Infinity
  /** Whether the node's reports may have changed since they were last read. */
  isReportDue = false
  /** Whether the node's reports should be read immediately, because a term or a vote has changed. */
  isReportUrgent = false
  #newest: ReplicaModel | undefined

  constructor (name: string) {
    this.name = name
  }

  /** Creates the model if it is missing. The model that was used last is cached, because consecutive calls nearly always need the same one. */
  replica (partition: number): ReplicaModel {
    if (this.#newest?.partition === partition) return this.#newest
    let replica = this.replicas.get(partition)
    if (replica === undefined) {
      replica = new ReplicaModel(this.name, partition, this.process)
      this.replicas.set(partition, replica)
    }
    this.#newest = replica
    return replica
  }

  /** Takes over a replica from an earlier model of the same disk. */
  adopt (replica: ReplicaModel): void {
    this.drop(replica.partition)
    this.replicas.set(replica.partition, replica)
    const { range } = replica
    replica.range = undefined
    this.data.hold(replica, range)
  }

  drop (partition: number): void {
    const replica = this.replicas.get(partition)
    if (replica !== undefined) this.data.hold(replica, undefined)
    this.replicas.delete(partition)
    this.#newest = undefined
  }
}
