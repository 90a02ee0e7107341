import { assert, DecodeError } from '../types/index.js'
import type { Multiaddr, NodeName, PeerId, Reader, Writer } from '../types/index.js'
import {
  fieldSet,
  generationFrom,
  incarnationFrom,
  markSeen,
  readHttp,
  readMultiaddr,
  readNodeName,
  readPeerId,
  requireFields,
  writeHttp,
  writeMultiaddrs
} from '../fields.js'
import { memberHealthCodec } from './codecs.generated.js'
import { SIGNATURE_SIZE_BYTES } from './limits.js'
import type { MemberHealth, MemberRecord } from './messages.js'

/**
 * Estimates a record's encoded size in bytes: 166 for the peer id, the counters and the signature, plus the parts that
 * vary in length.
 */
function recordSizeGuess(record: MemberRecord): number {
  let size =
    166 + record.name.length + record.http.length + (record.accuser === undefined ? 0 : record.accuser.length + 2)
  for (const multiaddr of record.multiaddrs) size += multiaddr.length + 3
  return size
}

/** Estimates the encoded size of several records, so that a buffer of the right size can be allocated. */
export function recordsSizeGuess(records: readonly MemberRecord[]): number {
  let size = 0
  for (const record of records) size += recordSizeGuess(record)
  return size
}

export function writeRecord(writer: Writer, field: number, record: MemberRecord): void {
  const begun = writer.begin(field, recordSizeGuess(record))
  writer.string(1, record.peer).string(2, record.name).uint(3, record.generation).uint(4, record.incarnation)
  memberHealthCodec.write(writer, 5, record.health)
  writeMultiaddrs(writer, 6, record.multiaddrs)
  writeHttp(writer, 7, record.http)
  assert(
    record.signature.length === SIGNATURE_SIZE_BYTES,
    'a member record must have a signature of the right size to be encoded'
  )
  writer.bytes(8, record.signature)
  if (record.health === 'suspect' && record.accuser !== undefined) writer.string(9, record.accuser)
  writer.end(begun)
}

const RECORD_REQUIRED = fieldSet(1, 2, 3, 4, 5, 7, 8)

/**
 * Decodes a record. Returns undefined if its `health` is one that only a newer version of the program knows.
 * @throws {DecodeError}
 */
export function readRecord(reader: Reader): MemberRecord | undefined {
  const multiaddrs: Multiaddr[] = []
  let seen = 0
  let peer: PeerId | undefined
  let name: NodeName | undefined
  let generation = 0
  let incarnation = 0
  let health: MemberHealth | undefined
  let http = ''
  let signature: Uint8Array | undefined
  let accuser: PeerId | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('member record', seen, RECORD_REQUIRED)
        if (peer === undefined || name === undefined || signature === undefined || health === undefined)
          return undefined
        const record = {
          peer,
          name,
          generation: generationFrom(generation),
          incarnation: incarnationFrom(incarnation),
          health,
          multiaddrs,
          http,
          signature
        }
        return accuser === undefined || health !== 'suspect' ? record : { ...record, accuser }
      }
      case 1:
        peer = readPeerId(reader)
        break
      case 2:
        name = readNodeName(reader)
        break
      case 3:
        generation = reader.uint()
        break
      case 4:
        incarnation = reader.uint()
        break
      case 5:
        health = memberHealthCodec.read(reader)
        break
      case 6:
        readMultiaddr(reader, multiaddrs)
        continue
      case 7:
        http = readHttp(reader)
        break
      case 8:
        signature = readSignature(reader)
        break
      case 9:
        accuser = readPeerId(reader)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

/**
 * Reads a record's signature. Returns a copy, because records are kept for a long time, and a view would keep the whole
 * frame in memory.
 */
function readSignature(reader: Reader): Uint8Array {
  const signature = reader.bytes(SIGNATURE_SIZE_BYTES)
  if (signature.length !== SIGNATURE_SIZE_BYTES) throw new DecodeError(`a signature of ${signature.length} bytes`)
  return new Uint8Array(signature)
}
