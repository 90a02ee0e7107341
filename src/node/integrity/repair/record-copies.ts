/** Reads this node's copy of a record, and checks whether another member's copy is the same record. */
import { DecodeError, keyText, unlessUndecodable, VALUE_PAGE_BYTES } from '../../../base/index.ts'
import {
  computeChecksum,
  decodeRecordHeader,
  decodeValueRecord,
  encodeHole,
  encodeValueRecord,
  isHole
} from '../../../core/disk-format/index.ts'
import type { RecordHeader } from '../../../core/disk-format/index.ts'
import { PageOverlay, recordText } from '../../../core/kv/index.ts'
import { storedValue } from '../../../../protocols/kv/index.ts'
import { DamageError, DiskError, isReadError } from '../../../ports/index.ts'
import type { Damage } from '../../../ports/index.ts'
import type { RepairContext } from '../context.ts'
import type { RecordName } from '../../partitions/index.ts'

/** What is left of a damaged record. */
export interface Remains {
  /** The record's header: its metadata, without the value. Undefined if no part of the record can be trusted. */
  readonly head: RecordHeader | undefined
  /** For a record whose header is lost: the untrusted bytes that the disk has in its place. */
  readonly bytes?: Uint8Array
  /** Set if the record is a hole. */
  readonly hole: Uint8Array | undefined
  /** Identifies the damage: reading the same damaged record again gives the same id. */
  readonly id: string
}

export type StoredCopy =
  | { readonly kind: 'record'; readonly record: Uint8Array }
  | { readonly kind: 'absent' }
  | { readonly kind: 'damaged'; readonly remains: Remains; readonly reason: string }
  /**
   * The read failed for a reason that is not specific to this record. If `isTransient` is true, the next read may
   * succeed.
   */
  | { readonly kind: 'failed'; readonly reason: string; readonly isTransient: boolean }

/**
 * The header (metadata) of an intact record, or of a hole. Undefined for a damaged record, and for a hole whose
 * original header was lost too.
 */
export function headOf(storageKey: Uint8Array, record: Uint8Array): RecordHeader | undefined {
  const head = unlessUndecodable(() => decodeRecordHeader(storageKey, record))
  return isHole(record) && head?.checksum === 0 && head.revision === 0 ? undefined : head
}

const storedChecksum = (bytes: Uint8Array): number => Buffer.from(bytes.subarray(0, 4)).readUInt32BE(0)

const isIntact = (storageKey: Uint8Array, bytes: Uint8Array): boolean =>
  bytes.length > 4 && storedChecksum(bytes) === computeChecksum(storageKey, bytes)

export const isIntactRecord = (storageKey: Uint8Array, record: Uint8Array): boolean =>
  !isHole(record) && headOf(storageKey, record) !== undefined

export function extractRemains({ key, head: first, bytes }: Damage): Remains {
  const hole = bytes !== undefined && isHole(bytes) && isIntact(key, bytes) ? Buffer.from(bytes) : undefined
  const head =
    first === undefined
      ? hole && headOf(key, hole)
      : unlessUndecodable(() => decodeRecordHeader(key, first.head, first.restBytes))
  if (head !== undefined) return { head, hole, id: `head ${head.revision} ${head.checksum}` }
  if (hole !== undefined) return { head, hole, id: `hole ${keyText(hole)}` }
  if (bytes === undefined || bytes.length < 4) return { head, hole, id: 'bytes' }
  return { head, bytes: Buffer.from(bytes), hole, id: `bytes ${storedChecksum(bytes)},${computeChecksum(key, bytes)}` }
}

/**
 * Returns the hole for a damaged record. Undefined unless the record already is a hole, or its header is still
 * readable.
 */
export const holeFor = (storageKey: Uint8Array, { hole, head }: Remains): Uint8Array | undefined =>
  hole ?? (head && encodeHole(storageKey, head))

/**
 * Reads a record from the disk, whichever replica it belongs to.
 * @param headSuffices true if the caller needs only the record's header. A large value is then not read. Its checksum
 * cannot be verified, so the result is `damaged`, with the header in `remains`
 */
export function readCopy({ disk, doubleBuffer }: RepairContext, name: RecordName, headSuffices = false): StoredCopy {
  const key = doubleBuffer.dataKey(name.bucket, name.key)
  const damaged = (damage: Damage): StoredCopy => ({
    kind: 'damaged',
    remains: extractRemains(damage),
    reason: damage.reason
  })
  try {
    const bytes = headSuffices && disk.peek !== undefined ? disk.peek(key) : disk.get(key)
    if (bytes === undefined) return { kind: 'absent' }
    if (!(bytes instanceof Uint8Array)) return damaged({ key, head: bytes, reason: 'not read' })
    if (!isIntact(key, bytes)) return damaged({ key, bytes, reason: 'the checksum is wrong' })
    decodeRecordHeader(key, bytes) // throws for a newer release's record, which must not count as damaged
    return isHole(bytes) ? damaged({ key, bytes, reason: 'the record is a hole' }) : { kind: 'record', record: bytes }
  } catch (error) {
    if (error instanceof DamageError) return damaged(error.damage)
    if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
    return {
      kind: 'failed',
      reason: error.message,
      isTransient: error instanceof DiskError && error.code !== 'corrupt'
    }
  }
}

/** Looks a record up in memory: in the write buffer or the value cache. Undefined if neither has it. */
export function copyInMemory(
  { writeBuffer, doubleBuffer }: RepairContext,
  { bucket, key }: RecordName
): StoredCopy | undefined {
  const known = writeBuffer.get(bucket, key, recordText(bucket, key))
  if (known === undefined) return undefined
  if (known.value === undefined) return { kind: 'absent' }
  try {
    const value = known.value instanceof PageOverlay ? known.value.load() : known.value
    return { kind: 'record', record: encodeValueRecord(doubleBuffer.dataKey(bucket, key), value) }
  } catch (error) {
    if (!isReadError(error)) throw error
    return { kind: 'failed', reason: error.message, isTransient: true } // until the changed pages are stored
  }
}

/** The pages of a damaged value that are still intact. Empty unless the disk has it in pages. */
export function readIntactPages(
  { disk }: RepairContext,
  storageKey: Uint8Array,
  { head, hole }: Remains
): Map<number, Uint8Array> {
  const pages = new Map<number, Uint8Array>()
  for (let at = 0; head !== undefined && hole === undefined && at < head.sizeBytes; at += VALUE_PAGE_BYTES)
    try {
      const page = disk.getPart?.(storageKey, at, Math.min(head.sizeBytes, at + VALUE_PAGE_BYTES))
      if (page === undefined) break
      pages.set(at, page)
    } catch (error) {
      if (!isReadError(error)) throw error
    }
  return pages
}

/** A record begins with its checksum. In a reference to a value in the log, that checksum is at offset 7. */
const CHECKSUM_OFFSETS = [0, 7]

/** Whether damaged bytes have the checksum of `copy`, or are intact once it replaces theirs. */
function hasChecksumOf(storageKey: Uint8Array, bytes: Uint8Array, copy: Uint8Array): boolean {
  return CHECKSUM_OFFSETS.filter((at) => at + 4 <= bytes.length).some((at) => {
    const patched = Buffer.from(bytes)
    patched.set(copy.subarray(0, 4), at)
    return patched.equals(bytes) || isIntact(storageKey, patched)
  })
}

/**
 * Restores a damaged record from the first of `copies` (other members' versions) that matches the damaged record's
 * checksum. The copies may be of any age, or invalid. Undefined if none matches.
 * @param intact the record's own intact pages by their offset. With them, a copy of another revision may supply the rest
 */
export function restoreRecord(
  storageKey: Uint8Array,
  { head, bytes }: Remains,
  copies: ReadonlyArray<Uint8Array | undefined>,
  intact: ReadonlyMap<number, Uint8Array> = new Map()
): Uint8Array | undefined {
  for (const copy of copies) {
    const stored = copy && unlessUndecodable(() => decodeValueRecord(storageKey, copy))
    if (copy === undefined || stored === undefined) continue
    if (head === undefined) {
      if (bytes !== undefined && hasChecksumOf(storageKey, bytes, copy)) return Buffer.from(copy)
    } else if (stored.revision === head.revision || intact.size > 0) {
      const value = Buffer.concat([stored.value], head.sizeBytes)
      for (const [at, page] of intact) value.set(page, at)
      // Re-encode the copy with the expiry from the local record's header. The copy may have another expiry, because
      // changing the expiry does not change the revision.
      const record = encodeValueRecord(storageKey, storedValue(value, head.revision, head.expiresAtMs, head.typeTag))
      if (storedChecksum(record) === head.checksum) return record
    }
  }
  return undefined
}
