import { assert, DecodeError, Reader, Writer } from '../types/index.js'
import { markSeen, readUints } from '../fields.js'
import { decodeOneof } from '../frames.js'
import { snapshotHeaderCodec } from './codecs.generated.js'
import {
  SNAPSHOT_FRAME_SIZE_BYTES_MAX,
  SNAPSHOT_KEY_SIZE_BYTES_MAX,
  SNAPSHOT_RECORD_COUNT_MAX,
  SNAPSHOT_VALUE_SIZE_BYTES_MAX
} from './limits.js'
import type { SnapshotFrame, SnapshotRecord } from './messages.js'

/**
 * Upper bound on the encoding overhead of one record: a tag and a length each for the record, its key and its value.
 */
const RECORD_OVERHEAD_SIZE_BYTES = 12

const fieldByKind = { header: 1, records: 2, end: 3 } as const satisfies Record<SnapshotFrame['kind'], number>

function sizeGuess(frame: SnapshotFrame): number {
  if (frame.kind !== 'records') return 192
  let size = 8
  for (const { key, value } of frame.records) size += key.length + value.length + RECORD_OVERHEAD_SIZE_BYTES
  return size
}

/**
 * Encodes one frame of a snapshot stream. Asserts that the records fit: the caller has to distribute them over enough
 * frames.
 */
export function encodeSnapshotFrame(frame: SnapshotFrame): Buffer {
  const size = sizeGuess(frame)
  const writer = new Writer(size + 8)
  const begun = writer.begin(fieldByKind[frame.kind], size)
  switch (frame.kind) {
    case 'header':
      snapshotHeaderCodec.writeFields(writer, frame.header)
      break
    case 'records':
      writeRecords(writer, frame.records)
      break
    case 'end':
      writer.uint(1, frame.recordCount)
      break
  }
  writer.end(begun)
  assert(writer.length <= SNAPSHOT_FRAME_SIZE_BYTES_MAX, 'a snapshot chunk with more bytes than a frame may hold')
  return writer.finish()
}

function writeRecords(writer: Writer, records: readonly SnapshotRecord[]): void {
  assert(records.length <= SNAPSHOT_RECORD_COUNT_MAX, 'a snapshot chunk with more records than a receiver accepts')
  for (const { key, value } of records) {
    assert(key.length >= 1 && key.length <= SNAPSHOT_KEY_SIZE_BYTES_MAX, 'a storage key must have 1 byte to 2 KiB')
    assert(value.length <= SNAPSHOT_VALUE_SIZE_BYTES_MAX, 'a storage record larger than a receiver accepts')
    const begun = writer.begin(1, key.length + value.length + 4)
    writer.bytes(1, key).bytes(2, value)
    writer.end(begun)
  }
}

/**
 * Decodes one frame. The keys and values of its records are views of the payload.
 * @throws {DecodeError} if the frame is malformed or its kind is unknown
 */
export function decodeSnapshotFrame(payload: Uint8Array): SnapshotFrame {
  if (payload.length > SNAPSHOT_FRAME_SIZE_BYTES_MAX)
    throw new DecodeError(
      `a snapshot frame of ${payload.length} bytes, at most ${SNAPSHOT_FRAME_SIZE_BYTES_MAX} allowed`
    )
  const frame = decodeOneof(decoders, new Reader(payload))
  if (frame === undefined) throw new DecodeError('snapshot frame of an unknown kind')
  return frame
}

function readHeader(reader: Reader): SnapshotFrame | undefined {
  const header = snapshotHeaderCodec.readFields(reader)
  return header && { kind: 'header', header }
}

function readRecords(reader: Reader): SnapshotFrame {
  const records: SnapshotRecord[] = []
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== 1) {
      reader.skip()
      continue
    }
    if (records.length === SNAPSHOT_RECORD_COUNT_MAX) throw new DecodeError('too many records in a snapshot frame')
    records.push(readRecord(reader.message()))
  }
  return { kind: 'records', records }
}

function readRecord(reader: Reader): SnapshotRecord {
  let seen = 0
  let key: Uint8Array | undefined
  let value: Uint8Array | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        if (key === undefined || key.length === 0) throw new DecodeError('snapshot record without a key')
        if (value === undefined) throw new DecodeError('snapshot record without a value')
        return { key, value }
      case 1:
        key = reader.bytes(SNAPSHOT_KEY_SIZE_BYTES_MAX)
        break
      case 2:
        value = reader.bytes(SNAPSHOT_VALUE_SIZE_BYTES_MAX)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

function readEnd(reader: Reader): SnapshotFrame {
  const [recordCount] = readUints('snapshot end', reader, 1)
  return { kind: 'end', recordCount }
}

const decoders = [undefined, readHeader, readRecords, readEnd]
