import { DecodeError, KIB } from '../../../base/index.ts'
import type { Bucket, BucketRange, PartitionId, Revision } from '../../../base/index.ts'
import {
  decodeHistoryChanges,
  encodeHistoryChanges,
  encodeHistoryLabel,
  historyChangesKey,
  historyChangesRange,
  historyLabelKey
} from '../../../core/disk-format/index.ts'
import type { HistoryLabel } from '../../../core/disk-format/index.ts'
import { changeBytes, spanBytes, VALUE_SIZE_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import type { Change, ChangeSpan } from '../../../../protocols/kv/index.ts'
import { DiskError } from '../../../ports/index.ts'
import type { DiskUse } from '../../../ports/index.ts'
import type { StoreContext } from '../context.ts'
import type { WatchHistoryLoader } from '../../partitions/index.ts'
import { hasBucket, isSameRange } from './ranges.ts'

/**
 * The history of key changes is stored in chunks, and a chunk is closed once its changes have this many bytes. A
 * response to another node's request for changes is not extended beyond this size either. Decoding that much takes
 * about 1 ms.
 */
const CHUNK_BYTES = 256 * KIB
/**
 * The change history is stored in chunks, and each chunk counts as at least this many bytes of the history's size
 * limit. That limits the number of chunks (65,536 with the default `historyBytes`), because metadata about each one
 * stays in memory.
 */
const CHUNK_BYTES_MIN = 4 * KIB
/**
 * The most bytes of previous (overwritten) values that are recorded for one revision, so that its changes fit in a
 * frame. A write has at most 8 MiB itself, but could overwrite far more.
 */
const PREVIOUS_BYTES_MAX = VALUE_SIZE_BYTES_MAX
/**
 * At most this many chunks (disk records) of the change history are deleted in one turn. Deleting that many takes a few
 * ms.
 */
const DELETIONS_MAX = 1024

/** The newest changes of one partition, which are not on the disk yet. */
interface OpenChunk {
  readonly range: BucketRange
  readonly after: Revision
  upTo: Revision
  readonly changes: Change[]
  bytes: number
}

interface Chunk extends HistoryLabel {
  /**
   * The encoded key changes of this chunk of the history, as a list of buffers. Only set until they are on the disk.
   */
  record?: readonly Uint8Array[] | undefined
}

/**
 * Stores the key changes that this node's replicas have applied, so that watches can read past changes. They are kept
 * as a list of chunks (`ChangeSpan`), which stay valid whatever happens to the replica afterwards. Chunks may overlap
 * or leave gaps, so splits, snapshots, moves and restarts need no special handling. Only a quorum-loss recovery
 * invalidates them.
 */
export class ChangeHistory {
  readonly #node: StoreContext
  readonly #bytesMax: number
  /**
   * The most bytes of history that may be only in memory, not on the disk yet. While the disk is short of free space,
   * no history is written, so this then limits the whole history.
   */
  readonly #memoryBytesMax: number
  readonly #open = new Map<PartitionId, OpenChunk>()
  #openBytes = 0
  /** The chunks in which the history of key changes is stored, oldest first. */
  #chunks: Chunk[]
  #bytes: number
  #nextSequence: number
  #recoveryCount: number
  /** The sequence numbers of the change history's chunks that are still to be deleted from the disk. */
  readonly #obsolete: number[]

  constructor(node: StoreContext, boot: WatchHistoryLoader) {
    const { tuning } = node.options
    const [labels, damaged] = [boot.labels.splice(0), boot.damaged.splice(0)]
    this.#node = node
    this.#bytesMax = tuning.historyBytes
    this.#memoryBytesMax = tuning.historyMemoryBytesMax
    this.#chunks = labels
    this.#obsolete = damaged
    this.#bytes = labels.reduce((bytes, label) => bytes + chargedBytes(label), 0)
    this.#nextSequence = Math.max(labels.at(-1)?.sequence ?? 0, damaged.at(-1) ?? 0) + 1
    this.#recoveryCount = labels.at(-1)?.recoveryCount ?? 0
    this.keepOnly(({ recoveryCount }) => recoveryCount === this.#recoveryCount)
  }

  get diskUse(): DiskUse {
    return {
      ...historyChangesRange(),
      neededBytes: this.#chunks.reduce((bytes, { sizeBytes }) => bytes + sizeBytes, 0)
    }
  }

  /**
   * Drops the whole history if `recoveryCount` has changed. A quorum-loss recovery may have lost changes, whose
   * revisions will then be used again.
   */
  follow(recoveryCount: number): void {
    if (recoveryCount === this.#recoveryCount) return
    this.#recoveryCount = recoveryCount
    this.#open.clear()
    this.#openBytes = 0
    this.keepOnly(() => false)
  }

  /** Adds the key changes that a partition's replica has just applied to the history. */
  add(partition: PartitionId, { range, after, upTo, changes }: ChangeSpan): void {
    let open = this.#open.get(partition)
    if (open === undefined || open.upTo !== after || !isSameRange(open.range, range))
      open = this.#begin(partition, range, after)
    let previousBytes = 0
    for (let change of changes) {
      if (change.revision !== open.upTo) {
        if (open.bytes >= CHUNK_BYTES) open = this.#begin(partition, range, open.upTo)
        open.upTo = change.revision
        previousBytes = 0
      }
      if (typeof change.previous === 'object') {
        if (previousBytes + change.previous.length <= PREVIOUS_BYTES_MAX) previousBytes += change.previous.length
        else change = { ...change, previous: 'omitted' }
      }
      const bytes = changeBytes(change)
      open.changes.push(change)
      open.bytes += bytes
      this.#openBytes += bytes
    }
    open.upTo = upTo
    if (this.#openBytes > this.#memoryBytesMax) this.closeAll()
  }

  #begin(partition: PartitionId, range: BucketRange, after: Revision): OpenChunk {
    this.close(partition)
    const open = { range, after, upTo: after, changes: [], bytes: 0 }
    this.#open.set(partition, open)
    return open
  }

  /**
   * Adds a partition's newest key changes, so far only in memory, to the next disk batch. Has to be called when the
   * partition's state is stored, since a restart will then no longer replay the log entries that made those changes.
   */
  close(partition: PartitionId): void {
    const open = this.#open.get(partition)
    if (open === undefined) return
    this.#open.delete(partition)
    this.#openBytes -= open.bytes
    if (open.upTo === open.after) return
    const { commit } = this.#node
    const sequence = this.#nextSequence++
    const record = encodeHistoryChanges(sequence, open)
    const sizeBytes = record.reduce((sum, { length }) => sum + length, 0)
    const { range, after, upTo } = open
    const chunk: Chunk = { sequence, recoveryCount: this.#recoveryCount, range, after, upTo, sizeBytes, record }
    this.#chunks.push(chunk)
    this.#bytes += chargedBytes(chunk)
    if (commit.freeSpace !== 'ample') {
      chunk.record = [Buffer.concat(record)] // copy: the parts would keep entire log entries in memory
      return
    }
    commit.putParts(historyChangesKey(sequence), record)
    commit.put(historyLabelKey(sequence), encodeHistoryLabel(chunk))
    commit.afterNextFlush(() => {
      chunk.record = undefined
    })
  }

  closeAll(): void {
    for (const partition of this.#open.keys()) this.close(partition)
  }

  keepOnly(isKept: (label: HistoryLabel) => boolean): void {
    this.#chunks = this.#chunks.filter((chunk) => isKept(chunk) || this.#drop(chunk))
  }

  #drop(chunk: Chunk): false {
    this.#bytes -= chargedBytes(chunk)
    this.#obsolete.push(chunk.sequence)
    return false
  }

  /** Whether old chunks of the change history are still waiting to be deleted by `trim`. */
  get isTrimming(): boolean {
    return this.#obsolete.length > 0
  }

  /**
   * Deletes the oldest chunks of the change history while it is too large. The newest chunk always stays, for the
   * watches that are about to request it.
   */
  trim(): void {
    const { commit } = this.#node
    if (this.#chunks.length > 1) {
      const bytesMax =
        this.#bytes > this.#memoryBytesMax && commit.freeSpace !== 'ample'
          ? Math.min(this.#memoryBytesMax, this.#bytesMax)
          : this.#bytesMax
      while (this.#bytes > bytesMax && this.#chunks.length > 1) this.#drop(this.#chunks.shift()!)
    }
    if (this.#obsolete.length === 0) return
    for (const sequence of this.#obsolete.splice(-DELETIONS_MAX)) {
      commit.delete(historyLabelKey(sequence))
      commit.delete(historyChangesKey(sequence))
    }
  }

  /**
   * The next changes of a bucket's partition after a revision, about `CHUNK_BYTES` at most. Undefined if the history
   * does not have them.
   */
  read(bucket: Bucket, after: Revision): ChangeSpan | undefined {
    const follows = (chunk: Pick<ChangeSpan, 'range' | 'after' | 'upTo'>): boolean =>
      chunk.after <= after && after < chunk.upTo && hasBucket(chunk.range, bucket)
    for (const open of this.#open.values()) if (follows(open)) return rest(open, after)
    for (;;) {
      const at = this.#chunks.findLastIndex(follows)
      if (at < 0) return undefined
      const span = this.#load(this.#chunks[at]!)
      if (span !== undefined) return this.#extend(rest(span, after), at + 1)
    }
  }

  /**
   * Appends to `span` (a sequence of changes in some buckets) the stored chunks of history that directly follow it,
   * searching from `#chunks[from]`. This saves a watch a round trip for each small chunk.
   */
  #extend(span: ChangeSpan, from: number): ChangeSpan {
    const changes = [...span.changes]
    let { upTo } = span
    let bytes = spanBytes(span)
    for (let at = from; at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!
      if (chunk.after !== upTo || !isSameRange(chunk.range, span.range)) continue
      bytes += chargedBytes(chunk)
      const next = bytes > CHUNK_BYTES ? undefined : this.#load(chunk)
      if (next === undefined) break
      for (const change of next.changes) changes.push(change)
      upTo = next.upTo
    }
    return { ...span, upTo, changes }
  }

  /**
   * Deletes an unreadable chunk of the stored history of key changes. Watches that need those changes get them from
   * another node.
   */
  dropChunk(sequence: number, reason: string): void {
    this.#node.log.warn('a part of the history for watches cannot be read, and is dropped', { sequence, reason })
    this.keepOnly((chunk) => chunk.sequence !== sequence)
  }

  /** Loads one chunk of the change history. If it is unreadable, deletes it and returns undefined. */
  #load(chunk: Chunk): ChangeSpan | undefined {
    try {
      const record =
        chunk.record === undefined
          ? this.#node.disk.get(historyChangesKey(chunk.sequence))
          : Buffer.concat(chunk.record)
      if (record === undefined) throw new DecodeError('its changes are missing')
      return decodeHistoryChanges(chunk.sequence, record)
    } catch (error) {
      if (!(error instanceof DecodeError) && !(error instanceof DiskError)) throw error
      this.dropChunk(chunk.sequence, error.message)
      return undefined
    }
  }
}

const chargedBytes = ({ sizeBytes }: HistoryLabel): number => Math.max(CHUNK_BYTES_MIN, sizeBytes)

/** Returns a copy of a list of key changes (a `ChangeSpan`) with only the changes after the revision `after`. */
function rest({ range, upTo, changes }: ChangeSpan, after: Revision): ChangeSpan {
  return { range, after, upTo, changes: changes.slice(changes.findLastIndex(({ revision }) => revision <= after) + 1) }
}
