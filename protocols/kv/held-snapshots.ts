/**
 * The queries with which a backup reads a partition at one point of its log. `hold` is a linearizable read: the replica
 * that answers it keeps its state of that moment under a number. `held` goes straight to that replica's node, and reads
 * a page of the state or releases it.
 */
import { DecodeError } from '../types/index.js'
import type { BucketRange, Reader, Writer } from '../types/index.js'
import { fieldSet, markSeen, requireFields } from '../fields.js'
import { bucketRangeFrom } from './changes.js'
import { DATABASE_MAX, KEY_SIZE_BYTES_MAX, SCAN_BYTES_MAX } from './limits.js'

/** A cursor has a bucket, a count, and a key with its database and generation. */
export const HELD_CURSOR_BYTES_MAX = KEY_SIZE_BYTES_MAX + 32
/** An upper bound on the encoded bytes of each of these messages, without its fields of bytes. */
export const HELD_OVERHEAD_BYTES_MAX = 128

export interface HoldResult {
  readonly kind: 'hold'
  /** The member id of the node that holds the snapshot, and the snapshot's number there. */
  readonly member: number
  readonly snapshot: number
  /** From the bucket of the query to the partition's last one. */
  readonly buckets: BucketRange
  /** The partition's id, and the log entry after which the snapshot was taken. */
  readonly partition: number
  readonly index: number
  readonly revision: number
  /** The cluster's time at that moment, in ms since 1970. */
  readonly timeMs: number
  /** The keys in these buckets, also those that have ended but are not removed yet. */
  readonly keyCount: number
  /** The databases that have such keys, in rising order. */
  readonly databases: readonly number[]
}

export interface HeldQuery {
  readonly kind: 'held'
  readonly snapshot: number
  /** From the page before. Empty for the first page. */
  readonly cursor: Uint8Array
  /** The snapshot is released, and the result has no keys. */
  readonly isRelease: boolean
}

export interface HeldResult {
  readonly kind: 'held'
  /** Encoded by `encodeSavedKeys`. May be empty although more pages follow. */
  readonly keys: Uint8Array
  /** The CRC-32 of `keys`, which the backup command checks. */
  readonly checksum: number
  /** Undefined if this is the last page. */
  readonly cursor: Uint8Array | undefined
}

export function writeHoldResult(
  writer: Writer,
  { member, snapshot, buckets, partition, index, revision, timeMs, keyCount, databases }: HoldResult
): void {
  const list = Buffer.allocUnsafe(2 * databases.length)
  databases.forEach((database, at) => list.writeUInt16BE(database, 2 * at))
  writer
    .uint(1, member)
    .uint(2, snapshot)
    .uint(3, buckets.first)
    .uint(4, buckets.last)
    .uint(5, partition)
    .uint(6, index)
    .uint(7, revision)
  writer.uint(8, timeMs).uint(9, keyCount).bytes(10, list)
}

/**
 * Reads a message whose first `numberCount` fields are required numbers, and whose next ones are bytes of at most the
 * given sizes.
 */
function readFields(
  what: string,
  reader: Reader,
  numberCount: number,
  sizesMax: readonly number[]
): { numbers: number[]; bytes: Array<Uint8Array | undefined> } {
  const numbers = new Array<number>(numberCount).fill(0)
  const bytes: Array<Uint8Array | undefined> = []
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    const sizeMax = sizesMax[field - numberCount - 1]
    if (field <= numberCount) numbers[field - 1] = reader.uint()
    else if (sizeMax !== undefined) bytes[field - numberCount - 1] = reader.bytes(sizeMax)
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields(what, seen, fieldSet(...numbers.map((_, at) => at + 1), numberCount + 1))
  return { numbers, bytes }
}

const NOTHING = new Uint8Array(0)

/** @throws {DecodeError} */
export function readHoldResult(reader: Reader): HoldResult {
  const {
    numbers,
    bytes: [list = NOTHING]
  } = readFields('hold result', reader, 9, [2 * (DATABASE_MAX + 1)])
  const [
    member = 0,
    snapshot = 0,
    first = 0,
    last = 0,
    partition = 0,
    index = 0,
    revision = 0,
    timeMs = 0,
    keyCount = 0
  ] = numbers
  if (list.length % 2 !== 0) throw new DecodeError(`a list of databases with ${list.length} bytes`)
  const databases = Array.from(
    { length: list.length / 2 },
    (_, at) => (list[2 * at] as number) * 0x100 + (list[2 * at + 1] as number)
  )
  return {
    kind: 'hold',
    member,
    snapshot,
    buckets: bucketRangeFrom(first, last),
    partition,
    index,
    revision,
    timeMs,
    keyCount,
    databases
  }
}

export function writeHeldQuery(writer: Writer, { snapshot, isRelease, cursor }: HeldQuery): void {
  writer.uint(1, snapshot).bool(2, isRelease).bytes(3, cursor)
}

/** @throws {DecodeError} */
export function readHeldQuery(reader: Reader): HeldQuery {
  const {
    numbers: [snapshot = 0, release],
    bytes: [cursor = NOTHING]
  } = readFields('held', reader, 2, [HELD_CURSOR_BYTES_MAX])
  return { kind: 'held', snapshot, cursor, isRelease: release !== 0 }
}

export function writeHeldResult(writer: Writer, { checksum, keys, cursor }: HeldResult): void {
  writer.uint(1, checksum).bytes(2, keys)
  if (cursor !== undefined) writer.bytes(3, cursor)
}

/** `keys` is a view of the input. @throws {DecodeError} */
export function readHeldResult(reader: Reader): HeldResult {
  const {
    numbers: [checksum = 0],
    bytes: [keys = NOTHING, cursor]
  } = readFields('held result', reader, 1, [SCAN_BYTES_MAX, HELD_CURSOR_BYTES_MAX])
  return { kind: 'held', keys, checksum, cursor }
}
