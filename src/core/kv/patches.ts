/** Applies a `Patch`: a logged partial update of a record, made by Redis commands. */
import { DecodeError, keyText } from '../../base/index.ts'
import type { PagedText } from '../../base/index.ts'
import { OVERWRITE_BYTES, overwriteOffsetAt } from '../../../protocols/kv/index.ts'
import type { Patch } from '../../../protocols/kv/index.ts'
import type { StoredValue } from './types.ts'

/**
 * The size of a record after a patch, in bytes.
 * @throws {DecodeError} if the patch cannot have been made for a record of `beforeBytes`
 */
export function patchedSize(beforeBytes: number, { keptStart, keptEnd, bytes }: Patch): number {
  if (keptStart + keptEnd > beforeBytes)
    throw new DecodeError("a program's patch does not fit its record: the replica state is damaged")
  return keptStart + bytes.length + keptEnd
}

/**
 * A record's bytes after a patch. Changes neither argument, but may return the bytes of one.
 * @throws {DecodeError} if the patch cannot have been made for this record
 */
export function applyPatch(before: StoredValue | undefined, patch: Patch): Uint8Array {
  const { keptStart, keptEnd, bytes, overwrites } = patch
  if (keptStart + keptEnd === 0) return bytes
  const old = before?.value ?? new Uint8Array(0)
  const sizeBytes = patchedSize(old.length, patch)
  if (keptStart === old.length && bytes.length === 0 && overwrites === undefined) return old
  const after = Buffer.allocUnsafe(sizeBytes)
  after.set(old.length <= sizeBytes ? old : old.subarray(0, keptStart))
  if (keptEnd > 0 && sizeBytes !== old.length) after.set(old.subarray(old.length - keptEnd), sizeBytes - keptEnd)
  writeNewBytes(after, patch)
  return after
}

/** Patches the record in the first `beforeBytes` of a buffer that has room for its `patchedSize`. */
export function patchInPlace(buffer: Uint8Array, beforeBytes: number, patch: Patch): void {
  const from = beforeBytes - patch.keptEnd
  const to = patch.keptStart + patch.bytes.length
  if (from !== to) buffer.copyWithin(to, from, beforeBytes)
  writeNewBytes(buffer, patch)
}

/** Whether a patch only overwrites and appends to a record of `length` bytes, and keeps some of them. */
export function keepsPositions(length: number, { keptStart, keptEnd, bytes }: Patch): boolean {
  if (keptEnd > 0) return keptStart + bytes.length + keptEnd === length
  return keptStart > 0 && keptStart <= length && keptStart + bytes.length >= length
}

/** Applies a patch that `keepsPositions`. */
export function patchText(before: PagedText, { keptStart, bytes, overwrites }: Patch): PagedText {
  let text = bytes.length === 0 ? before : before.overwrite(keptStart, keyText(bytes))
  if (overwrites === undefined) return text
  for (let at = 0; at < overwrites.length; at += OVERWRITE_BYTES)
    text = text.overwrite(overwriteOffsetAt(overwrites, at), String.fromCharCode(overwrites[at + 2]!))
  return text
}

function writeNewBytes(record: Uint8Array, { keptStart, bytes, overwrites }: Patch): void {
  if (bytes.length > 0) record.set(bytes, keptStart)
  if (overwrites === undefined) return
  for (let at = 0; at < overwrites.length; at += OVERWRITE_BYTES)
    record[overwriteOffsetAt(overwrites, at)] = overwrites[at + 2]!
}
