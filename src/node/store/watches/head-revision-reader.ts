import type { Bucket, KvErrorDetail, PartitionId } from '../../../base/index.ts'
import { partitionAt } from '../../../core/cluster-map/index.ts'
import type { ClusterMap } from '../../../../protocols/cluster/index.ts'
import type { QueryResult } from '../../../../protocols/kv/index.ts'
import type { Failed } from '../../../ports/index.ts'
import { Position, UNKNOWN } from './position.ts'
import type { BucketSet } from './position.ts'

/** The result of reading a partition's head: its buckets and its newest revision, or a failure. */
export type HeadResponse = Extract<QueryResult, { readonly kind: 'head' }> | Failed

export type HeadCallback = (head: Position | KvErrorDetail) => void

interface Round {
  readonly position: Position
  readonly callbacks: readonly HeadCallback[]
  /** For each bucket whose revision has been read: how many buckets its partition had at that time. */
  readonly widths: Map<Bucket, number>
  openCount: number
  failure?: KvErrorDetail
}

/**
 * Finds the current revisions of a watch's buckets, by a linearizable read in each partition. Several watches can share
 * a read, but a watch never uses a read that began before its own request.
 */
export class HeadRevisionReader {
  readonly #read: (bucket: Bucket, done: (response: HeadResponse) => void) => void
  /**
   * For each set of watched buckets, the reads in flight that fetch the newest revisions of its partitions. Watches
   * that arrive meanwhile wait for the next such group of reads.
   */
  readonly #rounds = new Map<BucketSet, Round>()
  readonly #waiting = new Map<BucketSet, HeadCallback[]>()
  #isDue = false

  /** @param read reads the newest revision of a bucket's partition, and calls back in a later turn */
  constructor(read: (bucket: Bucket, done: (response: HeadResponse) => void) => void) {
    this.#read = read
  }

  request(scope: BucketSet, done: HeadCallback): void {
    this.#waiting.getOrInsert(scope, []).push(done)
    this.#isDue = true
  }

  /**
   * Requests the current revision from each partition for which a watch is waiting to learn it. To be called in every
   * turn.
   */
  send(map: ClusterMap): void {
    if (!this.#isDue) return
    this.#isDue = false
    for (const [scope, callbacks] of this.#waiting) {
      if (this.#rounds.has(scope)) continue
      this.#waiting.delete(scope)
      this.#rounds.set(scope, { position: new Position(scope), callbacks, widths: new Map(), openCount: 0 })
    }
    const reads = new Map<PartitionId, { readonly bucket: Bucket; readonly rounds: Round[] }>()
    for (const round of this.#rounds.values()) {
      if (round.openCount > 0) continue
      for (const bucket of round.position.scope.buckets) {
        if (round.position.at(bucket) !== UNKNOWN) continue
        const { id } = partitionAt(map, bucket)
        const read = reads.get(id) ?? reads.getOrInsert(id, { bucket, rounds: [] })
        if (read.rounds.at(-1) === round) continue
        read.rounds.push(round)
        round.openCount++
      }
    }
    for (const { bucket, rounds } of reads.values())
      this.#read(bucket, (response) => {
        for (const round of rounds) this.#onResponse(round, response)
      })
  }

  /**
   * Records the newest revision that a partition reported, as the watch's start position in that partition's buckets.
   * During a split or merge, two responses may cover the same bucket. Both are recent enough, and the one that covers
   * more buckets wins. Otherwise the watch could start before a database clear in some buckets and after it in others,
   * and replaying the clear would make its client drop newer keys.
   */
  #onResponse(round: Round, response: HeadResponse): void {
    const { position, widths } = round
    const { scope } = position
    if (response.kind === 'failed') round.failure ??= response.detail
    else {
      const width = response.range.last - response.range.first + 1
      const buckets = scope.buckets.slice(
        scope.indexFrom(response.range.first),
        scope.indexFrom(response.range.last + 1)
      )
      const won = buckets.filter((bucket) => width >= (widths.get(bucket) ?? 0))
      for (const bucket of won) widths.set(bucket, width)
      if (won.length === buckets.length) position.setRange(response.range, response.revision)
      else for (const bucket of won) position.set(bucket, response.revision)
    }
    if (--round.openCount > 0) return
    this.#isDue = true
    // A bucket's revision is still unknown if its partition has split and the cluster map does not show that yet. Do
    // not finish then: the next `send` queries the missing revision.
    if (round.failure === undefined && scope.buckets.some((bucket) => position.at(bucket) === UNKNOWN)) return
    this.#rounds.delete(scope)
    for (const done of round.callbacks) done(round.failure ?? position)
  }
}
