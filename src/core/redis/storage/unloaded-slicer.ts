import { VALUE_PAGE_BYTES, type TextSlicer } from '../../../base/index.ts'
import { COST } from '../work-meter.ts'
import type { WorkMeter } from '../work-meter.ts'
import type { UnloadedRecord } from './source.ts'

/** Once its parts have cost this share of a record, it is loaded. So one that is in demand gets into the cache. */
const PARTS_SHARE_MAX = 1 / 4

/** Slices a large record of `length` bytes that is on the disk. @throws what loading it throws, and {LimitError} */
export function openUnloaded(
  { load, readPart, keepsPages }: UnloadedRecord,
  length: number,
  work: WorkMeter
): TextSlicer {
  const loadAll = (): TextSlicer => {
    work.spend(COST.byte * length)
    return load()
  }
  if (readPart === undefined) return loadAll()
  let loaded: TextSlicer | undefined
  let leftBytes = PARTS_SHARE_MAX * length
  const slice: TextSlicer = (start, end) => {
    leftBytes -= Math.max(VALUE_PAGE_BYTES, end - start)
    if (leftBytes < 0) return (loaded ??= loadAll())(start, end)
    work.spend(2 * COST.read)
    return readPart(start, end)
  }
  if (!keepsPages) return slice
  const pages = new Map<number, string>()
  return (start, end) => {
    const from = start - (start % VALUE_PAGE_BYTES)
    let text = ''
    for (let at = from; loaded === undefined && at < end; at += VALUE_PAGE_BYTES)
      text += pages.getOrInsertComputed(at, () => slice(at, Math.min(length, at + VALUE_PAGE_BYTES)))
    return loaded === undefined ? text.slice(start - from, end - from) : loaded(start, end)
  }
}
