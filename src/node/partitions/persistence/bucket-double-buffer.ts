import { assert } from '../../../base/index.ts'
import type { Bucket, BucketRange, PartitionId, Slice } from '../../../base/index.ts'
import {
  bucketOfDataKey,
  dataKey,
  dataKeyOn,
  dataRange,
  draftKey,
  encodeDraft,
  encodeSides,
  isDataKey,
  sideRuns,
  sidesKey
} from '../../../core/disk-format/index.ts'
import type { Sides } from '../../../core/disk-format/index.ts'
import type { ClearedRange, DiskUse, Effects } from '../../../ports/index.ts'
import type { BootState } from './boot.ts'
import type { GroupCommit } from './group-commit.ts'
import { indexRanges } from './key-index.ts'
import { dataRanges } from './state-ranges.ts'

/** The parts of the node that `BucketDoubleBuffer` works with. */
export interface BucketSidesParts {
  readonly commit: GroupCommit
  readonly effects: Effects
}

/**
 * Tracks where the data of each hash bucket is on this disk. A bucket has two storage areas, called sides. The active
 * side holds its data, and the other side is usually empty. A snapshot that will replace the data is first written to
 * the other side, as a **draft**. Meanwhile, the old data remains usable. Once the draft is complete, one atomic disk
 * batch makes its side the active one, and then the old data is deleted. After a crash, the next process empties the
 * inactive side.
 */
export class BucketDoubleBuffer {
  readonly #parts: BucketSidesParts
  readonly #now: boolean[]
  /**
   * For each partition with a draft, the buckets that the draft covers. These buckets may have data in both of their
   * sides.
   */
  readonly #drafts: Map<PartitionId, BucketRange>
  /** Callbacks to run the next time that a draft has been deleted. */
  #waiting: Array<() => void> = []

  constructor(parts: BucketSidesParts, { sides, drafts }: Pick<BootState, 'sides' | 'drafts'>) {
    this.#parts = parts
    this.#now = [...sides]
    this.#drafts = new Map(drafts)
    for (const partition of drafts.keys()) this.#clear(partition, 0)
  }

  /** For each bucket, which of its two sides currently holds its data. */
  get now(): Sides {
    return this.#now
  }

  /** The key under which a client's key is stored on disk, in the bucket's active side. */
  dataKey(bucket: Bucket, key: Uint8Array): Buffer {
    return dataKey(bucket, key, this.#now[bucket])
  }

  /**
   * The storage key for a record of a snapshot. The key is on the inactive side if `isDraft` is true, and otherwise on
   * the active side.
   */
  keyOf(record: Uint8Array, isDraft: boolean): Uint8Array {
    return dataKeyOn((this.#now[bucketOfDataKey(record)] === true) !== isDraft, record)
  }

  /** Whether the inactive side of these buckets is empty, so that a snapshot can be staged there. */
  isFree({ first, last }: BucketRange): boolean {
    return [...this.#drafts.values()].every((range) => range.first > last || range.last < first)
  }

  /** Calls back once, the next time that a draft has been deleted. */
  afterNextDeletion(callback: () => void): void {
    this.#waiting.push(callback)
  }

  /**
   * Begins to stage an incoming snapshot for these buckets. Each bucket has two storage areas on disk, and the snapshot
   * is written to the one that does not hold the current data. That area must be empty.
   */
  begin(partition: PartitionId, range: BucketRange): void {
    assert(this.isFree(range) && !this.#drafts.has(partition), 'a draft begins on an empty side')
    this.#drafts.set(partition, range)
    this.#parts.commit.put(draftKey(partition), encodeDraft(partition, { range, isReplaced: false }))
  }

  /**
   * In the next disk batch, replaces the data of these buckets with the draft. Then deletes the old data. The draft
   * must be durable.
   * @param kept buckets whose data is not replaced, because they belong to other partitions now
   */
  replace(partition: PartitionId, { first, last }: BucketRange, kept: readonly BucketRange[]): void {
    const range = this.#drafts.get(partition)
    assert(
      range !== undefined && range.first <= first && range.last >= last,
      'a draft must cover the buckets to replace'
    )
    for (let bucket: number = first; bucket <= last; bucket++) {
      if (!kept.some((each) => bucket >= each.first && bucket <= each.last))
        this.#now[bucket] = this.#now[bucket] !== true
    }
    const { commit } = this.#parts
    if (this.#now.includes(true)) commit.put(sidesKey(), encodeSides(this.#now))
    else commit.delete(sidesKey())
    commit.put(draftKey(partition), encodeDraft(partition, { range, isReplaced: true }))
    this.drop(partition)
  }

  /**
   * Deletes the inactive copy of the partition's buckets. Each bucket has two storage areas, and the inactive one holds
   * an abandoned snapshot, or the data that a snapshot has replaced.
   */
  drop(partition: PartitionId): void {
    // Flush the current disk batch before deleting. That batch may still add records of the abandoned snapshot, or
    // change which of the buckets' two storage areas is active.
    this.#parts.commit.afterUrgentFlush(() => {
      this.#clear(partition, 0)
    })
  }

  /**
   * Called when the key range with the index `at` has been deleted from the inactive side of the partition's buckets.
   * Deletes the next range, if there is one.
   */
  rangeCleared(partition: PartitionId, at: number): void {
    this.#clear(partition, at + 1)
  }

  #clear(partition: PartitionId, at: number): void {
    const { effects, commit } = this.#parts
    const range = this.#others(partition)[at]
    if (range === undefined) {
      this.#drafts.delete(partition)
      commit.delete(draftKey(partition))
      const waiting = this.#waiting
      this.#waiting = []
      for (const callback of waiting) callback()
      return
    }
    effects.emit({
      kind: 'clear-range',
      range,
      completion: { kind: 'draft-range-cleared', partition, at },
      isAwaited: () => this.#waiting.length > 0
    })
  }

  /**
   * The disk key ranges of the inactive side of the partition's buckets, where an incoming snapshot is staged. Empty if
   * the partition has no draft.
   */
  #others(partition: PartitionId): readonly ClearedRange[] {
    const range = this.#drafts.get(partition)
    const sides = this.#now.map((isBack) => !isBack)
    return range === undefined ? [] : [...dataRanges(range, sides), ...indexRanges(range, sides)]
  }

  /**
   * The disk key ranges that store a partition's buckets. The partition's `sizeBytes` is divided among the ranges in
   * proportion to their key counts.
   */
  usesOf({ range, keyCounts }: Slice, sizeBytes: number): readonly DiskUse[] {
    const countOf = (first: number, last: number): number =>
      keyCounts.slice(first - range.first, last + 1 - range.first).reduce((sum, count) => sum + count, 0)
    const keyCount = countOf(range.first, range.last)
    return sideRuns(range, this.#now).map((run) => ({
      ...dataRange(run, run.isBack),
      neededBytes: keyCount === 0 ? sizeBytes : (sizeBytes * countOf(run.first, run.last)) / keyCount
    }))
  }

  /** The key ranges in which drafts are being written or deleted. */
  get drafts(): readonly DiskUse[] {
    return [...this.#drafts.keys()]
      .flatMap((partition) => this.#others(partition))
      .filter(({ from }) => isDataKey(from))
      .map((range) => ({ ...range, neededBytes: Infinity }))
  }
}
