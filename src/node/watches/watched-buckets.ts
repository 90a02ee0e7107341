import { BUCKET_COUNT, toBucket } from '../../base/index.js'
import type { BucketRange, PeerId } from '../../base/index.js'
import { encodeWatched, watchedKey } from '../../core/disk-format/index.js'
import type { WatchedRange } from '../../../protocols/kv/index.js'
import type { ClusterContext } from '../peers/cluster-context.js'

/** For how many ms a partition's history is kept and continued after its last watch. */
const KEPT_MS = 3_600_000
/**
 * The interval in ms at which a watch renews the retention of its history, each time for `KEPT_MS` plus this interval.
 * The remaining retention times are persisted at the same interval.
 */
const RENEW_EVERY_MS = 60_000

/**
 * Knows the buckets whose history has to be kept, and for how long. All connected nodes are told, whether they have
 * replicas of these buckets or not. So a replica that is moved or split off keeps history from its first entry on.
 */
export class WatchedBuckets {
  readonly #node: ClusterContext
  /** By bucket: the time until which it counts as watched, or -Infinity. */
  readonly #untilMs = new Float64Array(BUCKET_COUNT).fill(-Infinity)
  #isAnyWatched = false
  #storeAtMs = Infinity
  /**
   * Whether a watch of this node has extended the time for which history is kept, and the peers have not been told yet.
   */
  #needsBroadcast = false
  /** Peers that get the next broadcast of watched buckets even if they have to be dialled first. */
  readonly #dialled = new Set<PeerId>()

  /**
   * @param stored for how much longer the history of each bucket range has to be kept, as saved by the previous
   * process. Downtime is not deducted
   */
  constructor(node: ClusterContext, stored: readonly WatchedRange[], nowMs: number) {
    this.#node = node
    this.merge(stored, nowMs)
  }

  get isEmpty(): boolean {
    return !this.#isAnyWatched
  }

  /** Whether any of these buckets is watched. */
  has({ first, last }: BucketRange): boolean {
    if (!this.#isAnyWatched) return false
    for (let bucket: number = first; bucket <= last; bucket++) if (this.#untilMs[bucket] !== -Infinity) return true
    return false
  }

  /** Renews the history retention of these buckets. @returns whether it was extended */
  renew(range: BucketRange, nowMs: number): boolean {
    for (let bucket: number = range.first; bucket <= range.last; bucket++) {
      if (this.#untilMs[bucket]! >= nowMs + KEPT_MS) continue
      this.merge([{ range, forMs: KEPT_MS + RENEW_EVERY_MS }], nowMs)
      return true
    }
    return false
  }

  /**
   * Makes the next `tick` send the watched buckets to all connected peers, and to `replicas` even if they have to be
   * dialled.
   */
  broadcast(replicas: readonly PeerId[]): void {
    this.#needsBroadcast = true
    for (const peer of replicas) this.#dialled.add(peer)
  }

  /** Merges the watched ranges that another node has reported. */
  merge(watched: readonly WatchedRange[], nowMs: number): void {
    for (const { range, forMs } of watched) {
      const untilMs = nowMs + Math.min(forMs, KEPT_MS + RENEW_EVERY_MS)
      for (let bucket: number = range.first; bucket <= range.last; bucket++) {
        const beforeMs = this.#untilMs[bucket]!
        // Store a newly watched bucket at once, so that entries that are replayed after a crash are recorded in its
        // history too.
        if (beforeMs === -Infinity) this.#storeAtMs = nowMs
        if (beforeMs < untilMs) this.#untilMs[bucket] = untilMs
      }
      this.#isAnyWatched = true
    }
  }

  /** Sends a peer the buckets whose history has to be kept, and for how long. */
  send(peer: PeerId, nowMs: number): void {
    if (this.#isAnyWatched) this.#node.outbox.kv(peer, { kind: 'keep-history', watched: this.#ranges(nowMs) })
  }

  get nextDeadlineMs(): number {
    return this.#needsBroadcast ? 0 : this.#storeAtMs
  }

  /**
   * Broadcasts and stores the watched buckets when that is due, and ends expired retentions.
   * @returns whether some buckets have ceased to be watched
   */
  tick(nowMs: number): boolean {
    const { commit, cluster, outbox } = this.#node
    if (this.#needsBroadcast) {
      const watched = this.#ranges(nowMs)
      for (const peer of new Set([
        ...cluster.connectedPeers.filter((each) => cluster.isAccepted(each)),
        ...this.#dialled
      ]))
        outbox.kv(peer, { kind: 'keep-history', watched })
      this.#dialled.clear()
      this.#needsBroadcast = false
    }
    if (nowMs < this.#storeAtMs) return false
    const hasEnded = this.#untilMs.some((untilMs) => untilMs !== -Infinity && untilMs <= nowMs)
    if (hasEnded)
      this.#untilMs.forEach((untilMs, bucket) => {
        if (untilMs <= nowMs) this.#untilMs[bucket] = -Infinity
      })
    const watched = this.#ranges(nowMs)
    this.#isAnyWatched = watched.length > 0
    this.#storeAtMs = this.#isAnyWatched ? nowMs + RENEW_EVERY_MS : Infinity
    if (this.#isAnyWatched) commit.put(watchedKey(), encodeWatched(watched))
    else commit.delete(watchedKey())
    return hasEnded
  }

  #ranges(nowMs: number): WatchedRange[] {
    const watched: WatchedRange[] = []
    for (let first = 0, last = 0; first < BUCKET_COUNT; first = ++last) {
      const untilMs = this.#untilMs[first]!
      while (this.#untilMs[last + 1] === untilMs) last++
      if (untilMs > nowMs)
        watched.push({ range: { first: toBucket(first), last: toBucket(last) }, forMs: Math.ceil(untilMs - nowMs) })
    }
    return watched
  }
}
