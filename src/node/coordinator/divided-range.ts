import { BUCKET_COUNT, toBucket } from '../../base/index.js'
import type { BucketRange, MemberId } from '../../base/index.js'

/** A replica of a partition, and the member that has it. */
interface HeldCopy {
  readonly member: MemberId
  readonly range: BucketRange | undefined
}

/**
 * Some of a lost partition's buckets (parts of the key space), and the replica to restore them from. `source` is
 * undefined if no replica is left.
 */
export interface Piece<Copy> {
  readonly range: BucketRange
  readonly source: Copy | undefined
}

/**
 * Divides the buckets of a lost partition, so that each subrange can be restored from the replicas on a single member.
 * Several subranges are needed if the only surviving replicas predate a merge that formed the partition, and no single
 * member has replicas of both halves. The subranges are halves, quarters and so on.
 * @param copies all replicas from which the partition's keys can be restored
 * @param sourceOf returns the best of these replicas for a given range of buckets
 */
export function dividedRange<Copy extends HeldCopy>(
  range: BucketRange,
  copies: readonly Copy[],
  sourceOf: (range: BucketRange) => Copy | undefined
): ReadonlyArray<Piece<Copy>> {
  const { first, last } = range
  const source = sourceOf(range)
  const isWhole = source?.range !== undefined && source.range.first <= first && source.range.last >= last
  if (
    source === undefined ||
    isWhole ||
    first === last ||
    coveredCount(
      range,
      copies.filter(({ member }) => member === source.member)
    ) === coveredCount(range, copies)
  )
    return [{ range, source }]
  const middle = (first + last + 1) / 2
  return [
    { first, last: toBucket(middle - 1) },
    { first: toBucket(middle), last }
  ].flatMap((half) => dividedRange(half, copies, sourceOf))
}

/** How many of these buckets are in at least one of the replicas. */
function coveredCount({ first, last }: BucketRange, copies: readonly HeldCopy[]): number {
  const covered = new Uint8Array(BUCKET_COUNT)
  for (const { range } of copies)
    if (range !== undefined) covered.fill(1, Math.max(first, range.first), Math.min(last, range.last) + 1)
  return covered.reduce((sum, each) => sum + each, 0)
}
