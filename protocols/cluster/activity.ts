import { assert, DecodeError } from '../types/index.js'
import type { Reader, Writer } from '../types/index.js'
import { bucketFrom, fieldSet, markSeen, readUints, requireFields } from '../fields.js'
import { DATABASE_MAX, KEY_SIZE_BYTES_MAX } from '../kv/index.js'
import type { ActivityReply, ActivityRequest, BucketLoad, HotKey, SlowKey } from './activity-messages.js'
import { ACTIVITY_KEY_COUNT_MAX, ACTIVITY_LOAD_COUNT_MAX } from './limits.js'

/**
 * The upper bounds of the histograms of latency, in ms: 0.01, 0.015, 0.02, … 80,000. They are part of the protocol,
 * since only the counts are sent. A bound is at most half as much again as the one before.
 */
export const LATENCY_BOUNDS_MS: readonly number[] = [1, 10, 100, 1e3, 1e4, 1e5, 1e6].flatMap((scale) =>
  [10, 15, 20, 25, 30, 40, 50, 60, 80].map((step) => (step * scale) / 1000)
)

export function activityReplySizeGuess({
  activity: { reads, writes, hotKeys, slowKeys, loads }
}: ActivityReply): number {
  return [...hotKeys, ...slowKeys].reduce(
    (bytes, { key }) => bytes + key.length + 24,
    48 + 3 * (reads.length + writes.length) + 20 * loads.length
  )
}

export function readActivityRequest(reader: Reader): ActivityRequest {
  return { kind: 'activity-request', id: readUints('activity request', reader, 1)[0] }
}

export function writeActivityReply(
  writer: Writer,
  { id, activity: { ratesMs, failures, reads, writes, windowMs, hotKeys, slowKeys, loads } }: ActivityReply
): void {
  assert(
    Math.max(hotKeys.length, slowKeys.length) <= ACTIVITY_KEY_COUNT_MAX && loads.length <= ACTIVITY_LOAD_COUNT_MAX,
    'more entries in an activity reply than a receiver accepts'
  )
  writer.uint(1, id).uint(2, ratesMs).uint(3, failures)
  writeCounts(writer, 4, reads)
  writeCounts(writer, 5, writes)
  writer.uint(6, windowMs)
  for (const { database, key, count } of hotKeys)
    writer.message(7, (entry) => entry.uint(1, database).bytes(2, key).uint(3, count))
  for (const { database, key, micros, agoMs, isWrite } of slowKeys)
    writer.message(8, (entry) => entry.uint(1, database).bytes(2, key).uint(3, micros).uint(4, agoMs).bool(5, isWrite))
  for (const { bucket, count, meanMicros, maxMicros } of loads)
    writer.message(9, (entry) => entry.uint(1, bucket).uint(2, count).uint(3, meanMicros).uint(4, maxMicros))
}

function writeCounts(writer: Writer, field: number, counts: readonly number[]): void {
  if (counts.length > 0)
    writer.message(field, (list) => {
      for (const count of counts) list.varint(count)
    })
}

const REPLY_REQUIRED = fieldSet(1, 2, 3, 6)

export function readActivityReply(reader: Reader): ActivityReply {
  const activity = {
    ratesMs: 0,
    failures: 0,
    reads: [] as number[],
    writes: [] as number[],
    windowMs: 0,
    hotKeys: [] as HotKey[],
    slowKeys: [] as SlowKey[],
    loads: [] as BucketLoad[]
  }
  let seen = 0
  let id = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        id = reader.uint()
        break
      case 2:
        activity.ratesMs = reader.uint()
        break
      case 3:
        activity.failures = reader.uint()
        break
      case 4:
        readCounts(reader.message(), activity.reads)
        break
      case 5:
        readCounts(reader.message(), activity.writes)
        break
      case 6:
        activity.windowMs = reader.uint()
        break
      case 7:
        append(activity.hotKeys, ACTIVITY_KEY_COUNT_MAX, readHotKey(reader.message()))
        continue
      case 8:
        append(activity.slowKeys, ACTIVITY_KEY_COUNT_MAX, readSlowKey(reader.message()))
        continue
      case 9:
        append(activity.loads, ACTIVITY_LOAD_COUNT_MAX, readLoad(reader.message()))
        continue
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('activity reply', seen, REPLY_REQUIRED)
  return { kind: 'activity-reply', id, activity }
}

function append<Item>(list: Item[], countMax: number, item: Item): void {
  if (list.length === countMax) throw new DecodeError('too many entries in an activity reply')
  list.push(item)
}

function readCounts(list: Reader, counts: number[]): void {
  while (list.remaining > 0) append(counts, LATENCY_BOUNDS_MS.length + 1, list.varint())
}

/**
 * Reads a message of `fieldCount` fields: a database, a key, and then numbers. The key is copied, so that it does not
 * keep its frame in memory.
 */
function readKeyed(
  message: string,
  reader: Reader,
  fieldCount: number
): { database: number; key: Uint8Array; numbers: number[] } {
  const found = { database: 0, key: new Uint8Array(0) as Uint8Array, numbers: [] as number[] }
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field > fieldCount) {
      reader.skip()
      continue
    }
    if (field === 1) found.database = reader.uint()
    else if (field === 2) found.key = Uint8Array.from(reader.bytes(KEY_SIZE_BYTES_MAX))
    else found.numbers[field - 3] = reader.uint()
    seen = markSeen(seen, field)
  }
  requireFields(message, seen, (2 << fieldCount) - 2)
  if (found.database > DATABASE_MAX) throw new DecodeError(`${message} in database ${found.database}`)
  return found
}

function readHotKey(reader: Reader): HotKey {
  const {
    database,
    key,
    numbers: [count = 0]
  } = readKeyed('hot key', reader, 3)
  return { database, key, count }
}

function readSlowKey(reader: Reader): SlowKey {
  const {
    database,
    key,
    numbers: [micros = 0, agoMs = 0, isWrite]
  } = readKeyed('slow key', reader, 5)
  return { database, key, micros, agoMs, isWrite: isWrite !== 0 }
}

function readLoad(reader: Reader): BucketLoad {
  const [bucket, count, meanMicros, maxMicros] = readUints('bucket load', reader, 4)
  return { bucket: bucketFrom(bucket), count, meanMicros, maxMicros }
}
