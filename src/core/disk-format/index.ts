/**
 * The format of a node's database: its keys and records. Every record has a CRC over its key and its payload:
 * `withChecksum` adds it, and `verifiedPayload` checks it. The code that encodes payloads is in protocols/ for log
 * entries, hard states and cluster maps, in src/core/kv for sessions, and in this folder for all other records.
 * `protocols/disk/disk.proto` is the schema of the metadata records.
 */
export { combineCrcs, crc32, crc32OfPages, crc32OfPart, noteVerifiedTail } from './crc32.ts'
export * from './key-layout.ts'
export * from './history-records.ts'
export * from './key-parser.ts'
export {
  KNOWN_ADDRESS_COUNT_MAX,
  type BootstrapRecord,
  type InstallingRecord,
  type KnownPeerRecord,
  type LogStartRecord,
  type NodeRecord,
  type RetiredRecord
} from '../../../protocols/disk/index.ts'
export * from './node-records.ts'
export * from './replica-records.ts'
export { decodeScrubMarks, encodeScrubMarks, SCRUB_MARK_COUNT } from './scrub-record.ts'
export { decodeDraft, decodeSides, encodeDraft, encodeSides, sideRuns } from './side-records.ts'
export { computeChecksum, fillInChecksumAt, verifiedPayload, withChecksum } from './checksum.ts'
export { LARGE_VALUE_BYTES, decodeWithChecksum, encodeInParts, encodeWithChecksum } from './record-codec.ts'
export * from './value-record.ts'
