import { RANGE_READS_BYTES_MAX } from '../../src/ports/index.js'
import type { DiskEntry, RangeRead, RangeResult } from '../../src/ports/index.js'
import type { ByteMap } from './byte-map.js'
import type { ReadFaultInjector } from './read-fault-injector.js'

/** The results of `Disk.readRanges` on a simulated disk. */
export function readRanges(map: ByteMap, faults: ReadFaultInjector, reads: readonly RangeRead[]): RangeResult[] {
  let totalBytes = 0
  return reads.map((read) => {
    if (totalBytes >= RANGE_READS_BYTES_MAX) return { entries: [], isExhausted: false }
    const found = faults.entries(map.entries(read, read.countMax, read.reverse))
    const entries: DiskEntry[] = []
    let sizeBytes = 0
    for (const entry of read.reverse ? found.reverse() : found) {
      entries.push(entry)
      sizeBytes += entry.key.length + entry.value.length
      if (sizeBytes > read.bytesMax) break
    }
    totalBytes += sizeBytes
    return { entries, isExhausted: entries.length < read.countMax && sizeBytes <= read.bytesMax }
  })
}
