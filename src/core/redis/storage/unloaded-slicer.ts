import { VALUE_PAGE_BYTES, type TextSlicer } from '../../../base/index.ts'
import { COST } from '../work-meter.ts'
import type { WorkMeter } from '../work-meter.ts'
import type { UnloadedRecord } from './source.ts'

/** Once its pages have been read up to this share, a record is loaded. So one that is in demand gets into the cache. */
const PARTS_SHARE_MAX = 1 / 4

/**
 * Slices a large record of `length` bytes that is on the disk. A part that was read once is not read again, so it
 * cannot fail later. @throws what loading the record throws, and {LimitError}
 */
export function openUnloaded({ load, readPart }: UnloadedRecord, length: number, work: WorkMeter): TextSlicer {
  const loadAll = (): TextSlicer => {
    work.spend(COST.byte * length)
    return load()
  }
  if (readPart === undefined) return loadAll()
  let loaded: TextSlicer | undefined
  const pages = new Map<number, string>()
  return (start, end) => {
    const from = start - (start % VALUE_PAGE_BYTES)
    let text = ''
    for (let at = from; loaded === undefined && at < end; at += VALUE_PAGE_BYTES) {
      if (!pages.has(at) && pages.size * VALUE_PAGE_BYTES + end - at > PARTS_SHARE_MAX * length) loaded = loadAll()
      else
        text += pages.getOrInsertComputed(at, () => {
          work.spend(2 * COST.read)
          return readPart(at, Math.min(length, at + VALUE_PAGE_BYTES))
        })
    }
    return loaded === undefined ? text.slice(start - from, end - from) : loaded(start, end)
  }
}
