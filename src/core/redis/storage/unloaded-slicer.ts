import type { TextSlicer } from '../../../base/index.ts'
import { COST } from '../work-meter.ts'
import type { WorkMeter } from '../work-meter.ts'
import type { UnloadedRecord } from './source.ts'

/** Reading a part from the disk takes at least as long as loading this many bytes of a whole record. */
const PART_BYTES_MIN = 16 * 1024
/** Once its parts have cost this share of a record, it is loaded. So one that is in demand gets into the cache. */
const PARTS_SHARE_MAX = 1 / 4

/** Slices a large record of `length` bytes that is on the disk. @throws what loading it throws, and {LimitError} */
export function openUnloaded({ load, readPart }: UnloadedRecord, length: number, work: WorkMeter): TextSlicer {
  const loadAll = (): TextSlicer => {
    work.spend(COST.byte * length)
    return load()
  }
  if (readPart === undefined) return loadAll()
  let loaded: TextSlicer | undefined
  let leftBytes = PARTS_SHARE_MAX * length
  return (start, end) => {
    leftBytes -= Math.max(PART_BYTES_MIN, end - start)
    const part = loaded === undefined && leftBytes >= 0 ? readPart(start, end) : undefined
    if (part !== undefined) work.spend(2 * COST.read)
    return part ?? (loaded ??= loadAll())(start, end)
  }
}
