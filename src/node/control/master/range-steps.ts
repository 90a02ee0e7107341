import { assert } from '../../../base/index.ts'
import type { MemberId, PartitionId, Slice } from '../../../base/index.ts'
import { partitionAt, partitionById } from '../../../core/cluster-map/index.ts'
import type { ClusterMap } from '../../../../protocols/cluster/index.ts'
import type { SliceCommand } from '../../../../protocols/kv/index.ts'

export interface RangeView {
  readonly self: MemberId
  readonly partition: PartitionId
  /** The partition's buckets as of the last log entry that this node has applied. */
  readonly slice: Slice
  readonly map: ClusterMap
}

/**
 * The next log entry that brings a partition closer to the buckets that the map assigns to it. Returns undefined if
 * there is nothing to do, or if the master of another partition has to act first.
 *
 * A master does nothing while its map is older than the map that caused the partition's last change (`slice.mapEpoch`).
 * Otherwise it could repeat changes that were made long ago.
 */
export function nextSliceCommand({ self, partition, slice, map }: RangeView): SliceCommand | undefined {
  const { range, sealed, mapEpoch: followed } = slice
  const placed = partitionById(map, partition)
  const { epoch: mapEpoch } = map
  if (placed === undefined || (followed !== undefined && mapEpoch < followed)) return undefined
  if (sealed !== undefined)
    return placed.merge?.epoch === sealed ? undefined : { kind: 'unseal', mapEpoch, seal: sealed }
  if (placed.merge !== undefined)
    return placed.merge.sealedAt === undefined ? { kind: 'seal', mapEpoch, seal: placed.merge.epoch } : undefined
  const neighbour = map.partitions[placed.position + 1]
  const merge = neighbour?.merge?.sealedAt === undefined ? undefined : neighbour.merge
  const last = merge === undefined || neighbour === undefined ? placed.range.last : neighbour.range.last
  if (range.last > last) {
    // This replica has more buckets than the cluster map assigns to its partition, and the extra ones may belong to
    // several other partitions. They are split off one partition at a time, rightmost first.
    const right = partitionAt(map, range.last)
    assert(
      right.id !== partition,
      'if a partition has to split, the map must assign its last bucket to a different partition'
    )
    return { kind: 'split', mapEpoch, at: right.range.first, right: right.id, master: self }
  }
  if (range.last === last || merge?.sealedAt === undefined || neighbour === undefined) return undefined
  return { kind: 'absorb', mapEpoch, right: neighbour.id, seal: merge.epoch, last, ...merge.sealedAt }
}
