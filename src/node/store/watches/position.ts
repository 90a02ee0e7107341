/** A watch's progress: for each of its buckets, the revision up to which all changes were delivered. */
import { BUCKET_COUNT, DecodeError, Reader, shorten, toBucket, Writer } from '../../../base/index.ts'
import type { Bucket, BucketRange, ClusterId, KvErrorDetail } from '../../../base/index.ts'
import { crc32 } from '../../../core/disk-format/index.ts'

/**
 * A watch's position that is longer than this many bytes is sent only with progress events (`mark`), not with changes.
 */
const SHORT_LENGTH_MAX = 512
/**
 * The maximum length of an encoded position. In the worst case each bucket is a range of its own, of at most ten bytes
 * before base64 encoding.
 */
const TEXT_LENGTH_MAX = 14_000
/** An error message quotes at most this many characters of an invalid watch position. */
const SHOWN_LENGTH_MAX = 60
/** The sentinel for a bucket whose revision is not known. */
export const UNKNOWN = -1

/**
 * The buckets that a watch covers. Watches with the same buckets share one instance, so that they can also share
 * encoded positions.
 */
export class BucketSet {
  /** The buckets, in ascending order. */
  readonly buckets: readonly Bucket[]
  /**
   * A fingerprint that distinguishes bucket sets with gaps: a hash of the bucket list, or 0 if the buckets are
   * contiguous.
   */
  readonly gapsHash: number

  constructor(buckets: readonly Bucket[]) {
    this.buckets = buckets
    const hasGaps = (buckets.at(-1) ?? 0) - (buckets[0] ?? 0) >= buckets.length
    this.gapsHash = hasGaps ? (crc32(Buffer.from(buckets.join())) % 0x0fffffff) + 1 : 0
  }

  /** The index in `buckets` of the first bucket that is at least `bucket`, or `buckets.length` if there is none. */
  indexFrom(bucket: number): number {
    const { buckets } = this
    if (buckets.length === BUCKET_COUNT) return bucket
    let [low, high] = [0, buckets.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((buckets[middle] as number) < bucket) low = middle + 1
      else high = middle
    }
    return low
  }

  overlaps({ first, last }: BucketRange): boolean {
    return (this.buckets[this.indexFrom(first)] ?? Infinity) <= last
  }
}

export const EVERY_BUCKET = new BucketSet(Array.from({ length: BUCKET_COUNT }, (_, bucket) => toBucket(bucket)))

/**
 * A watch's progress: for each bucket in `scope`, the revision that it has reached, or `UNKNOWN`. It is run-length
 * encoded, with about one run for each partition, because thousands of watches of all buckets may catch up at once.
 */
export class Position {
  readonly scope: BucketSet
  /** For each run: the index of its first bucket in `scope`, and its revision. */
  readonly #starts: number[] = []
  readonly #revisions: number[] = []

  constructor(scope: BucketSet, revisionOf: (bucket: Bucket) => number = () => UNKNOWN) {
    this.scope = scope
    for (let index = 0, last = NaN; index < scope.buckets.length; index++) {
      const revision = revisionOf(scope.buckets[index]!)
      if (revision === last) continue
      this.#starts.push(index)
      this.#revisions.push((last = revision))
    }
  }

  /**
   * The revision up to which the watch has received a bucket's changes. `UNKNOWN` if that is not known, or the bucket
   * is not among the watched ones (`scope`).
   */
  at(bucket: Bucket): number {
    const index = this.scope.indexFrom(bucket)
    return this.scope.buckets[index] === bucket ? this.#revisions[this.#runAt(index)]! : UNKNOWN
  }

  set(bucket: Bucket, revision: number): void {
    this.setRange({ first: bucket, last: bucket }, revision)
  }

  setRange(range: BucketRange, revision: number): void {
    this.#update(range, () => revision)
  }

  /**
   * Advances this watch position to at least `revision` in each bucket of the range. Buckets whose revision is unknown
   * stay unknown.
   */
  raise(range: BucketRange, revision: number): void {
    this.#update(range, (before) => (before === UNKNOWN ? before : Math.max(before, revision)))
  }

  /** The first bucket in this range with the lowest revision, or undefined if no revision in it is known. */
  lowest({ first, last }: BucketRange): Bucket | undefined {
    let found: Bucket | undefined
    let lowest = Infinity
    const [from, end] = [this.scope.indexFrom(first), this.scope.indexFrom(last + 1)]
    for (let index = from, run = this.#runAt(from); index < end; index = this.#starts[++run] ?? end) {
      const revision = this.#revisions[run]!
      if (revision >= lowest || revision === UNKNOWN) continue
      lowest = revision
      found = this.scope.buckets[index]
    }
    return found
  }

  /**
   * Of the buckets in which this position is behind `other`, the first with the lowest revision. `other` must have
   * all buckets of `scope`.
   */
  lowestBehind(other: Position, scope = this.scope): Bucket | undefined {
    let found: Bucket | undefined
    let lowest = Infinity
    for (let bucket = scope.buckets[0]; bucket !== undefined;) {
      const revision = this.at(bucket)
      if (revision < lowest && revision < other.at(bucket)) [found, lowest] = [bucket, revision]
      bucket = scope.buckets[scope.indexFrom(Math.min(this.nextRunAfter(bucket), other.nextRunAfter(bucket)))]
    }
    return found
  }

  /** Whether this position is behind `other` in some bucket of `scope`. */
  isBehind(other: Position, scope = this.scope): boolean {
    return this.lowestBehind(other, scope) !== undefined
  }

  /** The next bucket with another revision than `bucket`, or `BUCKET_COUNT`. */
  nextRunAfter(bucket: Bucket): number {
    const start = this.#starts[this.#runAt(this.scope.indexFrom(bucket)) + 1]
    return start === undefined ? BUCKET_COUNT : this.scope.buckets[start]!
  }

  #runAt(index: number): number {
    let low = 0
    for (let high = this.#starts.length - 1; low < high;) {
      const middle = (low + high + 1) >>> 1
      if (this.#starts[middle]! <= index) low = middle
      else high = middle - 1
    }
    return low
  }

  /** Makes a run begin at this index of `scope`. @returns that run */
  #split(index: number): number {
    if (index === this.scope.buckets.length) return this.#starts.length
    const run = this.#runAt(index)
    if (this.#starts[run] === index) return run
    this.#starts.splice(run + 1, 0, index)
    this.#revisions.splice(run + 1, 0, this.#revisions[run]!)
    return run + 1
  }

  #update({ first, last }: BucketRange, revisionOf: (before: number) => number): void {
    const revisions = this.#revisions
    const from = this.#split(this.scope.indexFrom(first))
    const end = this.#split(this.scope.indexFrom(last + 1))
    for (let run = from; run < end; run++) revisions[run] = revisionOf(revisions[run]!)
    for (let run = Math.min(end, revisions.length - 1); run >= from && run > 0; run--) {
      if (revisions[run] !== revisions[run - 1]) continue
      this.#starts.splice(run, 1)
      revisions.splice(run, 1)
    }
  }
}

/**
 * Identifies the history to which revisions belong: the cluster, and its number of recoveries from quorum loss.
 * Revisions cannot be compared with those of another cluster, or with those before a recovery.
 */
export interface Timeline {
  readonly clusterId: ClusterId
  readonly recoveryCount: number
}

const clusterTag = (clusterId: ClusterId): number => Number.parseInt(clusterId.slice(0, 7), 16)
const checkOf = (bytes: Uint8Array): number => crc32(bytes) & 0xffff

/**
 * Encodes a watch's position (a revision for each watched bucket) as base64url of varints. First come the number of
 * recoveries from quorum loss, a part of the cluster id, and `scope.gapsHash`, which identifies the watched buckets.
 * Then, for each range of buckets with the same revision: its distance from the previous range, its size less one, and
 * the revision. A range may span buckets that are not in `scope`. A checksum detects a typo or truncation. The number
 * of recoveries is first because it is small: the text then begins with a letter, not with a `-` like a command-line
 * flag.
 */
export const encodePosition = (position: Position, scope: BucketSet, timeline: Timeline): string =>
  toText(writePosition(position, scope, timeline, Infinity))

/** Like `encodePosition`, but undefined if the text is too long to come with every event. */
export function encodeShortPosition(position: Position, scope: BucketSet, timeline: Timeline): string | undefined {
  const bytesMax = (SHORT_LENGTH_MAX * 3) / 4 - 2
  const writer = writePosition(position, scope, timeline, bytesMax)
  return writer.length > bytesMax ? undefined : toText(writer)
}

/** Stops early, leaving the encoding incomplete, once it has written more than `bytesMax`. */
function writePosition(
  position: Position,
  scope: BucketSet,
  { clusterId, recoveryCount }: Timeline,
  bytesMax: number
): Writer {
  const writer = new Writer(64).varint(recoveryCount).varint(clusterTag(clusterId)).varint(scope.gapsHash)
  const { buckets } = scope
  for (let index = 0, next = 0; index < buckets.length && writer.length <= bytesMax;) {
    const first = buckets[index]!
    const revision = position.at(first)
    do index = scope.indexFrom(position.nextRunAfter(buckets[index]!))
    while (index < buckets.length && position.at(buckets[index]!) === revision)
    const last = buckets[index - 1]!
    writer
      .varint(first - next)
      .varint(last - first)
      .varint(revision)
    next = last + 1
  }
  return writer
}

function toText(writer: Writer): string {
  const check = checkOf(writer.finish())
  return writer
    .raw(Uint8Array.of(check >>> 8, check & 0xff))
    .finish()
    .toString('base64url')
}

/**
 * Parses the position from which a client wants to resume a watch (`WatchRequest.since`).
 * @returns `void` if the position is of another cluster, as before a restore, or predates a quorum-loss recovery
 */
export function decodePosition(text: string, scope: BucketSet, timeline: Timeline): Position | 'void' | KvErrorDetail {
  const reject = (reason: string): KvErrorDetail => ({
    code: 'bad_request',
    field: 'since',
    reason: `${JSON.stringify(shorten(text, SHOWN_LENGTH_MAX))} ${reason}`
  })
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) {
    if (scope.buckets.length === 1) return new Position(scope, () => Number(text))
    return reject(
      'is a revision, which will do only if all keys share a {tag} or a database above 0; use the position of an event'
    )
  }
  try {
    const reader = checkedReader(text)
    const [recoveryCount, cluster, gapsHash] = [reader.varint(), reader.varint(), reader.varint()]
    const position = readRanges(reader, scope)
    const isComplete = scope.buckets.every((bucket) => position.at(bucket) !== UNKNOWN)
    if (!isComplete || (gapsHash !== 0 && gapsHash !== scope.gapsHash))
      return reject('is the position of a watch of other keys')
    return cluster === clusterTag(timeline.clusterId) && recoveryCount === timeline.recoveryCount ? position : 'void'
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    return reject('is not a position; use that of an event unchanged, or "start"')
  }
}

function checkedReader(text: string): Reader {
  const bytes = Buffer.from(text.slice(0, TEXT_LENGTH_MAX), 'base64url')
  const isIntact =
    bytes.length > 2 &&
    bytes.toString('base64url') === text &&
    bytes.readUInt16BE(bytes.length - 2) === checkOf(bytes.subarray(0, -2))
  if (!isIntact) throw new DecodeError('a wrong checksum')
  return new Reader(bytes, 0, bytes.length - 2)
}

function readRanges(reader: Reader, scope: BucketSet): Position {
  const position = new Position(scope)
  for (let next = 0; reader.remaining > 0;) {
    const first = next + reader.varint()
    next = first + reader.varint() + 1
    const revision = reader.varint()
    if (next > BUCKET_COUNT) throw new DecodeError('too many buckets')
    position.setRange({ first: toBucket(first), last: toBucket(next - 1) }, revision)
  }
  return position
}
