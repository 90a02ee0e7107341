/**
 * The records of a node's history of changes (`src/node/watches/DESIGN.md`). A chunk of the history has two: a small
 * label, and its changes.
 */
import { DecodeError, toRevision } from '../../base/index.js'
import type { BucketRange, Revision } from '../../base/index.js'
import {
  bucketRangeFrom,
  readChangeSpan,
  readWatchedRanges,
  writeChangeSpan,
  writeWatchedRanges
} from '../../../protocols/kv/index.js'
import type { ChangeSpan, WatchedRange } from '../../../protocols/kv/index.js'
import { historyChangesKey, historyLabelKey, watchedKey } from './key-layout.js'
import { decodeWithChecksum, encodeInParts, encodeWithChecksum, required } from './record-codec.js'

/** Says what a chunk contains, so that a node need not read the changes when it starts. */
export interface HistoryLabel {
  /** The chunk's number. Newer chunks have higher ones. */
  readonly sequence: number
  /** `recoveryCountOf` of the node's map when the changes were applied. */
  readonly recoveryCount: number
  readonly range: BucketRange
  readonly after: Revision
  readonly upTo: Revision
  /** Size of the record with the changes. */
  readonly sizeBytes: number
}

export const encodeHistoryLabel = ({ sequence, recoveryCount, range, after, upTo, sizeBytes }: HistoryLabel): Buffer =>
  encodeWithChecksum(historyLabelKey(sequence), (writer) => {
    writer
      .uint(1, recoveryCount)
      .uint(2, range.first)
      .uint(3, range.last)
      .uint(4, after)
      .uint(5, upTo)
      .uint(6, sizeBytes)
  })

/** @throws {DecodeError}, like the other decoders in this file */
export function decodeHistoryLabel(sequence: number, record: Uint8Array): HistoryLabel {
  return decodeWithChecksum(historyLabelKey(sequence), record, (reader) => {
    const numbers = new Map<number, number>()
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field <= 6) numbers.set(field, reader.uint())
      else reader.skip()
    }
    const at = (field: number): number => required(numbers.get(field), `field ${field}`)
    if (at(4) >= at(5)) throw new DecodeError('the chunk covers no revision')
    return {
      sequence,
      recoveryCount: at(1),
      range: bucketRangeFrom(at(2), at(3)),
      after: toRevision(at(4)),
      upTo: toRevision(at(5)),
      sizeBytes: at(6)
    }
  })
}

/** Encodes the changes as several buffers, so that the disk can refer to large values where the Raft log has them. */
export const encodeHistoryChanges = (sequence: number, span: ChangeSpan): Uint8Array[] =>
  encodeInParts(historyChangesKey(sequence), (writer) => {
    writeChangeSpan(writer, span)
  })

export const decodeHistoryChanges = (sequence: number, record: Uint8Array): ChangeSpan =>
  decodeWithChecksum(historyChangesKey(sequence), record, readChangeSpan)

export const encodeWatched = (watched: readonly WatchedRange[]): Buffer =>
  encodeWithChecksum(watchedKey(), (writer) => {
    writeWatchedRanges(writer, watched)
  })

export const decodeWatched = (record: Uint8Array): readonly WatchedRange[] =>
  decodeWithChecksum(watchedKey(), record, readWatchedRanges)
