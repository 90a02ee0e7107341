import { DiskError } from '../../ports/index.js'
import type { Disk, DiskDone, KeyRange, RangeResult } from '../../ports/index.js'
import { decodeReferrers, referrersRange, segmentOfList } from './checkpoint-records.js'
import { attempt } from './errors.js'
import { divideAfter } from './range-reads.js'
import { isExtent, piecesOf } from './reference.js'
import { storedValue } from './read-view.js'
import type { LogWriter } from './writer.js'

/**
 * Finds the segments that have no file although a key refers to them. A gap in the files' numbers does not show that,
 * and neither does a list without a file: a crash leaves those of segments that were just emptied. Takes one list at a
 * time, because lookups block the event loop.
 * @param found called once for each such segment, with one of its keys
 * @param done called at the end, perhaps at once. The search ends early if the writer is not running
 */
export function findMissingFiles(
  writer: LogWriter,
  database: Disk,
  found: (segment: number, key: Uint8Array) => void,
  done: DiskDone
): void {
  const gaps = writer.segments.inUse.flatMap((present, at, inUse) => {
    const first = (inUse[at - 1] ?? 0) + 1
    return first < present ? [referrersRange(first, present - 1)] : []
  })
  const refersTo = (segment: number, key: Uint8Array): boolean => {
    const value = storedValue(writer.overlay, database, key)
    return value !== undefined && piecesOf({ key, value }).some((piece) => isExtent(piece) && piece.segment === segment)
  }
  let lastFound = 0
  const take = (gap: KeyRange, { entries: [list] }: RangeResult): void => {
    if (list === undefined) return
    gaps.push(divideAfter(gap, list.key)[1])
    const segment = segmentOfList(list.key)
    const live = segment === lastFound ? undefined : decodeReferrers(list).find(({ key }) => refersTo(segment, key))
    if (live === undefined) return
    lastFound = segment
    found(segment, live.key)
  }
  const next = (): void => {
    const gap = gaps.pop()
    if (gap === undefined || !writer.isRunning) return done(undefined)
    database.readRanges([{ ...gap, reverse: false, countMax: 1, bytesMax: 1 }], (results) => {
      const outcome =
        results instanceof DiskError
          ? results
          : attempt(() => {
              take(gap, results[0] as RangeResult)
            })
      if (outcome instanceof DiskError && writer.isRunning) done(outcome)
      else next()
    })
  }
  next()
}
