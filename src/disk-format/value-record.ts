import { DecodeError, type Revision } from '../base/index.js'
import { describeKey } from './key-parser.js'
import { CHECKSUM_BYTES, fillInChecksum, verifyChecksum } from './checksum.js'

/** A stored value, and the revision (the partition's change counter) at which it was written. */
export interface ValueRecord {
  readonly revision: Revision
  readonly value: Uint8Array
}

/** The only format byte so far. A record with another format byte was written by a newer version, and is refused because it would be misread. */
const FORMAT_PLAIN = 0

/** Encodes checksum(4) ‖ format(1) ‖ revision(varint) ‖ value, with one allocation. `key` is the storage key of the record. */
export function encodeValueRecord (key: Uint8Array, revision: Revision, value: Uint8Array): Buffer {
  let revisionSize = 1
  for (let rest: number = revision; rest >= 0x80; rest = Math.floor(rest / 0x80)) revisionSize++
  const record = Buffer.allocUnsafe(CHECKSUM_BYTES + 1 + revisionSize + value.length)
  record[CHECKSUM_BYTES] = FORMAT_PLAIN
  let at = CHECKSUM_BYTES + 1
  let rest: number = revision
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) record[at++] = (rest % 0x80) | 0x80
  record[at++] = rest
  record.set(value, at)
  return fillInChecksum(key, record)
}

/** Decodes a record. The returned value is a view of `record`. @throws {DecodeError} with the key in its message */
export function decodeValueRecord (key: Uint8Array, record: Uint8Array): ValueRecord {
  verifyChecksum(key, record)
  if (record[CHECKSUM_BYTES] !== FORMAT_PLAIN) throw new DecodeError(`${describeKey(key)}: unknown value format ${record[CHECKSUM_BYTES]}`)
  let revision = 0
  let scale = 1
  let at = CHECKSUM_BYTES + 1
  for (;;) {
    const byte = record[at++]
    if (byte === undefined) throw new DecodeError(`${describeKey(key)}: truncated revision`)
    revision += (byte & 0x7f) * scale
    if (revision > Number.MAX_SAFE_INTEGER || at > CHECKSUM_BYTES + 9) throw new DecodeError(`${describeKey(key)}: the revision is beyond 2^53`)
    if (byte < 0x80) break
    scale *= 0x80
  }
  return { revision: revision as Revision, value: record.subarray(at) }
}
