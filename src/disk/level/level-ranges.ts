import type { Snapshot } from 'classic-level'
import { RANGE_READS_BYTES_MAX } from '../../ports/index.js'
import type { DiskEntry, DiskError, RangeRead, RangeResult } from '../../ports/index.js'
import { toDiskError } from './disk-errors.js'
import { reportClosedIterator } from './native-memory.js'
import { CHUNK_ENTRIES_MAX } from './level-entries.js'
import type { Database } from './level-entries.js'

/**
 * How many reads of one call are in progress together. Each read waits for at least one pass of the event loop, so with
 * fewer, 1,024 reads take long on a busy node. With more, a write waits longer for a thread of the pool, and the limit
 * on bytes is exceeded by more.
 */
const LANE_COUNT = 8

const LEFT_OUT: RangeResult = { entries: [], isExhausted: false }

/**
 * Implements `Disk.readRanges`. Unless one is `given`, the database snapshot is taken before the first `await`. Never
 * rejects.
 */
export async function readRanges(
  database: Database,
  reads: readonly RangeRead[],
  given?: Snapshot
): Promise<readonly RangeResult[] | DiskError> {
  try {
    const snapshot = given ?? database.snapshot()
    const results = reads.map(() => LEFT_OUT)
    const waiting = reads.entries() // shared by the lanes
    let totalBytes = 0
    const lane = async (): Promise<void> => {
      for (const [at, read] of waiting) {
        if (totalBytes >= RANGE_READS_BYTES_MAX) return
        const { sizeBytes, ...result } = await readRange(database, read, snapshot)
        results[at] = result
        totalBytes += sizeBytes
      }
    }
    const ends = await Promise.allSettled(Array.from({ length: Math.min(LANE_COUNT, reads.length) }, lane))
    if (given === undefined) await snapshot.close()
    for (const end of ends) if (end.status === 'rejected') throw end.reason
    return results
  } catch (thrown) {
    return toDiskError(thrown, 'read_failed', 'a range could not be read')
  }
}

/**
 * LevelDB skips a damaged block, and `classic-level` reports that only when an iterator runs into its end. A read that
 * stopped before the end would leave keys out silently. So every read here makes its iterator run into an end.
 */
async function readRange(
  database: Database,
  read: RangeRead,
  snapshot: Snapshot
): Promise<RangeResult & { readonly sizeBytes: number }> {
  const { from, to, reverse, countMax, bytesMax } = read
  snapshot.ref() // throws if it is closed; `iterator` does not check that, and would read the freed native snapshot
  snapshot.unref()
  const iterator = database.iterator({
    gte: from,
    lt: to,
    reverse,
    limit: countMax + 1, // so that the `next` below still reaches LevelDB
    highWaterMarkBytes: bytesMax,
    fillCache: false,
    snapshot
  })
  const entries: DiskEntry[] = []
  let sizeBytes = 0
  try {
    while (entries.length < countMax) {
      const count = Math.min(CHUNK_ENTRIES_MAX, countMax - entries.length)
      const chunk = await iterator.nextv(count)
      for (const [key, value] of chunk) {
        entries.push({ key, value })
        sizeBytes += key.length + value.length
        if (sizeBytes <= bytesMax) continue
        iterator.seek(to) // outside the range, in both directions
        await iterator.nextv(1)
        return { entries, isExhausted: false, sizeBytes }
      }
      if (chunk.length < count) return { entries, isExhausted: true, sizeBytes }
    }
    // `next` reads ahead, and so runs into the limit. Unlike `seek`, it does not read the disk on the main thread.
    const beyond = await iterator.next()
    if (beyond === undefined || beyond[0].length + beyond[1].length <= bytesMax)
      return { entries, isExhausted: false, sizeBytes }
    // That entry alone has filled the high-water mark. So the same entries are read again, to end at a limit on bytes.
    return await readRange(database, { ...read, bytesMax: sizeBytes - 1 }, snapshot)
  } finally {
    await iterator.close()
    reportClosedIterator(entries.length, sizeBytes)
  }
}
