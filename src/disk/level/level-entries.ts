import type { ClassicLevel, Snapshot } from 'classic-level'
import type { DiskEntry, KeyRange } from '../../ports/index.js'
import { toDiskError } from './disk-errors.js'
import { reportClosedIterator } from './native-memory.js'

export type Database = ClassicLevel<Uint8Array, Uint8Array>

/**
 * Maximum number of entries in a chunk: converting 1000 into JavaScript objects blocks the event loop for about 1 ms.
 */
export const CHUNK_ENTRIES_MAX = 1000

/**
 * A range of keys is deleted in steps of this many keys. With fewer keys, the fsync would be a large part of each
 * step's cost. With more keys, writes would have to wait noticeably for a step.
 */
const CLEAR_KEYS_MAX = 500
const CLEAR_CHUNK_BYTES = 256 * 1024

/**
 * Reads the entries of a range in key order. LevelDB skips a damaged block and reports the damage only at the end of
 * the iteration. So the caller must not rely on the entries before the iteration has ended without an error.
 * @throws {DiskError} while iterating
 */
export async function* readChunks(
  database: Database,
  range: KeyRange,
  chunkBytes: number,
  snapshot?: Snapshot
): AsyncGenerator<readonly DiskEntry[], void, undefined> {
  try {
    const iterator = database.iterator({
      gte: range.from,
      lt: range.to,
      fillCache: false,
      highWaterMarkBytes: chunkBytes,
      snapshot
    })
    let lastChunk: ReadonlyArray<readonly [Uint8Array, Uint8Array]> = []
    try {
      for (let next = iterator.nextv(CHUNK_ENTRIES_MAX); ;) {
        const entries = await next
        if (entries.length === 0) return
        lastChunk = entries
        next = iterator.nextv(CHUNK_ENTRIES_MAX) // read while the caller works with the current entries
        // The error is thrown where `next` is awaited; if the caller stops before that, it does not matter.
        next.catch(() => {})
        yield entries.map(([key, value]) => ({ key, value }))
      }
    } finally {
      await iterator.close()
      reportClosedIterator(
        lastChunk.length,
        lastChunk.reduce((sum, [key, value]) => sum + key.length + value.length, 0)
      )
    }
  } catch (thrown) {
    throw toDiskError(thrown, 'read_failed', 'a range could not be read')
  }
}

/**
 * Returns the next keys of a range that is being deleted. `after` is the last key that was deleted. The result is empty
 * if no keys are left. No iterator stays open between two calls, because LevelDB cannot delete the files of compacted
 * tables while an iterator is open.
 */
export async function nextKeys(
  database: Database,
  range: KeyRange,
  after: Uint8Array | undefined
): Promise<readonly Uint8Array[]> {
  try {
    const from = after === undefined ? { gte: range.from } : { gt: after }
    const keys = await database
      .keys({ ...from, lt: range.to, limit: CLEAR_KEYS_MAX, fillCache: false, highWaterMarkBytes: CLEAR_CHUNK_BYTES })
      .all()
    reportClosedIterator(
      keys.length,
      keys.reduce((sum, key) => sum + key.length, 0)
    )
    return keys
  } catch (thrown) {
    throw toDiskError(thrown, 'read_failed', 'a range to be cleared could not be read')
  }
}
