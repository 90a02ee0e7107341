import {
  BUCKET_COUNT,
  DecodeError,
  toBucket,
  type Bucket,
  type BucketRange,
  type PartitionId
} from '../../base/index.js'
import { ALL_BUCKETS, draftKey, sidesKey, type Sides } from './key-layout.js'
import { decodeWithChecksum, encodeWithChecksum } from './record-codec.js'

/**
 * Consecutive hash buckets whose data is on the same side. Each bucket has two storage areas in the database, called
 * sides. One holds its data. The other, the spare side, is empty except while a snapshot replaces the data.
 */
export interface SideRun extends BucketRange {
  readonly isBack: boolean
}

/** Divides a range of buckets into runs with the same side. */
export function sideRuns({ first, last }: BucketRange, sides: Sides): readonly SideRun[] {
  const runs: SideRun[] = []
  let from = first
  for (let bucket: number = first; bucket <= last; bucket++) {
    if (bucket < last && sides[bucket] === sides[bucket + 1]) continue
    runs.push({ first: from, last: toBucket(bucket), isBack: sides[bucket] === true })
    if (bucket < last) from = toBucket(bucket + 1)
  }
  return runs
}

/**
 * Encodes which side holds each bucket's data. Written when a snapshot has replaced the data of some buckets, which
 * then switch sides.
 */
export function encodeSides(sides: Sides): Buffer {
  return encodeWithChecksum(sidesKey(), (writer) => {
    for (const { first, last, isBack } of sideRuns(ALL_BUCKETS, sides)) if (isBack) writer.uint(1, first).uint(2, last)
  })
}

/** @throws {DecodeError} */
export function decodeSides(record: Uint8Array): Sides {
  return decodeWithChecksum(sidesKey(), record, (reader) => {
    const sides = new Array<boolean>(BUCKET_COUNT).fill(false)
    let first = 0
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field === 1) first = reader.uint()
      else if (field === 2) sides.fill(true, first, bucketFrom(reader.uint()) + 1)
      else reader.skip()
    }
    return sides
  })
}

/**
 * Marks a range of buckets as using both sides, because an incoming snapshot is replacing their data. Such a snapshot
 * is called a draft.
 */
export interface DraftRecord {
  readonly range: BucketRange
  /**
   * False while the snapshot is being written to the spare side. True once the snapshot is complete and the spare side
   * holds the old data.
   */
  readonly isReplaced: boolean
}

/**
 * Written when a snapshot begins to replace a partition's data, and again when it has done so. If the process exits
 * before the spare side has been emptied, the node empties that side after the restart.
 */
export function encodeDraft(partition: PartitionId, { range, isReplaced }: DraftRecord): Buffer {
  return encodeWithChecksum(draftKey(partition), (writer) => {
    writer.uint(1, range.first).uint(2, range.last).uint(3, Number(isReplaced))
  })
}

/** @throws {DecodeError} */
export function decodeDraft(partition: PartitionId, record: Uint8Array): DraftRecord {
  return decodeWithChecksum(draftKey(partition), record, (reader) => {
    const numbers = [0, 0, 0, 0]
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field < numbers.length) numbers[field] = reader.uint()
      else reader.skip()
    }
    const [, first = 0, last = 0, isReplaced] = numbers
    if (first > last) throw new DecodeError(`an invalid bucket range: ${first} to ${last}`)
    return { range: { first: bucketFrom(first), last: bucketFrom(last) }, isReplaced: isReplaced === 1 }
  })
}

/** @throws {DecodeError} */
export function bucketFrom(number: number): Bucket {
  if (number >= BUCKET_COUNT) throw new DecodeError(`there is no bucket ${number}`)
  return toBucket(number)
}
