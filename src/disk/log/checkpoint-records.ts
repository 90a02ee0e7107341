/**
 * The log's own records in the database. Readers of the disk never see them, and writers must keep out of their ranges.
 */
import { keyText, Writer } from '../../base/index.ts'
import { decodeWithChecksum, encodeWithChecksum, KEY_PREFIX, withChecksum } from '../../core/disk-format/index.ts'
import { DiskError } from '../../ports/index.ts'
import type { Disk, DiskEntry, DiskOperation, KeyRange } from '../../ports/index.ts'
import { decodeOrCorrupt } from './errors.ts'
import type { OperationCursor } from './operations.ts'
import { coalesce, isExtent } from './reference.ts'
import type { Chunk, Extent, Position } from './reference.ts'

/** A position in the log before which every batch has been written to the database. */
export interface Checkpoint extends Position {
  readonly salt: number
}

/**
 * A key that refers to a segment file: its value, or a run of its pages, was written at `offset` of that segment.
 * `sizeBytes` counts the key and those bytes. The key may have been overwritten since.
 */
export interface Referrer {
  readonly key: Uint8Array
  readonly offset: number
  readonly sizeBytes: number
}

/** The changes of a checkpoint: the offsets of encoded operations, in the order in which they must be written. */
export interface Changes {
  readonly cursor: OperationCursor
  readonly starts: readonly number[]
  /** For some keys, by `keyText`, chunks that earlier checkpoints have put on the referrer lists. */
  readonly listed: ReadonlyMap<string, readonly Chunk[]>
}

const CHECKPOINT_KEY = Buffer.of(KEY_PREFIX.checkpoint)
/** The format version of the segment files, and of the checkpoint's records in the database. */
const FORMAT = 1

export const REFERRERS_RANGE: KeyRange = {
  from: Buffer.of(KEY_PREFIX.referrers),
  to: Buffer.of(KEY_PREFIX.referrers + 1)
}

export const isOwnKey = (key: Uint8Array): boolean =>
  key[0] === KEY_PREFIX.checkpoint || key[0] === KEY_PREFIX.referrers

export function putCheckpoint({ salt, segment, offset }: Checkpoint): DiskOperation {
  return {
    kind: 'put',
    key: CHECKPOINT_KEY,
    value: encodeWithChecksum(CHECKPOINT_KEY, (writer) => {
      writer.varint(FORMAT).varint(salt).varint(segment).varint(offset)
    })
  }
}

/** Reads the stored checkpoint. Returns undefined if the database is new. @throws {DiskError} */
export function readCheckpoint(database: Pick<Disk, 'get'>): Checkpoint | undefined {
  const record = database.get(CHECKPOINT_KEY)
  return (
    record &&
    decodeOrCorrupt(() =>
      decodeWithChecksum(CHECKPOINT_KEY, record, (reader) => {
        if (reader.varint() !== FORMAT)
          throw new DiskError(
            'read_failed',
            'another version of the program wrote this database, and this version cannot read its log. Start the version that ran here last'
          )
        return { salt: reader.varint(), segment: reader.varint(), offset: reader.varint() }
      })
    )
  )
}

function referrersKey(segment: number, checkpoint: Position = { segment: 0, offset: 0 }): Buffer {
  const key = Buffer.alloc(13, KEY_PREFIX.referrers)
  key.writeUInt32BE(segment, 1)
  key.writeUInt32BE(checkpoint.segment, 5)
  key.writeUInt32BE(checkpoint.offset, 9)
  return key
}

/** Extracts the segment number from the database key of a referrer list. */
export const segmentOfList = (key: Uint8Array): number => Buffer.from(key).readUInt32BE(1)

/**
 * The key range of the referrer lists of the segment files `first` to `last`, both included. A referrer list names the
 * keys whose values are stored in a segment.
 */
export const referrersRange = (first: number, last: number): KeyRange => ({
  from: referrersKey(first),
  to: referrersKey(last + 1)
})

/**
 * Yields the operations of a checkpoint: its `changes`, their referrer lists, and `others`. There is one list per log
 * segment: the changed keys whose values are stored in that segment.
 */
export function* withReferrers(
  { cursor, starts, listed }: Changes,
  checkpoint: Position,
  others: readonly DiskOperation[]
): Generator<DiskOperation> {
  const lists = new Map<number, Writer>()
  for (const start of starts) {
    const { operation, extents } = cursor.seek(start)
    const { key } = operation
    const before = extents.length > 0 && listed.size > 0 ? listed.get(keyText(key)) : undefined
    for (const { segment, offset, length } of coalesce(before === undefined ? extents : without(before, extents))) {
      if (!lists.has(segment)) lists.set(segment, new Writer())
      lists
        .get(segment)!
        .bytes(1, key)
        .varint(offset)
        .varint(key.length + length)
    }
    yield operation
  }
  for (const [segment, list] of lists) {
    const key = referrersKey(segment, checkpoint)
    yield { kind: 'put', key, value: withChecksum(key, list.finish()) }
  }
  yield* others
}

/** Drops the extents that a value has kept. Listed again, they would make their segments look more live than they are. */
function without(before: readonly Chunk[], extents: readonly Extent[]): Extent[] {
  const kept = before.filter(isExtent)
  return extents.filter(({ segment, offset }, at) => kept[at]?.segment !== segment || kept[at].offset !== offset)
}

const LENGTH_FIELD = 2

/**
 * Builds the database write that stores a log segment's final length. Its key is in the same range as the segment's
 * referrer lists, so it is deleted together with them.
 */
export function putLength({ segment, offset }: Position): DiskOperation {
  const key = referrersKey(segment)
  return {
    kind: 'put',
    key,
    value: encodeWithChecksum(key, (writer) => {
      writer.uint(LENGTH_FIELD, offset)
    })
  }
}

/** Reads a segment's final length in bytes; 0 if the segment was emptied. @throws {DiskError} */
export function readLength(database: Pick<Disk, 'get'>, segment: number): number {
  const key = referrersKey(segment)
  const record = database.get(key)
  if (record === undefined) return 0
  return decodeOrCorrupt(() =>
    decodeWithChecksum(key, record, (reader) => (reader.field() === LENGTH_FIELD ? reader.uint() : 0))
  )
}

/**
 * Decodes a referrer list: the keys whose values were written to one segment.
 * @param isWanted is asked with the `sizeBytes` of each referrer, which is cheaper to skip than to decode
 * @throws {DiskError} if the list is damaged
 */
export const decodeReferrers = (
  { key, value }: DiskEntry,
  isWanted = (_sizeBytes: number): boolean => true
): Referrer[] =>
  decodeOrCorrupt(() =>
    decodeWithChecksum(key, value, (reader) => {
      const list: Referrer[] = []
      while (reader.field() === 1) {
        const keyBytes = reader.varint()
        const keyAt = value.length - reader.remaining
        reader.advance(keyBytes)
        const offset = reader.varint()
        const sizeBytes = reader.varint()
        if (isWanted(sizeBytes)) list.push({ key: value.subarray(keyAt, keyAt + keyBytes), offset, sizeBytes })
      }
      return list
    })
  )
