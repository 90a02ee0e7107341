/** Changes of keys as watches get them. The same encoding is used between nodes and in a node's history on disk. */
import { bucketFrom, fieldSet, markSeen, namesByNumber, requireFields, revisionFrom } from '../fields.js'
import { messageCodec } from '../table-codec.js'
import { DecodeError } from '../types/index.js'
import type { Bucket, BucketRange, Reader, Revision, Writer } from '../types/index.js'
import { DATABASE_MAX, KEY_SIZE_BYTES_MAX, VALUE_SIZE_BYTES_MAX } from './limits.js'
import { STRING_TAG, VALUE_TYPES } from './stored-value.js'

/** What an applied entry did to one key, or to one database. */
export interface Change {
  /**
   * The first bucket affected. For a key, this and `lastBucket` are the key's bucket. For a clear of database 0, they
   * bound the cleared range.
   */
  readonly bucket: Bucket
  readonly lastBucket: Bucket
  readonly database: number
  /** Empty for `cleared`. */
  readonly key: Uint8Array
  readonly kind: 'set' | 'delete' | 'expired' | 'cleared'
  readonly revision: Revision
  /** The new value. Only in a `set` of a string; a collection has its type instead. */
  readonly value?: Uint8Array | undefined
  readonly typeTag?: number | undefined
  readonly expiresAtMs?: number | undefined
  /**
   * The previous value, if the key existed. `omitted`: the key held a collection, or the value would make this
   * revision's changes too large.
   */
  readonly previous: Uint8Array | 'omitted' | undefined
}

/**
 * The complete list of changes to the buckets in `range` with revisions above `after`, up to and including `upTo`, in
 * log order.
 */
export interface ChangeSpan {
  readonly range: BucketRange
  readonly after: Revision
  readonly upTo: Revision
  readonly changes: readonly Change[]
}

/** An upper bound on the bytes of an encoded change, without its key and values. */
const CHANGE_OVERHEAD_BYTES = 48
const numberByKind = { set: 1, delete: 2, expired: 3, cleared: 4 } as const satisfies Record<Change['kind'], number>
const kindByNumber = namesByNumber(numberByKind)
const CHANGE_REQUIRED = fieldSet(1, 2, 3, 4, 5)
const SPAN_REQUIRED = fieldSet(1, 2, 3, 4)

/** An upper bound on the bytes of an encoded change. */
export function changeBytes({ key, value, previous }: Change): number {
  return (
    CHANGE_OVERHEAD_BYTES + key.length + (value?.length ?? 0) + (typeof previous === 'object' ? previous.length : 0)
  )
}

/** An upper bound on the bytes of an encoded span. */
export const spanBytes = ({ changes }: ChangeSpan): number =>
  changes.reduce((bytes, change) => bytes + changeBytes(change), CHANGE_OVERHEAD_BYTES)

/** Writes the fields of a `ChangeSpan` of kv.proto. */
export function writeChangeSpan(writer: Writer, { range, after, upTo, changes }: ChangeSpan): void {
  writer.uint(1, range.first).uint(2, range.last).uint(3, after).uint(4, upTo)
  for (const change of changes) {
    const { value, expiresAtMs, previous } = change
    const begun = writer.begin(5, changeBytes(change) - CHANGE_OVERHEAD_BYTES)
    writer
      .uint(1, change.bucket)
      .uint(2, change.database)
      .bytes(3, change.key)
      .uint(4, numberByKind[change.kind])
      .uint(5, change.revision)
    if (value !== undefined) writer.bytes(6, value)
    if (expiresAtMs !== undefined) writer.uint(7, expiresAtMs)
    if (previous === 'omitted') writer.bool(9, true)
    else if (previous !== undefined) writer.bytes(8, previous)
    if (change.lastBucket !== change.bucket) writer.uint(10, change.lastBucket)
    if (change.typeTag !== undefined) writer.uint(11, change.typeTag)
    writer.end(begun)
  }
}

/**
 * Keys and values are views of the reader's bytes.
 * @throws {DecodeError} also if a change lies outside of the span, or out of order
 */
export function readChangeSpan(reader: Reader): ChangeSpan {
  const numbers = [0, 0, 0, 0, 0]
  const changes: Change[] = []
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field < 5) {
      seen = markSeen(seen, field)
      numbers[field] = reader.uint()
    } else if (field === 5) changes.push(readChange(reader.message()))
    else reader.skip()
  }
  requireFields('ChangeSpan', seen, SPAN_REQUIRED)
  const [, first = 0, last = 0, after = 0, upTo = 0] = numbers
  if (after > upTo) throw new DecodeError(`a span of changes from revision ${after} to ${upTo}`)
  let least = after + 1
  for (const { bucket, lastBucket, revision } of changes) {
    if (bucket < first || lastBucket < bucket || lastBucket > last || revision < least || revision > upTo)
      throw new DecodeError(`the change with revision ${revision} does not fit its span`)
    least = revision
  }
  return { range: bucketRangeFrom(first, last), after: revisionFrom(after), upTo: revisionFrom(upTo), changes }
}

export const changeSpanCodec = messageCodec('change span', writeChangeSpan, readChangeSpan)

/** @throws {DecodeError} */
export function bucketRangeFrom(first: number, last: number): BucketRange {
  if (first > last) throw new DecodeError(`a range of buckets from ${first} to ${last}`)
  return { first: bucketFrom(first), last: bucketFrom(last) }
}

function readChange(reader: Reader): Change {
  let [bucket, database, kindNumber, revision, seen] = [0, 0, 0, 0, 0]
  let lastBucket: number | undefined
  let key: Uint8Array | undefined
  let value: Uint8Array | undefined
  let typeTag: number | undefined
  let expiresAtMs: number | undefined
  let previous: Change['previous']
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field <= 11) seen = markSeen(seen, field)
    switch (field) {
      case 1:
        bucket = reader.uint()
        break
      case 2:
        database = reader.uint()
        break
      case 3:
        key = reader.bytes(KEY_SIZE_BYTES_MAX)
        break
      case 4:
        kindNumber = reader.uint()
        break
      case 5:
        revision = reader.uint()
        break
      case 6:
        value = reader.bytes(VALUE_SIZE_BYTES_MAX)
        break
      case 7:
        expiresAtMs = reader.uint()
        break
      case 8:
        previous = reader.bytes(VALUE_SIZE_BYTES_MAX)
        break
      case 9:
        if (reader.bool()) previous = 'omitted'
        break
      case 10:
        lastBucket = reader.uint()
        break
      case 11:
        typeTag = reader.uint()
        if (typeTag === STRING_TAG || typeTag >= VALUE_TYPES.length)
          throw new DecodeError(`a change of type ${typeTag}`)
        break
      default:
        reader.skip()
    }
  }
  requireFields('Change', seen, CHANGE_REQUIRED)
  const kind = kindByNumber[kindNumber]
  // An unknown kind of change is an error, even from a newer version. Skipping it would leave a gap in a span that must
  // be complete.
  if (kind === undefined || key === undefined || database > DATABASE_MAX)
    throw new DecodeError(`a change of kind ${kindNumber} in database ${database}`)
  if (
    Number(kind === 'set') !== Number(value !== undefined) + Number(typeTag !== undefined) ||
    (kind === 'cleared') !== (key.length === 0)
  )
    throw new DecodeError(`a change "${kind}" with the wrong fields`)
  return {
    bucket: bucketFrom(bucket),
    lastBucket: bucketFrom(lastBucket ?? bucket),
    database,
    key,
    kind,
    revision: revisionFrom(revision),
    value,
    expiresAtMs,
    previous,
    ...(typeTag !== undefined && { typeTag })
  }
}
