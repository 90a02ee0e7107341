/** Corrupts one client record on a simulated disk that runs the real `SegmentLog`. */
import type { Prng } from '../../src/base/index.ts'
import { toRevision } from '../../src/base/index.ts'
import { decodeValueRecord, encodeValueRecord } from '../../src/core/disk-format/index.ts'
import { isExtent, decodeChunks, readCheckpoint } from '../../src/disk/log/index.ts'
import type { DiskEntry } from '../../src/ports/index.ts'
import { FORGERIES } from '../scenario/faults.ts'
import type { CorruptionKind } from '../scenario/faults.ts'
import type { VirtualDisk } from './virtual-disk.ts'
import type { VirtualFiles } from './virtual-files.ts'

export const isForgery = (harm: string): boolean => FORGERIES.some((each) => each === harm)

/** Unix ms, after the end of every run. */
const FAR_EXPIRY_MS = 2 ** 44

/**
 * Corrupts a record that is in the database. Data that is replayed at startup is never touched, because the node would
 * refuse to start.
 * @param written the whole record as the node wrote it. The database may have only a reference to it
 * @returns an undo function, or undefined if this kind of corruption does not apply to the record
 */
export function corruptRecord(
  { database, files }: { readonly database: VirtualDisk; readonly files: VirtualFiles },
  harm: CorruptionKind,
  { key, value }: DiskEntry,
  written: Uint8Array,
  random: Prng
): (() => void) | undefined {
  const replaceBy = (record: Uint8Array | undefined): (() => void) => {
    database.alter(key, record)
    return () => {
      database.alter(key, value)
    }
  }
  const flipIn = (bytes: Uint8Array, at: number): void => {
    bytes[at] = bytes[at]! ^ (1 << random.below(8))
  }
  if (harm === 'record-bit') {
    const flipped = Buffer.from(value)
    flipIn(flipped, random.below(random.chance(1, 2) ? value.length : Math.min(value.length, 8)))
    return replaceBy(flipped)
  }
  if (isForgery(harm)) {
    if (harm === 'missing-record') return replaceBy(undefined)
    const stored = decodeValueRecord(key, written)
    const changes = {
      'other-value': { value: stored.value.map(() => random.below(256)) },
      'older-value': { revision: toRevision(stored.revision - 1) },
      'other-expiry': { expiresAtMs: FAR_EXPIRY_MS }
    }
    return replaceBy(encodeValueRecord(key, { ...stored, ...changes[harm as keyof typeof changes] }))
  }
  const extents = decodeChunks({ key, value }).filter(isExtent)
  const extent = extents[extents.length > 1 ? random.below(extents.length) : 0]
  if (extent === undefined) return undefined
  const { segment, offset, length } = extent
  const at = offset + random.below(length)
  const isOld = segment < (readCheckpoint(database)?.segment ?? 0)
  if (harm === 'missing-segment') return isOld ? files.alter(segment, () => undefined) : undefined
  if (harm === 'cut-segment') return isOld ? files.alter(segment, (bytes) => bytes.subarray(0, at)) : undefined
  return files.alter(segment, (bytes) => {
    if (at >= bytes.length) return bytes // an earlier step has cut the file
    if (harm === 'value-bit') flipIn(bytes, at)
    else bytes.fill(0, Math.max(0, at - random.below(isOld ? 2 * length : at - offset + 1)), at + 1)
    return bytes
  })
}
