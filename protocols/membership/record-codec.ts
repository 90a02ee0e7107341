import { assert, DecodeError } from '../types/index.js'
import type { Multiaddr, NodeName, PeerId, Reader, Writer } from '../types/index.js'
import {
  fieldSet,
  generationFrom,
  incarnationFrom,
  namesByNumber,
  markSeen,
  readHttp,
  readMultiaddr,
  readNodeName,
  readPeerId,
  requireFields,
  writeHttp,
  writeMultiaddrs
} from '../fields.js'
import { SIGNATURE_SIZE_BYTES } from './limits.js'
import type { MemberHealth, MemberRecord, MemberVersion } from './messages.js'

/** This file encodes and decodes `MemberRecord` and `MemberVersion` of membership.proto. */

const numberByHealth = { alive: 1, suspect: 2, dead: 3, left: 4 } as const satisfies Record<MemberHealth, number>
const healthByNumber = namesByNumber<MemberHealth>(numberByHealth)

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
  writer.uint(5, numberByHealth[record.health])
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
  let healthNumber = 0
  let http = ''
  let signature: Uint8Array | undefined
  let accuser: PeerId | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('member record', seen, RECORD_REQUIRED)
        const health = healthByNumber[healthNumber]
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
        healthNumber = reader.uint()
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

/** Returns a copy, because records are kept for a long time, and a view would keep the whole frame in memory. */
function readSignature(reader: Reader): Uint8Array {
  const signature = reader.bytes(SIGNATURE_SIZE_BYTES)
  if (signature.length !== SIGNATURE_SIZE_BYTES) throw new DecodeError(`a signature of ${signature.length} bytes`)
  return new Uint8Array(signature)
}

export function writeVersion(writer: Writer, field: number, version: MemberVersion): void {
  const begun = writer.begin(field, VERSION_SIZE_GUESS)
  writer
    .string(1, version.peer)
    .uint(2, version.generation)
    .uint(3, version.incarnation)
    .uint(4, numberByHealth[version.health])
  writer.end(begun)
}

/** The estimated encoded size of a `MemberVersion` in bytes. */
export const VERSION_SIZE_GUESS = 70
const VERSION_REQUIRED = fieldSet(1, 2, 3, 4)

/**
 * Decodes a `MemberVersion`. Returns undefined if its `health` is one that only a newer version of the program knows.
 * @throws {DecodeError}
 */
export function readVersion(reader: Reader): MemberVersion | undefined {
  let seen = 0
  let peer: PeerId | undefined
  let generation = 0
  let incarnation = 0
  let healthNumber = 0
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('member version', seen, VERSION_REQUIRED)
        const health = healthByNumber[healthNumber]
        if (peer === undefined || health === undefined) return undefined
        return { peer, generation: generationFrom(generation), incarnation: incarnationFrom(incarnation), health }
      }
      case 1:
        peer = readPeerId(reader)
        break
      case 2:
        generation = reader.uint()
        break
      case 3:
        incarnation = reader.uint()
        break
      case 4:
        healthNumber = reader.uint()
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}
