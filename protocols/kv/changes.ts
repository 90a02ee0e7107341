/** Changes of keys as watches get them. The same encoding is used between nodes and in a node's history on disk. */
import type { Mutable } from '../message-codec.ts'
import { DecodeError } from '../types/index.ts'
import type { Bucket, Revision } from '../types/index.ts'
import type { ChangeKind, ChangeSpan } from './types.generated.ts'

/** What an applied entry did to one key, or to one database. */
export interface Change {
  /**
   * The first bucket affected. For a key, this and `lastBucket` are the key's bucket. For a clear of database 0, they
   * bound the cleared range.
   */
  readonly bucket: Bucket
  readonly lastBucket: Bucket
  readonly database: number
  /** The changed key. Empty for a `cleared` change, which affects a whole database. */
  readonly key: Uint8Array
  readonly kind: ChangeKind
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

/** An upper bound on the bytes of an encoded change, without its key and values. */
const CHANGE_OVERHEAD_BYTES = 48

/** An upper bound on the bytes of an encoded change. */
export function changeBytes({ key, value, previous }: Change): number {
  return (
    CHANGE_OVERHEAD_BYTES + key.length + (value?.length ?? 0) + (typeof previous === 'object' ? previous.length : 0)
  )
}

/** An upper bound on the encoded bytes of a `ChangeSpan`: all changes to a range of buckets between two revisions. */
export const spanBytes = ({ changes }: ChangeSpan): number =>
  changes.reduce((bytes, change) => bytes + changeBytes(change), CHANGE_OVERHEAD_BYTES)

export const changeSizeGuess = (change: Change): number => changeBytes(change) - CHANGE_OVERHEAD_BYTES

export function validateSpan({ range: { first, last }, after, upTo, changes }: ChangeSpan): string | undefined {
  if (after > upTo) return `a span of changes from revision ${after} to ${upTo}`
  let least = after + 1
  for (const { bucket, lastBucket, revision } of changes) {
    if (bucket < first || lastBucket < bucket || lastBucket > last || revision < least || revision > upTo)
      return `the change with revision ${revision} does not fit its span`
    least = revision
  }
  return undefined
}

/** Builds a `Change` from its decoded fields. @throws {DecodeError} if the fields do not match the kind of change */
export function buildChange(
  bucket: Bucket,
  database: number,
  key: Uint8Array,
  kind: ChangeKind,
  revision: Revision,
  value: Uint8Array | undefined,
  expiresAtMs: number | undefined,
  previousValue: Uint8Array | undefined,
  isPreviousOmitted: boolean,
  last: Bucket | undefined,
  typeTag: number | undefined
): Change {
  if (
    Number(kind === 'set') !== Number(value !== undefined) + Number(typeTag !== undefined) ||
    (kind === 'cleared') !== (key.length === 0)
  )
    throw new DecodeError(`a change "${kind}" with the wrong fields`)
  const lastBucket = last ?? bucket
  const previous = isPreviousOmitted ? 'omitted' : previousValue
  const change: Mutable<Change> = { bucket, lastBucket, database, key, kind, revision, value, expiresAtMs, previous }
  if (typeTag !== undefined) change.typeTag = typeTag
  return change
}
