/** The messages with which a node gets changes for its watches. `src/node/watches/DESIGN.md` says how they are used. */
import { bucketFrom, namesByNumber, readUints, requireFields, fieldSet, markSeen, revisionFrom } from '../fields.js'
import { BUCKET_COUNT, DecodeError } from '../types/index.js'
import type { Bucket, BucketRange, Reader, Revision, Writer } from '../types/index.js'
import { bucketRangeFrom, readChangeSpan, spanBytes, writeChangeSpan } from './changes.js'
import type { ChangeSpan } from './changes.js'

/**
 * Asks for the changes of `bucket` after a revision. The answer also covers the other buckets that its partition had at
 * that revision.
 */
export interface PullRequest {
  readonly kind: 'pull'
  readonly id: number
  /** `recoveryCountOf` of the sender's map. Revisions before and after a recovery cannot be compared. */
  readonly recoveryCount: number
  readonly bucket: Bucket
  readonly after: Revision
  /**
   * If there are no changes yet, a replica may wait for some, but only while it has all of `range`. `range` contains
   * `bucket`.
   */
  readonly mayWait: boolean
  readonly range: BucketRange
}

/**
 * Why a node has no changes for a pull.
 * - `forgotten`: its replica is beyond the revision, and its history does not go back that far.
 * - `masterless`: its replica has not heard from a master for some seconds.
 * - `elsewhere`: it has no replica of the bucket.
 */
export type PullRefusal = 'forgotten' | 'masterless' | 'elsewhere'

export type PullAnswer =
  /** If `span.after` equals `span.upTo`, nothing has changed, and the replica has a master. */
  | { readonly kind: 'pulled'; readonly id: number; readonly span: ChangeSpan }
  | { readonly kind: 'pull-refused'; readonly id: number; readonly reason: PullRefusal }

/** Buckets whose history has to be kept for another `forMs`. */
export interface WatchedRange {
  readonly range: BucketRange
  readonly forMs: number
}

export type WatchMessage =
  | PullRequest
  | PullAnswer
  | { readonly kind: 'keep-history'; readonly watched: readonly WatchedRange[] }

const numberByRefusal = { forgotten: 1, masterless: 2, elsewhere: 3 } as const satisfies Record<PullRefusal, number>
const refusalByNumber = namesByNumber(numberByRefusal)

export function watchMessageSizeGuess(message: WatchMessage): number {
  if (message.kind === 'pulled') return 16 + spanBytes(message.span)
  return message.kind === 'keep-history' ? 16 * message.watched.length : 48
}

export function writeWatchMessage(writer: Writer, message: WatchMessage): void {
  switch (message.kind) {
    case 'pull':
      writer
        .uint(1, message.id)
        .uint(2, message.recoveryCount)
        .uint(3, message.bucket)
        .uint(4, message.after)
        .bool(5, message.mayWait)
      writer.uint(6, message.range.first).uint(7, message.range.last)
      return
    case 'pulled': {
      const begun = writer.uint(1, message.id).begin(2, spanBytes(message.span))
      writeChangeSpan(writer, message.span)
      writer.end(begun)
      return
    }
    case 'pull-refused':
      writer.uint(1, message.id).uint(2, numberByRefusal[message.reason])
      return
    case 'keep-history':
      writeWatchedRanges(writer, message.watched)
  }
}

export function writeWatchedRanges(writer: Writer, watched: readonly WatchedRange[]): void {
  for (const { range, forMs } of watched)
    writer.message(1, () => {
      writer.uint(1, range.first).uint(2, range.last).uint(3, forMs)
    })
}

/** @throws {DecodeError}, like the other readers in this file */
export function readWatchedRanges(reader: Reader): WatchedRange[] {
  const watched: WatchedRange[] = []
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== 1) {
      reader.skip()
      continue
    }
    if (watched.length === BUCKET_COUNT) throw new DecodeError('more watched ranges than buckets')
    const [first, last, forMs] = readUints('WatchedRange', reader.message(), 3)
    watched.push({ range: bucketRangeFrom(first, last), forMs })
  }
  return watched
}

export const readKeepHistory = (reader: Reader): WatchMessage => ({
  kind: 'keep-history',
  watched: readWatchedRanges(reader)
})

export function readPull(reader: Reader): WatchMessage {
  const [id, recoveryCount, bucket, after, mayWait, first, last] = readUints('Pull', reader, 7)
  if (bucket < first || bucket > last)
    throw new DecodeError(`a pull for bucket ${bucket} of the buckets ${first} to ${last}`)
  return {
    kind: 'pull',
    id,
    recoveryCount,
    bucket: bucketFrom(bucket),
    after: revisionFrom(after),
    mayWait: mayWait !== 0,
    range: bucketRangeFrom(first, last)
  }
}

export function readPulled(reader: Reader): WatchMessage | undefined {
  let [id, seen] = [0, 0]
  let span: ChangeSpan | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field <= 2) seen = markSeen(seen, field)
    if (field === 1) id = reader.uint()
    else if (field === 2) span = readChangeSpan(reader.message())
    else reader.skip()
  }
  requireFields('Pulled', seen, fieldSet(1, 2))
  return span && { kind: 'pulled', id, span }
}

/** Returns undefined for a reason that only a newer version knows. */
export function readPullRefused(reader: Reader): WatchMessage | undefined {
  const [id, number] = readUints('PullRefused', reader, 2)
  const reason = refusalByNumber[number]
  return reason && { kind: 'pull-refused', id, reason }
}
