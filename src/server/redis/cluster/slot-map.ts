/** How the cluster is presented to Redis Cluster clients (`../CLUSTER.md`). */
import { createHash } from 'node:crypto'
import { BUCKET_COUNT, memoize } from '../../../base/index.ts'
import type { BucketRange } from '../../../base/index.ts'
import type { MapReport, MemberReport, PartitionReport } from '../../../ports/index.ts'
import type { RedisNode } from '../options.ts'
import { SlotHistory } from './slot-history.ts'

export const SLOT_COUNT = 16_384
export const SLOTS_PER_BUCKET = SLOT_COUNT / BUCKET_COUNT
/** How long a map is used, in ms. A node that has lost a partition forwards its commands meanwhile. */
const FRESH_MS = 100

/** A running member with a cluster port. */
export interface ClusterNode {
  /** 40 hex digits, derived from the peer id. */
  readonly id: string
  readonly name: string
  /** A name, or an IP address without brackets. */
  readonly host: string
  readonly port: number
  readonly isSelf: boolean
}

/** A node that is announced as a master, with its buckets and the nodes that are announced as its replicas. */
export interface Shard {
  readonly master: ClusterNode
  readonly ranges: BucketRange[]
  readonly replicas: ClusterNode[]
}

export interface SlotMap {
  readonly epoch: number
  /** Every node is in exactly one. Together they have all buckets, unless this node is still starting. */
  readonly shards: readonly Shard[]
  readonly ownBuckets: readonly BucketRange[]
  /** For each bucket, its master if that is another listed node. */
  readonly redirections: ReadonlyArray<ClusterNode | undefined>
}

/**
 * The nodes to list, by name. Other nodes do not know a member without replicas, so it lists itself last. A member with
 * this node's own address is left out: a client that is sent there may come back here.
 */
const listedNodes = memoize((members: readonly MemberReport[]): ClusterNode[] => {
  const ownAddress = members.find(({ self }) => self)?.redisCluster
  return members
    .filter(({ self, redisCluster }) => self || redisCluster !== ownAddress)
    .filter(({ self, memberId, health, isDown }) => self || (memberId !== undefined && health === 'alive' && !isDown))
    .sort((a, b) => Number(a.memberId === undefined) - Number(b.memberId === undefined) || (a.name < b.name ? -1 : 1))
    .flatMap(({ name, peer, redisCluster = '', self: isSelf }) => {
      const [, host, port] = /^rediss?:\/\/\[?(.+?)]?:(\d+)$/.exec(redisCluster) ?? []
      const id = createHash('sha1').update(peer).digest('hex')
      return host === undefined ? [] : { id, name, host, port: Number(port), isSelf }
    })
})

/** @param map may be older than `reports`, because it is the stored one */
function buildSlotMap(
  members: readonly MemberReport[],
  map: MapReport | undefined,
  reports: readonly PartitionReport[]
): SlotMap {
  const nodes = listedNodes(members)
  const byName = new Map<string | undefined, ClusterNode>(nodes.map((node) => [node.name, node]))
  const shards = new Map<ClusterNode, Shard>()
  const redirections = new Array<ClusterNode | undefined>(BUCKET_COUNT)
  const shardsOfSlaves = new Map<string, Shard>()
  const byId = new Map<number, PartitionReport>(reports.map((report) => [report.id, report]))
  const all = [{ id: 0, buckets: { first: 0, last: BUCKET_COUNT - 1 } }]
  for (const { id, buckets } of nodes.length === 0 ? [] : (map?.partitions ?? all)) {
    const { master: name, slaves = [] } = byId.get(id) ?? {}
    // Clients cannot start while a slot has no node, so another stands in for a missing master, and forwards.
    const master = byName.get(name) ?? slaves.flatMap((slave) => byName.get(slave) ?? [])[0] ?? nodes[0]!
    const shard = shards.getOrInsert(master, { master, ranges: [], replicas: [] })
    const first = shard.ranges.at(-1)?.last === buckets.first - 1 ? shard.ranges.pop()!.first : buckets.first
    shard.ranges.push({ first, last: buckets.last } as BucketRange)
    if (master.name === name && !master.isSelf) redirections.fill(master, buckets.first, buckets.last + 1)
    for (const slave of slaves) shardsOfSlaves.getOrInsert(slave, shard)
  }
  const listed = [...shards.values()]
  for (const node of nodes) if (!shards.has(node)) (shardsOfSlaves.get(node.name) ?? listed[0]!).replicas.push(node)
  const ownBuckets = listed.find(({ master }) => master.isSelf)?.ranges ?? []
  return { epoch: map?.epoch ?? 0, shards: listed, ownBuckets, redirections }
}

export class SlotMapCache {
  readonly history = new SlotHistory()
  readonly #node: RedisNode
  #members: readonly MemberReport[] = []
  #membersAtMs = -Infinity
  #map: SlotMap | undefined

  constructor(node: RedisNode) {
    this.#node = node
  }

  /** @param ageMsMax how old the map's masters may be */
  get(nowMs = performance.now(), ageMsMax = FRESH_MS): SlotMap {
    if (this.#map !== undefined && nowMs - this.history.atMs <= ageMsMax) return this.#map
    if (nowMs - this.#membersAtMs > FRESH_MS) [this.#members, this.#membersAtMs] = [this.#node.members(), nowMs]
    this.#map = buildSlotMap(this.#members, this.#node.map(), this.#node.partitions())
    this.history.record(this.#map.shards, performance.now())
    return this.#map
  }
}
