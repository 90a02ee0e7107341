import { BUCKET_COUNT, toBucket, toRevision } from '../../../base/index.ts'
import type { Bucket, BucketRange, KvErrorDetail } from '../../../base/index.ts'
import { partitionAt } from '../../../core/cluster-map/index.ts'
import type { ClusterMap } from '../../../../protocols/cluster/index.ts'
import type { ChangeSpan } from '../../../../protocols/kv/index.ts'
import { EVERY_BUCKET, Position, UNKNOWN } from './position.ts'
import type { BucketSet } from './position.ts'
import type { ChangeHistoryPull, PullResult, ChangeHistoryClient } from './change-history-client.ts'
import { contains, rangeOf } from './ranges.ts'
import { TargetIndex } from './targets.ts'
import type { Watch } from './watch.ts'
import { addCount } from './counts.ts'

/**
 * A range of buckets whose changes the live feed fetches with one request (`pull`), because they are believed to be one
 * partition.
 */
interface Lane {
  readonly range: BucketRange
  pull: ChangeHistoryPull | undefined
}

/**
 * Receives the events of the live feed, the stream of current key changes that this node's up-to-date watches share.
 * `WatchManager` implements this interface.
 */
export interface LiveFeedOwner {
  /** Reports that the buckets in `range` are being watched, so that replicas keep the history of their changes. */
  markWatched(range: BucketRange): void
  /**
   * Called with the next key changes of some watched buckets. The callee has to deliver them to the watches, which
   * advances the feed's position.
   */
  onSpan(span: ChangeSpan): void
  /**
   * Called when the feed cannot deliver further changes for these buckets. The owner has to detach all watches of these
   * buckets from the feed.
   * @param detail the error, or undefined if the cause is that no node has the changes any more
   */
  onInterrupted(range: BucketRange, detail: KvErrorDetail | undefined): void
}

/**
 * Follows the newest key changes in all buckets that are watched on this node. It keeps one request for changes open
 * per partition, however many watches there are.
 */
export class LiveFeed {
  /**
   * For each bucket, the revision up to which this node has received the live changes. `UNKNOWN` for buckets without a
   * watch on this node.
   */
  readonly position = new Position(EVERY_BUCKET)
  /** The live watches (those that have caught up with the feed), indexed by their keys and prefixes. */
  readonly index = new TargetIndex<Watch>()
  readonly #pulls: ChangeHistoryClient
  readonly #owner: LiveFeedOwner
  readonly #watchCounts = new Map<BucketSet, number>()
  readonly #scopeCounts = new Uint32Array(BUCKET_COUNT)
  /** Their ranges are disjoint. */
  readonly #lanes = new Set<Lane>()
  #isPlanned = true

  constructor(pulls: ChangeHistoryClient, owner: LiveFeedOwner) {
    this.#pulls = pulls
    this.#owner = owner
  }

  /**
   * Adds the buckets of one more watch (`scope`) to those whose changes this feed fetches. For a bucket that was not
   * included yet, the feed starts at the revision given in `head`.
   */
  follow(scope: BucketSet, head: Position): void {
    if (addCount(this.#watchCounts, scope, 1) > 1) return
    for (const bucket of scope.buckets) if (this.#count(bucket, 1) === 1) this.position.set(bucket, head.at(bucket))
    this.#isPlanned = false
  }

  unfollow(scope: BucketSet): void {
    if (addCount(this.#watchCounts, scope, -1) > 0) return
    for (const bucket of scope.buckets) if (this.#count(bucket, -1) === 0) this.position.set(bucket, UNKNOWN)
  }

  #count(bucket: Bucket, by: 1 | -1): number {
    return (this.#scopeCounts[bucket] = this.#scopeCounts[bucket]! + by)
  }

  /**
   * The watched buckets whose changes cannot be fetched at the moment, because no replica with a live master responds.
   */
  get unavailable(): BucketRange[] {
    return [...this.#lanes].flatMap(({ pull }) =>
      pull === undefined || pull.unavailableSinceMs === Infinity ? [] : pull.wanted.range
    )
  }

  /** Abandons all requests for changes that are in flight. The next call of `plan` starts new ones. */
  restart(): void {
    for (const lane of this.#lanes) this.#close(lane)
    this.#isPlanned = false
  }

  /**
   * Makes sure that every watched bucket is in a lane: a bucket range for which the feed keeps one request for changes
   * open. To be called in every turn. A lane that has lost all its watches stays until its request completes, and
   * continues if a new watch has arrived by then.
   */
  plan(map: ClusterMap): void {
    if (this.#isPlanned) return
    this.#isPlanned = true
    const isInLane = new Uint8Array(BUCKET_COUNT)
    for (const lane of this.#lanes) {
      const lowest = this.position.lowest(lane.range)
      if (lowest !== undefined && this.position.at(lowest) < (lane.pull?.wanted.after ?? Infinity)) this.#close(lane)
      else isInLane.fill(1, lane.range.first, lane.range.last + 1)
    }
    for (let bucket = 0; bucket < BUCKET_COUNT; bucket++) {
      if (isInLane[bucket] === 1 || this.#scopeCounts[bucket] === 0) continue
      const { range } = partitionAt(map, toBucket(bucket))
      let first = bucket
      while (first > range.first && isInLane[first - 1] === 0) first--
      while (bucket < range.last && isInLane[bucket + 1] === 0) bucket++
      this.#open(first, bucket)
    }
  }

  #close(lane: Lane): void {
    if (lane.pull !== undefined) this.#pulls.cancel(lane.pull)
    this.#lanes.delete(lane)
  }

  /** Opens a lane for the buckets `first` to `last`, unless the range is empty or nobody watches it. */
  #open(first: number, last: number): void {
    if (first > last) return
    const lane: Lane = { range: rangeOf(first, last), pull: undefined }
    const bucket = this.position.lowest(lane.range)
    if (bucket === undefined) return
    this.#lanes.add(lane)
    this.#owner.markWatched(lane.range)
    this.#pull(lane, bucket, lane.range)
  }

  #pull(lane: Lane, bucket: Bucket, range: BucketRange): void {
    const after = toRevision(this.position.at(bucket))
    lane.pull = this.#pulls.start({ bucket, after, range }, (result) => {
      lane.pull = undefined
      if (result.kind === 'span') this.#onPulled(lane, result.span, range === lane.range)
      else this.#failed(lane, result, this.position.at(bucket) === after ? range : undefined)
    })
  }

  /**
   * Closes a lane (a bucket range with its own pull of changes) whose pull has failed.
   * @param range the buckets whose watches are interrupted; undefined if the failure no longer matters, because another
   * lane has brought the changes
   */
  #failed(lane: Lane, result: Exclude<PullResult, { readonly kind: 'span' }>, range: BucketRange | undefined): void {
    this.#close(lane)
    this.#isPlanned = false
    if (range !== undefined) this.#owner.onInterrupted(range, result.kind === 'gone' ? undefined : result.detail)
  }

  #onPulled(lane: Lane, span: ChangeSpan, isOwn: boolean): void {
    if (span.upTo > span.after) {
      // After a partition merge, earlier changes of one of the two former partitions may still be undelivered. Fetch
      // those first, or watchers would get the changes out of order.
      const laggingBucket = this.position.lowest(span.range)
      if (laggingBucket !== undefined && this.position.at(laggingBucket) < span.after) {
        this.#pull(lane, laggingBucket, rangeOf(laggingBucket, laggingBucket))
        return
      }
      this.#owner.onSpan(span)
    }
    this.#close(lane)
    if (isOwn) this.#rebuildLanes(lane.range, span.range)
    else this.#open(lane.range.first, lane.range.last)
  }

  /** After a split or merge, adjusts a lane to the partition's new bucket range. */
  #rebuildLanes(lane: BucketRange, partition: BucketRange): void {
    let [first, last] = [Math.max(lane.first, partition.first), Math.min(lane.last, partition.last)]
    for (const other of contains(lane, partition) ? [] : this.#lanes) {
      if (!contains(partition, other.range)) continue
      this.#close(other)
      first = Math.min(first, other.range.first)
      last = Math.max(last, other.range.last)
    }
    this.#open(lane.first, partition.first - 1)
    this.#open(first, last)
    this.#open(partition.last + 1, lane.last)
  }
}
